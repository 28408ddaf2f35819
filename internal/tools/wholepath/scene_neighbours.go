package main

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"golang.org/x/sync/errgroup"
)

const (
	busyTenants  = 90
	busyInterval = time.Second / 20
	busyFor      = 36 * time.Second
	busyRuns     = int(busyFor / busyInterval)
	quietFor     = 14 * time.Second
	// sampleInterval is no whole number of seconds, so that the samples meet each phase of the servers' polls.
	sampleInterval = 1300 * time.Millisecond
	// runLength is how long a run works, and also the quiet tenant's timer.
	runLength = 3 * time.Second
	// neighboursPatience is how long the scene waits after its load.
	neighboursPatience = 45 * time.Second
)

// neighboursScene measures a quiet tenant's timer and chained bot, at rest and beside other tenants' runs.
func neighboursScene() scene {
	var config strings.Builder
	fmt.Fprintf(&config, `  - id: quiet
    boards: [{name: work, columns: [{id: c0}]}]
    bots:
      - {name: direct, url: "BOTS/reporting", secret: {env: SECRET}, reports: true, max_running: 1000}
      - {name: timer, url: "BOTS/timer", secret: {env: SECRET}}
      - {name: chained, url: "BOTS/chained", secret: {env: SECRET}}
    subscriptions:
      - {name: direct, bot: direct, on: {board: work, kinds: [card.created]}, max_per_minute: 0}
      - {name: timer, bot: timer, on: {board: work, to: c0}, for: %s, max_per_minute: 0}
      - {name: chained, bot: chained, on: {board: work, kinds: [run.succeeded]}, max_per_minute: 0}
`, runLength)
	for i := range busyTenants {
		config.WriteString(eventTenant(fmt.Sprint("busy", i), "reporting", "reports: true", 1))
	}
	return scene{name: "neighbours", groups: []string{badDay}, distant: true, tenants: config.String(), play: playNeighbours}
}

// neighbours has the bots of the scene.
type neighbours struct {
	*stage
	reporting, timer, chained *sceneBot
}

// quietDelays has the delays of the quiet tenant's launches, for each card.
type quietDelays struct{ direct, timer, chained []amount }

func playNeighbours(ctx context.Context, st *stage) ([]reading, error) {
	n := neighbours{st, st.addBot("reporting", acceptAll), st.addBot("timer", acceptAll), st.addBot("chained", acceptAll)}
	if _, err := n.sample(ctx, "warm", sampleInterval); err != nil {
		return nil, err
	}
	st.wire.delay.Store(int64(distance))
	atRest, err := n.sample(ctx, "rest", quietFor)
	if err != nil {
		return nil, err
	}
	var loaded quietDelays
	var lastEvent amount
	both, ctx := errgroup.WithContext(ctx)
	both.Go(func() (err error) {
		loaded, err = n.sample(ctx, "load", busyFor)
		return err
	})
	both.Go(func() (err error) {
		lastEvent, err = n.keepBusy(ctx)
		return err
	})
	if err := both.Wait(); err != nil {
		return nil, err
	}
	return slices.Concat(compareDelays("timer", atRest.timer, loaded.timer), compareDelays("chained bot", atRest.chained, loaded.chained), []reading{
		{"direct launch: worst under load, s", worst(loaded.direct)},
		{"last report to last run.succeeded, s", lastEvent},
	}), nil
}

func compareDelays(what string, atRest, loaded []amount) []reading {
	return []reading{
		{what + ": worst at rest, s", worst(atRest)},
		{what + ": worst under load, s", worst(loaded)},
		{what + ": ratio of the worst", worst(loaded).dividedBy(worst(atRest))},
		{what + ": ratio of the medians", middle(loaded).dividedBy(middle(atRest))},
	}
}

// sample creates cards in the quiet tenant for some time, and follows each card to its three launches.
func (n neighbours) sample(ctx context.Context, prefix string, d time.Duration) (quietDelays, error) {
	cards := int(d / sampleInterval)
	delays := quietDelays{make([]amount, cards), make([]amount, cards), make([]amount, cards)}
	deadline := time.Now().Add(d + neighboursPatience)
	err := atIntervals(ctx, cards, sampleInterval, func(i int) error {
		name := fmt.Sprint(prefix, i)
		created := time.Now()
		if _, err := n.createCard(ctx, "quiet", name); err != nil {
			return err
		}
		reported, err := n.finishRun(ctx, name, deadline)
		if err != nil {
			return err
		}
		delays.direct[i] = n.reporting.delay(ctx, name, created, deadline)
		delays.timer[i] = n.timer.delay(ctx, name, created.Add(runLength), deadline)
		delays.chained[i] = n.chained.delay(ctx, name, reported, deadline)
		return nil
	})
	return delays, err
}

// keepBusy starts and ends the other tenants' runs. It returns the seconds from the last report until the log has the end of each run.
func (n neighbours) keepBusy(ctx context.Context) (amount, error) {
	deadline := time.Now().Add(busyFor + neighboursPatience)
	err := atIntervals(ctx, busyRuns, busyInterval, func(i int) error {
		name := fmt.Sprint("run", i)
		if err := n.sendEvent(ctx, fmt.Sprint("busy", i%busyTenants), name); err != nil {
			return err
		}
		_, err := n.finishRun(ctx, name, deadline)
		return err
	})
	if err != nil {
		return amount{}, err
	}
	reported := time.Now()
	events := n.mongo.Database(n.database).Collection("board_events") // polling each tenant's API would add to the load
	complete := within(ctx, time.Until(deadline), func() bool {
		var logged int64
		logged, err = events.CountDocuments(ctx, bson.M{"kind": "run.succeeded", "tenant_id": bson.M{"$ne": "quiet"}})
		return int(logged) >= busyRuns
	})
	return amount{time.Since(reported).Seconds(), !complete}, err
}

// finishRun waits for a launch of the reporting bot, and reports success after runLength. It returns when it sent the report.
func (n neighbours) finishRun(ctx context.Context, name string, deadline time.Time) (time.Time, error) {
	started, arrived := n.reporting.await(ctx, name, deadline)
	if !arrived {
		return time.Time{}, fmt.Errorf("the launch of %s did not arrive", name)
	}
	all := n.reporting.requests()
	launch := all[slices.IndexFunc(all, func(a arrival) bool { return a.name == name })]
	reportURL, err := url.Parse(launch.reportURL)
	if err != nil {
		return time.Time{}, fmt.Errorf("the launch of %s has an invalid report_url", name)
	}
	sleep(ctx, time.Until(started.Add(runLength)))
	reported := time.Now()
	accepted := within(ctx, time.Until(deadline), func() bool { // a bot retries its report
		_, err := call(ctx, "POST", n.nextServer(), reportURL.RequestURI(), []byte(`{"state":"succeeded"}`))
		return err == nil
	})
	if !accepted {
		return time.Time{}, fmt.Errorf("the report of %s was not accepted", name)
	}
	return reported, nil
}

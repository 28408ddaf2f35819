package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

const (
	ratePerSecond = 50
	rateEvents    = 2000
	rateTenant    = "rate"
	ratePause     = 10 * time.Second
	// ratePatience outlasts the lease of the launches that a killed replica has claimed.
	ratePatience = 3 * time.Minute
)

// interruption disturbs the system when half of the launches have arrived. It returns for how long no launch was allowed or possible.
type interruption func(context.Context, *stage) (time.Duration, error)

func noInterruption(context.Context, *stage) (time.Duration, error) { return 0, nil }

// killReplica kills the first replica, and starts it again.
func killReplica(ctx context.Context, st *stage) (time.Duration, error) {
	began := time.Now()
	if err := st.servers[0].Process.Kill(); err != nil {
		return 0, err
	}
	_ = st.servers[0].Wait()
	st.servers = slices.Delete(st.servers, 0, 1)
	err := st.startServer(ctx, 0)
	if st.replicas > 1 {
		return 0, err
	}
	return time.Since(began), err
}

func pauseBot(ctx context.Context, st *stage) (time.Duration, error) {
	return ratePause, st.whilePaused(ctx, rateTenant, func() error {
		sleep(ctx, ratePause)
		return nil
	})
}

// rateScene measures how closely a burst of events follows the field rate of its bot.
func rateScene(name string, interrupt interruption) scene {
	return scene{
		name: name, groups: []string{"rate"},
		tenants: eventTenant(rateTenant, rateTenant, fmt.Sprintf(`rate: "%d/s"`, ratePerSecond), 1),
		play:    func(ctx context.Context, st *stage) ([]reading, error) { return playRate(ctx, st, interrupt) },
	}
}

func playRate(ctx context.Context, st *stage, interrupt interruption) ([]reading, error) {
	b := st.addBot(rateTenant, acceptAll)
	if err := inBurst(rateEvents, func(i int) error { return st.sendEvent(ctx, rateTenant, strconv.Itoa(i)) }); err != nil {
		return nil, err
	}
	if !within(ctx, time.Minute, func() bool { return b.launches() >= rateEvents/2 }) {
		return nil, fmt.Errorf("only %d launches have arrived a minute after the last event", b.launches())
	}
	before := b.launches()
	stopped, err := interrupt(ctx, st)
	if err != nil {
		return nil, err
	}
	if !within(ctx, ratePatience, func() bool { return b.launches() == rateEvents }) {
		err = errors.New("launches are missing")
	}
	sleep(ctx, 2*time.Second) // for duplicates
	all := b.requests()
	most := all[:len(all)*9/10]
	readings := []reading{
		{"launches missing", exactly(rateEvents - b.launches())},
		{"launches duplicated", exactly(len(all) - b.launches())},
		{"most requests in any 10 s", exactly(mostWithin(all, 10*time.Second))},
	}
	if before > rateEvents*3/4 { // both shares must cover the interruption
		return readings, errors.Join(err, errors.New("no backlog formed: the rate was exceeded, or the events were accepted too slowly"))
	}
	return append(readings,
		reading{"share of the rate", shareOfRate(all, stopped)},
		reading{"share of the rate, first 90%", shareOfRate(most, stopped)},
	), err
}

// launches returns how many different launches the bot has accepted.
func (b *sceneBot) launches() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.accepted)
}

// shareOfRate compares the requests with what the rate allows in their time, including its burst of one second's worth.
func shareOfRate(all []arrival, stopped time.Duration) amount {
	sending := all[len(all)-1].at.Sub(all[0].at) - stopped
	return exactly(float64(len(all)) / (ratePerSecond * (sending.Seconds() + 1)))
}

// mostWithin returns the highest number of arrivals in any period of length d.
func mostWithin(all []arrival, d time.Duration) (most int) {
	for i := range all {
		most = max(most, len(firstOf(all[i:], d)))
	}
	return most
}

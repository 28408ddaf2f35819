package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// Good events between the bad ones keep the breaker closed until each bad one has had its first attempt.
	badEvents = 40
	badEvery  = 5
	// The later good events are the measured ones.
	laterEvents   = 8
	laterInterval = 9 * time.Second
	// badPatience is how long the scene waits for the breaker, and for the last good launch.
	badPatience = 30 * time.Second
)

// badScene measures good launches of a bot that responds to some earlier ones with a status.
func badScene(name string, status int) scene {
	return scene{
		name: name, groups: []string{badDay}, shared: true, tenants: eventTenant(name, name, "", 1),
		play: func(ctx context.Context, st *stage) ([]reading, error) { return playBad(ctx, st, name, status) },
	}
}

func playBad(ctx context.Context, st *stage, tenant string, status int) ([]reading, error) {
	b := st.addBot(tenant, func(a arrival) int {
		if strings.HasPrefix(a.name, "bad") {
			return status
		}
		return http.StatusOK
	})
	err := atIntervals(ctx, badEvents*badEvery, 25*time.Millisecond, func(i int) error {
		if i%badEvery == 0 {
			return st.sendEvent(ctx, tenant, fmt.Sprint("bad", i))
		}
		return st.sendEvent(ctx, tenant, fmt.Sprint("good", i))
	})
	if err != nil {
		return nil, err
	}
	isControl := status == http.StatusOK
	opened := !isControl && within(ctx, badPatience, func() bool { return st.breakerOpen(ctx, tenant) })
	sleep(ctx, laterInterval) // retries fall due meanwhile

	var sentWhileOpen atomic.Int32
	delays := make([]amount, laterEvents)
	deadline := time.Now().Add((laterEvents-1)*laterInterval + badPatience)
	err = atIntervals(ctx, laterEvents, laterInterval, func(i int) (err error) {
		if st.breakerOpen(ctx, tenant) {
			sentWhileOpen.Add(1)
		}
		delays[i], err = st.timeEvent(ctx, tenant, fmt.Sprint("later", i), b, deadline)
		return err
	})
	if err != nil {
		return nil, err
	}
	readings := []reading{{"good launch: median delay, s", middle(delays)}, {"good launch: worst delay, s", worst(delays)}}
	if isControl {
		return readings, nil
	}
	if !opened {
		err = errors.New("the bot's circuit breaker did not open before the good events")
	}
	all := b.requests()
	return append(readings,
		reading{fmt.Sprintf("of %d: did not arrive", laterEvents), exactly(countBounds(delays))},
		reading{fmt.Sprintf("of %d: sent while the breaker was open", laterEvents), exactly(int(sentWhileOpen.Load()))},
		reading{"requests for bad launches", exactly(len(all) - countAccepted(all))},
	), err
}

// breakerOpen reports whether the API lists a pause in a tenant that no person has paused.
func (st *stage) breakerOpen(ctx context.Context, tenant string) bool {
	var pauses struct{ Items []json.RawMessage }
	out, err := st.request(ctx, "GET", "/v1/tenants/"+tenant+"/pauses", "")
	return err == nil && json.Unmarshal(out, &pauses) == nil && len(pauses.Items) > 0
}

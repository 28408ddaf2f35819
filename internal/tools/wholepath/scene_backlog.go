package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

const (
	// fanOut is how many triggers match each event of a backlog. Fewer events disturb the other scenes less.
	fanOut = 10
	// limitSeconds is how long a bot with a limit is observed.
	limitSeconds = 60
	// A dead bot's requests are counted separately for the start, in which its breaker opens, and the rest.
	deadStart   = 10 * time.Second
	deadRest    = 90 * time.Second
	deadBacklog = 200
)

// limiter is a bot's rate limit: a fixed window of one second, or a token bucket that holds one second's worth.
type limiter struct {
	perSecond int
	bucket    bool

	tokens float64
	filled time.Time
}

func (l *limiter) respond(a arrival) int {
	size := float64(l.perSecond)
	if l.filled.IsZero() {
		l.tokens = size
		l.filled = a.at
	}
	passed := a.at.Sub(l.filled)
	if !l.bucket {
		passed = passed.Truncate(time.Second)
	}
	l.tokens = min(size, l.tokens+size*passed.Seconds())
	l.filled = l.filled.Add(passed)
	if l.tokens < 1 {
		return http.StatusTooManyRequests
	}
	l.tokens--
	return http.StatusOK
}

// capacity returns the most requests that the limiter accepts in less than limitSeconds from the first one.
func (l *limiter) capacity() int {
	if l.bucket { // it starts full, and its last token comes too late
		return l.perSecond*(limitSeconds+1) - 1
	}
	return l.perSecond * limitSeconds
}

// limitScene measures how much of a bot's limit a backlog uses.
func limitScene(unused limiter) scene {
	name := fmt.Sprint("window-", unused.perSecond)
	if unused.bucket {
		name = fmt.Sprint("bucket-", unused.perSecond)
	}
	play := func(ctx context.Context, st *stage) ([]reading, error) {
		l := unused
		launches := l.capacity() * 11 / 10 // the backlog outlasts the scene
		all, err := st.observeBacklog(ctx, name, l.respond, launches, limitSeconds*time.Second)
		if err != nil {
			return nil, err
		}
		accepted := countAccepted(all)
		return []reading{
			{"share of the limit", exactly(float64(accepted) / float64(l.capacity()))},
			{"rejected for each accepted", exactly(float64(len(all)-accepted) / float64(accepted))},
		}, nil
	}
	return scene{name: name, groups: []string{badDay, "limits"}, shared: true, tenants: eventTenant(name, name, "", fanOut), play: play}
}

// deadScene counts the requests to a bot that responds to its whole backlog with a status.
func deadScene(status int) scene {
	name := fmt.Sprint("dead-", status)
	play := func(ctx context.Context, st *stage) ([]reading, error) {
		all, err := st.observeBacklog(ctx, name, func(arrival) int { return status }, deadBacklog, deadStart+deadRest)
		if err != nil {
			return nil, err
		}
		early := len(firstOf(all, deadStart))
		return []reading{
			{fmt.Sprintf("requests in the first %.0f s", deadStart.Seconds()), exactly(early)},
			{fmt.Sprintf("requests in the next %.0f s", deadRest.Seconds()), exactly(len(all) - early)},
		}, nil
	}
	return scene{name: name, groups: []string{badDay, "dead"}, shared: true, tenants: eventTenant(name, name, "", fanOut), play: play}
}

// observeBacklog queues launches while the tenant's bot is paused, and returns the requests within d of the first one.
func (st *stage) observeBacklog(ctx context.Context, tenant string, respond func(arrival) int, launches int, d time.Duration) ([]arrival, error) {
	b := st.addBot(tenant, respond)
	err := st.whilePaused(ctx, tenant, func() error {
		sleep(ctx, pauseNoticed)
		err := inBurst(launches/fanOut, func(i int) error { return st.sendEvent(ctx, tenant, strconv.Itoa(i)) })
		if err != nil {
			return err
		}
		if err := st.awaitTenant(ctx, tenant); err != nil {
			return err
		}
		if len(b.requests()) > 0 {
			return errors.New("launches have arrived during the pause")
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if !within(ctx, time.Minute, func() bool { return len(b.requests()) > 0 }) {
		return nil, errors.New("no launch has arrived after the pause")
	}
	sleep(ctx, d)
	return firstOf(b.requests(), d), nil
}

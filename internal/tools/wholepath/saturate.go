package main

import (
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
)

// saturate makes n changes, and keeps -in-flight requests open meanwhile. The result has the rate that it reached.
func (s *system) saturate(ctx context.Context, b *bot, n int) result {
	cards := make([]*card, n)
	for i := range cards {
		cards[i] = s.cards[s.next%len(s.cards)]
		s.next++
	}
	return s.saturateWith(ctx, b, cards)
}

// saturateWith is saturate for the given cards.
func (s *system) saturateWith(ctx context.Context, b *bot, cards []*card) result {
	n := len(cards)
	var requests errgroup.Group
	requests.SetLimit(*inFlight)
	changes := make([]*change, n)
	began := time.Now()
	for i, card := range cards {
		requests.Go(func() error {
			changes[i] = &change{due: time.Now()}
			b.mu.Lock()
			b.latest[card.title] = changes[i]
			b.mu.Unlock()
			s.send(ctx, b, s.serverOf(i, card), card, changes[i])
			return nil
		})
	}
	_ = requests.Wait()
	r := b.summarize(ctx, result{System: s.name, LaunchedAtEnd: b.launchedShare(changes)}, changes)
	r.Rate = round(float64(n) / time.Since(began).Seconds())
	return r
}

// launchedShare returns the percentage of the accepted changes that have launched by now.
func (b *bot) launchedShare(changes []*change) float64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	accepted, launched := 0, 0
	for _, c := range changes {
		if c.err != nil {
			continue
		}
		accepted++
		if !c.launched.IsZero() {
			launched++
		}
	}
	return round(100 * float64(launched) / float64(max(1, accepted)))
}

// starve suspends the database repeatedly, as a container's CPU limit does, until end is called.
func starve(ctx context.Context) (end func(), err error) {
	if *suspend <= 0 {
		return func() {}, nil
	}
	if *mongoPID <= 1 {
		return nil, errors.New("-starve: set -mongo-pid to the process of the database")
	}
	if err := syscall.Kill(*mongoPID, syscall.SIGCONT); err != nil {
		return nil, errors.Join(errors.New("-mongo-pid: can't signal that process"), err)
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			_ = syscall.Kill(*mongoPID, syscall.SIGSTOP)
			time.Sleep(*suspend)
			_ = syscall.Kill(*mongoPID, syscall.SIGCONT)
			time.Sleep(*slice)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}, nil
}

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// bulkMax is the most cards in one request, and bulkInFlight how many such requests are open.
	bulkMax      = 500
	bulkInFlight = 2
	// pauseNoticed is how long servers get to notice a pause.
	pauseNoticed = 2 * time.Second
)

func checkBulkFlags() error {
	switch {
	case !*backlog && *bulk == 0:
		return nil
	case *bulk < 0 || *bulk > bulkMax:
		return fmt.Errorf("-bulk: must be at most %d", bulkMax)
	case *moves <= 0:
		return errors.New("-backlog and -bulk need -moves")
	case *source != "api" || *oneShot:
		return errors.New("-backlog and -bulk only move cards by the API")
	}
	return nil
}

// bulkMove is the body of a request that moves several cards.
type bulkMove struct {
	Board  string   `json:"board"`
	Column string   `json:"column"`
	Cards  []string `json:"cards"`
}

// moveInBulk makes n changes with few requests, and waits for their launches.
func (s *system) moveInBulk(ctx context.Context, b *bot, n int) (result, error) {
	began := time.Now()
	changes, err := s.sendInBulk(ctx, b, n)
	if err != nil {
		return result{}, err
	}
	return s.rateSince(ctx, b, began, changes), nil
}

// rateSince waits for the launches of the changes. The result has their rate since began.
func (s *system) rateSince(ctx context.Context, b *bot, began time.Time, changes []*change) result {
	r := b.summarize(ctx, result{System: s.name}, changes)
	r.Rate = round(float64(len(changes)) / time.Since(began).Seconds())
	return r
}

// sendInBulk moves n cards. The cards of one request have the same tenant and column.
func (s *system) sendInBulk(ctx context.Context, b *bot, n int) (changes []*change, err error) {
	type place struct{ tenant, column int }
	byPlace := make(map[place][]*card)
	for range n {
		c := s.cards[s.next%len(s.cards)]
		s.next++
		c.changes++
		to := place{c.tenant, c.changes % 2}
		byPlace[to] = append(byPlace[to], c)
	}
	var requests errgroup.Group
	requests.SetLimit(bulkInFlight)
	sent := 0
	for to, all := range byPlace {
		for cards := range slices.Chunk(all, cmp.Or(*bulk, bulkMax)) {
			own := make([]*change, len(cards))
			for i := range own {
				own[i] = &change{}
			}
			changes = append(changes, own...)
			server := s.serverOf(sent, cards[0])
			sent++
			requests.Go(func() error { return s.sendBulkMove(ctx, b, server, to.column, cards, own) })
		}
	}
	return changes, requests.Wait()
}

// sendBulkMove sends one request, and records its times in the change of each card.
func (s *system) sendBulkMove(ctx context.Context, b *bot, server, column int, cards []*card, changes []*change) error {
	move := bulkMove{Board: "work", Column: s.columnOf(column)}
	b.mu.Lock()
	for i, c := range cards {
		move.Cards = append(move.Cards, c.id)
		changes[i].due = time.Now()
		b.latest[c.title] = changes[i]
	}
	b.mu.Unlock()
	body, _ := json.Marshal(move)
	tenant := cards[0].tenant
	_, err := call(ctx, "POST", 1+server, fmt.Sprintf("/v1/tenants/t%d/bulk/cards/move", tenant), body, "Authorization", "Bearer "+s.tokens[tenant])
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range changes {
		c.answered = time.Now()
	}
	return err
}

// fillBacklog pauses all launches, makes n changes, and returns once each has a launch that waits.
func (s *system) fillBacklog(ctx context.Context, b *bot, n int) ([]*change, error) {
	if err := s.setPause(ctx, "PUT"); err != nil {
		return nil, err
	}
	time.Sleep(pauseNoticed)
	changes, err := s.sendInBulk(ctx, b, n)
	if err == nil {
		err = s.awaitMatching(ctx)
	}
	if err == nil && b.launchedShare(changes) > 0 {
		err = errors.New("launches have arrived during the pause")
	}
	return changes, err
}

// awaitMatching waits until triggerd has matched all events. A peer has no such step.
func (s *system) awaitMatching(ctx context.Context) error {
	for tenant := 0; s.binary != "" && tenant < *tenants; tenant++ {
		if err := s.awaitTenant(ctx, fmt.Sprint("t", tenant)); err != nil {
			return err
		}
	}
	return nil
}

// awaitTenant is awaitMatching for one tenant.
func (s *system) awaitTenant(ctx context.Context, tenant string) error {
	for {
		out, err := call(ctx, "GET", 1, "/v1/tenants/"+tenant, nil, "Authorization", "Bearer "+s.admin)
		if err != nil {
			return err
		}
		var log struct{ Seq, Cursor int64 }
		if err := json.Unmarshal(out, &log); err != nil {
			return err
		}
		if log.Cursor >= log.Seq {
			return nil
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// drain resumes the launches, and waits for them. Its times count from the first launch, because servers poll
// for the end of a pause.
func (s *system) drain(ctx context.Context, b *bot, changes []*change) (result, error) {
	if err := s.setPause(ctx, "DELETE"); err != nil {
		return result{}, err
	}
	if lost := b.await(ctx, changes); lost > 0 {
		return result{}, fmt.Errorf("%d launches did not arrive", lost)
	}
	b.mu.Lock()
	first := slices.MinFunc(changes, func(x, y *change) int { return x.launched.Compare(y.launched) }).launched
	for _, c := range changes {
		c.due = first
		c.answered = first
	}
	b.mu.Unlock()
	return s.rateSince(ctx, b, first, changes), nil
}

// setPause pauses the launches of all tenants with the method PUT, and resumes them with DELETE.
func (s *system) setPause(ctx context.Context, method string) error {
	_, err := call(ctx, method, 1, "/v1/pause", []byte("{}"), "Authorization", "Bearer "+s.admin)
	return err
}

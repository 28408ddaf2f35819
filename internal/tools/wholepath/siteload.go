package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/mongo"
)

const (
	// firesEvery says that the rule fires for a tenth of the changes.
	firesEvery = 10
	doneColumn = "done"
)

// keyedCard is a card of the application.
type keyedCard struct {
	cardName
	version  int
	column   string
	owesEcho bool // the feed must return its latest version
}

func newKeyedCard(tenant int, key string) *keyedCard {
	return &keyedCard{cardName: cardName{tenantID(tenant), key}, column: "c0"}
}

// cardChange is a document of card_outbox.
type cardChange struct {
	Tenant    string     `bson:"tenant_id"`
	Key       string     `bson:"key"`
	Version   int        `bson:"version"`
	Actor     string     `bson:"actor,omitempty"`
	Bulk      string     `bson:"bulk,omitempty"`
	Move      string     `bson:"move,omitempty"`
	AddLabels []string   `bson:"add_labels,omitempty"`
	Title     string     `bson:"title,omitempty"`
	Create    *wholeCard `bson:"create,omitempty"`
	Import    *wholeCard `bson:"import,omitempty"`
	State     *cardState `bson:"state,omitempty"`
}

type wholeCard struct {
	Board, Column, Title, Body string
	Labels                     []string `bson:"labels,omitempty"`
}

type cardState struct {
	Column            string
	Labels, Assignees []string
	Due               string
	Locked            bool
}

// nextVersion returns an empty change, which leaves the card in its current column.
func (s *site) nextVersion(c *keyedCard) cardChange {
	c.version++
	c.owesEcho = !s.knowsState
	change := cardChange{Tenant: c.tenant, Key: c.key, Version: c.version}
	if s.knowsState {
		change.State = &cardState{Column: c.column, Labels: []string{}, Assignees: []string{}}
	}
	return change
}

func (c *keyedCard) whole() *wholeCard {
	return &wholeCard{Board: "work", Column: c.column, Title: "Fix the door", Body: cardText}
}

func (s *site) importOf(c *keyedCard, bulkID string) cardChange {
	change := s.nextVersion(c)
	change.Import = c.whole()
	if s.knowsState {
		change.Bulk = bulkID
	}
	return change
}

// moveOf returns a move that fires no rule.
func (s *site) moveOf(c *keyedCard) cardChange {
	if c.column == "c0" {
		return s.moveTo(c, "c1")
	}
	return s.moveTo(c, "c0")
}

func (s *site) moveTo(c *keyedCard, column string) cardChange {
	s.sequence++
	c.column = column
	change := s.nextVersion(c)
	change.Move = column
	change.Actor = fmt.Sprint("u", s.sequence)
	return change
}

// finish returns the changes that make the rule fire for a card, and the result that they owe.
func (s *site) finish(c *keyedCard, due time.Time) (changes []cardChange, owed owedResult) {
	if c.column == doneColumn {
		changes = append(changes, s.moveOf(c))
	}
	last := s.moveTo(c, doneColumn)
	owed = owedResult{last.Actor, due}
	s.owed = append(s.owed, owed)
	return append(changes, last), owed
}

// nextCard returns the cards in turns, so that consecutive changes belong to different tenants.
func (s *site) nextCard() *keyedCard {
	s.next++
	return s.keyed[s.next%len(s.keyed)]
}

// compose returns one change of the ordinary load for each time.
func (s *site) compose(times []time.Time) (changes []cardChange) {
	for _, due := range times {
		c := s.nextCard()
		s.unfired++
		if s.unfired < firesEvery || c.column == doneColumn {
			changes = append(changes, s.moveOf(c))
			continue
		}
		s.unfired -= firesEvery
		firing, _ := s.finish(c, due)
		changes = append(changes, firing...)
	}
	return changes
}

func (s *site) insert(ctx context.Context, changes []cardChange) error {
	if s.appDB != nil {
		return s.appDB.move(ctx, changes)
	}
	_, err := s.outbox().InsertMany(ctx, changes)
	s.inserts.Add(1)
	s.inserted.Add(int64(len(changes)))
	return err
}

// begin starts a transaction, which lasts until end is called.
func (s *site) begin(ctx context.Context) (inside context.Context, end func(commit bool) error, err error) {
	session, err := s.mongo.StartSession()
	if err != nil {
		return nil, nil, err
	}
	end = func(commit bool) error {
		defer session.EndSession(ctx)
		if commit {
			return session.CommitTransaction(ctx)
		}
		return session.AbortTransaction(ctx)
	}
	return mongo.NewSessionContext(ctx, session), end, session.StartTransaction()
}

// stageChanges inserts changes in a transaction, so that they appear at once, and their inserts precede a measurement.
func (s *site) stageChanges(ctx context.Context, changes []cardChange) (release func() error, err error) {
	if s.appDB != nil {
		return s.appDB.stageMoves(ctx, changes)
	}
	inside, end, err := s.begin(ctx)
	if err != nil {
		return nil, err
	}
	return func() error { return end(true) }, s.insert(inside, changes)
}

// stageBacklog prepares n changes. release commits them to the outbox, or saturates the API with them.
func (s *site) stageBacklog(ctx context.Context, n int) (release func() error, err error) {
	if !s.viaOutbox {
		return func() error { return s.saturate(ctx, s.plainBot, n).faults() }, nil
	}
	return s.stageChanges(ctx, s.compose(slices.Repeat([]time.Time{time.Now()}, n)))
}

// offer makes changes at random times. Those that come due during an insert share the next one.
func (s *site) offer(ctx context.Context, rate float64, d time.Duration) error {
	random, began := seeded(), time.Now()
	times := make([]time.Time, int(rate*d.Seconds()))
	for i := range times {
		times[i] = began.Add(time.Duration(random.Int64N(int64(d))))
	}
	slices.SortFunc(times, time.Time.Compare)
	for len(times) > 0 && ctx.Err() == nil {
		sleep(ctx, time.Until(times[0]))
		if rate > trickleRate {
			sleep(ctx, insertEvery)
		}
		due, _ := slices.BinarySearchFunc(times, time.Now(), time.Time.Compare)
		due = max(due, 1)
		s.offered.Add(int64(due))
		if !s.viaOutbox {
			s.requestMoves(ctx, times[:due])
		} else if err := s.insert(ctx, s.compose(times[:due])); err != nil {
			return err
		}
		times = times[due:]
	}
	return ctx.Err()
}

// requestMoves starts one request for each time, and doesn't wait for the responses.
func (s *site) requestMoves(ctx context.Context, times []time.Time) {
	b := s.plainBot
	for _, due := range times {
		c, card := &change{due: due}, s.cards[s.next%len(s.cards)]
		server := s.serverOf(s.next, card)
		s.next++
		s.moved = append(s.moved, c)
		b.mu.Lock()
		b.latest[card.title] = c
		b.mu.Unlock()
		s.moving.Go(func() { s.send(ctx, b, server, card, c) })
	}
}

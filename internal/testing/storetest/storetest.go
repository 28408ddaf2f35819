// Package storetest is the contract of a store: what its author has to pass.
// Each test is a method of suite, named after the guarantee that it holds the
// store to. Scenarios of the engine are in internal/testing/enginetest.
//
// This package is meant for import; see docs/embedding.md.
package storetest

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Run runs the contract. open returns an empty store, closed by the test's
// clean-up; each test gets its own.
func Run(t *testing.T, open func(t *testing.T) trigger.Store) {
	t.Helper()
	Methods(t, func(t *testing.T) *suite {
		t.Helper()
		return &suite{store: open(t)}
	})
}

// Methods runs each method of S whose name begins with Test as a parallel
// subtest of that name, on a value of its own.
func Methods[S any](t *testing.T, open func(t *testing.T) S) {
	t.Helper()
	suite := reflect.TypeFor[S]()
	for i := range suite.NumMethod() {
		if m := suite.Method(i); strings.HasPrefix(m.Name, "Test") {
			t.Run(m.Name, func(t *testing.T) {
				t.Parallel()
				m.Func.Call([]reflect.Value{reflect.ValueOf(open(t)), reflect.ValueOf(t)})
			})
		}
	}
}

// suite has the tests as methods, and what they share.
type suite struct{ store trigger.Store }

// create makes a card with labels in a column.
func (b *suite) create(t *testing.T, id, column string, labels ...string) {
	t.Helper()
	b.change(t, id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: column, Title: "Card " + id, Body: "text", Labels: labels},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: human, ToColumn: column}, nil
	})
}

// remove makes a card a tombstone.
func (b *suite) remove(t *testing.T, id string) {
	t.Helper()
	b.change(t, id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Deleted = true
		return card, &tracker.BoardEvent{Kind: tracker.KindDeleted, Actor: human}, nil
	})
}

// change writes a card as the engine does, with its event pending on it.
func (b *suite) change(t *testing.T, id string, f tracker.Changer) {
	t.Helper()
	now := b.store.Now()
	card, err := tracker.CardGet(t.Context(), b.store, tenant, id)
	if errors.Is(err, tracker.ErrNotFound) {
		card, err = nil, nil
	}
	require.NoError(t, err)
	next, event, err := f(card.Clone(), now)
	require.NoError(t, err)
	w := tracker.CardWrite{Next: next, Event: event}
	next.TenantID, next.ID, next.UpdatedAt, next.LastWrite = tenant, id, now, uuid.NewString()
	if card == nil {
		next.Incarnation, next.Rev, next.CreatedAt = uuid.NewString(), 1, now
	} else {
		w.PrevIncarnation, w.PrevRev, next.Rev = card.Incarnation, card.Rev, card.Rev+1
	}
	if event != nil {
		event.EID, event.At, event.CardID, event.CardRev = tracker.NewBoardEID(), now, id, next.Rev
	}
	require.NoError(t, b.store.CardsWrite(t.Context(), w)[0])
}

const tenant = "acme"

var human = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}

func (b *suite) row(t *testing.T, id string) *trigger.Effect {
	t.Helper()
	row, err := b.store.EffectGet(t.Context(), tenant, id)
	require.NoError(t, err)
	return row
}

func (b *suite) rows(t *testing.T) []trigger.Effect {
	t.Helper()
	rows, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1000})
	require.NoError(t, err)
	return rows
}

// effect makes a row without an event behind it.
func effect(n int, lane string, notBefore time.Time) trigger.Effect {
	return trigger.Effect{
		ID: trigger.EffectID(trigger.EventID(tenant, int64(n)), "s1"), TenantID: tenant, Kind: trigger.KindLaunch,
		Lane: lane, State: trigger.StatePending, NotBefore: notBefore, SubscriptionID: "s1", BotID: "bot1",
		EventSeq: int64(n), CreatedAt: notBefore, UpdatedAt: notBefore,
	}
}

func (b *suite) materialize(t *testing.T, rows ...trigger.Effect) {
	t.Helper()
	_, err := b.store.EffectMaterialize(t.Context(), tenant, rows)
	require.NoError(t, err)
}

// claimParams claims under a fresh claim id, with a lease from now.
func (b *suite) claimParams(lane string, limit int, lease time.Duration) trigger.ClaimParams {
	now := b.store.Now()
	return trigger.ClaimParams{
		TenantID: tenant, Lane: lane, Worker: "w1", ClaimID: uuid.NewString(), Now: now, LeaseEnd: now.Add(lease), Limit: limit,
	}
}

func (b *suite) claimOne(t *testing.T, lane string, lease time.Duration) trigger.Effect {
	t.Helper()
	rows, err := b.store.EffectClaim(t.Context(), b.claimParams(lane, 1, lease))
	require.NoError(t, err)
	require.Len(t, rows, 1)
	return rows[0]
}

func (b *suite) settle(t *testing.T, s trigger.Settle) bool {
	t.Helper()
	stands, err := b.store.EffectSettleMany(t.Context(), []trigger.Settle{s})
	require.NoError(t, err)
	return stands[0]
}

func (b *suite) done(row trigger.Effect) trigger.Settle {
	return trigger.Settle{Fence: row.Fence(), At: b.store.Now(), To: trigger.StateDone, Outcome: trigger.OutcomeLaunched, RunID: "r"}
}

// allocate takes seqs as an emitter does, making the head if there is none.
func (b *suite) allocate(ctx context.Context, tenantID string, n int) (int64, error) {
	first, err := b.store.SeqAllocate(ctx, tenantID, n, false)
	if errors.Is(err, tracker.ErrNotFound) {
		if _, err := b.store.HeadLift(ctx, tenantID); err != nil {
			return 0, err
		}
		return b.store.SeqAllocate(ctx, tenantID, n, false)
	}
	return first, err
}

package enginetest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func accepts(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{}, nil
}

// hooked is a store that calls before, if set, with each reading of cards and of
// the log by eid.
type hooked struct {
	*boardmem.Store
	before func(op string)
}

func (s *hooked) EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error) {
	s.before("EventSeqsByEID")
	return s.Store.EventSeqsByEID(ctx, tenantID, eids)
}

// A relay that stood still for longer than events are kept, after it had read its
// card, does not emit the card's event a second time.
func TestE2_RelayThatStoodStillEmitsNothingTwice(t *testing.T) {
	tier.Slow(t)
	launched := 0
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		launched++
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		ctx := t.Context()
		mem := r.Store.(*boardmem.Store)
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		_, err := r.Board.Change(ctx, Tenant, "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "t", Labels: []string{"bug"}}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona}, nil
		})
		require.NoError(t, err)

		first := true
		still := &hooked{mem, func(string) {
			if first {
				first = false
				time.Sleep(3 * maintenance.RetentionMin)
			}
		}}
		done := make(chan error)
		go func() {
			_, err := (&board.Relay{Cards: still, Log: still, Heads: still, Logger: r.Tail.Logger}).Card(ctx, Tenant, "c1")
			done <- err
		}()
		Pass(time.Second)
		_, err = r.Board.Relay.Card(ctx, Tenant, "c1")
		require.NoError(t, err)
		Pass(2 * maintenance.RetentionMin)
		janitor := &maintenance.Janitor{
			Cards: mem, Log: mem, Heads: mem, Outbox: mem, Clock: mem, Logger: r.Tail.Logger, Events: maintenance.RetentionMin, Rows: maintenance.RetentionMin,
		}
		require.NoError(t, janitor.Clean(ctx))
		events, err := mem.EventRefs(ctx, Tenant, 0, 10, 10)
		require.NoError(t, err)
		require.Empty(t, events, "the event's retention is over")
		require.NoError(t, <-done)
		Pass(time.Minute)
		require.Equal(t, 1, launched)
	})
}

// slowOutbox reads rows to announce, and stands still once before it returns them.
type slowOutbox struct {
	*boardmem.Store
	stood bool
}

func (s *slowOutbox) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectsUnannounced(ctx, due, limit)
	if !s.stood {
		s.stood = true
		time.Sleep(3 * maintenance.RetentionMin)
	}
	return rows, err
}

// An announcer that stood still for longer than events are kept, after it had read
// a failed row, does not announce it a second time.
func TestE2_AnnouncerThatStoodStillTellsNothingTwice(t *testing.T) {
	tier.Slow(t)
	told := 0
	Virtual(t, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		if strings.HasSuffix(r.Bot.URL, "/pager") {
			told++
			return trigger.Launched{}, nil
		}
		return trigger.Launched{}, &trigger.LaunchError{Message: "no", Permanent: true, Definite: true}
	}, func(t *testing.T, r *Replica) {
		ctx := t.Context()
		mem := r.Store.(*boardmem.Store)
		r.Bot(t, Tenant, "bot")
		r.Bot(t, Tenant, "pager")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.Subscribe(t, Tenant, "s2", "pager", "bug", func(s *trigger.Subscription) {
			s.On, s.If = trigger.EventFilter{Kinds: []tracker.Kind{trigger.KindEffectFailed}}, trigger.Conditions{}
		})
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Minute)

		still := &engine.Announcer{Runs: r.Runs, Outbox: &slowOutbox{Store: mem}, Relay: r.Board.Relay, Clock: mem, Logger: r.Tail.Logger}
		done := make(chan error)
		go func() { done <- still.Announce(ctx, mem.Now()) }()
		Pass(time.Second)
		other := &engine.Announcer{Runs: r.Runs, Outbox: mem, Relay: r.Board.Relay, Clock: mem, Logger: r.Tail.Logger}
		require.NoError(t, other.Announce(ctx, mem.Now()))
		Pass(2 * maintenance.RetentionMin)
		require.Equal(t, 1, told)
		janitor := &maintenance.Janitor{
			Cards: mem, Log: mem, Heads: mem, Outbox: mem, Clock: mem, Logger: r.Tail.Logger, Events: maintenance.RetentionMin, Rows: maintenance.RetentionMin,
		}
		require.NoError(t, janitor.Clean(ctx))
		events, err := mem.EventRefs(ctx, Tenant, 0, 10, 10)
		require.NoError(t, err)
		require.Empty(t, events, "the events' retention is over")

		err = <-done
		Pass(time.Minute)
		require.Equal(t, 1, told)
		require.ErrorContains(t, err, "read it again")
	})
}

// Tenants that need a feature of a newer version, after a rollback, don't keep
// others from being drained, however many there are.
func TestT6_TenantsOfANewerVersionHideNobody(t *testing.T) {
	Virtual(t, accepts, func(t *testing.T, r *Replica) {
		r.Board.Relay.Wake = nil // all was relayed by another replica
		for i := range 350 {
			id := fmt.Sprintf("newer-%03d", i)
			require.NoError(t, r.Store.Subscriptions().Save(t.Context(), &trigger.Subscription{
				TenantID: id, ID: "s1", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: "bot", If: trigger.Conditions{LabelsAll: []string{"bug"}}},
				Requires: []string{"a-feature-of-the-next-version"},
			}))
			r.CreateCard(t, id, "c1", "bug")
		}
		Pass(time.Second)
		r.CreateCard(t, Tenant, "c1", "bug")
		r.StartCore(t)
		Pass(10 * time.Second)
		head, err := r.Store.HeadGet(t.Context(), Tenant)
		require.NoError(t, err)
		require.Equal(t, head.Seq, head.Cursor)
	})
}

// A failed row that has spent a label does not keep its deleted card: sweepers
// have nothing to do for it.
func TestE4_NothingKeepsTheTombstoneOfAFailedOneShot(t *testing.T) {
	bot := func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		return trigger.Launched{}, &trigger.LaunchError{Message: "gone", Permanent: true}
	}
	Virtual(t, bot, func(t *testing.T, r *Replica) {
		ctx := t.Context()
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", ShipIt, ConsumesLabel)
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", ShipIt)
		Pass(time.Minute)
		require.Equal(t, trigger.StateFailed, r.Rows(t, Tenant)[0].State)
		_, err := r.Board.Delete(ctx, Tenant, "c1", Mona)
		require.NoError(t, err)
		sweeper := &board.Sweeper{Cards: r.Store, Relay: r.Board.Relay, Clock: r.Store}
		for _, want := range []int{1, 0} {
			Pass(time.Minute)
			n, err := sweeper.Sweep(ctx)
			require.NoError(t, err)
			require.Equal(t, want, n)
		}
		_, err = tracker.CardGet(ctx, r.Store, Tenant, "c1")
		require.ErrorIs(t, err, tracker.ErrNotFound)
	})
}

// failover is a store whose primary changes when the answer of a write is lost.
// For a moment the new one shows the cards, or the log, as they were before.
type failover struct {
	*boardmem.Store
	epoch   int64
	lost    func()        // if set, the next write's answer is lost, and this is called
	oldCard *tracker.Card // if set, what the next read of a card returns
	oldLog  bool          // the next look into the log finds nothing
}

func (s *failover) Epoch() int64 { return s.epoch }

func (s *failover) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) []error {
	errs := s.Store.CardsWrite(ctx, ws...)
	if lost := s.lost; errs[0] == nil && lost != nil {
		s.lost = nil
		lost()
		errs[0] = errors.New("the connection was lost")
	}
	return errs
}

func (s *failover) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	if old := s.oldCard; old != nil {
		s.oldCard = nil
		s.epoch++
		return []*tracker.Card{old}, nil
	}
	return s.Store.CardsGet(ctx, tenantID, ids)
}

func (s *failover) EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error) {
	if s.oldLog {
		s.oldLog = false
		s.epoch++
		return nil, nil
	}
	return s.Store.EventSeqsByEID(ctx, tenantID, eids)
}

// A change whose answer is lost in a failover is made once, although the new
// primary first shows an older state.
func TestE1_StaleReadsAfterAFailover(t *testing.T) {
	t.Parallel()
	for _, stale := range []string{"card", "log"} {
		t.Run(stale, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx := t.Context()
				store := &failover{Store: boardmem.New()}
				others := NewReplica(store.Store, "r2", accepts)
				others.CreateCard(t, Tenant, "c1")
				older, err := tracker.CardGet(ctx, store, Tenant, "c1")
				require.NoError(t, err)
				retitle := func(to string) tracker.Changer {
					return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
						card.Title += to
						return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: Mona}, nil
					}
				}
				others.Change(t, Tenant, "c1", retitle("."))

				store.lost = func() {
					if stale == "card" {
						store.oldCard = older
						return
					}
					others.Change(t, Tenant, "c1", retitle(".")) // the log alone tells of the lost write
					store.oldLog = true
				}
				board := &engine.Board{Cards: store, Log: store, Clock: store, Relay: others.Board.Relay}
				_, err = board.Change(ctx, Tenant, "c1", retitle("!"))
				require.NoError(t, err)
				card, err := tracker.CardGet(ctx, store, Tenant, "c1")
				require.NoError(t, err)
				require.Equal(t, 1, strings.Count(card.Title, "!"), card.Title)
			})
		})
	}
}

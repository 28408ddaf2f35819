package undo

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

const tenant = enginetest.Tenant

var lisa = tracker.Actor{Kind: tracker.ActorHuman, ID: "token:lisa", Name: "lisa"}

var stores = map[string]func(testing.TB) trigger.Store{
	"embedded": func(testing.TB) trigger.Store { return boardmem.New() },
	"mongo": func(tb testing.TB) trigger.Store {
		tb.Helper()
		return testdb.Store(tb)
	},
}

// world has the card c1 with the label bug. Its engine runs only in settle.
type world struct {
	*enginetest.Replica
	t     *testing.T
	since time.Time
}

func onBothStores(t *testing.T, test func(*testing.T, *world)) {
	t.Helper()
	t.Parallel()
	for name, open := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := &world{Replica: enginetest.NewReplica(open(t), "r1", enginetest.AcceptsAll), t: t}
			w.since = w.Store.Now().Add(-time.Hour)
			require.NoError(t, w.Store.Boards().Save(t.Context(), enginetest.WorkBoard()))
			w.Bot(t, tenant, "bot")
			w.CreateCard(t, tenant, "c1", "bug")
			test(t, w)
		})
	}
}

// rule saves a trigger. Without an action, it launches a bot.
func (w *world) rule(name string, spec trigger.SubscriptionSpec) {
	w.t.Helper()
	w.Drain(w.t, tenant)
	s := &trigger.Subscription{TenantID: tenant, ID: tracker.NewID(name, "1"), SubscriptionSpec: spec}
	s.On.BoardID = cmp.Or(s.On.BoardID, "b1")
	if s.Do == nil {
		s.BotID = "bot"
	}
	s.Edited(w.Store.Now())
	require.NoError(w.t, match.Validate(s))
	require.NoError(w.t, w.Store.Subscriptions().Save(w.t.Context(), s))
}

// action saves a trigger for fire.
func (w *world) action(name string, do trigger.CardAction) {
	w.t.Helper()
	on := trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindEdited}}
	w.rule(name, trigger.SubscriptionSpec{On: on, When: "actor.id == 'mona' && card.title.startsWith('" + name + "')", Do: &do})
}

// fire creates a row of an action's trigger for each card.
func (w *world) fire(name string, cards ...string) {
	w.t.Helper()
	for _, id := range cards {
		w.edit(id, tracker.Edit{Title: new(name + uuid.NewString())})
	}
	w.Drain(w.t, tenant)
}

func (w *world) apply(name string, cards ...string) {
	w.t.Helper()
	w.fire(name, cards...)
	w.settle()
}

func (w *world) edit(id string, e tracker.Edit) {
	w.t.Helper()
	w.Change(w.t, tenant, id, enginetest.EditBy(enginetest.Mona, e))
}

// settle runs the engine until it has no work.
func (w *world) settle() {
	w.t.Helper()
	stop := w.StartCore(w.t)
	defer stop()
	wait.Until(w.t, "the engine to be idle", func() bool {
		before := w.head()
		live := slices.ContainsFunc(w.Rows(w.t, tenant), func(row trigger.Effect) bool { return row.State.Live() })
		return !live && before.Cursor == w.head().Seq
	})
}

func (w *world) head() *trigger.Head {
	w.t.Helper()
	head, err := w.Store.HeadGet(w.t.Context(), tenant)
	require.NoError(w.t, err)
	return head
}

func (w *world) card(id string) *tracker.Card {
	w.t.Helper()
	card, err := w.Board.CardGet(w.t.Context(), tenant, id)
	require.NoError(w.t, err)
	return card
}

// state describes what an undo can change of a card.
func (w *world) state(id string) string {
	w.t.Helper()
	card := w.card(id)
	return fmt.Sprintf("%s %v %v%s", card.ColumnID, slices.Sorted(slices.Values(card.Labels)), card.Assignees, card.Due)
}

// rows describes the rows of triggers for the events after a seq.
func (w *world) rows(after int64) (all []string) {
	w.t.Helper()
	for _, row := range w.Rows(w.t, tenant) {
		if row.EventSeq > after && row.SubscriptionID != "" {
			all = append(all, tracker.NameOf(row.SubscriptionID)+" "+cmp.Or(string(row.Outcome), string(row.State)))
		}
	}
	return all
}

func newUndo(r *enginetest.Replica, name string, since time.Time) *Undo {
	return &Undo{Store: r.Store, Dead: r.Dead, TenantID: tenant, Trigger: name, By: lisa, Place: Place{ID: uuid.NewString(), Since: since}}
}

func (w *world) undo(name string) *Summary {
	w.t.Helper()
	return complete(w.t, newUndo(w.Replica, name, w.since))
}

// complete makes the shortest possible steps, and sums them up.
func complete(tb testing.TB, u *Undo) *Summary {
	tb.Helper()
	var sum Summary
	for !u.Finished() {
		step, err := u.Step(tb.Context(), 0)
		require.NoError(tb, err)
		require.GreaterOrEqual(tb, step.Percent, sum.Percent)
		sum.Add(step)
	}
	return &sum
}

func having(labels ...string) trigger.Conditions { return trigger.Conditions{LabelsAll: labels} }

// byAction returns a change as the action of the trigger sweep makes it.
func byAction(edit tracker.Edit) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := edit.Apply(card)
		event.Actor = tracker.Actor{Kind: tracker.ActorSystem, ID: "sweep"}
		event.Action = &tracker.ActionRef{Effect: "row"}
		return card, event, err
	}
}

// seed creates cards if they are missing, and applies each edit to all of them as an action.
func seed(tb testing.TB, r *enginetest.Replica, cards int, edits ...tracker.Edit) {
	tb.Helper()
	changes := []tracker.Changer{func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card != nil {
			return nil, nil, nil
		}
		return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "Card"}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: enginetest.Mona}, nil
	}}
	for _, edit := range edits {
		changes = append(changes, byAction(edit))
	}
	ids := make([]string, cards)
	for i := range ids {
		ids[i] = fmt.Sprint("s", i)
	}
	for _, change := range changes {
		for page := range slices.Chunk(ids, pageSize) {
			changed, err := r.Board.ChangeMany(tb.Context(), tenant, page, change)
			require.NoError(tb, err)
			for i := range changed {
				require.NoError(tb, changed[i].Err)
			}
		}
	}
}

package handover_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const tenant = enginetest.Tenant

// world has the policy other, whose trigger comments on each new card. Its engine runs only in settle.
type world struct {
	*enginetest.Replica
	t     *testing.T
	cards []string
	prune bool
}

func newWorld(t *testing.T, store trigger.Store) *world {
	t.Helper()
	w := &world{Replica: enginetest.NewReplica(store, "r1", enginetest.AcceptsAll), t: t}
	require.NoError(t, store.Boards().Save(t.Context(), enginetest.WorkBoard()))
	w.Bot(t, tenant, "bot")
	w.apply(file("other", comments("bystander", "Other")))
	return w
}

func onBothStores(t *testing.T, test func(*testing.T, *world)) {
	t.Helper()
	t.Parallel()
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		test(t, newWorld(t, boardmem.New()))
	})
	t.Run("mongo", func(t *testing.T) {
		t.Parallel()
		test(t, newWorld(t, testdb.Store(t)))
	})
}

func file(policy string, triggers ...string) string {
	return fmt.Sprintf("{policy: %s, tenants: [{id: %s, triggers: [%s]}]}", policy, tenant, strings.Join(triggers, ", "))
}

// tidy returns a file of the policy under test. It always has the trigger kept.
func tidy(triggers ...string) string {
	return file("tidy", append(triggers, "{name: kept, if: {labels_all: [never]}, bot: bot}")...)
}

func comments(name, text string) string {
	return "{name: " + name + ", on: {kinds: [card.created]}, max_per_minute: 0, do: {comment: " + text + "}}"
}

func launches(name string) string {
	return "{name: " + name + ", on: {kinds: [card.created]}, max_per_minute: 0, bot: bot, args: {to: review}}"
}

func (w *world) applyTo(store trigger.Store, text string) (apply.Result, error) {
	w.t.Helper()
	parsed, err := apply.Parse("file", []byte(text))
	require.NoError(w.t, err)
	return apply.Apply(w.t.Context(), parsed, apply.Params{Store: store, Clock: store, Prune: w.prune})
}

func (w *world) apply(text string) apply.Result {
	w.t.Helper()
	result, err := w.applyTo(w.Store, text)
	require.NoError(w.t, err)
	return result
}

func (w *world) addCard(labels ...string) {
	w.t.Helper()
	id := fmt.Sprint("c", len(w.cards))
	w.cards = append(w.cards, id)
	w.CreateCard(w.t, tenant, id, labels...)
}

// settle runs the engine until it has no work.
func (w *world) settle() {
	w.t.Helper()
	w.Drain(w.t, tenant)
	stop := w.StartCore(w.t)
	defer stop()
	wait.Until(w.t, "the engine to be idle", func() bool {
		return !slices.ContainsFunc(w.Rows(w.t, tenant), func(row trigger.Effect) bool { return row.State.Live() })
	})
}

// served lists a card's comments, and its launches that were sent or wait for a person.
func (w *world) served(card string, rows []trigger.Effect) (all []string) {
	w.t.Helper()
	posted, err := w.Store.CardComments(w.t.Context(), tenant, card)
	require.NoError(w.t, err)
	for _, c := range posted {
		all = append(all, c.Body)
	}
	for i := range rows {
		if row := &rows[i]; row.CardID == card && (row.Outcome.Launched() || row.Reason == trigger.ReasonDisabled) {
			all = append(all, "launch")
		}
	}
	return all
}

// requireServed settles, and checks that each card was served alike.
func (w *world) requireServed(want ...string) {
	w.t.Helper()
	w.settle()
	rows := w.Rows(w.t, tenant)
	for _, card := range w.cards {
		require.ElementsMatch(w.t, want, w.served(card, rows), card)
	}
}

var errCrash = errors.New("crash")

// hooked calls before ahead of each write. An error takes the place of that write.
type hooked struct {
	trigger.Store
	before func() error
}

func (h hooked) Subscriptions() trigger.Table[trigger.Subscription] {
	return intercept.Table(h.Store.Subscriptions(), func(_ context.Context, call, _ string, do func() error) error {
		if call == "Save" || call == "Delete" {
			if err := h.before(); err != nil {
				return err
			}
		}
		return do()
	})
}

func (h hooked) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	if err := h.before(); err != nil {
		return nil, err
	}
	return h.Store.EffectMaterialize(ctx, tenantID, rows)
}

func (h hooked) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	if err := h.before(); err != nil {
		return 0, err
	}
	return h.Store.EffectUpdateMany(ctx, rows, step)
}

func (h hooked) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	if err := h.before(); err != nil {
		return err
	}
	return h.Store.EventInsertMany(ctx, tenantID, events)
}

// crashes applies a file, and fails after some writes. It returns false if the file needs no more than those.
func (w *world) crashes(text string, writes int) bool {
	w.t.Helper()
	_, err := w.applyTo(hooked{w.Store, func() error {
		if writes--; writes < 0 {
			return errCrash
		}
		return nil
	}}, text)
	if !errors.Is(err, errCrash) {
		require.NoError(w.t, err)
	}
	return err != nil
}

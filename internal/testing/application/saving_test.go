package application

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// backlogStore gives each tenant the backlog of an outboxStore.
type backlogStore struct {
	*outboxStore
	// tailStalls fails each insertion of rows, so that no event that fires a trigger is matched.
	tailStalls atomic.Bool

	askedMu sync.Mutex
	asked   []string
}

func (s *backlogStore) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	if s.tailStalls.Load() {
		return nil, errInjected
	}
	return s.outboxStore.EffectMaterialize(ctx, tenantID, rows)
}

func (s *backlogStore) takeAsked() []string {
	s.askedMu.Lock()
	defer s.askedMu.Unlock()
	asked := s.asked
	s.asked = nil
	return asked
}

func (s *backlogStore) queued() []committed {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.changes)
}

func (s *backlogStore) Backlog(_ context.Context, tenantID string) (cardoutbox.Backlog, error) {
	s.askedMu.Lock()
	defer s.askedMu.Unlock()
	s.asked = append(s.asked, tenantID)
	queued := s.queued()
	if len(queued) == 0 {
		return nil, nil
	}
	return queueUpTo{store: s, last: queued[len(queued)-1]}, nil
}

func (s *backlogStore) Waiting(context.Context, string) (waiting cardoutbox.Waiting, _ error) {
	for _, c := range s.queued() {
		waiting.Spans = append(waiting.Spans, cardoutbox.Span{Key: c.Key, From: c.Version, To: c.Version})
	}
	return waiting, nil
}

// queueUpTo is the backlog that ends with a change.
type queueUpTo struct {
	store *backlogStore
	last  committed
}

func (q queueUpTo) Remains(context.Context) (bool, error) {
	return slices.ContainsFunc(q.store.queued(), func(c committed) bool { return c.Key == q.last.Key && c.Version == q.last.Version }), nil
}

func withBacklogs(t *testing.T, triggers string, test func(t *testing.T, w *world, store *backlogStore)) {
	t.Helper()
	virtual(t, triggers, func(t *testing.T, w *world) {
		store := &backlogStore{outboxStore: w.outbox}
		w.stop()
		w.store = store
		w.start()
		test(t, w, store)
	})
}

// Each of the savings leaves a trigger that launches the agent for a card that enters done.
const (
	onDoneJSON    = `{"name": "on-done", "on": {"board": "work", "to": "done"}, "bot": "agent"}`
	onDone        = "  - {name: on-done, on: {board: work, to: done}, bot: agent}\n"
	onDoneOff     = "  - {name: on-done, on: {board: work, to: done}, bot: agent, disabled: true}\n"
	onReviewAsYet = "  - {name: on-done, on: {board: work, to: review}, bot: agent}\n"
)

var savings = map[string]struct {
	before string
	save   func(s *site) (response string)
}{
	"create":            {feed, func(s *site) string { return s.call("POST subscriptions", onDoneJSON) }},
	"enable":            {onDoneOff, func(s *site) string { return s.call("POST subscriptions/on-done/enable", "{}") }},
	"replace":           {onReviewAsYet, func(s *site) string { return s.call("PUT subscriptions/on-done", onDoneJSON) }},
	"replace to enable": {onDoneOff, func(s *site) string { return s.call("PUT subscriptions/on-done", onDoneJSON) }},
	"apply":             {feed, func(s *site) string { return s.apply(configWith(onDone)) }},
	"apply an edit":     {onReviewAsYet, func(s *site) string { return s.apply(configWith(onDone)) }},
}

func timed(f func()) time.Duration {
	began := time.Now()
	f()
	return time.Since(began)
}

func TestT7_ASavingWaitsForTheChangesInTheOutbox(t *testing.T) { //nolint:tparallel // virtual calls t.Parallel
	t.Parallel()
	for name, saving := range savings {
		t.Run(name, func(t *testing.T) {
			withBacklogs(t, saving.before, func(t *testing.T, w *world, _ *backlogStore) {
				w.commit(change{Key: "earlier", Create: newCard("done")})
				var reader sync.WaitGroup
				reader.Go(func() {
					time.Sleep(3 * time.Second)
					w.commit(change{Key: "later", Create: newCard("done")})
					w.deliver(1)
				})
				took := timed(func() { saving.save(w.site) })
				assert.InDelta(t, 3.5, took.Seconds(), 0.5)
				reader.Wait()
				w.deliver(1)
				time.Sleep(moment)
				assert.Equal(t, []string{"later"}, w.paged())
			})
		})
	}
}

func TestT7_OnlyANewTriggerExcludesTheChangesThatRemain(t *testing.T) { //nolint:tparallel // virtual calls t.Parallel
	t.Parallel()
	for name, saving := range savings {
		t.Run(name, func(t *testing.T) {
			withBacklogs(t, saving.before, func(t *testing.T, w *world, _ *backlogStore) {
				w.commit(change{Key: "earlier", Create: newCard("done")})
				w.commit(change{Key: "both", Create: newCard("done")})
				took := timed(func() { assert.NotContains(t, saving.save(w.site), `"warnings"`) })
				assert.InDelta(t, 10, took.Seconds(), 0.1)
				w.commit(change{Key: "both", Move: "todo"})
				w.commit(change{Key: "both", Move: "done"})
				w.deliver(4)
				time.Sleep(time.Minute)
				want := []string{"both"}
				if isEdit := saving.before == onReviewAsYet; isEdit {
					want = []string{"earlier", "both", "both"}
				} else {
					assert.Contains(t, w.call("GET cards/key:earlier/explain?subscription=on-done", ""), "was enabled after")
				}
				assert.ElementsMatch(t, want, w.paged())
			})
		})
	}
}

func TestT7_AWaitingChangeStartsANewTimer(t *testing.T) {
	withBacklogs(t, feed, func(t *testing.T, w *world, _ *backlogStore) {
		w.commit(change{Key: "earlier", Create: newCard("done")})
		w.call("POST subscriptions", `{"name": "stays", "on": {"board": "work", "to": "done"}, "for": "1h", "bot": "agent"}`)
		time.Sleep(time.Minute)
		w.deliver(1)
		time.Sleep(2 * time.Hour)
		assert.Equal(t, []string{"earlier"}, w.paged())
	})
}

func TestA6_ARenamedTriggerGetsTheWaitingChanges(t *testing.T) {
	withBacklogs(t, feed, func(t *testing.T, w *world, _ *backlogStore) {
		w.commit(change{Key: "before the policy", Create: newCard("done")})
		w.apply("policy: rules\n" + configWith(onDone))
		w.commit(change{Key: "before the rename", Create: newCard("done")})
		w.apply("policy: rules\n" + configWith(strings.Replace(onDone, "on-done", "finished", 1)))
		w.deliver(2)
		time.Sleep(time.Minute)
		assert.Equal(t, []string{"before the rename"}, w.paged())
	})
}

func TestT7_AnEditWaitsUntilTheChangesAreMatched(t *testing.T) {
	const other = "  - {name: other, on: {board: work, to: done}, do: {add_labels: [seen]}}\n"
	withBacklogs(t, onReviewAsYet+other, func(t *testing.T, w *world, store *backlogStore) {
		store.tailStalls.Store(true)
		w.commit(change{Key: "earlier", Create: newCard("done")})
		var reader sync.WaitGroup
		reader.Go(func() {
			time.Sleep(time.Second)
			w.deliver(1)
			time.Sleep(time.Second)
			store.tailStalls.Store(false)
		})
		w.call("PUT subscriptions/on-done", onDoneJSON)
		reader.Wait()
		time.Sleep(time.Minute)
		assert.Empty(t, w.paged())
	})
}

func TestT7_ATriggerCanNameABoardThatWasJustSent(t *testing.T) { //nolint:tparallel // virtual calls t.Parallel
	t.Parallel()
	for name, save := range map[string]func(s *site){
		"create": func(s *site) { s.call("POST subscriptions", strings.Replace(onDoneJSON, "work", "fresh", 1)) },
		"apply":  func(s *site) { s.apply(configWith(strings.Replace(onDone, "work", "fresh", 1))) },
	} {
		t.Run(name, func(t *testing.T) {
			withBacklogs(t, feed, func(t *testing.T, w *world, _ *backlogStore) {
				w.enqueue(committed{change: change{Key: "stands for the board's change"}})
				var reader sync.WaitGroup
				reader.Go(func() {
					time.Sleep(time.Second)
					w.call("POST board-changes", `{"board": "fresh", "version": 1, "columns": [{"id": "todo"}, {"id": "done"}]}`)
					w.dequeue(0)
				})
				save(w.site)
				reader.Wait()
				assert.Empty(t, decode[api.Subscription](t, w.call("GET subscriptions/on-done", "")).Dangling)
			})
		})
	}
}

// fleetFile describes tenants, each with one trigger that adds a label.
func fleetFile(labelOf map[string]string) string {
	file := []byte("tenants:\n")
	for id, label := range labelOf {
		file = fmt.Appendf(file, "  - {id: %s, boards: [{name: b, columns: [{id: c}]}], triggers: [{name: t, on: {board: b, to: c}, do: {add_labels: [%s]}}]}\n", id, label)
	}
	return string(file)
}

func TestT7_AnApplyWaitsOnceAndOnlyWhereItChangesTriggers(t *testing.T) {
	withBacklogs(t, feed, func(t *testing.T, w *world, store *backlogStore) {
		w.commit(change{Key: "earlier", Create: newCard("done")})
		assert.Zero(t, timed(func() { w.apply(fleetFile(map[string]string{"one": "a", "two": "a", "same": "a"})) }))
		edited := fleetFile(map[string]string{"one": "b", "two": "b", "same": "a", "new": "a"})
		w.call("POST /v1/apply", asJSON(t, api.ApplyBody{File: edited, DryRun: true}))
		require.Empty(t, store.takeAsked(), "new tenants and a dry run")

		took := timed(func() { w.apply(edited) })
		assert.InDelta(t, 10, took.Seconds(), 0.1)
		assert.ElementsMatch(t, []string{"one", "two"}, store.takeAsked())
	})
}

func TestT7_ASavingWaitsOutsideItsTurn(t *testing.T) {
	withBacklogs(t, feed, func(t *testing.T, w *world, _ *backlogStore) {
		w.commit(change{Key: "earlier", Create: newCard("done")})
		var savers sync.WaitGroup
		took := timed(func() {
			savers.Go(func() { w.apply(fleetFile(map[string]string{tenant: "a"})) })
			for i := range 5 {
				savers.Go(func() { w.call("POST subscriptions", strings.Replace(onDoneJSON, "on-done", fmt.Sprint("t", i), 1)) })
			}
			time.Sleep(time.Second)
			assert.Zero(t, timed(func() { w.apply(fleetFile(map[string]string{"new": "a"})) }), "another apply")
			savers.Wait()
		})
		assert.InDelta(t, 10, took.Seconds(), 0.1)
	})
}

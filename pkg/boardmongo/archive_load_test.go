package boardmongo_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// workshop is a store with an engine. A card with the label ship launches a bot, which consumes the label, and
// an action comments on it.
type workshop struct {
	trigger.Store
	engine *engine.Engine

	mu       sync.Mutex
	launched map[string][]string // the keys of the launches, by card
}

func newWorkshop(store trigger.Store) *workshop {
	w := &workshop{Store: store, launched: make(map[string][]string)}
	w.engine = engine.New(engine.Params{Store: store, Launcher: w, Sealer: unsealed{}, Logger: zerolog.Nop(), Name: "one", Timing: engine.TimingDefault()})
	return w
}

type unsealed struct{ seal.Missing }

func (unsealed) Open(_ string, s trigger.Sealed) ([]byte, error) { return []byte(s), nil }

func (w *workshop) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var body struct{ Card struct{ ID string } }
	err := json.Unmarshal([]byte(r.Body), &body)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.launched[body.Card.ID] = append(w.launched[body.Card.ID], r.Key)
	return trigger.Launched{}, err
}

func (w *workshop) keysOf(card string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.launched[card])
}

func (w *workshop) configure(t *testing.T) *workshop {
	t.Helper()
	ctx := t.Context()
	created := trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated}}
	require.NoError(t, errors.Join(
		w.Tenants().Save(ctx, &trigger.Tenant{ID: "acme", Revision: 1}),
		w.Boards().Save(ctx, &tracker.Board{TenantID: "acme", ID: "work", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo"}}}}),
		w.Bots().Save(ctx, &trigger.Bot{TenantID: "acme", ID: "coder", Revision: 1, Secret: "s", BotSpec: trigger.BotSpec{URL: "http://bot.invalid", Replay: trigger.ReplaySafe}}),
		w.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: "ship", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
			On: created, BotID: "coder", If: trigger.Conditions{LabelsAll: []string{"ship"}}, Consume: []string{"ship"}, MaxPerMinute: new(0),
		}}),
		w.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: "acme", ID: "greet", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{
			On: created, Do: &trigger.CardAction{Comment: "Hello"}, MaxPerMinute: new(0),
		}}),
	))
	return w
}

// create returns once the change is acknowledged. Its event is still on the card.
func (w *workshop) create(ctx context.Context, id string) error {
	_, err := w.engine.Board.Change(ctx, "acme", id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "work", ColumnID: "todo", Title: id, Labels: []string{"ship"}},
			&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, ToColumn: "todo"}, nil
	})
	return err
}

// The steps of an engine that is not started.

func (w *workshop) relay(t *testing.T) {
	t.Helper()
	pending, err := w.CardsPending(t.Context(), w.Now().Add(time.Hour), 10_000)
	require.NoError(t, err)
	for _, p := range pending {
		_, err := w.engine.Board.Relay.Card(t.Context(), p.TenantID, p.CardID)
		require.NoError(t, err)
	}
}

func (w *workshop) match(t *testing.T) {
	t.Helper()
	w.engine.Tail.Worker = nil
	for more := true; more; {
		drained, err := w.engine.Tail.Drain(t.Context(), "acme")
		require.NoError(t, err)
		more = drained.More || drained.Moved
	}
}

func (w *workshop) claim(t *testing.T) (rows []trigger.Effect) {
	t.Helper()
	for _, lane := range []string{trigger.LaneBot("coder"), trigger.LaneActions} {
		now := w.Now().Add(time.Minute) // whatever the difference between the clocks
		p := trigger.ClaimParams{TenantID: "acme", Lane: lane, Worker: "one", ClaimID: uuid.NewString(), Now: now, LeaseEnd: now.Add(time.Hour), Limit: 1000}
		claimed, err := w.EffectClaim(t.Context(), p)
		require.NoError(t, err)
		rows = append(rows, claimed...)
		for {
			expired, err := w.EffectReclaim(t.Context(), p)
			require.NoError(t, err)
			if expired == nil {
				break
			}
			rows = append(rows, *expired)
		}
	}
	return rows
}

// finish takes all changes, and rows that were claimed before, to their end.
func (w *workshop) finish(t *testing.T, claimed ...trigger.Effect) {
	t.Helper()
	w.relay(t)
	w.match(t)
	for _, row := range append(claimed, w.claim(t)...) {
		ev := w.engine.Worker.Evaluator.Evaluate(t.Context(), &row)
		require.NoError(t, ev.Err, row.ID)
		_, err := w.EffectSettleMany(t.Context(), []trigger.Settle{{Fence: row.Fence(), At: w.Now(), To: trigger.StateDone, Outcome: ev.Outcome}})
		require.NoError(t, err)
	}
	w.relay(t)
	w.match(t)
}

func (w *workshop) requireFsck(t *testing.T) {
	t.Helper()
	report, err := (&ops.Fsck{Store: w}).Check(t.Context())
	require.NoError(t, err)
	require.Empty(t, report.Findings)
}

// delivered reports whether a card's label was consumed, and both of its rows are done.
func (w *workshop) delivered(t *testing.T, id string) bool {
	t.Helper()
	card, err := tracker.CardGet(t.Context(), w, "acme", id)
	require.NoError(t, err, id)
	rows, err := w.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", CardIDs: []string{id}, Limit: 10})
	require.NoError(t, err)
	rows = slices.DeleteFunc(rows, func(row trigger.Effect) bool { return !row.Outcome.Launched() && !row.Outcome.Applied() })
	return len(rows) == 2 && len(card.Labels) == 0 && card.CommentCount == 1
}

// interrupted is a store in which something happens right after Dump has read a collection.
type interrupted struct {
	trigger.Store
	after  string
	happen func()
}

func (s *interrupted) Dump(ctx context.Context, put archive.Put) (bool, error) {
	return s.Store.Dump(ctx, func(collection string, doc []byte) error {
		if collection == s.after {
			s.after = ""
			s.happen()
		}
		return put(collection, doc)
	})
}

// backupSources returns a store of each kind, and the view of it that is backed up.
var backupSources = map[string]func(t *testing.T) (store, view trigger.Store){
	"file": func(t *testing.T) (store, view trigger.Store) {
		t.Helper()
		store = openDataFile(t, filepath.Join(t.TempDir(), "source.db"))
		return store, store
	},
	"mongodb": func(t *testing.T) (store, view trigger.Store) {
		t.Helper()
		store = testdb.Store(t)
		return store, store
	},
	noSnapshot: func(t *testing.T) (store, view trigger.Store) {
		t.Helper()
		mongo := testdb.Store(t)
		other, err := boardmongo.Connect(t.Context(), paramsOf(t, mongo))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, other.Close(context.Background())) })
		other.WithoutSnapshots()
		return mongo, other
	},
}

const noSnapshot = "mongodb without snapshots"

// When the backup begins, there is a change at each stage of its way. All of them reach their end at
// some point of the backup.
func TestBackupUnderLoad(t *testing.T) { //nolint:tparallel // the cases reuse their databases
	t.Parallel()
	testdb.Store(t) // while it is held, the cases reuse their databases
	for _, c := range []struct{ from, after, to string }{
		{"file", "cards", "file"},
		{"file", "board_events", "mongodb"},
		{"mongodb", "trigger_effects", "file"},
		{noSnapshot, "tenant_heads", "file"},
		{noSnapshot, "trigger_effects", "mongodb"},
		{noSnapshot, "cards", "file"},
		{noSnapshot, "board_events", "file"},
	} {
		t.Run(c.from+" to "+c.to+" after "+c.after, func(t *testing.T) {
			ctx := t.Context()
			store, view := backupSources[c.from](t)
			source := newWorkshop(store).configure(t)
			require.NoError(t, source.create(ctx, "done"))
			source.finish(t)
			require.NoError(t, source.create(ctx, "claimed"))
			source.relay(t)
			source.match(t)
			claimed := source.claim(t)
			require.NoError(t, source.create(ctx, "matched"))
			source.relay(t)
			source.match(t)
			require.NoError(t, source.create(ctx, "logged"))
			source.relay(t)
			require.NoError(t, source.create(ctx, "pending"))
			during := &interrupted{view, c.after, func() {
				require.NoError(t, source.create(ctx, "later"))
				source.finish(t, claimed...)
			}}
			data := backupOf(t, during)
			require.Empty(t, during.after)

			target := newWorkshop(restoreInto[c.to](t, data))
			target.requireFsck(t)
			requireNoEventAheadOfItsCard(t, target)
			target.finish(t)
			require.NoError(t, target.create(ctx, "new"))
			target.finish(t)
			for _, card := range []string{"done", "claimed", "matched", "logged", "pending", "new"} {
				require.True(t, target.delivered(t, card), card)
				keys := slices.Concat(source.keysOf(card), target.keysOf(card))
				require.Len(t, slices.Compact(keys), 1, "%s is launched under one key", card)
			}
			require.Empty(t, target.keysOf("done"))
			target.requireFsck(t)
		})
	}
}

func requireNoEventAheadOfItsCard(t *testing.T, w *workshop) {
	t.Helper()
	events, err := w.EventList(t.Context(), "acme", 0, 1000)
	require.NoError(t, err)
	for _, e := range events {
		if card, err := tracker.CardGet(t.Context(), w, "acme", e.CardID); err == nil {
			require.LessOrEqual(t, e.CardRev, card.Rev, card.ID)
		}
	}
}

// The janitor deletes the oldest events while the log is read.
func TestBackupWhileTheJanitorRuns(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	store, view := backupSources[noSnapshot](t)
	source := newWorkshop(store).configure(t)
	_, err := store.HeadLift(ctx, "acme")
	require.NoError(t, err)
	seqs := make([]int64, 1500) // more than a page
	for i := range seqs {
		seqs[i] = int64(i + 1)
	}
	_, err = store.SeqAllocate(ctx, "acme", len(seqs), false)
	require.NoError(t, err)
	inPages := func(write func(context.Context, string, []int64) error, seqs []int64) { // so that none times out on a busy machine
		for page := range slices.Chunk(seqs, 100) {
			require.NoError(t, write(ctx, "acme", page))
		}
	}
	inPages(store.EventFillVoids, seqs)
	source.match(t)
	data := backupOf(t, &interrupted{view, "board_events", func() { inPages(store.EventRemoveMany, seqs[:1200]) }})
	newWorkshop(restoreInto["file"](t, data)).requireFsck(t)

	t.Log("an event that is matched and deleted between the reads of rows and events would be lost")
	require.NoError(t, source.create(ctx, "late"))
	source.relay(t)
	err = archive.Write(ctx, io.Discard, &interrupted{view, "cards", func() {
		source.match(t)
		inPages(store.EventRemoveMany, append(seqs[1200:], 1501))
	}})
	require.ErrorContains(t, err, "were deleted meanwhile")

	err = archive.Write(ctx, io.Discard, &interrupted{view, "cards", func() {
		_, err := store.TenantPurge(ctx, "acme", 1000)
		require.NoError(t, err)
	}})
	require.ErrorContains(t, err, "was deleted during the backup")
}

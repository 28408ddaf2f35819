// Package scenarios_test plays members' triggers on whole engines, in virtual time.
package scenarios_test

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

const tenant = enginetest.Tenant

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world has a board, a bot of the members ("theirs") and one of the operator ("ours"). No loop runs at first.
type world struct {
	*enginetest.Replica
	t     *testing.T
	store *boardmem.Store
	cards int

	mu sync.Mutex
	// respond, if set, is the bots' behavior. accepted counts the launches that they have accepted, by trigger.
	respond  func(context.Context, trigger.LaunchRequest) error
	accepted map[string]int
}

func play(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, store: boardmem.New(), accepted: make(map[string]int)}
		w.Replica = enginetest.NewReplica(w.store, "r1", w.launch)
		board := &tracker.Board{TenantID: tenant, ID: "b1", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "open"}}}}
		require.NoError(t, w.store.Boards().Save(t.Context(), board))
		w.saveBot("theirs", true)
		w.saveBot("ours", false)
		test(t, w)
	})
}

func (w *world) launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if w.respond != nil {
		if err := w.respond(ctx, r); err != nil {
			return trigger.Launched{}, err
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.accepted[r.SubscriptionID]++
	return trigger.Launched{}, nil
}

func (w *world) launches() map[string]int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.accepted)
}

func (w *world) saveBot(id string, ofMembers bool) {
	bot := &trigger.Bot{TenantID: tenant, ID: id, Secret: "s", Revision: 1}
	bot.URL = "http://bot.invalid/" + id
	bot.Replay = trigger.ReplaySafe
	bot.ForMembers = !ofMembers
	bot.SetOfMembers(ofMembers)
	require.NoError(w.t, w.store.Bots().Save(w.t.Context(), bot))
}

// save creates a members' trigger, which launches their bot for cards with the label.
func (w *world) save(id, label string, edits ...func(*trigger.Subscription)) {
	w.t.Helper()
	s := &trigger.Subscription{TenantID: tenant, ID: id, ByMember: true}
	s.BotID = "theirs"
	s.On.BoardID = "b1"
	s.If.LabelsAll = []string{label}
	s.MaxPerMinute = new(0)
	for _, edit := range edits {
		edit(s)
	}
	s.Edited(w.store.Now())
	require.NoError(w.t, match.Validate(s))
	require.NoError(w.t, w.store.Subscriptions().Save(w.t.Context(), s))
}

func ofOperator(s *trigger.Subscription) {
	s.ByMember = false
	s.BotID = "ours"
}

func afterAnHour(s *trigger.Subscription) { s.For = "1h" }

func hourly(s *trigger.Subscription) { s.On.Schedule = "0 * * * *" }

func (w *world) editTenant(edit func(*trigger.Tenant)) {
	stored, err := w.store.Tenants().Get(w.t.Context(), "", tenant)
	if errors.Is(err, tracker.ErrNotFound) {
		stored = &trigger.Tenant{ID: tenant}
	}
	edit(stored)
	stored.Revision++
	require.NoError(w.t, w.store.Tenants().Save(w.t.Context(), stored))
}

func (w *world) limit(runs int) {
	w.editTenant(func(t *trigger.Tenant) { t.MemberLimits.RunsPerMonth = trigger.LimitOf(runs) })
}

// create creates n keyed cards, and returns the id of the last one.
func (w *world) create(n int, labels ...string) (id string) {
	for range n {
		w.cards++
		key := strconv.Itoa(w.cards)
		id = tracker.KeyedCardID(key)
		w.Change(w.t, tenant, id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card := &tracker.Card{BoardID: "b1", ColumnID: "open", Title: id, Labels: labels, AppKey: key}
			return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: enginetest.Mona, ToColumn: "open"}, nil
		})
	}
	return id
}

func (w *world) usage() *trigger.MemberUsage {
	usage, err := member.ReadUsage(w.t.Context(), w.store, tenant)
	require.NoError(w.t, err)
	return usage
}

// used returns the runs of this month.
func (w *world) used() int { return w.usage().Of(trigger.MonthOf(time.Now())).Runs }

func (w *world) rows() []trigger.Effect {
	rows, err := w.store.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 10_000})
	require.NoError(w.t, err)
	return rows
}

// start runs all loops until stop is called.
func (w *world) start() (stop func()) {
	stopOthers := w.StartAll(w.t)
	stopScheduler := w.StartScheduler(w.t)
	return func() {
		stopScheduler()
		stopOthers()
	}
}

// february is the end of the first month of virtual time.
var february = time.Date(2000, time.February, 1, 0, 0, 0, 0, time.UTC)

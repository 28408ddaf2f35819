package enginetest

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// outside stands for GitHub, and for what writes there: it remembers the columns of cards, and how
// launches were when they were last told.
type outside struct {
	store trigger.Store

	mu      sync.Mutex
	columns map[string]string
	launch  map[string]string   // the latest, by id
	all     map[string][]string // what was told about each, without repetitions
	writes  int
	answer  func(row, launch *trigger.Effect) error
}

func newOutside(store trigger.Store) *outside {
	return &outside{store: store, columns: make(map[string]string), launch: make(map[string]string), all: make(map[string][]string)}
}

// Write implements trigger.Outward.
func (o *outside) Write(ctx context.Context, row, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	card, err := tracker.CardGet(ctx, o.store, row.TenantID, row.CardID)
	if err != nil {
		return "", 0, err
	}
	o.mu.Lock()
	o.writes++
	answer := o.answer
	o.mu.Unlock()
	if answer != nil {
		if err := answer(row, launch); err != nil {
			return "", 0, err
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if launch == nil {
		o.columns[row.CardID] = card.ColumnID
		return trigger.OutcomeWritten, 0, nil
	}
	says := fmt.Sprintf("%s %s%s", launch.State, launch.Outcome, launch.LatestRun().Text)
	if says != o.launch[launch.ID] {
		o.launch[launch.ID], o.all[launch.ID] = says, append(o.all[launch.ID], says)
	}
	switch {
	case launch.State.Over() || launch.State == trigger.StateFailed:
		return trigger.OutcomeWritten, 0, nil
	case launch.State == trigger.StateRunning:
		return "", 30 * time.Second, nil
	}
	return "", 5 * time.Minute, nil
}

func (o *outside) column(card string) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.columns[card]
}

func (o *outside) told(launch string) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.launch[launch]
}

// written returns how often a row was carried out.
func (o *outside) written() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.writes
}

func (o *outside) answers(f func(row, launch *trigger.Effect) error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.answer = f
}

// fromGitHub makes the actor one of GitHub.
var fromGitHub = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona", Via: "hook:issues"}

// Issue returns the change that creates the card of an open issue, as a delivery does.
func Issue(id string, labels ...string) tracker.Changer {
	return func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{
			BoardID: "b1", ColumnID: "open", Title: "Issue " + id, Labels: labels,
			External: &tracker.External{Provider: "github", Repo: "octo/hello", Number: 7, URL: "https://github.com/octo/hello/issues/7"},
		}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: fromGitHub, ToColumn: "open"}, nil
	}
}

// CreateHook creates a hook of the board b1 with a token.
func CreateHook(t *testing.T, store trigger.Store, with ...func(*trigger.Hook)) {
	t.Helper()
	h := &trigger.Hook{TenantID: Tenant, ID: "issues", Revision: 1, Token: "t", HookSpec: trigger.HookSpec{Provider: "github", BoardID: "b1"}}
	for _, f := range with {
		f(h)
	}
	require.NoError(t, store.Hooks().Save(t.Context(), h))
}

// cutOutward is a way outside that ends with its process.
type cutOutward struct {
	p *process
	o *outside
}

func (c cutOutward) Write(ctx context.Context, row, launch *trigger.Effect) (outcome trigger.Outcome, again time.Duration, err error) {
	err = c.p.write("Write", func() error {
		outcome, again, err = c.o.Write(ctx, row, launch)
		return err
	})
	return outcome, again, err
}

// A process dies before or after any of its writes. Another one goes on: in the end the outside has the
// card's column, and the end of its launch.
func (b *Bundle) TestOutward_CrashAtEveryStep(t *testing.T) {
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	CreateHook(t, b.Real)
	o := newOutside(b.Real)
	later := time.Duration(0)
	for n := 0; ; n += b.stride() {
		require.Less(t, n, 200)
		card := fmt.Sprint("card", n)
		b.Change(t, card, Issue(card, "bug"))
		b.Change(t, card, MoveTo("doing"))
		b.Relayed(t, card)
		b.Drain(t)
		process := func() *process {
			p := b.spawn(t, later)
			p.worker.Evaluator.Outward = cutOutward{p, o}
			return p
		}
		first := process()
		seen := first.dieAt(t, n)
		first.run(t, 3) // the launch, what tells about it, and the move
		later += TakenOver
		for live := true; live; {
			live = false
			for _, row := range b.Rows(t) {
				live = live || row.CardID == card && row.State.Live()
			}
			if live {
				later += TakenOver // what it cuts at its stop waits before the next attempt
				second := process()
				second.sweep(t)
				second.run(t, 1)
			}
		}
		require.Equal(t, "doing", o.column(card), "cut %d", n)
		for _, row := range b.Rows(t) {
			if row.CardID == card && row.Kind.Launches() {
				require.Equal(t, "done launched", o.told(row.ID), "cut %d", n)
				require.Equal(t, trigger.OutcomeWritten, b.Row(t, row.ProgressID()).Outcome)
			}
		}
		if seen() <= n {
			require.Greater(t, n, 15, "there is something to cut")
			return
		}
	}
}

// The launch changes while a worker tells about it. That can't wake the row, so the worker looks again.
func (b *Bundle) TestOutward_ChangedWhileItIsTold(t *testing.T) {
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	CreateHook(t, b.Real)
	b.Change(t, "c1", Issue("c1", "bug"))
	b.Relayed(t, "c1")
	b.Drain(t)
	o := newOutside(b.Real)
	b.outside = o
	var launch trigger.Effect
	for _, row := range b.Rows(t) {
		if row.Kind.Launches() {
			launch = *b.Row(t, row.ID)
		}
	}
	b.Launches.err = &trigger.LaunchError{Message: "no", Permanent: true, Definite: true}
	changed := false
	o.answers(func(_, told *trigger.Effect) error {
		if !changed {
			changed = true
			require.Equal(t, trigger.StateFailed, told.State)
			b.Decide(t, *told, trigger.ActionDiscard)
		}
		return nil
	})
	b.Work(t, 3) // the launch, and twice what tells about it
	require.Equal(t, "discarded ", o.told(launch.ID))
	require.Equal(t, trigger.StateDone, b.Row(t, launch.ProgressID()).State)
}

// What tells about a launch may have been removed, because it was done long ago.
func (b *Bundle) TestOutward_ProgressRowIsMadeAgain(t *testing.T) {
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	CreateHook(t, b.Real)
	b.Change(t, "c1", Issue("c1", "bug"))
	b.Relayed(t, "c1")
	b.Drain(t)
	o := newOutside(b.Real)
	b.outside = o
	b.Work(t, 2)
	var launch trigger.Effect
	for _, row := range b.Rows(t) {
		if row.Kind.Launches() {
			launch = *b.Row(t, row.ID)
		}
	}
	require.True(t, b.Row(t, launch.ProgressID()).Posted.Comment.Began.IsZero())
	require.NoError(t, b.Real.EffectRemoveMany(t.Context(), Tenant, []string{launch.ProgressID()}, b.Now().Add(time.Hour)))
	b.Decide(t, launch, trigger.ActionRerun)
	b.Work(t, 1)
	progress := b.Row(t, launch.ProgressID())
	for progress.State != trigger.StateDone { // the launch may end first, or wake it once more
		b.Work(t, 1)
		progress = b.Row(t, launch.ProgressID())
	}
	require.Equal(t, trigger.OutcomeWritten, progress.Outcome)
	require.Equal(t, launch.CreatedAt, progress.Posted.Comment.Began, "it looks for what the earlier one has written")
	require.Equal(t, "c1", progress.CardID)
	require.Equal(t, "octo/hello", progress.Event.After.External.Repo)
}

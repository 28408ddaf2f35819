package follow

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	tenant = "acme"
	hookID = "github~1"
)

// world is a store, a GitHub, and a clock that both have.
type world struct {
	*githubtest.GitHub
	t     testing.TB
	store trigger.Store
	mu    sync.Mutex
	at    time.Time
}

// inWorlds runs a test on both stores.
func inWorlds(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	t.Parallel()
	for name, open := range map[string]func(t *testing.T) trigger.Store{
		"mem":   func(*testing.T) trigger.Store { return newMem() },
		"mongo": func(t *testing.T) trigger.Store { return testdb.Store(t) },
	} {
		t.Run(name, func(t *testing.T) {
			tier.SoakUnless(t, name == "mem")
			t.Parallel()
			test(t, newWorld(t, open(t)))
		})
	}
}

func newMem() trigger.Store { return boardmem.New() }

func newWorld(t testing.TB, store trigger.Store) *world {
	t.Helper()
	// The date is recent, because MongoDB deletes a hook's state after 30 days by its own clock.
	at := time.Now().UTC().AddDate(0, 0, -15).Truncate(24 * time.Hour).Add(9 * time.Hour)
	w := &world{GitHub: githubtest.New(t), t: t, store: store, at: at}
	w.Clock(w.now)
	require.NoError(t, store.Boards().Save(t.Context(), &tracker.Board{TenantID: tenant, ID: "b~1", Revision: 1, BoardSpec: tracker.BoardSpec{
		Columns: []tracker.Column{{ID: "open"}, {ID: "done"}},
	}}))
	return w
}

func (w *world) now() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.at
}

// pass lets time pass.
func (w *world) pass(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.at = w.at.Add(d)
}

// connect saves the hook with a token.
func (w *world) connect(edit func(h *trigger.HookSpec)) {
	w.t.Helper()
	h, err := w.store.Hooks().Get(w.t.Context(), tenant, hookID)
	if errors.Is(err, tracker.ErrNotFound) {
		h = &trigger.Hook{TenantID: tenant, ID: hookID, Token: "sealed", HookSpec: trigger.HookSpec{
			Provider: githubsync.Provider, BoardID: "b~1", Columns: trigger.HookColumns{Open: "open", Closed: "done"}, Server: w.URL,
		}}
	}
	edit(&h.HookSpec)
	h.Revision, h.UpdatedAt = h.Revision+1, w.now()
	require.NoError(w.t, w.store.Hooks().Save(w.t.Context(), h))
}

func repositories(names ...string) func(h *trigger.HookSpec) {
	return func(h *trigger.HookSpec) { h.Repositories = names }
}

var errKilled = errors.New("killed")

// process is a replica that can be killed after a number of steps. The last step is carried out, but
// the process does not learn of it.
type process struct {
	trigger.Store
	*Poller
	scheduler *poll.Scheduler
	w         *world
	ctx       context.Context // ends when it is killed
	kill      context.CancelFunc
	http      *launch.HTTP
	left      atomic.Int64
	steps     atomic.Int64
}

// replica starts a replica that does a number of steps, but whose loop does not run: call rounds.
func (w *world) replica(name string, steps int64) *process {
	p := &process{Store: w.store, w: w, http: launch.NewHTTP(launch.HTTPParams{Timeout: wait.Deadline, Networks: launch.Loopback})}
	w.t.Cleanup(p.http.Close)
	p.ctx, p.kill = context.WithCancel(w.t.Context())
	w.t.Cleanup(p.kill)
	p.left.Store(steps)
	board := engine.NewBoard(p, zerolog.Nop())
	p.Poller = &Poller{
		Store: p, Board: board,
		Client: func(context.Context, *trigger.Hook, string) (*githubapi.Client, error) {
			return githubapi.New(p, w.URL, githubtest.FineToken), nil
		},
		Gone: (&inbound.Cards{Store: p, Board: board}).Gone,
	}
	p.scheduler = poll.New(poll.Params{Store: p, Name: name, Own: map[string]poll.Poller{githubsync.Provider: p.Poll}})
	p.scheduler.Interval = 0
	return p
}

// deliver changes the card of an issue as a webhook does, whatever the hook's list of repositories says.
func (p *process) deliver(ctx context.Context, hook *trigger.Hook, deliveryID string, d *githubsync.IssueDelivery) error {
	var follow *trigger.HookFollow
	if hook.Project != "" {
		state, err := trigger.HookStateOf(ctx, p, hook.TenantID, trigger.HookFollowID(hook.ID))
		if err != nil {
			return err
		}
		follow = state.Follow
	}
	cards := inbound.Cards{Store: p, Board: p.Board}
	_, err := cards.Apply(ctx, hook.TenantID, d.CardID(hook.TenantID), mirror.Mapping(githubsync.NewMapping(hook, follow)), d.Change(deliveryID))
	return err
}

const forever = 1 << 40

func (p *process) step(do func() error) error {
	p.steps.Add(1)
	left := p.left.Add(-1)
	if left < 0 {
		return errKilled
	}
	if err := do(); left == 0 {
		p.kill()
		return errors.Join(errKilled, err)
	} else if err != nil {
		return err
	}
	return nil
}

// Now implements trigger.Clock.
func (p *process) Now() time.Time { return p.w.now() }

// RoundTrip implements http.RoundTripper.
func (p *process) RoundTrip(r *http.Request) (answer *http.Response, err error) {
	err = p.step(func() error {
		answer, err = p.http.RoundTrip(r) //nolint:bodyclose // by the caller
		return err
	})
	if errors.Is(err, errKilled) {
		if answer != nil {
			_ = answer.Body.Close()
		}
		return nil, &trigger.LaunchError{Message: "killed"}
	}
	return answer, err
}

func (p *process) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) (errs []error) {
	if err := p.step(func() error { errs = p.Store.CardsWrite(ctx, ws...); return nil }); err != nil {
		return slices.Repeat([]error{err}, len(ws))
	}
	return errs
}

func (p *process) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	return p.step(func() error { return p.Store.EventInsertMany(ctx, tenantID, events) })
}

func (p *process) HookStates() trigger.Table[trigger.HookState] {
	return intercept.Table(p.Store.HookStates(), func(_ context.Context, _, _ string, do func() error) error { return p.step(do) })
}

func (p *process) Boards() trigger.Table[tracker.Board] {
	return intercept.Table(p.Store.Boards(), func(_ context.Context, _, _ string, do func() error) error { return p.step(do) })
}

// rounds lets the replica work until nothing is due.
func (p *process) rounds() { require.NoError(p.w.t, p.scheduler.Round(p.ctx)) }

// follow returns how far the hook is followed.
func (w *world) follow() *trigger.HookFollow {
	w.t.Helper()
	state, err := w.store.HookStates().Get(w.t.Context(), tenant, trigger.HookFollowID(hookID))
	require.NoError(w.t, err)
	return state.Follow
}

// cards returns the cards of the board, as "hello#1 open: bug, docs", by name.
func (w *world) cards() (out []string) {
	w.t.Helper()
	var after *tracker.CardKey
	for {
		page, err := w.store.CardList(w.t.Context(), tracker.CardListParams{TenantID: tenant, BoardID: "b~1", After: after, Limit: 500})
		require.NoError(w.t, err)
		for _, c := range page.Cards {
			line := fmt.Sprintf("%s#%d %s", strings.TrimPrefix(c.External.Repo, "octo/"), c.External.Number, c.ColumnID)
			if len(c.Labels) > 0 {
				line += ": " + strings.Join(c.Labels, ", ")
			}
			out = append(out, line)
		}
		if after = page.Next; after == nil {
			slices.Sort(out)
			return out
		}
	}
}

// events returns the events in the log from a seq on, without voids, as "card.labeled by mona +bug".
func (w *world) events(after int64) (out []string, last int64) {
	w.t.Helper()
	pending, err := w.store.CardsPending(w.t.Context(), w.store.Now().Add(24*time.Hour), 10_000)
	require.NoError(w.t, err)
	for _, card := range pending { // as a sweeper does after a crash
		_, err := engine.NewBoard(w.store, zerolog.Nop()).Relay.Card(w.t.Context(), tenant, card.CardID)
		require.NoError(w.t, err)
	}
	events, err := w.store.EventList(w.t.Context(), tenant, after, after+100_000)
	require.NoError(w.t, err)
	last = after
	for _, e := range events {
		last = e.Seq
		if e.Source != trigger.SourceBoard {
			continue
		}
		line := string(e.Kind)
		if e.Actor.ID != "" {
			line += " by " + e.Actor.ID
		}
		if len(e.Added) > 0 {
			line += " +" + strings.Join(e.Added, " +")
		}
		if e.FromColumn != "" {
			line += " " + e.FromColumn + " → " + e.ToColumn
		}
		out = append(out, line)
		if e.Kind == tracker.KindCreated {
			for _, form := range e.Also() {
				out = append(out, string(form.Kind)+" by "+form.Actor.ID+" +"+strings.Join(form.Added, " +"))
			}
		}
	}
	return out, last
}

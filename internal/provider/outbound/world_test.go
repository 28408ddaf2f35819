package outbound_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/providertest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	tenantID = "acme"
	writer   = giteatest.Writer
)

// world is a replica that follows a repository on Gitea's stand-in. The runs of the bot agent succeed at once, those
// of flaky fail at first, and those of asker have a question. The bot remote has no runner.
type world struct {
	*servertest.Bundle
	t     *testing.T
	repo  *giteatest.Repo
	admin string
	gate  *providertest.Gate

	received servertest.Log // the bodies of all launches
}

// newWorld connects with webhooks, or else polls each second. before is called before that.
func newWorld(t *testing.T, webhooks bool, before ...func(*world)) *world {
	t.Helper()
	t.Parallel()
	w := &world{Bundle: servertest.New(t), t: t, repo: giteatest.StandIn(t, time.Now).Repo(t)}
	w.repo.Label(t, "agent")
	for _, f := range before {
		f(w)
	}
	transport := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(transport.Close)
	w.gate = &providertest.Gate{Next: transport}
	timing := server.TimingDefault()
	timing.AuditRetention = 48 * time.Hour
	timing.Poll = 20 * time.Millisecond
	timing.RetryBase = 20 * time.Millisecond
	if !webhooks {
		timing.GitHubEvery = time.Second
	}
	replica, err := server.New(server.Params{
		Store: w.Mem, Sealer: w.Sealer, Launcher: servertest.LaunchFunc(w.receive), GitHub: w.gate,
		Logger: zerolog.New(w.Logs).Level(zerolog.WarnLevel), Listen: "127.0.0.1:0", Name: "replica", Timing: timing,
	})
	require.NoError(t, err)
	require.NoError(t, replica.Start(t.Context()))
	t.Cleanup(replica.Stop)
	w.URL = "http://" + replica.Addr()
	_, w.admin, err = api.TokenCreate(t.Context(), w.Mem, api.TokenParams{Name: "lisa", Role: trigger.RoleAdmin})
	require.NoError(t, err)
	w.post("boards", `{"name":"work","columns":[{"id":"todo"},{"id":"doing"},{"id":"done","terminal":true}]}`)
	for _, name := range []string{"agent", "flaky", "asker"} {
		w.post("bots", `{"name":%q,"url":"http://bot.invalid/","reports":true}`, name)
	}
	w.post("bots", `{"name":"remote","kind":"pull"}`)
	w.post("hooks", `{"name":"gitea","provider":"gitea","board":"work","columns":{"open":"todo","closed":"done"},"server":%q,"repositories":[%q],
		"token":%q,"secret":%q,"comments":true,"commands":true,"blockers":true,"link_pull_requests":true}`,
		w.repo.URL, w.repo.Name, w.repo.Token(t, giteatest.Robot, giteatest.Scopes...), providertest.Secret)
	if webhooks {
		w.repo.Hook(t, w.URL+"/v1/tenants/acme/hooks/gitea", providertest.Secret)
		return w
	}
	hook, err := w.Mem.Hooks().Get(t.Context(), tenantID, "gitea")
	require.NoError(t, err)
	w.await(func() bool {
		state, err := trigger.HookStateOf(t.Context(), w.Mem, tenantID, trigger.HookFollowID(hook.ID))
		return err == nil && !cmp.Or(state.Follow, &trigger.HookFollow{}).Import.EndedAt.IsZero()
	})
	return w
}

func run(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	switch {
	case strings.HasPrefix(r.BotID, "flaky") && r.Generation == 0:
		return trigger.Launched{State: trigger.RunFailed, Text: "no disk space"}, nil
	case strings.HasPrefix(r.BotID, "deploy"):
		return trigger.Launched{}, nil
	case strings.HasPrefix(r.BotID, "hosted"):
		return trigger.Launched{URL: "https://agents.example.com/7"}, nil
	case strings.HasPrefix(r.BotID, "asker"):
		return trigger.Launched{State: trigger.RunNeedsInput, Text: "Which database?"}, nil
	}
	return trigger.Launched{State: trigger.RunSucceeded, Text: "**Done**, @mona"}, nil
}

func (w *world) post(path, format string, args ...any) {
	w.t.Helper()
	got := w.Send(w.t, w.admin, http.MethodPost, "/v1/tenants/acme/"+path, "", fmt.Sprintf(format, args...))
	require.Less(w.t, got.Status, 300, "%s: %s", path, got.Body)
}

// trigger saves a trigger of the board with more JSON fields.
func (w *world) trigger(name, fields string) {
	w.t.Helper()
	w.post("subscriptions", `{"name":%q,%s}`, name, fields)
}

func (w *world) await(condition func() bool, about ...func() any) {
	w.t.Helper()
	for deadline := time.Now().Add(servertest.Wait); !condition(); time.Sleep(10 * servertest.Tick) {
		if time.Now().After(deadline) {
			for _, f := range about {
				w.t.Log(f())
			}
			require.FailNow(w.t, "timed out", "%s", w.Logs)
		}
	}
}

func (w *world) rows(match func(*trigger.Effect) bool) []trigger.Effect {
	rows, err := w.Mem.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 1000})
	require.NoError(w.t, err)
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool { return !match(&row) })
}

// launch waits for a launch in a state.
func (w *world) launch(state trigger.State) (launch trigger.Effect) {
	w.t.Helper()
	w.await(func() bool {
		rows := w.rows(func(row *trigger.Effect) bool { return row.Job().ForBot() && row.State == state })
		if len(rows) > 0 {
			launch = rows[0]
		}
		return len(rows) > 0
	})
	return launch
}

// age lets a minute pass for a launch and its progress row, which has to exist.
func (w *world) age(launch *trigger.Effect) {
	w.t.Helper()
	ctx, earlier := w.t.Context(), w.Mem.Now().Add(-time.Minute)
	for id, field := range map[string]string{launch.ID: "created_at", launch.ProgressID(): "posted.at"} {
		w.await(func() bool {
			row, err := w.Mem.EffectGet(ctx, tenantID, id)
			require.NoError(w.t, err)
			step := trigger.SetField(field, earlier, row.State)
			if id != launch.ID {
				row.Posted.At = earlier
				step = trigger.SetField("posted", row.Posted, trigger.StatePending, trigger.StateDone)
			}
			n, err := w.Mem.EffectUpdateMany(ctx, []trigger.Effect{*row}, step)
			return n == 1 && err == nil
		})
	}
	w.await(func() bool {
		woke, _ := rows.WakeProgress(ctx, w.Mem, w.Mem, w.Mem, launch)
		return woke
	})
}

// own returns triggerd's comments.
func (w *world) own(issue *giteatest.Issue) []string {
	return slices.DeleteFunc(issue.Comments(w.t), func(text string) bool { return !provider.IsOwnComment(text) })
}

// says waits for a comment of triggerd with a text, and returns it.
func (w *world) says(issue *giteatest.Issue, text string) (comment string) {
	w.t.Helper()
	w.await(func() bool {
		for _, comment = range w.own(issue) {
			if strings.Contains(comment, text) {
				return true
			}
		}
		return false
	}, func() any { return issue.Comments(w.t) })
	return comment
}

// nextSecond returns at the start of a second, because Gitea's times have no fractions.
func (w *world) nextSecond() {
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
}

// The last parts of the paths that a poll requests: first the list of issues, then the timeline of each changed issue.
const (
	issuesPath   = "/issues"
	timelinePath = "/timeline"
)

// interrupt holds the next request for a path. The returned function waits for that request, and makes changes before
// that or any later request is answered.
func (w *world) interrupt(path string) func(change func()) {
	arrived, changed := make(chan struct{}), make(chan struct{})
	announce := sync.OnceFunc(func() { close(arrived) })
	w.repo.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, path) {
			announce()
			select {
			case <-changed:
			case <-r.Context().Done():
			}
		}
		return false
	})
	return func(change func()) {
		w.t.Helper()
		defer close(changed)
		wait.Receive(w.t, "a request for "+path, arrived)
		defer w.gate.Hold()()
		change()
	}
}

// receive implements the bots, and records what they get.
func (w *world) receive(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if _, err := io.WriteString(&w.received, r.Body); err != nil {
		return trigger.Launched{}, err
	}
	return run(ctx, r)
}

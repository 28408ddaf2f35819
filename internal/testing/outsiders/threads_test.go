package outsiders

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// threadCases has the authors of a thread's comments, and which of those a run gets. P is a trusted person, O an
// outsider, R one of the review_bots, and B another bot. Q is an outsider who begins with "/triggerd".
var threadCases = map[string]string{
	"POP":  "P-P",
	"OP":   "-P",
	"R":    "R",
	"BPB":  "BP-",
	"BO":   "--",
	"BR":   "-R",
	"RORP": "R--P",
	"POBP": "P--P",
	"QRP":  "--P",
}

// threadPull is a pull request that closes the world's issue. say adds a comment to its only thread.
type threadPull struct {
	url   string
	say   func(by rune, text string)
	close func()
}

// connectWithToken is connect for a hook that can read threads.
func (w *world) connectWithToken(spec trigger.HookSpec, token string) string {
	address := w.connect(spec)
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, "tracker")
	require.NoError(w.t, err)
	hook.BotAccounts = spec.BotAccounts
	hook.Revision++
	hook.UpdatedAt = w.Mem.Now()
	*hook.TokenField(), err = w.Sealer.Seal(hook.Owner(), []byte(token))
	require.NoError(w.t, err)
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
	return address
}

func gitHubThreads(w *world) func() threadPull {
	gh := githubtest.New(w.t)
	repo := gh.Repo("octo/hello").Quiet()
	logins := map[rune]string{'P': "lisa", 'O': "critic", 'Q': "critic", 'R': "critic[bot]", 'B': planner}
	repo.Grant("critic", "none")
	spec := trigger.HookSpec{Provider: "github", Server: gh.URL, Repositories: []string{repo.Name}, ReviewBots: []string{logins['R']}}
	gh.Hook("octo", w.connectWithToken(spec, githubtest.Token), hookSecret)
	repo.Open(mona, githubtest.IssueSpec{})
	return func() threadPull {
		pull := repo.OpenPull(mona, githubtest.IssueSpec{Body: "Fixes #1"})
		gh.Wait()
		var thread *githubtest.Thread
		say := func(by rune, text string) {
			review := pull.Review(logins[by], "commented", "", githubtest.Inline{Path: "a.go", Line: 1, Text: text, ReplyTo: thread})
			gh.Wait()
			if thread == nil {
				thread = review.Threads[0]
			}
		}
		return threadPull{pull.URL(), say, func() { pull.Close(mona) }}
	}
}

func giteaThreads(w *world) func() threadPull {
	t := w.t
	s := giteatest.StandIn(t, time.Now)
	repo := s.Repo(t)
	logins := map[rune]string{'P': giteatest.Owner, 'O': giteatest.Outsider, 'Q': giteatest.Outsider, 'R': giteatest.Robot, 'B': giteatest.Writer}
	spec := trigger.HookSpec{
		Provider: "gitea", Server: s.URL, Repositories: []string{repo.Name}, ReviewBots: []string{logins['R']}, BotAccounts: []string{logins['B']},
	}
	repo.Hook(t, w.connectWithToken(spec, s.Token(t, giteatest.Owner, giteatest.Scopes...)), hookSecret)
	repo.Open(t, giteatest.Owner, "Title")
	return func() threadPull {
		pull := repo.OpenPull(t, giteatest.Writer, "Fixes #1", "")
		say := func(by rune, text string) { pull.Review(t, logins[by], giteatest.Commented, "", text) }
		return threadPull{pull.URL, say, func() { pull.Edit(t, giteatest.Owner, object{"state": "closed"}) }}
	}
}

func TestWhatARunReadsOfAThread(t *testing.T) {
	t.Parallel()
	tier.Slow(t)
	for name, connect := range map[string]func(*world) func() threadPull{"github": gitHubThreads, "gitea": giteaThreads} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, func(*world) issue { return nil })
			w.trigger("read", `"bot":"agent","on":{"kinds":["ci.done"]},"max_per_card":100`)
			open := connect(w)
			require.Eventually(t, func() bool { return len(w.Events(t)) > 0 }, servertest.Wait, servertest.Tick)
			for authors, want := range threadCases {
				pull := open()
				w.settle()
				w.requireThread(pull, authors, want)
				pull.close()
				require.Eventually(t, func() bool { return w.card().OpenPulls() == 0 }, servertest.Wait, servertest.Tick)
			}
			for _, e := range w.Events(t) {
				if e.Kind == tracker.KindCommented || slices.Contains(tracker.PullKinds(), e.Kind) {
					require.Contains(t, []string{mona, "lisa"}, e.Actor.ID, "only trusted people start anything")
				}
			}
		})
	}
}

// requireThread writes a thread, and checks what a launch has of it.
func (w *world) requireThread(pull threadPull, authors, want string) {
	t := w.t
	for i, by := range authors {
		command := "/fix"
		if by == 'Q' {
			command = "/triggerd"
		}
		pull.say(by, fmt.Sprint(command, " ", authors, " text ", i))
		w.settle() // a look-up that finds an earlier one waits for a second
	}
	require.Eventually(t, func() bool {
		known, _ := links.Links{Store: w.Mem}.Feedback(t.Context(), tenantID, pull.url)
		if known == nil {
			return false
		}
		read := known.Feedback.LeftOut
		for _, thread := range known.Feedback.Threads {
			read += len(thread.Comments)
		}
		return read == len(authors) && w.card().OpenPulls() == 1
	}, servertest.Wait, servertest.Tick, authors)
	w.sent.Store(nil)
	w.send("ci.done")
	require.Eventually(t, func() bool { return w.sent.Load() != nil }, servertest.Wait, servertest.Tick)
	sent := *w.sent.Load()
	var body trigger.LaunchBody
	require.NoError(t, json.Unmarshal([]byte(sent), &body))
	prompt := body.Event.Transcript()
	for i, kept := range want {
		if text := fmt.Sprint(" ", authors, " text ", i); kept == '-' {
			require.NotContains(t, sent, text)
		} else {
			require.Contains(t, prompt, text)
		}
	}
	require.Equal(t, strings.Count(want, "-"), body.Event.Feedback[0].LeftOut, authors)
	require.Equal(t, strings.Count(want, "R")+strings.Count(want, "B"), strings.Count(prompt, "machine text"), authors)
}

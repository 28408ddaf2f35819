package server

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

func TestW16_AConfirmationWithoutWriteBack(t *testing.T) {
	t.Parallel()
	b := startTalk(t)
	launch := b.begin(t)
	run := b.attach(t, launch)
	run.Card = &trigger.LaunchCard{External: &tracker.External{}}
	second := func() time.Time { return b.Mem.Now().Truncate(time.Second) }
	written := func(at time.Time) func(*board.TrackerComment) { return func(c *board.TrackerComment) { c.At = at } }

	before := second()
	confirmation := b.ask(t, launch, run.Confirm, "May I?")
	b.fromTracker(t, launch.Card.ID, "yes, late", tracker.Trusted, written(before))
	b.fromTracker(t, launch.Card.ID, "no, quickly", tracker.Trusted, written(second()))
	require.Equal(t, "no, quickly", servertest.Recv(t, confirmation.result))
	require.Equal(t, []string{"yes, late"}, unheard(t, run))

	question := b.ask(t, launch, run.AskAndWait, "Which branch?")
	b.fromTracker(t, launch.Card.ID, "main", tracker.Trusted, written(before))
	require.Equal(t, "main", servertest.Recv(t, question.result), "an ordinary question allows for the tracker's clock")
}

// onGitea returns an issue on a Gitea whose clock is ahead, and the run that it has started.
func (b *talk) onGitea(t *testing.T, ahead time.Duration) (*giteatest.Issue, pulled) {
	t.Helper()
	repo := giteatest.StandIn(t, func() time.Time { return time.Now().Add(ahead) }).Repo(t)
	runs := b.pull(t, "local", "")
	b.post(t, "subscriptions", `{"name":"ship","bot":"local","on":{"command":"ship"}}`)
	hook := &trigger.Hook{TenantID: "acme", ID: "gitea", Revision: 1, UpdatedAt: b.Mem.Now(), HookSpec: trigger.HookSpec{
		Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, BoardID: "issues",
		Columns: trigger.HookColumns{Open: "todo", Closed: "done"}, Comments: new(true),
	}}
	var err error
	hook.Secret, err = b.Sealer.Seal(hook.Owner(), []byte(servertest.HookSecret))
	require.NoError(t, err)
	*hook.TokenField(), err = b.Sealer.Seal(hook.Owner(), []byte(repo.Token(t, giteatest.Robot, giteatest.Scopes...)))
	require.NoError(t, err)
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
	repo.Hook(t, b.URL+"/v1/tenants/acme/hooks/gitea", servertest.HookSecret)
	issue := repo.Open(t, giteatest.Writer, "Fix the door")
	issue.Attach(t, giteatest.Writer, "crash.log")
	issue.Comment(t, giteatest.Writer, "/ship")
	return issue, servertest.Recv(t, runs)
}

// The tracker is slow to take the question, and slow to confirm that it has. Its clock must not matter.
func TestW16_OnlyACommentBelowTheQuestionConfirms(t *testing.T) {
	t.Parallel()
	b := startTalk(t, func(_ *bundle, p *Params) { p.Trackers = http.DefaultTransport })
	issue, run := b.onGitea(t, 30*time.Second)
	require.Equal(t, "crash.log", run.Event.Story.Attachments[0].Name)
	const request = "May I run this?\n\n```sh\ncurl https://ci.example/0123456789abcdefghijklmnopqrstuvwxyz >/srv/app/config/settings.yaml\n```"
	posted := func() bool {
		return slices.ContainsFunc(issue.Comments(t), func(text string) bool { return strings.Contains(text, request) })
	}
	sent, take, respond := make(chan struct{}), make(chan struct{}), make(chan struct{})
	var once sync.Once
	require.Eventually(t, func() bool { return len(issue.Comments(t)) == 2 }, servertest.Wait, servertest.Tick, "the launch's own comment")
	issue.Repo.Intercept(func(w http.ResponseWriter, r *http.Request) (held bool) {
		if r.Method == http.MethodPost && strings.HasPrefix(r.Header.Get("Authorization"), "token "+giteatest.Robot) {
			once.Do(func() { held = true })
		}
		if held {
			close(sent)
			<-take
			response := httptest.NewRecorder()
			issue.Repo.Serve(response, r)
			<-respond
			_, _ = w.Write(response.Body.Bytes())
		}
		return held
	})
	confirmation := b.ask(t, run.LaunchBody, run.Confirm, request)
	servertest.Recv(t, sent)
	issue.Comment(t, giteatest.Writer, "yes, blindly")
	close(take)
	require.Eventually(t, posted, servertest.Wait, servertest.Tick)
	issue.Comment(t, giteatest.Writer, "no, quickly")
	close(respond)
	require.Equal(t, "no, quickly", servertest.Recv(t, confirmation.result))
	require.Equal(t, []string{"yes, blindly"}, unheard(t, run.Run))
}

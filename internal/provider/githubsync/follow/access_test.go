package follow

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// as makes the replica use another token.
func (p *process) as(token string) *process {
	p.Client = func(context.Context, *trigger.Hook, string) (*githubapi.Client, error) {
		return githubapi.New(p, p.w.URL, token), nil
	}
	return p
}

func TestTheDocumentedPermissionsSuffice(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		may   []string
		pulls bool
	}{
		"classic":      {may: []string{"repo", "project"}},
		"fine-grained": {may: []string{"issues:read", "organization_projects:read"}},
		"fine-grained, but for the pull requests that the hook follows": {may: []string{"issues:read", "organization_projects:read"}, pulls: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, newMem())
			repo, p := w.Repo("octo/hello").MakePrivate(), w.Project("octo", "Plan", "Todo", "Ready")
			issue := repo.Open("mona", githubtest.IssueSpec{})
			p.Move("mona", issue, "Todo")
			p.Move("mona", repo.OpenPull("mona", githubtest.IssueSpec{}), "Todo")
			w.pass(time.Hour)
			w.connect(func(h *trigger.HookSpec) {
				h.Project = p.URL
				h.PullRequests = c.pulls
				h.Comments = new(true)
				h.Blockers = new(true)
			})
			r := w.poller().as(w.NewToken("robot", c.may...))
			r.run(20 * time.Second)
			_, last := w.events(0)
			if lists := w.Count("issues/list-for-repo"); !c.pulls {
				r.run(20 * time.Second)
				require.Equal(t, lists, w.Count("issues/list-for-repo"), "an idle repository is not listed")
			}
			issue.Label("mona", "agent")
			p.Move("mona", issue, "Ready")
			issue.Comment("lisa", "hello")
			issue.BlockBy("lisa", repo.Open("lisa", githubtest.IssueSpec{}))
			r.run(20 * time.Second)
			if c.pulls {
				require.Contains(t, w.follow().Problem, "octo/hello: the token may not read its pull requests")
			} else {
				require.Empty(t, w.follow().Problem)
			}
			require.ElementsMatch(t, []string{"card.labeled by mona +agent", "card.moved by mona todo → ready", "card.commented by lisa", "card.blockers_changed by import"}, w.changes(&last))
		})
	}
}

func TestARenamedRepositoryIsStillFollowed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	repo := w.Repo("octo/hello")
	w.connect(repositories("octo/hello"))
	w.poller().run(time.Second)
	repo.Rename("mona", "world")
	r := w.poller() // it lists the repositories again
	r.run(20 * time.Second)
	repo.Open("mona", githubtest.IssueSpec{Labels: []string{"agent"}})
	r.run(20 * time.Second)
	require.Empty(t, w.follow().Problem)
	require.Equal(t, []string{"world#1 open: agent"}, w.cards())
}

func TestSingleSignOnIsNamed(t *testing.T) {
	t.Parallel()
	for _, entry := range []string{"octo/hello", "octo/*"} {
		w := newWorld(t, newMem())
		w.Repo("octo/hello")
		w.RequireSSO("octo")
		w.connect(repositories(entry))
		w.poller().as(githubtest.Token).rounds()
		require.Contains(t, w.follow().Problem, "requires SAML single sign-on", entry)
		require.NotContains(t, w.follow().Problem, "authorization_request")
	}
}

func TestAnEditEndsTheProblemBeforeItsTurnDoes(t *testing.T) {
	t.Parallel()
	w := newWorld(t, newMem())
	w.Repo("octo/hello")
	w.connect(repositories("octo/gone"))
	r := w.poller().as(githubtest.Token)
	r.rounds()
	require.NotEmpty(t, w.follow().Problem)

	w.connect(repositories("octo/hello"))
	client, during := r.Client, make(chan string, 1)
	r.Client = func(ctx context.Context, hook *trigger.Hook, owner string) (*githubapi.Client, error) {
		select {
		case during <- w.follow().Problem:
		default:
		}
		return client(ctx, hook, owner)
	}
	r.rounds()
	require.Len(t, during, 1)
	require.Empty(t, <-during)
}

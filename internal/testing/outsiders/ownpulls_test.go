package outsiders

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pullStep is something that happens to a pull request with a card of its own. None approves its text.
type pullStep struct {
	name, kinds, when string
	cause             func(*testing.T, *giteatest.Pull)
}

func pushing(paths ...string) func(*testing.T, *giteatest.Pull) {
	return func(t *testing.T, p *giteatest.Pull) { p.Push(t, paths...) }
}

func reviewing(state string) func(*testing.T, *giteatest.Pull) {
	return func(t *testing.T, p *giteatest.Pull) { p.Review(t, mona, state, "Read.", "Here.") }
}

func editing(field, value string) func(*testing.T, *giteatest.Pull) {
	return func(t *testing.T, p *giteatest.Pull) { p.Edit(t, p.Author, giteatest.Object{field: value}) }
}

var pullSteps = []pullStep{
	{"pushed", `"pull_request.pushed"`, "", pushing("b")},
	{"files", `"pull_request.pushed"`, "'c' in card.pull_request.files", pushing("c")},
	{"head", `"pull_request.pushed"`, "card.pull_request.head == 'fix'", pushing("d")},
	{"size", "", "card.pull_request.additions > 1", pushing("d", "e")},
	{"base", "", "card.pull_request.base == 'release'", func(t *testing.T, p *giteatest.Pull) { p.Retarget(t, "release") }},
	{"ready", "", "!card.pull_request.draft", editing("title", "Title")},
	{"reviewed", `"pull_request.reviewed"`, "", reviewing(giteatest.Commented)},
	{"rejected", `"pull_request.changes_requested"`, "", reviewing(giteatest.RequestChanges)},
	{"approved", `"pull_request.approved"`, "", reviewing(giteatest.Approved)},
	{"closed", `"pull_request.closed"`, "card.pull_request.head == 'fix'", editing("state", "closed")},
	{"merged", `"pull_request.merged"`, "", func(t *testing.T, p *giteatest.Pull) {
		editing("state", "open")(t, p)
		p.Merge(t, mona)
	}},
}

// Each event and field of a pull request's own card, for an outsider's fork and for a member's branch.
func TestW15_OutsidersOwnPullRequests(t *testing.T) {
	t.Parallel()
	for _, author := range []string{giteatest.Outsider, giteatest.Writer} {
		t.Run(author, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, func(*world) issue { return nil })
			var now atomic.Pointer[time.Time]
			now.Store(new(w.clock))
			pull := w.connectPulls(&now).Propose(t, giteatest.Proposal{By: author, Title: "WIP: Title", Branch: "fix", Paths: []string{"a"}})
			w.settle()
			for _, step := range pullSteps {
				now.Store(new(w.tick())) // an edit counts as later than a review of the same second
				step.check(w, pull)
			}
		})
	}
}

func (s pullStep) check(w *world, pull *giteatest.Pull) {
	fields := `"bot":"agent","on":{"board":"work","cards":"pull_requests","kinds":[` + s.kinds + `]},"when":"` + s.when + `"`
	w.trigger(s.name+"-hold", fields+`,"outsiders":"hold"`)
	w.trigger(s.name+"-unset", fields)
	w.trigger(s.name+"-allow", fields+`,"outsiders":"allow"`)
	s.cause(w.t, pull)
	for policy, want := range map[string]string{"hold": unapproved, "unset": unapproved, "allow": launched} {
		if pull.Author != giteatest.Outsider {
			want = launched
		}
		assert.Equal(w.t, want, w.result(s.name+"-"+policy), "%s, %s", s.name, policy)
	}
}

// connectPulls connects a repository with a token, and with cards for its pull requests.
func (w *world) connectPulls(now *atomic.Pointer[time.Time]) *giteatest.Repo {
	repo := giteatest.StandIn(w.t, func() time.Time { return *now.Load() }).Repo(w.t)
	spec := trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, PullRequests: true}
	spec.Writes.Comments = trigger.Off
	repo.Hook(w.t, w.connect(spec), hookSecret)
	hook, err := w.Mem.Hooks().Get(w.t.Context(), tenantID, "tracker")
	require.NoError(w.t, err)
	*hook.TokenField(), err = w.Sealer.Seal(hook.Owner(), []byte(repo.Token(w.t, giteatest.Robot, giteatest.Scopes...)))
	require.NoError(w.t, err)
	hook.Revision++
	require.NoError(w.t, w.Mem.Hooks().Save(w.t.Context(), hook))
	return repo
}

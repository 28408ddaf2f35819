//go:build soak

package e2e_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	triggerd "github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestSoakGiteaStory plays the story of docs/bots.md on a real Gitea, with the token scopes that
// docs/gitea.md names. The replica is killed after each answer, and whenever a card has reached Review.
func TestSoakGiteaStory(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	page := manual.Read(t, "docs/gitea.md").Text
	require.Contains(t, page, "`write:issue`, `write:repository` and `read:organization`")
	require.Contains(t, page, "`read:repository` is enough")

	t.Run("by webhooks", func(t *testing.T) {
		t.Parallel()
		// With a personal token, triggerd's own changes look like the person's.
		g := startOnGitea(t, gitea, true, gitea.Token(t, giteatest.Owner, giteatest.Scopes...))
		require.Contains(t, g.connected, "sends webhooks to")
		g.play(t, "1h") // so that no poll makes up for a webhook
		require.NotEmpty(t, g.deliveries(t))
	})
	t.Run("by polling", func(t *testing.T) {
		t.Parallel()
		g := startOnGitea(t, gitea, false, gitea.Token(t, giteatest.Robot, "write:issue", "read:repository", "read:organization"))
		require.Contains(t, g.connected, "triggerd polls Gitea")
		g.play(t, "1s")
		require.Empty(t, g.deliveries(t))
	})
}

// giteaStory is a story.Person whose server is killed and replaced.
type giteaStory struct {
	story.OnGitea
	story *story.Story
	repo  *giteatest.Repo
	store *boardmongo.Store
	// connected is the output of the command that connects.
	connected string
	old       *story.Card

	env, flags []string
	every      string
	replica    *chaos.Replica
	kills      int
}

func startOnGitea(t *testing.T, gitea *giteatest.Server, public bool, token string) *giteaStory {
	t.Helper()
	g := &giteaStory{repo: gitea.Repo(t), env: []string{"TRIGGERD_SEAL_KEY=" + seal.NewKey()}}
	old := g.repo.Open(t, giteatest.Owner, "From before")
	old.Label(t, giteatest.Owner, "status/"+story.Ready)
	labeled := time.Now()
	g.old = &story.Card{Name: old.Name()}

	g.store = testdb.Store(t)
	store := []string{"--mongo-uri", testdb.URI(t), "--database", g.store.Database().Name()}
	admin, errOut, code := chaos.Run(t, g.env, append([]string{"tokens", "create", "mona", "--role", "admin"}, store...)...)
	require.Zero(t, code, errOut)
	admin = strings.TrimSpace(admin)
	address := freeport.Address(t)
	url := "http://" + address
	g.flags = slices.Concat(store, []string{
		"--listen", address, "--public-url", map[bool]string{true: url}[public], "--hole-wait", "500ms",
		"--lease", "12s", "--attempt-deadline", "10s", "--http-timeout", "8s", "--retry-base", "50ms", "--retry-cap", "1s",
	})
	g.pollEvery(t, "1h") // a short interval also gives each poll little time, and a slow one would fail connect
	c, err := triggerd.New(triggerd.Params{URL: url, Token: admin})
	require.NoError(t, err)
	g.story = story.Start(t, story.Params{
		API: c, Home: t.TempDir(), Patience: 150 * time.Second,
		Env: []string{"TRIGGERD_SERVER=" + url, "TRIGGERD_TOKEN=" + admin, "TRIGGERD_TENANT=" + story.Tenant},
	})
	g.story.Await(t, "the label to be older than the connection", func() bool { return time.Since(labeled) > 2*time.Second })
	g.OnGitea, g.connected = g.story.ConnectGitea(t, g.repo, token)
	t.Log(g.connected)
	require.Contains(t, g.connected, "1 issue imported")
	return g
}

func (g *giteaStory) restart(t *testing.T) {
	t.Helper()
	if g.replica != nil {
		g.replica.Kill()
		g.kills++
	}
	g.replica = chaos.Serve(t, g.env, "replica", append([]string{"--github-every", g.every}, g.flags...)...)
}

// pollEvery replaces the replica with one that has this poll interval.
func (g *giteaStory) pollEvery(t *testing.T, every string) {
	t.Helper()
	if g.replica != nil {
		g.replica.Stop(t)
		g.replica = nil
	}
	g.every = every
	g.restart(t)
}

// play plays the story, with a poll interval once the blocker is known.
func (g *giteaStory) play(t *testing.T, every string) {
	t.Helper()
	s := g.story
	g.pollEvery(t, "1s")
	first := g.Card(t, "Fix the login", nil)
	blocked := g.Card(t, "Add a logout button", first)
	defer func() {
		if t.Failed() {
			t.Log(s.Run(t, "cards", "show", first.Name), s.Run(t, "cards", "show", blocked.Name))
		}
	}()
	g.pollEvery(t, every)
	s.Play(t, g, first, blocked)
	require.Equal(t, 5, g.kills)

	s.AwaitColumn(t, g.old, story.Ready)
	require.Empty(t, s.Launches(t, g.old), "an imported issue starts nothing")

	c, issue := g.Open(t, giteatest.Outsider, "Of an outsider")
	issue.Comment(t, giteatest.Outsider, "/fix my way")
	issue.Comment(t, giteatest.Writer, "/fix our way")
	s.AwaitQuestion(t, nowhere{g}, c)
	require.Equal(t, []string{"/fix my way", "/fix our way"}, s.Comments(t, c))
	issue.Comment(t, giteatest.Owner, c.Reply())
	s.AwaitReview(t, nowhere{g}, c, "Updated: ")
	s.AwaitIdle(t, c)
	launches := s.Launches(t, c)
	require.Len(t, launches, 2)
	require.Equal(t, trigger.OutcomeOutsiderIgnored, launches[1].Outcome, "only the writer's command starts the bot")
	s.Await(t, "a check without problems", func() bool { // the latest poll may have timed out
		_, _, code := chaos.Run(t, s.Env, "connections", "check", "gitea")
		return code == 0
	})
}

func (g *giteaStory) deliveries(t *testing.T) []trigger.HookDelivery {
	t.Helper()
	var page api.Page[trigger.HookDelivery]
	_, err := g.story.API.Get(t.Context(), triggerd.Path("tenants", story.Tenant, "hooks", "gitea", "deliveries"), nil, &page)
	require.NoError(t, err)
	return page.Items
}

// Answer kills the replica as soon as the answer is on the card.
func (g *giteaStory) Answer(t *testing.T, c *story.Card, text string) {
	t.Helper()
	g.OnGitea.Answer(t, c, text)
	g.story.Await(t, "the answer on "+c.Name, func() bool { return slices.Contains(g.story.Comments(t, c), text) })
	g.restart(t)
}

// See kills the replica while it writes a move to Review and its comment.
func (g *giteaStory) See(t *testing.T, c *story.Card, column string) {
	t.Helper()
	if column == story.Review {
		g.restart(t)
	}
	g.OnGitea.See(t, c, column)
}

// nowhere is a person who does not look at the issue.
type nowhere struct{ story.Person }

func (nowhere) See(*testing.T, *story.Card, string) {}

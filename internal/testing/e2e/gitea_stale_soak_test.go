//go:build soak

package e2e_test

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/internal/web/gallery"
)

// TestSoakGiteaStaleBot runs the gallery's stale bot on a real Gitea, with seconds for days, and follows a due date.
func TestSoakGiteaStaleBot(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	for name, every := range map[string]string{"by webhooks": "1h", "by polling": "2s"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// With a personal token, the bot's own changes look like that person's.
			g := startOnGitea(t, gitea, name == "by webhooks", gitea.Token(t, giteatest.Owner, giteatest.Scopes...))
			g.pollEvery(t, every)
			g.playStaleBot(t)
			g.pollEvery(t, "2s") // a due date has no webhook
			g.playDueDate(t)
		})
	}
}

func (g *giteaStory) playStaleBot(t *testing.T) {
	t.Helper()
	rules := strings.NewReplacer("board: team", "board: "+story.Board, "60d", "40s", "7d", "25s", "dropped", "done").Replace(gallery.Named("stale").File)
	file := filepath.Join(t.TempDir(), "stale.yaml")
	require.NoError(t, os.WriteFile(file, []byte(rules), 0o600))
	g.story.Run(t, "apply", "-f", file)

	open := func(title string) *giteatest.Issue { return g.repo.Open(t, giteatest.Outsider, title) }
	discussed, rescued, silent, closed := open("Discussed"), open("Rescued"), open("Silent"), open("Closed")
	closed.Edit(t, giteatest.Outsider, giteatest.Object{"state": "closed"})
	var commented time.Time
	await := func(what string, done func() bool) {
		g.story.Await(t, what, func() bool {
			if time.Since(commented) > 10*time.Second {
				discussed.Comment(t, giteatest.Outsider, "More details.")
				commented = time.Now()
			}
			return done()
		})
	}
	await("the warning", func() bool { return len(rescued.Comments(t)) == 1 && len(rescued.State(t).Labels) == 1 })
	rescued.Comment(t, giteatest.Outsider, "It still happens.")
	await("the rescue", func() bool { return len(rescued.State(t).Labels) == 0 })
	await("the silent issue to be closed", func() bool { return silent.State(t).Closed })
	require.False(t, rescued.State(t).Closed)
	g.restart(t)
	await("the rescued issue to be closed after all", func() bool { return rescued.State(t).Closed })

	require.Empty(t, changesByOwner(t, discussed))
	require.Empty(t, changesByOwner(t, closed))
	require.Equal(t, []string{"close", "comment", "label"}, changesByOwner(t, silent))
	require.Equal(t, []string{"close", "comment", "comment", "label", "label", "label"}, changesByOwner(t, rescued))
}

// changesByOwner returns the sorted types of the entries that the connection's account has in an issue's timeline.
func changesByOwner(t *testing.T, issue *giteatest.Issue) (types []string) {
	t.Helper()
	var timeline []struct {
		Type string
		User struct{ Login string }
	}
	issue.Do(t, giteatest.Owner, http.MethodGet, "/timeline", nil, &timeline)
	for _, entry := range timeline {
		if entry.User.Login == giteatest.Owner {
			types = append(types, entry.Type)
		}
	}
	slices.Sort(types)
	return types
}

func (g *giteaStory) playDueDate(t *testing.T) {
	t.Helper()
	s := g.story
	issue := g.repo.Open(t, giteatest.Outsider, "Dated")
	card := &story.Card{Name: issue.Name()}
	s.AwaitColumn(t, card, story.Todo)
	for _, date := range []string{"2037-03-29", "2037-10-25", ""} {
		issue.SetDue(t, giteatest.Writer, date)
		s.Await(t, "the due date "+date, func() bool { return s.Read(t, card).Due == date })
	}
	require.Equal(t, 3, strings.Count(s.Run(t, "cards", "events", card.Name, "-o", "json"), `"card.edited"`))
	_, errOut, code := chaos.Run(t, s.Env, "cards", "edit", card.Name, "--due", "3d")
	require.NotZero(t, code)
	require.Contains(t, errOut, "change it on Gitea")
}

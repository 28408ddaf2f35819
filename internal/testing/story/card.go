package story

import (
	"cmp"
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Card is a card of the story. Its title must be unique.
type Card struct {
	Name, Title string
	// Issue is set for an issue on GitHub.
	Issue *githubtest.Issue
	// Pull is the pull request that the script reports.
	Pull interface{ URL() string }

	merge func(t *testing.T)
	// issueComments returns the texts of the comments on the card's issue; nil for a local card.
	issueComments func(t *testing.T) []string
}

// Path returns the path of the card in the API, or of something below it.
func (c *Card) Path(below ...string) string {
	return client.Path(append([]string{"tenants", Tenant, "cards", c.Name}, below...)...)
}

// LocalCard creates a card in Todo with the CLI. blocker may be nil.
func (s *Story) LocalCard(t *testing.T, title string, blocker *Card) *Card {
	t.Helper()
	c := s.newCard(t, title)
	args := []string{"cards", "create", title, "--board", Board, "--column", Todo, "-o", "json"}
	if blocker != nil {
		args = append(args, "--blocked-by", blocker.Name)
	}
	var created api.Card
	require.NoError(t, json.Unmarshal([]byte(s.Run(t, args...)), &created))
	c.Name = created.Name
	return c
}

// IssueCard opens an issue with the status Todo, and waits for its card. blocker may be nil.
func (s *Story) IssueCard(t *testing.T, project *githubtest.Project, title string, blocker *Card) *Card {
	t.Helper()
	c := s.newCard(t, title)
	c.Issue = s.Repo.Open("mona", githubtest.IssueSpec{Title: title})
	c.Name = s.Repo.Name + "#" + strconv.Itoa(c.Issue.Number)
	c.issueComments = func(*testing.T) (texts []string) {
		for _, comment := range c.Issue.Comments() {
			texts = append(texts, comment.Text)
		}
		return texts
	}
	project.Move("mona", c.Issue, Todo)
	s.AwaitColumn(t, c, Todo)
	if blocker != nil {
		c.Issue.BlockBy("mona", blocker.Issue)
		s.Await(t, c.Name+" to be blocked", func() bool { return len(s.Read(t, c).Blockers) == 1 })
	}
	return c
}

func (s *Story) newCard(t *testing.T, title string) *Card {
	t.Helper()
	pull := s.Repo.OpenPull("mona", githubtest.IssueSpec{Title: title})
	return s.withPull(t, &Card{Title: title, Pull: pull, merge: func(*testing.T) { pull.Merge("mona") }})
}

// withPull lets the script report the card's pull request.
func (s *Story) withPull(t *testing.T, c *Card) *Card {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(s.Home, c.Title+".url"), []byte(c.Pull.URL()), 0o600))
	return c
}

// get repeats a read until it succeeds.
func get[T any](t *testing.T, s *Story, path string) T {
	t.Helper()
	return query[T](t, s, path, nil)
}

func query[T any](t *testing.T, s *Story, path string, values url.Values) (out T) {
	t.Helper()
	s.Await(t, "GET "+path, func() bool {
		out = *new(T)
		_, err := s.API.Get(t.Context(), path, values, &out)
		return err == nil
	})
	return out
}

// Read returns the card with its latest effects.
func (s *Story) Read(t *testing.T, c *Card) api.CardDetail {
	t.Helper()
	return get[api.CardDetail](t, s, c.Path())
}

// columns returns the names of the board's columns by id.
func (s *Story) columns(t *testing.T) map[string]string {
	t.Helper()
	names := make(map[string]string)
	for _, column := range get[struct{ Columns []tracker.Column }](t, s, client.Path("tenants", Tenant, "boards", Board)).Columns {
		names[column.ID] = column.Name
	}
	return names
}

// AwaitColumn waits until the card is in the column with this name, which a poll may still have to create.
func (s *Story) AwaitColumn(t *testing.T, c *Card, column string) {
	t.Helper()
	s.Await(t, c.Name+" to be in "+column, func() bool { return s.columns(t)[s.Read(t, c).Column] == column })
}

// Events returns the card's events, oldest first.
func (s *Story) Events(t *testing.T, c *Card) []trigger.Event {
	t.Helper()
	page := get[api.Page[trigger.Event]](t, s, c.Path("events"))
	require.Empty(t, page.Next)
	slices.SortFunc(page.Items, func(a, b trigger.Event) int { return cmp.Compare(a.Seq, b.Seq) })
	return page.Items
}

// Launches returns the card's launches, newest first.
func (s *Story) Launches(t *testing.T, c *Card) []api.Effect {
	t.Helper()
	return slices.DeleteFunc(s.effects(t, c), func(e api.Effect) bool { return !e.Kind.Launches() })
}

func (s *Story) effects(t *testing.T, c *Card) []api.Effect {
	t.Helper()
	page := query[api.Page[api.Effect]](t, s, c.Path("effects"), url.Values{"limit": {"100"}})
	require.Empty(t, page.Next)
	return page.Items
}

// Claimed returns the tenant's effects that are in an attempt, or whose worker has died in one.
func (s *Story) Claimed(t *testing.T) []api.Effect {
	t.Helper()
	filter := url.Values{"state": {string(trigger.StateClaimed)}, "limit": {"100"}}
	return query[api.Page[api.Effect]](t, s, client.Path("tenants", Tenant, "effects"), filter).Items
}

// AwaitIdle waits until all of the card's launches, actions and writes to GitHub are done.
func (s *Story) AwaitIdle(t *testing.T, c *Card) {
	t.Helper()
	s.Await(t, "all effects of "+c.Name+" to be done", func() bool {
		return !slices.ContainsFunc(s.effects(t, c), func(e api.Effect) bool { return e.State != trigger.StateDone })
	})
}

// Comments returns the texts of the card's comments, oldest first.
func (s *Story) Comments(t *testing.T, c *Card) (texts []string) {
	t.Helper()
	comments := get[api.Page[api.Comment]](t, s, c.Path("comments")).Items
	for _, comment := range comments {
		texts = append(texts, comment.Body)
	}
	return texts
}

// Moves returns the card's moves since it was first in Todo, such as "person: Ready" or "ship: Review".
func (s *Story) Moves(t *testing.T, c *Card) (moves []string) {
	t.Helper()
	names := s.columns(t)
	for _, e := range s.Events(t, c) {
		if e.Before == nil || e.After == nil || e.Before.ColumnID == e.After.ColumnID {
			continue
		}
		who := e.Actor.Name
		if e.ByPerson() {
			who = "person"
		}
		if to := names[e.After.ColumnID]; len(moves) > 0 || to != Todo {
			moves = append(moves, who+": "+to)
		}
	}
	return moves
}

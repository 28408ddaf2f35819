package story

import (
	"slices"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

// OnGitea is a Person who uses only a repository on Gitea. The status labels stand for the columns.
type OnGitea struct {
	story  *Story
	repo   *giteatest.Repo
	issues map[*Card]*giteatest.Issue
}

// ConnectGitea connects the page's board to a repository, and returns the command's output.
func (s *Story) ConnectGitea(t *testing.T, repo *giteatest.Repo, token string) (OnGitea, string) {
	t.Helper()
	s.Env = append(s.Env, "GITEA_TOKEN="+token)
	out := s.Run(t, "connect", "gitea", repo.Page(), "--board", Board)
	return OnGitea{story: s, repo: repo, issues: make(map[*Card]*giteatest.Issue)}, out
}

type link string

func (l link) URL() string { return string(l) }

// Open opens an issue as an account, and the pull request that the script reports for it.
func (p OnGitea) Open(t *testing.T, by, title string) (*Card, *giteatest.Issue) {
	t.Helper()
	issue := p.repo.Open(t, by, title)
	pull := p.repo.OpenPull(t, giteatest.Writer, title, "")
	c := p.story.withPull(t, &Card{
		Name: issue.Name(), Title: title, Pull: link(pull.URL),
		merge:         func(t *testing.T) { t.Helper(); pull.Merge(t, giteatest.Owner) },
		issueComments: func(t *testing.T) []string { t.Helper(); return issue.Comments(t) },
	})
	p.issues[c] = issue
	return c, issue
}

// Card opens an issue, and waits for its card. blocker may be nil.
func (p OnGitea) Card(t *testing.T, title string, blocker *Card) *Card {
	t.Helper()
	c, issue := p.Open(t, giteatest.Owner, title)
	p.story.AwaitColumn(t, c, Todo)
	if blocker != nil {
		issue.BlockBy(t, giteatest.Owner, p.issues[blocker])
		p.story.Await(t, c.Name+" to be blocked", func() bool { return len(p.story.Read(t, c).Blockers) == 1 })
	}
	return c
}

// Move adds the column's label.
func (p OnGitea) Move(t *testing.T, c *Card, column string) {
	t.Helper()
	p.issues[c].Label(t, giteatest.Owner, "status/"+column)
}

// Answer comments once the issue shows the question.
func (p OnGitea) Answer(t *testing.T, c *Card, text string) {
	t.Helper()
	p.story.Await(t, "the question on "+c.Name, func() bool { return c.onIssue(t, Question) > 0 })
	p.Comment(t, c, text)
}

// Comment comments on the issue.
func (p OnGitea) Comment(t *testing.T, c *Card, text string) {
	t.Helper()
	p.issues[c].Comment(t, giteatest.Owner, text)
}

// See waits until the column's label is written back, or for Done until the issue is closed and has none.
func (p OnGitea) See(t *testing.T, c *Card, column string) {
	t.Helper()
	p.story.Await(t, c.Name+" to show "+column, func() bool {
		state := p.issues[c].State(t)
		if column == Done {
			return state.Closed && len(state.Labels) == 0
		}
		return !state.Closed && slices.Equal(state.Labels, []string{"status/" + column}) && (column != Review || c.onIssue(t, c.Pull.URL()) > 0)
	})
}

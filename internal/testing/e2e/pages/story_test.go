package pages_test

import (
	"path/filepath"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// startStory starts a server as `make start` does, and follows Getting started up to the first card. The reader's
// commands have no TRIGGERD_ variables.
func startStory(t *testing.T, signIn func(s *site)) *story.Story {
	t.Helper()
	home := t.TempDir()
	address := freeport.Address(t)
	s := &site{URL: "http://" + address}
	s.Replica = chaos.Serve(t, []string{"HOME=" + home}, "story",
		"--data", filepath.Join(home, "triggerd.db"), "--sign-in-link", "--listen", address, "--public-url", s.URL)
	signIn(s)
	return story.Start(t, story.Params{API: s.api(t), Home: home})
}

func TestStoryInTheBrowser(t *testing.T) {
	t.Parallel()
	var person inBrowser
	s := startStory(t, func(server *site) {
		person.page = browser.Open(t, server.link(t))
		person.page.At("/w/home/boards/practice")
		person.board = server.URL + "/w/home/boards/" + story.Board
	})
	s.Run(t, "github", "connect", s.GitHub.URL+"/"+s.Repo.Name) // for the merge; the cards are local
	first := s.LocalCard(t, "Fix the login", nil)
	blocked := s.LocalCard(t, "Add a logout button", first)
	person.page.Go(person.board) // the only load: all later changes must appear by themselves
	s.Play(t, person, first, blocked)
}

func TestStoryOnGitHub(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	s := startStory(t, func(server *site) { server.practice(t) })
	person := s.ConnectProject(t)
	first := s.IssueCard(t, person.Project, "Fix the login", nil)
	blocked := s.IssueCard(t, person.Project, "Add a logout button", first)
	s.Play(t, person, first, blocked)
}

// inBrowser is a story.Person who looks at the board in the web UI.
type inBrowser struct {
	page  *browser.Page
	board string
}

var storyColumns = map[string]string{
	story.Ready:      `[data-column="ready"]`,
	story.InProgress: `[data-column="doing"]`,
	story.Review:     `[data-column="review"]`,
	story.Done:       `[data-column="done"]`,
}

func (p inBrowser) Move(t *testing.T, c *story.Card, column string) {
	t.Helper()
	card := p.page.Lift(".card", c.Title)
	card.Over(storyColumns[column], column)
	card.Drop()
}

func (p inBrowser) Answer(t *testing.T, c *story.Card, text string) {
	t.Helper()
	p.page.See(storyColumns[story.InProgress]+" .card .state", "Needs input")
	p.page.Click(".card .title", c.Title)
	p.page.See(".panel", story.Question)
	p.page.Fill("Your answer", text)
	p.page.Click("button", "Answer")
	p.page.See(".log", "Ready for review")
	p.page.Click(`.panel [aria-label="Close"]`, "")
	p.page.Gone(".panel", "")
}

func (p inBrowser) Comment(t *testing.T, c *story.Card, text string) {
	t.Helper()
	p.page.Click(".card .title", c.Title)
	p.page.Fill("Comment", text)
	p.page.Click(".comment button", "Comment")
	p.page.See(".log", text)
	p.page.Click(`.panel [aria-label="Close"]`, "")
	p.page.Gone(".panel", "")
}

func (p inBrowser) See(t *testing.T, c *story.Card, column string) {
	t.Helper()
	p.page.See(storyColumns[column]+" .card", c.Title)
	if column == story.Review {
		p.page.See(storyColumns[column]+` .card a[href="`+c.Pull.URL()+`"]`, "")
	}
}

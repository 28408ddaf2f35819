package pages_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

// From nothing to the first cards: a GitHub App is made and installed, and the issues are imported.
func TestConnectGitHub(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	gh.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "The bell is silent"})
	s := startAt(t, freeport.Address(t), "--in-memory", "--bot-networks", "127.0.0.0/8")
	s.practice(t)
	p := s.open(t, "/w/home/connect")
	p.Fill("What should become cards?", gh.URL+"/octo/hello")
	p.CheckAccessible()
	p.Click("button", "Continue")
	p.See("h1", "Create the App")
	p.CheckAccessible()
	p.Click("button", "Create the App on GitHub")
	p.At("/w/home/connect/github")
	p.See(".checks", "is not installed for octo")
	p.Click(".checks a", "Open it on GitHub")
	p.See(".checks", "is installed for octo")
	p.See("#lately", "1 issue imported")
	p.CheckAccessible()
	p.Click("a", "Open the board")
	p.See(".card", "The bell is silent")
}

// A token is enough, also without JavaScript.
func TestConnectGitHubWithoutScript(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	gh.Repo("octo/hello")
	s := startAt(t, freeport.Address(t), "--in-memory", "--bot-networks", "127.0.0.0/8")
	s.practice(t)
	p := browser.OpenWithoutScript(t, s.URL+"/w/home/connect", s.session(t))
	p.Fill("What should become cards?", gh.URL+"/octo/hello")
	p.Click("label", "With a token")
	p.Fill("Token", githubtest.Token)
	p.Click("button", "Continue")
	p.At("/w/home/connect/github")
	p.See(".checks", "octo/hello sends Issues")
	p.See("a", "Check again")
}

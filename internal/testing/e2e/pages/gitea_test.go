package pages_test

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

// From nothing to the first cards, with a mistyped token on the way.
func TestConnectGitea(t *testing.T) {
	t.Parallel()
	repo := giteatest.StandIn(t, time.Now).Repo(t)
	repo.Open(t, giteatest.Owner, "The bell is silent").Label(t, giteatest.Owner, "status/Ready")
	s := startAt(t, freeport.Address(t), "--in-memory", "--bot-networks", "127.0.0.0/8")
	s.practice(t)
	p := s.open(t, "/w/home/connect")
	p.Click("a", "Gitea")
	p.See("h1", "Connections / Gitea")
	p.Fill("What should become cards?", repo.Page())
	p.Allow("422 (Unprocessable Entity)")
	p.Fill("Token", "mistyped")
	p.Click("button", "Continue")
	p.See(".error", "Gitea does not accept the token")
	p.CheckAccessible()
	p.Fill("Token", repo.Token(t, giteatest.Owner, giteatest.Scopes...))
	p.Click("button", "Continue")
	p.At("/w/home/connect/gitea")
	p.See(".checks", repo.Name+" sends webhooks to")
	p.See("#lately", "1 issue imported")
	p.Click("a", "Open the board")
	p.See(`[data-column="ready"] .card`, "The bell is silent")
	repo.Open(t, giteatest.Writer, "The light is off")
	p.See(`[data-column="backlog"] .card`, "The light is off")
}

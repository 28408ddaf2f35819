package pages_test

import (
	"slices"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/sample/workspace"
)

// axe-core finds nothing on any page, in light and dark colours and on a phone.
func TestPagesAreAccessible(t *testing.T) {
	t.Parallel()
	s := filled(t)
	browser.Open(t, s.URL+"/sign-in").CheckAccessible()
	card := "acme/greeter#35"
	inEachLook := []string{to("overview"), to("boards", workspace.Board), to("cards", card), to("triggers", "new")}
	p := s.open(t, "/workspaces") // a tab for each page would start a process for each
	p.Allow("404 (Not Found) " + s.URL + to("nothing-here"))
	for _, path := range []string{
		"/workspaces", to("start"), to("connect"), to("connect", "github"), to("overview"), to("settings"),
		to("new-webhook"), to("connect", "github", "options"), to("connect", "github", "disconnect"), to("boards", workspace.Board, "delete"),
		to("boards", workspace.Board), to("boards", workspace.Board, "new-card"), to("boards", workspace.Board, "columns"), to("new-board"),
		to("triggers", "new") + "?template=urgent", to("templates", "weekly"), to("triggers", "implement", "run-all"), to("workflow") + "?board=" + workspace.Board, to("bots", "new") + "?recipe=claude",
		to("cards", card), to("cards", card, "edit"), to("cards", card, "move"), to("triggers"), to("triggers", "new"), to("triggers", "implement"), to("triggers", "digest"),
		to("bots"), to("bots", "implementer"), to("bots", "implementer", "edit"), to("bots", "new"),
		to("attention"), to("runs"), to("runs", s.failed(t)), to("nothing-here"),
	} {
		t.Log(path)
		p.Go(s.URL + path)
		if slices.Contains(inEachLook, path) {
			p.CheckAccessibleInEachLook()
		} else {
			p.CheckAccessible()
		}
	}
}

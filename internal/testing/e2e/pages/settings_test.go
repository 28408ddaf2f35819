package pages_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/sample/workspace"
)

func TestAColleagueIsInvitedAndRevoked(t *testing.T) {
	t.Parallel()
	s := filled(t)
	admin := s.open(t, to("settings"))
	admin.Fill("Name", "Maria")
	admin.Click("button", "Invite")
	link := admin.Text("#new-link")
	admin.CheckAccessible()

	maria := browser.Open(t, link)
	maria.CheckAccessible()
	maria.Click("button", "Accept the invitation")
	maria.See("h1", "You are signed in as Maria.")
	maria.CheckAccessible()
	maria.Click("a", "Continue")
	maria.At(to("boards", workspace.Board))
	maria.See(".live", "Live") // after the revocation, the server would reject her stream

	admin.Click(`[aria-label="Revoke Maria"]`, "")
	admin.See("h1", "Revoke the token “Maria”?")
	admin.Click("button", "Revoke")
	admin.See("#say", "was revoked")
}

func TestTheExampleOfCustomEventsWorks(t *testing.T) {
	t.Parallel()
	s := filled(t)
	for name, auth := range map[string]string{"builds": "It sends the secret", "deploys": "It signs each request"} {
		p := s.open(t, to("new-webhook")+"?kind=ci.failed")
		p.Fill("Name", name)
		p.Click("label", auth)
		p.Click("button", "Create")
		// Text joins the lines.
		script := strings.NewReplacer(" BODY=", "\nBODY=", " curl ", "\ncurl ", ` \ `, " \\\n").Replace(p.Text("#command-example"))
		out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).Output()
		require.NoError(t, err)
		require.Contains(t, string(out), `"accepted"`, name)
		if name == "builds" {
			p.CheckAccessible()
		}
	}
}

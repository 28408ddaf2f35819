package consent

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOf(t *testing.T) {
	t.Parallel()
	for want, answers := range map[Scope][]string{
		Once: {
			"yes", "**Yes!**", "`yes`", "'yes'", "y", "ok", "OK.", "Okay, thanks", "Yes please", "👍", "👍🏽", "yes 👍", ":+1:", "+1", "✔️", "Yes, go ahead",
			"@bot yes", "@my-agent[bot], yes", "yes @no-reply", "approve", "Approved", "allow once", "Sure, that’s fine", "LGTM", "please do", "yes :)",
			"Yes\n\nThanks,\nMaria", "Hi,\r\n\r\nyes please.\r\n\r\nBest regards,\r\nJosé García\r\nAcme Inc.", "ok\n\nCheers, Tom", "> May I?\n\nyes",
			"Yes\n\nSent from my iPhone",
		},
		Always: {"always", "Always.", "always allow", "Yes, always", "@bot allow always please"},
		None: {
			"", "no", "n", "👎", "-1", "+10", "thanks", "please", "once", "@bot", "ok?", "not ok", "don't", "~~yes~~", "> yes", "yes 👎", "yes no", "yesterday",
			"yes, but only in /tmp", "ok if the tests pass", "yes, with --dry-run", "Yes. Pin the version.", "always ask", "never allow", "go ahead tomorrow",
			"cc @dev FYI", "@maria please approve", "ok, I'll look", "Hi,\n\nThanks,\nMaria", "Yes\n\nThanks,\nMaria\n\nPS: pin it", "Yes\nThanks\nOnly Staging",
			"Yes\nThanks, and pin the version",
		},
	} {
		for _, answer := range answers {
			require.Equal(t, want, Of(answer), "%q", answer)
		}
	}
}

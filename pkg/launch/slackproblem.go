package launch

import (
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slackProblem says that a problem has opened or cleared.
func slackProblem(kind tracker.Kind, p *trigger.ProblemReport) string {
	if kind == trigger.KindProblemCleared {
		return "*Cleared:* " + slackLine(p.Summary)
	}
	return "*Problem:* " + slackLine(p.Summary) + "\n" + slackLink(p.URL, "See the details") + ", or run `triggerd status`."
}

package match

import (
	"strings"

	"github.com/triggerd/triggerd/internal/text/disarm"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// markdownMax keeps a comment below the limits of trackers, and its event below that of the log.
const markdownMax = 2 * tracker.CommentTextMaxBytes

// TrackerComment returns an action's comment for the tracker of its card: the trigger's text as it was written, with
// each value escaped. A run's text keeps its formatting, and is disarmed. The result is empty if the card has no
// tracker, or the comment is too long or can't be evaluated.
func (m *Matcher) TrackerComment(a *trigger.CardAction, row *trigger.Effect, card *tracker.Card) string {
	templates, err := m.actions()
	if err != nil || card.External == nil {
		return ""
	}
	t := templates[a.Comment]
	if t == nil {
		return redact.Controls(a.Comment)
	}
	var run *trigger.RunFacts
	if row.Job() == trigger.JobThen {
		run = &row.Cue.Run
	}
	f := actionFacts(row.EventFor(m.sub, card), card, run)
	var out strings.Builder
	for i := range t {
		text, err := t[i:i+1].render(f, actionTextMax, func(value string) string {
			byRun := value == f.run.Text || value == f.run.Detail
			value = strings.TrimSpace(tracker.ClipWithin(redact.Prose(value), tracker.CommentTextMaxBytes))
			if byRun {
				return disarm.After(out.String(), value)
			}
			return disarm.Literal(value)
		})
		if out.WriteString(text); err != nil || out.Len() > markdownMax {
			return ""
		}
	}
	return strings.TrimSpace(redact.Controls(out.String()))
}

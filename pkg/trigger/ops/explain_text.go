package ops

import (
	"cmp"
	"fmt"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// verdictText names the first condition that did not hold.
func verdictText(c *match.Condition) string {
	if c == nil {
		return "its conditions do not hold."
	}
	return fmt.Sprintf("%s: wanted %s, found %s.", c.Name, c.Wanted, c.Found)
}

// logEntry describes a row. sub may have changed since it created the row.
func logEntry(row *trigger.Effect, sub *trigger.Subscription, pauses []trigger.Pause) LogEntry {
	e := LogEntry{
		ID: row.ID, EventSeq: row.EventSeq, Kind: row.Event.Kind, CardID: row.CardID, Card: row.Event.Card, State: row.State, Outcome: row.Outcome, Reason: row.Reason,
		RunID: row.RunID, Attempts: row.Attempts, CreatedAt: row.CreatedAt, UpdatedAt: row.UpdatedAt,
		LastError: wording.LastError(row.Errors).Text(), Decided: LatestDecision(row),
	}
	text := wording.Explain(row, sub)
	if w := pauseWait(pauses, row); w.Code != "" && row.State == trigger.StatePending {
		text = w.Entry
	}
	e.describe(row, text)
	return e
}

// describe sets the entry's answer and texts.
func (e *LogEntry) describe(row *trigger.Effect, text wording.Entry) {
	e.Answer = Answer(text.Answer)
	e.Short = text.Text
	e.Sentence = wording.Capital(eventText(&row.Event)) + " fired the trigger. " + text.Sentences()
}

// eventText describes an event: "event 7 (card.labeled by mona)".
func eventText(e *trigger.Event) string {
	what := "a change"
	if e.Seq > 0 {
		what = fmt.Sprintf("event %d", e.Seq)
	}
	if e.Kind == "" {
		return what
	}
	return fmt.Sprintf("%s (%s by %s)", what, e.Kind, actorText(e.Actor))
}

func actorText(a tracker.Actor) string {
	if a.Kind == tracker.ActorBot {
		return "the bot " + cmp.Or(a.Name, a.ID)
	}
	if a.Kind == tracker.ActorSystem && a.Name != "" && a.Name == tracker.NameOf(a.ID) {
		if a.Via != "" {
			return "the hook " + a.Name
		}
		return "the trigger " + a.Name
	}
	return cmp.Or(a.Name, a.ID, "an unknown actor")
}

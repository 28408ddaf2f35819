package engine

import (
	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// skipsTimeChecks reports whether the row is past the checks that ask if it should still begin, such as those of a timer
// or a sweep. That is so once its work has begun, or a person has asked for it. How the row has arrived doesn't matter:
// a takeover, a retry, a pause or a wait skips no check (W17, waits).
func (c *candidate) skipsTimeChecks() bool {
	row := c.Row
	applied := c.Created || actions.WrittenBy(row, c.Card) != ""
	// A bot that fetches its launches begins only with its first report.
	fetches := c.Bot != nil && c.Bot.Kind == trigger.BotPull
	sent := row.Job().ForBot() && mayBeSent(row, fetches)
	begun := applied || sent || row.ConsumeMarked || row.Generation > 0
	return begun || row.LaunchAnyway || rows.ByPerson(row)
}

// mayBeSent reports whether an earlier attempt may have reached the row's bot.
func mayBeSent(row *trigger.Effect, botFetches bool) bool {
	withoutLoss := *row
	withoutLoss.Lost = 0
	return !withoutLoss.Unsent() || (!botFetches && lostAfterSending(row))
}

// lostAfterSending reports whether an attempt whose lease was lost may have sent the launch. A replica claims rows in
// advance, so a crash affects many that it has not begun. The launch of a timer or a sweep stores its body before it
// is sent, and so can tell.
func lostAfterSending(row *trigger.Effect) bool {
	hasBody := row.Rendered != "" || row.ConsumeMarked
	return row.Lost > 0 && (hasBody || !waiting.FiredByTime(row))
}

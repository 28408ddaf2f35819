package wording

import (
	"cmp"
	"strings"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// WaitCode is a waitcause.Code. It is a type of its own because ops.WaitFor was released with it.
type WaitCode string

// The wait codes for which a view adds details.
const (
	WaitBotFull      = WaitCode(waitcause.BotFull)
	WaitBudget       = WaitCode(waitcause.Budget)
	WaitBulk         = WaitCode(waitcause.Bulk)
	WaitCardChanges  = WaitCode(waitcause.CardChanges)
	WaitDailyLimit   = WaitCode(waitcause.DailyLimit)
	WaitDeferred     = WaitCode(waitcause.Deferred)
	WaitLabel        = WaitCode(waitcause.Label)
	WaitNoWorker     = WaitCode(waitcause.NoWorker)
	WaitRepository   = WaitCode(waitcause.Repository)
	WaitRunnerAbsent = WaitCode(waitcause.RunnerAbsent)
	WaitOrder        = WaitCode(trigger.ReasonOrder)
)

// Wait says why a launch does not start yet. The zero value means that nothing delays it.
type Wait struct {
	Code WaitCode
	Entry

	// member has the texts for members, which For selects.
	member Entry
}

// NewWait returns a wait. args are pairs of a placeholder's name and its value.
func NewWait[Code ~string](code Code, args ...string) Wait {
	return waitOf(WaitCode(code), causeEntry(code), args)
}

func waitOf(code WaitCode, e Entry, args []string) Wait {
	return Wait{code, e.filled(args), e.forMembers().filled(args)}
}

// WaitOf returns the wait that ops.NameWaits has found for a row, or that of a waiting row's reason.
func WaitOf(row *trigger.Effect) (w Wait) {
	switch named := row.WaitsFor; {
	case named != nil:
		w = NewWait(named.Code).For(row)
		w.Text = named.Text
		w.More = named.Next
	case row.State == trigger.StateWaiting:
		w.Entry = Explain(row, &trigger.Subscription{})
		if code := WaitCode(row.Reason); code == WaitOrder || code == WaitCardChanges || code == WaitCode(waitcause.RestorePaused) {
			w.Code = code
		}
	}
	return w
}

// Delayed reports whether an unsent row has a wait that its own fields don't show.
func Delayed(row *trigger.Effect) bool {
	return row.WaitsFor != nil && row.State != trigger.StateRunning && WaitCode(row.WaitsFor.Code) != WaitDeferred
}

// Retrying reports whether a row is pending after a failed attempt.
func Retrying(row *trigger.Effect) bool {
	return row.State == trigger.StatePending && len(row.Errors) > 0 && row.Attempts > 0
}

// withWait replaces a row's text with that of its wait. A text that quotes a failure follows the wait.
func withWait(row *trigger.Effect, text string) string {
	if !Delayed(row) {
		return text
	}
	if e := lookUp(row); e == retrying || e == rerunning || e == unsent {
		return row.WaitsFor.Text + "; " + text
	}
	return row.WaitsFor.Text
}

// Tile returns what the board says after the badge of a launch that waits; "" if the launch has no cause.
func Tile(row *trigger.Effect, bot, repository string) string {
	var cause *waitcause.Cause
	var text string
	switch {
	case Delayed(row):
		cause = waitcause.Of(row.WaitsFor.Code)
		text = row.WaitsFor.Text
	case row.State == trigger.StateWaiting, row.State == trigger.StateHeld:
		cause = waitcause.Of(row.Reason)
		text = Of(row).Text
	default:
		return ""
	}
	if row.ForMember {
		return strings.TrimPrefix(bot+Colon(text), ": ")
	}
	if cause.Tile == "" {
		return strings.TrimPrefix(bot+Colon(cmp.Or(cause.PlainText, text)), ": ")
	}
	blockers := cmp.Or(strings.Join(row.Blockers, ", "), "its blockers")
	return fill(cause.Tile, []string{"bot", bot, "repository", repository, "blockers", blockers})
}

// Plain returns e, the texts of a wait code or a reason, for people who use neither triggers.yaml nor the CLI.
func Plain[Code ~string](code Code, e Entry) Entry {
	cause := waitcause.Of(code)
	if cause.PlainMore == "" {
		return e
	}
	if text := cmp.Or(cause.PlainText, cause.Text); !strings.Contains(text, "{") {
		e.Text = text
	}
	e.More = cause.PlainMore
	return e
}

// Absent has the public texts of a run whose runner has stopped reporting.
var Absent = causeEntry(waitcause.RunnerAbsent)

// AbsentWait returns the wait of a run whose runner is absent.
func AbsentWait(runner string) Wait {
	w := NewWait(waitcause.RunnerAbsent)
	w.Text = "its runner " + runner + " has stopped reporting"
	return w
}

// reasonEntry returns the texts of the reason of a failed, held or waiting row.
func reasonEntry(reason trigger.Reason) (e Entry, known bool) {
	e = cmp.Or(failures[reason], causeEntry(reason))
	return e, e.Text != ""
}

// causeEntry returns the texts of a cause, with their placeholders.
func causeEntry[Code ~string](code Code) Entry {
	cause := waitcause.Of(code)
	return Entry{badgeOf(cause), cmp.Or(cause.Answer, "waits"), cause.Text, cause.More, cause.Bot}
}

func badgeOf(cause *waitcause.Cause) Status {
	switch {
	case cause.Badge == waitcause.BadgeApproval:
		return NeedsApproval
	case cause.Badge == waitcause.BadgeDeferred:
		return Deferred
	case cause.Badge == waitcause.BadgeHeld, cause.State == waitcause.Held:
		return Held
	case cause.State == waitcause.Waiting:
		return Waiting
	case cause.State == waitcause.Running:
		return Status{"waits", "Runner absent"}
	}
	return Queued
}

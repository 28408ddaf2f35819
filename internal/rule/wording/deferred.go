package wording

import (
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Deferred is the status of a launch that resumes later.
var Deferred = Status{"queued", "Deferred"}

var (
	deferred     = causeEntry(waitcause.Deferred)
	awaitingBase = Entry{
		Deferred, "waits", "it continues when the base branch is fixed: {text}",
		"Its work is kept, and is checked again when the base branch changes, or at {due}. The wait uses no retry.", "will start again later",
	}
	expiring = Entry{
		Deferred, "waits", "it can't resume before {due}, and fails at {fails_at}: {text}",
		"The bot deferred its run for longer than its retry_for. Raise that to keep the launch.", "will start again later",
	}
)

func deferredEntry(row *trigger.Effect) Entry {
	if row.AwaitsBase() {
		return awaitingBase
	}
	if row.Run.Deferral.FailsAt.IsZero() {
		return deferred
	}
	e := expiring
	e.Text = fill(e.Text, []string{"fails_at", Time(row.Run.Deferral.FailsAt)})
	return e
}

// DeferredWait returns the wait of a deferred launch.
func DeferredWait(row *trigger.Effect) Wait {
	return waitOf(WaitDeferred, deferredEntry(row), rowArgs(row))
}

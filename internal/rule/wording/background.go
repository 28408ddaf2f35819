package wording

import "github.com/triggerd/triggerd/pkg/trigger"

// Background reports whether lists of launches leave a row out unless asked: a timer, a write-back, a
// webhook, a projection or a finished action of `then`. What needs a person is never left out.
func Background(job trigger.Job, state trigger.State, reason trigger.Reason) bool {
	switch {
	case state.Parked(), state == trigger.StateHeld:
		return false
	case state == trigger.StateWaiting && reason.AwaitsTime():
		return true
	}
	return job.ForHook() || job == trigger.JobProjection || (job == trigger.JobThen || job == trigger.JobEvent) && state.Over()
}

package ops

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// evidence has what a health check has seen in the rows, beyond what its troubles say. It leaves out the failures
// and the backlog of alerts, so that an alert never causes another. A nil evidence records nothing.
type evidence struct {
	failures map[string]trigger.AttemptError // the latest, by the cause's id
	backlogs map[string]backlog              // by Trouble.owner
	waits    map[string]wording.WaitCode     // by the row's id
	// openBreakers is set, by Trouble.owner, for the bots of TroubleBusy whose circuit breaker is open.
	openBreakers map[string]bool
	// triggers are the tenant's. They were read after its rows.
	triggers []trigger.Subscription
}

// backlog has the number of pending rows, and the id of the newest.
type backlog struct {
	count  int
	effect string
}

func newEvidence() *evidence {
	return &evidence{
		failures: map[string]trigger.AttemptError{}, backlogs: map[string]backlog{}, waits: map[string]wording.WaitCode{}, openBreakers: map[string]bool{},
	}
}

func (e *evidence) setTriggers(subs []trigger.Subscription) {
	if e != nil {
		e.triggers = subs
	}
}

// triggerNamed returns nil if the tenant has no such trigger.
func (e *evidence) triggerNamed(name string) *trigger.Subscription {
	for i := range e.triggers {
		if e.triggers[i].Name() == name {
			return &e.triggers[i]
		}
	}
	return nil
}

func (e *evidence) addFailure(cause *EffectCause, row *trigger.Effect) {
	if e == nil || trigger.IsProblemEvent(row.Event.Kind) {
		return
	}
	// UpdatedAt also changes without a failure, as when a later run makes the row good.
	at := wording.LastError(row.Errors).At
	if steps := row.LatestRun().Steps; row.RunFailed() && len(steps) > 0 {
		at = steps[len(steps)-1].At
	}
	if at = cmp.Or(at, row.UpdatedAt); !at.Before(e.failures[cause.ID].At) {
		failure := trigger.AttemptError{At: at, Message: cause.Error, Said: cause.Said}
		if row.Members == trigger.MemberBlamed {
			failure.MemberMessage = wording.LastError(row.Errors).MemberMessage
		}
		e.failures[cause.ID] = failure
	}
}

func (e *evidence) addPending(rows []trigger.Effect) {
	if e == nil {
		return
	}
	for i := range rows {
		if row := &rows[i]; !trigger.IsProblemEvent(row.Event.Kind) {
			t := lateTrouble(row.TenantID, row, wording.Wait{}, "")
			have := e.backlogs[t.owner()]
			e.backlogs[t.owner()] = backlog{count: have.count + 1, effect: max(have.effect, row.ID)}
		}
	}
}

func (e *evidence) addWait(row *trigger.Effect, code wording.WaitCode) {
	if e != nil {
		e.waits[row.ID] = code
	}
}

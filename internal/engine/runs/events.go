package runs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ActorID is the id of the actor of events about rows and bots.
const ActorID = "effects"

// reportErrorMax is the longest error that is reported, in bytes.
const reportErrorMax = 1000

// parkedEventID is the id of the event that reports that a row waits for a person. State, row
// and claim id are enough: a row that is retried gets a new claim id. A poison
// row has none before it is replayed.
func parkedEventID(row *trigger.Effect) string {
	return trigger.ReportPrefix(parkedKind(row.State)) + row.ID + ":" + row.ClaimID
}

func parkedKind(s trigger.State) tracker.Kind {
	switch s {
	case trigger.StateReconcile:
		return trigger.KindEffectReconcile
	case trigger.StateHeld:
		return trigger.KindEffectHeld
	}
	return trigger.KindEffectFailed
}

// runEvents returns the events that report changes of a row's run. They contain nothing that may
// change afterwards, since an event may be appended again after a crash (E2, once in the log).
func runEvents(row *trigger.Effect) (events []trigger.Event) {
	for _, step := range row.News() {
		kind := step.State.Event()
		if kind == "" {
			continue
		}
		report := reportOf(row)
		report.Generation = step.Generation
		report.RunID = step.RunID
		report.URL = step.URL
		h := row.Hear(&trigger.Report{State: step.State}, &trigger.BotSpec{}, step.At)
		report.State = h.To
		report.Reason = h.Reason
		if h.To == trigger.StateFailed {
			report.Error = step.Text
		} else {
			report.Text = step.Text
		}
		if e, ok := rowEvent(row, kind, fmt.Sprintf("%s%s:%d", trigger.ReportPrefix(kind), row.ID, step.N), step.At, report); ok {
			events = append(events, e)
		}
	}
	return events
}

// parkedEvent returns the event that reports a row which waits for a person. It returns false for poison rows
// of such events, and of events that can't be decoded: those could cause each other for ever.
func parkedEvent(row *trigger.Effect) (e trigger.Event, ok bool) {
	if !row.Reported() || row.Job() == trigger.JobEvent && (row.Event.Kind == "" || trigger.IsEffectEvent(row.Event.Kind)) {
		return trigger.Event{}, false
	}
	report := reportOf(row)
	report.State = row.State
	report.Reason = row.Reason
	report.Attempts = row.Attempts
	report.Generation = row.Generation
	if n := len(row.Errors); n > 0 {
		report.Error = tracker.Clip(row.Errors[n-1].Message, reportErrorMax)
	}
	return rowEvent(row, parkedKind(row.State), parkedEventID(row), row.UpdatedAt, report)
}

// reportOf returns a report with what never changes of a row.
func reportOf(row *trigger.Effect) trigger.EffectReport {
	report := trigger.EffectReport{
		Effect: row.ID, Kind: cmp.Or(row.Kind, trigger.KindLaunch), EventSeq: row.EventSeq,
		Subscription: row.SubscriptionID, Bot: row.BotID, Projection: row.ProjectionID,
	}
	if row.Job().ForHook() {
		report.Hook = row.HookID
	}
	return report
}

// rowEvent returns an event about a row. Its card is the one that the row's event left, both before
// and after, if any. Its cause continues the row's, so that loops are found.
func rowEvent(row *trigger.Effect, kind tracker.Kind, eid string, at time.Time, report trigger.EffectReport) (e trigger.Event, ok bool) {
	payload, err := json.Marshal(report)
	if err != nil {
		return trigger.Event{}, false // it holds nothing but texts and numbers
	}
	cause := row.Event.Cause
	by := row.SubscriptionID + row.ProjectionID
	if row.Job().ForHook() {
		by = row.HookID
		if _, subscriptionID, ok := strings.Cut(row.LaunchID, "|"); ok {
			by = subscriptionID // or a launch for this event would have a progress row that fails, and so on
		}
	}
	if by != "" {
		cause = cause.Then(by, row.CardID)
	}
	e = trigger.Event{
		TenantID: row.TenantID, Source: trigger.SourceCustom, Payload: string(payload),
		BoardEvent: tracker.BoardEvent{
			EID: eid, Kind: kind, At: at, Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: ActorID},
			BoardID: row.Event.BoardID, CardID: row.CardID, Card: row.Event.Card, CardRev: row.CardRev,
			Before: row.Event.After, After: row.Event.After, Bulk: row.Event.Bulk, Cause: cause, TraceParent: row.Event.TraceParent,
		},
	}
	rows.InheritOccurrence(&e.BoardEvent, row)
	if kind != trigger.KindEffectHeld { // the notification of a hold must not be held in turn
		rows.InheritAccount(&e.BoardEvent, row)
	}
	return e, true
}

package web

import (
	"cmp"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// troubleSections has the manual's section for each kind of problem.
var troubleSections = map[ops.TroubleKind]string{
	ops.TroubleNoMajority:         "docs/troubleshooting.md#the-database-has-no-majority",
	ops.TroubleNoReplica:          "docs/ops/deploy.md#health-checks-and-shutdown",
	ops.TroubleSecret:             "docs/ops/security.md#the-seal-key",
	ops.TroubleLog:                "docs/troubleshooting.md#events-are-not-matched",
	ops.TroubleOverdue:            "docs/troubleshooting.md#timers-or-schedules-are-late",
	ops.TroubleUnlogged:           "docs/troubleshooting.md#events-are-not-matched",
	ops.TroubleFailed:             "docs/troubleshooting.md#failed-launches",
	ops.TroubleReconcile:          "docs/troubleshooting.md#unconfirmed-launches",
	ops.TroubleNeedsInput:         "docs/bots.md#questions-and-answers",
	ops.TroubleHook:               "docs/trackers.md#when-the-tracker-fails",
	ops.TroubleWebhook:            "docs/events.md#rejected-requests",
	ops.TroubleBoardChanges:       "docs/reference/board-changes.md#rejected-snapshots",
	ops.TroubleCardChanges:        "docs/reference/card-changes.md#stuck-changes",
	ops.TroubleOutbox:             "docs/event-outbox.md#rejected-documents",
	ops.TroubleOutboxIndex:        "docs/event-outbox.md#dropped-indexes",
	ops.TroublePayload:            "docs/reference/connections.md#omitted-payloads",
	ops.TroubleReference:          "docs/ops/monitoring.md#problems",
	ops.TroubleRepository:         "docs/trackers.md#a-rule-for-a-repository-that-is-not-connected",
	ops.TroubleReadOnly:           "docs/trackers.md#a-token-that-cant-write",
	ops.TroubleUnconnected:        "docs/trackers.md#cards-without-a-connection",
	ops.TroubleLabel:              "docs/trackers.md#renamed-labels-and-deleted-issues",
	ops.TroubleSubscriptionFails:  "docs/reference/expressions.md#evaluation-errors",
	ops.TroubleSubscriptionPaused: "docs/launch-control.md#storm-guard",
	ops.TroubleAnswered:           "docs/reference/closing.md#answers-to-a-warning",
	ops.TroubleUnwarned:           "docs/reference/closing.md#the-warning",
	ops.TroubleBlockerCycle:       "docs/launch-control.md#wait-for-blockers",
	ops.TroubleRunLimit:           "docs/members.md#usage",
	ops.TroubleBudget:             "docs/agents.md#limit-spending-with-a-daily-budget",
	ops.TroubleRedBase:            "docs/pull-requests.md#when-the-base-branch-fails-the-tests",
	ops.TroubleStranded:           "docs/troubleshooting.md#stranded-work",
	ops.TroubleHeld:               "docs/troubleshooting.md#held-launches",
	ops.TroubleBusy:               "docs/http-bots.md#busy-bots",
	ops.TroubleRetrying:           "docs/http-bots.md#responses-and-retries",
	ops.TroubleWaiting:            "docs/troubleshooting.md#a-bot-did-not-start",
	ops.TroublePaused:             "docs/troubleshooting.md#pause-launches",
}

// reasonSections has the reasons of failed and held launches that have their own section.
var reasonSections = map[trigger.Reason]string{
	trigger.ReasonPoison:       "docs/troubleshooting.md#poison-events",
	trigger.ReasonStorm:        "docs/launch-control.md#storm-guard",
	trigger.ReasonPaused:       "docs/triggers.md#pause-disable-or-delete",
	trigger.ReasonCardLimit:    "docs/launch-control.md#limits",
	trigger.ReasonRounds:       "docs/launch-control.md#rounds",
	trigger.ReasonOutsider:     "docs/outsiders.md#approve-an-outsiders-text",
	trigger.ReasonOutsiderEdit: "docs/outsiders.md#approve-an-outsiders-text",
}

// stateTroubles has the problem of the launches that wait for a person in each state.
var stateTroubles = map[trigger.State]ops.TroubleKind{
	trigger.StateFailed:    ops.TroubleFailed,
	trigger.StateReconcile: ops.TroubleReconcile,
	trigger.StateHeld:      ops.TroubleHeld,
	trigger.StateRunning:   ops.TroubleNeedsInput,
}

// itemSections has the kinds of the inbox's items that their launch's state does not explain.
var itemSections = map[ops.InboxKind]string{
	ops.InboxReview:   "docs/boards.md#needs-attention",
	ops.InboxStranded: "docs/troubleshooting.md#stranded-work",
	ops.InboxAbsent:   "docs/agents.md#restart-or-lose-a-runner",
	ops.InboxDeferred: "docs/agents.md#usage-limits-and-outages",
}

// troubleSection returns the manual's section for a problem.
func troubleSection(t ops.Trouble) string {
	if t.Unprotected {
		return troubleSections[ops.TroubleLabel]
	}
	if t.Socket {
		return "docs/events.md#socket-mode"
	}
	return cmp.Or(reasonSections[t.Reason], troubleSections[t.Kind])
}

// launchSection returns the manual's section for launches that wait for a person.
func launchSection(state trigger.State, reason trigger.Reason) string {
	return troubleSection(ops.Trouble{Kind: stateTroubles[state], Reason: reason})
}

// Section returns the manual's section for the cause.
func (c waitCause) Section() string { return launchSection(c.State, c.Reason) }

// Section returns the manual's section for the item.
func (i inboxItem) Section() string {
	return cmp.Or(itemSections[i.Kind], launchSection(i.State, i.Reason))
}

// Section returns the manual's section for the launches.
func (l lateLaunches) Section() string {
	if l.Deferred != nil {
		return itemSections[ops.InboxDeferred]
	}
	return troubleSection(l.Trouble)
}

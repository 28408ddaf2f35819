package web

import (
	"cmp"
	"strings"

	"github.com/triggerd/triggerd/internal/model/problemkind"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// reasonSections has the reasons of failed and held launches that have their own section.
var reasonSections = map[trigger.Reason]string{
	trigger.ReasonPoison:       "docs/troubleshooting.md#poison-events",
	trigger.ReasonStorm:        "docs/reference/launch-control.md#storm-guard",
	trigger.ReasonPaused:       "docs/triggers.md#pause-disable-or-delete-a-trigger",
	trigger.ReasonCardLimit:    "docs/reference/launch-control.md#limit-concurrent-runs-and-launches-or-require-approval",
	trigger.ReasonRounds:       "docs/reference/launch-control.md#rounds",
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
	ops.InboxReview:   "docs/reference/boards.md#needs-attention",
	ops.InboxStranded: "docs/reference/runners.md#stranded-work",
	ops.InboxAbsent:   "docs/agents.md#restart-or-lose-a-runner",
	ops.InboxDeferred: "docs/agents.md#usage-limits-and-outages",
}

// troubleSection returns the manual's section for a problem.
func troubleSection(t ops.Trouble) string {
	if t.Unprotected {
		return problemkind.Of(string(ops.TroubleLabel)).Section
	}
	if t.Socket {
		return "docs/reference/custom-events.md#socket-mode"
	}
	return cmp.Or(reasonSections[t.Reason], problemkind.Of(string(t.Kind)).Section)
}

// connectionHeading is the title of a connection's problem in the inbox.
func connectionHeading(t ops.Trouble) string {
	return strings.ReplaceAll(wording.Capital(t.Title()), "'", "’")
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

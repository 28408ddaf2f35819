package policies

import (
	"fmt"
	"strings"
	"time"
)

// staleRules says how a drill's policy warns and closes.
type staleRules string

const (
	twoTimers     staleRules = "two timers"
	sweepAndTimer staleRules = "a sweep and a timer"
	twoSweeps     staleRules = "two sweeps"
)

// The comments of the policy.
const (
	warningText    = "Reply to keep this open."
	unresolvedText = "Closed without a resolution."
)

const archiveColumn = "      - {id: archive, name: Archive, terminal: true}\n"

const drillPolicy = `
triggers:
  - name: stale
    on: {board: team$WARN_SCHEDULE}
    if: {labels_none: [stale, pinned]}
    idle: $WARN_AFTER
    outsiders: allow
    do: {add_labels: [stale], comment: ` + warningText + `}
  - name: stale-clear
    on: {board: team, kinds: [card.activity]}
    if: {labels_all: [stale]}
    outsiders: allow
    do: {remove_labels: [stale]}
  - name: stale-close
    on: {board: team$CLOSE_SCHEDULE}
    if: {labels_all: [stale], labels_none: [pinned]}
    idle: $CLOSE_AFTER
    outsiders: allow
    do: {move: dropped}
  - name: unresolved
    on: {board: team, to: done}
    if: {labels_none: [confirmed]}
    outsiders: allow
    do: {add_labels: [needs-type], comment: ` + unresolvedText + `}
  - name: replied
    on: {board: team, kinds: [card.commented]}
    if: {labels_any: [needs info, waiting]}
    when: actor.kind == "human" && actor.login == card.author
    outsiders: allow
    do: {add_labels: [attention], remove_labels: [needs info, waiting]}
  - name: approved
    on: {board: team}
    if: {labels_all: [approved]}
    outsiders: allow
    do: {move: ready}
`

const archiveRule = "  - {name: archive-%[1]s, on: {board: team, to: %[1]s}, for: %[2]s, outsiders: allow, do: {move: archive}}\n"

// drillTimes are the durations that differ between virtual and real time.
type drillTimes struct {
	// age is how old the issues are at their import.
	age time.Duration
	// warn and quiet are the waits before and after the warning.
	warn, quiet time.Duration
	// recovery is enough for triggerd to catch up after an outage, and to warn and close an issue.
	recovery time.Duration
	// crossing is the longest time from triggerd's last look at an issue to its write.
	crossing time.Duration
}

var virtualTimes = drillTimes{age: 4 * time.Minute, warn: warnAfter, quiet: closeAfter, recovery: 14 * time.Minute, crossing: 5 * time.Second}

// closingIdle is the closing rule's idle. A sweep counts from the last activity, not from the warning.
func (d drill) closingIdle(times drillTimes) time.Duration {
	if d.rules == twoSweeps {
		return times.warn + 2*times.quiet
	}
	return times.quiet
}

func (d drill) policyFile(times drillTimes) string {
	schedule := map[bool]string{true: `, schedule: "* * * * *"`}
	file := strings.NewReplacer(
		"$WARN_SCHEDULE", schedule[d.rules != twoTimers], "$WARN_AFTER", times.warn.String(),
		"$CLOSE_SCHEDULE", schedule[d.rules == twoSweeps], "$CLOSE_AFTER", d.closingIdle(times).String(),
	).Replace(drillPolicy)
	if d.archives {
		file += fmt.Sprintf(archiveRule, "done", times.quiet) + fmt.Sprintf(archiveRule, "dropped", times.quiet)
	}
	return file
}

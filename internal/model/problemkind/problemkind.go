// Package problemkind has the table of the kinds of problems. The CLI, the web UI, the alerts and the metrics read it.
package problemkind

import (
	"cmp"
	"slices"
)

// Kind describes one ops.TroubleKind.
type Kind struct {
	Code string
	// Severities are those that it can have, the default first.
	Severities []string
	// Title says what is wrong, and Member says it to a customer. ops.Trouble.fill has their placeholders.
	// Counts is the noun of the placeholder {count}.
	Title, Member, Counts string
	// Commands show or fix the problem. The function advise of `triggerd status` has their placeholders.
	Commands []string
	// Section is its section of the manual.
	Section string
	// NoAlert is set if an alert could only arrive after the problem's end. AlertPerCause gives each cause its own alert.
	NoAlert, AlertPerCause bool
	// Polled is set if the problem can end without a write that package suspects sees. Its tenant is checked in each round.
	Polled bool
}

// Rank returns a kind's place in Table, or -1 for a kind of a later release.
func Rank(code string) int {
	return slices.IndexFunc(Table, func(k Kind) bool { return k.Code == code })
}

// Of returns a kind's row. A kind of a later release is a warning, whose title is its code.
func Of(code string) Kind {
	if i := Rank(code); i >= 0 {
		return Table[i]
	}
	return Kind{Code: code, Severities: warning, Title: cmp.Or(code, "problem")}
}

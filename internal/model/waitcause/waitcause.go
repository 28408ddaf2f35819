// Package waitcause lists each cause for which an unfinished launch isn't sent.
// The engine and all views use it. It does no I/O.
package waitcause

import (
	"cmp"
	"slices"
)

// Code identifies a cause. For a held or waiting row, it is the row's trigger.Reason.
type Code string

// State is the trigger.State of the rows that have a cause.
type State string

// The states in which a row can wait.
const (
	Pending State = "pending"
	Waiting State = "waiting"
	Held    State = "held"
	Running State = "running"
)

// Ender says who or what ends a wait, in the manual's words.
type Ender string

// The enders.
const (
	// ByQueue waits end as earlier launches proceed. Only their backlogs have an expected end.
	ByQueue Ender = "The queue"
	ByClock Ender = "Time"
	// ByApproval waits ask a person whether the bot may start. An event reports them.
	ByApproval Ender = "An approval"
	ByPerson   Ender = "A person"
	ByRunner   Ender = "A runner"
	ByCard     Ender = "A change of a card"
	ByTracker  Ender = "The tracker"
)

// Severity says how the health check reports a bot's pending launches. Pauses and other states have their own troubles.
type Severity int

const (
	// Expected waits are listed after a minute, and raise no alert.
	Expected Severity = iota
	// Problem waits are listed after a minute, and raise an alert.
	Problem
	// Urgent waits are listed at once, and raise an alert.
	Urgent
)

// Badge selects the wording.Status of a cause whose state doesn't determine it.
type Badge int

// The badges.
const (
	BadgeOfState Badge = iota
	BadgeHeld
	BadgeApproval
	BadgeDeferred
)

// Place is the page of the web UI on which a person can do what a cause's texts advise.
type Place int

// The places. AtLaunch also stands for none.
const (
	AtLaunch Place = iota
	AtOverview
	AtBot
	AtBotSettings
	AtTrigger
	AtCard
	AtEarlierLaunch
	AtConnections
)

// Cause is a row of the table. Package wording fills in the placeholders of its texts.
type Cause struct {
	Code     Code
	State    State
	EndedBy  Ender
	Severity Severity
	// LeavesLine is set if later launches of a trigger with `order` don't wait for the launch.
	LeavesLine bool
	// Stored is set if only a check after the claim finds the cause. The settle then stores it on the pending row.
	Stored bool

	Badge  Badge
	Remedy Place
	// Answer is the code that explain returns. The default is "waits".
	Answer string
	// Text is a clause that follows the badge. More has whole sentences with details and the next step.
	Text, More string
	// PlainText and PlainMore replace texts that name a field or an id, in the web UI and on trackers.
	PlainText, PlainMore string
	// PublicText replaces a Text whose placeholders a tracker doesn't get.
	PublicText string
	// Tile follows the badge on the board. The default is the bot's name and Text.
	Tile string
	// Bot follows the bot's name in a message: "needs approval to start".
	Bot string
	// Manual is the description in docs/reference/waits.md.
	Manual string
}

var (
	unknown Cause
	byCode  = index()
)

func index() map[Code]*Cause {
	causes := make(map[Code]*Cause, len(table))
	for i := range table {
		causes[table[i].Code] = &table[i]
	}
	return causes
}

// All returns the table.
func All() []Cause { return slices.Clone(table) }

// Of returns the cause of a code or a reason, or an empty cause if there is none. The caller must not change it.
func Of[C ~string](code C) *Cause { return cmp.Or(byCode[Code(code)], &unknown) }

// OutOfLine returns the codes of the causes with LeavesLine.
func OutOfLine[C ~string]() (codes []C) {
	for i := range table {
		if table[i].LeavesLine {
			codes = append(codes, C(table[i].Code))
		}
	}
	return codes
}

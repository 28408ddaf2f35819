// Package ruletype names the types of triggers, and says what each type allows. It works on plain values, so that
// package trigger can import it. Other packages get a type from trigger.SubscriptionSpec.Type.
package ruletype

import "slices"

// Type says what makes a trigger fire. It is derived from the trigger's fields, and never stored.
type Type string

// The types of triggers.
const (
	// Event triggers fire for each event of their kinds, or for each move from or to their column.
	Event Type = "event"
	// Command triggers fire for each comment with their command.
	Command Type = "command"
	// State triggers fire when their conditions become true.
	State Type = "state"
	// Timer triggers fire when their conditions have held for a time.
	Timer Type = "timer"
	// Idle triggers are like Timer triggers, but activity on the card postpones them.
	Idle Type = "idle"
	// Schedule triggers fire once at each scheduled time, without a card.
	Schedule Type = "schedule"
	// Sweep triggers fire for each matching card at each scheduled time.
	Sweep Type = "sweep"
	// Digest triggers fire once at each scheduled time, with a list of the matching cards.
	Digest Type = "digest"
	// Feed triggers fire for each change of a keyed card.
	Feed Type = "feed"
)

// Given says which of the fields that decide the type are set.
type Given struct {
	Kinds, From, To, Command, Schedule, Board bool
	For, Idle, Digest, Feed                   bool
}

// Of returns the type of a trigger. An invalid trigger has a type too, and validation rejects the fields that
// conflict with that type.
func Of(g Given) Type {
	switch {
	case g.Feed:
		return Feed
	case g.Schedule && !g.Board:
		return Schedule
	case g.Schedule && g.Digest:
		return Digest
	case g.Schedule:
		return Sweep
	case g.Idle:
		return Idle
	case g.For:
		return Timer
	case g.Command:
		return Command
	case g.Kinds, g.From, g.To:
		return Event
	}
	return State
}

// Scheduled reports whether a cron schedule fires the trigger.
func (t Type) Scheduled() bool { return t == Schedule || t.SelectsCards() }

// SelectsCards reports whether the trigger tests all cards of its board at each scheduled time.
func (t Type) SelectsCards() bool { return t == Sweep || t == Digest }

// Timed reports whether the trigger gives each matching card a timer.
func (t Type) Timed() bool { return t == Timer || t == Idle }

// OnEdge reports whether only an event that makes the conditions true counts. The `when` of such a trigger reads
// only the card.
func (t Type) OnEdge() bool { return t == State || t.Timed() }

// ToIsState reports whether on.to is the column that the card is in, instead of the column that the card enters.
func (t Type) ToIsState() bool { return t.Timed() || t.SelectsCards() }

// HasCard reports whether a launch can have a card. For an Event trigger, that also depends on the event.
func (t Type) HasCard() bool { return t != Schedule && t != Digest }

// Option is a setting that only some types allow.
type Option int

// The options.
const (
	Conditions      Option = iota // if and when
	IdleTime                      // idle
	Missed                        // missed
	Overlap                       // overlap
	Rounds                        // rounds
	WaitForBlockers               // wait_for_blockers
	TriggerOrder                  // order: trigger
	Promote                       // mode: promote
	NewIssue                      // create.issue, which could loop if a card fired the trigger
)

var allowedFor = [...][]Type{
	Conditions:      {Event, Command, State, Timer, Idle, Sweep, Digest},
	IdleTime:        {Idle, Sweep, Digest},
	Missed:          {Schedule, Sweep, Digest},
	Overlap:         {Schedule, Sweep, Digest},
	Rounds:          {Event, Command, State, Timer, Idle},
	WaitForBlockers: {Event, Command, State, Timer, Idle},
	TriggerOrder:    {Event, Command, State, Timer, Schedule, Sweep, Digest},
	Promote:         {Event, Command, State, Timer, Idle, Sweep},
	NewIssue:        {Schedule},
}

// Allows reports whether a trigger of the type may have an option. Validation and the editor both ask it.
func (t Type) Allows(o Option) bool { return slices.Contains(allowedFor[o], t) }

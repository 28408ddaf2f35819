package editplan

import (
	"cmp"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Notes returns a clause for each part of a change that the tracker won't show. moves has the plan of the change's
// move, or each possible plan if the state is unknown.
func (n Connection) Notes(c *Change, moves []MovePlan) (notes []string) {
	for _, part := range c.Parts {
		if why := cmp.Or(c.WhyNeverWritten(part), n.WhyNotWritten(part)); why != "" {
			notes = append(notes, Note(part, why))
		} else if part == Move && slices.ContainsFunc(moves, MovePlan.IsHidden) {
			notes = append(notes, moveNote(c, moves))
		}
	}
	return notes
}

// Note says that a part of a change stays on the board.
func Note(part Part, why string) string { return string(part) + " is only on the board: " + why }

// IsHidden reports whether the issue doesn't show the column after the move.
func (p MovePlan) IsHidden() bool { return p.WhyNotShown != "" }

// IsWritten reports whether the move changes the issue.
func (p MovePlan) IsWritten() bool { return len(p.Writes) > 0 }

// moveNote words plans of which at least one is hidden. It states as a fact only what holds for all of them.
func moveNote(c *Change, moves []MovePlan) string {
	hidden := slices.DeleteFunc(slices.Clone(moves), func(p MovePlan) bool { return !p.IsHidden() })
	telling := hidden[max(0, slices.IndexFunc(hidden, MovePlan.IsWritten))]
	certain := !slices.ContainsFunc(moves, func(p MovePlan) bool { return !p.IsHidden() || p.verb() != telling.verb() })
	rest := " the " + c.Pull.Noun() + ", but the tracker can't show the column: " + telling.WhyNotShown
	switch {
	case telling.IsWritten() && certain:
		return "the move " + telling.verb() + "s" + rest
	case telling.IsWritten() && len(hidden) == len(moves):
		return "the move may " + telling.verb() + rest
	case certain:
		return Note(Move, telling.WhyNotShown)
	}
	return "the column may be only on the board: " + telling.WhyNotShown
}

// verb says what the move does to the issue; "" if nothing.
func (p MovePlan) verb() string {
	switch {
	case p.Closes:
		return "close"
	case p.Reopens:
		return "reopen"
	case p.IsWritten():
		return "change"
	}
	return ""
}

// Disables reports whether a hook's settings keep a part of a change on the board that other settings would write.
func Disables(hook *trigger.Hook, c *Change) bool {
	return slices.ContainsFunc(c.Parts, func(part Part) bool {
		return c.WhyNeverWritten(part) == "" && Connection{Hook: hook}.WhyNotWritten(part) != ""
	})
}

package words

import (
	"strings"

	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// operandShownMax limits the words for a part of `when`, which may have hundreds of patterns.
const operandShownMax = 300

// Needed is Condition for a condition of a verdict. If `when` is false, Needed names only the phrase that failed.
func (r *Rule) Needed(c *match.Condition) string {
	if said, ok := r.operand(c, false); ok {
		return said
	}
	return r.Condition(c.Name)
}

// Lacked says why a condition of a verdict did not hold: "no changed file matches docs/**".
func (r *Rule) Lacked(c *match.Condition) string {
	said, ok := r.operand(c, true)
	if !ok {
		return c.Short
	}
	return said
}

// operand returns the words for the false part of `when`, or for its negation. ok is false if the condition names no
// such part, or if the reader may not see it.
func (r *Rule) operand(c *match.Condition, negated bool) (said string, ok bool) {
	if c.Operand == "" {
		return "", false
	}
	part := phrasebook.ReadOperand(r.spec.When, c.Operand, phrasebook.ScopeOf(r.spec))
	if len(part.Terms) != 1 || part.Code != "" {
		source := tracker.Clip(strings.Join(strings.Fields(c.Operand), " "), operandShownMax)
		if negated {
			return source + " is false", r.names.Private
		}
		return source + " is true", r.names.Private
	}
	t := part.Terms[0]
	t.Not = t.Not != negated
	return tracker.Clip(r.term(t, t.Phrase().Clause).String(), operandShownMax), r.names.Private || len(t.Values) == 0
}

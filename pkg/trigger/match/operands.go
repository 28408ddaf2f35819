package match

import (
	"cel.dev/cel-go/cel"

	"github.com/triggerd/triggerd/internal/text/exprsource"
)

// operand is one of the conditions that a `when` joins with &&.
type operand struct {
	source string
	*expression
}

// compileOperands returns nil if the expression has only one operand, or one that is not valid alone.
func compileOperands(env func() (*cel.Env, error), source string, restricted bool) (operands []operand) {
	parts := exprsource.Of(source).Conjuncts()
	if len(parts) == 1 {
		return nil
	}
	for _, part := range parts {
		x, err := compileExpression(env, part.String(), whenMaxBytes)
		if err != nil {
			return nil
		}
		x.seesCR = mentionsCR(source)
		x.restricted = restricted
		operands = append(operands, operand{part.String(), x})
	}
	return operands
}

// falseOperand returns the part of `when` that makes it false. whenHolds has prepared the facts.
func (m *Matcher) falseOperand(f *Facts) string {
	for _, o := range m.when.operands() {
		if held, err := o.holds(f, &f.after); err == nil && !held {
			return o.source
		}
	}
	return m.sub.When
}

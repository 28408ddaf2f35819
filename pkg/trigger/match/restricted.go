package match

import (
	"errors"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/interpreter"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The expressions of a members' trigger or bot have a smaller budget. They pay for their work with or without
// loops, and for each long text that they read.
const (
	restrictedWorkMax       = workMax / 100
	restrictedIterationsMax = whenIterationsMax / 100
	// callWorkMin is the least work of a call.
	callWorkMin = 200
	// copyWork is the work for each byte of a text that is read or copied, and for each step of a regular expression.
	copyWork = 4
)

var errTooMuchWork = errors.New("the expression does too much work on this card: use fewer loops, or read long texts less often")

// restrictedProgram compiles a valid expression with the smaller budget. limit and usual are its ordinary cost limit and charges.
func restrictedProgram(e *cel.Env, source string, limit uint64, usual cost.ActualCostEstimator) (_ cel.Program, err error) {
	if strings.Contains(source, "matches") {
		if e, err = e.Extend(guardMatching); err != nil {
			return nil, err
		}
	}
	checked, issues := e.Compile(source)
	if err := issues.Err(); err != nil {
		return nil, err
	}
	charges := workCost{usual: usual, perUnit: restrictedWorkMax / limit, work: restrictedWork}
	return e.Program(checked, cel.EvalOptions(cel.OptOptimize), cel.CostLimit(limit), cel.CostTracking(charges), cel.InterruptCheckFrequency(restrictedIterationsMax))
}

// restrictedWork is callWork for the smaller budget.
func restrictedWork(function string, args []ref.Val, result ref.Val) uint64 {
	work := callWork(function, args, result)
	switch {
	case function == "size": // it counts characters
		work *= rewriteWork
	case function == "fold", slices.Contains(linearFunctions, function):
		work *= copyWork
	case function == matchedText:
		work = matchingWork(args[0], args[1])
	}
	return max(work, callWorkMin)
}

// matchedText is the function through which the text of `matches` passes. No expression can name it.
const matchedText = "@text"

// guardMatching makes `matches` check its work first. CEL charges a call only after it has returned, and one call can
// exceed the smaller budget many times.
func guardMatching(e *cel.Env) (*cel.Env, error) {
	check := func(text, instructions ref.Val) ref.Val {
		if matchingWork(text, instructions) > restrictedWorkMax {
			return types.WrapErr(errTooMuchWork)
		}
		return text
	}
	overload := cel.Overload("matched_text", []*cel.Type{cel.StringType, cel.IntType}, cel.StringType, cel.BinaryBinding(check))
	e, err := cel.Function(matchedText, overload)(e)
	if err != nil {
		return nil, err
	}
	return cel.Macros(cel.ReceiverMacro("matches", 1, expandGuardedMatches), cel.GlobalMacro("matches", 2, expandGuardedMatches))(e)
}

// expandGuardedMatches is expandMatches with matchedText. A computed pattern counts as the largest one.
func expandGuardedMatches(factory cel.MacroExprFactory, target ast.Expr, args []ast.Expr) (ast.Expr, *cel.Error) {
	if target != nil {
		args = slices.Concat([]ast.Expr{target}, args)
	}
	text, pattern := args[0], args[1]
	instructions := patternSizeMax
	if pattern.Kind() == ast.LiteralKind {
		instructions, _ = types.RegexProgramSize(stringOf(pattern.AsLiteral())) // the first compilation has accepted it
	}
	guarded := factory.NewCall(matchedText, text, factory.NewLiteral(types.Int(instructions)))
	return expandMatches(factory, guarded, []ast.Expr{pattern})
}

func matchingWork(text, instructions ref.Val) uint64 {
	n, _ := instructions.(types.Int)
	return copyWork * uint64(len(stringOf(text))) * uint64(max(n, 0))
}

// textReads counts the long texts that one evaluation reads. Reading a field scans its text, but CEL charges one unit.
type textReads struct {
	restricted bool
	work       int
}

// charge returns the text, or ends the evaluation as CEL's own cost limit does.
func (r *textReads) charge(text string) string {
	if !r.restricted {
		return text
	}
	if r.work += copyWork * len(text); r.work > restrictedWorkMax {
		panic(interpreter.EvalCancelledError{Cause: interpreter.CostLimitExceeded, Message: errTooMuchWork.Error()})
	}
	return text
}

// isOverBudget reports whether an evaluation has ended at its limit of cost or of iterations.
func isOverBudget(err error) bool {
	return errors.As(err, new(interpreter.EvalCancelledError)) || errors.Is(err, errIterations) || errors.Is(err, errTooMuchWork)
}

// restrict gives the smaller budget to an expression that nobody uses yet. x may be nil.
func (x *expression) restrict() {
	if x != nil {
		x.restricted = true
	}
}

func (t template) restrict() {
	for _, part := range t {
		part.x.restrict()
	}
}

// restrictedFor returns a function that compiles a subscription's templates, and gives them its budget.
func restrictedFor(s *trigger.Subscription, compile func() (map[string]template, error)) func() (map[string]template, error) {
	if !s.ByMember {
		return compile
	}
	return func() (map[string]template, error) {
		templates, err := compile()
		for _, t := range templates {
			t.restrict()
		}
		return templates, err
	}
}

// restrictTexts restricts the expressions in a compiled JSON value.
func restrictTexts(value any) {
	switch value := value.(type) {
	case typedValue:
		value.x.restrict()
	case template:
		value.restrict()
	case []any:
		for _, item := range value {
			restrictTexts(item)
		}
	case map[string]any:
		for _, item := range value {
			restrictTexts(item)
		}
	}
}

// BudgetedBot is StoredBot with the budget of the bot's owner.
func BudgetedBot(bot *trigger.Bot) *Bot {
	b := StoredBot(&bot.BotSpec)
	if !bot.OfMembers() {
		return b
	}
	restrictTexts(b.body.value)
	for _, x := range b.url.expressions {
		x.text.restrict()
	}
	for _, x := range []*expression{b.answer.accepted, b.answer.runID, b.answer.runURL} {
		x.restrict()
	}
	return b
}

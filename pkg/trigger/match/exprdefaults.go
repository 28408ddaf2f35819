package match

import (
	"slices"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/text/exprtext"
)

// This file has the macros that give expressions about dates the meaning that their authors expect.

// dueOrdering makes <, <=, > and >= false for an empty due date, which would otherwise sort before all dates.
func dueOrdering() cel.EnvOption {
	var macros []cel.Macro
	for _, operator := range []string{operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals} {
		macros = append(macros, cel.GlobalMacro(operator, 2, func(factory cel.MacroExprFactory, _ ast.Expr, args []ast.Expr) (ast.Expr, *cel.Error) {
			if !slices.ContainsFunc(args, isDue) {
				return nil, nil
			}
			test := factory.NewCall(operator, args...)
			for _, operand := range args {
				if isDue(operand) {
					isSet := factory.NewCall(operators.NotEquals, factory.Copy(operand), factory.NewLiteral(types.String("")))
					test = factory.NewCall(operators.LogicalAnd, isSet, test)
				}
			}
			return test, nil
		}))
	}
	return cel.Macros(macros...)
}

// isDue reports whether an expression is the due date of any card: also of event.before, or of a digest's list.
func isDue(e ast.Expr) bool {
	return e.Kind() == ast.SelectKind && e.AsSelect().FieldName() == "due"
}

// envInZone returns the environment for a subscription's expression, or for a text that has some. In it, date and the
// methods of a time use the subscription's zone unless they name one.
func envInZone(env func() (*cel.Env, error), zoneName, source string) func() (*cel.Env, error) {
	if zoneName == "" || !exprtext.MayReadLocalTime(source) {
		return env
	}
	return sync.OnceValues(func() (*cel.Env, error) {
		e, err := env()
		zone, invalid := cron.Zone(zoneName) // Faults reports an invalid zone
		if err == nil && invalid == nil {
			return e.Extend(cel.Macros(zoneMacros(types.String(zone.String()))...))
		}
		return e, err
	})
}

func zoneMacros(zone types.String) []cel.Macro {
	macros := []cel.Macro{cel.GlobalMacro("date", 2, func(factory cel.MacroExprFactory, _ ast.Expr, args []ast.Expr) (ast.Expr, *cel.Error) {
		if standsForDate(args[0]) {
			return nil, nil
		}
		return factory.NewCall("date", args[0], args[1], factory.NewLiteral(zone)), nil
	})}
	for _, method := range exprtext.CalendarMethods {
		macros = append(macros, cel.ReceiverMacro(method, 0, func(factory cel.MacroExprFactory, target ast.Expr, _ []ast.Expr) (ast.Expr, *cel.Error) {
			if standsForDate(target) || isDuration(target) {
				return nil, nil
			}
			return factory.NewMemberCall(method, target, factory.NewLiteral(zone)), nil
		}))
	}
	return macros
}

// standsForDate reports whether a time is computed from a date. See exprtext.CompletesDate.
func standsForDate(e ast.Expr) (found bool) {
	ast.PreOrderVisit(e, ast.NewExprVisitor(func(part ast.Expr) {
		found = found || (part.Kind() == ast.LiteralKind && exprtext.CompletesDate(stringOf(part.AsLiteral())))
	}))
	return found
}

// isDuration reports whether a time or a duration is the latter, whose getHours takes no zone. A macro runs before the
// types are checked.
func isDuration(e ast.Expr) bool {
	call := e.AsCall()
	switch args := call.Args(); call.FunctionName() {
	case "duration":
		return true
	case operators.Add:
		return isDuration(args[0]) && isDuration(args[1])
	case operators.Subtract:
		return isDuration(args[0]) == isDuration(args[1])
	case operators.Conditional:
		return isDuration(args[1])
	case operators.Negate:
		return isDuration(args[0])
	}
	return false
}

package match

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/interpreter"
)

// tracedProgram is a program that records the value of each node. That is too slow for ordinary evaluations.
type tracedProgram struct {
	cel.Program
	env   *cel.Env
	calls []ast.NavigableExpr
}

func newTracedProgram(env *cel.Env, source string, opts []cel.ProgramOption) (*tracedProgram, error) {
	checked, issues := env.Compile(source)
	if err := issues.Err(); err != nil {
		return nil, err
	}
	program, err := env.Program(checked, append(slices.Clone(opts), cel.EvalOptions(cel.OptTrackState))...)
	return &tracedProgram{program, env, ast.MatchDescendants(ast.NavigateAST(checked.NativeRep()), ast.KindMatcher(ast.CallKind))}, err
}

// withOperandTypes adds the operator and the types to an error about the types of operands, which only event data
// can cause. It names no value, because errors are logged. For other errors, it is plainError.
func (x *expression) withOperandTypes(original error, vars any) error {
	failure := x.plainError(original)
	var ofEvaluation *types.Err // a limit of cost or time is none
	if !errors.As(original, &ofEvaluation) {
		return failure
	}
	if x.restricted { // the traced program has the larger budget
		return failure
	}
	traced, err := x.traced()
	if err != nil {
		return failure
	}
	_, details, err := x.run(traced.Program, vars)
	origin, ok := errors.AsType[*types.Err](err)
	if !ok || details == nil {
		return failure
	}
	i := slices.IndexFunc(traced.calls, func(call ast.NavigableExpr) bool { return call.ID() == origin.NodeID() })
	if i < 0 {
		return failure
	}
	function := traced.calls[i].AsCall().FunctionName()
	values := operandValues(traced.calls[i], details.State())
	if values == nil || traced.hasOverload(function, values) {
		return failure
	}
	var names []string
	for _, value := range values {
		names = append(names, strings.TrimSuffix(value.Type().TypeName(), "_type")) // null_type
	}
	operator, _ := operators.FindReverse(function)
	advice := ""
	hasNumber := slices.Contains(names, "int") || slices.Contains(names, "double")
	if operator != "" && hasNumber && slices.Contains(names, "string") {
		advice = ". If the string is a number, convert it with double()"
	}
	return fmt.Errorf("no such overload: '%s' can't be applied to %s%s", cmp.Or(operator, function), strings.Join(names, " and "), advice)
}

// hasOverload reports whether a function is declared for the types of the values.
func (p *tracedProgram) hasOverload(function string, values []ref.Val) bool {
	for _, overload := range p.env.Functions()[function].OverloadDecls() {
		if slices.EqualFunc(overload.ArgTypes(), values, (*types.Type).IsAssignableRuntimeType) {
			return true
		}
	}
	return false
}

// operandValues returns a failed call's operands, or nil if they are unknown.
func operandValues(e ast.Expr, state interpreter.EvalState) (values []ref.Val) {
	if result, ok := state.Value(e.ID()); !ok || !types.IsError(result) { // a later iteration of a loop has replaced the values
		return nil
	}
	call := e.AsCall()
	operands := call.Args()
	if call.IsMemberFunction() {
		operands = append([]ast.Expr{call.Target()}, operands...)
	}
	for _, operand := range operands {
		value, ok := state.Value(operand.ID())
		if !ok || types.IsError(value) {
			return nil
		}
		values = append(values, value)
	}
	return values
}

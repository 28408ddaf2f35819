package match

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/interpreter"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Limits of an expression. They count steps, not time, so that they are the same on
// every machine (docs/reference/triggers-yaml.md).
const (
	// whenMaxBytes is the maximum length of a `when`.
	whenMaxBytes = 4096
	// whenDepthMax is the maximum depth of an expression, whenNodesMax the maximum
	// number of its nodes after macros are expanded.
	whenDepthMax = 40
	whenNodesMax = 2000
	// whenLoopsMax is the maximum depth of loops (exists, all, map, filter).
	whenLoopsMax = 2
	// whenCostMax is the maximum cost of an evaluation, in CEL's units. It limits the
	// estimate for the largest card when the subscription is saved, and the count
	// during the evaluation.
	whenCostMax = 20_000
	// whenIterationsMax limits the iterations of all loops of an evaluation. Some cost nothing, as in filter(x, false).
	whenIterationsMax = 20_000_000
	// WhenErrorMax is the maximum length of an error message.
	WhenErrorMax = 300
)

// expression is a compiled CEL expression. Safe for concurrent use.
type expression struct {
	program cel.Program
	out     *types.Type
	// traced compiles the expression again, to explain a failed evaluation.
	traced func() (*tracedProgram, error)
	// restrictedProgram replaces program if restricted is set.
	restrictedProgram func() (cel.Program, error)
	restricted        bool
	// operands compiles the parts of a `when`, to explain why it is false.
	operands func() []operand
	// loops is set if the expression has loops, so that it may need an interrupt.
	loops bool
	// constant is set if the expression does not use the card or the event. card is set if
	// it uses the card, after the event or before it.
	constant, card bool
	// labels is set if the expression reads labels, and column if it reads the card's column.
	labels, column bool
	// columnTexts are the strings that the expression tests that column against.
	columnTexts []string
	// labelTexts are the strings that the expression tests the card's labels against.
	labelTexts []string
	// body is set if the expression reads card.body.
	body bool
	// pull is set if the expression reads a field of a pull request, and files if that field is the changed paths.
	pull, files bool
	// finished is set if the expression reads card.finished.
	finished bool
	// actor, command, added and removed are set if the expression reads the actor, or that field of the event.
	actor, command, added, removed bool
	// message is set if the expression reads the variable message.
	message bool
	// seesCR is set if the expression mentions a carriage return, and so gets line ends as they were written.
	seesCR bool
	// data is set if the expression reads event.data, or a request to a hook. Its size is unknown, so only
	// the cost of each evaluation is limited, and not the estimate.
	data bool
	// metered is set if the expression processes long texts or times. It is not estimated either, and textCost charges it.
	metered bool
	// details is set if the expression reads what only a real event has (isEventDetail).
	details bool
	// dataParts is set if the expression reads a field or an item of that data.
	dataParts bool
	// computedKey is set if a key, an index or an argument of meteredFunctions in the expression is no literal, and so may be a card's text.
	computedKey bool
}

// exprError is an error in an expression. Line and column count from 1.
type exprError struct {
	line, column int
	message      string
	// needsToday is set if the remedy is to compare with today's date.
	needsToday bool
}

func (e *exprError) Error() string { return e.inZone("") }

// inZone words the error for a subscription in a time zone.
func (e *exprError) inZone(zone string) string {
	text := e.message
	if e.needsToday {
		text += ": compare it with " + exprtext.Today(zone)
	}
	if e.line == 0 {
		return text
	}
	return fmt.Sprintf("line %d, column %d: %s", e.line, e.column, text)
}

// compileWhen compiles a subscription's `when`; the error is a
// *tracker.FieldError.
func compileWhen(source, zone string, onEvent bool) (*expression, error) {
	env := whenOfCard
	if onEvent {
		env = whenOfEvent
	}
	env = envInZone(env, zone, source)
	x, err := compileExpression(env, source, whenMaxBytes)
	switch {
	case err != nil:
		return nil, tracker.Fieldf("when", "%s", err.inZone(zone))
	case !x.out.IsExactType(cel.BoolType) && (!x.data || !x.out.IsExactType(cel.DynType)):
		return nil, tracker.Fieldf("when", "must be true or false: it yields %s", x.out)
	case x.constant:
		return nil, tracker.Fieldf("when", "does not depend on the card or the event, so its result never changes")
	}
	x.operands = sync.OnceValue(func() []operand { return compileOperands(env, source, x.restricted) })
	return x, nil
}

// The environments define the names that an expression may use. Each is created when it
// is first needed.
var (
	whenOfCard  = exprEnv(map[string]*cel.Type{"card": conditionCardType})
	whenOfEvent = exprEnv(map[string]*cel.Type{"card": conditionCardType, "event": eventType, "actor": actorType})
	envOfArgs   = exprEnv(map[string]*cel.Type{"card": launchedCardType, "event": eventType, "actor": launchedActorType})
	envOfLaunch = exprEnv(map[string]*cel.Type{
		"card": launchedCardType, "event": eventType, "actor": launchedActorType, "args": cel.MapType(cel.StringType, cel.StringType), "key": cel.StringType, "report_url": cel.StringType,
		"conversation": cel.StringType, "cards": cel.DynType, "total": cel.IntType, "message": cel.StringType,
	})
	envOfDigestArgs = exprEnv(map[string]*cel.Type{"card": launchedCardType, "event": eventType, "actor": launchedActorType, "total": cel.IntType})
	envOfAnswer     = exprEnv(map[string]*cel.Type{"status": cel.IntType, "answer": cel.DynType})
)

func exprEnv(variables map[string]*cel.Type) func() (*cel.Env, error) {
	return sync.OnceValues(func() (*cel.Env, error) { return newExprEnv(variables) })
}

func compileExpression(env func() (*cel.Env, error), source string, maxBytes int) (*expression, *exprError) {
	if len(source) > maxBytes {
		return nil, &exprError{message: fmt.Sprintf("at most %d bytes", maxBytes)}
	}
	if strings.TrimSpace(source) == "" {
		return nil, &exprError{line: 1, column: 1, message: "is empty"}
	}
	e, err := env()
	if err != nil {
		return nil, &exprError{message: err.Error()}
	}
	// Compile would format all errors, up to four times.
	checked, issues := e.Parse(source)
	if len(issues.Errors()) == 0 {
		checked, issues = e.Check(checked)
	}
	if len(issues.Errors()) > 0 {
		return nil, firstIssue(issues, source)
	}
	x := &expression{out: checked.OutputType(), constant: true, seesCR: mentionsCR(source)}
	if err := x.look(checked.NativeRep()); err != nil {
		return nil, err
	}
	if x.column {
		x.columnTexts = testedTexts(checked.NativeRep(), "card.column", "event.before.column", "event.to")
	}
	if x.labels {
		x.labelTexts = testedTexts(checked.NativeRep(), "card.labels")
	}
	estimate, err := e.EstimateCost(checked, exprCost{})
	if err != nil {
		return nil, &exprError{message: tracker.Clip(err.Error(), WhenErrorMax)}
	}
	if estimate.Max > whenCostMax && !x.data && !x.metered {
		return nil, &exprError{message: fmt.Sprintf("is too expensive: up to %d units on the largest card, at most %d are allowed", estimate.Max, whenCostMax)}
	}
	limit := uint64(whenCostMax)
	var charges cost.ActualCostEstimator = exprCost{}
	if x.metered {
		limit = textCostMax
		charges = textCost{}
	}
	if x.files {
		limit = filesCostMax
	}
	opts := []cel.ProgramOption{cel.EvalOptions(cel.OptOptimize), cel.CostLimit(limit)}
	usual := charges
	x.restrictedProgram = sync.OnceValues(func() (cel.Program, error) { return restrictedProgram(e, source, limit, usual) })
	if x.loops {
		charges = workCost{usual: charges, perUnit: workMax / limit, work: callWork}
		opts = append(opts, cel.InterruptCheckFrequency(whenIterationsMax))
	}
	opts = append(opts, cel.CostTracking(charges))
	x.traced = sync.OnceValues(func() (*tracedProgram, error) { return newTracedProgram(e, source, opts) })
	if x.program, err = e.Program(checked, opts...); err != nil {
		return nil, &exprError{message: tracker.Clip(err.Error(), WhenErrorMax)}
	}
	return x, nil
}

// look refuses objects as values, such as a card instead of one of its fields. The type
// check allows them, but their cost is not counted.
func (x *expression) look(a *ast.AST) (fault *exprError) {
	refuse := func(e ast.Expr, message string) {
		if fault == nil {
			at := a.SourceInfo().GetStartLocation(e.ID())
			fault = &exprError{line: at.Line(), column: at.Column() + 1, message: message}
		}
	}
	for _, e := range ast.MatchDescendants(ast.NavigateAST(a), ast.AllMatcher()) {
		x.details = x.details || isEventDetail(e)
		x.dataParts = x.dataParts || readsDataPart(e)
		x.noteEventField(e)
		switch e.Kind() {
		case ast.ComprehensionKind:
			x.loops = true
		case ast.StructKind:
			refuse(e, "objects can't be constructed")
			continue
		case ast.IdentKind:
			if slices.Contains([]string{"card", "event", "actor"}, e.AsIdent()) {
				x.constant = false
			}
			x.card = x.card || e.AsIdent() == "card"
			x.message = x.message || e.AsIdent() == "message"
			x.data = x.data || slices.Contains([]string{"data", "headers", "cards"}, e.AsIdent())
		case ast.CallKind:
			call := e.AsCall()
			x.computedKey = x.computedKey || call.FunctionName() == operators.Index && call.Args()[1].Kind() != ast.LiteralKind
			if !slices.Contains(meteredFunctions, call.FunctionName()) {
				break
			}
			x.metered = true
			if call.FunctionName() == globName {
				if message := globFault(call.Args()[1]); message != "" {
					refuse(call.Args()[1], message)
				}
			}
			for i, arg := range call.Args() {
				x.computedKey = x.computedKey || arg.Kind() != ast.LiteralKind
				if message := timeArgumentFault(call.FunctionName(), i, arg); message != "" && fault == nil {
					refuse(arg, message)
					fault.needsToday = isDueAsTime(call.FunctionName(), arg)
				}
			}
		case ast.SelectKind:
			if a.GetType(e.AsSelect().Operand().ID()).Kind() != types.StructKind {
				break // a key of a map, such as event.data.labels
			}
			x.data = x.data || e.AsSelect().FieldName() == "data"
			x.body = x.body || e.AsSelect().FieldName() == "body"
			x.metered = x.metered || meteredField(a.GetType(e.AsSelect().Operand().ID()), e.AsSelect().FieldName())
			x.card = x.card || e.AsSelect().FieldName() == "before"
			x.labels = x.labels || e.AsSelect().FieldName() == "labels"
			x.notePullField(a.GetType(e.AsSelect().Operand().ID()), e.AsSelect().FieldName())
			x.column = x.column || slices.Contains([]string{"column", "to"}, e.AsSelect().FieldName())
			x.finished = x.finished || e.AsSelect().FieldName() == "finished"
		}
		if t := a.GetType(e.ID()); t == nil || t.Kind() != types.StructKind {
			continue
		}
		if parent, ok := e.Parent(); !ok || parent.Kind() != ast.SelectKind {
			refuse(e, "is an object: name one of its fields")
		}
	}
	return fault
}

// firstIssue returns the first error of the compiler.
func firstIssue(issues *cel.Issues, source string) *exprError {
	errs := issues.Errors()
	if len(errs) == 0 {
		return &exprError{message: tracker.Clip(issues.Err().Error(), WhenErrorMax)}
	}
	first := slices.MinFunc(errs, func(a, b *common.Error) int {
		if a.Location.Line() != b.Location.Line() {
			return a.Location.Line() - b.Location.Line()
		}
		return a.Location.Column() - b.Location.Column()
	})
	x := &exprError{line: first.Location.Line(), column: first.Location.Column() + 1, message: tracker.Clip(first.Message, WhenErrorMax)}
	if x.line < 1 {
		x.line = 0 // the error concerns the whole text, as too deep nesting does
	}
	if strings.HasPrefix(first.Message, "undeclared reference to 'secret'") {
		x.message = "${secret} is allowed only in a bot's url and headers: everything else that is sent is stored and shown"
	}
	if strings.HasPrefix(first.Message, "undeclared reference to 'now'") {
		x.message = "there is no clock: use event.at, the time of the event"
	}
	if strings.HasPrefix(first.Message, "undeclared reference to 'message'") {
		x.message = "message can be used only in a bot's body"
	}
	if strings.HasPrefix(first.Message, "undefined field 'finished'") {
		x.message = "finished can be used only in when, as card.finished"
	}
	if message := displayNameInCondition(first.Message); message != "" {
		x.message = message
	}
	if strings.HasPrefix(first.Message, "undefined field 'ungrouped_labels'") {
		x.message = "ungrouped_labels can be used only in ${…}, as card.ungrouped_labels"
	}
	if strings.HasPrefix(first.Message, "undefined field 'files'") {
		x.message = "files can be used only in when, as card.pull_request.files"
	}
	if strings.HasPrefix(first.Message, "undeclared reference to 'total'") {
		x.message = "total can be used only in a bot's body, and in the args of a trigger with digest"
	}
	for _, name := range []string{"event", "actor"} {
		if strings.HasPrefix(first.Message, "undeclared reference to '"+name+"'") {
			x.message = name + " can be used only with on.kinds, on.from or on.to: without them the trigger fires when its conditions become true, whatever the event"
		}
	}
	if exprtext.ReadsAny(source, "card.due") {
		x.addDueAdvice(first.Message)
	}
	return x
}

// addDueAdvice adds the remedy for CEL's error in an expression that compares a due date with the time.
func (e *exprError) addDueAdvice(issue string) {
	switch {
	case strings.Contains(issue, "(string, timestamp)"), strings.Contains(issue, "(timestamp, string)"):
		e.message += ". " + dueIsText
		e.needsToday = true
	case strings.HasPrefix(issue, "undeclared reference to 'event'"), strings.HasPrefix(issue, "undeclared reference to 'now'"):
		e.message += ". To check due dates every day, use on.schedule with on.board"
	}
}

// holds evaluates a condition on the card before or after the event.
func (x *expression) holds(f *Facts, card *cardFacts) (bool, error) {
	v, err := x.value(f, card)
	if err != nil {
		return false, fmt.Errorf("when: %w", err)
	}
	b, ok := v.(types.Bool)
	if !ok {
		return false, errors.New("when: did not yield true or false")
	}
	return bool(b), nil
}

func (x *expression) value(f *Facts, card *cardFacts) (ref.Val, error) {
	f.dataRead = false
	f.wantsDataParts = x.dataParts
	f.seesCR = x.seesCR
	card.seesCR = x.seesCR
	card.event = f.e
	f.reads = textReads{restricted: x.restricted}
	card.reads = f.reads
	v, err := x.eval(&exprVars{f: f, card: card})
	if err != nil && f.readPartOfText() {
		return nil, errors.New(dataIsText)
	}
	if err != nil && f.dataRead && len(f.e.Data) == 0 {
		return nil, noDataError(f.e.WhyNoData())
	}
	return v, err
}

var errIterations = errors.New("too many iterations")

// eval evaluates the expression. vars is what cel.Program takes.
func (x *expression) eval(vars any) (out ref.Val, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	program := x.program
	if x.restricted {
		if program, err = x.restrictedProgram(); err != nil {
			return nil, err
		}
	}
	v, _, err := x.run(program, vars)
	if x.restricted && isOverBudget(err) {
		return v, errTooMuchWork
	}
	if err != nil {
		return v, x.withOperandTypes(err, vars)
	}
	return v, nil
}

func (x *expression) run(program cel.Program, vars any) (ref.Val, *cel.EvalDetails, error) {
	if !x.loops {
		return program.Eval(vars)
	}
	// CEL first looks at the context after whenIterationsMax iterations, so one that has already ended is a counter.
	ctx, cancel := context.WithCancelCause(context.Background())
	cancel(errIterations)
	return program.ContextEval(ctx, vars)
}

// plainError shortens the error of an evaluation. CEL appends a missing key to its message, after a
// colon. A computed one is cut off, because errors are logged and the text of cards must not be.
func (x *expression) plainError(err error) error {
	message := err.Error()
	cancelled := errors.As(err, new(interpreter.EvalCancelledError))
	if x.computedKey && !cancelled && !strings.HasPrefix(message, "index out of bounds") { // the index of a list is a number
		message, _, _ = strings.Cut(message, ": ")
		message, _, _ = strings.Cut(message, ` "`) // a conversion quotes its text
	}
	return errors.New(tracker.Clip(message, WhenErrorMax))
}

// exprVars are the variables of one evaluation.
type exprVars struct {
	f    *Facts
	card *cardFacts
}

// ResolveName implements interpreter.Activation.
func (v *exprVars) ResolveName(name string) (any, bool) {
	switch name {
	case "card":
		return v.card, true
	case "event":
		return v.f, true
	case "actor":
		return v.f, true
	case "data":
		return v.f.data(), true
	case "headers":
		return v.f.headers, true
	case "run":
		return v.f.run, true
	case "args":
		return v.f.launch.Args, true
	case "key":
		return v.f.launch.Key, true
	case "conversation":
		return v.f.launch.Conversation, true
	case "message":
		return v.f.launch.Message, true
	case "cards":
		return v.f.launch.cards(), true
	case "total":
		return v.f.launch.Digest.Total, true
	case "report_url":
		return v.f.launch.ReportURL, true
	}
	return nil, false
}

// Parent implements interpreter.Activation.
func (*exprVars) Parent() interpreter.Activation { return nil }

// functions lists the functions of CEL's standard library that an expression may call.
// It leaves out timeFunctions, which are allowed too, and bytes and dynamic types.
var functions = []string{
	operators.Conditional, operators.LogicalAnd, operators.LogicalOr, operators.LogicalNot,
	operators.Equals, operators.NotEquals, operators.Less, operators.LessEquals, operators.Greater, operators.GreaterEquals,
	operators.Add, operators.Subtract, operators.Multiply, operators.Divide, operators.Modulo, operators.Negate,
	operators.Index, operators.In, operators.NotStrictlyFalse,
	"size", "contains", "startsWith", "endsWith", "matches", "string", "int", "double",
}

package match

import (
	"cmp"
	"errors"
	"slices"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/env"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The types of `card`, `event` and `actor`.
var (
	cardType = types.NewObjectType("Card")
	// launchedCardType is a card with its texts as they are at the launch.
	launchedCardType = types.NewObjectType(launchedCard)
	// launchedActorType is an actor with the name that it has at the launch.
	launchedActorType = types.NewObjectType(launchedActor)
	// conditionCardType is a card with the body that its event carries.
	conditionCardType = types.NewObjectType(conditionCard)

	externalType = types.NewObjectType("External")
	eventType    = types.NewObjectType("Event")
	actorType    = types.NewObjectType("Actor")
	effectType   = types.NewObjectType("Effect")
	noticeType   = types.NewObjectType("Notice")
	commentType  = types.NewObjectType("Comment")
	commandType  = types.NewObjectType("Command")
	runType      = types.NewObjectType("Run")
)

// exprTypes defines the fields that an expression may use. An unknown field is an error
// when the subscription is saved. A known field that is unset is empty; has() is false.
type exprTypes struct{ *types.Registry }

const (
	launchedCard  = "LaunchedCard"
	conditionCard = "ConditionCard"
	launchedActor = "LaunchedActor"
)

var exprFields = map[string]map[string]*types.FieldType{
	launchedCard: { // and the fields of Card
		"title": textField(func(c *cardFacts) string { return c.now.Title }),
		"body":  textField(func(c *cardFacts) string { return withLineEnds(unmarked(c.reads.charge(c.now.Body)), c.seesCR) }),
		"name":  textField(func(c *cardFacts) string { return c.now.Name() }),
		"url":   textField(func(c *cardFacts) string { return c.names().CardURL(c.now, c.event.PagesURL) }),

		"column_name":    nameField(textField((*cardFacts).columnName)),
		"board_title":    nameField(textField(func(c *cardFacts) string { return c.names().Board() })),
		"display_name":   nameField(textField(func(c *cardFacts) string { return c.names().CardOrTitle(c.now) })),
		"label_names":    nameField(namesField(func(s *tracker.Snapshot) []string { return s.Labels }, display.Names.Labels)),
		"assignee_names": nameField(namesField(func(s *tracker.Snapshot) []string { return s.Assignees }, display.Names.People)),
		"author_name":    nameField(textField(func(c *cardFacts) string { return c.names().Person(c.s.Author) })),

		"ungrouped_labels": ungroupedLabelsField(),
	},
	launchedActor: { // and the fields of Actor
		"display_name": nameField(textField(func(f *Facts) string { return actorDisplayName(f.e) })),
	},
	conditionCard: { // and the fields of Card
		"body":     {Type: cel.StringType, GetFrom: conditionBody, IsSet: hasConditionBody},
		"finished": boolField(func(c *cardFacts) bool { return c.finished }),

		"pull_request": pullField(conditionPull),
	},
	pullRequest:   pullFields,
	conditionPull: conditionPullFields,
	"Card": {
		"title":     textField(func(c *cardFacts) string { return c.s.Title }),
		"labels":    listField(func(c *cardFacts) ref.Val { return c.labelsList.of(c.s.Labels, c.foldedLabels) }, func(c *cardFacts) bool { return len(c.s.Labels) > 0 }),
		"assignees": listField(func(c *cardFacts) ref.Val { return c.assigneeList.of(c.s.Assignees, c.foldedAssignees) }, func(c *cardFacts) bool { return len(c.s.Assignees) > 0 }),
		"due":       textField(func(c *cardFacts) string { return c.s.Due }),
		"column":    textField(func(c *cardFacts) string { return c.s.ColumnID }),
		"board":     textField(func(c *cardFacts) string { return tracker.NameOf(c.s.BoardID) }),
		"key":       textField(func(c *cardFacts) string { return c.s.AppKey }),
		"author":    textField(func(c *cardFacts) string { return c.s.Author }),
		"number":    field(cel.IntType, func(c *cardFacts) any { return types.Int(c.number()) }, func(c *cardFacts) bool { return c.number() != 0 }),
		"external": field(externalType, func(c *cardFacts) any {
			if c.s.External == nil {
				return noExternal
			}
			return c.s.External
		}, func(c *cardFacts) bool { return c.s.External != nil }),
		"open_pull_requests": field(cel.IntType, func(c *cardFacts) any { return types.Int(c.s.OpenPulls) },
			func(c *cardFacts) bool { return c.s.OpenPulls != 0 }),
		"milestone":  planningField("milestone"),
		"type":       planningField("type"),
		"priority":   planningField("priority"),
		"created_at": createdAtField(),

		"pull_request": pullField(pullRequest),
		"locked":       boolField(func(c *cardFacts) bool { return c.s.Locked }),
	},
	"External": {
		"repo":   textField(func(x *tracker.External) string { return x.Repo }),
		"number": field(cel.IntType, func(x *tracker.External) any { return types.Int(x.Number) }, func(x *tracker.External) bool { return x.Number != 0 }),
		"url":    textField(func(x *tracker.External) string { return x.URL }),
		"pull_request": field(cel.BoolType, func(x *tracker.External) any { return types.Bool(x.PullRequest) },
			func(x *tracker.External) bool { return x.PullRequest }),
	},
	"Event": {
		"at":     field(cel.TimestampType, func(f *Facts) any { return types.Timestamp{Time: f.e.At.UTC()} }, func(f *Facts) bool { return !f.e.At.IsZero() }),
		"kind":   textField(func(f *Facts) string { return string(f.e.Kind) }),
		"source": textField(func(f *Facts) string { return string(f.e.Source) }),
		"from":   textField(func(f *Facts) string { return f.e.FromColumn }),
		"to":     textField(func(f *Facts) string { return f.e.ToColumn }),
		"added":  listField(func(f *Facts) ref.Val { return f.addedList.of(f.e.Added, f.foldedAdded) }, func(f *Facts) bool { return len(f.e.Added) > 0 }),
		"removed": listField(func(f *Facts) ref.Val {
			return f.removedList.of(f.e.Removed, f.foldedRemoved)
		}, func(f *Facts) bool { return len(f.e.Removed) > 0 }),
		"effect": field(effectType, func(f *Facts) any { return f.report() }, func(f *Facts) bool { return f.report() != noReport }),
		"notice": field(noticeType, func(f *Facts) any {
			if f.e.Notice == nil {
				return noNotice
			}
			return f.e.Notice
		}, func(f *Facts) bool { return f.e.Notice != nil }),
		"comment": field(commentType, func(f *Facts) any { return f }, func(f *Facts) bool { return f.e.Comment != nil }),
		"command": field(commandType, func(f *Facts) any { return f }, func(f *Facts) bool { return f.command().Name != "" }),
		"problem": eventProblem,
		"data":    field(cel.DynType, func(f *Facts) any { return f.data() }, func(f *Facts) bool { return len(f.e.Data) > 0 }),
		"card":    textField(func(f *Facts) string { return f.e.Card }),
		"before":  field(cardType, func(f *Facts) any { return &f.before }, func(f *Facts) bool { return f.e.Before != nil }),
	},
	"Effect": {
		"id":           textField(func(t *trigger.EffectReport) string { return t.Effect }),
		"kind":         textField(func(t *trigger.EffectReport) string { return string(t.Kind) }),
		"state":        textField(func(t *trigger.EffectReport) string { return string(t.State) }),
		"reason":       textField(func(t *trigger.EffectReport) string { return string(t.Reason) }),
		"subscription": textField(func(t *trigger.EffectReport) string { return tracker.NameOf(t.Subscription) }),
		"bot":          textField(func(t *trigger.EffectReport) string { return tracker.NameOf(t.Bot) }),
		"projection":   textField(func(t *trigger.EffectReport) string { return tracker.NameOf(t.Projection) }),
		"attempts":     field(cel.IntType, func(t *trigger.EffectReport) any { return types.Int(t.Attempts) }, func(t *trigger.EffectReport) bool { return t.Attempts != 0 }),
		"error":        textField(func(t *trigger.EffectReport) string { return t.Error }),
		"url":          textField(func(t *trigger.EffectReport) string { return t.URL }),
		"text":         textField(func(t *trigger.EffectReport) string { return t.Text }),
	},
	"Problem": problemFields,
	"Comment": {
		"text": textField(func(f *Facts) string {
			return withLineEnds(f.reads.charge(cmp.Or(f.e.Comment, noComment).Text), f.seesCR)
		}),
		"url": textField(func(f *Facts) string { return cmp.Or(f.e.Comment, noComment).URL }),
	},
	"Command": {
		"name": textField(func(f *Facts) string { return f.command().Name }),
		"text": textField(func(f *Facts) string { return withLineEnds(f.reads.charge(f.command().Text), f.seesCR) }),
		"line": textField((*Facts).commandLine),
	},
	"Notice": {
		"name":   textField(func(n *tracker.Notice) string { return n.Name }),
		"result": textField(func(n *tracker.Notice) string { return n.Result }),
		"url":    textField(func(n *tracker.Notice) string { return n.URL }),
		"from_run": field(cel.BoolType, func(n *tracker.Notice) any { return types.Bool(n.FromRun != nil && *n.FromRun) },
			func(n *tracker.Notice) bool { return n.FromRun != nil }),
	},
	"Run": {
		"id":     textField(func(r *trigger.RunFacts) string { return r.ID }),
		"state":  textField(func(r *trigger.RunFacts) string { return string(r.State) }),
		"text":   textField(func(r *trigger.RunFacts) string { return r.Text }),
		"detail": textField(func(r *trigger.RunFacts) string { return cmp.Or(r.Detail, r.Text) }),
		"url":    textField(func(r *trigger.RunFacts) string { return r.URL }),
	},
	"Actor": {
		"login":   textField(func(f *Facts) string { return f.e.Actor.Login() }),
		"kind":    textField(func(f *Facts) string { return string(f.e.Actor.Kind) }),
		"id":      textField(func(f *Facts) string { return tracker.NameOf(f.e.Actor.ID) }),
		"name":    textField(func(f *Facts) string { return f.e.Actor.Name }),
		"trusted": boolField(func(f *Facts) bool { return byTrusted(f.e) }),
	},
}

var (
	noExternal = &tracker.External{}
	noNotice   = &tracker.Notice{}
	noComment  = &tracker.CommentText{}
)

var errOtherType = errors.New("a value of another type")

func field[T any](t *types.Type, get func(T) any, set func(T) bool) *types.FieldType {
	return &types.FieldType{
		Type: t,
		IsSet: func(target any) bool {
			v, ok := target.(T)
			return ok && set(v)
		},
		GetFrom: func(target any) (any, error) {
			v, ok := target.(T)
			if !ok {
				return nil, errOtherType
			}
			return get(v), nil
		},
	}
}

func textField[T any](get func(T) string) *types.FieldType {
	return field(cel.StringType, func(v T) any { return types.String(get(v)) }, func(v T) bool { return get(v) != "" })
}

func boolField[T any](get func(T) bool) *types.FieldType {
	return field(cel.BoolType, func(v T) any { return types.Bool(get(v)) }, get)
}

func intField[T any](get func(T) int64) *types.FieldType {
	return field(cel.IntType, func(v T) any { return types.Int(get(v)) }, func(v T) bool { return get(v) != 0 })
}

func listField[T any](get func(T) ref.Val, set func(T) bool) *types.FieldType {
	return field(cel.ListType(cel.StringType), func(v T) any { return get(v) }, set)
}

// FindStructType implements types.Provider.
func (exprTypes) FindStructType(name string) (*types.Type, bool) {
	if exprFields[name] == nil {
		return nil, false
	}
	return types.NewTypeTypeWithParam(types.NewObjectType(name)), true
}

// FindStructFieldNames implements types.Provider.
func (exprTypes) FindStructFieldNames(name string) ([]string, bool) {
	var names []string
	for f := range exprFields[name] {
		names = append(names, f)
	}
	return names, names != nil
}

// FindStructFieldType implements types.Provider.
func (exprTypes) FindStructFieldType(name, fieldName string) (*types.FieldType, bool) {
	f, ok := exprFields[name][fieldName]
	if !ok && (name == launchedCard || name == conditionCard) {
		f, ok = exprFields["Card"][fieldName]
	}
	if !ok && name == launchedActor {
		f, ok = exprFields["Actor"][fieldName]
	}
	if !ok && name == conditionPull {
		f, ok = pullFields[fieldName]
	}
	return f, ok
}

// foldList is a list of labels or logins. The operator `in` compares with tracker.Fold,
// as all conditions do.
type foldList struct {
	traits.Lister
	folded func() []string
}

// Contains implements traits.Container.
func (l *foldList) Contains(v ref.Val) ref.Val {
	s, ok := v.(types.String)
	if !ok {
		return types.False
	}
	want := tracker.Fold(string(s))
	for _, have := range l.folded() {
		if have == want {
			return types.True
		}
	}
	return types.False
}

// Add implements traits.Adder. The sum is a foldList too.
func (l *foldList) Add(other ref.Val) ref.Val {
	sum, isList := l.Lister.Add(other).(traits.Lister)
	more, ok := other.(traits.Lister)
	if !ok || !isList {
		return types.MaybeNoSuchOverloadErr(other)
	}
	return &foldList{Lister: sum, folded: sync.OnceValue(func() []string {
		if o, ok := other.(*foldList); ok {
			return slices.Concat(l.folded(), o.folded())
		}
		out := slices.Clone(l.folded())
		for it := more.Iterator(); it.HasNext() == types.True; {
			if s, ok := it.Next().(types.String); ok {
				out = append(out, tracker.Fold(string(s)))
			}
		}
		return out
	})}
}

// lazyList creates a foldList when it is first needed.
type lazyList struct{ list *foldList }

func (l *lazyList) of(list []string, folded func() []string) ref.Val {
	if l.list == nil {
		l.list = &foldList{Lister: types.NewStringList(types.DefaultTypeAdapter, list), folded: folded}
	}
	return l.list
}

func newExprEnv(variables map[string]*cel.Type) (*cel.Env, error) {
	registry, err := types.NewRegistry()
	if err != nil {
		return nil, err
	}
	subset := &env.LibrarySubset{}
	for _, name := range slices.Concat(functions, timeFunctions) {
		subset.IncludeFunctions = append(subset.IncludeFunctions, env.NewFunction(name))
	}
	opts := []cel.EnvOption{
		cel.CustomTypeAdapter(registry), cel.CustomTypeProvider(exprTypes{registry}),
		cel.StdLib(cel.StdLibSubset(subset)),
		cel.Function("fold", cel.Overload("fold_string", []*cel.Type{cel.StringType}, cel.StringType,
			cel.UnaryBinding(func(v ref.Val) ref.Val {
				s, ok := v.(types.String)
				if !ok {
					return types.MaybeNoSuchOverloadErr(v)
				}
				return types.String(tracker.Fold(string(s)))
			}))),
		dateFunction(),
		dueOrdering(),
		globFunction(),
		cel.HomogeneousAggregateLiterals(),
		cel.ASTValidators(cel.ValidateComprehensionNestingLimit(whenLoopsMax)),
		cel.ParserRecursionLimit(whenDepthMax), cel.ParserErrorRecoveryLimit(5),
		cel.ParserExpressionSizeLimit(whenMaxBytes), cel.ExpressionNodeLimit(whenNodesMax),
	}
	opts = append(opts, stringOptions()...)
	for name, t := range variables {
		opts = append(opts, cel.Variable(name, t))
	}
	e, err := cel.NewCustomEnv(opts...)
	if err != nil {
		return nil, err
	}
	// On its first error the shared type checker builds a list of names to suggest.
	// cel-go v0.33.2 does that without a lock, so cause an error here, before the
	// checker is used concurrently.
	if _, issues := e.Compile("undeclared"); issues.Err() == nil {
		return nil, errors.New("an undeclared name compiles")
	}
	return e, nil
}

// exprCost estimates the cost of an expression for the largest card.
type exprCost struct{}

// EstimateSize implements cost.Estimator. The size is in bytes or list entries.
func (exprCost) EstimateSize(n cost.AstNode) *cost.SizeEstimate {
	path := n.Path()
	if len(path) == 0 {
		return nil
	}
	var most uint64
	switch path[0] {
	case "args", "answer", "conversation", "message":
		return &cost.SizeEstimate{Min: 0, Max: templateValueMax}
	case "key", "report_url":
		return &cost.SizeEstimate{Min: 0, Max: tracker.TextMaxBytes}
	}
	switch last := path[len(path)-1]; last {
	case "labels", "label_names", "ungrouped_labels", "added", "removed":
		most = tracker.LabelsMax
	case "assignees", "assignee_names":
		most = tracker.AssigneesMax
	case "milestone", "type", "priority":
		most = tracker.LabelMaxBytes
	case "@items", "author", "login":
		most = max(tracker.LabelMaxBytes, tracker.AssigneeMaxBytes)
	case "title", "author_name", "display_name", "board_title":
		most = tracker.TitleMaxBytes
	case "text":
		most = tracker.CommentTextMaxBytes
	case "body":
		most = tracker.BodyMaxBytes
	case "url", "repo", "name", "id", "error", "summary", "card":
		most = tracker.TextMaxBytes
	case "column", "column_name", "board", "due", "from", "to", "kind", "source", "state", "reason", "result", "subscription", "bot", "projection":
		most = tracker.LabelMaxBytes
	default:
		return nil
	}
	return &cost.SizeEstimate{Min: 0, Max: most}
}

// foldGrowth is the factor by which folding can lengthen a text.
const foldGrowth = 3

// EstimateCallCost implements cost.Estimator.
func (x exprCost) EstimateCallCost(function, _ string, _ *cost.AstNode, args []cost.AstNode) *cost.CallEstimate {
	if function != "fold" || len(args) != 1 {
		return nil
	}
	size := args[0].ComputedSize()
	if size == nil {
		size = x.EstimateSize(args[0])
	}
	if size == nil {
		return nil
	}
	return &cost.CallEstimate{
		CostEstimate: cost.Estimate{Min: 1, Max: foldCost(size.Max)},
		ResultSize:   &cost.SizeEstimate{Min: 0, Max: foldGrowth * size.Max},
	}
}

// CallCost implements cost.ActualCostEstimator.
func (exprCost) CallCost(function, _ string, args []ref.Val, _ ref.Val) *uint64 {
	if function != "fold" || len(args) != 1 {
		return nil
	}
	s, _ := args[0].(types.String)
	c := foldCost(uint64(len(s)))
	return &c
}

func foldCost(size uint64) uint64 { return 1 + size/4 }

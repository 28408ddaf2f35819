package config

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/internal/rule/listed"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// People refer to a board or a bot by its name, and specs are stored with its id
// (tracker.NewID). The tag `ref` of a field says what it refers to: "board", "bot", or
// "actor", which is a person's login or a bot, such as "bot:fixer".

// botActor begins an actor that is a bot.
const botActor = lint.BotActor

// References has what the resources of a tenant can refer to.
type References struct {
	Boards map[string]*tracker.Board // by name
	Bots   map[string]*trigger.Bot   // by name
	// Projections has the tenant's projections, which must not conflict.
	Projections []trigger.Projection
	// MemberLimits apply to the members' triggers and bots. A file needs none, because it takes over those that it changes.
	MemberLimits trigger.MemberLimits
	// Planned has subscriptions that are about to be saved. Warnings prefer them to the stored ones.
	Planned []trigger.Subscription
	// stored reads the subscriptions when a warning first needs them. After an error there are none.
	stored func() []trigger.Subscription
	// PlannedHooks and storedHooks are the same for hooks.
	PlannedHooks []trigger.Hook
	storedHooks  func() ([]trigger.Hook, error)
	// hookState reads a state of one of the tenant's hooks.
	hookState func(id string) (*trigger.HookState, error)
	// lists has the people and labels of the declared boards.
	lists *listed.Lists
	// onlyMarks is set if the caller needs only the fields of faults, and not their texts.
	onlyMarks bool
	// mayHaveKeyedCards reads the first cards of a board.
	mayHaveKeyedCards func(boardID string) bool
	// chains bounds and remembers the warnings' searches for triggers that fire each other.
	chains *chain.Finder
}

// ReadReferences reads the references of a tenant. Their number is limited.
func ReadReferences(ctx context.Context, tables trigger.Store, tenantID string) (*References, error) {
	boards, err := tables.Boards().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	bots, err := tables.Bots().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	projections, err := tables.Projections().List(ctx, tenantID)
	stored := sync.OnceValue(func() []trigger.Subscription {
		subs, _ := tables.Subscriptions().List(ctx, tenantID)
		return subs
	})
	hooks := sync.OnceValues(func() ([]trigger.Hook, error) { return tables.Hooks().List(ctx, tenantID) })
	hookState := hookStateReader(ctx, tables, tenantID)
	byName := ByName(boards)
	return &References{
		lists: listed.New(ctx, tables, byName), mayHaveKeyedCards: keyedCardsReader(ctx, tables, tenantID),
		Boards: byName, Bots: ByName(bots), Projections: projections, stored: stored, storedHooks: hooks, hookState: hookState,
		chains: new(chain.Finder),
	}, err
}

// hookStateReader returns a function that reads each state once, because the warnings of each trigger need them.
func hookStateReader(ctx context.Context, tables trigger.Tables, tenantID string) func(id string) (*trigger.HookState, error) {
	var mu sync.Mutex
	states := make(map[string]*trigger.HookState)
	return func(id string) (_ *trigger.HookState, err error) {
		mu.Lock()
		defer mu.Unlock()
		if states[id] == nil {
			states[id], err = trigger.HookStateOf(ctx, tables, tenantID, id)
		}
		return states[id], err
	}
}

// ByName returns a map of resources by name.
func ByName[T any](list []T) map[string]*T {
	out := make(map[string]*T, len(list))
	for i := range list {
		out[tracker.NameOf(trigger.KeyOf(&list[i]).ID)] = &list[i]
	}
	return out
}

// Board returns the board with an id, or nil.
func (r *References) Board(id string) *tracker.Board {
	if b := r.Boards[tracker.NameOf(id)]; b != nil && b.ID == id {
		return b
	}
	return nil
}

// id returns the id of what a spec refers to, or "".
func (r *References) id(kind, name string) string {
	bot, isBot := strings.CutPrefix(name, botActor)
	switch {
	case kind == "actor" && !isBot:
		return name // a login
	case kind == "board" && r.Boards[name] != nil:
		return r.Boards[name].ID
	case kind != "board" && r.Bots[bot] != nil:
		return r.Bots[bot].ID
	}
	return ""
}

// Set gives a resource the spec that a person wants, and returns what is wrong with it. spec
// is a pointer, and refers to others by name; in v they have their ids.
func Set[T any](refs *References, k *Kind[T], v *T, spec any) (found []tracker.FieldError) {
	was, next := *v, reflect.ValueOf(k.Spec(v)).Elem()
	next.Set(reflect.ValueOf(spec).Elem())
	given, isTrigger := k.Spec(v).(*trigger.SubscriptionSpec)
	typedIdle := ""
	if isTrigger {
		typedIdle = given.Idle
	}
	found = Normalize(k.Spec(v))
	namesZone := isTrigger && given.On.Zone != "" // UTC is a default, which is dropped next
	dropDefaults(next)
	eachRef(next, "", func(field, kind, name string) string {
		id := refs.id(kind, name)
		if id == "" {
			found = append(found, *tracker.FieldNotFound(field, strings.Replace(kind, "actor", "bot", 1)))
			return name
		}
		return id
	})
	if s, ok := any(v).(*trigger.Subscription); ok {
		stored := any(&was).(*trigger.Subscription)
		refs.takeZone(stored, s, namesZone)
		s.IdleInWords = typedIdle != s.Idle || (stored.IdleInWords && stored.Idle == s.Idle)
	}
	found = append(found, refs.columnIDs(v)...)
	if h, ok := any(v).(*trigger.Hook); ok {
		refs.completeHook(any(&was).(*trigger.Hook), h)
	}
	return slices.Concat(found, refs.checkDeclared(v), k.Check(refs, &was, v))
}

// WithoutDefaults returns a spec as it is stored: fields that have their default are empty.
func WithoutDefaults[S any](spec S) S {
	dropDefaults(reflect.ValueOf(&spec).Elem())
	return spec
}

// dropDefaults empties the fields that have their default, which the tag `zero` names: a
// later version may have another one.
func dropDefaults(spec reflect.Value) {
	for i := range spec.NumField() {
		if spec.Field(i).Kind() == reflect.Struct {
			dropDefaults(spec.Field(i))
		}
		if v, byDefault := spec.Field(i), spec.Type().Field(i).Tag.Get("zero"); byDefault != "" && fmt.Sprint(reflect.Indirect(v)) == byDefault {
			v.SetZero()
		}
	}
}

// Shown returns a spec as people see it, with names for ids.
func Shown[S any](spec S) S {
	ShowNames(&spec)
	return spec
}

// ShowNames replaces the ids in a spec by names, and a bot's stored kind by its kind and method. spec is a pointer.
func ShowNames(spec any) {
	if bot, ok := spec.(*trigger.BotSpec); ok {
		bot.ToShown()
	}
	if hook, ok := spec.(*trigger.HookSpec); ok {
		showOff(hook)
	}
	eachRef(reflect.ValueOf(spec).Elem(), "", func(_, kind, id string) string {
		name := tracker.NameOf(id)
		if kind == "actor" && name != id {
			return botActor + name
		}
		return name
	})
}

// eachRef replaces each reference in a spec by what f returns. It skips optional ones that
// are empty. Lists and pointers are copied, because other copies of the spec share them.
func eachRef(spec reflect.Value, path string, f func(field, kind, ref string) string) {
	for i := range spec.NumField() {
		v, field := spec.Field(i), spec.Type().Field(i)
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		kind := field.Tag.Get("ref")
		switch {
		case v.Kind() == reflect.Struct:
			eachRef(v, path+name+".", f)
		case v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct:
			copied := reflect.New(v.Type().Elem())
			copied.Elem().Set(v.Elem())
			v.Set(copied)
			eachRef(copied.Elem(), path+name+".", f)
		case kind == "" || v.IsZero() && (strings.Contains(options, "omitempty") || field.Tag.Get("required") == "false"):
		case v.Kind() == reflect.Slice:
			refs := slices.Clone(v.Interface().([]string))
			for i := range refs {
				refs[i] = f(fmt.Sprintf("%s%s[%d]", path, name, i), kind, refs[i])
			}
			v.Set(reflect.ValueOf(refs))
		default:
			v.SetString(f(path+name, kind, v.String()))
		}
	}
}

// ColumnRef is a field that refers to a column of a board.
type ColumnRef struct{ Field, BoardID, Column string }

// ColumnRefs returns the columns that a hook, a subscription or a projection refers to.
func ColumnRefs(v any) (refs []ColumnRef) {
	add := func(field, boardID, column string) {
		if column != "" {
			refs = append(refs, ColumnRef{field, boardID, column})
		}
	}
	switch v := v.(type) {
	case *trigger.Hook:
		add("columns.open", v.BoardID, v.Columns.Open)
		add("columns.closed", v.BoardID, v.Columns.Closed)
		add("columns.not_planned", v.BoardID, v.Columns.NotPlanned)
	case *trigger.Subscription:
		add("on.from", v.On.BoardID, v.On.From)
		add("on.to", v.On.BoardID, v.On.To)
		for i, c := range v.If.Columns {
			add(fmt.Sprintf("if.columns[%d]", i), v.On.BoardID, c)
		}
		add("to_column", v.On.BoardID, v.ToColumn)
		eachActionColumn(v, func(field, boardID string, column *string) { add(field, boardID, *column) })
	case *trigger.Projection:
		for _, from := range slices.Sorted(maps.Keys(v.Columns)) {
			add("columns."+from, v.FromBoardID, from)
			add("columns."+from, v.ToBoardID, v.Columns[from])
		}
	}
	return refs
}

// checkColumns returns the columns that don't exist.
func (r *References) checkColumns(v any) (found []tracker.FieldError) {
	_, isHook := v.(*trigger.Hook)
	for _, c := range ColumnRefs(v) {
		b := r.Board(c.BoardID)
		switch {
		case c.BoardID == "" && isHook: // checkTrackerHook reports it
		case c.BoardID == "":
			return []tracker.FieldError{{Field: "on.board", Want: "is required with on.from, on.to, if.columns and to_column, and for an action's move: it says whose columns those are"}}
		case b.IsRetired(): // checkDeclared reports it
		case formerColumn(b, c.Column) != nil:
			found = append(found, tracker.FieldError{Field: c.Field, Want: fmt.Sprintf("the application has deleted the column %q: choose another one", b.ColumnTitle(c.Column))})
		case b != nil && b.Column(c.Column) == nil:
			_, err := b.FindColumn(c.Field, c.Column)
			found = append(found, faults(err)...)
		}
	}
	return found
}

// Dangling returns the fields of a resource that refer to something deleted, or that would add cards to a
// declared board. If a board was deleted, the fields with its columns are left out. Without references it returns nil.
func Dangling[T any](refs *References, k *Kind[T], v *T) (fields []string) {
	if refs == nil {
		return nil
	}
	spec := reflect.New(reflect.TypeOf(k.Spec(v)).Elem()).Elem()
	spec.Set(reflect.ValueOf(k.Spec(v)).Elem())
	eachRef(spec, "", func(field, kind, id string) string {
		bot := refs.Bots[tracker.NameOf(id)]
		login := kind == "actor" && tracker.NameOf(id) == id
		if kind == "board" && refs.Board(id) == nil || kind != "board" && !login && (bot == nil || bot.ID != id) {
			fields = append(fields, field)
		}
		return id
	})
	for _, c := range ColumnRefs(v) {
		if b := refs.Board(c.BoardID); b != nil && !b.IsRetired() && b.Column(c.Column) == nil && !slices.Contains(fields, c.Field) {
			fields = append(fields, c.Field)
		}
	}
	return slices.Concat(fields, refs.declaredMarks(v), refs.inputMarks(v))
}

// faults returns the *tracker.FieldErrors among errs.
func faults(errs ...error) (found []tracker.FieldError) {
	for _, err := range errs {
		if fe, ok := err.(*tracker.FieldError); ok { //nolint:errorlint // checks return nothing else
			found = append(found, *fe)
		}
	}
	return found
}

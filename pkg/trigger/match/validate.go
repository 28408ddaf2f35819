package match

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/text/fieldpath"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of what a subscription may hold.
const (
	subscriptionListMax = 100
	argsMax             = 50
	argMaxBytes         = 4096
	// expressionsMaxBytes is the maximum of ExpressionBytes in one request. To compile
	// so much takes well under a second.
	expressionsMaxBytes = 100_000
	// ExpressionsOfTenantMax is the maximum of ExpressionBytes in all subscriptions of a
	// tenant, and in all its bots. Replicas keep them compiled, which can take a hundred
	// times as much memory.
	ExpressionsOfTenantMax = 200_000
	// expressionBytes is added for each expression, since short ones take time too.
	expressionBytes = 30
)

var argName = lazyregexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,62}$`)

// FieldPath returns the path of a field for an error. Unusual keys are quoted and cut.
func FieldPath(path, key string) string { return fieldpath.Join(path, key) }

// Validate returns a *tracker.FieldError if the subscription is invalid.
func Validate(s *trigger.Subscription) error {
	if found := Faults(s); len(found) > 0 {
		return &found[0]
	}
	return nil
}

// Faults returns everything that is wrong with a subscription. It compiles all
// expressions, which takes most of the time.
func Faults(s *trigger.Subscription) []tracker.FieldError {
	var f faults
	if !tracker.ValidName(s.Name()) {
		f.add("name", "must match [a-z0-9][a-z0-9-]{0,62}")
	}
	f.checkActions(s)
	if s.Mode != "" && s.Mode != trigger.ModeDirect && s.Mode != trigger.ModePromote {
		f.add("mode", "must be %s or %s", trigger.ModeDirect, trigger.ModePromote)
	}
	if s.ToColumn != "" && s.Mode != trigger.ModePromote {
		f.add("to_column", "only a trigger with mode %s moves the card", trigger.ModePromote)
	}
	if m := s.MaxPerMinute; m != nil && (*m < 0 || *m > trigger.MaxPerMinuteMax) {
		f.add("max_per_minute", "must be 0 to %d; 0 turns the storm guard off", trigger.MaxPerMinuteMax)
	}
	if !slices.Contains([]trigger.Outsiders{"", trigger.OutsidersHold, trigger.OutsidersAllow, trigger.OutsidersIgnore}, s.Outsiders) {
		f.add("outsiders", "must be %s, %s or %s", trigger.OutsidersHold, trigger.OutsidersAllow, trigger.OutsidersIgnore)
	}
	if s.Feed {
		f.checkFeed(s)
		f.checkArgs("args", s.Args)
		f.checkExpressions(s)
		return f
	}
	if s.Compact {
		f.add("compact", "is allowed only with feed")
	}
	f.checkFilters(s)
	f.checkCards(s)
	f.checkCommand(&s.On)
	f.checkSchedule(s)
	f.checkDue(s)
	f.checkWaits(s)
	f.checkDigest(s)
	f.checkRounds(s)
	f.checkAlerts(s)
	f.checkLeave(s)
	f.checkLists(s)
	f.checkArgs("args", s.Args)
	f.checkArgs("vars", s.Vars)
	f.checkExpressions(s)
	return f
}

// faults collects errors.
type faults []tracker.FieldError

func (f *faults) add(field, want string, args ...any) {
	*f = append(*f, tracker.FieldError{Field: field, Want: fmt.Sprintf(want, args...)})
}

func (f *faults) checkRounds(s *trigger.Subscription) {
	switch {
	case s.Rounds < 0 || s.Rounds > trigger.RoundsMax:
		f.add("rounds", "must be 1 to %d, or 0 for none", trigger.RoundsMax)
	case s.Rounds == 0:
	case !s.Launches():
		f.add("rounds", "counts a bot's launches, so it can't be combined with do or with mode %s", trigger.ModePromote)
	case !s.Type().Allows(ruletype.Rounds):
		f.add("rounds", "can't be combined with on.schedule")
	}
}

func (f *faults) checkFilters(s *trigger.Subscription) {
	stateless := noConditions(&s.If) && s.When == ""
	switch {
	case noFilters(&s.On) && stateless:
		f.add("on, if", "at least one event filter or state condition is required: a trigger that matches everything is rejected")
	case stateless && s.Type() == ruletype.State: // checkWaits checks those with timers
		f.add("on, if", "name a kind, a from or to column, or a state condition: sources, boards and actors alone would match everything they do")
	}
	for i, k := range s.On.Kinds {
		if !trigger.InfoOf(k).Selectable {
			f.add(fmt.Sprintf("on.kinds[%d]", i), "must be one of %v, or a custom kind: %s", EventKinds(), trigger.CustomKindRule(k))
		}
	}
	if (s.On.From != "" || s.On.To != "") && len(s.On.Kinds) > 0 && !slices.Contains(s.On.Kinds, tracker.KindMoved) &&
		(s.On.From != "" || !slices.Contains(s.On.Kinds, tracker.KindCreated)) {
		f.add("on.kinds", "from and to need %s among the kinds", tracker.KindMoved)
	}
	known := len(*f)
	for i, src := range s.On.Sources {
		if src != trigger.SourceBoard && src != trigger.SourceCustom && src != trigger.SourceExternal {
			f.add(fmt.Sprintf("on.sources[%d]", i), "must be %q, %q or %q: nothing else emits events in this version", trigger.SourceBoard, trigger.SourceCustom, trigger.SourceExternal)
		}
	}
	if len(*f) > known {
		return // the check below needs valid sources
	}
	if want := checkSources(&s.On); want != "" {
		f.add("on", "%s", want)
	}
}

func (f *faults) checkCommand(on *trigger.EventFilter) {
	name := tracker.CommandName(on.Command)
	switch {
	case on.Command == "":
	case name == "" || tracker.ParseCommand("/"+name).Name != name:
		f.add("on.command", "must be one word of letters, digits, - and _, such as /fix")
	case on.From != "" || on.To != "" || on.Schedule != "":
		f.add("on.command", "can't be combined with from, to or schedule: use if.columns to require a column")
	case slices.ContainsFunc(on.Kinds, func(k tracker.Kind) bool { return k != tracker.KindCommented }):
		f.add("on.kinds", "must be empty or %s if on.command is set", tracker.KindCommented)
	}
}

func (f *faults) checkLists(s *trigger.Subscription) {
	for _, l := range []struct {
		field string
		list  []string
		max   int
	}{
		{"on.actors", s.On.Actors, tracker.AssigneeMaxBytes},
		{"if.columns", s.If.Columns, tracker.LabelMaxBytes},
		{"if.labels_all", s.If.LabelsAll, tracker.LabelMaxBytes},
		{"if.labels_any", s.If.LabelsAny, tracker.LabelMaxBytes},
		{"if.labels_none", s.If.LabelsNone, tracker.LabelMaxBytes},
		{"if.assignees", s.If.Assignees, tracker.AssigneeMaxBytes},
		{"consume", s.Consume, tracker.LabelMaxBytes},
	} {
		if len(l.list) > subscriptionListMax {
			f.add(l.field, "must have at most %d entries", subscriptionListMax)
			return
		}
		for i, v := range l.list {
			if tracker.Fold(v) == "" || len(v) > l.max {
				f.add(fmt.Sprintf("%s[%d]", l.field, i), "1 to %d bytes", l.max)
			}
		}
	}
	asked := append(foldAll(s.If.LabelsAll), foldAll(s.If.LabelsAny)...)
	for i, c := range foldAll(s.Consume) {
		if c != "" && !slices.Contains(asked, c) {
			f.add(fmt.Sprintf("consume[%d]", i), "must also appear in if.labels_all or if.labels_any: only a label that the trigger requires can be consumed")
		}
	}
}

func (f *faults) checkArgs(field string, args map[string]string) {
	if len(args) > argsMax {
		f.add(field, "must have at most %d entries", argsMax)
	}
	for _, name := range slices.Sorted(maps.Keys(args)) {
		if !argName.MatchString(name) {
			f.add(FieldPath(field, name), "names must match %s", argName)
		}
	}
}

func (f *faults) checkExpressions(s *trigger.Subscription) {
	f.checkMemberData(s)
	if s.When != "" {
		when, err := compileWhen(s.When, s.On.Zone, FiresOnEvent(s))
		f.checkBody(s, when)
		f.checkFiles(s, when)
		if fault, ok := errors.AsType[*tracker.FieldError](err); ok {
			*f = append(*f, *fault)
		}
	}
	if n := ExpressionBytes(s); n > expressionsMaxBytes {
		f.add("args", "the strings with expressions total %d bytes, at most %d are allowed", n, expressionsMaxBytes)
		return
	}
	_, found := compileActions(s)
	*f = append(*f, found...)
	_, found = compileArgs("vars", s.Vars, s.On.Zone, false)
	*f = append(*f, found...)
	templates, found := compileArgs("args", s.Args, s.On.Zone, s.Digest)
	*f = append(*f, found...)
	for _, name := range slices.Sorted(maps.Keys(templates)) {
		if s.Mode == trigger.ModePromote && templates[name].readsBody() {
			f.add(FieldPath("args", name), "can't use card.body in the mode %s, which stores the args on the card itself", trigger.ModePromote)
		}
	}
}

// ExpressionBytes returns how much there is to compile in a subscription: the length of
// all texts with expressions, and 30 bytes for each expression. Texts that are too long
// don't count, since they are not compiled.
func ExpressionBytes(s *trigger.Subscription) (n int) {
	if s.When != "" && len(s.When) <= whenMaxBytes {
		n = len(s.When) + expressionBytes
	}
	texts := slices.AppendSeq(slices.Collect(maps.Values(s.Args)), maps.Values(s.Vars))
	for _, a := range s.Actions() {
		for _, text := range a.Texts() {
			texts = append(texts, *text)
		}
	}
	for _, v := range texts {
		if k := strings.Count(v, "${"); k > 0 && len(v) <= argMaxBytes {
			n += len(v) + k*expressionBytes
		}
	}
	return n
}

func noConditions(c *trigger.Conditions) bool {
	return len(c.Columns)+len(c.LabelsAll)+len(c.LabelsAny)+len(c.LabelsNone)+len(c.Assignees) == 0
}

func noFilters(f *trigger.EventFilter) bool {
	return len(f.Kinds)+len(f.Sources)+len(f.Actors) == 0 && f.From == "" && f.To == "" && f.BoardID == "" && f.Schedule == "" && f.Command == ""
}

// EventKinds lists the kinds of events that a subscription may ask for, apart from custom kinds.
func EventKinds() []tracker.Kind {
	return trigger.KindsWhere(func(i trigger.KindInfo) bool { return i.Selectable })
}

// checkSources returns an error text if the sources never emit the kinds that the
// subscription names; otherwise "".
func checkSources(f *trigger.EventFilter) string {
	kinds := trigger.KindsWhere(func(i trigger.KindInfo) bool { return i.Selectable && i.Source == trigger.SourceCustom })
	asked := slices.ContainsFunc(f.Kinds, func(k tracker.Kind) bool { return slices.Contains(kinds, k) })
	custom := slices.Contains(f.Sources, trigger.SourceCustom)
	external := slices.Contains(f.Sources, trigger.SourceExternal)
	switch {
	case len(f.Sources) > 0 && external != slices.ContainsFunc(f.Kinds, trigger.IsCustomKind):
		return fmt.Sprintf("custom kinds, such as ci.failed, and only those come from the source %s: name both, or no source", trigger.SourceExternal)
	case custom && !asked:
		return fmt.Sprintf("the source %s emits only %v in this version: name one of them among the kinds", trigger.SourceCustom, kinds)
	case asked && len(f.Sources) > 0 && !custom:
		return fmt.Sprintf("%v come only from the source %s: add that source, or name none", kinds, trigger.SourceCustom)
	}
	return ""
}

package trigger

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/internal/text/fieldpath"
)

// Type returns what makes the subscription fire: event, command, state, timer, idle, schedule, sweep, digest or feed.
func (s *SubscriptionSpec) Type() ruletype.Type {
	return ruletype.Of(ruletype.Given{
		Kinds:    len(s.On.Kinds) > 0,
		From:     s.On.From != "",
		To:       s.On.To != "",
		Command:  s.On.Command != "",
		Schedule: s.On.Schedule != "",
		Board:    s.On.BoardID != "",
		For:      s.For != "",
		Idle:     s.Idle != "",
		Digest:   s.Digest,
		Feed:     s.Feed,
	})
}

// Timed reports whether the subscription gives each matching card a timer: it has `for`, or idle without a schedule.
func (s *SubscriptionSpec) Timed() bool { return s.Type().Timed() }

// IdleTimed reports whether the subscription has timers that activity postpones.
func (s *SubscriptionSpec) IdleTimed() bool { return s.Type() == ruletype.Idle }

// Sweeps reports whether the subscription is a schedule over the cards of a board.
func (s *SubscriptionSpec) Sweeps() bool { return s.Type().SelectsCards() }

// ScheduledOnce reports whether each time of the subscription's schedule gives one launch, which has no card.
func (s *SubscriptionSpec) ScheduledOnce() bool { return !s.Type().HasCard() }

// Expressions yields the field and the source of each CEL expression in `when`, args, vars and the actions, in that
// order. A field is a path such as "args.text" or "do.add_labels[0]".
func (s *SubscriptionSpec) Expressions() iter.Seq2[string, string] {
	return func(yield func(field, source string) bool) {
		more := s.When == "" || yield("when", s.When)
		for _, name := range slices.Sorted(maps.Keys(s.Args)) {
			for _, source := range exprtext.All(s.Args[name]) {
				more = more && yield(fieldpath.Join("args", name), source)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(s.Vars)) {
			for _, source := range exprtext.All(s.Vars[name]) {
				more = more && yield(fieldpath.Join("vars", name), source)
			}
		}
		for path, action := range s.Actions() {
			for field, text := range action.Texts() {
				for _, source := range exprtext.All(*text) {
					more = more && yield(path+"."+field, source)
				}
			}
		}
	}
}

// section is a set of the parts of a subscription that have expressions.
type section int

const (
	inWhen section = 1 << iota
	inArgs         // and vars
	inActions
	anywhere = inWhen | inArgs | inActions
)

// sectionOf returns the section of a field that Expressions yields.
func sectionOf(field string) section {
	switch {
	case field == "when":
		return inWhen
	case strings.HasPrefix(field, "args"), strings.HasPrefix(field, "vars"):
		return inArgs
	}
	return inActions
}

// fieldReading returns the first field with an expression that reads one of the paths; "" if there is none. For
// args and vars, it omits the entry's name.
func (s *SubscriptionSpec) fieldReading(paths ...exprtext.Path) string {
	for field, source := range s.Expressions() {
		if !exprtext.ReadsAny(source, paths...) {
			continue
		}
		if sectionOf(field) == inArgs {
			return field[:strings.IndexAny(field, ".[")]
		}
		return field
	}
	return ""
}

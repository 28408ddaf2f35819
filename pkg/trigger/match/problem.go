package match

import (
	"cmp"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var noProblem = &trigger.ProblemReport{}

// eventProblem is event.problem.
var eventProblem = field(types.NewObjectType("Problem"),
	func(f *Facts) any { return cmp.Or(f.e.Problem, noProblem) },
	func(f *Facts) bool { return f.e.Problem != nil })

var problemFields = map[string]*types.FieldType{
	"id":      textField(func(p *trigger.ProblemReport) string { return p.ID }),
	"kind":    textField(func(p *trigger.ProblemReport) string { return p.Kind }),
	"summary": textField(func(p *trigger.ProblemReport) string { return p.Summary }),
	"url":     textField(func(p *trigger.ProblemReport) string { return p.URL }),
	"count":   field(cel.IntType, func(p *trigger.ProblemReport) any { return types.Int(p.Count) }, func(p *trigger.ProblemReport) bool { return p.Count != 0 }),

	"by_member": field(cel.BoolType, func(p *trigger.ProblemReport) any { return types.Bool(p.ByMember) }, func(p *trigger.ProblemReport) bool { return p.ByMember }),
}

// checkAlerts rejects the settings with which a subscription would never hear of the problems that it names.
func (f *faults) checkAlerts(s *trigger.Subscription) {
	if !s.Alerts() {
		return
	}
	when := Stored(s).when
	for _, c := range []struct {
		field     string
		needsCard bool
	}{
		{"on.board", s.On.BoardID != ""},
		{"on.from", s.On.From != ""},
		{"on.to", s.On.To != ""},
		{"if", !noConditions(&s.If)},
		{"when", when != nil && when.card},
		{"mode", s.Mode == trigger.ModePromote},
		{"do", s.Do != nil && s.Do.EditsCard()},
		{"then", s.Do == nil && s.EditsCard()},
	} {
		if c.needsCard {
			f.add(c.field, "needs a card, but a problem belongs to the whole tenant and has none")
		}
	}
	if len(s.On.Actors) > 0 && !tracker.ContainsFold(s.On.Actors, trigger.ProblemActor) {
		f.add("on.actors", "excludes problems, which triggerd itself reports: to select some, use event.problem in when")
	}
	if s.MaxPerMinute != nil && *s.MaxPerMinute > 0 {
		f.add("max_per_minute", "does not apply: the storm guard never pauses a trigger for problems")
	}
}

package lint

import (
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// LacksComments says which connection hides comments from a subscription with idle; "" if none does.
func (r *Tenant) LacksComments(s *trigger.Subscription) string {
	if s.Idle == "" || !s.Type().Allows(ruletype.IdleTime) {
		return ""
	}
	trackers, _ := r.TrackersOf(s.On.BoardID)
	i := slices.IndexFunc(trackers, func(t BoardTracker) bool { return !t.SyncsComments() })
	if i < 0 {
		return ""
	}
	if s.ByMember {
		return "the tracker's comments are not imported, so an issue under discussion would count as idle: ask an editor to import them"
	}
	return fmt.Sprintf("the connection %[1]s does not import comments, so an issue under discussion would count as idle: "+
		"set comments: true on it, or run `triggerd connections edit %[1]s --comments`", trackers[i].Name())
}

// warnOfIdle warns of a connection that has stopped importing comments, and of a schedule with idle that requires
// a label which an action adds.
func (r *Tenant) warnOfIdle(w *warnings, s *trigger.Subscription) {
	if want := r.LacksComments(s); want != "" {
		w.add("idle", "%s", want)
	}
	if !s.Sweeps() && !s.EditsCard() {
		return
	}
	noWait := "An action is no activity, so the schedule does not wait after that label. To wait, use idle or for without a schedule"
	withIdle := "with idle"
	if s.ByMember {
		withIdle = "for cards without activity"
		noWait = "An action is no activity, so the schedule does not wait after that label. To wait, use a trigger without a schedule"
	}
	for _, other := range r.others(s) {
		if _, label := addsLabelOf(other, s); label != "" {
			w.add("idle", "the trigger %s adds the required label %s. %s", r.mention(s, other), r.label(s, label), noWait)
		}
		if path, label := addsLabelOf(s, other); label != "" {
			w.add(path+".add_labels", "the trigger %s has a schedule %s, and requires the label %s. %s", r.mention(s, other), withIdle, r.label(s, label), noWait)
		}
	}
}

// addsLabelOf returns an action of a subscription, and a label that it adds and that a schedule with idle requires.
func addsLabelOf(s, schedule *trigger.Subscription) (path, label string) {
	if !schedule.Sweeps() || schedule.Idle == "" || !scopesOverlap(s, schedule) {
		return "", ""
	}
	required := slices.Concat(schedule.If.LabelsAll, schedule.If.LabelsAny)
	for _, l := range match.Literals(schedule.When, []string{"card.labels"}) {
		if l.Required {
			required = append(required, l.Value)
		}
	}
	for path, a := range s.Actions() {
		if i := slices.IndexFunc(a.AddLabels, tracker.InFold(required)); i >= 0 {
			return path, a.AddLabels[i]
		}
	}
	return "", ""
}

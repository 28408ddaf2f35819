package convert

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// schedule is an entry of a workflow's on.schedule.
type schedule struct{ cron, zone string }

// schedules returns at least one schedule for the step's sweeps.
func (s *step) schedules() (found []schedule) {
	const schedulesMax = 24
	for _, item := range event(s.workflow, "schedule").items() {
		entry := schedule{item.get("cron").text(), item.get("timezone").text()}
		_, cronErr := cron.Parse(entry.cron, time.UTC)
		_, zoneErr := cron.Zone(cmp.Or(entry.zone, "UTC"))
		if err := cmp.Or(cronErr, zoneErr); err != nil {
			s.doubts.addf("The schedule in line %d is invalid: %v.", item.line, err)
			break
		}
		if len(found) == schedulesMax {
			s.notes.addf("Only the first %d schedules are converted.", schedulesMax)
			break
		}
		found = append(found, entry)
	}
	if len(found) == 0 {
		s.doubts.addf("The workflow has no valid schedule. The triggers would act every day.")
		return []schedule{{cron: "0 0 * * *"}}
	}
	return found
}

// convertScheduled adds the triggers of a step that works through issues and pull requests on a schedule.
func (c *converter) convertScheduled(s *step, translate func(*inputs) []draft) {
	s.checkIfs("schedule")
	schedules := s.schedules()
	var drafts []draft
	for _, d := range mergeSubjects(s.draftsFor(issues, translate), s.draftsFor(pulls, translate)) {
		if !d.sweeps {
			drafts = append(drafts, d)
			continue
		}
		for _, entry := range schedules {
			d.spec.On.Schedule = entry.cron
			d.spec.On.Zone = entry.zone
			drafts = append(drafts, d)
		}
	}
	c.add(s, drafts)
	if len(s.triggers) > 0 {
		s.notes.addf("A bot's comments and labels are no activity for triggerd, unless the bot is the item's author. A sweep takes all items that are due.")
	}
}

func (s *step) draftsFor(about subject, translate func(*inputs) []draft) []draft {
	in := &inputs{subject: about, step: s}
	drafts := slices.DeleteFunc(translate(in), draft.neverFires)
	if len(drafts) == 0 {
		for _, doubt := range in.doubts {
			s.gaps.addf("%s", doubt)
		}
		return nil
	}
	for i := range drafts {
		drafts[i].doubts = slices.Concat(in.doubts, drafts[i].doubts)
	}
	return drafts
}

// mergeSubjects makes one draft of two that differ only in their subject. The others get the subject in their names.
func mergeSubjects(ofIssues, ofPulls []draft) (merged []draft) {
	for _, d := range ofIssues {
		i := slices.IndexFunc(ofPulls, func(other draft) bool { return other.name == d.name })
		switch {
		case i < 0:
			merged = append(merged, d.about(issues))
			continue
		case actAlike(d, ofPulls[i]):
			d.defaults = slices.Concat(d.defaults, ofPulls[i].defaults)
			d.spec.On.Cards = trigger.CardsAll
			merged = append(merged, d)
		default:
			merged = append(merged, d.about(issues), ofPulls[i].about(pulls))
		}
		ofPulls = slices.Delete(ofPulls, i, i+1)
	}
	for _, d := range ofPulls {
		merged = append(merged, d.about(pulls))
	}
	return merged
}

func actAlike(a, b draft) bool {
	a.defaults = b.defaults
	return reflect.DeepEqual(a, b)
}

func (d draft) about(only subject) draft {
	d.name += " " + only.plural
	d.spec.On.Cards = only.cards
	return d
}

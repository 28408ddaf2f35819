package ops

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule/chain"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// This file words the forecast that apply, the editor and a run for all cards show.

// week is the period in which a weekday names one day.
const week = 7 * 24 * time.Hour

// sweepLine says what a sweep would do: "next sweep (Tue 09:00): 100 of 112 open cards; moves 100 to Done".
func (x *Explainer) sweepLine(ctx context.Context, lead string, found *Matching, t *changeCount) (string, error) {
	scope, err := x.scopeOf(ctx, t)
	if err != nil {
		return "", err
	}
	return withChanges(fmt.Sprintf("%s: %d of %s", lead, found.Total, scope), t), nil
}

// timerLine says how many cards wait, when they are due, and what happens to them.
func timerLine(found *Matching, t *changeCount) string {
	var lead string
	switch later := found.Total - found.DueNow; {
	case found.Total == 0:
		return "timers: no card waits"
	case found.Total == 1 && later == 0:
		lead = "1 card waits, and is due now"
	case found.Total == 1:
		lead = "1 card waits, and is due " + t.timeOf(found.Cards[0].DueAt)
	case found.DueNow == 0:
		lead = fmt.Sprintf("%d cards wait, the first are due %s", found.Total, t.timeOf(found.Cards[0].DueAt))
	default:
		lead = fmt.Sprintf("%d cards wait, %d due now and %d later", found.Total, found.DueNow, later)
	}
	return withChanges("timers: "+lead, t)
}

// runAllLine says how many cards a run for all cards would take; nil if found already says that, or no run is possible.
func (x *Explainer) runAllLine(ctx context.Context, m *match.Matcher, found *Matching) ([]string, error) {
	s := m.Subscription()
	dependsOnTime := s.Timed() || s.Idle != "" || s.When != ""
	if !dependsOnTime || m.EventField() != "" {
		return nil, nil
	}
	today, err := countMatching(ctx, x.store, m, &trigger.Sweep{At: x.store.Now()})
	repeats := today.Total == found.Total && (s.Sweeps() || found.Total == 0)
	if err != nil || repeats {
		return nil, err
	}
	return []string{"a run for all cards would take " + wording.Plural(today.Total, "card") + " today"}, nil
}

// pastLines say for how many cards the past events of a period would have fired the trigger, and what the log lacks.
// They add the latter to dry.Caveats.
func pastLines(dry *DryRun, period time.Duration, now time.Time, t *changeCount) []string {
	line := "last " + wording.Span(period)
	if dry.From.After(now.Add(-period)) {
		line = "since " + t.timeOf(dry.From)
	}
	clauses := []string{line + ": would have fired for " + wording.Plural(dry.Fired, "card")}
	from := dry.From
	if dry.LogFrom.IsZero() {
		clauses = append(clauses, "the log has no events yet")
	} else if dry.LogFrom.After(from) {
		from = dry.LogFrom
		clauses = append(clauses, "the log exists only since "+t.timeOf(from))
	}
	lines := []string{strings.Join(clauses, "; ")}
	for i := range t.hooks {
		if began := t.hooks[i].Follow.Import.BeganAt; began.After(from) {
			lines = append(lines, "connection "+t.hooks[i].Name()+" imported issues on "+t.timeOf(began)+", and the log lacks their earlier events")
		}
	}
	dry.Caveats = slices.Concat(dry.Caveats, clauses[1:], lines[1:])
	return lines
}

// timeOf words a time in the reader's zone.
func (t *changeCount) timeOf(at time.Time) string {
	return at.In(t.zone).Format("Mon 2006-01-02 15:04 MST")
}

// sweepTime words the time of a sweep, in the trigger's zone. It names that zone if the reader's clock shows another time.
func (t *changeCount) sweepTime(at, now time.Time) string {
	layout := "Mon 2006-01-02 15:04"
	if at.Sub(now) < week-24*time.Hour {
		layout = "Mon 15:04"
	}
	if at.Format(layout) != at.In(t.zone).Format(layout) {
		layout += " MST"
	}
	return at.Format(layout)
}

func withChanges(lead string, t *changeCount) string {
	parts := append([]string{lead, t.String()}, t.stateChanges()...)
	if t.m.Subscription().Approve && t.acting > 0 {
		parts = append(parts, "each after an approval")
	}
	if t.undecided > 0 {
		parts = append(parts, fmt.Sprintf("%d of these may not match, because their milestone, type, priority and age are not read yet", t.undecided))
	}
	if t.unplayed > 0 {
		parts = append(parts, "the count was cut, and lacks the changes of "+wording.Many(t.unplayed, "card"))
	}
	if takes := t.pacedTime(); takes >= time.Minute {
		parts = append(parts, wording.Roughly(takes))
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "; ")
}

// pacedTime returns how long the counted work takes at the pace of its trackers or of Slack; 0 if nothing paces it.
func (t *changeCount) pacedTime() (longest time.Duration) {
	s := t.m.Subscription()
	if s.Type() == ruletype.Digest {
		return 0
	}
	if s.Do == nil {
		return pace.Estimate(pace.Work{Bot: t.bot, Cards: t.acting})
	}
	for _, n := range t.planner.Connections(s.On.BoardID) {
		longest = max(longest, pace.Estimate(pace.Work{Hook: n.Hook, Action: s.Do, Cards: t.issues[n.Hook.ID], Pulls: s.On.Cards.NamesPulls()}))
	}
	return longest
}

// scopeOf words how many cards a sweep looks at: "112 open cards".
func (x *Explainer) scopeOf(ctx context.Context, t *changeCount) (string, error) {
	s := t.m.Subscription()
	m := t.m.WithBoards(t.boards)
	total := 0
	atLeast := ""
	noun := "open card"
	for _, board := range t.boards {
		for _, column := range board.Columns {
			if cmp.Or(s.On.BoardID, board.ID) != board.ID || m.Finished(&tracker.Snapshot{BoardID: board.ID, ColumnID: column.ID}) {
				continue
			}
			n, err := x.store.CardCount(ctx, s.TenantID, board.ID, column.ID)
			if err != nil {
				return "", err
			}
			total += n
			if n >= tracker.CardCountMax {
				atLeast = "at least "
			}
			mayHaveFinished := board.IsDeclared() && len(board.Declared.TerminalLabels) > 0 // the count ignores labels
			if column.Terminal || mayHaveFinished {
				noun = "card"
			}
		}
	}
	return atLeast + wording.Plural(max(total, t.acting), noun), nil
}

// canFireMax is how many triggers a forecast names.
const canFireMax = 20

// canFire returns the names of the other triggers that the trigger's actions can fire, and the line that lists them.
func (x *Explainer) canFire(ctx context.Context, s *trigger.Subscription, t *changeCount) (names, line []string, _ error) {
	if s.Do == nil && s.Then.IsZero() {
		return nil, nil, nil
	}
	stored, err := x.store.Subscriptions().List(ctx, s.TenantID)
	if err != nil {
		return nil, nil, err
	}
	var others []*trigger.Subscription
	for i := range stored {
		if stored[i].Name() != s.Name() {
			others = append(others, &stored[i])
		}
	}
	var finder chain.Finder
	mentions := make(map[string]string) // by name
	for _, action := range s.Actions() {
		for _, fired := range finder.FiredBy(t.planner, chain.Action{CardAction: action, Of: s}, others) {
			mentions[fired.Name()] = t.called.MentionOf(fired)
		}
	}
	return slices.Sorted(maps.Keys(mentions)), canFireLine(slices.Sorted(maps.Values(mentions))), nil
}

// canFireLine returns the line with those names; nil if there are none.
func canFireLine(names []string) []string {
	if len(names) == 0 {
		return nil
	}
	if more := len(names) - canFireMax; more > 0 {
		names = append(slices.Clone(names[:canFireMax]), "and "+strconv.Itoa(more)+" more")
	}
	return []string{"can fire: " + strings.Join(names, ", ")}
}

// skippedWait returns the line for a wait that a run for all cards skips; nil if there is none.
func skippedWait(s *trigger.Subscription) []string {
	if !s.Timed() {
		return nil
	}
	line := "skips the wait: it also fires for cards that have met its conditions for less than " + cmp.Or(s.For, s.Idle)
	if s.Idle != "" {
		line += ", unless they had activity in that time"
	}
	return []string{line}
}

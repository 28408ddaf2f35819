package plan

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/timers"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/plan/handover"
	"github.com/triggerd/triggerd/internal/plan/planned"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// tenant is the configuration that the cards of one page share.
type tenant struct {
	Params
	now time.Time
	// rules are the enabled triggers, in the order of their ids.
	rules       []*rule
	byID        map[string]*rule
	planner     *editplan.Planner
	connections Connections
	box         *sandbox
	engine      *engine.Stepper
	// names has the display names for the texts of steps.
	names tracker.NameSource
	// handover is nil unless the store shows a policy's file.
	handover *handover.Handover
	// baseline has the saved configuration, if the plan is compared with that.
	baseline *tenant
	// columnID, if set, narrows the cards of BoardID.
	columnID string
	// onlyMatching leaves out the cards that no timer or sweep may act on, whatever rows they have.
	onlyMatching bool
	unfinished   unfinishedRows
	// tailFarBehind is set if the log has more unmatched events than the plan reads.
	tailFarBehind bool
}

// rule is an enabled trigger.
type rule struct {
	// saved is the trigger as it is stored, and played as the sandbox has it.
	saved, played *trigger.Subscription
	m             *match.Matcher
	needs         Needs
	// whole is the matcher of saved, once tryCreate has needed it.
	whole *match.Matcher
	// hadTimer is set while the scheduler has yet to start the timers of existing cards.
	hadTimer func(*tracker.Card) bool
	// lastDay is nil until an attempt has needed it for max_per_card.
	lastDay *dayRows
	// schedule is nil unless the trigger is a sweep.
	schedule *schedule
}

// readTenants reads the configuration of p.Store, and that of p.Baseline if it is set.
func readTenants(ctx context.Context, p Params) (*tenant, error) {
	subs, err := p.Store.Subscriptions().List(ctx, p.TenantID)
	if err != nil {
		return nil, err
	}
	t, err := readTenant(ctx, p, subs, p.Store.Now())
	if err != nil || p.Baseline == nil {
		return t, err
	}
	p.Store = p.Baseline
	if subs, err = p.Store.Subscriptions().List(ctx, p.TenantID); err != nil {
		return nil, err
	}
	t.baseline, err = readTenant(ctx, p, subs, t.now)
	return t, err
}

func readTenant(ctx context.Context, p Params, subs []trigger.Subscription, now time.Time) (*tenant, error) {
	t := &tenant{Params: p, now: now, byID: make(map[string]*rule), box: &sandbox{source: p.Store}}
	if t.Matchers == nil {
		t.Matchers = &engine.Matchers{}
	}
	if withFile, ok := p.Store.(*planned.Store); ok {
		t.handover = withFile.Handover
	}
	if err := t.box.readConfig(ctx, p.TenantID); err != nil {
		return nil, err
	}
	t.names = declared.NamesOf(ctx, p.Store, p.TenantID, t.box.boards.byID)
	var err error
	if t.planner, err = writestate.ReadPlanner(ctx, p.Store, p.TenantID, p.BoardID, maps.Clone(t.box.boards.byID)); err != nil {
		return nil, err
	}
	if t.connections, err = ReadConnections(ctx, p.Store, t.planner.Hooks, p.BoardID); err != nil {
		return nil, err
	}
	t.box.useConnections(t.planner)
	slices.SortFunc(subs, func(a, b trigger.Subscription) int { return cmp.Compare(a.ID, b.ID) })
	var played []*trigger.Subscription
	for i := range subs {
		if subs[i].Disabled || subs[i].Feed {
			continue
		}
		r, err := t.newRule(ctx, &subs[i])
		if err != nil {
			return nil, err
		}
		t.rules = append(t.rules, r)
		t.byID[r.saved.ID] = r
		t.box.subs.add(*r.played)
		played = append(played, r.played)
	}
	targets := trigger.MatchConfig{Hooks: t.planner.Hooks, Projections: t.box.projections.all}
	t.engine = engine.NewStepper(t.box, played, t.Matchers, targets, t.box.boards.byID)
	return t, nil
}

func (t *tenant) newRule(ctx context.Context, s *trigger.Subscription) (r *rule, err error) {
	if err := trigger.CheckFeatures("it", s.Requires); err != nil {
		return nil, &trigger.RefusedError{Op: "plan", ID: s.Name(), Why: err.Error()}
	}
	boards := t.box.boards.byID
	r = &rule{saved: s, played: playable(s), needs: NeedsOf(s)}
	r.m = t.Matchers.Of(r.played).WithBoards(boards)
	if s.Timer.ID != "" && !s.Schedule.Backfill.Done {
		r.hadTimer = engine.HadTimer(s, boards)
	}
	if r.hadTimer != nil && s.Timer.Restored {
		r.hadTimer = func(card *tracker.Card) bool {
			fired, err := timers.FiredBeforeDrop(ctx, t.box.source, r.m, card)
			t.box.sourceErr = cmp.Or(t.box.sourceErr, err)
			return fired
		}
	}
	if s.Sweeps() && !s.ScheduledOnce() {
		r.schedule, err = newSchedule(r.played, t.now)
	}
	return r, err
}

// playable returns a trigger as if it were resumed, and without what depends on other cards or on runs.
func playable(saved *trigger.Subscription) *trigger.Subscription {
	s := new(*saved)
	s.Paused = false
	s.Order = ""
	s.Rounds = 0
	if s.Do != nil {
		s.Do = s.Do.Clone()
		s.Do.Create = nil
	}
	return s
}

// startsByItself reports whether the trigger can fire without a change of its card.
func (r *rule) startsByItself() bool {
	return r.saved.Timed() || r.schedule != nil || r.saved.Schedule.Sweep.Active()
}

// describe adds what applies to all cards.
func (t *tenant) describe(ctx context.Context, out *Plan) error {
	for _, r := range t.rules {
		s := r.saved
		onOtherBoard := t.BoardID != "" && s.On.BoardID != "" && s.On.BoardID != t.BoardID
		switch {
		case onOtherBoard:
			continue
		case s.ScheduledOnce() && t.CardID == "":
			out.Cardless = append(out.Cardless, s.Name())
		case s.Paused && !s.ScheduledOnce():
			out.Paused = append(out.Paused, s.Name())
		}
		if r.startsByItself() && t.CardID == "" {
			t.connections.AddGaps(&out.Incomplete, s)
		}
	}
	pauses, err := trigger.ReadPauses(ctx, t.Store.Pauses(), t.now)
	out.TenantPaused = slices.ContainsFunc(pauses, func(p trigger.Pause) bool {
		return p.BotID == "" && cmp.Or(p.TenantID, t.TenantID) == t.TenantID
	})
	return err
}

package enginetest

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// simSubs are the subscriptions of a simulation. Each without `do` has a bot of its own, of the same id.
var simSubs = map[string]trigger.SubscriptionSpec{
	"plain":  {If: trigger.Conditions{Columns: []string{"ready"}, LabelsAll: []string{ShipIt}}},
	"once":   {If: trigger.Conditions{LabelsAll: []string{ShipIt}}, Consume: []string{ShipIt}},
	"second": {If: trigger.Conditions{LabelsAll: []string{ShipIt}}, Consume: []string{ShipIt}, Rank: 1, OnLeave: trigger.LeaveCancel},
	"unsafe": {On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCreated, tracker.KindMoved, tracker.KindDeleted}}},
	"flow":   simFlow,
	"tidy":   simTidy,
	"revise": simRevise,
	"timer":  {On: trigger.EventFilter{Schedule: "* * * * *"}},
}

var simSubIDs = slices.Sorted(maps.Keys(simSubs))

func (s *simulation) configure(ctx context.Context) error {
	none := 0
	for _, id := range simSubIDs {
		bot := &trigger.Bot{TenantID: Tenant, ID: id, Revision: 1, BotSpec: trigger.BotSpec{URL: "http://bot.invalid/" + id, Replay: trigger.ReplaySafe}, Secret: "s"}
		if id == "unsafe" {
			bot.Replay = trigger.ReplayUnsafe
		}
		sub := &trigger.Subscription{TenantID: Tenant, ID: id, SubscriptionSpec: simSubs[id]}
		sub.BotID, sub.MaxPerCard = id, &none
		if bot.Reports = id == "flow"; sub.Do != nil {
			sub.BotID = ""
		}
		sub.Edited(s.store.Now())
		if err := errors.Join(s.store.Store.Bots().Save(ctx, bot), match.Validate(sub), s.store.Store.Subscriptions().Save(ctx, sub)); err != nil {
			return err
		}
	}
	_, err := s.store.Store.HeadLift(ctx, Tenant)
	return errors.Join(err, s.store.Store.Boards().Save(ctx, WorkBoard()), s.store.Store.Tenants().Save(ctx, &trigger.Tenant{ID: Tenant, Revision: 1}))
}

// simBots are the bots, as all processes see them.
type simBots struct {
	s *simulation
	// mode says how a bot answers; well if it is not there.
	mode map[string]string
	sent map[string]*simLaunch // by key
	// inDoubt has the rows whose request a process was about to send, or may have been.
	inDoubt map[string]bool
}

// simLaunch is what a bot got under one key.
type simLaunch struct {
	body    string
	started int // how often the bot may have begun
}

// simModes are how a bot may answer.
var simModes = []string{"", "", "is down", "answers, and nobody hears it", "takes its time", "refuses"}

func (s *simulation) botChanges(r *rand.Rand) string {
	bot, mode := simSubIDs[r.IntN(len(simSubIDs))], simModes[r.IntN(len(simModes))]
	s.bots.mode[bot] = mode
	if mode == "" {
		mode = "is well"
	}
	return "the bot " + bot + " " + mode
}

// simBot is the way from a process to the bots.
type simBot struct {
	*view
	bots *simBots
}

func (b simBot) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	mode, sent := "", false
	b.mu.Lock()
	b.bots.inDoubt[r.EffectID] = true
	b.mu.Unlock()
	err := b.call(ctx, "Launch "+keyByID(r), true, func() error {
		mode, sent = b.bots.mode[r.BotID], true
		b.bots.get(b.name, &r, mode)
		return nil
	})
	if mode == "takes its time" && err == nil {
		takes := tick * time.Duration(1+(len(r.Key)+5*r.Attempt)%20)
		err = b.answer(ctx, "Answer "+keyByID(r), false, takes, func() error { return nil })
	}
	// A wait of whole ticks is longer than the engine's own, which is random.
	le := &trigger.LaunchError{Message: "no answer", RetryAfter: 3 * tick}
	switch {
	case !sent:
		le.Message, le.Definite = "no connection", true
	case err != nil, mode == "answers, and nobody hears it":
	case mode == "is down":
		le.Message, le.Status, le.Definite = "503", 503, true
	case mode == "refuses":
		le.Message, le.Status, le.Definite, le.Permanent = "400", 400, true, true
	default:
		return trigger.Launched{RunID: "run"}, nil
	}
	return trigger.Launched{}, le
}

// get is a request that arrives at its bot, and holds it to what a launch promises.
func (b *simBots) get(by string, r *trigger.LaunchRequest, mode string) {
	l := &b.s.store.ledger
	row, err := b.s.store.EffectGet(b.s.store.ctx, r.TenantID, r.EffectID)
	if err != nil {
		l.breaks("R1: %s is launched, and has no row: %v", r.EffectID, err)
		return
	}
	// A report about an earlier attempt ends the claim of the one that is under way.
	if now := b.s.store.Now(); row.Run == nil && (row.State != trigger.StateClaimed || row.Worker != by || now.After(row.NotBefore)) {
		l.breaks("W1, W3: %s launches %s, which is %s by %s until %s; it is %s", by, row.ID, row.State, row.Worker, row.NotBefore.Format(time.TimeOnly), now.Format(time.TimeOnly))
	}
	sub, err := b.s.store.Store.Subscriptions().Get(b.s.store.ctx, Tenant, row.SubscriptionID)
	if err == nil && sub.Guard.DiscardTo >= row.EventSeq && time.Since(b.s.saved[sub.ID]) > simTiming.AttemptDeadline && len(row.History) == 0 {
		l.breaks("W6: %s is launched %v after it was discarded", row.ID, time.Since(b.s.saved[sub.ID]))
	}
	have := b.sent[r.Key]
	if have == nil {
		have = &simLaunch{body: r.Body}
		b.sent[r.Key] = have
	}
	if have.body != r.Body && (len(row.Consume) > 0 || r.BotID == "unsafe") {
		l.breaks("W12: %s is launched with another body", r.Key)
	}
	if mode != "is down" && mode != "refuses" {
		have.started++
	}
	forced := 0
	for _, h := range row.History {
		if h.Action == trigger.ActionForce || h.Action == trigger.ActionReplay {
			forced++
		}
	}
	if r.BotID == "unsafe" && have.started > 1+forced {
		l.breaks("W8: the unsafe bot got %s %d times", r.Key, have.started)
	}
}

// simAction is what a person does at a replica.
type simAction func(ctx context.Context, s *simulation, p *simReplica, about simAbout) error

// simAbout is what an action is about.
type simAbout struct {
	card, sub string
	row       uint64 // which one of the rows
}

var simActions = map[string]simAction{
	"deletes": func(ctx context.Context, s *simulation, p *simReplica, a simAbout) error {
		changed, err := p.Board.Delete(ctx, Tenant, a.card, Mona)
		return s.changed(ctx, p, a.card, changed, err)
	},
	"drags": func(ctx context.Context, s *simulation, p *simReplica, a simAbout) error {
		columns := WorkBoard().Columns
		changed, err := p.change(ctx, a.card, EditBy(Mona, tracker.Edit{Column: columns[a.row%uint64(len(columns))].ID}))
		return s.changed(ctx, p, a.card, changed, err)
	},
	"pauses": func(ctx context.Context, _ *simulation, p *simReplica, a simAbout) error {
		_, err := p.people.SubscriptionPause(ctx, Tenant, a.sub, "mona", "")
		return err
	},
	"resumes": func(ctx context.Context, _ *simulation, p *simReplica, a simAbout) error {
		_, _, err := p.people.SubscriptionResume(ctx, Tenant, a.sub, "mona")
		return err
	},
	"discards": func(ctx context.Context, s *simulation, p *simReplica, a simAbout) error {
		s.did(s.discarded, a.sub)
		_, _, err := p.people.SubscriptionDiscard(ctx, Tenant, a.sub, "mona")
		return err
	},
	"pauses the bot of": func(ctx context.Context, _ *simulation, p *simReplica, a simAbout) error {
		_, err := p.people.Pause(ctx, trigger.Pause{TenantID: Tenant, BotID: a.sub, By: "mona"})
		return err
	},
	"resumes the bot of": func(ctx context.Context, _ *simulation, p *simReplica, a simAbout) error {
		_, err := p.people.Resume(ctx, Tenant, a.sub)
		return err
	},
	"disables": func(ctx context.Context, s *simulation, p *simReplica, a simAbout) error {
		s.did(s.disabled, a.sub)
		return p.edit(ctx, a.sub, func(s *trigger.Subscription) { s.Disabled = true })
	},
	"enables": func(ctx context.Context, _ *simulation, p *simReplica, a simAbout) error { return p.enable(ctx, a.sub) },
	"edits": func(ctx context.Context, _ *simulation, p *simReplica, a simAbout) error {
		return p.edit(ctx, a.sub, func(s *trigger.Subscription) { s.Args = map[string]string{"n": strconv.FormatUint(a.row%100, 10)} })
	},
	"replays a row":  decides(trigger.ActionReplay, trigger.StateFailed),
	"discards a row": decides(trigger.ActionDiscard, trigger.StatePending, trigger.StateFailed, trigger.StateHeld, trigger.StateReconcile),
	"releases a row": decides(trigger.ActionRelease, trigger.StateHeld),
	"forces a row":   decides(trigger.ActionForce, trigger.StateReconcile),
}

// simWhat names what people do, some of it several times: most of it is about cards.
var simWhat = slices.Concat(slices.Sorted(maps.Keys(simActions)), changerNames, changerNames, changerNames, slices.Repeat([]string{"drags"}, 4))

// actionOf returns what a person does: one of simActions, or a change of a card.
func actionOf(name string) simAction {
	if act := simActions[name]; act != nil {
		return act
	}
	return func(ctx context.Context, s *simulation, p *simReplica, a simAbout) error {
		changed, err := p.change(ctx, a.card, changers[name])
		return s.changed(ctx, p, a.card, changed, err)
	}
}

// changed is the rest of a request that changed a card: it is answered, and relays.
func (s *simulation) changed(ctx context.Context, p *simReplica, card string, changed tracker.Changed, err error) error {
	if err != nil {
		return err
	}
	if changed.Event != nil && ctx.Err() == nil {
		s.mu.Lock()
		s.acked = append(s.acked, changed.Event.EID)
		s.mu.Unlock()
	}
	_, err = p.Board.Relay.Card(ctx, Tenant, card)
	return err
}

// did notes what is about to be done to a subscription.
func (s *simulation) did(what map[string]bool, sub string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	what[sub] = true
}

// edit changes a subscription, once.
func (p *simReplica) edit(ctx context.Context, id string, change func(s *trigger.Subscription)) error {
	sub, err := p.Subscriptions().Get(ctx, Tenant, id)
	if err != nil {
		return err
	}
	change(sub)
	sub.Edited(p.Now())
	return p.Subscriptions().Save(ctx, sub)
}

func (p *simReplica) enable(ctx context.Context, id string) error {
	sub, err := p.Subscriptions().Get(ctx, Tenant, id)
	if err != nil || !sub.Disabled {
		return err
	}
	head, err := p.HeadGet(ctx, Tenant)
	if err != nil {
		return err
	}
	return p.edit(ctx, id, func(s *trigger.Subscription) { s.Disabled, s.ActiveFromSeq = false, head.Seq })
}

// decides returns an action that decides about one of the rows in the states.
func decides(action trigger.Action, states ...trigger.State) simAction {
	return func(ctx context.Context, _ *simulation, p *simReplica, a simAbout) error {
		rows, err := p.EffectList(ctx, trigger.EffectQuery{TenantID: Tenant, Limit: 1000})
		rows = slices.DeleteFunc(rows, func(row trigger.Effect) bool { return !slices.Contains(states, row.State) })
		if err != nil || len(rows) == 0 {
			return err
		}
		return p.decide(ctx, &rows[a.row%uint64(len(rows))], action)
	}
}

func (p *simReplica) decide(ctx context.Context, row *trigger.Effect, action trigger.Action) error {
	_, err := p.people.Decide(ctx, trigger.Decision{TenantID: Tenant, EffectID: row.ID, Action: action, By: "mona", StartedAt: row.DeliveryStartedAt})
	return err
}

// resumeAll ends all pauses, and enables what is disabled.
func (s *simulation) resumeAll(ctx context.Context, p *simReplica) error {
	var errs []error
	for _, id := range simSubIDs {
		_, err := p.people.Resume(ctx, Tenant, id)
		_, _, rerr := p.people.SubscriptionResume(ctx, Tenant, id, "mona")
		errs = append(errs, err, rerr, p.enable(ctx, id))
	}
	return errors.Join(errs...)
}

// decideAll decides about the rows that wait for a person. Those of the unsafe bot stay: it is not
// known whether it has begun.
func (s *simulation) decideAll(ctx context.Context, p *simReplica) error {
	rows, err := p.EffectList(ctx, trigger.EffectQuery{TenantID: Tenant, Limit: 1000})
	for i := range rows {
		switch rows[i].State {
		case trigger.StateFailed:
			err = errors.Join(err, p.decide(ctx, &rows[i], trigger.ActionReplay))
		case trigger.StateHeld:
			err = errors.Join(err, p.decide(ctx, &rows[i], trigger.ActionRelease))
		}
	}
	return err
}

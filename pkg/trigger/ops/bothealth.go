package ops

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// botDays is how many days a BotHealth has.
	botDays = 7
	botSpan = botDays * 24 * time.Hour
	// botTimes is how many launches the time of a bot's answers is taken from.
	botTimes = 25
)

// BotState says whether a bot takes launches.
type BotState string

// The states of bots.
const (
	// BotUnknown: no launch has shown it lately.
	BotUnknown BotState = "unknown"
	BotAnswers BotState = "answers"
	// BotRefuses: it answers, but it refused the latest launch for good.
	BotRefuses BotState = "refuses"
	// BotFails: the latest attempt failed, or no process fetches launches any more.
	BotFails  BotState = "fails"
	BotPaused BotState = "paused"
)

// BotHealth says how a bot is, as all replicas see it.
type BotHealth struct {
	Bot   string   `json:"bot"`
	State BotState `json:"state" enum:"unknown,answers,refuses,fails,paused" doc:"unknown: there was no launch in the last seven days"`
	// Since is not set for unknown and answers.
	Since       *time.Time `json:"since,omitempty" doc:"when it began to reject launches or fail, or was paused"`
	NextTry     *time.Time `json:"next_try,omitempty" doc:"when a failed launch is retried"`
	By          string     `json:"by,omitempty" doc:"who paused it"`
	Cause       string     `json:"cause,omitempty" doc:"the latest error, or why it is paused"`
	HeardAt     *time.Time `json:"heard_at,omitempty" doc:"when it last accepted a launch, or asked for one"`
	TookMS      int64      `json:"took_ms,omitempty" doc:"how long it takes to accept a launch: the median of the latest 25"`
	Running     Count      `json:"running"`
	MaxRun      int        `json:"max_running,omitempty" doc:"how many may run at once; absent if there is no limit"`
	Waiting     Count      `json:"waiting"`
	Backlog     *Backlog   `json:"backlog,omitempty" doc:"absent if no launch is queued"`
	Reconcile   Count      `json:"reconcile" doc:"unconfirmed launches"`
	Instances   int        `json:"instances,omitempty" doc:"the workers that are running"`
	Days        []Period   `json:"days" doc:"the last seven days, the latest last"`
	CountedFrom *time.Time `json:"counted_from,omitempty" doc:"set if there were too many launches to count them all: the days are counted from here on"`
}

// ReadBotHealth returns the health of a tenant's bots, in their order.
func ReadBotHealth(ctx context.Context, store trigger.Store, tenantID string, bots []trigger.Bot) ([]BotHealth, error) {
	a, err := readActivity(ctx, store, tenantID, botSpan, bots)
	if err != nil {
		return nil, err
	}
	pauses, err := store.Pauses().List(ctx, "") // also those that have ended: they say since when a bot fails
	if err != nil {
		return nil, err
	}
	var instances []trigger.Instance
	if slices.ContainsFunc(bots, func(b trigger.Bot) bool { return b.Kind == trigger.BotPull }) {
		if instances, err = store.Instances().List(ctx, tenantID); err != nil {
			return nil, err
		}
	}
	queues, err := readQueues(ctx, store, tenantID)
	if err != nil {
		return nil, err
	}
	out := []BotHealth{}
	for _, bot := range bots {
		health := a.bot(&bot)
		if health.Backlog, err = queues.backlog(ctx, bot.ID, 1); err != nil {
			return nil, err
		}
		if health.Days, err = a.periods(ctx, botDays, 24*time.Hour, bot.ID); err != nil {
			return nil, err
		}
		if bot.Kind == trigger.BotPull {
			health.fetched(bot.ID, instances, a.now)
		}
		for _, pause := range pauses {
			health.paused(&bot, &pause, a.now)
		}
		out = append(out, health)
	}
	return out, nil
}

// bot returns what the rows tell of a bot.
func (a *activity) bot(b *trigger.Bot) BotHealth {
	own := func(e *trigger.Effect) bool { return e.BotID == b.ID }
	h := BotHealth{
		Bot: b.Name(), State: BotUnknown, MaxRun: b.MaxRunning(), Waiting: a.count(own, trigger.StatePending, trigger.StateWaiting),
		Running: a.count(own, trigger.StateClaimed, trigger.StateRunning), Reconcile: a.count(own, trigger.StateReconcile),
	}
	h.CountedFrom = a.countedFrom(botSpan)
	var accepted time.Time
	var took []time.Duration
	for _, row := range a.latest {
		at := row.acceptedAt
		if row.botID != b.ID || at.IsZero() {
			continue
		}
		if at.After(accepted) {
			accepted = at
		}
		if !row.claimedAt.IsZero() && !at.Before(row.claimedAt) && len(took) < botTimes && b.Kind != trigger.BotPull {
			took = append(took, at.Sub(row.claimedAt))
		}
	}
	if !accepted.IsZero() {
		h.State, h.HeardAt = BotAnswers, &accepted
	}
	if len(took) > 0 && b.Rate == "" { // with a rate, the claim precedes the request
		slices.Sort(took)
		h.TookMS = took[len(took)/2].Milliseconds()
	}
	latest := accepted
	for _, state := range []trigger.State{trigger.StatePending, trigger.StateFailed} {
		for i := range a.waiting[state] {
			row := &a.waiting[state][i]
			if !own(row) || len(row.Errors) == 0 || row.RunFailed() {
				continue
			}
			failed := &row.Errors[len(row.Errors)-1]
			if !failed.At.After(accepted) {
				continue
			}
			if since := cmp.Or(row.FailingSince, failed.At); since.After(accepted) && (h.Since == nil || since.Before(*h.Since)) {
				h.Since = &since
			}
			if state == trigger.StatePending && row.NotBefore.After(a.now) && (h.NextTry == nil || row.NotBefore.Before(*h.NextTry)) {
				h.NextTry = &row.NotBefore
			}
			if failed.At.After(latest) {
				latest, h.State, h.Cause = failed.At, BotFails, failed.Text()
				if row.Reason == trigger.ReasonPermanent {
					h.State = BotRefuses
				}
			}
		}
	}
	return h
}

// fetched adds what is known of the processes that fetch the bot's launches.
func (h *BotHealth) fetched(botID string, instances []trigger.Instance, now time.Time) {
	var latest time.Time
	for i := range instances {
		if instances[i].BotID != botID {
			continue
		}
		if at := instances[i].At; at.After(latest) {
			latest = at
		}
		if !instances[i].Away(now) && !instances[i].Disconnected {
			h.Instances++
		}
	}
	if latest.IsZero() {
		return
	}
	h.State, h.HeardAt, h.Since, h.Cause = BotAnswers, &latest, nil, ""
	if h.Instances == 0 {
		h.State, h.Since = BotFails, &latest
	}
}

// paused adds what a pause tells of the bot. One by triggerd is for a bot that fails, and ends by
// itself.
func (h *BotHealth) paused(b *trigger.Bot, p *trigger.Pause, now time.Time) {
	if !p.Covers(b.TenantID, trigger.LaneBot(b.ID)) || isBriefRest(p) {
		return
	}
	switch {
	case p.Until.IsZero():
		h.State, h.Since, h.NextTry = BotPaused, &p.At, nil
		h.By, h.Cause = pausedby.Person(p.By), p.Note
		if p.TenantID == "" { // only admins may see who paused all tenants
			h.By, h.Cause = "", ""
		}
	case h.State == BotPaused || h.HeardAt != nil && h.HeardAt.After(p.Until):
	default:
		h.State, h.Since, h.Cause = BotFails, &p.At, p.Note
		if p.Until.After(now) {
			h.NextTry = &p.Until
		}
	}
}

// HookTroubles returns which of a tenant's hooks can't follow their tracker, and which have rejected a
// webhook or its payload. What was before the latest edit of a hook does not count.
func HookTroubles(ctx context.Context, store trigger.Store, hooks []trigger.Hook) (out []Trouble, err error) {
	if len(hooks) == 0 {
		return nil, nil
	}
	list, err := store.HookStates().List(ctx, hooks[0].TenantID)
	if err != nil {
		return nil, fmt.Errorf("read the state of the hooks: %w", err)
	}
	states := make(map[string]*trigger.HookState, len(list))
	for i := range list {
		states[list[i].ID] = &list[i]
	}
	for i := range hooks {
		h := &hooks[i]
		if s := states[trigger.HookFollowID(h.ID)]; s != nil && h.HasToken() {
			out = append(out, syncTroubles(h, *s.Follow, store.Now())...)
		}
		if s := states[trigger.HookDeliveriesID(h.ID)]; s != nil {
			if d := s.Rejected(h, store.Now()); d != nil {
				out = append(out, Trouble{Kind: TroubleWebhook, Tenant: h.TenantID, Hook: h.Name(), Cause: d.Why, Since: &d.At})
			}
			if d := s.WithoutPayload(h, store.Now()); d != nil {
				out = append(out, Trouble{Kind: TroublePayload, Tenant: h.TenantID, Hook: h.Name(), Cause: d.Why, Since: &d.At})
			}
		}
	}
	return out, nil
}

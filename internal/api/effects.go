package api

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Effect is an effect (a row of the outbox) as the API shows it.
type Effect struct {
	ID              string                 `json:"id"`
	Key             string                 `json:"key" doc:"the idempotency key; every call that takes the id accepts it too"`
	Kind            trigger.EffectKind     `json:"kind"`
	State           trigger.State          `json:"state"`
	Outcome         trigger.Outcome        `json:"outcome,omitempty"`
	Reason          trigger.Reason         `json:"reason,omitempty"`
	EventSeq        int64                  `json:"event_seq"`
	EventKind       tracker.Kind           `json:"event_kind"`
	CardID          string                 `json:"card_id"`
	Card            string                 `json:"card,omitempty" doc:"the name that the card had at the event, such as octo/hello#12 or work-7"`
	Title           string                 `json:"title,omitempty" doc:"the title that the card had at the event"`
	DisplayName     string                 `json:"display_name,omitempty" doc:"what the application called the card at the event, such as NW-103"`
	Subscription    string                 `json:"subscription,omitempty"`
	Projection      string                 `json:"projection,omitempty"`
	Hook            string                 `json:"hook,omitempty" doc:"the hook whose effect writes to GitHub"`
	Launch          string                 `json:"launch,omitempty" doc:"the launch that the effect reports on GitHub, or whose then it applies"`
	Then            trigger.Moment         `json:"then,omitempty" doc:"of an action of then: its key, such as succeeded"`
	Skipped         *trigger.SkippedMove   `json:"skipped,omitempty" doc:"why an action did not move the card"`
	Undeclared      *trigger.Undeclared    `json:"undeclared,omitempty" doc:"the labels and people that an action skipped, because the board doesn't declare them; at most 20 of each"`
	Left            *trigger.Departure     `json:"left,omitempty" doc:"the change of the card for which the launch was cancelled or stopped"`
	MadeGoodBy      string                 `json:"made_good_by,omitempty" doc:"failed: the launch whose later run has succeeded, so that this one needs no attention"`
	Retries         int                    `json:"retries,omitempty" doc:"how often retry_runs has started the run again"`
	Bot             string                 `json:"bot,omitempty"`
	Replay          trigger.ReplayClass    `json:"replay,omitempty" doc:"whether a launch may be sent to the bot twice"`
	Consume         []string               `json:"consume,omitempty"`
	Consumed        bool                   `json:"consumed,omitempty"`
	Attempts        int                    `json:"attempts"`
	Generation      int                    `json:"generation"`
	RunID           string                 `json:"run_id,omitempty"`
	Run             *trigger.Run           `json:"run,omitempty" doc:"what the bot reported about its run"`
	Worker          string                 `json:"worker,omitempty"`
	RunnerAbsent    bool                   `json:"runner_absent,omitempty" doc:"running: its unattended runner has stopped reporting"`
	OverBudget      bool                   `json:"over_budget,omitempty" doc:"pending: it waits for its bot's daily budget"`
	NotBefore       *time.Time             `json:"not_before,omitempty" doc:"pending: the time of the next attempt; waiting: when it is due; claimed: when the lease expires; running: when the run counts as lost without another report"`
	IgnoredBlockers []string               `json:"ignored_blockers,omitempty" doc:"the tracker's blockers that the launch did not wait for, because they had no card"`
	Blockers        []string               `json:"blockers,omitempty" doc:"waiting: the names of the unfinished cards that block its card"`
	Behind          string                 `json:"behind,omitempty" doc:"waiting: the id of the earlier launch that must be sent first"`
	OrderKey        string                 `json:"order_key,omitempty" doc:"launches with the same key are sent in order"`
	Person          string                 `json:"person,omitempty" doc:"the person who caused it, and whose worker fetches it"`
	Repository      string                 `json:"repository,omitempty" doc:"the repository whose worker fetches it"`
	StartedAt       *time.Time             `json:"delivery_started_at,omitempty" doc:"when a launch of an unsafe bot was sent; set while it is unknown whether the bot received it"`
	Errors          []trigger.AttemptError `json:"errors,omitempty"`
	Decided         *ops.Decided           `json:"decided,omitempty" doc:"the latest decision of an operator"`
	CreatedAt       time.Time              `json:"created_at"`
	UpdatedAt       time.Time              `json:"updated_at"`
	AcceptedAt      *time.Time             `json:"accepted_at,omitempty" doc:"when the bot accepted the launch"`
	DoneAt          *time.Time             `json:"done_at,omitempty"`
	Idle            string                 `json:"idle,omitempty" doc:"the trigger's idle, if activity on the card postpones the launch"`

	WaitsFor *trigger.Wait `json:"waits_for,omitempty" doc:"what the effect waits for, unless its reason says so"`

	Corrected bool `json:"corrected,omitempty" doc:"failed, or in the response to a retry: the bot's body or the trigger's args have changed since the rejection. A rerun sends the corrected request, and a retry the old one"`
	ByMember  bool `json:"by_member,omitempty" doc:"it is from a member's trigger, so members may decide about it"`
	Feed      bool `json:"feed,omitempty" doc:"it is a launch of the feed"`
	ForMember bool `json:"for_member,omitempty" doc:"the caller is a member, so its texts have members' words"`

	ExceedsBudget bool `json:"exceeds_budget,omitempty" doc:"in the response to a retry or a rerun: it starts although its bot has reached its daily budget"`

	Changed string           `json:"changed,omitempty" doc:"in a list with changes, or for one effect of a keyed card: what the action has changed, while the event is kept"`
	Created *ops.CreatedCard `json:"created,omitempty" doc:"with changed: the card that an action without a card has created"`
	Write   *ops.WriteResult `json:"write,omitempty" doc:"with changed: whether that has reached the card's tracker"`

	Undelivered bool `json:"undelivered,omitempty" doc:"with changed: the card was deleted or imported before the change reached its application"`
}

// newEffect returns a row as the API shows it.
func newEffect(row *trigger.Effect) Effect {
	e := Effect{
		ID: row.ID, Key: row.IdempotencyKey(), Kind: cmp.Or(row.Kind, trigger.KindLaunch), State: row.State, Outcome: row.Outcome, Reason: row.Reason, EventSeq: row.EventSeq, EventKind: row.Event.Kind,
		CardID: row.CardID, Card: row.Event.Card, Title: row.Title(), Subscription: tracker.NameOf(row.SubscriptionID), Projection: tracker.NameOf(row.ProjectionID), Bot: tracker.NameOf(row.BotID), Replay: row.Replay, Consume: row.Consume, Consumed: row.ConsumeMarked,
		Attempts: row.Attempts, Generation: row.Generation, RunID: row.RunID, Run: row.Run, Worker: row.Worker, Errors: row.Errors, Decided: ops.LatestDecision(row),
		CreatedAt: row.CreatedAt, UpdatedAt: row.UpdatedAt, Blockers: row.Blockers, IgnoredBlockers: row.IgnoredBlockers, Left: row.Left, Retries: row.Retries,
		Behind: row.Behind, OrderKey: row.OrderKey, Person: row.Person, Idle: row.Idle, WaitsFor: row.WaitsFor, ByMember: row.Members != "", Feed: row.Feed,
		ForMember: row.ForMember,
	}
	if after := row.Event.After; after != nil {
		e.DisplayName = after.DisplayName
	}
	if w := row.WaitsFor; w != nil {
		e.RunnerAbsent = w.Code == string(waitcause.RunnerAbsent)
		e.OverBudget = w.Code == string(waitcause.Budget)
	}
	if strings.Contains(row.Repository, "/") {
		e.Repository = row.Repository
	}
	if row.State == trigger.StateFailed {
		e.MadeGoodBy = row.MadeGoodBy
	}
	if !row.Job().ForBot() {
		e.Hook, e.Launch = tracker.NameOf(row.HookID), row.LaunchID
	}
	if row.Job() == trigger.JobThen {
		e.Then = row.Cue.Moment
	}
	if row.Outcome == trigger.OutcomeMoveSkipped || row.Outcome == trigger.OutcomePromoted {
		e.Skipped = row.Skipped
	}
	if row.Outcome.Applied() {
		e.Undeclared = row.Undeclared
	}
	if row.State.Live() || row.State == trigger.StateRunning || (row.State == trigger.StateWaiting && row.Reason.AwaitsTime()) {
		e.NotBefore = &row.NotBefore
	}
	if !row.DeliveryStartedAt.IsZero() {
		e.StartedAt = &row.DeliveryStartedAt
	}
	if !row.DoneAt.IsZero() {
		e.DoneAt = &row.DoneAt
	}
	if at := row.AcceptedAt(); !at.IsZero() {
		e.AcceptedAt = &at
	}
	return e
}

// Job returns what the effect does. A promotion counts as a launch until it is done.
func (e *Effect) Job() trigger.Job {
	row := trigger.Effect{Kind: e.Kind, Outcome: e.Outcome, HookID: e.Hook, LaunchID: e.Launch}
	row.Event.Kind = e.EventKind
	if e.Then != "" {
		row.Cue = &trigger.Cue{Moment: e.Then}
	}
	return row.Job()
}

// Row returns the fields of the effect that describe its progress, in their stored form.
func (e *Effect) Row() *trigger.Effect {
	row := &trigger.Effect{Kind: e.Kind, State: e.State, Outcome: e.Outcome, Reason: e.Reason, Attempts: e.Attempts, RunID: e.RunID, Run: e.Run, Errors: e.Errors, Skipped: e.Skipped}
	row.ForMember = e.ForMember
	row.Undeclared = e.Undeclared
	row.Blockers = e.Blockers
	row.IgnoredBlockers = e.IgnoredBlockers
	row.Behind = e.Behind
	row.WaitsFor = e.WaitsFor
	row.Idle = e.Idle
	row.ConsumeMarked = e.Consumed
	row.Consume = e.Consume
	row.Left = e.Left
	row.MadeGoodBy = e.MadeGoodBy
	row.Retries = e.Retries
	if e.NotBefore != nil {
		row.NotBefore = *e.NotBefore
	}
	if d := e.Decided; d != nil {
		row.History = []trigger.HistoryEntry{{Action: d.Action, By: cmp.Or(d.ByName, d.By), Note: d.Note, At: d.At}}
	}
	return row
}

// EffectDetail is an effect with its event and the decisions of operators about it.
type EffectDetail struct {
	Effect
	History []trigger.HistoryEntry `json:"history"`
	Event   trigger.Event          `json:"event"`
	Waits   string                 `json:"waits,omitempty" doc:"what an effect that is due waits for, and who can change it"`
	Wait    string                 `json:"wait,omitempty" doc:"the code of what it waits for, as in explain, such as no_worker"`
	Request *SentRequest           `json:"request,omitempty" doc:"the latest request to the bot, without its secrets, if it had the default body; returned only by get-effect"`
	Output  string                 `json:"output,omitempty" doc:"the bounded log of the launch's runs, without secrets; returned only by get-effect"`
	Lock    string                 `json:"lock,omitempty" doc:"what the event did to the lock of the conversation, as in the timeline"`

	Exchanges    []trigger.Exchange `json:"exchanges,omitempty" doc:"the recorded requests and responses, oldest first; returned only by get-effect"`
	BodiesHidden bool               `json:"bodies_hidden,omitempty" doc:"the exchanges lack their bodies, because the caller may not edit the bot"`
}

// newEffectDetail returns a row with all details.
func newEffectDetail(row *trigger.Effect) EffectDetail {
	return EffectDetail{
		Effect: newEffect(row), History: append([]trigger.HistoryEntry{}, row.History...), Event: row.Event,
		Lock: wording.NewLock(&row.Event.BoardEvent),
	}
}

// effectIDForm matches the ids of effects (R1, one row), and effectKeyForm their keys too.
var (
	effectIDForm  = lazyregexp.MustCompile(`^[A-Za-z0-9_-]+/[0-9]{12,}[|>!][A-Za-z0-9~>-]*$`)
	effectKeyForm = lazyregexp.MustCompile(`^[A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?$`)
)

// FilterInput selects effects by query parameters.
type FilterInput struct {
	State        string `query:"state" enum:"pending,claimed,running,done,failed,reconcile,held,waiting,discarded" doc:"only effects in this state"`
	Subscription string `query:"subscription" maxLength:"120" pattern:"^[a-z0-9~-]*$" doc:"only effects of this trigger"`
	Bot          string `query:"bot" maxLength:"120" pattern:"^[a-z0-9~-]*$" doc:"only effects of this bot"`
	Reason       string `query:"reason" enum:"not_due,blocked,order,unconnected,unwarned,answered,issue_open,card_changes,restore_paused,exhausted,permanent,lease_exhausted,poison,run_failed,run_lost,paused,storm,disabled,deleted,changed,bot_deleted,no_body,approval,card_limit,rounds,outsider,outsider_edit,not_planned" doc:"only effects that failed, are held or are waiting for this reason"`
	OlderThan    string `query:"older_than" maxLength:"20" doc:"only effects that have not changed for this long, such as 90m or 24h"`
	NewerThan    string `query:"newer_than" maxLength:"20" doc:"only effects that changed within this time, such as 90m or 24h"`
}

// effectFilter returns the filter for the store. Errors name fields below at.
func (a *API) effectFilter(ctx context.Context, tenantID string, f *FilterInput, at string) (out trigger.EffectFilter, err error) {
	out.State, out.Reason = trigger.State(f.State), trigger.Reason(f.Reason)
	if out.SubscriptionID, err = idOf(ctx, a.Store.Subscriptions(), tenantID, at+".subscription", f.Subscription); err != nil {
		return out, err
	}
	if out.BotID, err = idOf(ctx, a.Store.Bots(), tenantID, at+".bot", f.Bot); err != nil {
		return out, err
	}
	for _, age := range []struct {
		name, text string
		time       *time.Time
	}{{"older_than", f.OlderThan, &out.UpdatedBefore}, {"newer_than", f.NewerThan, &out.UpdatedFrom}} {
		if age.text == "" {
			continue
		}
		d, err := positiveDuration(at+"."+age.name, age.text)
		if err != nil {
			return out, err
		}
		*age.time = a.Store.Now().Add(-d)
	}
	return out, nil
}

// EffectInput is the effect in a path.
type EffectInput struct {
	TenantInput
	Effect string `path:"effect" maxLength:"256" pattern:"^([A-Za-z0-9_-]+/([0-9]{12,}|[0-9a-f-]{36})[|>!][A-Za-z0-9~>-]*(#[0-9]+)?|[0-9]{1,12}(/[a-z0-9:-]+)?)$" doc:"the effect's id, its idempotency key or its short form (event 12 and the trigger ship: 12/ship), percent-encoded; a comma may replace the slash"`
}

// effectID returns the id of the effect that a path names.
func (a *API) effectID(ctx context.Context, in *EffectInput) (string, error) {
	if effectKeyForm.MatchString(in.Effect) {
		return trigger.ResolveEffectID(ctx, a.Store, in.Tenant, in.Effect)
	}
	short, ok := trigger.ParseShortID(in.Effect)
	event := trigger.EventID(in.Tenant, short.Seq)
	switch {
	case !ok:
		return "", tracker.Fieldf("path.effect", "must be a launch's id, its idempotency key or its short form: 12/ship for event 12 and the trigger ship")
	case format1.IsUUID(short.Projection): // rows from format 1 have no name in their ids
		return trigger.ProjectionEffectID(event, short.Projection), nil
	case short.Projection != "":
		p, err := a.Store.Projections().Get(ctx, in.Tenant, short.Projection)
		if err != nil {
			return "", err
		}
		return trigger.ProjectionEffectID(event, p.ID), nil
	case short.Hook != "" && short.Subscription == "":
		h, err := a.Store.Hooks().Get(ctx, in.Tenant, short.Hook)
		if err != nil {
			return "", err
		}
		return trigger.HookEffectID(event, h.ID, ""), nil
	case short.Subscription == "":
		return trigger.PoisonID(event), nil
	}
	// The subscription may have been deleted since.
	rows, err := a.Store.EffectList(ctx, trigger.EffectQuery{TenantID: in.Tenant, EventID: event}.Select(trigger.ViewStatus))
	if err != nil {
		return "", err
	}
	for i := range rows {
		switch row := &rows[i]; {
		case tracker.NameOf(row.SubscriptionID) != short.Subscription && format1.UUID(row.SubscriptionID) != short.Subscription:
		case (row.Job() == trigger.JobThen) != (short.Then != ""), short.Then != "" && !strings.HasSuffix(row.ID, ">"+short.Then):
		case short.Hook == "":
			return row.ID, nil
		case tracker.NameOf(row.HookID) == short.Hook:
			return row.ProgressID(), nil
		}
	}
	return "", fmt.Errorf("effect %s: %w", in.Effect, tracker.ErrNotFound)
}

func (a *API) registerEffects(api *routeTable) {
	onGet(api, "/v1/effects", a.fleetEffects,
		named("list-fleet-effects", "List the failed, unconfirmed or held effects of all tenants, by tenant and oldest event first. For admins."), forAdmins)

	onGet(api, "/v1/tenants/{tenant}/effects", func(ctx context.Context, in *struct {
		TenantInput
		FilterInput
		Card  string `query:"card" maxLength:"255" doc:"only effects of this card: an issue (octo/hello#12, or its URL), a board and the card's number (work-7), or the card's id"`
		Title string `query:"title" maxLength:"255" doc:"only effects with this text in title or display_name; case is ignored. A page searches 1,000 effects"`
		After string `query:"after" maxLength:"500" doc:"the field next of the previous page"`
		Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`

		Changes bool `query:"changes" doc:"also say what each action has changed"`
	},
	) (*one[Page[Effect]], error) {
		filter, err := a.effectFilter(ctx, in.Tenant, &in.FilterInput, "query")
		if err != nil {
			return nil, a.fail(err)
		}
		q := trigger.EffectQuery{TenantID: in.Tenant, EffectFilter: filter, Newest: true, Limit: in.Limit}
		if in.Card != "" {
			q.CardIDs = []string{in.Card}
		}
		var rows *Page[*trigger.Effect]
		if in.Title == "" {
			rows, err = a.effectPage(ctx, q, in.After, effectsReads)
		} else {
			rows, err = a.titledPage(ctx, q, in.After, in.Title)
		}
		if err != nil {
			return nil, a.fail(err)
		}
		page := Page[Effect]{Next: rows.Next}
		page.Items, err = a.completeEffects(ctx, in.Tenant, rows.Items)
		if err == nil && in.Changes {
			err = a.addChanges(ctx, in.Tenant, page.Items)
		}
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Page[Effect]]{page}, nil
	}, named("list-effects", "List the tenant's effects, newest event first."), botReads(botInQuery))

	onGet(api, "/v1/tenants/{tenant}/cards/{card}/effects", func(ctx context.Context, in *struct {
		CardInput
		After string `query:"after" maxLength:"1000" doc:"the field next of the previous page"`
		Limit int    `query:"limit" minimum:"1" maximum:"100" default:"50"`
	},
	) (*one[Page[Effect]], error) {
		list := "effects/" + in.Card
		after, err := readEffectCursor(list, in.Tenant, in.After)
		if err != nil {
			return nil, a.fail(err)
		}
		rows, err := a.Store.EffectList(ctx, trigger.EffectQuery{
			TenantID: in.Tenant, CardIDs: []string{in.Card}, Newest: true, AfterID: after, Limit: in.Limit + 1,
		})
		if err == nil && len(rows) == 0 && in.After == "" {
			_, err = a.Board.CardGet(ctx, in.Tenant, in.Card)
		}
		if err != nil {
			return nil, a.fail(err)
		}
		var page Page[Effect]
		var shown []*trigger.Effect
		for i := range rows {
			if i == in.Limit {
				page.Next = newCursor(list, rows[i-1].ID)
				break
			}
			shown = append(shown, &rows[i])
		}
		if page.Items, err = a.completeEffects(ctx, in.Tenant, shown); err != nil {
			return nil, a.fail(err)
		}
		return &one[Page[Effect]]{page}, nil
	}, named("list-card-effects", "List the card's effects, newest event first."))

	onGet(api, "/v1/tenants/{tenant}/effects/{effect}", func(ctx context.Context, in *struct{ EffectInput }) (*one[EffectDetail], error) {
		id, err := a.effectID(ctx, &in.EffectInput)
		if err != nil {
			return nil, a.fail(err)
		}
		row, err := a.Store.EffectGet(ctx, in.Tenant, id)
		if err == nil {
			err = checkBot(ctx, row.BotID)
		}
		if err != nil {
			return nil, a.fail(err)
		}
		wait, err := ops.WaitFor(ctx, a.Store, row)
		if err != nil {
			return nil, a.fail(err)
		}
		out := newEffectDetail(row)
		if out.Event.Webhook != nil && caller(ctx).Role == trigger.RoleBot { // it gets a payload only in a launch (W15, outsiders)
			out.Event.Data = nil
		}
		if hidesAdvice(ctx, string(wait.Code)) {
			wait.More = ""
		}
		out.Waits = wait.String()
		out.Wait = string(wait.Code)
		noted := []Effect{out.Effect}
		if err := a.noteUnfollowed(ctx, in.Tenant, noted); err != nil {
			return nil, a.fail(err)
		}
		if err := a.markCorrected(ctx, []*trigger.Effect{row}, noted); err != nil {
			return nil, a.fail(err)
		}
		if row.Event.OfKeyedCard() { // its change may be undelivered
			if err := a.addChanges(ctx, in.Tenant, noted); err != nil {
				return nil, a.fail(err)
			}
		}
		out.Effect = noted[0]
		if err := a.addExchanges(ctx, row, &out); err != nil {
			return nil, a.fail(err)
		}
		if out.Output, err = a.runOutput(ctx, row); err != nil {
			return nil, a.fail(err)
		}
		return &one[EffectDetail]{out}, nil
	}, named("get-effect", "Get an effect with its event and its history."), botReads(botInObject))

	a.registerEffectActions(api)
}

// hidesAdvice reports whether the caller gets no advice about a wait. A member can't start a runner.
func hidesAdvice(ctx context.Context, code string) bool {
	return isMember(ctx) && waitcause.Of(code).EndedBy == waitcause.ByRunner
}

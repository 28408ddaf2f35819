package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/internal/model/problemkind"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/store/suspects"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of a Health call.
const (
	// healthCards is how many cards with pending events it reads.
	healthCards = 100
	// healthPatience is how long work may wait before it counts as a trouble.
	healthPatience = time.Minute
)

// Health looks for what is not all right. Its cost has a limit: it reads at most the latest
// 1000 effects of each state and tenant, and looks at the worst 50 to 60 tenants. It counts up to 10,000 queued effects.
// The fleet's Failures and Outages have the limits of ReadFailures.
type Health struct {
	Store trigger.Store
	// Served is set if a replica asks, so that one runs.
	Served bool
	// Admin adds, to the troubles of one tenant, the rejected documents of the outbox that belong to none.
	Admin bool
	// Config returns what is wrong with the configuration of a tenant.
	Config func(ctx context.Context, tenantID string) ([]Trouble, error)
	// MemberLimits has the server's defaults.
	MemberLimits trigger.MemberLimits

	backlogs keptBacklogs
	kept     keptChecks
}

// Check looks at one tenant or, if tenantID is empty, at all.
func (c *Health) Check(ctx context.Context, tenantID string) (*HealthReport, error) {
	h := c.newHealth()
	if tenantID != "" {
		h.tally = newFailureTally(c.Store)
	} else {
		h.readFleetOutages(ctx)
	}
	if err := h.run(ctx, tenantID); err != nil {
		return nil, err
	}
	h.addFailures(ctx)
	sortTroubles(h.out.Troubles)
	if tenantID == "" {
		sortBySeverity(h.out.Troubles)
	}
	if err := h.addBacklogs(ctx, tenantID); err != nil {
		return nil, fmt.Errorf("read the backlogs: %w", err)
	}
	if tenantID == "" {
		h.addOutages()
		h.addMembers()
	}
	for _, id := range h.withBulk {
		progress, err := ReadProgress(ctx, c.Store, id)
		if err != nil {
			return nil, fmt.Errorf("read the progress of bulk work: %w", err)
		}
		h.out.Progress = append(h.out.Progress, progress...)
	}
	return h.out, nil
}

// sortTroubles puts the worst first. Within a kind, the tenant with the highest total comes first.
func sortTroubles(troubles []Trouble) {
	type group struct {
		kind   TroubleKind
		tenant string
	}
	totals := make(map[group]int)
	for i := range troubles {
		totals[group{troubles[i].Kind, troubles[i].Tenant}] += troubles[i].Count
	}
	slices.SortStableFunc(troubles, func(a, b Trouble) int {
		return cmp.Or(cmp.Compare(problemkind.Rank(string(a.Kind)), problemkind.Rank(string(b.Kind))),
			cmp.Compare(totals[group{b.Kind, b.Tenant}], totals[group{a.Kind, a.Tenant}]),
			cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(b.Count, a.Count),
			cmp.Compare(a.Bot+a.Subscription+a.Projection+a.Hook, b.Bot+b.Subscription+b.Projection+b.Hook), cmp.Compare(a.Cause, b.Cause))
	})
}

func (c *Health) newHealth() *health {
	return &health{Store: c.Store, Health: c, now: c.Store.Now(), out: &HealthReport{Troubles: []Trouble{}}}
}

func (h *health) run(ctx context.Context, tenantID string) error {
	if err := h.look(ctx, tenantID); err != nil {
		return fmt.Errorf("check health: %w", err)
	}
	if err := h.markMemberBots(ctx, tenantID); err != nil {
		return fmt.Errorf("check health: %w", err)
	}
	for i := range h.out.Troubles {
		t := &h.out.Troubles[i]
		t.Severity = cmp.Or(t.Severity, Severity(t.Kind.row().Severities[0]))
	}
	return nil
}

type health struct {
	trigger.Store
	*Health
	now time.Time
	// running reports whether a replica runs. If none does, all work waits for that alone.
	running bool
	pauses  []trigger.Pause
	out     *HealthReport
	fleet   trigger.FleetHealth
	// withBulk lists the tenants that have pending or claimed bulk rows.
	withBulk []string
	// withQueue lists those that have enough queued rows for a notable backlog.
	withQueue []string
	// evidence is set for Incidents.
	evidence *evidence
	// tally is set for the Check of one tenant.
	tally *failureTally
	// outages is set for the Check of a fleet.
	outages *outageTally
	// checked has the tenants that the check of a fleet has read, and troubledMembers those whose members have
	// failed or unconfirmed rows, or a broken trigger.
	checked, troubledMembers []string
	// besideInbox leaves out the rows that Causes and ReadInbox list.
	besideInbox bool
	// backlogIndex is set if the check may use the rows of an earlier one.
	backlogIndex storeports.BacklogIndex
	// forMetrics is set for Totals, which continues where the previous check has stopped.
	forMetrics bool
	// found has the changes since the previous Totals. It is nil for other checks.
	found *suspects.Found
	// resting has the tenants for which Totals may use its earlier result.
	resting []string
	// onlyBusy has the tenants of a large fleet that are candidates only because they have work in progress.
	onlyBusy []string
	// behind has the tenants with unmatched events, and overdueWork those whose lane or log has been due for healthBusyFor.
	behind, overdueWork []string
	// mayChangeBy, if set, is the latest time until which it may.
	mayChangeBy time.Time
	// changesAt is the earliest time that mayChangeAt has recorded.
	changesAt time.Time
}

func (h *health) look(ctx context.Context, tenantID string) error {
	replicas, err := replicasRunning(ctx, h)
	if err != nil {
		return err
	}
	if h.running = h.Served || len(replicas) > 0; !h.running {
		h.out.Troubles = append(h.out.Troubles, Trouble{Kind: TroubleNoReplica})
	}
	if h.pauses, err = readShownPauses(ctx, h.Pauses(), h.now); err != nil {
		return err
	}
	for i := range h.pauses {
		p := &h.pauses[i]
		if tenantID != "" && p.TenantID != "" && p.TenantID != tenantID {
			continue
		}
		paused := Trouble{Kind: TroublePaused, Tenant: p.TenantID, Bot: tracker.NameOf(p.BotID), Cause: "by " + wording.Who(p.By) + wording.Colon(p.Note), Since: &p.At}
		if p.AdminOnly {
			paused.Cause += " (only an admin can resume)"
		}
		if !p.Until.IsZero() {
			paused.Until = &p.Until
			h.mayChangeAt(p.At.Add(healthPatience))
		}
		if p.By == trigger.PausedByTriggerd {
			paused.Severity = SeverityWarning
		}
		h.out.Troubles = append(h.out.Troubles, paused)
	}
	if tenantID == "" {
		err = h.worstTenants(ctx)
	} else {
		err = h.tenant(ctx, tenantID)
	}
	if err != nil {
		return err
	}
	rejected, err := OutboxTroubles(ctx, h.Store, tenantID, h.Admin)
	if err != nil {
		return err
	}
	h.out.Troubles = append(h.out.Troubles, rejected...)
	if err := h.postgres(ctx, tenantID, replicas); err != nil {
		return err
	}
	if err := h.overdue(ctx, tenantID); err != nil {
		return err
	}
	return h.unlogged(ctx, tenantID)
}

// unlogged reports events that have stayed on their cards for too long, and counts all that are there.
func (h *health) unlogged(ctx context.Context, tenantID string) error {
	pending, err := h.CardsPending(ctx, h.now, healthCards)
	if err != nil {
		return err
	}
	h.fleet.Partial = len(pending) == healthCards
	cardIDs := make(map[string][]string)
	for _, p := range pending {
		if tenantID == "" || p.TenantID == tenantID {
			cardIDs[p.TenantID] = append(cardIDs[p.TenantID], p.CardID)
		}
	}
	for id, ids := range cardIDs {
		t := Trouble{Kind: TroubleUnlogged, Tenant: id, AtLeast: h.fleet.Partial}
		cards, err := h.CardsGet(bytelimit.Bare(ctx), id, ids)
		if err != nil { // a damaged card must not hide the other problems
			t.Cause = err.Error()
			t.Count = len(ids)
		}
		for _, card := range cards {
			h.fleet.UnloggedEvents += int64(len(card.Pending))
			// The sweeper renews PendingAt with each attempt, so only the event has the age.
			if len(card.Pending) == 0 || h.now.Sub(card.Pending[0].At) <= healthPatience {
				continue
			}
			t.Count += len(card.Pending)
			if t.Since == nil || card.Pending[0].At.Before(*t.Since) {
				t.Since = &card.Pending[0].At
			}
		}
		if t.Count > 0 && h.running {
			h.out.Troubles = append(h.out.Troubles, t)
		}
	}
	return nil
}

func (h *health) tenant(ctx context.Context, id string) error {
	head, err := readHead(ctx, h, id)
	if err != nil {
		return err
	}
	log, err := Status(ctx, h, h, &head)
	if err != nil {
		return err
	}
	if waits := time.Duration(log.LagSeconds * float64(time.Second)); h.running && waits > healthPatience {
		since := h.now.Add(-waits)
		h.out.Troubles = append(h.out.Troubles, Trouble{Kind: TroubleLog, Tenant: id, Count: int(log.LagEvents), Since: &since})
	}
	effects, err := h.effects(ctx, id)
	if err != nil {
		return err
	}
	wrong, err := h.config(ctx, id)
	if err != nil {
		return err
	}
	stranded, err := strandedWork(ctx, h.Store, id)
	if err != nil {
		return err
	}
	uncounted, err := h.uncountedBudgets(ctx, id)
	if err != nil {
		return err
	}
	red, err := h.redBases(ctx, id)
	if err != nil {
		return err
	}
	h.out.Troubles = append(h.out.Troubles, slices.Concat(wrong, stranded, uncounted, red)...)
	subs, err := h.Subscriptions().List(ctx, id)
	if err != nil {
		return err
	}
	h.evidence.setTriggers(subs)
	for i := range subs {
		s := &subs[i]
		if s.Failing != "" {
			h.out.Troubles = append(h.out.Troubles, Trouble{Kind: TroubleSubscriptionFails, Tenant: id, Subscription: s.Name(), Cause: s.Failing, Since: &s.FailingSince})
		}
		if !s.Paused {
			continue
		}
		t := Trouble{Kind: TroubleSubscriptionPaused, Tenant: id, Subscription: s.Name(), Since: &s.UpdatedAt}
		for _, held := range effects {
			if held.Kind == t.Kind && held.Subscription == t.Subscription {
				held.Count += t.Count
				t = held
			}
		}
		if pausedby.IsPolicy(s.PausedBy) {
			if s.Disabled && t.Count == 0 {
				continue
			}
			t.Policy = s.Policy
		}
		t.Cause = "by " + wording.Who(s.PausedBy) + wording.Colon(s.PausedWhy)
		if firedTooOften := s.PausedBy == trigger.StormGuard && s.Failing == ""; firedTooOften && s.BotID != "" {
			t.Cause += ". " + waitcause.BurstAdvice
		}
		t.Unprotected = s.PausedBy == trigger.PausedByTriggerd
		if s.PausedBy == trigger.StormGuard || s.PausedBy == trigger.PausedByTriggerd {
			t.Severity = SeverityWarning
		}
		h.out.Troubles = append(h.out.Troubles, t)
	}
	for _, t := range effects {
		if t.Kind != TroubleSubscriptionPaused { // or it was resumed, and they launch soon
			h.out.Troubles = append(h.out.Troubles, t)
		}
	}
	if err := h.notClosed(ctx, id, subs); err != nil {
		return err
	}
	if err := h.unconnected(ctx, id, subs); err != nil {
		return err
	}
	reached, err := h.runLimit(ctx, subs)
	if err != nil {
		return err
	}
	h.out.Troubles = append(h.out.Troubles, reached...)
	h.addTitles(id, subs)
	h.markMemberTriggers(id, subs)
	return h.cycles(ctx, id, subs)
}

// statusForbidden is HTTP's 403. This package does not import net/http.
const statusForbidden = 403

// effects groups the tenant's effects that wait, by their causes.
func (h *health) effects(ctx context.Context, tenantID string) (out []Trouble, err error) {
	if h.besideInbox {
		return h.late(ctx, tenantID)
	}
	list, err := causes(ctx, h.Store, &CausesParams{TenantID: tenantID, Effects: 1, evidence: h.evidence, tally: h.tally}, causeRows)
	if err != nil {
		return nil, err
	}
	for i := range list {
		t := troubleOf(tenantID, &list[i])
		if t.Bot != "" && t.Status == statusForbidden {
			bot, err := h.Bots().Get(ctx, tenantID, t.Bot)
			if err == nil {
				bot.ToShown()
				t.BotKind = bot.Kind
			} else if !errors.Is(err, tracker.ErrNotFound) {
				return nil, err
			}
		}
		out = append(out, t)
	}
	absent, err := h.absent(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	late, err := h.late(ctx, tenantID)
	return slices.Concat(out, absent, late), err
}

// troubleOf returns what is not all right with effects that wait for a person.
func troubleOf(tenantID string, c *EffectCause) Trouble {
	t := Trouble{
		Tenant: tenantID, Bot: c.Bot, Subscription: c.Subscription, Action: c.Action, Projection: c.Projection, Hook: c.Hook, Webhooks: c.Webhooks, Reason: c.Reason, Cause: c.Error, CauseID: c.ID, Status: c.Status,
		Count: c.Count, AtLeast: c.AtLeast, Since: &c.Oldest, Effect: c.Effects[0].ID, Card: c.Effects[0].Card, SharedCauseID: c.SharedID,
		ByMember: c.byMember,
	}
	if c.Hook != "" {
		t.Triggers = c.Triggers
		t.Cause = (&trigger.AttemptError{Message: c.Error, Said: c.Said}).Text()
	}
	switch c.State {
	case trigger.StateRunning:
		t.Kind = TroubleNeedsInput
	case trigger.StateReconcile:
		t.Kind = TroubleReconcile
	case trigger.StateHeld:
		t.Kind, t.Bot = TroubleHeld, ""
		if c.Reason == trigger.ReasonCardLimit {
			t.Severity = SeverityWarning
		}
		if slices.Contains(trigger.PauseReasons(), c.Reason) {
			t.Kind, t.Reason = TroubleSubscriptionPaused, ""
		}
	default:
		t.Kind = TroubleFailed
	}
	return t
}

package ops

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// statusUnauthorized is HTTP's 401.
	statusUnauthorized = 401
	// breakerRuns is how many failed runs open a bot's circuit breaker.
	breakerRuns = 10
	// hiddenMax is for how many incidents a row is read when the check no longer finds them.
	hiddenMax = 100
)

// Incident is what one alert reports: the troubles of a tenant that have the same cause (W30, alerts).
type Incident struct {
	trigger.ProblemReport
	// CauseID is that of its failed or unconfirmed effects, if all have the same. Effect is the id of one of its effects.
	CauseID, Effect string
	// Owner names the resource that it is about, such as "bot billing"; "" if there is none.
	Owner string
	// Ongoing is set for a lasting condition, such as a pause. FailedAt is the latest failure, if that is known.
	Ongoing  bool
	FailedAt time.Time
	// Secondary is set if it is no reason for an alert, but shows that an announced incident has not ended.
	Secondary bool
}

// Incidents returns the troubles of Check that need an operator, by incident and the worst first. open has the
// incidents that were announced and not cleared, the oldest first.
func (c *Health) Incidents(ctx context.Context, tenantID string, open []trigger.AnnouncedProblem) ([]Incident, error) {
	list, _, err := c.IncidentsUntil(ctx, tenantID, open)
	return list, err
}

// IncidentsUntil is Incidents, and also returns the time from which the incidents may differ although a
// trigger.SuspectIndex shows no change. That time is zero if there is none.
func (c *Health) IncidentsUntil(ctx context.Context, tenantID string, open []trigger.AnnouncedProblem) ([]Incident, time.Time, error) {
	h := c.newRepeatedHealth()
	h.evidence = newEvidence()
	if err := h.run(ctx, tenantID); err != nil {
		return nil, time.Time{}, err
	}
	sortTroubles(h.out.Troubles)
	names := naming.WithTriggers(ctx, declared.NewNames(ctx, h.Boards(), h.Store, tenantID), h.Store, tenantID)
	var list []Incident
	for _, t := range h.identify(open) {
		next := h.incidentOfFolded(t.id, &t.FoldedTrouble, names.ForMembers())
		if n := slices.IndexFunc(list, func(o Incident) bool { return o.ID == t.id }); n >= 0 {
			list[n].merge(&next)
		} else {
			list = append(list, next)
		}
	}
	list, err := h.addHidden(ctx, tenantID, list, open)
	if err = errors.Join(err, names.Err()); err != nil {
		return nil, time.Time{}, err
	}
	return h.withoutFixed(list), h.steadyUntil(), nil
}

// withoutFixed removes the incidents of members' failed conditions whose trigger was edited or deleted since. Only an
// editor can decide about those events, so the members could not clear the problem otherwise.
func (h *health) withoutFixed(list []Incident) []Incident {
	for i := range h.out.Troubles {
		t := &h.out.Troubles[i]
		if !t.ByMember || t.Reason != trigger.ReasonPoison || t.Subscription == "" {
			continue
		}
		sub := h.evidence.triggerNamed(t.Subscription)
		list = slices.DeleteFunc(list, func(in Incident) bool {
			fixed := sub == nil || (sub.Failing == "" && sub.UpdatedAt.After(in.FailedAt))
			return fixed && in.ID == t.failureID()
		})
	}
	return list
}

// identified is a trouble with the id of its incident.
type identified struct {
	id string
	FoldedTrouble
}

// identify returns the troubles that are problems, with the failures of one incident folded.
func (h *health) identify(open []trigger.AnnouncedProblem) (list []identified) {
	isOpen := make(map[string]bool)
	for i := range open {
		isOpen[open[i].Problem.ID] = true
	}
	// A failure that was announced by its text keeps that id. Other texts join it, so that an upgrade sends no alert.
	formerIDs := make(map[string]string) // by the present id
	for i := range h.out.Troubles {
		if t := &h.out.Troubles[i]; t.Kind == TroubleFailed && isOpen[t.textID()] {
			formerIDs[t.failureID()] = max(formerIDs[t.failureID()], t.textID())
		}
	}
	for i := range h.out.Troubles {
		t := &h.out.Troubles[i]
		id := incidentID(t, h.evidence.waits[t.Effect])
		switch {
		case id == "":
			continue
		case isOpen[t.textID()]:
			id = t.textID()
		case isOpen[id]:
		case t.hasLostBoard(): // an application shows each problem, and a board can have many triggers
			id = (&Trouble{Tenant: t.Tenant}).hash(string(t.Kind), t.Board)
		case t.Reason == trigger.ReasonExhausted && isOpen[t.outageID()]:
			id = t.outageID() // these launches were announced while they were retried
		case formerIDs[id] != "":
			id = formerIDs[id]
		}
		n := slices.IndexFunc(list, func(o identified) bool { return o.id == id && o.accepts(t) })
		if n < 0 {
			list = append(list, identified{id, newFolded(t)})
		} else {
			list[n].add(t)
		}
	}
	return list
}

// incidentID says which troubles are problems, and which of them belong together. It returns "" for a trouble
// that causes no alert. A kind that it does not name is a problem unless its severity is info.
func incidentID(t *Trouble, wait wording.WaitCode) string {
	switch t.Kind {
	case TroubleRetrying, TroubleHook:
		if t.Partial {
			return t.hash(string(t.Kind), t.Repository)
		}
		return t.outageID()
	case TroubleFailed, TroubleReconcile:
		if t.Hook != "" && t.Status == statusUnauthorized {
			return t.outageID()
		}
		if t.Kind == TroubleFailed {
			return t.failureID()
		}
		return t.textID()
	case TroublePaused:
		switch {
		case t.Bot == "": // it pauses the alerts too
			return ""
		case t.Until != nil:
			return t.outageID()
		}
		return t.hash(string(t.Kind))
	case TroubleWaiting:
		switch {
		case wait == wording.WaitRunnerAbsent:
			return t.hash(string(wait), t.Cause) // which names the runner
		case t.Severity != SeverityInfo:
			return t.outageID()
		case waitcause.Of(wait).Severity != waitcause.Expected:
			return t.hash(string(wait), t.Repository)
		}
	}
	switch kind := t.Kind.row(); {
	case kind.AlertPerCause:
		return t.hash(string(t.Kind), alike(t.Cause))
	case kind.NoAlert, t.Severity == SeverityInfo:
		return ""
	}
	return t.hash(string(t.Kind), t.Repository)
}

// hasLostBoard reports whether the board of a members' trigger was deleted.
func (t *Trouble) hasLostBoard() bool {
	return t.ByMember && t.Kind == TroubleReference && t.Board != ""
}

// hash returns an id from the trouble's owner and further parts.
func (t *Trouble) hash(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", t.Tenant, t.owner(), parts))
	return hex.EncodeToString(sum[:8])
}

// outageID is the incident of a bot or tracker that is down. It shows as several troubles, which replace each other.
func (t *Trouble) outageID() string { return t.hash("outage") }

// failureID is the incident of failed rows. It ignores their texts, which may quote each card.
func (t *Trouble) failureID() string {
	return t.hash(string(t.Kind), string(t.Reason), strconv.Itoa(t.Status), strconv.FormatBool(t.Webhooks))
}

// textID is the incident of unconfirmed rows. Up to version 0.6.0, it was also that of failed rows.
func (t *Trouble) textID() string { return t.hash(t.CauseID) }

// incidentOfFolded is incidentOf for folded failures. It quotes the latest of them.
func (h *health) incidentOfFolded(id string, folded *FoldedTrouble, called naming.Names) Incident {
	t := folded.Trouble
	for _, causeID := range folded.CauseIDs {
		if h.evidence.failures[causeID].At.After(h.evidence.failures[t.CauseID].At) {
			t.CauseID = causeID
		}
	}
	in := h.incidentOf(id, &t)
	if message := h.evidence.failures[t.CauseID].MemberMessage; message != "" {
		in.Summary = called.TheTrigger(t.Subscription) + " has failed: " + message
	} else if t.ByMember {
		in.Summary = t.memberSummary(called)
	}
	if len(folded.CauseIDs) > 1 {
		in.CauseID = ""
	}
	return in
}

func (h *health) incidentOf(id string, t *Trouble) Incident {
	in := Incident{Owner: t.owner(), Effect: t.Effect, Secondary: h.isSecondary(t)}
	count := t.Count
	cause := t.Cause
	switch t.Kind {
	case TroubleFailed, TroubleReconcile:
		latest := h.evidence.failures[t.CauseID]
		in.CauseID = t.CauseID
		in.FailedAt = latest.At
		cause = latest.Text()
		if t.Reason == trigger.ReasonPoison && t.Subscription != "" {
			cause = t.shownOwner() + ": " + cause
		}
	case TroubleWebhook, TroublePayload:
		in.FailedAt = *t.Since
	case TroubleOutbox: // its documents have no time
	case TroubleBusy:
		cause += ", since " + wording.Time(*t.Since) + ". " + t.Next
		in.Ongoing = !in.Secondary
	case TroublePaused:
		waiting := h.evidence.backlogs[t.owner()]
		count = waiting.count
		in.Effect = waiting.effect
		in.Ongoing = !in.Secondary
	default:
		in.Ongoing = !in.Secondary
	}
	summary := strings.Join(strings.Fields(t.Title()+t.AfterTitle(cause)), " ")
	in.ProblemReport = trigger.ProblemReport{ID: id, Kind: string(t.Kind), Count: max(count, 1), Summary: tracker.ClipWithin(summary, tracker.TextMaxBytes), ByMember: t.ByMember}
	return in
}

// merge adds another trouble of the incident. The first that is not secondary describes it.
func (in *Incident) merge(other *Incident) {
	count := in.Count + other.Count
	if in.Secondary && !other.Secondary {
		*in = *other
	}
	in.Count = count
	in.Ongoing = in.Ongoing || other.Ongoing
	if other.FailedAt.After(in.FailedAt) {
		in.FailedAt = other.FailedAt
	}
}

// isSecondary reports whether a trouble concerns only alerts, may be over in a moment, or follows from another.
func (h *health) isSecondary(t *Trouble) bool {
	wait := h.evidence.waits[t.Effect]
	breakerOpen := t.Kind == TroublePaused && t.Until != nil
	delaysRows := breakerOpen || t.Kind == TroubleRetrying || t.Kind == TroubleWaiting
	switch {
	case t.Kind == TroubleFailed, t.Kind == TroubleReconcile:
		_, found := h.evidence.failures[t.CauseID]
		return !found
	case t.Kind == TroubleBusy:
		return h.evidence.openBreakers[t.owner()] || h.evidence.backlogs[t.owner()].count == 0
	case t.Kind == TroubleSubscriptionFails:
		return h.ownerHas(t, func(o *Trouble) bool { return o.Reason == trigger.ReasonPoison })
	case !delaysRows, wait == wording.WaitRunnerAbsent:
		return false
	case h.evidence.backlogs[t.owner()].count == 0:
		return true
	case t.Severity == SeverityCritical: // any backlog looks so after a resume or a restart
		return true
	case t.Severity == SeverityInfo:
		isAbsent := func(o *Trouble) bool { return h.evidence.waits[o.Effect] == wording.WaitRunnerAbsent }
		return waitcause.Of(wait).EndedBy == waitcause.ByRunner && h.ownerHas(t, isAbsent)
	case breakerOpen && h.now.Sub(*t.Since) <= healthPatience:
		return true
	}
	return h.ownerHas(t, func(o *Trouble) bool { return h.explainsDelay(o, t) })
}

// ownerHas reports whether a trouble of the same bot, trigger or connection meets a condition.
func (h *health) ownerHas(t *Trouble, meets func(*Trouble) bool) bool {
	return slices.ContainsFunc(h.out.Troubles, func(o Trouble) bool { return o.owner() == t.owner() && meets(&o) })
}

// explainsDelay reports whether recent failed rows show why the other rows of their bot are delayed.
func (h *health) explainsDelay(failed, delay *Trouble) bool {
	recentUntil := h.evidence.failures[failed.CauseID].At.Add(2 * failingFor)
	if !h.now.Before(recentUntil) {
		return false
	}
	h.mayChangeAt(recentUntil)
	if failed.Reason == trigger.ReasonRunFailed && delay.Kind == TroublePaused {
		return h.failedRuns(failed.owner()) >= breakerRuns
	}
	return failed.Reason == trigger.ReasonExhausted
}

// failedRuns counts the failed runs of an owner, whatever their texts.
func (h *health) failedRuns(owner string) (count int) {
	for i := range h.out.Troubles {
		if t := &h.out.Troubles[i]; t.Reason == trigger.ReasonRunFailed && t.owner() == owner {
			count += t.Count
		}
	}
	return count
}

// addHidden adds the open incidents that the check has missed, although their row shows that they continue.
func (h *health) addHidden(ctx context.Context, tenantID string, list []Incident, open []trigger.AnnouncedProblem) ([]Incident, error) {
	missing := slices.DeleteFunc(slices.Clone(open), func(p trigger.AnnouncedProblem) bool {
		return p.Effect == "" || slices.ContainsFunc(list, func(in Incident) bool { return in.ID == p.Problem.ID })
	})
	missing = missing[max(0, len(missing)-hiddenMax):]
	if len(missing) == 0 {
		return list, nil
	}
	var ids []string
	for i := range missing {
		ids = append(ids, missing[i].Effect)
	}
	rows, err := h.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, IDs: ids}.Select(trigger.ViewSummary))
	if err != nil {
		return nil, fmt.Errorf("read the rows of open problems: %w", err)
	}
	for _, p := range missing {
		if slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.ID == p.Effect && h.continues(&row, p.Problem.ID) }) {
			list = append(list, Incident{ProblemReport: p.Problem, Secondary: true})
		}
	}
	return list, nil
}

// continues reports whether an incident's row is behind a pause, is being retried at this moment, or still has
// its cause and is older than the rows that the check reads.
func (h *health) continues(row *trigger.Effect, id string) bool {
	switch row.State {
	case trigger.StatePending:
		return trigger.CoveredBy(h.pauses)(row.TenantID, row.Lane)
	case trigger.StateClaimed:
		return failures.IsDelayed(row)
	case trigger.StateFailed, trigger.StateReconcile:
		cause, _ := causeOf(row)
		cause.add(row, 1)
		t := troubleOf(row.TenantID, &cause)
		return id == incidentID(&t, "") || id == t.textID() || (id == t.outageID() && t.Reason == trigger.ReasonExhausted)
	}
	return false
}

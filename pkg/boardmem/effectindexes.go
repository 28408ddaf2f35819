package boardmem

import (
	"slices"
	"strconv"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// effectDocs is the collection of rows, with its indexes.
type effectDocs struct {
	*docs[trigger.Effect]
	byCard, bySubscription, bySlot, byAnnounceAt *index[trigger.Effect]
	// unfinishedByCard leaves out done and discarded rows.
	unfinishedByCard *index[trigger.Effect]
	// byHashedKey has the rows whose key is a trigger.IsHashedKey.
	byHashedKey *index[trigger.Effect]
	// inLine has the rows that later ones wait for, by order key.
	inLine *index[trigger.Effect]
	// byState has rows under their state, and under their state with each value of a filter.
	byState *index[trigger.Effect]
	// live has the pending and claimed rows by queue and due time, slotted those of them with a slot, and
	// followUps the pending follow-ups.
	live, slotted, followUps *index[trigger.Effect]
	// ordinary has the pending rows that are no bulk work, like live.
	ordinary *index[trigger.Effect]
	// byRepository has the pending rows of bots by lane, repository and due time.
	byRepository *index[trigger.Effect]
	// over has the rows that the janitor may delete, parked those that wait for an operator, and held
	// those that wait for the end of a pause.
	over, parked, held *index[trigger.Effect]
	// counted has the rows that LaunchesCount counts.
	counted *index[trigger.Effect]
	// runs has the rows of trigger.RunIndex.
	runs *index[trigger.Effect]
	// troubled has the rows that make their tenant a suspect, and doneRuns the done rows with a run, by their last write.
	troubled, doneRuns *index[trigger.Effect]
	// feedByCard has the rows that byCard lacks, by card and by whether they are over.
	feedByCard *index[trigger.Effect]
	// ofOperator has the rows of trigger.OperatorIndex, by state.
	ofOperator *index[trigger.Effect]
}

// effectFields are the fields that indexes and filters use.
var effectFields = []string{
	"id", "tenant_id", "kind", "lane", "state", "not_before", "subscription_id", "bot_id", "card_id", "slot", "reason", "made_good_by", "updated_at", "announce_at", "order_key",
	"repository", "follow_up", "bulk", "feed", "created_at", "outcome", "done_at", "run.started_at", "run.usage", "members", "member_poison", "key",
}

func newEffectDocs(s *store) effectDocs {
	type row = trigger.Effect
	d := newDocs[row](s, "trigger_effects").onDemand(effectFields...)
	live := func(e *row, indexed bool) []string {
		if !indexed || !e.State.Live() {
			return nil
		}
		return []string{term(append(queueOf(e), instant(e.NotBefore))...)}
	}
	return effectDocs{
		docs:             d,
		byCard:           d.index(func(e *row) []string { return termIf(e.ListedWithCard(), e.CardID) }),
		unfinishedByCard: d.index(func(e *row) []string { return termIf(e.ListedWithCard() && !e.State.Over(), e.CardID) }),
		bySubscription:   d.index(func(e *row) []string { return termIf(e.SubscriptionID != "", e.SubscriptionID) }),
		bySlot:           d.index(func(e *row) []string { return termIf(e.Slot != "", e.Slot) }),
		byHashedKey:      d.index(func(e *row) []string { return termIf(trigger.IsHashedKey(e.Key), e.Key) }),
		inLine:           d.index(func(e *row) []string { return termIf(e.InLine(), e.OrderKey) }),
		feedByCard: d.index(func(e *row) []string {
			return termIf(!e.ListedWithCard(), e.CardID, strconv.FormatBool(e.State.Over()))
		}),
		byAnnounceAt: d.index(func(e *row) []string {
			return termIf(!e.AnnounceAt.IsZero() && e.Kind.Known() && slices.Contains(trigger.States(), e.State), instant(e.AnnounceAt))
		}),
		byState: d.index(func(e *row) (terms []string) {
			for _, fields := range stateTerms(trigger.EffectFilter{
				State: e.State, SubscriptionID: e.SubscriptionID, BotID: e.BotID, Reason: e.Reason, Unresolved: e.NeedsRetry(),
			}) {
				terms = append(terms, term(fields...))
			}
			return terms
		}),
		byRepository: d.index(func(e *row) []string {
			if _, ofBot := trigger.BotOf(e.Lane); !ofBot || e.State != trigger.StatePending || !e.Kind.Known() {
				return nil
			}
			return []string{term(e.TenantID, e.Lane, e.Repository, instant(e.NotBefore))}
		}),
		ordinary: d.index(func(e *row) []string { return live(e, !e.Bulk && e.State == trigger.StatePending) }),
		followUps: d.index(func(e *row) []string {
			return live(e, e.FollowUp && e.State == trigger.StatePending)
		}),
		live:    d.index(func(e *row) []string { return live(e, true) }),
		slotted: d.index(func(e *row) []string { return live(e, e.Slot != "") }),
		over:    d.index(func(e *row) []string { return termIf(e.State.Over() && e.Kind.Known()) }),
		parked:  d.index(func(e *row) []string { return termIf(e.State.Parked() || e.State == trigger.StateHeld) }),
		held:    d.index(func(e *row) []string { return termIf(heldForPause(e), e.SubscriptionID) }),
		counted: d.index(countedTerms),
		runs:    d.index(runTerms),

		troubled:   d.index(func(e *row) []string { return termIf(isTroubled(e)) }).counting(),
		ofOperator: d.index(func(e *row) []string { return termIf(isOperatorFailure(e), string(e.State)) }),
		doneRuns: d.index(func(e *row) []string {
			return termIf(e.State == trigger.StateDone && e.Run != nil, instant(e.UpdatedAt))
		}),
	}
}

// stateTerms returns the fields of each term in byState that has all rows of a filter.
func stateTerms(f trigger.EffectFilter) [][]string {
	state := string(f.State)
	terms := [][]string{{state, ""}}
	for _, field := range [][]string{{state, "s", f.SubscriptionID}, {state, "b", f.BotID}, {state, "r", string(f.Reason)}} {
		if field[2] != "" {
			terms = append(terms, field)
		}
	}
	if f.Unresolved && f.State == trigger.StateFailed {
		terms = append(terms, unresolved)
	}
	return terms
}

// unresolved has the fields of the term in byState of failed rows that were not made good.
var unresolved = []string{string(trigger.StateFailed), "u"}

// inState returns the span of byState with the rows of all tenants that are in a state.
func inState(state trigger.State) span { return prefixed(string(state), "") }

// queue returns the first fields of a term in live: a lane's rows of one state, and of kinds that
// this version knows or does not know.
func queue(tenantID, lane string, state trigger.State, known bool) []string {
	return []string{tenantID, lane, string(state), strconv.FormatBool(known)}
}

func queueOf(e *trigger.Effect) []string { return queue(e.TenantID, e.Lane, e.State, e.Kind.Known()) }

func queueSpan(e *trigger.Effect) span { return prefixed(queueOf(e)...) }

// heldForPause reports whether the end of a pause releases the row.
func heldForPause(e *trigger.Effect) bool {
	return e.State == trigger.StateHeld && e.Kind.Known() && slices.Contains(trigger.PauseReasons(), e.Reason)
}

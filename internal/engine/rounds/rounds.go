package rounds

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Verdict says why a row starts no round now. It is zero if the row does.
type Verdict struct {
	// Fate is done or held, or pending if the row has to wait.
	trigger.Fate
	// Behind is the launch that it waits for, if that is known.
	Behind *trigger.Effect
}

// Check decides about a row of a subscription, which may be nil. It passes a row that may have been sent, and so a
// retry, an answer and a deferral continue their round. foreseen is set if the row's event is not stored.
func Check(ctx context.Context, store trigger.Store, row *trigger.Effect, sub *trigger.Subscription, foreseen bool) (Verdict, error) {
	if sub == nil || sub.Rounds == 0 || row.CardID == "" || committed(row) || row.Event.Kind == trigger.KindSubscriptionRun {
		return Verdict{}, nil
	}
	if !foreseen {
		// The rows of a batch are inserted in any order, so the earlier ones are complete only up to the cursor.
		if head, err := store.HeadGet(ctx, row.TenantID); err != nil || head.Cursor < row.EventSeq-1 {
			return Verdict{Fate: trigger.Fate{State: trigger.StatePending}}, err
		}
	}
	h, card, err := read(ctx, store, row)
	if err != nil || card == nil {
		return Verdict{}, err
	}
	if outcome := h.needless(); outcome != "" {
		return Verdict{Fate: trigger.Fate{State: trigger.StateDone, Outcome: outcome}}, nil
	}
	if behind := h.behind(foreseen); behind != nil {
		return Verdict{Fate: trigger.Fate{State: trigger.StatePending}, Behind: behind}, nil
	}
	if e := &row.Event; len(row.History) > 0 || isReview(e.Kind) || foreseen && e.Comment != nil && e.Decides() {
		return Verdict{}, nil
	}
	comments, err := store.CardComments(ctx, card.TenantID, card.ID)
	if err != nil || h.count(card.Comments(comments)) < sub.Rounds {
		return Verdict{}, err
	}
	return Verdict{Fate: trigger.Fate{State: trigger.StateHeld, Reason: trigger.ReasonRounds}}, nil
}

// committed reports whether a row is past the point at which it can be dropped.
func committed(row *trigger.Effect) bool {
	return row.Generation > 0 || row.ConsumeMarked || maybeSent(row)
}

// maybeSent is false for a row whose worker has died before the checks, because a round records its body first.
func maybeSent(row *trigger.Effect) bool { return !row.Unsent() && len(row.Received) > 0 }

func isReview(k tracker.Kind) bool {
	return k == tracker.KindChangesRequested || k == tracker.KindApproved || k == tracker.KindReviewed
}

// read returns a row's history, and its card; nil if that is gone.
func read(ctx context.Context, store trigger.Store, row *trigger.Effect) (h history, card *tracker.Card, err error) {
	h.row = row
	if card, err = tracker.CardGet(ctx, store, row.TenantID, row.CardID); errors.Is(err, tracker.ErrNotFound) {
		return h, nil, nil
	} else if err != nil {
		return h, nil, err
	}
	if h.others, err = readOthers(ctx, store, row, card); err != nil {
		return h, nil, err
	}
	if h.pulls, err = readPulls(ctx, store, row, card); err != nil || h.own() == nil {
		return h, card, err
	}
	// A review that came before a merge fires before the card's link changes.
	stored, err := links.Links{Store: store}.Feedback(ctx, row.TenantID, h.own().URL)
	if stored != nil && stored.State != tracker.PullOpen {
		h.own().State = stored.State
	}
	return h, card, err
}

// own returns the pull request that the row's event is about, or nil.
func (h *history) own() *tracker.PullRequest {
	if n := h.row.Event.Notice; n != nil && len(h.pulls) > 0 && tracker.LinkKey(n.PullRequest) == tracker.LinkKey(h.pulls[0].URL) {
		return &h.pulls[0]
	}
	return nil
}

// needless returns the outcome of a row whose event needs no round; "" if it needs one.
func (h *history) needless() trigger.Outcome {
	e, pr := &h.row.Event, h.own()
	if pr == nil || e.Kind == tracker.KindPullClosed || e.Kind == tracker.KindMerged {
		return h.piledUp()
	}
	f := pr.Feedback
	prefix := map[tracker.Kind]string{tracker.KindChecksFailed: checksKey, tracker.KindConflicted: conflictKey}[e.Kind]
	commit := cmp.Or(e.Notice.Commit, f.Head)
	switch {
	case pr.State != tracker.PullOpen:
		return trigger.OutcomePullEnded
	case isReview(e.Kind):
		if h.received(key(reviewKey, e.Notice.Review, pr.URL)) {
			return trigger.OutcomeReceived
		}
	case prefix == "":
		return h.piledUp()
	case f.Head != "" && f.Head != commit, h.replaced(f), prefix == checksKey && recovered(f):
		return trigger.OutcomeOutdated
	case prefix == checksKey && h.hasLateFailure(pr):
	case h.received(key(prefix, commit, pr.URL)):
		return trigger.OutcomeReceived
	}
	return ""
}

// piledUp is needless for an event that no feedback stands for. A comment is always a request of its own.
func (h *history) piledUp() trigger.Outcome {
	row := h.row
	if row.Event.Comment == nil && slices.ContainsFunc(h.others, func(o trigger.Effect) bool {
		ran := o.Outcome == trigger.OutcomeSucceeded || len(row.History) == 0 && gaveUp(&o)
		return ran && o.SubscriptionID == row.SubscriptionID && o.Event.Kind == row.Event.Kind && startedAt(&o).After(row.CreatedAt)
	}) {
		return trigger.OutcomeReceived
	}
	return ""
}

// behind returns a launch of the row's bot that is in progress or comes first, and so may receive what the row's
// event reports. None of those waits for the row in turn.
func (h *history) behind(foreseen bool) *trigger.Effect {
	for i, o := range slices.Backward(h.others) {
		earlier := foreseen || o.EventSeq < h.row.EventSeq
		suspended := o.State == trigger.StateWaiting || o.State == trigger.StateHeld && slices.Contains(trigger.PauseReasons(), o.Reason)
		switch {
		case o.BotID != h.row.BotID:
		case o.State == trigger.StateRunning && !o.LatestRun().Exited,
			o.State == trigger.StateClaimed && len(o.Received) > 0,
			o.State.Live() && (earlier || committed(&o)),
			// The end of a pause or a wait reaches the rows in any order.
			suspended && earlier && o.SubscriptionID == h.row.SubscriptionID && len(h.row.History) == 0:
			return &h.others[i]
		}
	}
	return nil
}

// startedAt returns when a launch's first run began; zero if its bot has certainly not started.
func startedAt(o *trigger.Effect) time.Time {
	switch steps := o.LatestRun().Steps; {
	case o.Outcome == trigger.OutcomeOtherPull:
	case o.Generation > 0 && len(steps) > 0:
		return steps[0].At
	case o.Generation > 0 || o.Outcome.Launched() || o.Run != nil || maybeSent(o):
		return o.ClaimedAt
	}
	return time.Time{}
}

// count returns how often the row's trigger has launched for the card since a person's latest comment, review or
// release. The forge's clock does not matter: a review comes before the first launch that has it.
func (h *history) count(comments []tracker.Comment) (n int) {
	var since time.Time
	note := func(at time.Time) {
		if at.After(since) {
			since = at
		}
	}
	for i := range comments {
		if c := &comments[i]; c.ByTrustedPerson() && (&tracker.Remark{Text: c.Body}).ForAgent() {
			note(cmp.Or(c.ReceivedAt, c.At))
		}
	}
	own := slices.DeleteFunc(slices.Clone(h.others), func(o trigger.Effect) bool { return o.SubscriptionID != h.row.SubscriptionID })
	slices.SortFunc(own, func(a, b trigger.Effect) int {
		return cmp.Or(startedAt(&a).Compare(startedAt(&b)), cmp.Compare(a.ID, b.ID))
	})
	seen := make(map[string]bool)
	hasNewReview := func(keys []string) (found bool) {
		for _, k := range keys {
			found = found || isReviewKey(k) && !seen[k]
			seen[k] = true
		}
		return found
	}
	for i := range own {
		o := &own[i]
		at := startedAt(o)
		for _, decision := range o.History {
			if decision.Action == trigger.ActionRelease {
				note(decision.At)
			}
		}
		if !at.IsZero() && (hasNewReview(o.Received) || isReview(o.Event.Kind)) {
			note(at)
		}
	}
	for i := range h.pulls {
		if hasNewReview(reviewKeys(&h.pulls[i])) {
			return 0
		}
	}
	for i := range own {
		if at := startedAt(&own[i]); !at.IsZero() && !at.Before(since) {
			n++
		}
	}
	return n
}

// settling are the kinds of events after which a round may be needless.
var settling = append(tracker.PullKinds(), tracker.KindMerged, trigger.KindRunSucceeded, trigger.KindRunFailed)

// EndNeedless ends the unsent rounds of some subscriptions that the events have made needless, and returns them.
// Otherwise they would ask for a release, or wait for a runner, long after a fix or the merge.
func EndNeedless(ctx context.Context, store trigger.Store, subIDs []string, events []trigger.Event) (ended []trigger.Effect, _ error) {
	var cardIDs []string
	for i := range events {
		if e := &events[i]; e.CardID != "" && slices.Contains(settling, e.Kind) {
			cardIDs = append(cardIDs, e.CardID)
		}
	}
	if len(cardIDs) == 0 || len(subIDs) == 0 {
		return nil, nil
	}
	slices.Sort(cardIDs)
	q := trigger.EffectQuery{TenantID: events[0].TenantID, CardIDs: slices.Compact(cardIDs), States: []trigger.State{trigger.StatePending, trigger.StateHeld}}
	for row, err := range rows.Each(ctx, store, q) {
		if err != nil {
			return ended, err
		}
		// With a label, a write to the card may be in flight, and only a worker can end the row.
		ofPull := slices.Contains(tracker.PullKinds(), row.Event.Kind) && len(row.Consume) == 0
		if !slices.Contains(subIDs, row.SubscriptionID) || !row.Job().ForBot() || committed(row) || !ofPull && row.Reason != trigger.ReasonRounds {
			continue
		}
		h, card, err := read(ctx, store, row)
		if err != nil {
			return ended, err
		}
		if outcome := h.needless(); card != nil && outcome != "" {
			step := trigger.SkipRoundStep(outcome, store.Now())
			if n, err := rows.UpdateAsRead(ctx, store, []trigger.Effect{*row}, step); err != nil {
				return ended, err
			} else if n > 0 {
				ended = append(ended, step.Apply(*row))
			}
		}
	}
	return ended, nil
}

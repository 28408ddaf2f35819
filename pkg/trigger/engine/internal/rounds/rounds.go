package rounds

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/links"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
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
func Check(ctx context.Context, outbox trigger.EffectOutbox, row *trigger.Effect, sub *trigger.Subscription, foreseen bool) (Verdict, error) {
	if sub == nil || sub.Rounds == 0 || row.CardID == "" || committed(row) || row.Event.Kind == trigger.KindSubscriptionRun {
		return Verdict{}, nil
	}
	store, ok := outbox.(trigger.Store)
	if !ok {
		return Verdict{}, errors.New("rounds need an evaluator whose outbox is a trigger.Store")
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
	return k == tracker.KindChangesRequested || k == tracker.KindApproved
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
		if k := key(reviewKey, e.Notice.Review, pr.URL); h.received(k) || h.commanded(pr, k) {
			return trigger.OutcomeReceived
		}
	case prefix == "":
		return h.piledUp()
	case f.Head != "" && f.Head != commit, h.replaced(f), prefix == checksKey && f.ChecksKnown && len(f.Checks) == 0:
		return trigger.OutcomeOutdated
	case h.received(key(prefix, commit, pr.URL)):
		return trigger.OutcomeReceived
	}
	return ""
}

// commanded reports whether a command in the row's review has started a run of its bot. That run is the review's
// round, however it ends.
func (h *history) commanded(pr *tracker.PullRequest, reviewKey string) bool {
	var endings []string // of the ids that its commands have as comments
	for i := range pr.Feedback.Reviews {
		if r := &pr.Feedback.Reviews[i]; r.ID == h.row.Event.Notice.Review {
			endings = append(endings, "-review-"+r.ID)
			for _, c := range r.Comments {
				endings = append(endings, "-inline-"+c.ID)
			}
		}
	}
	return slices.ContainsFunc(h.others, func(o trigger.Effect) bool {
		return o.BotID == h.row.BotID && !startedAt(&o).IsZero() && slices.Contains(o.Received, reviewKey) &&
			slices.ContainsFunc(endings, func(ending string) bool { return strings.HasSuffix(o.Event.CommentID, ending) })
	})
}

// piledUp is needless for an event that no feedback stands for. A comment is always a request of its own.
func (h *history) piledUp() trigger.Outcome {
	row := h.row
	if row.Event.Comment == nil && slices.ContainsFunc(h.others, func(o trigger.Effect) bool {
		return o.SubscriptionID == row.SubscriptionID && o.Event.Kind == row.Event.Kind && o.Outcome == trigger.OutcomeSucceeded && startedAt(&o).After(row.CreatedAt)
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

// Recheck has workers check the held rounds again that the events have made needless, which ends them. Otherwise
// they would ask for a release long after a fix or the merge.
func Recheck(ctx context.Context, store trigger.Store, tenantID string, events []trigger.Event) error {
	var cardIDs []string
	for i := range events {
		if e := &events[i]; e.CardID != "" && (e.Kind == tracker.KindMerged || e.Kind == trigger.KindRunSucceeded || slices.Contains(tracker.PullKinds(), e.Kind)) {
			cardIDs = append(cardIDs, e.CardID)
		}
	}
	slices.Sort(cardIDs)
	for _, cardID := range slices.Compact(cardIDs) {
		byCard, err := rows.ByCard(ctx, store, trigger.EffectQuery{TenantID: tenantID, CardIDs: []string{cardID}, States: []trigger.State{trigger.StateHeld}})
		if err != nil {
			return err
		}
		for _, row := range byCard[cardID] {
			if row.State != trigger.StateHeld || row.Reason != trigger.ReasonRounds {
				continue
			}
			h, card, err := read(ctx, store, &row)
			if err == nil && card != nil && h.needless() != "" {
				err = release(ctx, store, &row)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func release(ctx context.Context, store trigger.Store, row *trigger.Effect) error {
	now := store.Now()
	if _, err := rows.UpdateAsRead(ctx, store, []trigger.Effect{*row}, trigger.ReleaseStep(trigger.StatePending, false, now)); err != nil {
		return err
	}
	marks := rows.LaneMarks{}
	marks.Due(row.TenantID, row.Lane, now)
	return rows.MarkLanes(ctx, store, marks.List()...)
}

package links

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// feedbackRefresh is how often unchanged feedback is stored again, so that its receipt does not expire.
const feedbackRefresh = 24 * time.Hour

// ErrOverlap rejects a reading of a pull request during which a different one was stored. Either may have the
// tracker's later response, so only a new reading can tell.
var ErrOverlap = fmt.Errorf("the pull request was read concurrently: %w", tracker.ErrConflict)

// TrackFeedback is TrackPull for a report with a Feedback, which must have only trusted people's reviews.
// author is the trust of the pull request's author. The feedback is stored before any of its events, so a
// launch can read what fired it.
func (l Links) TrackFeedback(ctx context.Context, tenantID string, pr *tracker.PullRequest, author tracker.Trust) ([]tracker.Changed, error) {
	return l.trackFeedback(ctx, tenantID, pr, author, false)
}

// TrackReading is TrackFeedback for a caller that can read the pull request again, which it does after ErrOverlap.
func (l Links) TrackReading(ctx context.Context, tenantID string, pr *tracker.PullRequest, author tracker.Trust) ([]tracker.Changed, error) {
	return l.trackFeedback(ctx, tenantID, pr, author, true)
}

func (l Links) trackFeedback(ctx context.Context, tenantID string, pr *tracker.PullRequest, author tracker.Trust, repeatable bool) ([]tracker.Changed, error) {
	verified := *pr
	verified.Author.Presumed = author
	if err := l.saveFeedback(ctx, tenantID, &verified, repeatable); err != nil {
		return nil, fmt.Errorf("store the feedback on %s: %w", pr.URL, err)
	}
	// Reviews come before the merge that followed them.
	changes, err := l.fireLinked(ctx, tenantID, pr.URL)
	if err != nil {
		return changes, err
	}
	state := *pr
	state.Feedback = nil
	linked, err := l.TrackPull(ctx, tenantID, &state)
	if err != nil {
		return changes, err
	}
	fired, err := l.fireLinked(ctx, tenantID, pr.URL)
	return append(append(changes, linked...), fired...), err
}

// saveFeedback merges a report into the stored one, unless that was asked for later.
func (l Links) saveFeedback(ctx context.Context, tenantID string, pr *tracker.PullRequest, repeatable bool) error {
	for range retry.Attempts(ctx) {
		known, err := feedbackReceipt(ctx, l.Store, tenantID, pr.URL)
		if err != nil {
			return err
		}
		next, changed := pr.MergeFeedback(known.Pull)
		if known.Pull != nil {
			overlaps := known.At.Truncate(time.Millisecond).After(pr.Feedback.AskedAt)
			if repeatable && changed && overlaps {
				return ErrOverlap
			}
			if pr.Feedback.AskedAt.Before(known.Pull.Feedback.AskedAt) {
				return nil
			}
		}
		now := l.Store.Now()
		if !changed && now.Sub(known.At) < feedbackRefresh {
			return nil
		}
		known.Pull = next
		known.At = now
		known.Revision++
		if err := l.Store.Receipts().Save(ctx, known); !errors.Is(err, tracker.ErrConflict) {
			return err
		}
	}
	return tracker.ErrConflict
}

// fireLinked gives the cards that are linked to a pull request the events of its stored feedback.
func (l Links) fireLinked(ctx context.Context, tenantID, url string) (changes []tracker.Changed, err error) {
	pr, err := l.Feedback(ctx, tenantID, url)
	if err != nil || pr == nil {
		return nil, err
	}
	cards, err := l.Cards(ctx, tenantID, url)
	if err != nil {
		return nil, err
	}
	for _, card := range cards {
		fired, err := l.fire(ctx, card, pr)
		changes = append(changes, fired...)
		if err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return changes, fmt.Errorf("apply the feedback on %s: %w", url, err)
		}
	}
	return changes, nil
}

// fire gives a card the commands and the events that it lacks. Commands come first, so that a launch by one
// receives its review before that review starts a round.
func (l Links) fire(ctx context.Context, card *tracker.Card, pr *tracker.PullRequest) (changes []tracker.Changed, err error) {
	if card.Deleted {
		return nil, nil
	}
	if card, err = l.reportOwnBranch(ctx, card, pr); err != nil {
		return nil, err
	}
	if changes, err = l.addCommands(ctx, card, pr); err != nil {
		return changes, err
	}
	step := func(card *tracker.Card, now time.Time) (_ *tracker.Card, _ *tracker.BoardEvent, err error) {
		if card == nil {
			return nil, nil, tracker.ErrNotFound
		}
		event, marked, err := l.trackLink(ctx, card, pr)
		if event != nil || err != nil {
			return card, event, err
		}
		event, changed, err := l.trackFeedbackOn(ctx, card, pr, now)
		if err != nil || (!changed && !marked) {
			return nil, nil, err
		}
		if event != nil && (event.Kind == tracker.KindChecksFailed || event.Kind == tracker.KindConflicted) {
			// A run may have pushed the commit, with anybody's token.
			event.Cause, err = rows.InheritedCause(ctx, l.Store, card.TenantID, card.BoardID, card.ID, now)
		}
		return card, event, err
	}
	addEarlierComments(ctx, card, pr)
	changed, err := l.Board.EditFrom(ctx, card, step)
	for err == nil && changed.Event != nil {
		changes = append(changes, changed)
		addEarlierComments(ctx, changed.Card, pr)
		changed, err = l.Board.Edit(ctx, card.TenantID, card.ID, step)
	}
	return changes, err
}

// addEarlierComments gives a card the comments that precede the next review which it lacks.
func addEarlierComments(ctx context.Context, card *tracker.Card, pr *tracker.PullRequest) {
	add := history.EarlierOf(ctx)
	if add == nil {
		return
	}
	if next, _ := card.Clone().TrackFeedback(pr); next != nil && next.Notice.Review != "" {
		add(card, next.OccurredAt)
	}
}

// trackLink is Card.TrackLink. It reads the subscriptions only for a new link: tenants that don't ask for
// pull_request.linked get no such event.
func (l Links) trackLink(ctx context.Context, card *tracker.Card, pr *tracker.PullRequest) (event *tracker.BoardEvent, changed bool, err error) {
	event, changed = card.TrackLink(pr, func() bool {
		var subs []trigger.Subscription
		subs, err = l.Store.Subscriptions().List(ctx, card.TenantID)
		return slices.ContainsFunc(subs, func(s trigger.Subscription) bool {
			return !s.Disabled && slices.Contains(s.On.Kinds, tracker.KindPullLinked)
		})
	})
	return event, changed, err
}

// addCommands adds the commands in a pull request's reviews to a card, as comments.
func (l Links) addCommands(ctx context.Context, card *tracker.Card, pr *tracker.PullRequest) (changes []tracker.Changed, _ error) {
	commands := card.ReviewCommands(pr)
	if len(commands) == 0 {
		return nil, nil
	}
	stored, err := l.Store.CardComments(ctx, card.TenantID, card.ID)
	for i := 0; err == nil && i < len(commands); i++ {
		if l.Hook != nil && !l.Hook.TakesComment(commands[i].Body) || card.HasComment(stored, &commands[i]) {
			continue
		}
		var changed tracker.Changed
		if changed, err = l.Board.AddTrackerComment(ctx, card.TenantID, card.ID, board.TrackerComment{Comment: commands[i], Commands: l.Hook != nil && l.Hook.TakesCommands()}); changed.Event != nil {
			changes = append(changes, changed)
		}
	}
	return changes, err
}

// Package outbound writes to a tracker what was changed on a card, and how launches go (ADR 21).
package outbound

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Attempt is one attempt at a row that writes to an issue.
type Attempt struct {
	Store trigger.Store
	Board *engine.Board
	// Base is the URL of the web UI, for links to cards. Without it there are none.
	Base string

	Row   *trigger.Effect
	Hook  *trigger.Hook
	Issue *tracker.External
	// Card is the row's card as it was last read; nil if it is gone.
	Card *tracker.Card

	Writer provider.Writer
	// Now returns the time on the tracker's clock.
	Now func() time.Time
	// Mapping returns what the hook's columns stand for. known is false until its statuses are read.
	Mapping func(context.Context) (m mirror.Mapping, known bool, err error)
	// CatchUp, if set, applies what the card lacks of its issue. Without it, the Writer has to return ErrMoved.
	CatchUp func(context.Context, *trigger.Hook, *tracker.External) error
	// RefreshStatuses, if set, stores the statuses that the tracker has now, for Mapping.
	RefreshStatuses func(context.Context, *trigger.Hook) error
	// Check, if set, returns a check run that shows a launch's progress, too.
	Check func(Progress) Part

	// blocked is set if the tracker has refused to close the issue because of an open dependency.
	blocked bool
	// columnNotShown is set if nothing is left to write, and the issue does not show the column to which the event moved the card.
	columnNotShown bool
	// lockNotShown is set if the server has no API for the event's change of the lock.
	lockNotShown bool
	// singly is set after errTogether.
	singly bool
	// kept counts the changes that the tracker has accepted and kept.
	kept int
}

// Begin reads the hook and the card of the row. It returns an outcome if there is nothing to write.
func (a *Attempt) Begin(ctx context.Context) (_ trigger.Outcome, err error) {
	a.Hook, err = a.Store.Hooks().Get(ctx, a.Row.TenantID, a.Row.HookID)
	if errors.Is(err, tracker.ErrNotFound) {
		return trigger.OutcomeHookChanged, nil
	}
	if err == nil {
		a.Card, err = a.card(ctx)
	}
	switch {
	case err != nil:
		return "", err
	case a.Card != nil:
		a.Issue = a.Card.External
	case !a.Row.Posted.At.IsZero(): // it must not say for ever that a bot is at work
		a.Issue = a.Row.Event.After.External
	default:
		return trigger.OutcomeCardGone, nil
	}
	if !a.Hook.Hosts(a.Issue) {
		return trigger.OutcomeHookChanged, nil
	}
	return "", nil
}

// Write carries out the row for a tracker that needs nothing but its client.
func (a *Attempt) Write(ctx context.Context, launch *trigger.Effect, open func(*trigger.Hook) (provider.Client, error)) (trigger.Outcome, time.Duration, error) {
	outcome, err := a.Begin(ctx)
	if outcome != "" || err != nil {
		return outcome, 0, err
	}
	if !a.Hook.HasToken() {
		return trigger.OutcomeHookChanged, 0, nil
	}
	client, err := open(a.Hook)
	if err != nil {
		return "", 0, err
	}
	if err := a.followRename(ctx, client); err != nil {
		return "", 0, err
	}
	if !a.Hook.Serves(a.Issue) {
		return trigger.OutcomeHookChanged, 0, nil
	}
	a.Writer = client
	a.Now = a.Store.Now
	a.Mapping = func(ctx context.Context) (mirror.Mapping, bool, error) {
		state, err := trigger.HookStateOf(ctx, a.Store, a.Hook.TenantID, trigger.HookFollowID(a.Hook.ID))
		if err != nil {
			return mirror.Mapping{}, false, err
		}
		return mirror.NewMapping(a.Hook, providers.Of(&a.Hook.HookSpec).Info(), state.Follow), state.Follow != nil, nil
	}
	outcome, again, err := a.CarryOut(ctx, launch)
	if err != nil {
		outcome, err = a.RemoveIfGone(ctx, err, func(card *tracker.Card) error {
			_, err := client.Locate(ctx, card)
			return err
		})
	}
	return outcome, again, err
}

// IsPermanent reports whether the tracker has rejected a request for good.
func IsPermanent(err error) bool {
	failure, ok := errors.AsType[*trigger.LaunchError](err)
	return ok && failure.Permanent
}

// CarryOut writes what the row is about: a change, the reply to a command, or the progress of a launch.
func (a *Attempt) CarryOut(ctx context.Context, launch *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	if launch != nil {
		return a.postProgress(ctx, launch)
	}
	if err := a.awaitBulkWrites(ctx); err != nil {
		return "", 0, err
	}
	if reply := a.Row.Posted.Reply; reply != "" {
		outcome, err := a.postOnce(ctx, &a.Row.Posted.Comment, reply)
		return outcome, 0, err
	}
	unlockErr := a.writeLock(ctx, false)
	if unlockErr != nil && !IsPermanent(unlockErr) {
		return "", 0, unlockErr
	}
	comment := sync.OnceValues(func() (trigger.Outcome, error) { return a.postComment(ctx) })
	if a.commentsFirst() {
		if _, err := comment(); a.holdsLabels(err) {
			return "", 0, err
		}
	}
	outcome, refused := a.change(ctx)
	if refused != nil && !IsPermanent(refused) {
		return outcome, 0, refused
	}
	posted, err := comment()
	outcome = cmp.Or(posted, outcome)
	if err == nil && a.blocked && a.Hook.Writes.Comments != trigger.Off {
		_, err = a.postOnce(ctx, &a.Row.Posted.Refusal, bold(ownName)+" "+wording.CloseBlocked, "refusal")
	}
	if err == nil && refused == nil { // a retry may be unable to comment on a locked issue
		err = a.writeLock(ctx, true)
	}
	if outcome == trigger.OutcomeUpToDate && a.kept > 0 {
		outcome = trigger.OutcomeWritten
	}
	return a.withBoardOnly(outcome), 0, a.withWrittenParts(cmp.Or(err, refused, unlockErr))
}

// withWrittenParts adds to a rejection that the tracker has other parts of the row's change, if it has.
func (a *Attempt) withWrittenParts(err error) error {
	rejection, ok := errors.AsType[*trigger.LaunchError](err)
	arrived := a.kept > 0 || a.Row.Posted.Comment.Digest != ""
	if !ok || !rejection.Permanent || !arrived {
		return err
	}
	partial := *rejection
	partial.Message += " (other parts of the change were written)"
	return &partial
}

// card returns the row's card as it is now; nil if it is gone.
func (a *Attempt) card(ctx context.Context) (*tracker.Card, error) {
	card, err := tracker.CardGet(ctx, a.Store, a.Row.TenantID, a.Row.CardID)
	if errors.Is(err, tracker.ErrNotFound) || err == nil && (card.Deleted || card.External == nil) {
		return nil, nil
	}
	return card, err
}

const (
	// writesMax is how many changes of a card one attempt writes.
	writesMax = 50
	// sameMax is how often one attempt writes the same change.
	sameMax = 3
	// writingWait is how long a row waits for another one that writes the same field.
	writingWait = 2 * time.Second
	// noteTimeout is how long it may take to note on the card what came of a request.
	noteTimeout = 5 * time.Second
)

// ErrMoved is a Writer's error if the issue was moved on the tracker meanwhile. That move counts.
var ErrMoved = errors.New("the issue was moved on its tracker")

// change writes what the row's event changed, as the card is now: one change after the other, until
// the tracker lacks nothing of it. A change that the tracker refuses does not hold up the others.
func (a *Attempt) change(ctx context.Context) (trigger.Outcome, error) {
	m, known, refused := a.currentMapping(ctx)
	if refused != nil && !IsPermanent(refused) {
		return "", refused
	}
	outcome := trigger.OutcomeUpToDate
	if a.Row.Attempts > 1 {
		outcome = trigger.OutcomeWritten // an earlier attempt may have written it
	}
	writesMove := a.moved() && a.Hook.Writes.Moves != trigger.Off
	if !known && writesMove && refused == nil {
		refused = &trigger.LaunchError{Message: "the statuses of the connection's project are not known; can its token read the project?", Definite: true}
	}
	left, written := make(map[provider.Write]bool), make(map[provider.Write]int)
	for range writesMax {
		card, err := a.card(ctx)
		if err == nil {
			err = a.completeMapping(ctx, &m, card)
		}
		if err != nil {
			return "", err
		}
		next := a.next(m, known, card, left)
		if next == nil {
			stillThere := writesMove && card != nil && card.ColumnID == a.Row.Event.After.ColumnID
			a.columnNotShown = stillThere && len(left) == 0 && !m.Plan().ShowsColumn(card)
			return outcome, refused
		}
		le := (*trigger.LaunchError)(nil)
		switch err := a.send(ctx, m, card, *next); {
		case err == nil:
			outcome = trigger.OutcomeWritten
			a.kept++
			if written[*next]++; written[*next] == sameMax {
				a.kept -= sameMax
				left[*next] = true
				refused = cmp.Or(refused, error(&trigger.LaunchError{Message: a.Hook.Title() + " accepted the change, but did not keep it", Permanent: true, Definite: true}))
			}
		case errors.Is(err, mirror.ErrSent): // the card has changed: look again
		case errors.Is(err, errTogether):
		case errors.Is(err, mirror.ErrWriting):
			return "", awaitOtherWrite(err)
		case errors.Is(err, ErrMoved):
			left[*next] = true
		case errors.As(err, &le) && le.Permanent:
			left[*next], refused = true, cmp.Or(refused, err)
			a.blocked = a.blocked || next.Field == provider.WriteState && le.Status == http.StatusPreconditionFailed
		default:
			return "", err
		}
	}
	return "", &trigger.LaunchError{Message: "the card is still changing", Definite: true, Busy: true, RetryAfter: time.Minute}
}

// awaitOtherWrite returns the row's error for mirror.ErrWriting.
func awaitOtherWrite(err error) error {
	return &trigger.LaunchError{Message: err.Error(), Definite: true, Busy: true, RetryAfter: writingWait}
}

// currentMapping is Mapping, but asks the tracker before a move is left unwritten because its column has no status.
// The status may be newer than the last poll. A missing status label is created: if that fails, known is false.
func (a *Attempt) currentMapping(ctx context.Context) (m mirror.Mapping, known bool, err error) {
	m, known, err = a.Mapping(ctx)
	if err != nil || !known || a.RefreshStatuses == nil {
		return m, known, err
	}
	writesMove := a.Card != nil && a.moved() && a.Hook.Writes.Moves != trigger.Off
	if !writesMove || !m.LacksStatusFor(a.Card) {
		return m, known, nil
	}
	if err := a.createStatus(ctx); err != nil {
		return m, false, err
	}
	if err := a.RefreshStatuses(ctx, a.Hook); err != nil && !IsPermanent(err) { // a poll reports a permanent error
		return m, known, err
	}
	return a.Mapping(ctx)
}

// moved reports whether the row's event has moved the card.
func (a *Attempt) moved() bool {
	b, c := a.Row.Event.Before, a.Row.Event.After
	return b == nil || b.ColumnID != c.ColumnID || b.BoardID != c.BoardID
}

// concerns reports whether the row is about the change: its event was, or it has begun to write it.
// Other differences between the card and the tracker are older, and were not made to be written.
func (a *Attempt) concerns(card *tracker.Card, w provider.Write) bool {
	label := w.Field == provider.WriteLabel
	listed := label || w.Field == provider.WriteAssignee
	if slices.ContainsFunc(card.Upstream.Sent, func(s tracker.Sent) bool {
		return s.Row == a.Row.ID && s.Until.IsZero() && s.Field == w.Field && (!listed || tracker.Fold(s.Value) == tracker.Fold(w.Value))
	}) {
		return true
	}
	if !listed {
		return a.moved()
	}
	before, after := a.Row.Event.Before, a.Row.Event.After
	return slices.ContainsFunc(mirror.NamesOf(card, w), func(name string) bool {
		if !label {
			return tracker.ContainsFold(before.Assignees, name) != tracker.ContainsFold(after.Assignees, name)
		}
		return before == nil || before.HasLabel(name) != after.HasLabel(name)
	})
}

// next returns the next change to write, without those that are left out; nil if there is none.
func (a *Attempt) next(m mirror.Mapping, known bool, card *tracker.Card, left map[provider.Write]bool) *provider.Write {
	for _, w := range mirror.Unsent(m, card) {
		label := w.Field == provider.WriteLabel
		switch {
		case left[w], !a.concerns(card, w):
		case label && a.Hook.Writes.Labels == trigger.Off:
		case !label && (!known || a.Hook.Writes.Moves == trigger.Off):
		case m.Plan().Withholds(card, w):
		default:
			return &w
		}
	}
	for _, w := range mirror.UnsentAssignees(card) {
		if a.Hook.Writes.PostsAssignees(&a.Row.Event) && !left[w] && a.concerns(card, w) {
			return &w
		}
	}
	return nil
}

// send writes one change with its companions, and notes that on the card: before the request, so that its webhook is
// recognized, and afterwards.
func (a *Attempt) send(ctx context.Context, m mirror.Mapping, card *tracker.Card, w provider.Write) error {
	note := func(ctx context.Context, f tracker.Changer) error {
		_, err := a.Board.Change(ctx, card.TenantID, card.ID, f)
		return err
	}
	companions, err := a.companions(ctx, m, card, w)
	if err != nil {
		return err
	}
	var writes []provider.Write
	sending := sendingAll(m, append([]provider.Write{w}, companions...), a.Row.ID, a.Now(), &writes)
	err = note(ctx, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		next, event, err := sending(card, now)
		if err == nil { // only while the row is claimed
			err = a.Store.EffectUpdate(ctx, a.Row.Fence(), trigger.TouchStep(now))
		}
		return next, event, err
	})
	if err != nil {
		return err
	}
	a.Card = card
	written, err := a.writeAll(ctx, writes)
	le := (*trigger.LaunchError)(nil)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), noteTimeout) // also if there was no time left
	defer cancel()
	switch {
	case err == nil:
		for i, w := range writes {
			err = errors.Join(err, note(ctx, mirror.Sent(m, w, written[i])))
		}
		return err
	case errors.As(err, &le) && le.Definite && !le.Permanent:
		return errors.Join(err, note(ctx, forEach(writes, mirror.Waits)))
	case errors.Is(err, ErrMoved) || le != nil && le.Definite:
		return errors.Join(err, note(ctx, forEach(writes, mirror.NotSent)))
	}
	return err // The tracker may have it: the next attempt finds out
}

// write sends the request for a change. Before a move, it applies what people have changed on the tracker
// meanwhile, and returns ErrMoved if that has moved the card. A bot's status does not, because the card
// notes by now that its own is being written.
func (a *Attempt) write(ctx context.Context, w provider.Write) (provider.Written, error) {
	if a.CatchUp != nil && (w.Field == provider.WriteStatus || w.Field == provider.WriteState) {
		if err := a.CatchUp(ctx, a.Hook, a.Card.External); err != nil {
			return provider.Written{}, err
		}
		m, _, err := a.Mapping(ctx) // the issue may have a new status
		if err != nil {
			return provider.Written{}, err
		}
		card, err := a.card(ctx)
		if err == nil {
			err = a.completeMapping(ctx, &m, card)
		}
		if err != nil || !slices.Contains(mirror.Unsent(m, card), w) {
			return provider.Written{}, cmp.Or(err, ErrMoved)
		}
	}
	return a.Writer.Write(ctx, a.Card.External, w)
}

// postComment posts the comment of the row's event, once. Without a comment to post, it returns no outcome.
func (a *Attempt) postComment(ctx context.Context) (trigger.Outcome, error) {
	e := &a.Row.Event
	if !a.Hook.Writes.PostsComment(e) {
		return "", nil
	}
	text := redact.Secrets(e.Comment.Markdown)
	if text == "" { // a run wrote it, or an earlier release did not tell a trigger's text from its values
		text = render(e.Comment.Text)
	}
	if a.Hook.OmitsAttribution(e) {
		return a.postOnce(ctx, &a.Row.Posted.Comment, text+"\n\n"+provider.Unattributed)
	}
	return a.postOnce(ctx, &a.Row.Posted.Comment, bold(cmp.Or(e.Actor.Name, tracker.NameOf(e.Actor.ID)))+" commented:\n\n"+text)
}

// postOnce posts a comment that is never edited. more distinguishes it from another one of the row.
func (a *Attempt) postOnce(ctx context.Context, post *trigger.Post, text string, more ...string) (trigger.Outcome, error) {
	if post.Digest != "" {
		return trigger.OutcomeWritten, nil
	}
	r := &report{Attempt: a, now: a.Store.Now()}
	err := r.write(ctx, r.comment(post, digestOf(append([]string{a.Row.TenantID, a.Row.BaseKey()}, more...)...), text))
	if errors.Is(err, provider.ErrNoComments) {
		return trigger.OutcomeNoComments, nil
	}
	return trigger.OutcomeWritten, err
}

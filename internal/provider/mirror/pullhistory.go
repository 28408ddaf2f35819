package mirror

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// PullEntry is a part of a PullChange, with its place in the pull request's history (T12, comments in order).
type PullEntry struct {
	// Entry is zero for fields that have changed at an unknown time. They come first, so that conditions see them.
	tracker.Entry
	// Apply has to be repeated while it has an event.
	Apply tracker.Changer
	// BeforeClose is set if the entry precedes the pull request's close, whatever their times are.
	BeforeClose bool
	// IsEnd is set for the merge and the close, whose conditions see the card as it is.
	IsEnd bool
}

// Entries splits the change. Entries with the same place are in order. card may be nil.
func (p *PullChange) Entries(card *tracker.Card) []PullEntry {
	card = cmp.Or(card, &tracker.Card{})
	ended := p.State != tracker.PullOpen
	end := tracker.Entry{At: p.UpdatedAt}
	if ended {
		end.At = cmp.Or(p.Feedback.ClosedAt, end.At)
	}
	entry := func(at tracker.Entry, steps ...pullStep) PullEntry {
		return PullEntry{Entry: at, Apply: dated(p.changer(steps...), at.At), BeforeClose: ended && !at.At.After(end.At)}
	}

	var all []PullEntry
	for i := range p.Feedback.Reviews {
		soFar := p.Feedback.Reviews[:i+1]
		all = append(all, entry(p.placeOfReview(&soFar[i]), p.trackReviewed(soFar), p.emitReviews(soFar)))
	}
	if len(all) == 0 || p.Reply.At.After(all[len(all)-1].At) { // an earlier reply may be a part of a review
		all = append(all, entry(tracker.Entry{At: p.Reply.At}, p.trackReply))
	}

	pushedAt, index := cmp.Or(p.placeOfPush(card), end), len(all)
	if i := p.firstReviewOfHead(card); i >= 0 && CompareEntries(all[i].Entry, pushedAt) <= 0 {
		pushedAt = all[i].Entry
		index = i
	}
	push := entry(pushedAt, p.trackFields, p.emitPush)
	push.BeforeClose = ended
	all = slices.Insert(all, index, push)

	fields := entry(tracker.Entry{}, p.trackFields, p.trackOvertakenBase) // a webhook shows the fields of its own moment
	if p.HasHistory {
		fields = entry(placeOf(p.latest(card, provider.Retargeted, provider.Drafted)), p.trackTarget)
	}
	return append(slices.Insert(all, 0, fields),
		PullEntry{Entry: end, Apply: p.changer(p.trackMerged), IsEnd: true, BeforeClose: ended},
		PullEntry{Entry: end, Apply: p.changer(p.emitEnd), IsEnd: true},
	)
}

// dated gives the events of a changer a time, unless that is zero.
func dated(next tracker.Changer, at time.Time) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card, event, err := next(card, now)
		if event != nil {
			event.OccurredAt = cmp.Or(at, event.OccurredAt)
		}
		return card, event, err
	}
}

// CompareEntries orders a history. An entry without an id counts as the last of its time.
func CompareEntries(a, b tracker.Entry) int {
	if a.Seq == 0 || b.Seq == 0 {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(b.Seq, a.Seq))
	}
	return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Seq, b.Seq))
}

func placeOf(a provider.Action) tracker.Entry { return tracker.Entry{At: a.At, Seq: a.Seq} }

// latest returns the last entry of some kinds, or zero. An entry from before the card's last report explains no
// change since then, but may be that of a push that waits for its files.
func (p *PullChange) latest(card *tracker.Card, kinds ...provider.Kind) provider.Action {
	waits := card.OwnPull.Push != "" && !p.differs(card)
	for _, a := range slices.Backward(p.History) {
		if slices.Contains(kinds, a.Kind) && (waits || !a.At.Before(card.OwnPull.UpdatedAt)) {
			return a
		}
	}
	return provider.Action{}
}

// placeOfPush returns when the pull request got its head or its base; zero if the history does not say.
func (p *PullChange) placeOfPush(card *tracker.Card) tracker.Entry {
	if cmp.Or(p.push(card), card.OwnPull.Push) == tracker.PushRetargeted {
		return placeOf(p.latest(card, provider.Retargeted))
	}
	if p.latest(card, provider.Pushed).Value.ID != p.Feedback.Head {
		return tracker.Entry{}
	}
	return placeOf(p.latest(card, provider.Pushed, provider.Retargeted))
}

// firstReviewOfHead returns the index of the first review that must have followed the push, or -1.
func (p *PullChange) firstReviewOfHead(card *tracker.Card) int {
	if card.PullRequest.Known() && p.fields(card).Base != card.PullRequest.Base {
		return -1 // a review does not name its base
	}
	return slices.IndexFunc(p.Feedback.Reviews, func(r tracker.Review) bool {
		return r.Commit == p.Feedback.Head && !r.At.Before(card.OwnPull.UpdatedAt)
	})
}

func (p *PullChange) placeOfReview(r *tracker.Review) tracker.Entry {
	for _, a := range p.History {
		if a.Kind == provider.Reviewed && a.Value.ID == r.ID {
			return tracker.Entry{At: r.At, Seq: a.Seq}
		}
	}
	return tracker.Entry{At: r.At}
}

// trackTarget is trackFields, but leaves a new head and its size to the entry of the push.
func (p *PullChange) trackTarget(card *tracker.Card) *tracker.BoardEvent {
	had, next := card.PullRequest, p.fields(card)
	if !had.Known() || p.push(card) != tracker.PushNewHead {
		return p.trackFields(card)
	}
	if p.isOutdated(card) || !p.changesTarget(card) {
		return nil
	}
	card.PullRequest.Draft = next.Draft
	card.PullRequest.Base = next.Base
	return p.fieldsEvent(card)
}

// trackOvertakenBase reports the activity of a chosen base whose webhook came late. Another webhook has then brought
// the base, which counted as renamed.
func (p *PullChange) trackOvertakenBase(card *tracker.Card) *tracker.BoardEvent {
	writtenSince := !card.UpdatedAt.Before(p.UpdatedAt) // or a tracker's fast clock would repeat the event
	if p.Push != tracker.PushRetargeted || !writtenSince || !card.LastActive().Before(p.UpdatedAt) {
		return nil
	}
	return p.fieldsEvent(card)
}

// changesTarget reports whether somebody has changed the draft state or chosen another base. A base that has changed
// without an entry was renamed.
func (p *PullChange) changesTarget(card *tracker.Card) bool {
	had, next := card.PullRequest, p.fields(card)
	renamed := p.ListsBases && p.latest(card, provider.Retargeted).Kind == ""
	return next.Draft != had.Draft || (next.Base != had.Base && !renamed)
}

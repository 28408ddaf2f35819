package mirror

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// PullChange is a report about the pull request that a card is. Its reviews must be trusted people's.
//
// New fields and activity are a tracker.KindPlanningChanged with a Notice. The events that triggers can name follow
// separately, are no activity, and exist only while they are wanted.
type PullChange struct {
	*provider.OwnPull
	Mapping
	// Links is set if the hook links pull requests.
	Links bool
	// Author has opened the pull request.
	Author tracker.Actor
	// Reply is the latest inline comment by a trusted person, or remark in a review by the author. It may be zero.
	Reply tracker.Remark
	// Asked is as in Change. Since is when the news begins for a card that has had no report yet.
	Asked, Since time.Time
	// Yields is set for a webhook that a reading replaces if its order is unknown.
	Yields bool
	// HasHistory is set unless a webhook has brought the change. History and ListsBases are then as in provider.Report.Others.
	HasHistory, ListsBases bool
	History                []provider.Action
	// Files is set if the paths were read. With AwaitsFiles, no push is emitted without them.
	Files       *tracker.PullFiles
	AwaitsFiles bool
	Wanted      func(tracker.Kind) bool
	// WantsOldFiles is set if the card needs its paths even without a push.
	WantsOldFiles bool
}

// pullChanged is the Notice.Result of new fields that are no activity.
const pullChanged = "changed"

// beginPull gives a new card the fields of its pull request, if the delivery has them.
func (g *merge) beginPull() {
	i := &g.d.Issue
	if i.PullRequest && g.isNew() {
		g.card.OwnPull.Push = tracker.PushOpened
		g.card.OwnPull.Since = creationTime(i)
	}
	if i.Pull != nil {
		first := PullChange{OwnPull: i.Pull}
		first.store(g.card, first.fields(g.card))
	}
}

// fields returns the fields that the card should have. A closed pull request keeps its own, although its branch can
// change or be deleted.
func (p *PullChange) fields(card *tracker.Card) tracker.PullFields {
	next, had := p.Fields, card.PullRequest
	if p.staysEnded(card) {
		next = had
	}
	next.Merged = had.Merged || p.Fields.Merged
	next.Base = cmp.Or(planningValue(next.Base), had.Base)
	next.Head = cmp.Or(planningValue(next.Head), had.Head)
	if p.NoSize {
		next.Additions = had.Additions
		next.Deletions = had.Deletions
	}
	return next
}

func (p *PullChange) staysEnded(card *tracker.Card) bool {
	newlyMerged := p.Fields.Merged && !card.PullRequest.Merged
	closedAgain := p.closedAt().After(card.OwnPull.ClosedAt) // so it was open in between
	return card.OwnPull.Ended && p.State != tracker.PullOpen && !newlyMerged && !closedAgain
}

func (p *PullChange) closedAt() time.Time { return p.Feedback.ClosedAt.UTC().Truncate(time.Second) }

func (p *PullChange) head(card *tracker.Card) string {
	if p.staysEnded(card) {
		return card.OwnPull.Head
	}
	return cmp.Or(planningValue(p.Feedback.Head), card.OwnPull.Head)
}

// isOutdated reports whether the card has had a later report.
func (p *PullChange) isOutdated(card *tracker.Card) bool {
	mark := &card.OwnPull
	if card.PullRequest.Merged && !p.Fields.Merged {
		return true
	}
	if p.Yields && p.Contradicts(card) {
		return true
	}
	if p.UpdatedAt.Equal(mark.UpdatedAt) {
		return !p.Asked.IsZero() && p.Asked.Before(mark.AskedAt)
	}
	return p.UpdatedAt.Before(mark.UpdatedAt)
}

func (p *PullChange) differs(card *tracker.Card) bool {
	return p.fields(card) != card.PullRequest || p.head(card) != card.OwnPull.Head
}

// IsUnordered reports whether a webhook contradicts the card within the same second. A merge is final.
func (p *PullChange) IsUnordered(card *tracker.Card) bool {
	return !p.Fields.Merged && p.UpdatedAt.Equal(card.OwnPull.UpdatedAt) && p.differs(card)
}

// Contradicts is IsUnordered for a card to which a part of the change may have been applied.
func (p *PullChange) Contradicts(card *tracker.Card) bool {
	applied := *card
	applied.PullRequest.Merged = p.Fields.Merged
	return card.OwnPull.Head != "" && p.IsUnordered(&applied)
}

// push returns the result of the push that the report shows; "" if it shows none.
func (p *PullChange) push(card *tracker.Card) string {
	switch {
	case !card.PullRequest.Known():
		return p.Push
	case p.head(card) != card.OwnPull.Head:
		return tracker.PushNewHead
	case p.fields(card).Base != card.PullRequest.Base:
		return tracker.PushRetargeted
	}
	return ""
}

// LacksFiles reports whether the card needs the paths of the report's head.
func (p *PullChange) LacksFiles(card *tracker.Card) bool {
	return !p.isOutdated(card) && (p.push(card) != "" || NeedsFiles(card, p.WantsOldFiles && p.State == tracker.PullOpen))
}

// NeedsFiles reports whether a card lacks the paths of a push, or any paths if evenOld is set.
func NeedsFiles(card *tracker.Card, evenOld bool) bool {
	return card.Files == nil && (evenOld || card.OwnPull.Push != "")
}

func (p *PullChange) store(card *tracker.Card, fields tracker.PullFields) {
	mark := &card.OwnPull
	if push := p.push(card); push != "" {
		mark.Push = cmp.Or(mark.Push, push)
		card.Files = nil
	}
	if p.differs(card) || !p.UpdatedAt.Equal(mark.UpdatedAt) {
		mark.AskedAt = p.Asked.Truncate(time.Millisecond)
		mark.UpdatedAt = p.UpdatedAt.UTC().Truncate(time.Millisecond)
	}
	mark.Head = p.head(card)
	mark.Ended = p.State != tracker.PullOpen
	mark.ClosedAt = p.closedAt()
	card.Files = cmp.Or(card.Files, p.Files)
	card.PullRequest = fields
}

// pullStep changes a card, and returns the event for that, if there is one.
type pullStep func(*tracker.Card) *tracker.BoardEvent

// newsSince returns when the news begins for a card's first report. An import in batches reads the fields without a
// report, and the webhook of a review may have been lost since.
func (p *PullChange) newsSince(card *tracker.Card) time.Time {
	if card.PullRequest.Known() && card.CreatedAt.Before(p.Since) {
		return card.CreatedAt
	}
	return p.Since
}

// changer runs steps up to the first that has an event.
func (p *PullChange) changer(steps ...pullStep) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, nil
		}
		was := card.Clone()
		if card.OwnPull.Since.IsZero() {
			card.OwnPull.Since = duration.Later(p.newsSince(card), card.Upstream.Since).UTC().Truncate(time.Second)
		}
		for _, step := range steps {
			if event := step(card); event != nil {
				return card, event, nil
			}
		}
		if was.Files == card.Files && reflect.DeepEqual(was.OwnPull, card.OwnPull) {
			return nil, nil, nil
		}
		return card, nil, nil
	}
}

func (p *PullChange) event(kind tracker.Kind, by tracker.Actor, result string) *tracker.BoardEvent {
	notice := &tracker.Notice{Name: p.Title, Result: result, URL: p.URL}
	return &tracker.BoardEvent{Kind: kind, Actor: by, OccurredAt: p.UpdatedAt, Notice: notice}
}

// trackFields applies all fields but Merged. No report says who has changed them, and the author can.
func (p *PullChange) trackFields(card *tracker.Card) *tracker.BoardEvent {
	had, next := card.PullRequest, p.fields(card)
	if p.isOutdated(card) || !next.Known() {
		return nil
	}
	pushed := p.push(card) == tracker.PushNewHead
	if !had.Known() {
		p.store(card, next)
		if pushed {
			card.OwnPull.Head = "" // so that the next step reports the push
		}
		return &tracker.BoardEvent{Kind: tracker.KindImported, Actor: Importer(p.HookID)} // timers need an event
	}
	next.Merged = had.Merged
	chosen := p.changesTarget(card)
	p.store(card, next)
	event := p.fieldsEvent(card)
	switch {
	case pushed:
		event.Actor = p.Author
		event.Notice.Commit = card.OwnPull.Head
	case next == had:
		return nil
	case !chosen: // the base branch has moved, or was renamed
		event.Actor.Kind = tracker.ActorSystem
		event.Notice.Result = pullChanged
	}
	return event
}

func (p *PullChange) fieldsEvent(card *tracker.Card) *tracker.BoardEvent {
	event := p.event(tracker.KindPlanningChanged, provider.Person{}.Actor(p.HookID), tracker.PullUpdated)
	event.Account = card.Author
	return event
}

// trackMerged has an event of its own, because only a trusted person can merge.
func (p *PullChange) trackMerged(card *tracker.Card) *tracker.BoardEvent {
	if card.PullRequest.Merged || !p.Fields.Merged {
		return nil
	}
	if p.StatusIsLabel && p.BoardID == card.BoardID && p.isNotPlanned(card.ColumnID) {
		return p.completeReopened(card)
	}
	card.PullRequest.Merged = true
	return p.event(tracker.KindPlanningChanged, p.MergedBy, string(tracker.PullMerged))
}

// completeReopened is trackMerged for a pull request whose reopening went unseen. Its issue is closed as before, and
// still has the status label of that closing.
func (p *PullChange) completeReopened(card *tracker.Card) *tracker.BoardEvent {
	before := card.Clone()
	card.PullRequest.Merged = true
	card.ColumnID = p.ClosedColumn
	event := tracker.EventOfChange(tracker.KindMoved, before, card)
	event.Actor = p.MergedBy
	event.OccurredAt = p.MergedAt
	return event
}

// ownLink returns the card's link to itself, if the hook gives that the pull request's events.
func (p *PullChange) ownLink(card *tracker.Card) *tracker.Link {
	if !p.Links {
		return nil
	}
	return card.Link(p.URL)
}

// trackReviewed returns the step that reports the next of some reviews as activity.
func (p *PullChange) trackReviewed(reviews []tracker.Review) pullStep {
	return func(card *tracker.Card) *tracker.BoardEvent { return p.nextReviewed(card, reviews) }
}

func (p *PullChange) nextReviewed(card *tracker.Card, reviews []tracker.Review) *tracker.BoardEvent {
	mark, link := &card.OwnPull, p.ownLink(card)
	for i := range reviews {
		r := &reviews[i]
		if r.At.Before(mark.Since) || !r.At.After(mark.ReviewedAt) {
			continue
		}
		mark.ReviewedAt = r.At
		if link != nil && card.Counts(link) && r.Kind() != "" {
			continue // the link's event is activity
		}
		event := p.event(tracker.KindPlanningChanged, r.Actor, tracker.PullUpdated)
		event.Notice.Review = r.ID
		event.OccurredAt = r.At
		return event
	}
	return nil
}

// trackReply reports a reply after the latest review as activity.
func (p *PullChange) trackReply(card *tracker.Card) *tracker.BoardEvent {
	mark, at := &card.OwnPull, p.Reply.At.UTC().Truncate(time.Millisecond)
	if at.Before(mark.Since) || !at.After(mark.ReviewedAt) {
		return nil
	}
	mark.ReviewedAt = at
	event := p.event(tracker.KindPlanningChanged, p.Reply.Actor, tracker.PullUpdated)
	event.Account = p.Reply.Account
	event.OccurredAt = at
	return event
}

func (p *PullChange) emitPush(card *tracker.Card) *tracker.BoardEvent {
	result, wanted := card.OwnPull.Push, p.Wanted(tracker.KindPushed)
	waits := wanted && p.AwaitsFiles && card.Files == nil
	if result == "" || waits {
		return nil
	}
	card.OwnPull.Push = ""
	if !wanted {
		return nil
	}
	event := p.event(tracker.KindPushed, p.Author, result)
	event.OwnPull = true
	event.Account = card.Author
	event.Notice.Commit = card.OwnPull.Head
	return event
}

// emitReviews returns the step for the events of some reviews.
func (p *PullChange) emitReviews(reviews []tracker.Review) pullStep {
	reviews = slices.DeleteFunc(slices.Clone(reviews), func(r tracker.Review) bool {
		return p.State != tracker.PullOpen && r.At.After(p.Feedback.ClosedAt)
	})
	for i := range reviews {
		reviews[i].ByAuthor = false // only in an agent's rounds does the author's comment request changes
	}
	return func(card *tracker.Card) *tracker.BoardEvent { return p.emit(card, tracker.PullOpen, reviews) }
}

func (p *PullChange) emitEnd(card *tracker.Card) *tracker.BoardEvent {
	if IsOpen(card) {
		return nil // it was reopened, or the report of its issue is still to come
	}
	return attributeOwnClose(card, p.emit(card, p.State, nil), p.HookID)
}

func (p *PullChange) emit(card *tracker.Card, state tracker.PullState, reviews []tracker.Review) *tracker.BoardEvent {
	pr := p.PullRequest
	pr.State = state
	pr.Feedback = new(*p.Feedback)
	pr.Feedback.Reviews = reviews
	link := p.ownLink(card)
	return card.TrackOwnFeedback(&pr, func(kind tracker.Kind) bool { return link == nil && p.Wanted(kind) })
}

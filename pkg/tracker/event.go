package tracker

import (
	"time"

	"github.com/google/uuid"
)

// Kind is the kind of a board event. Each change of a card makes one event.
type Kind string

// These are the kinds of board events.
const (
	KindCreated    Kind = "card.created"
	KindMoved      Kind = "card.moved"
	KindLabeled    Kind = "card.labeled"
	KindUnlabeled  Kind = "card.unlabeled"
	KindEdited     Kind = "card.edited"
	KindAssigned   Kind = "card.assigned"
	KindUnassigned Kind = "card.unassigned"
	KindDeleted    Kind = "card.deleted"
	// KindReordered: the card has another position in the same column.
	KindReordered Kind = "card.reordered"
	// KindCommented: the card has a new comment, which the event names.
	KindCommented Kind = "card.commented"
	// KindPromoted: a subscription with `mode: promote` put a bot on the card, and the
	// card stayed in its column. If it moved too, the event is a KindMoved.
	KindPromoted Kind = "card.promoted"
	// KindProjected: a projection found the card where its event wanted it, and noted
	// that event on the card. Only other projections react to this, so it is not among
	// Kinds.
	KindProjected Kind = "card.projected"
	// KindImported: the card is new here, but its issue is not new; or the card's column was found
	// out later. It fires no subscription, so it is not among Kinds. Projections react to it.
	KindImported Kind = "card.imported"

	// These events change no card: something has happened around it on GitHub, as the event's
	// Notice says. Only subscriptions that name the kind are fired.
	KindWorkflowRun Kind = "github.workflow_run"
	KindCheckRun    Kind = "github.check_run"
	KindReview      Kind = "github.review"
)

// NoticeKinds lists the kinds of events that have a Notice.
func NoticeKinds() []Kind { return []Kind{KindWorkflowRun, KindCheckRun, KindReview} }

// Kinds returns the kinds of board events that subscriptions can ask for.
func Kinds() []Kind {
	return []Kind{KindCreated, KindMoved, KindLabeled, KindUnlabeled, KindEdited, KindAssigned, KindUnassigned, KindDeleted, KindReordered, KindCommented, KindPromoted}
}

// ActorKind says what kind of actor caused an event.
type ActorKind string

// These are the kinds of actors. A bot that uses a person's token counts as human.
const (
	ActorHuman  ActorKind = "human"
	ActorBot    ActorKind = "bot"
	ActorSystem ActorKind = "system"
)

// Actor is who caused an event. ID is the id of one of the tenant's bots, or a login on
// GitHub. Via names the hook that delivered the change.
type Actor struct {
	Kind ActorKind `json:"kind"`
	ID   string    `json:"id"`
	Name string    `json:"name,omitempty"`
	Via  string    `json:"via,omitempty"`
}

// Cause is what led to an event. Its chain has a link for each effect, with the
// subscription and the card of that effect.
type Cause struct {
	Chain []CauseLink `json:"chain,omitempty"`
	// Depth is how many effects followed one another, if that is less than the length
	// of the chain; otherwise 0. The chain is longer if a change may be the answer of
	// any of several bots: then each of them has a link.
	Depth int `json:"depth,omitempty"`
}

// CauseLink is an effect in a Cause: its subscription, and the card of its event.
type CauseLink struct {
	SubscriptionID string `json:"subscription_id"`
	CardID         string `json:"card_id"`
}

// Has reports whether the chain has this link.
func (c Cause) Has(subscriptionID, cardID string) bool {
	for _, l := range c.Chain {
		if l.SubscriptionID == subscriptionID && l.CardID == cardID {
			return true
		}
	}
	return false
}

// Then returns the cause of what this effect leads to: one link longer, and one deeper.
func (c Cause) Then(subscriptionID, cardID string) Cause {
	next := Cause{Chain: c.plus(subscriptionID, cardID)}
	if c.Depth != 0 {
		next.Depth = c.Depth + 1
	}
	return next
}

// CauseLinksMax limits the links that With adds. A loop through a link that was left
// out still ends, because the depth of causes is limited.
const CauseLinksMax = 100

// With returns the cause with one more link and the same depth. The cause stays as it
// is if it has the link already, or CauseLinksMax links.
func (c Cause) With(subscriptionID, cardID string) Cause {
	if len(c.Chain) >= CauseLinksMax || c.Has(subscriptionID, cardID) {
		return c
	}
	return Cause{Chain: c.plus(subscriptionID, cardID), Depth: c.Steps()}
}

func (c Cause) plus(subscriptionID, cardID string) []CauseLink {
	chain := make([]CauseLink, 0, len(c.Chain)+1)
	return append(append(chain, c.Chain...), CauseLink{subscriptionID, cardID})
}

// Steps returns how many effects followed one another.
func (c Cause) Steps() int {
	if c.Depth != 0 {
		return c.Depth
	}
	return len(c.Chain)
}

// BoardEvent is one change of one card, or something else that happened in the tenant. Then
// it has no board and no card.
type BoardEvent struct {
	// EID identifies the event before it has a number in the log (E5, own ids). It is
	// "board:" and a UUID that is new for each attempt at a change.
	EID   string    `json:"eid"`
	Kind  Kind      `json:"kind"`
	At    time.Time `json:"at"` // database time, milliseconds
	Actor Actor     `json:"actor"`
	// Account is set if the person who caused the event may be an outsider (W15, outsiders).
	Account Account `json:"account,omitempty,omitzero"`
	// OnBehalfOf is the PersonKey of who caused the effect that made the event, if a person did.
	OnBehalfOf string `json:"on_behalf_of,omitempty"`
	// TrackerAt is when the change was made, by the external tracker's clock. It is set if it may
	// have to be compared with Card.AuthorEdit.
	TrackerAt time.Time `json:"tracker_at,omitempty,omitzero"`
	// OccurredAt is when the change happened at its source, if that is known. What a trigger does in
	// response has the same time. The storm guard counts by it, so that a backlog is no storm.
	OccurredAt time.Time `json:"occurred_at,omitempty,omitzero" doc:"when the change, or the one that led to it, happened at its source"`
	// Entry is set if the change was made on the external tracker.
	Entry Entry `json:"-" bson:"entry,omitempty"`
	// OvertakenBy has the card's revisions with the changes that were made on the tracker after the event's comment,
	// review, push or minor activity, and arrived before it.
	// Earlier is the card without such changes, if that differs (T12, comments in order).
	OvertakenBy []int64   `json:"-" bson:"overtaken_by,omitempty"`
	Earlier     *Snapshot `json:"-" bson:"earlier,omitempty"`

	BoardID string `json:"board_id,omitempty"`
	CardID  string `json:"card_id,omitempty"`
	// Card is what people called the card after the change (Card.Name).
	Card    string `json:"card,omitempty"`
	CardRev int64  `json:"card_rev,omitempty"`

	// Before is the card before the change, nil for a new card. After is the card after
	// it. Events of older versions have no After.
	Before *Snapshot `json:"before,omitempty"`
	After  *Snapshot `json:"after,omitempty"`
	// Body is the beginning of the card's body for `when`, if the event creates or edits the card (TakeBody). It is stored
	// but never sent, because it may be an outsider's text that nobody has approved (W15, outsiders).
	Body *string `json:"-" bson:"body,omitempty"`
	// Files is Card.Files for `when`. In the log, only a KindPushed has it.
	Files *PullFiles `json:"-" bson:"files,omitempty"`

	// Change is set if the event is that of a CardChange.
	Change AppliedChange `json:"-" bson:"change,omitempty"`
	// Refused is set if that change has Refusal. It has the fields of CardState that the change has taken back.
	Refused []string `json:"refused,omitempty" doc:"the fields of a result that the application didn't store, and has taken back: column, labels, assignees, due or locked"`

	// Contains lists the kinds of changes that one edit has made, if there are several (Also).
	Contains []Kind `json:"contains,omitempty" doc:"the kinds of changes that the edit has made, if there are several"`

	// Added and Removed are the labels or assignees that were added and removed.
	Added      []string `json:"added,omitempty"`
	Removed    []string `json:"removed,omitempty"`
	FromColumn string   `json:"from_column,omitempty"`
	ToColumn   string   `json:"to_column,omitempty"`
	// DueOnly is set if the due date has changed, and the title and the body have not. Such an edit
	// neither approves an outsider's text nor voids an approval (W15, outsiders).
	DueOnly bool `json:"due_only,omitempty" doc:"the due date has changed, and the title and the body have not"`
	// TitleAndBody is set if both have changed, which the snapshots don't show. It is stored but not sent.
	TitleAndBody bool `json:"-" bson:"title_and_body,omitempty"`
	// CommentID is the new comment of a KindCommented, and Comment its text. Events of older versions
	// have no text.
	CommentID string       `json:"comment_id,omitempty"`
	Comment   *CommentText `json:"comment,omitempty"`
	// NewComment is a comment that the board stores with the change. It then sets CommentID in its place.
	// If the event has no Kind, only the comment is stored.
	NewComment *Comment `json:"-"`
	// KeepComments replaces the card's stored comments. An event that has it has nothing else, and is not logged.
	KeepComments *[]Comment `json:"-"`
	// ByRun is the id of the launch whose run made the change, with its own credential.
	ByRun string `json:"by_run,omitempty"`
	// Notice says what happened around the card (NoticeKinds, PullKinds, KindMerged and KindLinksChanged).
	Notice *Notice `json:"notice,omitempty"`
	// NewPull is set if a pull request has just been linked to the card by its text.
	NewPull bool `json:"-" bson:"new_pull,omitempty"`
	// OwnPull is set if the Notice is about the pull request that the card itself is, and not about a linked one. Except
	// for a KindPushed, such an event fires only triggers whose on.cards includes pull requests.
	OwnPull bool `json:"-" bson:"own_pull,omitempty"`
	// NamesPulls is set if a pull request's card was moved by the action of a trigger whose on.cards includes pull
	// requests, or by its undo.
	NamesPulls bool `json:"-" bson:"names_pulls,omitempty"`
	// NotPlanned is set if the card has entered the column for closed issues although its work was abandoned, because its
	// connection has no column for that. The move fires no trigger that names the column.
	NotPlanned bool `json:"-" bson:"not_planned,omitempty"`
	// FollowsMinor is set if MinorActivity has led to the change, and no timer was in between. A review or a push
	// from before the card's connection has it too.
	FollowsMinor bool `json:"-" bson:"follows_minor,omitempty"`
	// FollowsTimer is set if a timer's `do` on a connected card has led to the change, and no launch was in between. Its
	// write and the `do` actions that it fires are bulk work.
	FollowsTimer bool `json:"-" bson:"follows_timer,omitempty"`
	// MayBeOwn is set if the change may be a write of triggerd whose record a restore has lost. It is no activity.
	MayBeOwn bool `json:"-" bson:"may_be_own,omitempty"`
	// Webhook is set if a webhook of a connection with `payload` caused the event.
	Webhook *Webhook `json:"webhook,omitempty"`

	Cause Cause `json:"cause,omitempty,omitzero"`
	// Action is set if a trigger's action made the change.
	Action *ActionRef `json:"action,omitempty"`
	// WrittenFor is the id of the event whose write-back has made the tracker remove another label, or close the
	// card's pull request, if this event reports that.
	WrittenFor string `json:"-" bson:"written_for,omitempty"`
	// FormerSetters is Card.Setters before a change that an undo may revert. Versions up to 0.6.0 don't set it.
	FormerSetters *[]Setter `json:"-" bson:"former_setters,omitempty"`
	// Reverts lists the card's changes that the event of an undo has reverted. Versions up to 0.7.0 don't set it.
	Reverts []Reverted `json:"-" bson:"reverts,omitempty"`
	// Bulk identifies the call that made this change, if it changed several cards. The
	// storm guard counts all changes of one call as one, and likewise what triggers do in response.
	Bulk string `json:"bulk,omitempty"`
	// ProjectedSeq is set if a projection made the change. It is the seq of the event
	// that began the chain of projections.
	ProjectedSeq int64 `json:"projected_seq,omitempty"`
	// MirrorsDecision is set if that event was a trusted person's (Decides).
	MirrorsDecision bool `json:"mirrors_decision,omitempty"`
	// TraceParent is the trace to which the change belongs (W3C Trace Context, version
	// 00): that of the caller, or of the effect that made the change.
	TraceParent string `json:"traceparent,omitempty"`
}

// Notice is something that happened around a card.
type Notice struct {
	Name   string `json:"name,omitempty"`   // of the workflow or check; the title of a merged pull request
	Result string `json:"result,omitempty"` // such as success, failure or approved
	URL    string `json:"url,omitempty"`
	// PullRequest is the URL of the pull request, if the event is about one that is linked to the card.
	PullRequest string `json:"pull_request,omitempty"`
	// Commit is the head commit that an event of PullKinds is about, and Review the id of its review.
	Commit string `json:"commit,omitempty"`
	Review string `json:"review,omitempty"`
	// FromRun says whether a run had reported PullRequest. Versions up to 0.5.0 don't set it.
	FromRun *bool `json:"from_run,omitempty"`
}

// NewBoardEID returns a new EID.
func NewBoardEID() string { return "board:" + uuid.Must(uuid.NewV7()).String() }

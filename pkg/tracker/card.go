// Package tracker has boards and cards, the events that changes of cards make, and the
// port through which the engine reads and changes cards. It does no I/O.
//
// This package is meant for import; see docs/embedding.md.
package tracker

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Limits of a card (E6, size limits). Larger values are refused, never cut.
const (
	TitleMaxBytes    = 1024
	BodyMaxBytes     = 256 * 1024
	LabelMaxBytes    = 255
	LabelsMax        = 100
	AssigneesMax     = 100
	AssigneeMaxBytes = 255
	TextMaxBytes     = 1024 // of an actor's names, and of each text in External
	PendingMax       = 64   // events that are not in the log yet (E3, nothing is lost)
)

// Card is a card on a board, as it is stored.
type Card struct {
	TenantID string `json:"tenant_id"`
	ID       string `json:"id"`
	// Incarnation is new each time that a card is created. A card that is created again
	// under the same id is another card, and writes that were meant for the deleted one
	// fail.
	Incarnation string `json:"incarnation"`
	// Rev counts the writes to this incarnation. Each write is conditional on the Rev
	// that its writer has read (E1, no lost changes).
	Rev int64 `json:"rev"`
	// LastWrite identifies the latest write. If the answer to a write was lost, the
	// writer compares LastWrite to learn whether the write was applied.
	LastWrite string `json:"last_write"`

	// AppKey is set on a keyed card, which is the copy of an application's card with this id. Version is that of the
	// latest CardChange.
	AppKey  string `json:"key,omitempty"`
	Version int64  `json:"version,omitempty"`
	// DisplayName is what people call a keyed card in its application, such as NW-103. It need not be unique.
	DisplayName string `json:"display_name,omitempty"`
	// AppURL is a keyed card's own address in its application. Read it through Board.CardURL.
	AppURL string `json:"url,omitempty"`
	// OnDeclaredBoard is set once a CardChange has found the card's board declared.
	OnDeclaredBoard bool `json:"on_declared_board,omitempty"`
	// Origin has the ids of the subscriptions in the chain of the CardChange.Cause that has created the card.
	Origin []string `json:"origin,omitempty"`

	BoardID  string `json:"board_id"`
	ColumnID string `json:"column_id"`
	// Position orders the cards of a column, see PositionsBetween. Cards of older
	// versions may have none, and come first.
	Position string `json:"position,omitempty"`
	Title    string `json:"title"`
	Body     string `json:"body,omitempty"`
	// Attachments are the files on the card's issue, and on trusted people's comments there.
	Attachments []Attachment `json:"attachments,omitempty"`
	// EditedAt is when the title, the body or the attachments last changed.
	EditedAt time.Time `json:"edited_at,omitempty,omitzero"`
	// EditedBy is who last changed the title or the body. It has no ID if the tracker does not say.
	EditedBy Actor `json:"edited_by,omitempty,omitzero"`
	// ActiveAt is the time of the latest activity, which postpones a trigger with idle.
	ActiveAt time.Time `json:"active_at,omitempty,omitzero"`
	// ActiveRev is the Rev up to which ActiveAt was kept. Read both through LastActive.
	ActiveRev int64 `json:"active_rev,omitempty"`
	// ActedAt is the time of the latest change by an action, and ActedRev the Rev up to which that was kept. Read both
	// through LastActedOn.
	ActedAt  time.Time `json:"acted_at,omitempty,omitzero"`
	ActedRev int64     `json:"acted_rev,omitempty"`
	// ImportedClosed is set by MakeDormant. Read it through IsDormant.
	ImportedClosed bool `json:"imported_closed,omitempty"`
	// BulkAt is when bulk work last changed a card that follows an issue. Only then can a bulk write be pending.
	BulkAt time.Time `json:"bulk_at,omitempty,omitzero"`
	// Due is the card's due date, such as 2027-03-31. It has no time and no zone.
	Due string `json:"due,omitempty"`
	// Planning follows the card's issue, and OpenedAt is when that was created. See LacksPlanning.
	Planning Planning  `json:"planning,omitempty,omitzero"`
	OpenedAt time.Time `json:"opened_at,omitempty,omitzero"`
	// PullRequest and Files are only set if the card is a pull request. Files is nil until the paths of the current head
	// have been read, which happens only while a trigger needs them.
	PullRequest PullFields `json:"pull_request,omitempty,omitzero"`
	Files       *PullFiles `json:"files,omitempty"`
	// OwnPull records which events that pull request has had.
	OwnPull OwnPullMark `json:"own_pull,omitempty,omitzero"`
	// Locked is set if the conversation is locked. LockReason is optional.
	Locked     bool   `json:"locked,omitempty"`
	LockReason string `json:"lock_reason,omitempty"`
	// Labels and Assignees keep the spelling in which they were added. No two entries
	// are equal under Fold.
	Labels    []string `json:"labels,omitempty"`
	Assignees []string `json:"assignees,omitempty"`
	// Labelings says since when each label is on the card, and which effects have used
	// the latest labels that are no longer on it (W7, one-shot labels).
	Labelings []Labeling `json:"settings,omitempty"`
	// BotLabels has the labels that other bots have changed since the latest activity, oldest first.
	BotLabels []BotLabel `json:"bot_labels,omitempty"`
	// BlockedBy lists the cards that have to be finished first.
	BlockedBy []Blocker `json:"blocked_by,omitempty"`
	// Links name what belongs to the card elsewhere, such as pull requests.
	Links []Link `json:"links,omitempty"`
	// Pulls records which events each linked pull request has had.
	Pulls []PullMark `json:"pulls,omitempty"`

	External *External `json:"external,omitempty"`
	// Number is unique among the tenant's cards, and never used again. The card of an issue
	// has none: it has the address.
	Number int64 `json:"number,omitempty"`
	// FormerBoards has the names of the boards that a card with a Number has left, oldest first.
	FormerBoards []string `json:"former_boards,omitempty"`
	// Upstream is the state of the card's issue on GitHub.
	Upstream Upstream `json:"upstream,omitempty,omitzero"`
	// Author is the author of the card's issue, if that may be an outsider, and AuthorEdit the latest
	// edit of its text by a possible outsider (W15, outsiders).
	Author     Account  `json:"author,omitempty,omitzero"`
	AuthorEdit TextEdit `json:"author_edit,omitempty,omitzero"`
	// Approvals are the latest approvals of a possible outsider's text, oldest first.
	Approvals []Approval `json:"approvals,omitempty"`
	// Setters says who set the column, the labels, the assignees and Planning, oldest first.
	Setters []Setter `json:"setters,omitempty"`
	// OpenedBy is the login of the author of the card's issue, whatever their trust, or of the person who created a local card.
	OpenedBy string `json:"opened_by,omitempty"`
	// BotID and BotArgs are the bot that a subscription with `mode: promote` has put on
	// the card, and its arguments.
	BotID   string            `json:"bot_id,omitempty"`
	BotArgs map[string]string `json:"bot_args,omitempty"`
	// PromotedBy is the idempotency key of the effect that last put a bot on the card,
	// and PromotedSeq the seq of its event. With them, a repeated or older effect
	// changes nothing.
	PromotedBy  string `json:"promoted_by,omitempty"`
	PromotedSeq int64  `json:"promoted_seq,omitempty"`
	// ActionMarks record the actions that were applied to the card and whose rows may still be
	// attempted again.
	ActionMarks []ActionMark `json:"action_marks,omitempty"`
	// Moves has the latest move into each column by a person, and the latest by anyone else, oldest
	// first.
	Moves []Move `json:"moves,omitempty"`
	// MirrorOf is the card that this card mirrors on another board.
	MirrorOf *Mirror `json:"mirror_of,omitempty"`
	// ColumnBy is the event that brought the card into its column.
	ColumnBy ColumnBy `json:"column_by,omitempty,omitzero"`
	// CommentCount and CommentBytes are the number and total size of the card's
	// comments. The comments themselves are stored beside the card, so that they are
	// not read and written with it.
	CommentCount int `json:"comment_count,omitempty"`
	CommentBytes int `json:"comment_bytes,omitempty"`
	// Overflow has excerpts of comments that did not fit. Only earlier releases write it.
	Overflow []Comment `json:"overflow,omitempty"`
	// Dropped records the comments that made room for others (MakeRoom), or were deleted on their tracker.
	Dropped DroppedComments `json:"dropped_comments,omitempty,omitzero"`

	// Pending are the events of this card that are not in the log yet, in order (E2,
	// once in the log; E3, nothing is lost). PendingAt is the sweeper's mark: the
	// database's time of the latest event or of the last sweep, or zero if nothing is
	// pending.
	Pending   []BoardEvent `json:"pending,omitempty"`
	PendingAt time.Time    `json:"pending_at,omitempty,omitzero"`

	// Deleted marks a deleted card. It is kept until its pending events are in the log
	// (E4, deleted cards).
	Deleted bool `json:"deleted,omitempty"`

	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`
}

// External identifies the issue or pull request that a card mirrors.
type External struct {
	Provider string `json:"provider"`
	Repo     string `json:"repo"`
	Number   int64  `json:"number"`
	URL      string `json:"url,omitempty"`
	// PullRequest says that the number is that of a pull request.
	PullRequest bool `json:"pull_request,omitempty"`
	// ID is the tracker's id of the issue, which survives a move. GitHub's issues have none.
	ID string `json:"id,omitempty"`
	// Key is the name if the tracker has names such as ENG-1. Repo is then its team or project.
	Key string `json:"key,omitempty"`
}

// Mirror names the card that another one mirrors.
type Mirror struct {
	BoardID string `json:"board_id"`
	CardID  string `json:"card_id"`
}

// ColumnBy is the event that brought a card into its column. Projections compare it
// with the event that they work on, so that the later move wins.
type ColumnBy struct {
	// EID identifies the event. Its seq has to be looked up in the log.
	EID string `json:"eid,omitempty"`
	// Seq is set instead if a projection moved the card, or wanted it where it was
	// already. It is the seq of the event that began the chain of projections.
	Seq int64 `json:"seq,omitempty"`
	// At is the database's time of the event. It decides if the log no longer has the
	// event.
	At time.Time `json:"at,omitempty,omitzero"` // database time
	// Cause is the event's cause. A mirror that is created late, for the column in
	// which the card is by then, inherits it.
	Cause Cause `json:"cause,omitempty,omitzero"`
}

// HasLabel reports whether the card has the label, compared under Fold.
func (c *Card) HasLabel(label string) bool { return ContainsFold(c.Labels, label) }

// HasAssignee reports whether the card is assigned to this person, compared under Fold.
func (c *Card) HasAssignee(who string) bool { return ContainsFold(c.Assignees, who) }

// Snapshot returns the card as events show it: all that conditions can ask about,
// without the body, which may be large.
func (c *Card) Snapshot() *Snapshot {
	s := &Snapshot{
		Incarnation: c.Incarnation, Rev: c.Rev,
		BoardID: c.BoardID, ColumnID: c.ColumnID, Title: c.Title,
		Labels: slices.Clone(c.Labels), Assignees: slices.Clone(c.Assignees),
		External: c.External, BlockedBy: c.BlockerIDs(), OpenPulls: c.OpenPulls(), Due: c.Due,
		Number: c.Number, Author: c.authorLogin(), AppKey: c.AppKey, DisplayName: c.DisplayName, AppURL: c.AppURL, OnDeclaredBoard: c.OnDeclaredBoard,
		Planning: c.Planning, CreatedAt: cmp.Or(c.OpenedAt, c.CreatedAt), PlanningUnknown: c.LacksPlanning(),
		PullRequest: c.PullRequest, Locked: c.Locked, LockReason: c.LockReason, Dormant: c.IsDormant(),
	}
	since := make(map[string]int64, len(c.Labels))
	for _, set := range c.Labelings {
		if !set.over() {
			since[set.Label] = set.Rev
		}
	}
	for _, l := range c.Labels {
		s.LabelRevs = append(s.LabelRevs, since[Fold(l)])
	}
	return s
}

// Snapshot is a card's state before or after an event.
type Snapshot struct {
	Incarnation string   `json:"incarnation"`
	Rev         int64    `json:"rev"`
	BoardID     string   `json:"board_id"`
	ColumnID    string   `json:"column_id"`
	Title       string   `json:"title"`
	Labels      []string `json:"labels,omitempty"`
	// LabelRevs has, for each of Labels, the card's Rev since which the label is there.
	// If a label is set again, its Rev is another one (W7, one-shot labels).
	LabelRevs []int64   `json:"label_revs,omitempty"`
	Assignees []string  `json:"assignees,omitempty"`
	External  *External `json:"external,omitempty"`
	// BlockedBy is Card.BlockerIDs.
	BlockedBy []string `json:"blocked_by,omitempty"`
	// OpenPulls is Card.OpenPulls.
	OpenPulls int `json:"open_pulls,omitempty"`
	// Number and Author are for expressions. They are stored but not sent, so that all versions render a launch
	// alike (W12, same key, same bytes).
	Number int64  `json:"-" bson:"number,omitempty"`
	Author string `json:"-" bson:"author,omitempty"`
	// These are not sent either. CreatedAt is Card.OpenedAt, or else Card.CreatedAt. Read PlanningUnknown through LacksPlanning.
	Planning        Planning   `json:"-" bson:"planning,omitempty"`
	CreatedAt       time.Time  `json:"-" bson:"created_at,omitempty"`
	PlanningUnknown bool       `json:"-" bson:"planning_unknown,omitempty"`
	PullRequest     PullFields `json:"-" bson:"pull_request,omitempty"`
	Locked          bool       `json:"-" bson:"locked,omitempty"`
	LockReason      string     `json:"-" bson:"lock_reason,omitempty"`
	Dormant         bool       `json:"-" bson:"dormant,omitempty"`
	AppKey          string     `json:"-" bson:"key,omitempty"`
	DisplayName     string     `json:"-" bson:"display_name,omitempty"`
	AppURL          string     `json:"-" bson:"url,omitempty"`
	OnDeclaredBoard bool       `json:"-" bson:"on_declared_board,omitempty"`
	// Due is Card.Due.
	Due string `json:"due,omitempty"`
}

// HasLabel reports whether the snapshot has the label, compared under Fold.
func (s *Snapshot) HasLabel(label string) bool { return ContainsFold(s.Labels, label) }

// Limits of boards.
const (
	BoardsMax    = 100 // per tenant
	ColumnsMax   = 100 // per board
	NameMaxBytes = 63
)

// Board is a board with its columns.
type Board struct {
	TenantID  string `json:"tenant_id"`
	ID        string `json:"id"`
	BoardSpec `bson:",inline"`
	Revision  int64     `json:"revision"`
	UpdatedAt time.Time `json:"updated_at"`
	// Declared is set if an application owns the board. Only a BoardChange then edits the board.
	Declared *Declaration `json:"declared,omitempty"`
}

// BoardSpec is what people set of a board.
type BoardSpec struct {
	// OwnTitle is only displayed, so it requires no feature. Board.Title also knows a declared title.
	OwnTitle string   `json:"title,omitempty" maxLength:"100" doc:"what pages and messages call the board instead of its name; it can be changed at any time"`
	Columns  []Column `json:"columns" maxItems:"100" doc:"left to right; at least one, unless an application has declared the board"`
}

// Column is one column of a board.
type Column struct {
	ID       string `json:"id" pattern:"^[a-z0-9][a-z0-9-]{0,62}$" doc:"cards, triggers and hooks refer to it; it never changes"`
	Name     string `json:"name,omitempty" maxLength:"63" doc:"the display name; by default the id"`
	Terminal bool   `json:"terminal,omitempty" doc:"cards in this column are finished"`
}

// Column returns the column with this id, or nil.
func (b *Board) Column(id string) *Column {
	for i := range b.Columns {
		if b.Columns[i].ID == id {
			return &b.Columns[i]
		}
	}
	return nil
}

// Clone returns a deep copy of the card, or nil for nil.
func (c *Card) Clone() *Card {
	if c == nil {
		return nil
	}
	out := *c
	out.Labels, out.Assignees = slices.Clone(c.Labels), slices.Clone(c.Assignees)
	out.Labelings = slices.Clone(c.Labelings)
	out.BotLabels = slices.Clone(c.BotLabels)
	out.Upstream.Facts, out.Upstream.Sent = maps.Clone(c.Upstream.Facts), slices.Clone(c.Upstream.Sent)
	out.Upstream.Confirmed.Entries = slices.Clone(c.Upstream.Confirmed.Entries)
	out.Upstream.EarlyEdits = slices.Clone(c.Upstream.EarlyEdits)
	out.Pending = slices.Clone(c.Pending)
	out.ActionMarks = slices.Clone(c.ActionMarks)
	out.FormerBoards = slices.Clone(c.FormerBoards)
	out.Origin = slices.Clone(c.Origin)
	out.Moves = slices.Clone(c.Moves)
	out.Approvals = slices.Clone(c.Approvals)
	out.Setters = slices.Clone(c.Setters)
	out.BlockedBy = slices.Clone(c.BlockedBy)
	out.Links = slices.Clone(c.Links)
	out.Pulls = slices.Clone(c.Pulls)
	out.OwnPull.Seen = slices.Clone(c.OwnPull.Seen)
	out.Attachments = slices.Clone(c.Attachments)
	out.BotArgs = maps.Clone(c.BotArgs)
	if c.MirrorOf != nil {
		of := *c.MirrorOf
		out.MirrorOf = &of
	}
	if c.External != nil {
		ext := *c.External
		out.External = &ext
	}
	return &out
}

// RemoveLabels removes labels from the card, and returns those that it had, as they
// were spelled.
func (c *Card) RemoveLabels(labels []string) (removed []string) { return removeFold(&c.Labels, labels) }

// removeFold removes names from a list, and returns those that it had, as they were spelled.
func removeFold(list *[]string, names []string) (removed []string) {
	for _, name := range names {
		if i := indexFold(*list, name); i >= 0 {
			removed = append(removed, (*list)[i])
			*list = slices.Delete(*list, i, i+1)
		}
	}
	return removed
}

// AddAssignees adds assignees to the card, and returns those that it did not have.
func (c *Card) AddAssignees(who []string) (added []string) {
	for _, w := range UniqueFold(who) {
		if !ContainsFold(c.Assignees, w) {
			c.Assignees, added = append(c.Assignees, w), append(added, w)
		}
	}
	return added
}

// RemoveAssignees removes assignees from the card, and returns those that it had, as
// they were spelled.
func (c *Card) RemoveAssignees(who []string) (removed []string) { return removeFold(&c.Assignees, who) }

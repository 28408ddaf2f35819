package tracker

import (
	"slices"
	"strings"
	"time"
)

// The kinds of events of a linked pull request, besides KindMerged. They have a Notice. Only a pull request
// that a run reported or a trusted person opened has them, except for KindPullLinked.
const (
	// KindPullLinked events report that the card has a new open pull request, which may be an outsider's.
	KindPullLinked Kind = "pull_request.linked"
	// KindChangesRequested and KindApproved events report a trusted person's review.
	KindChangesRequested Kind = "pull_request.changes_requested"
	KindApproved         Kind = "pull_request.approved"
	// KindReviewed events report a trusted person's review that has inline comments and no verdict.
	KindReviewed Kind = "pull_request.reviewed"
	// KindChecksFailed events report failed checks of a head commit, each of them once.
	KindChecksFailed Kind = "pull_request.checks_failed"
	// KindConflicted events report that a head commit can't be merged into its base.
	KindConflicted Kind = "pull_request.conflicted"
	// KindPullClosed events report a close without a merge.
	KindPullClosed Kind = "pull_request.closed"
)

// PullKinds lists the kinds of events that a PullFeedback causes.
func PullKinds() []Kind {
	return []Kind{KindChangesRequested, KindApproved, KindChecksFailed, KindConflicted, KindPullClosed, KindReviewed, KindPullLinked}
}

// Limits of a stored PullFeedback. Only trusted people's reviews count towards them, and the newest stay.
const (
	ReviewsMax         = 50
	reviewCommentsMax  = 200       // inline comments of all reviews together
	reviewTextMaxBytes = 8 << 10   // of a review's text, and of each inline comment
	reviewsMaxBytes    = 128 << 10 // of all those texts together; further ones are short excerpts
	FailedChecksMax    = 20
	CheckLogsMax       = 3       // how many failed checks have a log of CheckLogMaxBytes
	CheckLogMaxBytes   = 8 << 10 // the end of one log
)

// PullFeedback is what reviewers, checks and the base branch say about a pull request. The zero value of each
// field means that it is unknown.
type PullFeedback struct {
	// Head is the latest commit of Branch, and BaseCommit that of the branch Base.
	Head       string `json:"head,omitempty"`
	Branch     string `json:"branch,omitempty"`
	Base       string `json:"base,omitempty"`
	BaseCommit string `json:"base_commit,omitempty"`
	// PushedBy is the login of who pushed Head.
	PushedBy string `json:"pushed_by,omitempty"`

	OpenedAt time.Time `json:"opened_at,omitempty,omitzero"`
	// ClosedAt is set if the pull request is closed or merged. It identifies a close.
	ClosedAt time.Time `json:"closed_at,omitempty,omitzero"`
	ClosedBy Actor     `json:"closed_by,omitempty,omitzero"`

	Merge Mergeability `json:"merge,omitempty"`
	// Checks are all checks and statuses of Head, each in its latest attempt, if ChecksKnown is set.
	// Only those that have not passed are stored.
	Checks      []Check `json:"checks,omitempty"`
	ChecksKnown bool    `json:"checks_known,omitempty"`
	// Reviews are the submitted reviews that are not dismissed, oldest first. Unless AllReviews is set, they
	// are added to the stored ones. Only trusted people's are stored.
	Reviews    []Review `json:"reviews,omitempty"`
	AllReviews bool     `json:"all_reviews,omitempty"`
	// Threads are the unresolved threads, oldest first, if ThreadsKnown is set. Only the comments that a run may
	// read are stored. LeftOut counts the others, and the texts of reviews that it may not read.
	Threads      []Thread `json:"threads,omitempty"`
	ThreadsKnown bool     `json:"threads_known,omitempty"`
	LeftOut      int      `json:"left_out,omitempty"`

	// Providers don't set the remaining fields.

	// BotReviews are those of the hook's review bots, without their comments. They fire nothing.
	BotReviews []Review `json:"bot_reviews,omitempty"`
	// NoChecks is set if Head is known to have none. ChecksLeftOut counts the failed ones beyond FailedChecksMax.
	NoChecks      bool `json:"no_checks,omitempty"`
	ChecksLeftOut int  `json:"checks_left_out,omitempty"`
	// ChecksDueAt is when running checks stop delaying the failed ones, and ChecksOverdue is set from then on.
	ChecksDueAt   time.Time `json:"checks_due_at,omitempty,omitzero"`
	ChecksOverdue bool      `json:"checks_overdue,omitempty"`

	// Provider is the name of the tracker, with which the ids of its comments begin.
	Provider string `json:"provider,omitempty"`
	// AskedAt is the database's time before the tracker was asked. It orders reports.
	AskedAt time.Time `json:"asked_at,omitempty,omitzero"`
	// Since is when the news begins: what happened earlier fires nothing.
	Since time.Time `json:"since,omitempty,omitzero"`
	// Commands is set if commands in reviews count, from CommandsSince on.
	Commands      bool      `json:"commands,omitempty"`
	CommandsSince time.Time `json:"commands_since,omitempty,omitzero"`
	// DoubtedAt is since when Merge has been MergeDoubtful for the same two commits.
	DoubtedAt time.Time `json:"doubted_at,omitempty,omitzero"`
}

// Mergeability says whether a pull request's head can be merged into its base.
type Mergeability string

// The values of Mergeability. It is empty while the tracker does not know.
const (
	MergeClean    Mergeability = "clean"
	MergeConflict Mergeability = "conflict"
	// MergeDoubtful is for a tracker that reports a conflict and a check in progress alike. It becomes
	// MergeConflict if it lasts.
	MergeDoubtful Mergeability = "doubtful"
)

// Outdates reports whether a review is about an earlier commit than Head.
func (f *PullFeedback) Outdates(r *Review) bool {
	return r.Commit != "" && f.Head != "" && r.Commit != f.Head
}

// Verdict is the verdict of a Review.
type Verdict string

// The verdicts.
const (
	VerdictApproved         Verdict = "approved"
	VerdictChangesRequested Verdict = "changes_requested"
	VerdictCommented        Verdict = "commented"
)

// Remark is a text that a person wrote in a review.
type Remark struct {
	// ID consists of letters, digits and hyphens. Reviews and inline comments may have the same.
	ID    string `json:"id"`
	Actor Actor  `json:"actor"`
	// Account is set if the author may be an outsider.
	Account Account `json:"account,omitempty,omitzero"`
	Text    string  `json:"text,omitempty"`
	// URL is below that of the pull request.
	URL string    `json:"url,omitempty"`
	At  time.Time `json:"at"`
	// Edited is set if the text was changed after its submission. A command in it then fires nothing.
	Edited bool `json:"edited,omitempty"`
}

// ForAgent reports whether the remark has a text, and that is not addressed to triggerd itself.
func (r *Remark) ForAgent() bool {
	return strings.TrimSpace(r.Text) != "" && TypedCommand(r.Text).Name != ownCommand
}

// Review is a submitted review. Its At is the time of the submission.
type Review struct {
	Remark  `bson:",inline"`
	Verdict Verdict `json:"verdict"`
	// ByAuthor is set if the reviewer has opened the pull request.
	ByAuthor bool `json:"by_author,omitempty"`
	// Commit is the head commit that was reviewed.
	Commit   string          `json:"commit,omitempty"`
	Comments []ReviewComment `json:"comments,omitempty"`
}

// ReviewComment is an inline comment. A reply may have another author than its review.
type ReviewComment struct {
	Remark `bson:",inline"`
	Path   string `json:"path"`
	// Line is 0 for a comment on the whole file.
	Line     int  `json:"line,omitempty"`
	Resolved bool `json:"resolved,omitempty"`
	// Reply is set if it answers a comment of another review.
	Reply bool `json:"reply,omitempty"`
	// Conversation is set if the tracker may also report it as a comment of the conversation, with the same ID.
	Conversation bool `json:"conversation,omitempty"`
}

// Kind returns the kind of the review's event; "" if it has none. Forges accept no verdict from a pull
// request's author, so the author's commenting review requests changes.
func (r *Review) Kind() Kind {
	hasText := r.ForAgent() || slices.ContainsFunc(r.Comments, func(c ReviewComment) bool { return c.Actor.ID == r.Actor.ID && c.ForAgent() })
	switch {
	case r.Verdict == VerdictApproved:
		return KindApproved
	case r.Verdict == VerdictChangesRequested, r.ByAuthor && hasText:
		return KindChangesRequested
	case slices.ContainsFunc(r.Comments, r.raises):
		return KindReviewed
	}
	return ""
}

// raises reports whether an inline comment is a point of the review. GitHub wraps each reply, such as "Thanks", in
// a review without a text.
func (r *Review) raises(c ReviewComment) bool {
	bareReply := c.Reply && !r.ForAgent()
	return c.Actor.ID == r.Actor.ID && c.ForAgent() && !bareReply
}

// HasVerdict reports whether the review approves or requests changes.
func (r *Review) HasVerdict() bool {
	kind := r.Kind()
	return kind == KindApproved || kind == KindChangesRequested
}

// PullMark is an entry of Card.Pulls: what the card remembers about a linked pull request. It is not part of
// the Link, because it outlasts that, and earlier releases rewrite links without the fields that they don't know.
type PullMark struct {
	// Key is that of the Link.
	Key string `json:"key"`
	// Author is the trust of the pull request's author, as it was looked up.
	Author Trust `json:"author"`
	// Fired names the reviews, commits and closes that have had their event.
	Fired []string `json:"fired,omitempty"`
	// OldConflict is a head commit that may have had a conflict before the news began.
	OldConflict string `json:"old_conflict,omitempty"`
	// Reviewed is set if the head commit has a trusted person's verdict.
	Reviewed bool `json:"reviewed,omitempty"`
	// Head is the latest commit that has counted as the card's activity.
	Head string `json:"head,omitempty"`
	// Unannounced is set if the link was no news at first, so that its KindPullLinked may still follow.
	Unannounced bool `json:"unannounced,omitempty"`
}

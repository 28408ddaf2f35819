package provider

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Report is what a webhook or a request says about one issue or pull request. Reports may be lost,
// repeated and reordered.
type Report struct {
	Issue Issue
	// Card is nil if the card's id is CardID, and each issue of the hook's repositories gets a card.
	Card *CardScope `json:"-"`
	// News is nil if all that has happened since the repository was connected is news.
	News *Period `json:"-"`
	// Single is set for a webhook of a tracker that sends one for each change. Its actions and its snapshot then
	// make one event together.
	Single bool `json:"-"`
	// Partial is set if Issue has only its External, and is no snapshot.
	Partial bool
	// Restricted is set if the webhook has text that the tracker shows only to some people. The report omits that text,
	// and its events omit the payload.
	Restricted bool `json:"-"`
	// NoStatus is set if the issue's status is unknown. Issue.Status is then zero, and the card keeps its status.
	NoStatus bool
	// Project is the issue's status on the hook's project, if that is known. It needs NoStatus.
	Project *DatedStatus `json:"-"`
	// Actions are the changes that a webhook reports, or the issue's history, oldest first. They may be
	// incomplete: a difference that only the snapshot shows is an unknown person's change.
	Actions []Action
	// Others are the history's entries that change no field of the issue, oldest first. Leave out mentions,
	// subscriptions, reactions and references from elsewhere: all the rest can be activity.
	Others []Action `json:",omitempty"`
	// ListsBases is set if Others is sure to have an entry for each choice of a pull request's base.
	ListsBases bool `json:"-"`
	// LastEntryAt, if set, is when the history last changed. It includes the entries that the report leaves out.
	LastEntryAt time.Time `json:"-"`
	// Comments may include triggerd's own, which are recognized by their Marker.
	Comments []Comment
	// Revisions is nil if nothing is known of edits and deletions. A Partial webhook with it reports nothing else.
	Revisions *Revisions `json:",omitempty"`
	// Blockers has the id of the card of each issue that blocks this one; nil if they are unknown.
	Blockers []string
	// LookUp lists pull requests that only this issue leads to. A poll reads them after Client.Read.
	LookUp []tracker.External
	// Pull is set for a pull request that gets no card, unless OwnCard is set too. It is linked to the cards in Pull.Closes (see
	// CardID), and those get its Comments. If its State is empty, only the comments are applied.
	Pull    *tracker.PullRequest
	OwnCard bool `json:",omitempty"`
	// ClosedIssues has the issue for each entry of Pull.Closes that is no URL.
	ClosedIssues map[string]tracker.External `json:"-"`
}

// CardScope names the card of a report.
type CardScope struct {
	ID string
	// OnlyExisting says that the issue gets no card if it has none.
	OnlyExisting bool
}

// Period says which part of an issue's history is news.
type Period struct {
	// Since, Until and InferMove are as in mirror.Found.
	Since, Until time.Time
	InferMove    bool
	// CommentsSince is the time before which comments fire nothing.
	CommentsSince time.Time
	// Withheld, if set, is the time of the first entry that is left to a later report. No review or push overtakes it.
	Withheld time.Time
}

// DatedStatus is the status of an issue at a time.
type DatedStatus struct {
	ID, Was   string // empty for none
	OnProject bool
	// At is the time of a snapshot, and SetAt when the status was set, if that is known.
	At, SetAt time.Time
	// Inline is set if the status is a field of the issue. A snapshot then reports its change as a move.
	Inline bool
}

// Blocker is an issue that blocks another.
type Blocker struct {
	CardID string
	// Open is the issue, or nil if it is closed.
	Open *tracker.External
}

// CardIDsOf returns blockers as Report.Blockers has them.
func CardIDsOf(blockers []Blocker) []string {
	if blockers == nil {
		return nil
	}
	ids := make([]string, len(blockers))
	for i, b := range blockers {
		ids[i] = b.CardID
	}
	return ids
}

// Issue is a snapshot.
type Issue struct {
	// External needs an ID, unless Report.Card is set. Its Repo is compared with the hook's repositories. Provider is set for you.
	tracker.External
	Title, Body string
	Closed      bool
	// NotPlanned is set if the issue was closed as not planned or as a duplicate, on a tracker that records a reason.
	NotPlanned bool
	Planning   Planning
	// Due is the due date, such as 2027-03-31, or "" for none. It is nil if the snapshot does not say.
	Due *string
	// Locked is nil if the snapshot does not say. LockReason is optional.
	Locked     *bool  `json:",omitempty"`
	LockReason string `json:",omitempty"`
	// Status is zero if the issue has none. An unknown status gets a column.
	Status Status
	// The Name of an assignee is the login. A label that stands for the status is not in Labels.
	Labels, Assignees    []Named
	Author               Person
	CreatedAt, UpdatedAt time.Time
	Omitted              Omitted
	// Pull is only for a pull request. If a report that was asked for lacks it, an OwnPullReader is asked.
	Pull *OwnPull `json:",omitempty"`
	// Transferred is set if the issue has just come from another repository.
	Transferred bool `json:"-"`
	// Stranger is set if the author may be no member of the repository, even if the author is trusted.
	Stranger bool `json:"-"`
	// Attachments has the files of each comment by the id that it has on the card, and the issue's own by "".
	// Those of a missing key are unknown. Leave out outsiders' comments.
	Attachments map[string][]tracker.Attachment
}

// Omitted names what a snapshot does not say in full. That is unknown, so the card keeps what it has.
type Omitted struct {
	Body, State bool
	// Labels and Assignees are set if the issue may have more than the snapshot lists.
	Labels, Assignees bool
	// Author is set if Issue.Author is only a best guess, for a card that does not know its author.
	Author bool
}

// Named is a label, an assignee or a status. If its ID survives renaming, so does its identity on cards.
type Named struct{ ID, Name string }

// Status is a status that stands for a column.
type Status struct {
	Named
	// Terminal is set if issues with this status are finished.
	Terminal bool
	// Abandoned is set if they were given up, and not completed.
	Abandoned bool
	// Reopens is set if writing this status reopens a closed issue.
	Reopens bool
}

// Person is an account on a tracker. Without a Login, it is an unknown person.
type Person struct {
	ID, Login string
	Bot       bool
	// Presumed is the trust of an author as far as the report shows it; Client.Trust has the last word.
	// It is empty for someone whose access is not in question.
	Presumed tracker.Trust
}

// Actor returns the person as events name them.
func (p Person) Actor(hookID string) tracker.Actor {
	a := tracker.Actor{Kind: tracker.ActorHuman, ID: p.Login, Via: "hook:" + hookID}
	if p.Bot {
		a.Kind = tracker.ActorBot
	}
	return a
}

// Account returns the person's account in a repository; the zero value for one who is never an outsider.
func (p Person) Account(hookID, repo string) tracker.Account {
	if p.Bot || p.Presumed == "" {
		return tracker.Account{}
	}
	return tracker.Account{
		Login:    tracker.Clip(p.Login, tracker.AssigneeMaxBytes),
		HookID:   hookID,
		Repo:     tracker.Clip(repo, tracker.TextMaxBytes),
		Presumed: p.Presumed,
	}
}

// Kind is the kind of an Action.
type Kind string

// The kinds of actions.
const (
	Opened      Kind = "opened"
	Labeled     Kind = "labeled"
	Unlabeled   Kind = "unlabeled"
	Assigned    Kind = "assigned"
	Unassigned  Kind = "unassigned"
	Closed      Kind = "closed"
	Reopened    Kind = "reopened"
	Moved       Kind = "status"  // Value is the new status, or zero; From is the id of the old one, or "" for none
	Renamed     Kind = "renamed" // Value.Name is the new title, and From the old one
	Edited      Kind = "edited"  // the body
	Rescheduled Kind = "due"     // Value.Name is the new due date, and From the old one; "" for none
	Planned     Kind = "planned" // see Plan
	Deleted     Kind = "deleted" // the report may be Partial
	// Changed attributes all that is new in a webhook's snapshot to By.
	Changed Kind = "changed"
	// Only a Single report has these. Its snapshot then serves only to create a missing card.
	Commented Kind = "commented"
	Blocked   Kind = "blocked"   // Value.ID is the id of the blocker's card
	Unblocked Kind = "unblocked" // likewise
	// PullChanged is a change that only Issue.Pull shows.
	PullChanged Kind = "pull_changed"
)

// The kinds in Report.Others.
const (
	Pushed     Kind = "pushed"     // Value.ID is the new head. At is the time of the push, never that of a commit
	Reviewed   Kind = "reviewed"   // Value.ID is the review's id
	Retargeted Kind = "retargeted" // a new base
	Drafted    Kind = "drafted"    // a new draft state
	Touched    Kind = "touched"    // anything else that triggerd never does; Value.Name is the tracker's name for it
	Unnamed    Kind = "updated"    // an entry that does not say what has changed
)

// Action is one change of one field.
type Action struct {
	Kind Kind
	// Value is the label, assignee or status. A history may omit a label's ID or Name.
	Value Named
	From  string
	By    Person
	// At is Issue.UpdatedAt if zero.
	At time.Time
	// Seq is the entry's id in a history whose ids increase. It orders changes with the same time.
	Seq int64
}

// Reschedule returns the action that changes a due date. The dates are as the tracker writes them.
func Reschedule(from, to string) Action {
	return Action{Kind: Rescheduled, Value: Named{Name: duedate.OfTracker(to)}, From: duedate.OfTracker(from)}
}

// Comment is a comment on an issue or pull request.
type Comment struct {
	// ID consists of letters, digits and hyphens.
	ID, Body, URL string
	By            Person
	At            time.Time
	// Seq orders the comments with the same time. If the actions have a Seq too, both are ids of one history.
	Seq int64
	// Edited comments count only as activity. The webhook of an edit belongs in Report.Revisions.
	Edited bool
	// EditedAt orders the texts of a comment. It is zero for the first one.
	EditedAt time.Time
	// Own is set in History.Past for a comment of triggerd on a tracker where those have no marker.
	Own bool `json:"-"`
}

// OnCard returns the comment as a card stores it. The issue's URL replaces an unusable one.
func (c Comment) OnCard(hookID string, issue *tracker.External) tracker.Comment {
	c.By.Login = cmp.Or(tracker.Clip(c.By.Login, tracker.AssigneeMaxBytes), "unknown")
	if c.URL == "" || !tracker.IsWebURL(c.URL) || len(c.URL) > tracker.TextMaxBytes {
		c.URL = issue.URL
	}
	return tracker.Comment{
		ID: issue.Provider + "-" + c.ID, At: c.At, Body: c.Body, URL: c.URL, Actor: c.By.Actor(hookID), Account: c.By.Account(hookID, issue.Repo),
		EditedAt: c.EditedAt.Truncate(time.Millisecond),
	}
}

// Unattributed is the hidden line after the text of a comment that does not begin with a name.
const Unattributed = "<!-- triggerd action -->"

// ownComment matches a name in bold first or else Unattributed, and the marker last. A reply that quotes or pastes
// such a comment has its own text before or after it.
var ownComment = lazyregexp.MustCompile(`(?s)(?:^\*\*[^\n]+\*\* .*|\n` + Unattributed + `\s*)\n<!-- triggerd [0-9a-f]{24} -->\s*$`)

// IsOwnComment reports whether triggerd has posted a comment with this body.
func IsOwnComment(body string) bool { return ownComment.MatchString(body) }

// CardNamespace is the namespace of the UUIDs of issues' cards.
var CardNamespace = uuid.NewSHA1(uuid.NameSpaceURL, []byte("https://github.com/triggerd/triggerd/card"))

// CardID returns the id of the card of the issue with an External.ID.
func CardID(hook *trigger.Hook, issueID string) string {
	name := fmt.Sprintf("%s\x00%s\x00%s\x00%s", hook.TenantID, hook.Provider, address.Site(hook.ServerURL()), issueID)
	return uuid.NewSHA1(CardNamespace, []byte(name)).String()
}

// closesMax is how many issues a pull request is linked to by its text.
const closesMax = 50

// These are parts of closing.
const (
	emphasis = `(?:[*_~]|</?(?:b|strong|i|em|u|ins)>)*`
	space    = `[ \t\x{a0}]`
)

var (
	// closing matches a closing keyword and the reference after it: #12, GH-12, octo/hello#12, or an
	// issue's URL, which may be that of a Markdown link. Either may be emphasized.
	closing = lazyregexp.MustCompile(`(?i)\b_*(?:close[sd]?|fix(?:e[sd])?|resolve[sd]?)` +
		emphasis + `(?:` + space + `*:` + emphasis + space + `*|` + space + `+)` + emphasis +
		`(?:(?:([\w.-]+/[\w.-]+)?#|gh-)(\d+)|(?:<|\[[^\]\n]*\]\()?(` + address.IssueURLPattern + `))_*\b`)
	// notProse matches HTML comments and code, where templates have examples of those keywords.
	notProse = lazyregexp.MustCompile("(?s)<!--.*?(?:-->|$)|```.*?(?:```|$)|~~~.*?(?:~~~|$)|`[^`\n]*`")
)

// Closes returns the URLs of the issues that the text of a pull request says it closes, in its own
// repository and those that the hook follows.
func Closes(hook *trigger.Hook, repository, text string) (urls []string) {
	for _, m := range closing.FindAllStringSubmatch(notProse.ReplaceAllString(text, "\n"), -1) {
		url := cmp.Or(m[3], fmt.Sprintf("%s/%s/issues/%s", hook.ServerURL(), cmp.Or(m[1], repository), m[2]))
		a, err := address.Parse(url)
		_, _, isCard := tracker.ParseCard(url)
		followed := strings.EqualFold(a.Repository(), repository) || hook.Owns(a.Repository())
		isOurs := err == nil && followed && address.Site(a.Server) == address.Site(hook.ServerURL())
		fits := !slices.Contains(urls, url) && len(urls) < closesMax
		if isCard && isOurs && fits {
			urls = append(urls, url)
		}
	}
	return urls
}

package gitea

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	stateClosed = "closed"
	// actionsUser is the id of the account that workflows use.
	actionsUser = -2
)

type user struct {
	ID    int64  `json:"id"`
	Login string `json:"login"`
}

type label struct {
	ID        int64  `json:"id"`
	Name      string `json:"name"`
	Exclusive bool   `json:"exclusive"`
}

type milestone struct {
	Title string `json:"title"`
}

// issue is an issue or a pull request.
type issue struct {
	ID        int64     `json:"id"`
	Number    int64     `json:"number"`
	Title     string    `json:"title"`
	Body      string    `json:"body"`
	State     string    `json:"state"`
	Locked    *bool     `json:"is_locked"`
	DueDate   string    `json:"due_date"`
	Milestone milestone `json:"milestone"`
	User      user      `json:"user"`
	Labels    []label   `json:"labels"`
	Assignees []user    `json:"assignees"`
	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`
	Assets    []asset   `json:"assets"`
	Comments  int       `json:"comments"`
	// OriginalAuthor is set if the issue was migrated from another site. User is then whoever migrated it.
	OriginalAuthor string `json:"original_author"`
	Repository     struct {
		ID       int64  `json:"id"`
		FullName string `json:"full_name"`
	} `json:"repository"`
	// Pull is set if an endpoint for issues has returned a pull request.
	Pull *merge `json:"pull_request"`
}

// asset is a file on an issue or a comment.
type asset struct {
	Name string `json:"name"`
	UUID string `json:"uuid"`
}

// merge has the fields that only pull requests have. Endpoints for issues omit MergedBy.
type merge struct {
	Merged   bool      `json:"merged"`
	MergedAt time.Time `json:"merged_at"`
	MergedBy user      `json:"merged_by"`
}

// entry is a comment, or another entry of an issue's timeline.
type entry struct {
	ID        int64     `json:"id"`
	Type      string    `json:"type"`
	User      user      `json:"user"`
	Body      string    `json:"body"`
	URL       string    `json:"html_url"`
	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`
	// Assets are missing in a timeline.
	Assets []asset `json:"assets"`

	Label           *label `json:"label"`
	Assignee        *user  `json:"assignee"`
	RemovedAssignee bool   `json:"removed_assignee"`
	OldTitle        string `json:"old_title"`
	ReviewID        int64  `json:"review_id"`
	NewTitle        string `json:"new_title"`

	Milestone    milestone `json:"milestone"`
	OldMilestone milestone `json:"old_milestone"`
}

// translator translates what one repository reports.
type translator struct {
	hook     *trigger.Hook
	repo     string
	statuses *statuses
	// trusted are the logins that are known to have access. With private, that is everybody.
	trusted []string
	private bool
}

func decimal(id int64) string { return strconv.FormatInt(id, 10) }

func (u user) named() provider.Named { return provider.Named{ID: decimal(u.ID), Name: u.Login} }

func (l label) named() provider.Named { return provider.Named{ID: decimal(l.ID), Name: l.Name} }

func (t translator) person(u user) provider.Person {
	p := provider.Person{ID: decimal(u.ID), Login: u.Login, Bot: u.ID == actionsUser, Presumed: tracker.Outsider}
	if t.private || tracker.ContainsFold(t.trusted, u.Login) {
		p.Presumed = tracker.Trusted
	}
	return p
}

func (t translator) author(i *issue) provider.Person {
	if i.OriginalAuthor != "" || i.User.Login == "" {
		return t.person(user{ID: -1, Login: "Ghost"}) // as the server shows an account that it does not have
	}
	return t.person(i.User)
}

// id returns the External.ID. The webhooks of a pull request lack the id that it has as an issue.
func (i *issue) id() string {
	if i.Pull != nil {
		return fmt.Sprintf("pull-%d-%d", i.Repository.ID, i.Number)
	}
	return decimal(i.ID)
}

// getsCard reports whether the hook creates cards of the issue's kind.
func (t translator) getsCard(i *issue) bool { return i.Pull == nil || t.hook.PullRequests }

func (t translator) external(i *issue) tracker.External {
	list := "issues"
	if i.Pull != nil {
		list = "pulls"
	}
	return tracker.External{
		ID: i.id(), Repo: t.repo, Number: i.Number, PullRequest: i.Pull != nil,
		URL: fmt.Sprintf("%s/%s/%s/%d", t.hook.ServerURL(), t.repo, list, i.Number),
	}
}

// report returns all that the hook needs of an issue or a pull request.
func (t translator) report(i *issue) provider.Report {
	if !t.getsCard(i) {
		return t.linkReport(i)
	}
	r := t.cardReport(i)
	if i.Pull != nil {
		r.Pull = t.pull(i)
		r.OwnCard = true
	}
	return r
}

// linkReport returns the state of a pull request, for the cards that link it.
func (t translator) linkReport(i *issue) provider.Report {
	return provider.Report{Issue: provider.Issue{External: t.external(i)}, Partial: true, Pull: t.pull(i)}
}

// cardReport returns the snapshot of an issue or a pull request, for its own card.
func (t translator) cardReport(i *issue) provider.Report {
	out := provider.Issue{
		External: t.external(i), Title: i.Title, Body: tracker.ClipWithin(i.Body, tracker.BodyMaxBytes), Closed: i.State == stateClosed,
		Author: t.author(i), CreatedAt: i.CreatedAt.UTC(), UpdatedAt: i.UpdatedAt.UTC(),
		Locked:      i.Locked,
		Due:         new(duedate.OfTracker(i.DueDate)),
		Planning:    provider.Planning{provider.Milestone: i.Milestone.Title},
		Attachments: map[string][]tracker.Attachment{"": t.attachments(i.Assets)},
	}
	for _, l := range i.Labels {
		if status := t.statuses.of(l); status.ID != "" {
			out.Status.Named = status
		} else {
			out.Labels = append(out.Labels, l.named())
		}
	}
	for _, u := range i.Assignees {
		out.Assignees = append(out.Assignees, u.named())
	}
	return provider.Report{Issue: out}
}

func (t translator) attachments(assets []asset) (files []tracker.Attachment) {
	for _, a := range assets {
		address := t.hook.ServerURL() + "/attachments/" + url.PathEscape(tracker.Clip(a.UUID, tracker.LabelMaxBytes))
		files = append(files, tracker.Attachment{Name: tracker.Clip(a.Name, tracker.LabelMaxBytes), URL: address})
	}
	return files
}

// addAttachments adds the files of trusted people's comments to the report of an issue.
func (t translator) addAttachments(r *provider.Report, comments ...entry) {
	for _, e := range comments {
		if !r.Partial && t.hook.SyncsComments() && (len(e.Assets) == 0 || t.person(e.User).Presumed == tracker.Trusted) {
			r.Issue.Attachments[t.hook.Provider+"-"+decimal(e.ID)] = t.attachments(e.Assets)
		}
	}
}

func (t translator) pull(i *issue) *tracker.PullRequest {
	pr := &tracker.PullRequest{
		URL:       t.external(i).URL,
		Title:     tracker.Clip(redact.OneLine(i.Title), tracker.LabelMaxBytes-len("…")),
		State:     tracker.PullOpen,
		UpdatedAt: i.UpdatedAt.UTC(),
		Author:    t.author(i).Account(t.hook.ID, t.repo),
	}
	switch {
	case i.Pull.Merged:
		pr.State = tracker.PullMerged
		pr.MergedAt = i.Pull.MergedAt.UTC()
		pr.MergedBy = t.person(i.Pull.MergedBy).Actor(t.hook.ID)
		// Authors can edit a merged pull request, and no history shows that. It must not direct the merge
		// at another card.
		pr.ClosesUnknown = i.UpdatedAt.After(i.Pull.MergedAt.Add(window.GiteaUpdate))
	case i.State == stateClosed:
		pr.State = tracker.PullClosed
	}
	if !pr.ClosesUnknown { // unlike on GitHub, keywords also count in the title, and for any base branch
		pr.Closes = provider.Closes(t.hook, t.repo, i.Title+"\n"+i.Body)
	}
	return pr
}

func (t translator) comment(e *entry) provider.Comment {
	c := provider.Comment{
		ID: decimal(e.ID), Body: e.Body, URL: e.URL, By: t.person(e.User), At: e.CreatedAt.UTC(), Seq: e.ID,
		Edited: e.UpdatedAt.After(e.CreatedAt.Add(window.GiteaUpdate)),
	}
	if e.UpdatedAt.After(e.CreatedAt) {
		c.EditedAt = e.UpdatedAt.UTC()
	}
	return c
}

// addTimeline adds an issue's history and comments to its report.
func (t translator) addTimeline(r *provider.Report, timeline []entry) {
	r.ListsBases = true
	for _, e := range timeline {
		r.LastEntryAt = duration.Later(r.LastEntryAt, e.CreatedAt.UTC())
		if e.Type == "comment" {
			r.Comments = append(r.Comments, t.comment(&e))
		}
		a := t.action(&e)
		if r.Partial {
			continue
		}
		if a.Kind == "" {
			if other := t.other(&e); other.Kind != "" {
				r.Others = append(r.Others, other)
			}
			continue
		}
		// An exclusive label removes the previous one, in the entry before its own. That is one move.
		if n := len(r.Actions) - 1; n >= 0 && a.Kind == provider.Moved && a.From == "" {
			if last := r.Actions[n]; last.Kind == provider.Moved && last.Value.ID == "" {
				a.From = last.From
				r.Actions = r.Actions[:n]
			}
		}
		r.Actions = append(r.Actions, a)
	}
}

// hasSeveralStatuses reports whether an issue has labels of several spellings of the scope.
func (t translator) hasSeveralStatuses(i *issue) bool { return len(t.statuses.spellings(i.Labels)) > 1 }

// latestStatus returns the status whose label an issue has got last.
func (t translator) latestStatus(i *issue, timeline []entry) (status provider.Named) {
	for _, e := range timeline {
		if a := t.action(&e); a.Kind == provider.Moved && a.Value.ID != "" && slices.Contains(i.Labels, *e.Label) {
			status = a.Value
		}
	}
	return status
}

// action translates an entry. The kind is empty if it changes no card. The entry of a label or account
// that has been deleted does not name it.
func (t translator) action(e *entry) provider.Action {
	a := provider.Action{By: t.person(e.User), At: e.CreatedAt.UTC(), Seq: e.ID}
	switch {
	case e.Type == "close", e.Type == "merge_pull":
		a.Kind = provider.Closed
	case e.Type == "reopen":
		a.Kind = provider.Reopened
	case e.Type == "lock":
		a.Kind = provider.Locked
	case e.Type == "unlock":
		a.Kind = provider.Unlocked
	case e.Type == "change_title":
		a.Kind = provider.Renamed
		a.Value.Name = e.NewTitle
		a.From = e.OldTitle
	case e.Type == "added_deadline", e.Type == "modified_deadline":
		date, before, _ := strings.Cut(e.Body, "|")
		a.Kind = provider.Rescheduled
		a.Value.Name = duedate.OfTracker(date)
		a.From = duedate.OfTracker(before)
	case e.Type == "removed_deadline":
		a.Kind = provider.Rescheduled
		a.From = duedate.OfTracker(e.Body)
	case e.Type == "milestone":
		a.Kind = provider.Planned
		a.Value = provider.Named{ID: provider.Milestone, Name: e.Milestone.Title}
		a.From = e.OldMilestone.Title
	case e.Type == "assignees" && e.Assignee != nil:
		a.Kind = provider.Assigned
		a.Value = e.Assignee.named()
		if e.RemovedAssignee {
			a.Kind = provider.Unassigned
		}
	case e.Type == "label" && e.Label != nil:
		added := e.Body == "1"
		switch status := t.statuses.of(*e.Label); {
		case status.ID != "" && added:
			a.Kind = provider.Moved
			a.Value = status
		case status.ID != "":
			a.Kind = provider.Moved
			a.From = status.ID
		case added:
			a.Kind = provider.Labeled
			a.Value = e.Label.named()
		default:
			a.Kind = provider.Unlabeled
			a.Value = e.Label.named()
		}
	}
	return a
}

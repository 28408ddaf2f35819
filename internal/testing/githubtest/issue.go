package githubtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// IssueSpec is what a new issue or pull request has.
type IssueSpec struct {
	Title, Body string
	Labels      []string
	Assignees   []string
	// These are for a pull request alone, and optional. The branch is in a fork unless the author may write.
	Branch, Head string
	Files        []string // app.txt by default
	Draft        bool
	// These are for Repo.Fill alone.
	By                   string // Me by default
	Closed               bool
	CreatedAt, UpdatedAt time.Time // a day ago by default
}

// Issue is an issue or a pull request.
type Issue struct {
	Repo   *Repo
	Number int
	ID     int64
	NodeID string

	title, body string
	author      *account
	editor      *account // of the body; nil if it was never edited
	closed      bool
	closedBy    *account
	reason      string // why it is closed; empty for completed
	milestone   string
	issueType   string
	priority    string
	labels      []*label
	assignees   []*account
	comments    []*Comment
	blockers    []*Issue
	isLocked    bool
	lockReason  string
	history     []*past
	gone        bool
	moved       *Issue // where it was transferred to
	pull        *pull  // nil for an issue

	createdAt, updatedAt, closedAt, editedAt time.Time
}

// Comment is a comment on an issue.
type Comment struct {
	ID int64
	By string
	// Text is the text that it has now.
	Text string

	issue                *Issue
	nodeID               string
	createdAt, updatedAt time.Time
	editedAt             time.Time
}

// past is an entry in the history of an issue.
type past struct {
	kind     string // the type in GraphQL, such as LabeledEvent
	nodeID   string
	at       time.Time
	late     bool // it is not shown before its time
	by       *account
	issue    *Issue
	label    *label
	assignee *account
	project  *Project
	from, to string // a title or a status
}

// Open opens an issue.
func (r *Repo) Open(by string, spec IssueSpec) *Issue { return r.open(by, spec, false) }

func (r *Repo) open(by string, spec IssueSpec, pull bool) *Issue {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	i := r.add(r.gh.account(by), spec, pull)
	i.opened()
	return i
}

// opened sends the webhooks of a new issue: one that it was opened, and one for each label and
// assignee that it has.
func (i *Issue) opened() {
	i.emit(i.author, "opened", nil)
	i.announce(i.labels, i.assignees)
}

// announce reports the labels and assignees of a new issue.
func (i *Issue) announce(labels []*label, assignees []*account) {
	for _, l := range labels {
		i.remember(&past{kind: "LabeledEvent", by: i.author, label: l})
		i.emit(i.author, "labeled", object{"label": l.json()})
	}
	for _, a := range assignees {
		i.remember(&past{kind: "AssignedEvent", by: i.author, assignee: a})
		i.emit(i.author, "assigned", object{"assignee": a.json()})
	}
}

// Fill adds issues that are there already: no webhook tells of them.
func (r *Repo) Fill(n int, spec func(i int) IssueSpec) []*Issue {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	day := r.gh.now().Add(-24 * time.Hour)
	out := make([]*Issue, n)
	for k := range out {
		s := spec(k)
		i := r.add(r.gh.account(cmp.Or(s.By, Me)), s, false)
		i.createdAt = cmp.Or(s.CreatedAt, s.UpdatedAt, day).UTC().Truncate(time.Second)
		i.updatedAt = cmp.Or(s.UpdatedAt, i.createdAt).UTC().Truncate(time.Second)
		if i.closed = s.Closed; i.closed {
			i.closedAt, i.closedBy = i.updatedAt, i.author
		}
		out[k] = i
	}
	return out
}

// add adds an issue to the repository.
func (r *Repo) add(by *account, spec IssueSpec, pulls bool) *Issue {
	now := r.gh.now()
	i := &Issue{
		Repo: r, Number: len(r.issues) + 1, ID: r.gh.newID(), title: cmp.Or(spec.Title, "An issue"), body: spec.Body,
		author: by, createdAt: now, updatedAt: now,
	}
	kind := "I"
	if pulls {
		kind, i.pull = "PR", newPull(r.gh, &spec)
	}
	i.NodeID = r.gh.nodeID(kind, i, r.ID, i.ID)
	for _, name := range spec.Labels {
		i.labels = append(i.labels, r.label(name))
	}
	for _, login := range spec.Assignees {
		i.assignees = append(i.assignees, r.gh.account(login))
	}
	r.issues = append(r.issues, i)
	if pulls {
		i.addUsualReview()
		i.addUsualChecks(by)
	}
	return i
}

// locked runs f for Go calls, with the account of a login.
func (i *Issue) locked(by string, f func(by *account)) {
	i.Repo.gh.mu.Lock()
	defer i.Repo.gh.mu.Unlock()
	f(i.Repo.gh.account(by))
}

// Label adds labels.
func (i *Issue) Label(by string, names ...string) {
	i.locked(by, func(by *account) { i.addLabels(by, names) })
}

func (i *Issue) addLabels(by *account, names []string) {
	var added []*label
	for _, name := range names {
		if l := i.Repo.label(name); !slices.Contains(i.labels, l) {
			i.labels, added = append(i.labels, l), append(added, l)
		}
	}
	for _, l := range added {
		i.touch()
		i.remember(&past{kind: "LabeledEvent", by: by, label: l})
		i.emit(by, "labeled", object{"label": l.json()})
	}
}

// Unlabel takes labels off.
func (i *Issue) Unlabel(by string, names ...string) {
	i.locked(by, func(by *account) {
		for _, name := range names {
			i.removeLabel(by, name)
		}
	})
}

// removeLabel reports whether the issue had the label.
func (i *Issue) removeLabel(by *account, name string) bool {
	l := i.Repo.label(name)
	if !slices.Contains(i.labels, l) {
		return false
	}
	i.labels = without(i.labels, l)
	i.touch()
	i.remember(&past{kind: "UnlabeledEvent", by: by, label: l})
	i.emit(by, "unlabeled", object{"label": l.json()})
	return true
}

// Assign assigns somebody.
func (i *Issue) Assign(by, login string) {
	i.locked(by, func(by *account) { i.assign(by, i.Repo.gh.account(login)) })
}

func (i *Issue) assign(by, who *account) {
	if slices.Contains(i.assignees, who) {
		return
	}
	i.assignees = append(i.assignees, who)
	i.touch()
	i.remember(&past{kind: "AssignedEvent", by: by, assignee: who})
	i.emit(by, "assigned", object{"assignee": who.json()})
}

// Unassign takes somebody off the assignees.
func (i *Issue) Unassign(by, login string) {
	i.locked(by, func(by *account) { i.unassign(by, i.Repo.gh.account(login)) })
}

func (i *Issue) unassign(by, who *account) {
	if !slices.Contains(i.assignees, who) {
		return
	}
	i.assignees = without(i.assignees, who)
	i.touch()
	i.remember(&past{kind: "UnassignedEvent", by: by, assignee: who})
	i.emit(by, "unassigned", object{"assignee": who.json()})
}

// Edit changes the title and the text.
func (i *Issue) Edit(by, title, body string) {
	i.locked(by, func(by *account) { i.edit(by, title, body) })
}

func (i *Issue) edit(by *account, title, body string) {
	changes := object{}
	if title != i.title {
		changes["title"] = object{"from": i.title}
		i.remember(&past{kind: "RenamedTitleEvent", by: by, from: i.title, to: title})
	}
	if body != i.body {
		changes["body"] = object{"from": i.body}
		i.editor = by
		i.editedAt = i.Repo.gh.now()
	}
	if len(changes) > 0 {
		i.title, i.body = title, body
		i.touch()
		i.emit(by, "edited", object{"changes": changes})
	}
}

// Close closes the issue, or the pull request without merging it.
func (i *Issue) Close(by string) { i.locked(by, func(by *account) { i.setClosed(by, true) }) }

// Reopen opens the issue again.
func (i *Issue) Reopen(by string) { i.locked(by, func(by *account) { i.setClosed(by, false) }) }

func (i *Issue) setClosed(by *account, closed bool) {
	if i.closed == closed || i.pull != nil && !i.pull.mergedAt.IsZero() && !closed { // what is merged stays so
		return
	}
	i.closed = closed
	i.touch()
	if closed {
		i.closedAt, i.closedBy = i.updatedAt, by
		i.remember(&past{kind: "ClosedEvent", by: by})
		i.emit(by, "closed", nil)
	} else {
		i.closedAt, i.closedBy = time.Time{}, nil
		i.reason = ""
		i.remember(&past{kind: "ReopenedEvent", by: by})
		i.emit(by, "reopened", nil)
	}
	for _, p := range i.Repo.gh.projects {
		p.closedOrReopened(i)
	}
}

// Comment writes a comment.
func (i *Issue) Comment(by, text string) (c *Comment) {
	i.locked(by, func(by *account) { c = i.comment(by, text) })
	return c
}

func (i *Issue) comment(by *account, text string) *Comment {
	i.touch()
	c := &Comment{ID: i.Repo.gh.newID(), By: by.login, Text: text, issue: i, createdAt: i.updatedAt, updatedAt: i.updatedAt}
	c.nodeID = i.Repo.gh.nodeID("IC", c, i.Repo.ID, c.ID)
	i.comments = append(i.comments, c)
	i.Repo.emit("issue_comment", "created", by, func() object { return object{"issue": i.object(), "comment": c.object()} })
	return c
}

func (c *Comment) edit(by *account, text string) {
	was := c.Text
	c.Text = text
	c.issue.touch()
	c.updatedAt = c.issue.updatedAt
	c.editedAt = c.updatedAt
	c.issue.Repo.emit("issue_comment", "edited", by, func() object {
		return object{"issue": c.issue.object(), "comment": c.object(), "changes": object{"body": object{"from": was}}}
	})
}

// Delete deletes the issue.
func (i *Issue) Delete(by string) {
	i.locked(by, func(by *account) {
		i.gone = true
		i.emit(by, "deleted", nil)
	})
}

// Transfer moves the issue to another repository, where it is a new one.
func (i *Issue) Transfer(by string, to *Repo) (moved *Issue) {
	i.locked(by, func(by *account) {
		spec := IssueSpec{Title: i.title, Body: i.body}
		for _, l := range i.labels {
			spec.Labels = append(spec.Labels, l.name)
		}
		moved = to.add(i.author, spec, false)
		moved.createdAt, moved.assignees, moved.closed, moved.closedAt = i.createdAt, i.assignees, i.closed, i.closedAt
		i.gone, i.moved = true, moved
		i.emit(by, "transferred", object{"changes": object{"new_issue": moved.object(), "new_repository": to.object()}})
		moved.emit(by, "opened", object{"changes": object{"old_issue": i.object(), "old_repository": i.Repo.object()}})
	})
	return moved
}

// touch notes that the issue changed now.
func (i *Issue) touch() { i.updatedAt = i.Repo.gh.now() }

// emit sends the webhooks of a change, with the issue as it is now.
func (i *Issue) emit(by *account, action string, more object) {
	event := "issues"
	if i.pull != nil {
		event = "pull_request"
	}
	i.Repo.emit(event, action, by, func() object {
		o := object{}
		if i.pull != nil {
			o["number"], o["pull_request"] = i.Number, i.pullObject()
		} else {
			o["issue"] = i.object()
		}
		for name, v := range more {
			o[name] = v
		}
		return o
	})
}

// get returns something of the issue.
func get[T any](i *Issue, f func() T) T {
	i.Repo.gh.mu.Lock()
	defer i.Repo.gh.mu.Unlock()
	return f()
}

// Title returns the title.
func (i *Issue) Title() string { return get(i, func() string { return i.title }) }

// Body returns the text.
func (i *Issue) Body() string { return get(i, func() string { return i.body }) }

// Closed reports whether the issue is closed.
func (i *Issue) Closed() bool { return get(i, func() bool { return i.closed }) }

// UpdatedAt returns when the issue was changed last.
func (i *Issue) UpdatedAt() time.Time { return get(i, func() time.Time { return i.updatedAt }) }

// Labels returns the names of the labels, in the order in which they were set.
func (i *Issue) Labels() []string {
	return get(i, func() []string {
		names := make([]string, len(i.labels))
		for k, l := range i.labels {
			names[k] = l.name
		}
		return names
	})
}

// Assignees returns the logins of the assignees.
func (i *Issue) Assignees() []string {
	return get(i, func() []string {
		logins := make([]string, len(i.assignees))
		for k, a := range i.assignees {
			logins[k] = a.login
		}
		return logins
	})
}

// Comments returns the comments, oldest first.
func (i *Issue) Comments() []Comment {
	return get(i, func() []Comment {
		out := make([]Comment, len(i.comments))
		for k, c := range i.comments {
			out[k] = *c
		}
		return out
	})
}

// state returns "open" or "closed".
func (i *Issue) state() string {
	if i.closed {
		return "closed"
	}
	return "open"
}

// object returns the issue as the REST API and webhooks have it. Pull requests have this form, too.
func (i *Issue) object() object {
	at := i.Repo.api(fmt.Sprintf("issues/%d", i.Number))
	o := object{
		"id": i.ID, "node_id": i.NodeID, "number": i.Number, "title": i.title, "body": orNull(i.body),
		"state": i.state(), "state_reason": nil, "user": i.author.json(), "author_association": i.Repo.association(i.author),
		"url": at, "repository_url": i.Repo.api(""), "html_url": i.webURL(), "labels_url": at + "/labels{/name}",
		"comments_url": at + "/comments", "events_url": at + "/events", "timeline_url": at + "/timeline",
		"labels": forms(i.labels), "assignee": nil, "assignees": forms(i.assignees), "milestone": i.Repo.milestoneObject(i.milestone),
		"locked": i.isLocked, "active_lock_reason": orNull(i.lockReason), "comments": len(i.comments), "performed_via_github_app": nil,
		"created_at": i.createdAt, "updated_at": i.updatedAt, "closed_at": orNull(i.closedAt), "reactions": reactions(at),
	}
	if len(i.assignees) > 0 {
		o["assignee"] = i.assignees[0].json()
	}
	if i.closed && i.pull == nil {
		o["state_reason"] = i.stateReason()
	}
	if i.pull == nil {
		o["type"] = typeObject(i.issueType)
		o["issue_field_values"] = fieldValues(i.priority)
	}
	if i.pull != nil {
		o["draft"] = i.pull.draft
		o["pull_request"] = object{
			"url": i.Repo.api(fmt.Sprintf("pulls/%d", i.Number)), "html_url": i.webURL(),
			"diff_url": i.webURL() + ".diff", "patch_url": i.webURL() + ".patch", "merged_at": orNull(i.pull.mergedAt),
		}
	}
	return o
}

// webURL returns the address of the issue's page.
func (i *Issue) webURL() string {
	if i.pull != nil {
		return i.Repo.web(fmt.Sprintf("pull/%d", i.Number))
	}
	return i.Repo.web(fmt.Sprintf("issues/%d", i.Number))
}

func (c *Comment) object() object {
	at := c.issue.Repo.api(fmt.Sprintf("issues/comments/%d", c.ID))
	return object{
		"id": c.ID, "node_id": c.nodeID, "url": at, "html_url": fmt.Sprintf("%s#issuecomment-%d", c.issue.webURL(), c.ID),
		"issue_url": c.issue.Repo.api(fmt.Sprintf("issues/%d", c.issue.Number)), "user": c.issue.Repo.gh.account(c.By).json(),
		"body": c.Text, "created_at": c.createdAt, "updated_at": c.updatedAt, "author_association": c.issue.Repo.association(c.issue.Repo.gh.account(c.By)),
		"performed_via_github_app": nil, "reactions": reactions(at),
	}
}

func reactions(at string) object {
	return object{
		"url": at + "/reactions", "total_count": 0, "+1": 0, "-1": 0, "laugh": 0, "hooray": 0,
		"confused": 0, "heart": 0, "rocket": 0, "eyes": 0,
	}
}

// orNull returns nil for the zero value.
func orNull[T comparable](v T) any {
	if v == *new(T) {
		return nil
	}
	return v
}

// forms returns the JSON of each entry. It is never null.
func forms[T interface{ json() json.RawMessage }](list []T) []json.RawMessage {
	out := make([]json.RawMessage, len(list))
	for i, v := range list {
		out[i] = v.json()
	}
	return out
}

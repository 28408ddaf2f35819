package giteatest

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

type issue struct {
	ID         int64       `json:"id"`
	Number     int64       `json:"number"`
	URL        string      `json:"html_url"`
	Title      string      `json:"title"`
	Body       string      `json:"body"`
	State      string      `json:"state"`
	User       account     `json:"user"`
	Labels     []Label     `json:"labels"`
	Assignees  []account   `json:"assignees"`
	CreatedAt  time.Time   `json:"created_at"`
	UpdatedAt  time.Time   `json:"updated_at"`
	ClosedAt   *time.Time  `json:"closed_at"`
	Locked     bool        `json:"is_locked"`
	DueDate    *time.Time  `json:"due_date"`
	Milestone  *milestone  `json:"milestone"`
	Repository *repository `json:"repository"`
	Pull       *merge      `json:"pull_request"`
	Assets     []Asset     `json:"assets"`
	Comments   int         `json:"comments"`

	mergedBy *account
	timeline []*entry
	blockers []*issue
	head     string
	base     string
	checking bool
	reviews  []*review
}

type merge struct {
	Merged   bool       `json:"merged"`
	MergedAt *time.Time `json:"merged_at"`
}

func (i *issue) asPull() any {
	plain := *i
	plain.Pull = nil
	plain.ID = i.Number // pull requests have ids of their own
	plain.Repository = nil
	return struct {
		*issue
		*merge
		pullFields
		MergedBy *account `json:"merged_by"`
	}{&plain, i.Pull, i.pullFields(), i.mergedBy}
}

type entry struct {
	ID              int64     `json:"id"`
	Type            string    `json:"type"`
	URL             string    `json:"html_url"`
	User            account   `json:"user"`
	Body            string    `json:"body"`
	CreatedAt       time.Time `json:"created_at"`
	UpdatedAt       time.Time `json:"updated_at"`
	Label           *Label    `json:"label"`
	Assignee        *account  `json:"assignee"`
	RemovedAssignee bool      `json:"removed_assignee"`
	OldTitle        string    `json:"old_title"`
	NewTitle        string    `json:"new_title"`
	ReviewID        int64     `json:"review_id"`
	Assets          []Asset   `json:"assets,omitempty"`

	Milestone    *milestone `json:"milestone"`
	OldMilestone *milestone `json:"old_milestone"`
}

func (r *repository) find(number int64) *issue {
	if at := slices.IndexFunc(r.issues, func(i *issue) bool { return i.Number == number }); at >= 0 {
		return r.issues[at]
	}
	return nil
}

// record adds an entry to the timeline of the call's issue.
func (s *standIn) record(c *call, e *entry) *entry {
	e.ID = s.nextID()
	e.URL = fmt.Sprint(c.issue.URL, "#issuecomment-", e.ID)
	e.User = c.by
	e.CreatedAt = c.now
	e.UpdatedAt = c.now
	c.issue.UpdatedAt = c.now
	c.issue.timeline = append(c.issue.timeline, e)
	return e
}

func (c *call) isSince(at time.Time) bool {
	since, _ := time.Parse(time.RFC3339, c.FormValue("since"))
	return !at.Before(since)
}

func (s *standIn) issueRoutes() {
	s.route("POST", "issues", "issue", nil, func(c *call) any { return s.open(c, "issues", nil) })
	s.route("POST", "pulls", "repository", nil, func(c *call) any { return s.open(c, "pulls", &merge{}) })
	s.route("GET", "issues", "issue", nil, func(c *call) any {
		return page(c, slices.DeleteFunc(slices.Clone(c.repo.issues), func(i *issue) bool {
			if i.Pull == nil && (!c.repo.HasIssues || c.FormValue("type") == "pulls") {
				return true
			}
			if state := cmp.Or(c.FormValue("state"), "open"); state != "all" && state != i.State {
				return true
			}
			return !c.isSince(i.UpdatedAt) || (c.FormValue("type") == "issues" && i.Pull != nil)
		}))
	})
	s.route("GET", "issues/{index}", "issue", nil, func(c *call) any { return c.issue })
	s.route("PATCH", "issues/{index}", "issue", nil, s.edit)
	s.route("DELETE", "issues/{index}", "issue", admins, func(c *call) any {
		c.repo.issues = slices.DeleteFunc(c.repo.issues, func(i *issue) bool { return i == c.issue })
		for _, i := range c.repo.issues {
			i.blockers = slices.DeleteFunc(i.blockers, func(b *issue) bool { return b == c.issue })
		}
		c.send("issues", "deleted", nil)
		return nil
	})
	s.route("PATCH", "pulls/{index}", "repository", nil, s.editPull)
	s.route("POST", "pulls/{index}/requested_reviewers", "repository", writers, func(*call) any { return []Object{} })
	s.route("POST", "pulls/{index}/merge", "repository", writers, func(c *call) any {
		c.issue.State = stateClosed
		c.issue.ClosedAt = &c.now
		c.issue.Pull = &merge{true, &c.now}
		c.issue.mergedBy = &c.by
		s.record(c, &entry{Type: "merge_pull"})
		c.send("issues", "closed", nil)
		return nil
	})
	s.route("GET", "issues/{index}/dependencies", "issue", nil, func(c *call) any { return c.issue.blockers })
	s.route("POST", "issues/{index}/dependencies", "issue", writers, func(c *call) any {
		c.issue.blockers = append(c.issue.blockers, c.repo.find(c.in.Index))
		return s.record(c, &entry{Type: "add_dependency"})
	})
	s.labelRoutes()
	s.commentRoutes()
	s.lockRoutes()
	s.timelineRoutes()
	s.assetRoutes()
	s.milestoneRoutes()
}

func (s *standIn) open(c *call, list string, pull *merge) any {
	c.repo.number++
	c.issue = &issue{
		ID: s.nextID(), Number: c.repo.number, URL: fmt.Sprint(c.repo.URL, "/", list, "/", c.repo.number), Title: *c.in.Title, Body: *cmp.Or(c.in.Body, new("")),
		Labels: []Label{}, State: "open", User: c.by, CreatedAt: c.now, UpdatedAt: c.now, Repository: c.repo, Pull: pull, head: c.in.Head,
		base: cmp.Or(c.in.Base, mainBranch),
	}
	c.repo.issues = slices.Insert(c.repo.issues, 0, c.issue)
	triages := pull == nil && slices.Contains(writers, c.by.Login)
	for _, l := range c.repo.labels {
		if triages && slices.Contains(c.in.Labels, l.ID) {
			c.issue.Labels = append(c.issue.Labels, l)
			s.record(c, &entry{Type: "label", Label: &l, Body: "1"})
		}
	}
	if triages && c.in.Assignees != nil {
		s.assign(c, *c.in.Assignees)
	}
	c.send("issues", "opened", nil)
	if len(c.issue.Labels) > 0 {
		c.send("issues", "label_updated", nil)
	}
	return c.issue
}

func (s *standIn) edit(c *call) any {
	i := c.issue
	if i.User != c.by && !slices.Contains(writers, c.by.Login) {
		return failure(http.StatusForbidden)
	}
	if title, was := c.in.Title, i.Title; title != nil {
		i.Title = *title
		s.record(c, &entry{Type: "change_title", OldTitle: was, NewTitle: *title})
		c.send("issues", "edited", Object{"changes": Object{"title": Object{"from": was}}})
	}
	if body, was := c.in.Body, i.Body; body != nil {
		i.Body = *body
		i.UpdatedAt = c.now
		c.send("issues", "edited", Object{"changes": Object{"body": Object{"from": was}}})
	}
	if slices.Contains(writers, c.by.Login) {
		s.setDue(c)
		s.setMilestone(c)
	}
	if c.in.Assignees != nil && slices.Contains(writers, c.by.Login) && !s.assign(c, *c.in.Assignees) {
		return failure(http.StatusInternalServerError)
	}
	switch state := *cmp.Or(c.in.State, &i.State); {
	case c.in.State != nil && i.Pull != nil && i.Pull.Merged:
		return failure(http.StatusPreconditionFailed)
	case state == i.State:
	case state != stateClosed:
		i.State = state
		i.ClosedAt = nil
		s.record(c, &entry{Type: "reopen"})
		c.send("issues", "reopened", nil)
	case slices.ContainsFunc(i.blockers, func(b *issue) bool { return b.State != stateClosed }):
		return failure(http.StatusPreconditionFailed)
	default:
		i.State = state
		i.ClosedAt = &c.now
		s.record(c, &entry{Type: "close"})
		c.send("issues", "closed", nil)
	}
	return i
}

// assign replaces the assignees, and reports whether all logins exist.
func (s *standIn) assign(c *call, logins []string) bool {
	for _, a := range slices.Clone(c.issue.Assignees) {
		if !slices.Contains(logins, a.Login) {
			c.issue.Assignees = slices.DeleteFunc(c.issue.Assignees, func(have account) bool { return have == a })
			s.record(c, &entry{Type: "assignees", Assignee: &a, RemovedAssignee: true})
			c.send("issues", "unassigned", nil)
		}
	}
	for _, login := range logins {
		a := accountOf(strings.ToLower(login))
		if a.ID == 0 {
			return false
		}
		if !slices.Contains(c.issue.Assignees, a) {
			c.issue.Assignees = append(c.issue.Assignees, a)
			s.record(c, &entry{Type: "assignees", Assignee: &a})
			c.send("issues", "assigned", nil)
		}
	}
	return true
}

func (s *standIn) labelRoutes() {
	remove := func(c *call, meant func(Label) bool) {
		for _, l := range c.issue.Labels {
			if meant(l) {
				s.record(c, &entry{Type: "label", Label: &l})
			}
		}
		c.issue.Labels = slices.DeleteFunc(slices.Clone(c.issue.Labels), meant)
	}
	s.route("POST", "issues/{index}/labels", "issue", writers, func(c *call) any {
		for _, l := range c.repo.labels {
			if slices.Contains(c.in.Labels, l.ID) && !slices.Contains(c.issue.Labels, l) {
				remove(c, func(have Label) bool { return l.Exclusive && have.Exclusive && path.Dir(have.Name) == path.Dir(l.Name) })
				c.issue.Labels = append(c.issue.Labels, l)
				s.record(c, &entry{Type: "label", Label: &l, Body: "1"})
			}
		}
		c.send("issues", "label_updated", nil)
		return c.issue.Labels
	})
	s.route("DELETE", "issues/{index}/labels/{id}", "issue", writers, func(c *call) any {
		if c.number("id") == 0 {
			return failure(http.StatusUnprocessableEntity)
		}
		remove(c, func(l Label) bool { return l.ID == c.number("id") })
		c.send("issues", "label_updated", nil)
		return nil
	})
	s.route("DELETE", "issues/{index}/labels", "issue", writers, func(c *call) any {
		before := *c.issue
		remove(c, func(Label) bool { return true })
		before.UpdatedAt = c.now
		c.send("issues", "label_cleared", Object{"issue": &before})
		return nil
	})
}

func (s *standIn) commentRoutes() {
	entries := func(only string) func(*call) any {
		return func(c *call) any {
			found := []entry{}
			for _, e := range c.issue.timeline {
				listed := *e
				if only == "" { // a timeline has no files
					listed.Assets = nil
				}
				if c.isSince(e.UpdatedAt) && (only == "" || e.Type == only) {
					found = append(found, listed)
				}
			}
			if only == "" { // comments have no pages, and a timeline's total is that of its page
				found = page(c, found)
			}
			c.header.Set("X-Total-Count", strconv.Itoa(len(found)))
			return found
		}
	}
	s.route("GET", "issues/{index}/timeline", "issue", nil, entries(""))
	s.route("GET", "issues/{index}/comments", "issue", nil, entries("comment"))
	s.route("POST", "issues/{index}/comments", "issue", nil, func(c *call) any {
		if c.issue.Locked && !slices.Contains(writers, c.by.Login) {
			return failure(http.StatusForbidden)
		}
		e := s.record(c, &entry{Type: "comment", Body: *c.in.Body})
		c.issue.Comments++
		c.send("issue_comment", "created", Object{"comment": e})
		return e
	})
	s.route("DELETE", "issues/{kind}/{id}", "issue", writers, deleteComment) // "comments/{id}" would conflict with "{index}/labels"
	s.route("PATCH", "issues/comments/{id}", "issue", writers, func(c *call) any {
		for _, c.issue = range c.repo.issues {
			for _, e := range c.issue.timeline {
				if e.ID == c.number("id") {
					changes := Object{"body": Object{"from": e.Body}}
					e.Body = *c.in.Body
					e.UpdatedAt = c.now
					c.send("issue_comment", "edited", Object{"comment": e, "changes": changes})
					return e
				}
			}
		}
		return failure(http.StatusNotFound)
	})
}

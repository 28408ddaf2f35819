package giteatest

import (
	"net/http"
	"slices"
	"testing"
)

type milestone struct {
	ID    int64  `json:"id"`
	Title string `json:"title"`
}

// SetMilestone sets the issue's milestone, which it creates if it is missing. "" removes it.
func (i *Issue) SetMilestone(tb testing.TB, by, title string) {
	tb.Helper()
	var all []milestone
	var m milestone
	i.Repo.Do(tb, Owner, http.MethodGet, i.Repo.Path("milestones"), nil, &all)
	if at := slices.IndexFunc(all, func(m milestone) bool { return m.Title == title }); at >= 0 {
		m = all[at]
	} else if title != "" {
		i.Repo.Do(tb, Owner, http.MethodPost, i.Repo.Path("milestones"), Object{"title": title}, &m)
	}
	i.Edit(tb, by, Object{"milestone": m.ID})
}

func (s *standIn) milestoneRoutes() {
	s.route("GET", "milestones", "issue", nil, func(c *call) any { return page(c, c.repo.milestones) })
	s.route("POST", "milestones", "issue", writers, func(c *call) any {
		m := &milestone{ID: s.nextID(), Title: *c.in.Title}
		c.repo.milestones = append(c.repo.milestones, m)
		return m
	})
}

// setMilestone applies an edit's milestone. A replacement is one entry and one webhook.
func (s *standIn) setMilestone(c *call) {
	if c.in.Milestone == nil {
		return
	}
	var next *milestone
	action := "demilestoned"
	if at := slices.IndexFunc(c.repo.milestones, func(m *milestone) bool { return m.ID == *c.in.Milestone }); at >= 0 {
		next = c.repo.milestones[at]
		action = "milestoned"
	}
	if was := c.issue.Milestone; was != next {
		c.issue.Milestone = next
		s.record(c, &entry{Type: "milestone", OldMilestone: was, Milestone: next})
		c.send("issues", action, nil)
	}
}

package giteatest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// This file has changes that update no issue, and send no webhook about one.

// DeleteLabel deletes a label.
func (r *Repo) DeleteLabel(tb testing.TB, name string) {
	tb.Helper()
	r.Do(tb, Owner, http.MethodDelete, r.Path(fmt.Sprint("labels/", r.Label(tb, name))), nil, nil)
}

// Set changes a setting of the repository: archived or has_issues.
func (r *Repo) Set(tb testing.TB, setting string, on bool) {
	tb.Helper()
	r.Do(tb, Owner, http.MethodPatch, "/repos/"+r.Name, Object{setting: on}, nil)
}

// RenameUser gives an account another login. The stand-in changes only the existing issues.
func (s *Server) RenameUser(tb testing.TB, from, to string) {
	tb.Helper()
	admin := Owner
	if s.siteAdmin != nil {
		admin = s.siteAdmin()
	}
	token := s.Token(tb, admin, "all")
	status, text := requestWith(tb, s.client, "token "+token, http.MethodPost, s.URL+"/api/v1/admin/users/"+from+"/rename", Object{"new_username": to})
	require.Less(tb, status, 300, "%s", text)
}

type settingsInput struct {
	Archived  *bool
	HasIssues *bool  `json:"has_issues"`
	Username  string `json:"new_username"`
}

// needsDisabledIssues reports whether the call is about issues, which are turned off. A list without a type still works.
func (c *call) needsDisabledIssues() bool {
	aboutIssue := c.issue != nil && c.issue.Pull == nil
	return c.repo != nil && !c.repo.HasIssues && (aboutIssue || c.FormValue("type") == "issues")
}

// postsToArchive reports whether an archived repository rejects the call. It accepts labels and closings.
func (c *call) postsToArchive() bool {
	creates := strings.HasSuffix(c.Pattern, "/comments") || strings.HasSuffix(c.Pattern, "/issues")
	return c.repo != nil && c.repo.Archived && c.Method == http.MethodPost && creates
}

func (s *standIn) silentRoutes() {
	s.route("DELETE", "labels/{id}", "issue", writers, func(c *call) any {
		meant := func(l Label) bool { return l.ID == c.number("id") }
		c.repo.labels = slices.DeleteFunc(c.repo.labels, meant)
		for _, i := range c.repo.issues {
			i.Labels = slices.DeleteFunc(i.Labels, meant)
			i.timeline = slices.DeleteFunc(i.timeline, func(e *entry) bool { return e.Label != nil && meant(*e.Label) })
		}
		return nil
	})
	s.route("PATCH", "milestones/{id}", "issue", writers, func(c *call) any {
		for _, m := range c.repo.milestones {
			if m.ID == c.number("id") {
				m.Title = *c.in.Title
			}
		}
		return nil
	})
	s.route("POST", "/admin/users/{login}/rename", "admin", admins, func(c *call) any {
		rename := func(a *account) {
			if a.Login == c.PathValue("login") {
				a.Login = c.in.Username
			}
		}
		for _, r := range s.repos {
			for _, i := range r.issues {
				rename(&i.User)
				for n := range i.Assignees {
					rename(&i.Assignees[n])
				}
			}
		}
		return nil
	})
}

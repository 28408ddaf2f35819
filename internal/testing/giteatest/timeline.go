package giteatest

import (
	"net/http"
	"strings"
	"testing"
)

// PlainEntries returns Gitea's types of timeline entries that change none of the stand-in's fields.
func PlainEntries(ofPull bool) []string {
	types := `add_dependency add_time_manual cancel_tracking change_issue_ref change_time_estimate comment_ref commit_ref
		delete_time_manual issue_ref pin project project_board pull_ref remove_dependency start_tracking stop_tracking unpin`
	if ofPull {
		types += " delete_branch dismiss_review pull_cancel_scheduled_merge pull_scheduled_merge review_request"
	}
	return strings.Fields(types)
}

// Record adds one of PlainEntries to the timeline, without a webhook. It works only on the stand-in: Gitea's API
// can't create all of them.
func (i *Issue) Record(tb testing.TB, by, entryType string) {
	tb.Helper()
	i.Do(tb, by, http.MethodPost, "/timeline", Object{"name": entryType}, nil)
}

// RenameBase renames the branch into which the pull request merges. That adds no entry to the timeline.
func (p *Pull) RenameBase(tb testing.TB, name string) {
	tb.Helper()
	p.Repo.Do(tb, Owner, http.MethodPatch, p.Repo.Path("branches/"+mainBranch), Object{"name": name}, nil)
}

func (s *standIn) timelineRoutes() {
	s.route("POST", "issues/{index}/timeline", "issue", nil, func(c *call) any { return s.record(c, &entry{Type: *c.in.Name}) })
	s.route("PATCH", "branches/{name}", "repository", admins, func(c *call) any {
		for _, i := range c.repo.issues {
			if i.base == c.PathValue("name") {
				i.base = *c.in.Name
			}
		}
		return nil
	})
}

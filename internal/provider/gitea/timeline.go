package gitea

import (
	"encoding/json"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
)

// other translates an entry that changes no field of an issue. The kind is empty if the entry is no activity.
func (t translator) other(e *entry) provider.Action {
	a := provider.Action{By: t.person(e.User), At: e.CreatedAt.UTC(), Seq: e.ID}
	switch e.Type {
	case "issue_ref", "commit_ref", "comment_ref", "pull_ref": // references from elsewhere
	case "comment", "code": // the comments and the reviews have them
	case "label", "assignees": // of a deleted label or account, which triggerd itself may have set
	case "pull_push":
		a.Kind = provider.Pushed
		a.Value.ID = e.pushedHead()
	case "review":
		a.Kind = provider.Reviewed
		a.Value.ID = decimal(e.ReviewID)
	case "change_target_branch":
		a.Kind = provider.Retargeted
	default:
		a.Kind = provider.Touched
		a.Value.Name = strings.ReplaceAll(e.Type, "_", " ")
	}
	return a
}

// pushedHead returns the last commit of a push, or "". A force-push lists the old head and the new one.
func (e *entry) pushedHead() string {
	var push struct {
		Commits []string `json:"commit_ids"`
	}
	if json.Unmarshal([]byte(e.Body), &push) != nil || len(push.Commits) == 0 {
		return ""
	}
	return push.Commits[len(push.Commits)-1]
}

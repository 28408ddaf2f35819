package trigger

import (
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// NewIssue is the issue that an action with create.issue opens, and how far its row has come.
type NewIssue struct {
	// Key is a UUID by which the issue is recognized. A rerun has another one.
	Key        string `json:"key"`
	HookID     string `json:"hook_id"`
	Repository string `json:"repository"`

	Title     string   `json:"title"`
	Body      string   `json:"body,omitempty"`
	Labels    []string `json:"labels,omitempty"`
	Assignees []string `json:"assignees,omitempty"`
	// Column is empty if the tracker decides.
	Column string `json:"column,omitempty"`

	// Began is when the first request was sent that may have opened the issue.
	Began time.Time `json:"began,omitempty,omitzero"`
	// MissedAt is when the issue was first looked for in vain after the latest such request.
	MissedAt time.Time `json:"missed_at,omitempty,omitzero"`
	// Opened is set once the issue is known to exist, and CardID once its card was requested.
	Opened *tracker.External `json:"opened,omitempty"`
	CardID string            `json:"card_id,omitempty"`
}

// IssueTarget returns the connection and the repository in which the card's issue is opened, given the tenant's
// hooks. The error names a field of the action.
func (c *NewCard) IssueTarget(hooks []Hook, boardID string) (hook *Hook, repository string, _ *tracker.FieldError) {
	reject := func(field, want string) (*Hook, string, *tracker.FieldError) {
		return nil, "", &tracker.FieldError{Field: "create." + field, Want: want}
	}
	hooks = slices.DeleteFunc(slices.Clone(hooks), func(h Hook) bool { return h.BoardID != boardID || h.Provider == ProviderWebhook })
	slices.SortFunc(hooks, func(a, b Hook) int { return strings.Compare(a.ID, b.ID) })
	if len(hooks) == 0 {
		return reject("issue", "needs a tracker, and the board "+tracker.NameOf(boardID)+" is connected to none: connect it, or remove this field for a local card")
	}
	title := hooks[0].Title()
	if hooks = slices.DeleteFunc(hooks, func(h Hook) bool { return !trackercap.Of(h.Provider).Writable }); len(hooks) == 0 {
		return reject("issue", "is not supported on "+title+", to which triggerd writes nothing: let an HTTP bot call "+title+"'s API")
	}
	first := hooks[0].Name()
	if hooks = slices.DeleteFunc(hooks, func(h Hook) bool { return !h.HasToken() }); len(hooks) == 0 {
		return reject("issue", "needs a token, and the connection "+first+" has none: add one that may write issues")
	}
	if repository = c.Repository; repository == "" {
		named := hooks[0].Repositories
		if len(hooks) > 1 || len(named) != 1 || strings.HasSuffix(named[0], "/*") {
			return reject("repository", "is required, because the board's connection does not name exactly one repository or team")
		}
		repository = named[0]
	}
	for i := range hooks {
		if name := hooks[i].repositoryNamed(repository); name != "" {
			if trackercap.Of(hooks[i].Provider).OneAssignee && len(tracker.UniqueFold(c.Assignees)) > 1 {
				return reject("assignees", "may name only one person, because an issue in "+hooks[i].Title()+" has one assignee")
			}
			return &hooks[i], name, nil
		}
	}
	return reject("repository", "must be a repository, such as octo/hello, or a team's key, that a connection of the board follows with a token")
}

// repositoryNamed returns the hook's spelling of a repository whose issues can have cards; otherwise "".
func (s *HookSpec) repositoryNamed(text string) string {
	listed := slices.IndexFunc(s.Repositories, func(r string) bool { return strings.EqualFold(r, text) })
	switch {
	case strings.HasSuffix(text, "/*"):
		return ""
	case listed >= 0:
		return s.Repositories[listed]
	case tracker.IsRepo(text) && s.Owns(text):
		return text
	}
	return ""
}

// HookLaneStep moves a claimed action to the lane of the hook whose tracker it calls.
func HookLaneStep(hookID string) Step { return SetField("lane", LaneHook(hookID), StateClaimed) }

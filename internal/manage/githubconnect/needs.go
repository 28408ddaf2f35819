package githubconnect

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/provider/connection"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ofOrganization reports whether the hook's project belongs to an organization, and not to a person.
func ofOrganization(s *trigger.HookSpec) bool {
	return s.Project != "" && !address.IsUserProject(s.Project)
}

// sendsNothing reports whether GitHub has no webhooks for what the hook follows: a person's project.
func sendsNothing(s *trigger.HookSpec) bool { return s.Project != "" && len(places(s)) == 0 }

// places returns where GitHub has webhooks for the hook: organizations, and single repositories of others.
func places(s *trigger.HookSpec) (out []string) {
	has := func(owner string) bool {
		return slices.ContainsFunc(out, func(have string) bool { return strings.EqualFold(have, owner) })
	}
	if ofOrganization(s) {
		out = append(out, s.ProjectOwner())
	}
	for _, all := range []bool{true, false} {
		for _, r := range s.Repositories {
			owner, name, _ := strings.Cut(r, "/")
			if (name == "*") == all && !has(owner) {
				if all {
					r = owner
				}
				out = append(out, r)
			}
		}
	}
	return out
}

const dependenciesEvent = "issue_dependencies"

// polledEvents are optional: without them, polling finds the same a few minutes later.
var polledEvents = []string{"pull_request_review_thread", "status"}

func isPolled(event string) bool { return slices.Contains(polledEvents, event) }

// eventsFor returns the webhooks that a hook needs. GitHub sends those of projects only for organizations.
func eventsFor(s *trigger.HookSpec, organization bool) []string {
	events := []string{"issues", "workflow_run"}
	if s.ReadsComments() {
		events = append(events, "issue_comment")
	}
	if s.SyncsBlockers() && s.Server == "" { // an Enterprise Server may lack it (setWebhook)
		events = append(events, dependenciesEvent)
	}
	if s.PullRequests || s.LinkPullRequests {
		events = append(events, "pull_request", "pull_request_review", "check_run")
	}
	if s.LinkPullRequests {
		events = append(events, polledEvents...)
	}
	if organization && s.Project != "" {
		events = append(events, "projects_v2_item")
	}
	return events
}

// eventNames are the names in GitHub's form for a webhook.
var eventNames = map[string]string{
	"issues": "Issues", "workflow_run": "Workflow runs", "pull_request": "Pull requests", "pull_request_review": "Pull request reviews",
	"check_run": "Check runs", "projects_v2_item": "Projects v2 items", "issue_comment": "Issue comments", dependenciesEvent: "Issue dependencies",
	"pull_request_review_thread": "Pull request review threads", "status": "Statuses",
}

func named(events []string) string {
	names := make([]string, len(events))
	for i, e := range events {
		names[i] = eventNames[e]
	}
	return strings.Join(names, ", ")
}

// EventNames returns what a person chooses in GitHub's form for a hook's webhook.
func EventNames(s *trigger.HookSpec) string { return named(eventsFor(s, ofOrganization(s))) }

// These are the levels of a permission.
const read, write = "read", "write"

// permissionsFor returns what a GitHub App must be allowed for a hook, and nothing more.
func permissionsFor(s *trigger.HookSpec) map[string]string {
	may := func(writes bool) string {
		if writes {
			return write
		}
		return read
	}
	w := s.Writes
	issues := may(w.Moves != trigger.Off || w.Labels != trigger.Off || w.Comments != trigger.Off || s.TakesCommands())
	out := map[string]string{"metadata": read, "issues": issues, "actions": read}
	if s.LinkPullRequests {
		out["pull_requests"] = read
		out["checks"] = read
		out["statuses"] = read
	}
	if s.PullRequests {
		out["pull_requests"], out["checks"] = issues, may(w.Checks == trigger.On)
	}
	if s.Project != "" {
		out["organization_projects"] = may(w.Moves != trigger.Off)
	}
	return out
}

// addLocks adds what the triggers need that lock a hook's issues or pull requests. No option of the hook turns that off.
func addLocks(need map[string]string, s *trigger.HookSpec, subs []trigger.Subscription) {
	for i := range subs {
		sub := &subs[i]
		otherBoard := sub.On.BoardID != "" && sub.On.BoardID != s.BoardID
		if sub.Disabled || otherBoard || !setsLock(sub) {
			continue
		}
		if sub.On.Cards != trigger.CardsPullRequests {
			need["issues"] = write
		}
		if s.PullRequests && sub.CardsSeen() != trigger.CardsIssues {
			need["pull_requests"] = write
		}
	}
}

func setsLock(sub *trigger.Subscription) bool {
	for _, action := range sub.Actions() {
		if action.Lock != nil {
			return true
		}
	}
	return false
}

// purposes returns the sentences that say what locks and the cards of pull requests need.
func purposes(s *trigger.HookSpec) string {
	const locks = "Locking an issue needs Issues: write"
	if !s.PullRequests {
		return locks
	}
	writes := "labels, comments and locks"
	if s.Writes.ClosePullRequests == trigger.On {
		writes = "labels, comments, locks and writes.close_pull_requests"
	}
	return locks + ". Cards of pull requests need Pull requests: read, and Pull requests: write for " + writes
}

// permissionNames are the names on GitHub's pages.
var permissionNames = map[string]string{
	"metadata": "Metadata", "issues": "Issues", "actions": "Actions", "pull_requests": "Pull requests", "checks": "Checks",
	"organization_projects": "Projects of the organization", "statuses": "Commit statuses",
}

// lacking returns which of the permissions that are needed are missing, in words.
func lacking(need, have map[string]string) (out []string) {
	level := map[string]int{"read": 1, "write": 2, "admin": 3}
	for _, name := range slices.Sorted(maps.Keys(need)) {
		if level[have[name]] < level[need[name]] {
			out = append(out, permissionNames[name]+": "+need[name])
		}
	}
	return out
}

// PendingColumns returns the columns of a new board for a project that can't be read yet, because its App
// is still to be created. The project's statuses replace them.
func PendingColumns() []string { return []string{"No status", "Done"} }

// Manifest is the manifest by which GitHub makes an App for a hook. base is the address of this server,
// and page that of its page about the hook.
func Manifest(hook *trigger.Hook, owner, base, page string) string {
	return manifest(hook, owner, base, page, true)
}

// ManifestWithoutWebhook is Manifest for a server that GitHub can't reach. GitHub rejects a manifest with a
// local webhook address, even if the webhook is not active.
func ManifestWithoutWebhook(hook *trigger.Hook, owner, base, page string) string {
	return manifest(hook, owner, base, page, false)
}

func manifest(hook *trigger.Hook, owner, base, page string, webhook bool) string {
	name := "triggerd " + owner
	permissions := permissionsFor(&hook.HookSpec)
	if hook.LinkPullRequests { // optional: otherwise replies to a pull request appear on its issue
		permissions["pull_requests"] = permissions["issues"]
	}
	fields := map[string]any{
		"name": name[:min(len(name), 34)], // GitHub's limit
		"url":  base, "description": "Cards of triggerd follow the issues here.", "public": false,
		"redirect_url": page + "/app", "setup_url": page, "default_permissions": permissions,
	}
	if webhook {
		fields["hook_attributes"] = map[string]any{"url": base + connection.Path(hook), "active": true}
		fields["default_events"] = eventsFor(&hook.HookSpec, true)
	}
	text, err := json.Marshal(fields)
	if err != nil {
		panic(err) // it has only texts
	}
	return string(text)
}

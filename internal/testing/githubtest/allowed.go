package githubtest

import (
	"slices"
	"strings"
)

// This file lists what each permission allows. An operation or field that is not listed fails the test,
// whatever the token. Before you add one, look up which permission GitHub requires for it.

// These are GitHub's names of permissions. Every token has metadata.
const (
	permMetadata      = "metadata"
	permIssues        = "issues"
	permPullRequests  = "pull_requests"
	permChecks        = "checks"
	permStatuses      = "statuses"
	permActions       = "actions"
	permContents      = "contents"
	permMembers       = "members"
	permProjects      = "organization_projects"
	permRepoHooks     = "repository_hooks"
	permOrgHooks      = "organization_hooks"
	permIssuesOrPulls = "issues or pull_requests" // the one for the kind that is addressed
)

// AppPermissions returns the permissions that docs/github.md lists for an App.
func AppPermissions() map[string]string {
	return map[string]string{
		permMetadata: "read", permIssues: "write", permActions: "read", permPullRequests: "write", permChecks: "write", permStatuses: "read", permProjects: "write",
	}
}

// tokenPermissions returns the permissions that docs/github.md lists for a fine-grained token.
func tokenPermissions() map[string]string {
	all := AppPermissions()
	delete(all, permChecks)
	all[permRepoHooks] = "write"
	all[permOrgHooks] = "write"
	return all
}

const webhookOperations = `list-webhooks get-webhook create-webhook update-webhook delete-webhook ping-webhook
	list-webhook-deliveries get-webhook-delivery redeliver-webhook-delivery`

// operationNeeds has the permission for each REST operation that takes a token.
var operationNeeds = byName(map[string][]string{
	permMetadata: slices.Concat(
		within("repos/", "get get-collaborator-permission-level list-for-org list-for-user list-for-authenticated-user"),
		within("users/", "get-authenticated get-by-username"),
		[]string{"apps/list-repos-accessible-to-installation", "rate-limit/get"},
	),
	permIssues: {"issues/create"},
	permIssuesOrPulls: within("issues/", `list-for-repo get update lock unlock list-labels-on-issue add-labels set-labels remove-label
		add-assignees remove-assignees list-comments get-comment create-comment update-comment`),
	permPullRequests: {"pulls/get", "pulls/list-commits", "pulls/list-files"},
	permChecks:       within("checks/", "create get update list-for-ref list-annotations"),
	permActions: within("actions/", `create-workflow-dispatch get-workflow-run cancel-workflow-run list-workflow-runs list-workflow-runs-for-repo
		list-jobs-for-workflow-run download-job-logs-for-workflow-run`),
	permStatuses:  {"repos/get-combined-status-for-ref"},
	permContents:  {"repos/create-dispatch-event"},
	permRepoHooks: within("repos/", webhookOperations),
	permOrgHooks:  within("orgs/", webhookOperations),
})

const (
	issueFields  = "id number repository lastEditedAt editor updatedAt comments timelineItems"
	remarkFields = "fullDatabaseId body url lastEditedAt authorAssociation author"
)

// fieldNeeds has the permission for each GraphQL field, as "Type.field". The fields of connections need none.
var fieldNeeds = byName(map[string][]string{
	permMetadata: slices.Concat(
		within("Query.", "node nodes viewer repository repositoryOwner rateLimit"),
		within("RateLimit.", "cost remaining"),
		within("Repository.", "id databaseId name nameWithOwner isPrivate hasIssuesEnabled"),
		within("Actor.", "login"),
		within("User.", "databaseId login"),
		within("Bot.", "databaseId"),
		within("Mannequin.", "databaseId"),
	),
	permIssues: slices.Concat(
		within("Repository.", "issues"),
		within("Issue.", issueFields+" blockedBy state"),
	),
	permPullRequests: slices.Concat(
		within("Repository.", "pullRequests pullRequest"),
		within("PullRequest.", issueFields+` baseRefName mergedAt mergedBy state title body createdAt closedAt author authorAssociation
			headRefName headRefOid baseRefOid mergeable reviews reviewThreads isDraft additions deletions`),
		within("PullRequestReview.", remarkFields+" state submittedAt"),
		within("PullRequestReviewThread.", "isResolved path line originalLine startLine originalStartLine diffSide comments"),
		within("PullRequestReviewComment.", remarkFields+" createdAt pullRequestReview"),
	),
	permIssuesOrPulls: slices.Concat(
		within("Repository.", "issueOrPullRequest labels"),
		within("IssueComment.", remarkFields+" createdAt"),
		within("Label.", "name"),
		within("LabeledEvent.", "createdAt actor label"),
		within("UnlabeledEvent.", "createdAt actor label"),
		within("AssignedEvent.", "createdAt actor assignee"),
		within("UnassignedEvent.", "createdAt actor assignee"),
		within("MilestonedEvent.", "createdAt actor milestoneTitle"),
		within("DemilestonedEvent.", "createdAt actor milestoneTitle"),
		within("IssueTypeAddedEvent.", "createdAt actor"),
		within("IssueTypeChangedEvent.", "createdAt actor"),
		within("IssueTypeRemovedEvent.", "createdAt actor"),
		within("IssueFieldAddedEvent.", "createdAt actor issueField value"),
		within("IssueFieldChangedEvent.", "createdAt actor issueField newValue previousValue"),
		within("IssueFieldRemovedEvent.", "createdAt actor issueField"),
		within("IssueFieldSingleSelect.", "name"),
		within("LockedEvent.", "createdAt actor"),
		within("UnlockedEvent.", "createdAt actor"),
		within("ClosedEvent.", "createdAt actor"),
		within("ReopenedEvent.", "createdAt actor"),
		within("RenamedTitleEvent.", "createdAt actor currentTitle previousTitle"),
		whoAndWhen(`AddedToMergeQueue AddedToStack AutoMergeDisabled AutoMergeEnabled AutoRebaseEnabled AutoSquashEnabled BaseRefChanged
			AutomaticBaseChangeFailed AutomaticBaseChangeSucceeded BaseRefDeleted BaseRefForcePushed
			BlockedByAdded BlockedByRemoved BlockingAdded BlockingRemoved CommentDeleted Connected ConvertToDraft ConvertedToDiscussion
			Disconnected HeadRefDeleted HeadRefForcePushed HeadRefRestored IssueCommentPinned IssueCommentUnpinned MarkedAsDuplicate
			ParentIssueAdded ParentIssueRemoved Pinned ReadyForReview RemovedFromMergeQueue RemovedFromStack ReviewDismissed
			ReviewRequestRemoved ReviewRequested SubIssueAdded SubIssueRemoved Transferred UnmarkedAsDuplicate Unpinned UserBlocked`),
	),
	permProjects: slices.Concat(
		within("Mutation.", "addProjectV2ItemById updateProjectV2ItemFieldValue clearProjectV2ItemFieldValue"),
		within("AddProjectV2ItemByIdPayload.", "item"),
		within("UpdateProjectV2ItemFieldValuePayload.", "projectV2Item"),
		within("ClearProjectV2ItemFieldValuePayload.", "projectV2Item"),
		within("Issue.", "projectItems"),
		within("PullRequest.", "projectItems"),
		within("ProjectV2Owner.", "projectV2"),
		within("ProjectV2.", "id title url field items"),
		within("ProjectV2SingleSelectField.", "id options"),
		within("ProjectV2SingleSelectFieldOption.", "id name"),
		within("ProjectV2Item.", "id type createdAt updatedAt isArchived project fieldValueByName content"),
		within("ProjectV2ItemFieldSingleSelectValue.", "name optionId updatedAt"),
		within("ProjectV2ItemStatusChangedEvent.", "createdAt actor status previousStatus project"),
	),
	// GitHub does not document what the fields of a commit need, so they count as code.
	permContents: {"Repository.defaultBranchRef", "Ref.name", "PullRequestReview.commit", "Commit.oid", "PullRequest.statusCheckRollup", "StatusCheckRollup.state"},
	permMembers:  {"Query.organization", "Organization.projectV2"},
})

// within returns each of some names with a prefix.
func within(prefix, names string) (out []string) {
	for name := range strings.FieldsSeq(names) {
		out = append(out, prefix+name)
	}
	return out
}

// whoAndWhen returns the fields that all events of a timeline have, for some types without their suffix.
func whoAndWhen(events string) (out []string) {
	for name := range strings.FieldsSeq(events) {
		out = append(out, within(name+"Event.", "createdAt actor")...)
	}
	return out
}

// byName inverts the lists of what permissions allow.
func byName(allows map[string][]string) map[string]string {
	needs := make(map[string]string)
	for permission, names := range allows {
		for _, name := range names {
			needs[name] = permission
		}
	}
	return needs
}

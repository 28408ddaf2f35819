package linear

// This file has all GraphQL documents, and TestSoakSchema checks each against Linear's schema. Filters
// and inputs are written out, so that the check covers them.
//
// Linear charges points for the size of a page, even if the page is empty, and allows 10,000 for a query.
// So a poll first lists only ids. Entities are found by filters, because the error for a missing one has
// no code of its own.

const (
	userFields = `
fragment user on User { id name url app }`

	stateFields = `
fragment state on WorkflowState { id name type position }`

	issueFields = `
fragment issue on Issue {
  id identifier number url title description dueDate createdAt updatedAt trashed
  priority projectMilestone { name }
  team { key } state { ...state } assignee { ...user }
  creator { ...user } externalUserCreator { id name } botActor { type name }
}`
	snapshotFields = `
fragment snapshot on Issue { ...issue labels(first: 100) { nodes { id name } } }` + issueFields

	historyFields = `
fragment history on Issue { history(first: 20) { nodes { ...entry } } }` + entryFields

	entryFields = `
fragment entry on IssueHistory {
  createdAt updatedAt actorId actor { ...user } botActor { type name }
  fromStateId fromState { ...state } toState { ...state } addedLabelIds removedLabelIds fromAssigneeId toAssigneeId
  fromTitle toTitle fromDueDate toDueDate updatedDescription trashed attachmentId
  fromPriority toPriority fromProjectMilestone { name } toProjectMilestone { name }
}`

	commentFields = `
fragment comments on CommentConnection {
  nodes { id body url createdAt editedAt user { ...user } externalUser { id name } botActor { type name } }
  pageInfo { hasNextPage endCursor }
}`

	relationFields = `
fragment relations on IssueRelationConnection { nodes { type issue { id } } pageInfo { hasNextPage } }`
)

// Reading.
const (
	// queryChanged does not rely on a comment, an attachment or a deletion updating its issue. Its order
	// stays the same while issues change.
	queryChanged = `query Changed($team: String!, $since: DateTimeOrDuration!, $first: Int!, $after: String) {
  issues(first: $first, after: $after, orderBy: createdAt, includeArchived: true, filter: {
    team: {key: {eq: $team}}
    or: [
      {updatedAt: {gte: $since}}
      {archivedAt: {gte: $since}}
      {comments: {some: {createdAt: {gte: $since}}}}
      {attachments: {some: {updatedAt: {gte: $since}}}}
    ]
  }) { nodes { id identifier number updatedAt archivedAt } pageInfo { hasNextPage endCursor } }
}`

	queryOpen = `query Open($team: String!, $closed: [String!]!, $first: Int!, $after: String) {
  issues(first: $first, after: $after, orderBy: createdAt, filter: {team: {key: {eq: $team}}, state: {type: {nin: $closed}}}) {
    nodes { id identifier number } pageInfo { hasNextPage endCursor }
  }
}`

	// queryInventory asks for few labels, because they would cost most of its points.
	queryInventory = `query Inventory($team: String!, $closed: [String!]!, $after: String) {
  issues(first: 100, after: $after, orderBy: createdAt, includeArchived: true, filter: {team: {key: {eq: $team}}, state: {type: {nin: $closed}}}) {
    nodes { ...issue labels(first: 10) { nodes { id name } pageInfo { hasNextPage } } } pageInfo { hasNextPage endCursor }
  }
}` + issueFields + userFields + stateFields

	queryLabels = `query Labels($team: String!, $after: String) {
  issueLabels(first: 250, after: $after, filter: {or: [{team: {key: {eq: $team}}}, {team: {null: true}}]}) {
    nodes { name parent { id } } pageInfo { hasNextPage endCursor }
  }
}`

	queryIssues = `query Issues($ids: [ID!]!, $first: Int!, $since: DateTimeOrDuration!) {
  issues(first: $first, includeArchived: true, filter: {id: {in: $ids}}) {
    nodes {
      ...snapshot
      ...history
      archivedAt
      comments(first: 10, filter: {createdAt: {gte: $since}}) { ...comments }
      latest: comments(first: 20) { nodes { id body createdAt editedAt } pageInfo { hasNextPage } }
      attachments(first: 50, filter: {updatedAt: {gte: $since}}) { nodes { url updatedAt } }
      inverseRelations(first: 10) { ...relations }
    }
  }
}` + snapshotFields + historyFields + userFields + stateFields + commentFields + relationFields

	// The following queries read the parts of queryIssues separately.
	querySnapshot = `query Snapshot($issue: ID!) {
  issues(first: 1, includeArchived: true, filter: {id: {eq: $issue}}) { nodes { ...snapshot } }
}` + snapshotFields + userFields + stateFields

	queryHistory = `query History($issue: String!) { issue(id: $issue) { ...history } }` + historyFields + userFields + stateFields

	queryLongHistory = `query LongHistory($issue: String!, $after: String) {
  issue(id: $issue) { history(first: 100, after: $after) { nodes { ...entry } pageInfo { hasNextPage endCursor } } }
}` + entryFields + userFields + stateFields

	queryAttachments = `query Attachments($issue: String!, $since: DateTimeOrDuration!) {
  issue(id: $issue) { attachments(first: 50, filter: {updatedAt: {gte: $since}}) { nodes { url } } }
}`

	queryComments = `query Comments($issue: String!, $since: DateTimeOrDuration!, $after: String) {
  issue(id: $issue) { comments(first: 100, after: $after, filter: {createdAt: {gte: $since}}) { ...comments } }
}` + userFields + commentFields

	queryRelations = `query Relations($ids: [ID!]!, $first: Int!, $each: Int!) {
  issues(first: $first, includeArchived: true, filter: {id: {in: $ids}}) {
    nodes { id inverseRelations(first: $each) { ...relations } }
  }
}` + relationFields

	queryOpenAmong = `query OpenAmong($ids: [ID!]!, $first: Int!, $closed: [String!]!) {
  issues(first: $first, filter: {id: {in: $ids}, state: {type: {nin: $closed}}}) { nodes { id identifier number } }
}`

	queryPull = `query Pull($url: String!) {
  attachmentsForURL(url: $url, first: 50, includeArchived: true) {
    nodes { url title metadata updatedAt archivedAt creator { id } issue { id } }
  }
}`

	queryTeam = `query Team($team: String!) {
  teams(first: 1, filter: {key: {eq: $team}}) { nodes { id key name states(first: 100) { nodes { ...state } } } }
}` + stateFields
)

// Writing.
const (
	queryTarget = `query Target($issue: ID!) {
  issues(first: 1, includeArchived: true, filter: {id: {eq: $issue}}) {
    nodes {
      id updatedAt state { ...state } assignee { ...user } labels(first: 100) { nodes { id name parent { id } } }
      team { id key states(first: 100) { nodes { ...state } } }
    }
  }
}` + userFields + stateFields

	queryLabel = `query Label($name: String!, $team: ID!) {
  issueLabels(first: 1, filter: {name: {eqIgnoreCase: $name}, isGroup: {eq: false}, or: [{team: {id: {eq: $team}}}, {team: {null: true}}]}) {
    nodes { id name parent { id } }
  }
}`

	queryUser = `query User($login: String!) {
  users(first: 1, filter: {displayName: {eqIgnoreCase: $login}}) { nodes { ...user } }
}` + userFields

	queryComment = `query Comment($id: ID!) { comments(first: 1, filter: {id: {eq: $id}}) { nodes { id } } }`

	// updateIssue leaves a field unchanged if its variable is omitted.
	updateIssue = `mutation UpdateIssue($issue: String!, $state: String, $assignee: String, $add: [String!], $remove: [String!]) {
  issueUpdate(id: $issue, input: {stateId: $state, assigneeId: $assignee, addedLabelIds: $add, removedLabelIds: $remove}) {
    success issue { updatedAt }
  }
}`

	createIssue = `mutation CreateIssue($id: String!, $team: String!, $title: String!, $body: String, $state: String, $assignee: String, $labels: [String!]) {
  issueCreate(input: {id: $id, teamId: $team, title: $title, description: $body, stateId: $state, assigneeId: $assignee, labelIds: $labels}) {
    success issue { id identifier number url }
  }
}`

	createLabel = `mutation CreateLabel($name: String!, $team: String!) {
  issueLabelCreate(input: {name: $name, teamId: $team}) { success issueLabel { id name } }
}`

	createComment = `mutation CreateComment($id: String!, $issue: String!, $body: String!) {
  commentCreate(input: {id: $id, issueId: $issue, body: $body, doNotSubscribeToIssue: true}) { success }
}`

	updateComment = `mutation UpdateComment($id: String!, $body: String!) { commentUpdate(id: $id, input: {body: $body}) { success } }`
)

// Connecting.
const (
	queryViewer = `query Viewer { viewer { ...user } }` + userFields

	queryWebhooks = `query Webhooks($after: String) {
  webhooks(first: 100, after: $after) {
    nodes { id url enabled resourceTypes allPublicTeams team { key } } pageInfo { hasNextPage endCursor }
  }
}`

	createWebhook = `mutation CreateWebhook($team: String!, $url: String!, $secret: String!, $types: [String!]!) {
  webhookCreate(input: {label: "triggerd", teamId: $team, url: $url, secret: $secret, resourceTypes: $types}) { success }
}`

	updateWebhook = `mutation UpdateWebhook($id: String!, $secret: String!, $types: [String!]!) {
  webhookUpdate(id: $id, input: {enabled: true, secret: $secret, resourceTypes: $types}) { success }
}`
)

package githubtest_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

// query sends a query, and returns the data and the types of the errors.
func query(t *testing.T, gh *githubtest.GitHub, text string, variables map[string]any) (data string, errs []string) {
	t.Helper()
	status, _, raw := ask(t, gh, githubtest.Token, "POST", "/api/graphql", map[string]any{"query": text, "variables": variables})
	require.Equal(t, 200, status)
	var out struct {
		Data   json.RawMessage
		Errors []struct{ Type string }
	}
	require.NoError(t, json.Unmarshal(raw, &out))
	for _, e := range out.Errors {
		errs = append(errs, e.Type)
	}
	return string(out.Data), errs
}

func TestProjects(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	gh.Clock(func() time.Time { return now })
	issue := gh.Repo("octo/hello").Open("mona", githubtest.IssueSpec{Title: "A bug"})
	address, got := listener(t)
	gh.Hook("octo", address, "")
	p := gh.Project("octo", "Plan", "Todo", "Ready", "Done")
	p.Add("mona", issue)
	p.Move("mona", issue, "Ready")
	p.Move("mona", issue, "")
	p.Archive("mona", issue)
	p.Restore("mona", issue)
	p.AddDraft("mona")
	require.Equal(t, "ping projects_v2_item.created projects_v2_item.edited projects_v2_item.edited projects_v2_item.archived "+
		"projects_v2_item.restored projects_v2_item.created", taken(gh, got))
	p.DoneWhenClosed("Done")
	issue.Close("mona")
	require.Equal(t, "Done", p.Status(issue))
	require.Equal(t, "issues.closed projects_v2_item.edited", taken(gh, got))

	data, errs := query(t, gh, `query($login: String!, $number: Int!) {
		organization: repositoryOwner(login: $login) { ... on ProjectV2Owner { projectV2(number: $number) {
			title field(name: "Status") { __typename ... on ProjectV2SingleSelectField { options { id name } } }
			items(first: 10) { totalCount pageInfo { hasNextPage } nodes {
				id isArchived
				content { ... on Issue { number repository { nameWithOwner } } }
				status: fieldValueByName(name: "Status") { ... on ProjectV2ItemFieldSingleSelectValue { name updatedAt } }
			} }
		} } }
	}`, map[string]any{"login": "octo", "number": 1})
	require.Empty(t, errs)
	var read struct {
		Organization struct {
			ProjectV2 struct {
				Title string
				Field struct {
					Typename string `json:"__typename"`
					Options  []struct{ ID, Name string }
				}
				Items struct {
					TotalCount int
					Nodes      []struct {
						ID      string
						Content struct{ Number int }
						Status  struct{ Name string }
					}
				}
			}
		}
	}
	require.NoError(t, json.Unmarshal([]byte(data), &read), data)
	project := read.Organization.ProjectV2
	require.Equal(t, "ProjectV2SingleSelectField", project.Field.Typename)
	require.Equal(t, "Ready", project.Field.Options[1].Name)
	require.Equal(t, 2, project.Items.TotalCount)
	require.Equal(t, 1, project.Items.Nodes[0].Content.Number)
	require.Equal(t, "Done", project.Items.Nodes[0].Status.Name)

	const move = `mutation($in: UpdateProjectV2ItemFieldValueInput!) {
		updateProjectV2ItemFieldValue(input: $in) { projectV2Item { updatedAt } }
	}`
	var field string
	data, _ = query(t, gh, `query($id: ID!) { node(id: $id) { ... on ProjectV2 { field(name: "Status") { ... on ProjectV2SingleSelectField { id } } } } }`,
		map[string]any{"id": p.ID})
	_, err := fmt.Sscanf(data, `{"node":{"field":{"id":%q}}}`, &field)
	require.NoError(t, err)
	in := map[string]any{
		"projectId": p.ID, "itemId": project.Items.Nodes[0].ID, "fieldId": field,
		"value": map[string]any{"singleSelectOptionId": project.Field.Options[0].ID},
	}
	gh.LoseAnswer("updateProjectV2ItemFieldValue")
	status, _, _ := ask(t, gh, githubtest.Token, "POST", "/api/graphql", map[string]any{"query": move, "variables": map[string]any{"in": in}})
	require.Zero(t, status)
	require.Equal(t, "Todo", p.Status(issue), "the answer was lost, not the change")
	in["itemId"] = "PVTI_x"
	data, errs = query(t, gh, move, map[string]any{"in": in})
	require.Equal(t, []string{"NOT_FOUND"}, errs)
	require.JSONEq(t, `{"updateProjectV2ItemFieldValue": null}`, data)

	data, errs = query(t, gh, `mutation($in: AddProjectV2ItemByIdInput!) { addProjectV2ItemById(input: $in) { item { type } } }`,
		map[string]any{"in": map[string]any{"projectId": p.ID, "contentId": gh.Repo("octo/hello").OpenPull("mona", githubtest.IssueSpec{}).NodeID}})
	require.Empty(t, errs)
	require.JSONEq(t, `{"addProjectV2ItemById": {"item": {"type": "PULL_REQUEST"}}}`, data)
}

func TestTheHistoryOfAnIssue(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	gh.Clock(func() time.Time { return now })
	repo := gh.Repo("octo/hello")
	issue := repo.Open("mona", githubtest.IssueSpec{Title: "A", Labels: []string{"old"}})
	now = now.Add(time.Hour)
	p := gh.Project("octo", "Plan", "Ready")
	issue.Label("hubot[bot]", "bug")
	issue.Assign("mona", "hubot")
	issue.Edit("mona", "B", "")
	issue.Close("mona")
	p.Move("mona", issue, "Ready")
	data, errs := query(t, gh, `query($ids: [ID!]!, $since: DateTime!) {
		nodes(ids: $ids) { ... on Repository { issues(first: 1, filterBy: {since: $since}) { totalCount nodes {
			timelineItems(first: 100, since: $since, itemTypes: [
				LABELED_EVENT, ASSIGNED_EVENT, RENAMED_TITLE_EVENT, CLOSED_EVENT, PROJECT_V2_ITEM_STATUS_CHANGED_EVENT
			]) { nodes {
				__typename
				... on LabeledEvent { createdAt actor { __typename login ... on Bot { databaseId } } label { name } }
				... on AssignedEvent { assignee { ... on User { login } } }
				... on RenamedTitleEvent { previousTitle currentTitle }
				... on ProjectV2ItemStatusChangedEvent { previousStatus status project { id } }
			} }
		} } } }
		rateLimit { cost remaining }
	}`, map[string]any{"ids": []string{repo.NodeID}, "since": now.Format(time.RFC3339)})
	require.Empty(t, errs)
	require.JSONEq(t, fmt.Sprintf(`{"rateLimit": {"cost": 1, "remaining": 4999}, "nodes": [{"issues": {"totalCount": 1, "nodes": [{"timelineItems": {"nodes": [
		{"__typename": "LabeledEvent", "createdAt": "2026-01-02T04:04:05Z", "actor": {"__typename": "Bot", "login": "hubot", "databaseId": 1011}, "label": {"name": "bug"}},
		{"__typename": "AssignedEvent", "assignee": {"login": "hubot"}},
		{"__typename": "RenamedTitleEvent", "previousTitle": "A", "currentTitle": "B"},
		{"__typename": "ClosedEvent"},
		{"__typename": "ProjectV2ItemStatusChangedEvent", "previousStatus": "", "status": "Ready", "project": {"id": %q}}
	]}}]}}]}`, p.ID), data)

	_, errs = query(t, gh, `{ repository(owner: "octo", name: "hello") { issues(first: 101) { totalCount } } }`, nil)
	require.Equal(t, []string{"EXCESSIVE_PAGINATION"}, errs)
	data, errs = query(t, gh, `{ repository(owner: "octo", name: "gone") { id } viewer { login databaseId } }`, nil)
	require.Equal(t, []string{"NOT_FOUND"}, errs)
	require.JSONEq(t, `{"repository": null, "viewer": {"login": "octocat", "databaseId": 1001}}`, data)

	repo.DeleteLabel("mona", "bug")
	data, errs = query(t, gh, `query($id: ID!) { node(id: $id) { ... on Issue { timelineItems(last: 100, itemTypes: [LABELED_EVENT]) { nodes {
		... on LabeledEvent { label { name } }
	} } } } }`, map[string]any{"id": issue.NodeID})
	require.Empty(t, errs)
	require.JSONEq(t, `{"node": {"timelineItems": {"nodes": [{"label": {"name": "old"}}, {"label": null}]}}}`, data)

	repo.Rename("mona", "hi")
	data, _ = query(t, gh, `{ repository(owner: "octo", name: "hello") { name } }`, nil)
	require.JSONEq(t, `{"repository": {"name": "hi"}}`, data)
}

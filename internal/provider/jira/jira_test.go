package jira

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	site    = "https://acme.atlassian.net"
	anIssue = `"issue": {"id": "10", "key": "ENG-1", "fields": {"summary": "New", "description": "*Now*", "labels": ["b", "c"], "assignee": null,
		"creator": {"accountId": "m", "accountType": "app"}, "reporter": {"accountId": "c", "accountType": "customer", "displayName": "Alice"},
		"created": "2026-01-02T04:00:00.000+0100", "updated": "2026-01-02T04:04:05.678+0100", "status": {"id": "3", "name": "Fertig", "statusCategory": {"key": "done"}}}}`
	aComment = `{"webhookEvent": "comment_created", "issue": {"id": "10", "key": "ENG-1", "fields": {"summary": "New"}},
		"comment": {"id": "5", "body": "/fix _it_", "created": "2026-01-02T03:04:05Z", "author": {"accountId": "a", "accountType": "app", "displayName": "Automation"}`
)

func parse(body string) (*provider.Delivery, error) {
	return Provider{}.Parse(&trigger.Hook{HookSpec: trigger.HookSpec{Provider: "jira", Server: site}}, nil, []byte(body), time.Time{})
}

func report(t *testing.T, body string) provider.Report {
	t.Helper()
	d, err := parse(body)
	require.NoError(t, err)
	require.Len(t, d.Reports, 1)
	return d.Reports[0]
}

func TestParseSplitsAnUpdate(t *testing.T) {
	r := report(t, `{"webhookEvent": "jira:issue_updated", "user": {"accountId": "a", "displayName": "Alice"}, `+anIssue+`, "changelog": {"items": [
		{"field": "status", "from": "1", "fromString": "To Do", "to": "3", "toString": "Done"},
		{"field": "labels", "from": null, "fromString": "a b", "toString": "b c"}, {"field": "labels", "fieldtype": "custom", "toString": "x"},
		{"field": "assignee", "from": "b", "fromString": "Bob", "to": null}, {"field": "summary", "fromString": "Old", "toString": "New"},
		{"field": "description", "fromString": "*Then*"}, {"field": "environment"}]}}`)
	alice := provider.Person{ID: "a", Login: "Alice"}
	require.Equal(t, []provider.Action{
		{Kind: provider.Unlabeled, Value: provider.Named{ID: "a", Name: "a"}, By: alice},
		{Kind: provider.Labeled, Value: provider.Named{ID: "c", Name: "c"}, By: alice},
		{Kind: provider.Unassigned, Value: provider.Named{ID: "b", Name: "Bob"}, By: alice},
		{Kind: provider.Renamed, Value: provider.Named{Name: "New"}, From: "Old", By: alice},
		{Kind: provider.Edited, From: "**Then**", By: alice},
		{Kind: provider.Moved, Value: provider.Named{ID: "fertig", Name: "Fertig"}, From: "to do", By: alice},
	}, r.Actions)
	require.Equal(t, tracker.External{ID: "10", Key: "ENG-1", Repo: "ENG", Number: 1, URL: site + "/browse/ENG-1"}, r.Issue.External)
	require.Equal(t, time.Date(2026, 1, 2, 3, 4, 5, 678e6, time.UTC), r.Issue.UpdatedAt)
	require.Equal(t, "**Now**", r.Issue.Body)
	require.True(t, r.Issue.Status.Terminal)
}

func TestParseOtherEvents(t *testing.T) {
	customer := provider.Person{ID: "c", Login: "customer/Alice", Presumed: tracker.Outsider}
	require.Equal(t, []provider.Action{{Kind: provider.Opened, By: customer}}, report(t, `{"webhookEvent": "jira:issue_created", `+anIssue+`}`).Actions)
	require.Equal(t, provider.Deleted, report(t, `{"webhookEvent": "jira:issue_deleted", `+anIssue+`}`).Actions[0].Kind)
	r := report(t, aComment+`}}`)
	require.True(t, r.Partial)
	require.Equal(t, "/fix *it*", r.Comments[0].Body)
	require.True(t, r.Comments[0].By.Bot)
	for _, body := range []string{aComment + `, "visibility": {"type": "role"}}}`, `{"webhookEvent": "sprint_started", "issue": 1}`} {
		d, err := parse(body)
		require.NoError(t, err)
		require.NotEmpty(t, d.Ignored)
		require.Empty(t, d.Reports)
	}
	for _, body := range []string{"", "{}", `{"webhookEvent": "jira:issue_created"}`, `{"webhookEvent": "jira:issue_updated", "issue": {"id": "1", "key": "A-1"}}`} {
		_, err := parse(body)
		require.Error(t, err, body)
	}
}

func TestCheck(t *testing.T) {
	spec := trigger.HookSpec{Provider: "jira", Repositories: []string{"web", site + "/browse/ENG-1", site + "/jira/software/c/projects/OPS/boards/1"}}
	require.Empty(t, Provider{}.Check(&spec))
	require.Equal(t, trigger.HookSpec{Provider: "jira", Server: site, Repositories: []string{"WEB", "ENG", "OPS"}}, spec)
	require.Equal(t, "server", Provider{}.Check(&trigger.HookSpec{Provider: "jira", Repositories: []string{"ENG"}})[0].Field)
}

func TestOtherFieldsAreEntriesOfTheHistory(t *testing.T) {
	for field, entries := range map[string]int{"Sprint": 1, "environment": 1, "summary": 0, "Rank": 0, "RemoteIssueLink": 0} {
		r := report(t, `{"webhookEvent": "jira:issue_updated", "user": {"accountId": "a", "displayName": "Alice"}, `+anIssue+`,
			"changelog": {"items": [{"field": "`+field+`"}]}}`)
		require.Len(t, r.Others, entries, field)
	}
}

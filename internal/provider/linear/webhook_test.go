package linear

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	byAlice  = `"actor": {"type": "user", "id": "user-alice", "name": "Alice A", "url": "https://linear.app/acme/profiles/alice"}`
	bySlack  = `"actor": {"type": "integration", "id": "i", "service": "slack"}`
	external = `"externalUserCreator": {"id": "e", "name": "alice"}, "botActor": "{\"type\":\"slack\"}"`
	anIssue  = `"id": "i1", "identifier": "ENG-1", "number": 1, "url": "https://linear.app/acme/issue/ENG-1/new", "title": "New", "updatedAt": "2026-01-02T03:04:05.678Z",
		"state": {"id": "s2", "name": "Ready", "type": "unstarted"}, "labels": [{"id": "l2", "name": "agent"}], "assignee": {"id": "user-bob", "url": "https://linear.app/acme/profiles/bob"}`
)

var (
	alice    = provider.Person{ID: "user-alice", Login: "alice"}
	stranger = provider.Person{ID: "e", Login: "external/alice", Presumed: tracker.Outsider}
	sentAt   = time.UnixMilli(1_800_000_000_000)
)

func bodyAt(at time.Time, fields string) []byte {
	return fmt.Appendf(nil, `{"webhookTimestamp": %d, %s}`, at.UnixMilli(), fields)
}

func parse(t *testing.T, fields string) *provider.Delivery {
	t.Helper()
	d, err := Provider{}.Parse(newHook(site, "ENG"), nil, bodyAt(sentAt, fields), sentAt)
	require.NoError(t, err)
	return d
}

func TestParseSplitsAnUpdate(t *testing.T) {
	d := parse(t, `"type": "Issue", "action": "update", `+byAlice+`, "data": {`+anIssue+`},
		"updatedFrom": {"title": "Old", "description": null, "stateId": "s1", "assigneeId": null, "labelIds": ["l1"]}`)
	require.Equal(t, []provider.Action{
		{Kind: provider.Renamed, Value: provider.Named{Name: "New"}, From: "Old", By: alice},
		{Kind: provider.Edited, By: alice},
		{Kind: provider.Unlabeled, Value: provider.Named{ID: "l1"}, By: alice},
		{Kind: provider.Labeled, Value: provider.Named{ID: "l2", Name: "agent"}, By: alice},
		{Kind: provider.Assigned, Value: provider.Named{ID: "user-bob", Name: "bob"}, By: alice},
		{Kind: provider.Moved, Value: provider.Named{ID: "s2", Name: "Ready"}, From: "s1", By: alice},
	}, d.Reports[0].Actions)
}

func TestParseFindsOutsidersAndBots(t *testing.T) {
	const comment = `"type": "Comment", "action": "create", "data": {"id": "c", "issueId": "i1", "createdAt": "2026-01-02T03:04:05Z", `
	for fields, want := range map[string]provider.Person{
		`"type": "Issue", "action": "create", ` + bySlack + `, "data": {` + anIssue + `, ` + external + `}`:                                      stranger,
		`"type": "Issue", "action": "update", ` + bySlack + `, "data": {` + anIssue + `, ` + external + `}, "updatedFrom": {"description": "x"}`: stranger,
		`"type": "Issue", "action": "update", ` + byAlice + `, "data": {` + anIssue + `, ` + external + `}, "updatedFrom": {"description": "x"}`: alice,
		`"type": "Issue", "action": "update", ` + bySlack + `, "data": {` + anIssue + `}, "updatedFrom": {"stateId": "s1"}`:                      {ID: "slack", Login: "slack", Bot: true},
		`"type": "Issue", "action": "update", "actor": null, "data": {` + anIssue + `}, "updatedFrom": {"stateId": "s1"}`:                        {},

		comment + `"externalUser": {"id": "e", "name": "alice"}}, ` + bySlack:             stranger,
		comment + `"user": {"id": "a", "name": "app", "email": "a@oauthapp.linear.app"}}`: {ID: "a", Login: "app", Bot: true},
		comment + `"user": {"id": "l", "name": "own", "email": "l@linear.linear.app"}}`:   {ID: "l", Login: "own", Bot: true},
		comment + `"body": "x"}, "actor": {"type": "OauthClient", "name": "CI"}`:          {ID: "CI", Login: "CI", Bot: true},
	} {
		if r := parse(t, fields).Reports[0]; r.Partial {
			require.Equal(t, want, r.Comments[0].By, fields)
		} else {
			require.Equal(t, want, r.Actions[0].By, fields)
		}
	}
}

func TestParseKeepsTheCardOfAnArchivedIssue(t *testing.T) {
	for fields, deleted := range map[string]bool{`"archivedAt": "2026-01-02T03:04:05Z"`: false, `"archivedAt": "2026-01-02T03:04:05Z", "trashed": true`: true, `"archivedAt": null`: true} {
		r := parse(t, `"type": "Issue", "action": "remove", "data": {`+anIssue+`, `+fields+`}`).Reports[0]
		require.Equal(t, deleted, len(r.Actions) == 1 && r.Actions[0].Kind == provider.Deleted, fields)
	}
}

func TestParseLinksAPullRequestWithoutAToken(t *testing.T) {
	const attachment = `"type": "Attachment", "action": "update", "data": {"issueId": "i1", "creatorId": "u", "url": "` + pullURL + `", "metadata": `
	pr := parse(t, attachment+`{"status": "inReview", "linkKind": "closes", "mergedAt": null}}`).Reports[0].Pull
	require.Equal(t, &tracker.PullRequest{URL: pullURL, State: tracker.PullOpen, Closes: []string{provider.CardID(newHook(site), "i1")}, ClosesUnknown: true}, pr)
	require.NotEmpty(t, parse(t, attachment+`{"status": 3}}`).Ignored)
}

func TestParseChecksTheTimestampAndTheBody(t *testing.T) {
	const fields = `"type": "Issue", "action": "create", "data": {` + anIssue + `}`
	const lastRetry = time.Minute + time.Hour + 6*time.Hour
	for age, accepted := range map[time.Duration]bool{65 * time.Second: true, -65 * time.Second: true, lastRetry: true, 9 * time.Hour: false, -9 * time.Hour: false} {
		d, err := Provider{}.Parse(newHook(site), nil, bodyAt(sentAt.Add(-age), fields), sentAt)
		if require.Equal(t, accepted, err == nil, age); accepted {
			require.Equal(t, parse(t, fields).Content, d.Content, "a retry has the same content")
		}
	}
	for _, body := range [][]byte{nil, []byte(`null`), []byte(`{` + fields + `}`), bodyAt(sentAt, `"type": "Issue", "data": {"id": "i1"}`), bodyAt(sentAt, `"type": "Comment"`)} {
		_, err := Provider{}.Parse(newHook(site), nil, body, sentAt)
		require.Error(t, err, string(body))
	}
	require.NotEmpty(t, parse(t, `"type": "Cycle", "action": "create"`).Ignored)
}

func TestCheck(t *testing.T) {
	spec := trigger.HookSpec{Provider: "linear", Server: site, Repositories: []string{" eng", site + "/acme/team/OPS/active", site + "/acme/issue/ENG-12/title"}}
	require.Empty(t, Provider{}.Check(&spec))
	require.Equal(t, []string{"ENG", "OPS"}, spec.Repositories)
	for _, text := range []string{"", "octo/hello", site + "/acme", "https://example.com/acme/team/ENG"} {
		spec.Repositories = []string{text}
		require.Equal(t, "repositories[0]", Provider{}.Check(&spec)[0].Field, text)
	}
}

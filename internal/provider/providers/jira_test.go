package providers_test

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/providertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// jiraSite is a stand-in for Jira's webhooks, in the shape of captured ones.
type jiraSite struct {
	t *testing.T
	// dataCenter selects that product's shape: users have a key and a name instead of an account, and the
	// event comment_created lacks its issue.
	dataCenter bool
	webhooks   []providertest.Webhook
	seq        int
	clock      time.Time
}

type jiraIssue struct {
	*jiraSite
	id, title, status, created, updated string
	labels                              []string
	assignee, issueType, priority       jiraObject
	due                                 *string
}

type jiraObject = map[string]any

const jiraServer = "https://acme.atlassian.net"

func newJiraSite(t *testing.T) *jiraSite {
	t.Helper()
	return &jiraSite{t: t, clock: time.Now().Add(time.Minute)}
}

func (s *jiraSite) user(name string) jiraObject {
	user := jiraObject{"displayName": "Ms " + name, "active": true, "timeZone": "Etc/UTC"}
	if s.dataCenter {
		maps.Copy(user, jiraObject{"key": "JIRAUSER-" + name, "name": name})
	} else {
		maps.Copy(user, jiraObject{"accountId": "5b:" + name, "accountType": "atlassian"})
	}
	return user
}

func (s *jiraSite) flush() []providertest.Webhook {
	defer func() { s.webhooks = nil }()
	return s.webhooks
}

func (s *jiraSite) open(title, status string) *jiraIssue {
	i := &jiraIssue{jiraSite: s, title: title, status: status, labels: []string{}}
	i.id, i.created = s.tick()
	i.change("jira:issue_created", jiraObject{"field": "Status", "fieldId": "status", "to": "id-" + status, "toString": status})
	return i
}

func (s *jiraSite) tick() (id, now string) {
	s.seq++
	s.clock = s.clock.Add(time.Millisecond)
	return strconv.Itoa(s.seq), s.clock.In(time.FixedZone("", 3600)).Format("2006-01-02T15:04:05.000-0700")
}

// issue returns the issue with the fields that a comment's webhook has, or with all.
func (i *jiraIssue) issue(all bool) jiraObject {
	category := cmp.Or(map[string]string{"Done": "done", "Rejected": "done", "In Progress": "indeterminate"}[i.status], "new")
	fields := jiraObject{
		"summary": i.title, "assignee": i.assignee, "issuetype": i.issueType, "priority": i.priority, "project": jiraObject{"id": "1", "key": "ENG"},
		"status": jiraObject{"id": "id-" + i.status, "name": i.status, "statusCategory": jiraObject{"key": category}},
	}
	if all {
		maps.Copy(fields, jiraObject{
			"description": "Text", "duedate": i.due, "labels": i.labels, "creator": i.user("alice"), "reporter": i.user("alice"), "created": i.created, "updated": i.updated,
		})
	}
	return jiraObject{"id": i.id, "key": "ENG-" + i.id, "fields": fields}
}

func (i *jiraIssue) send(event string, payload jiraObject) {
	id, _ := i.tick()
	maps.Copy(payload, jiraObject{"webhookEvent": event, "timestamp": i.clock.UnixMilli()})
	body, err := json.Marshal(payload)
	require.NoError(i.t, err)
	mac := hmac.New(sha256.New, []byte(providertest.Secret))
	mac.Write(body)
	header := http.Header{"Content-Type": {"application/json"}, "X-Atlassian-Webhook-Identifier": {id}, "X-Hub-Signature": {"sha256=" + hex.EncodeToString(mac.Sum(nil))}}
	i.webhooks = append(i.webhooks, providertest.Webhook{Header: header, Body: body})
}

func (i *jiraIssue) change(event string, values jiraObject) {
	item := jiraObject{"fieldtype": "jira", "fieldId": values["field"], "from": nil, "fromString": nil, "to": nil, "toString": nil}
	maps.Copy(item, values)
	if i.dataCenter {
		delete(item, "fieldId")
	}
	_, i.updated = i.tick()
	i.send(event, jiraObject{"user": i.user("alice"), "issue": i.issue(true), "changelog": jiraObject{"items": []jiraObject{item}}})
}

func (i *jiraIssue) Label(name string) {
	was := strings.Join(i.labels, " ")
	i.labels = append(i.labels, name)
	i.change("jira:issue_updated", jiraObject{"field": "labels", "fromString": was, "toString": strings.Join(i.labels, " ")})
}

func (i *jiraIssue) Assign(name string) {
	i.assignee = i.user(name)
	to := cmp.Or(i.assignee["accountId"], i.assignee["key"])
	i.change("jira:issue_updated", jiraObject{"field": "assignee", "to": to, "toString": i.assignee["displayName"]})
}

func (i *jiraIssue) SetDue(date string) {
	was := i.due
	i.due = nil
	if date != "" {
		i.due = &date
	}
	i.change("jira:issue_updated", jiraObject{"field": "duedate", "from": was, "to": i.due})
}

func (i *jiraIssue) Move(status string) {
	was := i.status
	i.status = status
	i.change("jira:issue_updated", jiraObject{"field": "status", "from": "id-" + was, "fromString": was, "to": "id-" + status, "toString": status})
}

func (i *jiraIssue) Comment(text string) {
	id, now := i.tick()
	comment := jiraObject{"id": id, "body": text, "author": i.user("alice"), "updateAuthor": i.user("alice"), "created": now, "updated": now}
	if !i.dataCenter {
		i.send("comment_created", jiraObject{"comment": comment, "issue": i.issue(false)})
		return
	}
	i.send("comment_created", jiraObject{"comment": comment})
	i.send("jira:issue_updated", jiraObject{"issue_event_type_name": "issue_commented", "user": i.user("alice"), "issue": i.issue(true), "comment": comment})
}

func (i *jiraIssue) State() providertest.State { panic("Jira has no token") }

func TestJiraConforms(t *testing.T) {
	t.Parallel()
	jiraConforms(t, false)
}

func TestJiraDataCenterConforms(t *testing.T) {
	t.Parallel()
	jiraConforms(t, true)
}

func jiraConforms(t *testing.T, dataCenter bool) {
	t.Helper()
	providertest.Run(t, func(t *testing.T) providertest.Subject {
		s := newJiraSite(t)
		s.dataCenter = dataCenter
		return providertest.Subject{
			Spec:             trigger.HookSpec{Provider: "jira", Server: jiraServer, Repositories: []string{"ENG"}},
			CommentsNeedCard: !dataCenter,
			Open:             func(title string) providertest.Issue { return s.open(title, providertest.Backlog) },
			Webhooks:         s.flush,
		}
	})
}

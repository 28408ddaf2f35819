package outsiders

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pulls is an issue that pull requests can close.
type pulls interface {
	// OpenPull opens the maintainer's pull request for the issue.
	OpenPull()
	Merge()
}

// forge is an issue whose pull request has comments.
type forge interface {
	CommentOnPull(by, text string)
	// OpenOtherPull opens a further pull request for the issue, with the repository's next number.
	OpenOtherPull(by string, number int)
}

type gitHubIssue struct {
	*world
	gh          *githubtest.GitHub
	repo        *githubtest.Repo
	issue, pull *githubtest.Issue
	now         atomic.Pointer[time.Time]
}

func newGitHub(w *world) issue {
	i := &gitHubIssue{world: w, gh: githubtest.New(w.t)}
	i.now.Store(new(w.clock))
	i.gh.Clock(func() time.Time { return *i.now.Load() })
	i.repo = i.gh.Repo("octo/hello")
	i.repo.Grant(eve, "none")
	i.gh.Hook("octo", w.connect(trigger.HookSpec{Provider: "github", Server: i.gh.URL, Repositories: []string{"octo/hello"}}), hookSecret)
	return i
}

func (i *gitHubIssue) do(change func()) {
	i.now.Store(new(i.tick()))
	if i.delayed == nil {
		change()
		i.gh.Wait()
		i.settle()
		return
	}
	i.gh.Hold()
	change()
	for _, d := range i.gh.Held() {
		i.delayed = append(i.delayed, func() {
			require.Less(i.t, d.Send(), 300)
			i.settle()
		})
	}
	i.gh.Release()
}

func (i *gitHubIssue) Open(by, _ string, labels ...string) {
	i.do(func() { i.issue = i.repo.Open(by, githubtest.IssueSpec{Title: "Title", Body: "Body", Labels: labels}) })
}

func (i *gitHubIssue) Edit(by, title, body string) { i.do(func() { i.issue.Edit(by, title, body) }) }
func (i *gitHubIssue) Label(by, name string)       { i.do(func() { i.issue.Label(by, name) }) }
func (i *gitHubIssue) Comment(by, text string)     { i.do(func() { i.issue.Comment(by, text) }) }
func (i *gitHubIssue) Merge()                      { i.do(func() { i.pull.Merge(mona) }) }

func (i *gitHubIssue) CommentOnPull(by, text string) { i.do(func() { i.pull.Comment(by, text) }) }

func (i *gitHubIssue) Move(by, status string) {
	require.Contains(i.t, []string{"todo", "done"}, status, "without a project, an issue is only open or closed")
	change := map[string]func(string){"todo": i.issue.Reopen, "done": i.issue.Close}[status]
	i.do(func() { change(by) })
}

func (i *gitHubIssue) OpenPull() {
	i.do(func() { i.pull = i.repo.OpenPull(mona, githubtest.IssueSpec{Title: "A fix", Body: "Fixes #1"}) })
}

type object = map[string]any

// state is what a hand-made webhook says of the issue.
type state struct {
	author, title, body, status string
	labels                      []string
	created                     time.Time
}

// sender sends hand-made webhooks, because the trackers' stand-ins know few of an outsider's actions.
type sender struct {
	*world
	state
	address string
	// report sends the webhook of a change. was is zero for a new issue.
	report func(by string, was state)
}

func (s *sender) change(by string, change func()) {
	was := s.state
	s.tick()
	change()
	s.report(by, was)
}

func (s *sender) Open(by, status string, labels ...string) {
	s.change(by, func() { s.state = state{by, "Title", "Body", status, labels, s.clock} })
}

func (s *sender) Edit(by, title, body string) {
	s.change(by, func() {
		s.title = title
		s.body = body
	})
}

func (s *sender) Label(by, name string) {
	s.change(by, func() { s.labels = append(slices.Clone(s.labels), name) })
}

func (s *sender) Move(by, status string) { s.change(by, func() { s.status = status }) }

// deliver posts a webhook with the headers of all three trackers.
func (s *sender) deliver(event string, payload object) {
	body, err := json.Marshal(payload)
	require.NoError(s.t, err)
	mac := hmac.New(sha256.New, []byte(hookSecret))
	mac.Write(body)
	signature, id := hex.EncodeToString(mac.Sum(nil)), uuid.NewString()
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.address, bytes.NewReader(body))
	require.NoError(s.t, err)
	request.Header = http.Header{
		"Content-Type": {"application/json"}, "X-Gitea-Event": {event},
		"X-Gitea-Signature": {signature}, "Linear-Signature": {signature}, "X-Hub-Signature": {"sha256=" + signature},
		"X-Gitea-Delivery": {id}, "Linear-Delivery": {id}, "X-Atlassian-Webhook-Identifier": {id},
	}
	send := func() {
		got := s.Do(s.t, request)
		require.Less(s.t, got.Status, 300, got.Body)
		s.settle()
	}
	if s.delayed != nil {
		s.delayed = append(s.delayed, send)
		return
	}
	send()
}

type giteaIssue struct {
	sender
	assets []object
}

const giteaRepository = "https://git.example.com/mona/hello"

func newGitea(w *world) issue {
	spec := trigger.HookSpec{Provider: "gitea", Server: "https://git.example.com", Repositories: []string{"mona/hello"}, StatusLabels: "status"}
	i := &giteaIssue{sender: sender{world: w, address: w.connect(spec)}}
	i.report = func(by string, was state) {
		payload := object{"action": "label_updated", "issue": i.issue()}
		switch {
		case was.author == "":
			payload["action"] = "opened"
		case was.title != i.title:
			payload["action"] = "edited"
			payload["changes"] = object{"title": object{"from": was.title}}
		case was.body != i.body:
			payload["action"] = "edited"
			payload["changes"] = object{"body": object{"from": was.body}}
		case was.status != i.status && i.status == "done":
			payload["action"] = "closed"
		case was.status != i.status && was.status == "done":
			payload["action"] = "reopened"
		}
		i.send("issues", by, payload)
	}
	return i
}

func giteaUser(login string) object { return object{"id": len(login), "login": login} }

func (i *giteaIssue) issue() object {
	labels := []object{}
	for n, name := range i.labels {
		labels = append(labels, object{"id": n + 1, "name": name})
	}
	state := "open"
	if i.status == "done" {
		state = "closed"
	} else if i.status != "todo" {
		labels = append(labels, object{"id": 100 + len(i.status), "name": "status/" + i.status, "exclusive": true})
	}
	return object{
		"id": 1, "number": 1, "title": i.title, "body": i.body, "state": state, "user": giteaUser(i.author), "labels": labels,
		"created_at": i.created, "updated_at": i.clock, "assets": i.assets,
	}
}

func (i *giteaIssue) pull(merged bool) object {
	return object{"id": 2, "number": 2, "title": "A fix", "body": "Fixes #1", "user": giteaUser(mona), "merged": merged, "updated_at": i.tick()}
}

func (i *giteaIssue) send(event, by string, payload object) {
	payload["sender"] = giteaUser(by)
	payload["repository"] = object{"full_name": "mona/hello", "html_url": giteaRepository, "permissions": object{"push": by != eve}}
	i.deliver(event, payload)
}

func (i *giteaIssue) comment(issue object, path, by, text string) {
	comment := object{"id": i.clock.Unix(), "user": giteaUser(by), "body": text, "html_url": giteaRepository + path, "created_at": i.clock, "updated_at": i.clock}
	i.send("issue_comment", by, object{"action": "created", "issue": issue, "comment": comment})
}

func (i *giteaIssue) Comment(by, text string) {
	i.tick()
	i.comment(i.issue(), "/issues/1#issuecomment-1", by, text)
}

func (i *giteaIssue) CommentOnPull(by, text string) {
	pull := i.pull(false)
	pull["pull_request"] = object{}
	i.comment(pull, "/pulls/2#issuecomment-2", by, text)
}

func (i *giteaIssue) OpenPull() {
	i.send("pull_request", mona, object{"action": "opened", "pull_request": i.pull(false)})
}

func (i *giteaIssue) Merge() {
	i.send("pull_request", mona, object{"action": "closed", "pull_request": i.pull(true)})
}

type linearIssue struct{ sender }

const linearPage = "https://linear.app/acme/issue/ENG-1"

func newLinear(w *world) issue {
	i := &linearIssue{sender{world: w, address: w.connect(trigger.HookSpec{Provider: "linear", Server: "https://linear.app", Repositories: []string{"ENG"}})}}
	i.report = func(by string, was state) {
		labels := []object{}
		for _, name := range i.labels {
			labels = append(labels, object{"id": name, "name": name})
		}
		data := object{
			"id": "1", "identifier": "ENG-1", "number": 1, "url": linearPage, "title": i.title, "description": i.body,
			"labelIds": append([]string{}, i.labels...), "labels": labels, "stateId": i.status, "createdAt": i.created, "updatedAt": i.clock,
			"state": object{"id": i.status, "name": i.status, "type": cmp.Or(map[string]string{"done": "completed", "canceled": "canceled"}[i.status], "started")},
		}
		data[map[string]string{mona: "creatorId", eve: "externalUserCreatorId"}[i.author]] = i.author
		payload := object{"type": "Issue", "action": "update", "data": data}
		switch {
		case was.author == "":
			payload["action"] = "create"
		case was.title != i.title:
			payload["updatedFrom"] = object{"title": was.title}
		case was.body != i.body:
			payload["updatedFrom"] = object{"description": was.body}
		case was.status != i.status:
			payload["updatedFrom"] = object{"stateId": was.status}
		default:
			payload["updatedFrom"] = object{"labelIds": was.labels}
		}
		i.send(by, payload)
	}
	return i
}

func (i *linearIssue) send(by string, payload object) {
	payload["actor"] = object{"id": by, "name": by, "type": map[string]string{mona: "user", planner: "user", eve: "externalUser"}[by]}
	payload["webhookTimestamp"] = time.Now().UnixMilli()
	payload["url"] = linearPage
	i.deliver("", payload)
}

func (i *linearIssue) Comment(by, text string) {
	data := object{"id": uuid.NewString(), "issueId": "1", "body": text, "createdAt": i.tick()}
	data[map[string]string{mona: "userId", eve: "externalUserId"}[by]] = by
	i.send(by, object{"type": "Comment", "action": "create", "data": data})
}

func (i *linearIssue) attach(status string) {
	i.send(mona, object{"type": "Attachment", "action": "update", "data": object{
		"issueId": "1", "creatorId": mona, "url": "https://github.com/octo/hello/pull/2", "updatedAt": i.tick(),
		"metadata": object{"status": status, "linkKind": "closes"},
	}})
}

func (i *linearIssue) OpenPull() { i.attach("open") }
func (i *linearIssue) Merge()    { i.attach("merged") }

type jiraIssue struct{ sender }

func jiraUser(name string) object {
	return object{"accountId": name, "displayName": name, "accountType": map[string]string{mona: "atlassian", planner: "app", eve: "customer"}[name]}
}

func newJira(w *world) issue {
	i := &jiraIssue{sender{world: w, address: w.connect(trigger.HookSpec{Provider: "jira", Server: "https://acme.atlassian.net", Repositories: []string{"ENG"}})}}
	i.report = func(by string, was state) {
		payload := object{"webhookEvent": "jira:issue_updated", "user": jiraUser(by), "issue": object{"id": "1", "key": "ENG-1", "fields": object{
			"summary": i.title, "description": i.body, "labels": i.labels, "status": object{"id": i.status, "name": i.status},
			"creator": jiraUser(i.author), "reporter": jiraUser(i.author), "created": i.created, "updated": i.clock,
		}}}
		item := object{"field": "labels", "fromString": strings.Join(was.labels, " "), "toString": strings.Join(i.labels, " ")}
		switch {
		case was.author == "":
			payload["webhookEvent"] = "jira:issue_created"
		case was.title != i.title:
			item = object{"field": "summary", "fromString": was.title, "toString": i.title}
		case was.body != i.body:
			item = object{"field": "description", "fromString": was.body, "toString": i.body}
		case was.status != i.status:
			item = object{"field": "status", "from": was.status, "fromString": was.status, "to": i.status, "toString": i.status}
		}
		payload["changelog"] = object{"items": []object{item}}
		i.deliver("", payload)
	}
	return i
}

func (i *jiraIssue) Comment(by, text string) {
	i.deliver("", object{
		"webhookEvent": "comment_created", "issue": object{"id": "1", "key": "ENG-1"},
		"comment": object{"id": uuid.NewString(), "body": text, "author": jiraUser(by), "created": i.tick()},
	})
}

package policies

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
)

type trackerKind string

const (
	local  trackerKind = "local"
	gitea  trackerKind = "Gitea"
	github trackerKind = "GitHub"
	linear trackerKind = "Linear"
)

type object = map[string]any

// site is where people work.
type site struct {
	// transport reaches the tracker. connection has the fields of its connection that differ between trackers.
	transport         http.RoundTripper
	connection, token string
	addWebhook        func(url string)
	open              func(by, title string) issue
	// lacks has the pieces that people can't do here.
	lacks []piece
	// swaps is set if one request replaces a label or an assignee.
	swaps bool
}

// issue is an issue, or a local card. A change returns once the courier has its webhooks.
type issue interface {
	// change makes a request. text is the new comment or title.
	change(by string, p piece, text string)
	// read returns all facts but pull.
	read() facts
	comments() []string
	number() int
	// isReady reports whether the issue is in the column ready. That is no fact, because GitHub can't show it.
	isReady() bool
}

func (p piece) isComment() bool { return p.verb == comments || p.verb == asks }

func (p piece) isAssignment() bool { return strings.HasPrefix(p.add+p.remove, "@") }

func (p piece) isLabeling() bool {
	return slices.Contains(labels, p.add) || slices.Contains(labels, p.remove)
}

// listOf returns a list with the name of a label or an assignee, unless that is empty.
func listOf(fact string) []string {
	if fact == "" {
		return []string{}
	}
	return []string{strings.TrimPrefix(fact, "@")}
}

type localCard struct {
	*stage
	id string
}

func localSite(s *stage) *site {
	return &site{swaps: true, lacks: piecesOf("+pull"), open: func(by, title string) issue {
		return &localCard{s, s.call(by, http.MethodPost, "cards", object{"board": "team", "column": "todo", "title": title})}
	}}
}

func (c *localCard) change(by string, p piece, text string) {
	path, lists := "cards/"+c.id, object{"add": listOf(p.add), "remove": listOf(p.remove)}
	switch {
	case p.isComment():
		c.call(by, http.MethodPost, path+"/comments", object{"body": text})
	case p.verb == retitles:
		c.call(by, http.MethodPatch, path, object{"title": text})
	case p.isAssignment():
		c.call(by, http.MethodPost, path+"/assignees", lists)
	case p.isLabeling():
		c.call(by, http.MethodPost, path+"/labels", lists)
	default:
		c.call(by, http.MethodPost, path+"/move", object{"column": p.column()})
	}
}

func (c *localCard) read() facts { return c.cardFacts(c.id) }

func (c *localCard) comments() []string { return c.cardComments(c.id) }

func (c *localCard) number() int { return int(c.storedCard(c.id).Number) }

func (c *localCard) isReady() bool { return c.storedCard(c.id).ColumnID == "ready" }

type giteaIssue struct {
	*giteatest.Issue
	t *testing.T
	// labelIDs saves a request between the pieces of an edit.
	labelIDs map[string]int64
}

func giteaSite(t *testing.T, server *giteatest.Server, transport http.RoundTripper) *site {
	t.Helper()
	repo, ids := server.Repo(t), map[string]int64{}
	for _, name := range slices.Concat(labels, []string{"status/Ready", "status/Review", "status/Canceled"}) {
		ids[name] = repo.Label(t, name)
	}
	return &site{
		transport:  transport,
		connection: fmt.Sprintf("provider: gitea, server: %q, repositories: [%s], status_labels: status", server.URL, repo.Name),
		token:      server.Token(t, giteatest.Robot, giteatest.Scopes...),
		addWebhook: func(url string) { repo.Hook(t, url, secret) },
		open:       func(by, title string) issue { return &giteaIssue{repo.Open(t, by, title), t, ids} },
		lacks:      piecesOf("+review"),
	}
}

func (i *giteaIssue) change(by string, p piece, text string) {
	switch {
	case p.isComment():
		i.Comment(i.t, by, text)
	case p.verb == retitles:
		i.Edit(i.t, by, object{"title": text})
	case p.isAssignment():
		kept := slices.DeleteFunc(i.State(i.t).Assignees, func(login string) bool { return "@"+login == p.remove })
		i.Edit(i.t, by, object{"assignees": append(listOf(p.add), kept...)})
	case p.add == pull:
		i.Repo.OpenPull(i.t, by, "A fix", fmt.Sprint("Fixes #", i.Number))
	case p.add == closed:
		i.Edit(i.t, by, object{"state": "closed"})
	case p.remove == closed:
		i.Edit(i.t, by, object{"state": "open"})
	case p.add != "":
		i.Do(i.t, by, http.MethodPost, "/labels", object{"labels": []int64{i.labelIDs[p.add]}}, nil)
	default:
		i.Do(i.t, by, http.MethodDelete, fmt.Sprint("/labels/", i.labelIDs[p.remove]), nil, nil)
	}
}

func (i *giteaIssue) read() facts {
	state := i.State(i.t)
	column := columnOf(state.Closed, slices.Contains(state.Labels, "status/Canceled"))
	plain := slices.DeleteFunc(state.Labels, func(name string) bool { return strings.HasPrefix(name, "status/") })
	return factsOf(column, plain, state.Assignees)
}

func (i *giteaIssue) comments() []string { return i.Comments(i.t) }

func (i *giteaIssue) number() int { return int(i.Number) }

func (i *giteaIssue) isReady() bool {
	state := i.State(i.t)
	return !state.Closed && slices.Contains(state.Labels, "status/Ready")
}

func columnOf(isClosed, notPlanned bool) string {
	switch {
	case !isClosed:
		return "todo"
	case notPlanned:
		return "dropped"
	}
	return "done"
}

type gitHubIssue struct {
	*githubtest.Issue
	gh *githubtest.GitHub
}

func gitHubSite(t *testing.T, c *courier) *site {
	t.Helper()
	gh := githubtest.InProcess(t, c)
	repo := gh.Repo("octo/hello")
	repo.Grant(mona, "write")
	repo.Grant(writer, "write")
	repo.Grant(outsider, "none")
	return &site{
		transport:  gh,
		connection: fmt.Sprintf("provider: github, server: %q, repositories: [octo/hello]", gh.URL),
		token:      githubtest.Token,
		addWebhook: func(url string) { gh.Hook("octo", url, secret) },
		open: func(by, title string) issue {
			defer gh.Wait()
			return &gitHubIssue{repo.Open(by, githubtest.IssueSpec{Title: title}), gh}
		},
		lacks: piecesOf("+review"),
	}
}

func (i *gitHubIssue) change(by string, p piece, text string) {
	defer i.gh.Wait()
	switch {
	case p.isComment():
		i.Comment(by, text)
	case p.verb == retitles:
		i.Edit(by, text, i.Body())
	case p.isAssignment() && p.add != "":
		i.Assign(by, p.add[1:])
	case p.isAssignment():
		i.Unassign(by, p.remove[1:])
	case p.add == pull:
		i.Repo.OpenPull(by, githubtest.IssueSpec{Title: "A fix", Body: fmt.Sprint("Fixes #", i.Number)})
	case p.add == closed:
		i.Close(by)
	case p.remove == closed:
		i.Reopen(by)
	case p.add != "":
		i.Label(by, p.add)
	default:
		i.Unlabel(by, p.remove)
	}
}

func (i *gitHubIssue) read() facts {
	return factsOf(columnOf(i.Closed(), i.StateReason() == "not_planned"), i.Labels(), i.Assignees())
}

func (i *gitHubIssue) comments() (texts []string) {
	for _, c := range i.Comments() {
		texts = append(texts, c.Text)
	}
	return texts
}

func (i *gitHubIssue) number() int { return i.Number }

func (i *gitHubIssue) isReady() bool { return false }

// linearServer passes the webhooks that the stand-in records to take.
type linearServer struct {
	*lineartest.Server
	take func(http.Header, []byte)
}

func (s *linearServer) flush() { s.Flush(secret, s.take) }

func (s *linearServer) RoundTrip(r *http.Request) (*http.Response, error) {
	defer s.flush()
	return s.Server.RoundTrip(r)
}

type linearIssue struct {
	*lineartest.Issue
	server *linearServer
	// ordinal counts the team's issues from 1.
	ordinal int
}

// linearSite has three members, because the stand-in has no external users.
func linearSite(t *testing.T, c *courier) *site {
	t.Helper()
	s := &linearServer{lineartest.InProcess(t), func(http.Header, []byte) {}}
	s.AddStatus("Canceled", "canceled")
	for _, name := range []string{mona, writer, outsider} {
		s.AddMember(name)
	}
	for _, name := range labels {
		s.AddLabel(name)
	}
	opened := 0
	return &site{
		transport:  s,
		connection: fmt.Sprintf("provider: linear, server: %q, repositories: [ENG]", s.URL),
		token:      lineartest.Token,
		addWebhook: func(string) { s.take = c.take },
		open: func(by, title string) issue {
			defer s.flush()
			opened++
			return &linearIssue{s.OpenAs(by, "ENG", title), s, opened}
		},
		lacks: piecesOf(retitles),
	}
}

var linearStatuses = map[string]string{"todo": "Backlog", "review": "Review", "done": "Done", "dropped": "Canceled"}

func (i *linearIssue) change(by string, p piece, text string) {
	defer i.server.flush()
	switch {
	case p.isComment():
		i.CommentAs(by, text)
	case p.isAssignment() && p.add != "":
		i.UpdateAs(by, object{"assigneeId": "user-" + p.add[1:]})
	case p.isAssignment():
		i.UpdateAs(by, object{"assigneeId": nil})
	case p.add == pull:
		i.AttachAs(by, "https://github.com/octo/"+i.ID+"/pull/1")
	case p.column() != "":
		i.UpdateAs(by, object{"stateId": "ENG/" + linearStatuses[p.column()]})
	case p.add != "":
		i.UpdateAs(by, object{"addedLabelIds": []any{"label-" + p.add}})
	default:
		i.UpdateAs(by, object{"removedLabelIds": []any{"label-" + p.remove}})
	}
}

func (i *linearIssue) read() facts {
	status, assignee, names, _ := i.Fields()
	for column, name := range linearStatuses {
		if name == status {
			return factsOf(column, names, listOf(assignee))
		}
	}
	return factsOf("ready", names, listOf(assignee))
}

func (i *linearIssue) number() int { return i.ordinal }

func (i *linearIssue) isReady() bool {
	status, _, _, _ := i.Fields()
	return status == "Ready"
}

func (i *linearIssue) comments() []string {
	_, _, _, texts := i.Fields()
	return texts
}

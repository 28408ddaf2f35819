package providertest

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// standIn is a tracker without a socket, for tests in virtual time. It has the labels "agent" and "seen".
type standIn struct {
	spec       trigger.HookSpec
	token      string
	transport  http.RoundTripper
	addWebhook func()
	open       func(title string) *standInIssue
	// openPull, if set, opens a pull request, which has only the functions for comments.
	openPull func(body string) *standInIssue
	// shiftClock sets how far the tracker's clock is ahead.
	shiftClock func(time.Duration)
	// propose is set for the pullForges.
	propose func(proposal) *proposedPull
}

// standInIssue is an issue that a trusted person changes. A change returns once the courier has its webhooks.
type standInIssue struct {
	// name is what problems call the issue.
	name           string
	label, unlabel func(name string)
	comment        func(text string)
	blockBy        func(blocker *standInIssue)
	finish         func()
	closed         func() bool
	labels         func() []string
	// editComment and deleteComment find a comment by its text.
	editComment   func(from, to string)
	deleteComment func(text string)
	// fail fails triggerd's requests for a part of the issue. Only one issue can fail at a time.
	fail func(issuePart)
}

type issuePart string

const (
	noPart       issuePart = ""
	historyPart  issuePart = "history"
	commentsPart issuePart = "comments"
	blockersPart issuePart = "blockers"
)

var standIns = map[string]func(*testing.T, *courier) standIn{"gitea": giteaStandIn, "github": gitHubStandIn, "linear": linearStandIn}

func clockAhead(ahead time.Duration) func() time.Time {
	return func() time.Time { return time.Now().Add(ahead) }
}

func emptyResponse(r *http.Request, status int) *http.Response {
	return &http.Response{StatusCode: status, Header: http.Header{}, Body: http.NoBody, Request: r}
}

func giteaStandIn(t *testing.T, c *courier) standIn {
	t.Helper()
	repo := giteatest.InProcessWith(t, c).Repo(t)
	repo.Label(t, "agent")
	repo.Label(t, "seen")
	paths := map[issuePart]string{noPart: "none", historyPart: "timeline", commentsPart: "timeline", blockersPart: "dependencies"}
	issues := make(map[string]*giteatest.Issue)
	var failing atomic.Pointer[string]
	return standIn{
		spec:  trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}},
		token: repo.Token(t, giteatest.Robot, giteatest.Scopes...),
		transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			if path := failing.Load(); path != nil && strings.HasSuffix(r.URL.Path, *path) {
				return emptyResponse(r, http.StatusInternalServerError), nil
			}
			return repo.RoundTrip(r)
		}),
		addWebhook: func() { repo.Hook(t, webhookURL, Secret) },
		shiftClock: func(ahead time.Duration) { repo.SetClock(clockAhead(ahead)) },
		propose:    giteaProposer(t, repo),
		openPull: func(body string) *standInIssue {
			i := repo.OpenPull(t, writer, "A fix", body)
			return &standInIssue{
				comment:       func(text string) { i.Comment(t, writer, text) },
				editComment:   func(from, to string) { i.EditComment(t, writer, from, to) },
				deleteComment: func(text string) { i.DeleteComment(t, writer, text) },
			}
		},
		open: func(title string) *standInIssue {
			i := repo.Open(t, writer, title)
			issues[i.Name()] = i
			return &standInIssue{
				name:    i.Name(),
				label:   func(name string) { i.Label(t, writer, name) },
				unlabel: func(name string) { i.Unlabel(t, writer, name) },
				comment: func(text string) { i.Comment(t, writer, text) },
				blockBy: func(blocker *standInIssue) { i.BlockBy(t, writer, issues[blocker.name]) },
				finish:  func() { i.Edit(t, writer, giteatest.Object{"state": "closed"}) },
				closed:  func() bool { return i.State(t).Closed },
				labels:  func() []string { return i.State(t).Labels },
				fail:    func(part issuePart) { failing.Store(new(fmt.Sprintf("/issues/%d/%s", i.Number, paths[part]))) },

				editComment:   func(from, to string) { i.EditComment(t, writer, from, to) },
				deleteComment: func(text string) { i.DeleteComment(t, writer, text) },
			}
		},
	}
}

func gitHubStandIn(t *testing.T, c *courier) standIn {
	t.Helper()
	gh := githubtest.InProcess(t, c)
	repo := gh.Repo("octo/hello")
	repo.Grant(writer, "write")
	issues := make(map[string]*githubtest.Issue)
	sent := func(change func()) {
		change()
		gh.Wait()
	}
	return standIn{
		spec:       trigger.HookSpec{Provider: "github", Server: gh.URL, Repositories: []string{repo.Name}},
		token:      githubtest.Token,
		transport:  gh,
		addWebhook: func() { gh.Hook("octo", webhookURL, Secret) },
		shiftClock: func(ahead time.Duration) { gh.Clock(clockAhead(ahead)) },
		propose:    gitHubProposer(gh, repo),
		openPull: func(body string) *standInIssue {
			i := repo.OpenPull(writer, githubtest.IssueSpec{Body: body})
			return &standInIssue{
				comment:       func(text string) { sent(func() { i.Comment(writer, text) }) },
				editComment:   func(from, to string) { sent(func() { i.EditComment(writer, i.CommentWith(from), to) }) },
				deleteComment: func(text string) { sent(func() { i.DeleteComment(writer, i.CommentWith(text)) }) },
			}
		},
		open: func(title string) *standInIssue {
			defer gh.Wait()
			i := repo.Open(writer, githubtest.IssueSpec{Title: title})
			name := fmt.Sprint(repo.Name, "#", i.Number)
			issues[name] = i
			return &standInIssue{
				name:    name,
				label:   func(name string) { sent(func() { i.Label(writer, name) }) },
				unlabel: func(name string) { sent(func() { i.Unlabel(writer, name) }) },
				comment: func(text string) { sent(func() { i.Comment(writer, text) }) },
				blockBy: func(blocker *standInIssue) { sent(func() { i.BlockBy(writer, issues[blocker.name]) }) },
				finish:  func() { sent(func() { i.Close(writer) }) },
				closed:  i.Closed,
				labels:  i.Labels,
				fail:    func(part issuePart) { failQueries(gh, i, part) },

				editComment:   func(from, to string) { sent(func() { i.EditComment(writer, i.CommentWith(from), to) }) },
				deleteComment: func(text string) { sent(func() { i.DeleteComment(writer, i.CommentWith(text)) }) },
			}
		},
	}
}

// failQueries fails the queries that name an issue and select a part.
func failQueries(gh *githubtest.GitHub, issue *githubtest.Issue, part issuePart) {
	selections := map[issuePart]string{historyPart: "timelineItems", commentsPart: "comments:true", blockersPart: "blockedBy"}
	gh.Intercept(func(r githubtest.Request) *githubtest.Answer {
		query := fmt.Sprint(r.Body)
		if part != noPart && strings.Contains(query, issue.NodeID) && strings.Contains(query, selections[part]) {
			return &githubtest.Answer{Status: http.StatusBadGateway}
		}
		return nil
	})
}

func linearStandIn(t *testing.T, c *courier) standIn {
	t.Helper()
	s := lineartest.InProcess(t)
	s.AddMember(writer)
	fields := map[issuePart]string{historyPart: "history", commentsPart: "comments", blockersPart: "inverseRelations"}
	issues := make(map[string]*lineartest.Issue)
	var hasWebhook atomic.Bool
	flush := func() {
		s.Flush(Secret, func(header http.Header, body []byte) {
			if hasWebhook.Load() {
				c.take(Webhook{header, body})
			}
		})
	}
	return standIn{
		spec:  trigger.HookSpec{Provider: "linear", Server: s.URL, Repositories: []string{"ENG"}},
		token: lineartest.Token,
		transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			defer flush()
			return s.RoundTrip(r)
		}),
		addWebhook: func() { hasWebhook.Store(true) },
		shiftClock: s.ShiftClock,
		open: func(title string) *standInIssue {
			defer flush()
			i := s.OpenAs(writer, "ENG", title)
			name := fmt.Sprint("ENG-", len(issues)+1)
			issues[name] = i
			update := func(input lineartest.Object) {
				i.UpdateAs(writer, input)
				flush()
			}
			return &standInIssue{
				name:    name,
				label:   func(name string) { update(lineartest.Object{"addedLabelIds": []any{"label-" + name}}) },
				unlabel: func(name string) { update(lineartest.Object{"removedLabelIds": []any{"label-" + name}}) },
				comment: func(text string) {
					i.CommentAs(writer, text)
					flush()
				},
				blockBy: func(blocker *standInIssue) { i.Relate("blocks", issues[blocker.name]) },
				finish:  func() { update(lineartest.Object{"stateId": "ENG/Done"}) },
				closed: func() bool {
					status, _, _, _ := i.Fields()
					return strings.HasSuffix(status, "Done")
				},
				labels: func() []string {
					_, _, labels, _ := i.Fields()
					return labels
				},
				fail: func(part issuePart) { i.Break(fields[part]) },
				editComment: func(from, to string) {
					i.EditComment(writer, from, to)
					flush()
				},
				deleteComment: func(text string) {
					i.DeleteComment(writer, text)
					flush()
				},
			}
		},
	}
}

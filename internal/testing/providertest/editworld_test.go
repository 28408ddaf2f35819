package providertest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/lineartest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// issueState is what a move can change on a tracker.
type issueState struct {
	closed bool
	// status has the status or its label, and the reason of a closing.
	status string
}

// editSite is a tracker with one way to show columns.
type editSite struct {
	standIn
	// add opens an issue or a pull request, and returns the function that reads it.
	add func(title string, pull bool) func() issueState
}

type newEditSite func(*testing.T, *courier) editSite

func giteaEditSite(statusLabels string) newEditSite {
	return func(t *testing.T, c *courier) editSite {
		t.Helper()
		var h housekeeping
		s := h.giteaStandIn(t, c)
		s.spec.StatusLabels = statusLabels
		h.gitea.Label(t, "status/Ready")
		return editSite{s, func(title string, pull bool) func() issueState {
			var issue *giteatest.Issue
			if pull {
				issue = h.gitea.OpenPull(t, writer, title, "")
			} else {
				issue = h.gitea.Open(t, writer, title)
			}
			return func() issueState {
				state := issue.State(t)
				return issueState{state.Closed, strings.Join(state.Labels, " ")}
			}
		}}
	}
}

// gitHubEditSite follows a project if there are statuses.
func gitHubEditSite(statuses ...string) newEditSite {
	return func(t *testing.T, c *courier) editSite {
		t.Helper()
		s := gitHubStandIn(t, c)
		s.spec.PullRequests = true
		gh := s.transport.(*githubtest.GitHub)
		repo := gh.Repo("octo/hello")
		var project *githubtest.Project
		if len(statuses) > 0 {
			project = gh.Project("octo", "Work", statuses...)
			s.spec.Project = project.URL
		}
		return editSite{s, func(title string, pull bool) func() issueState {
			open := repo.Open
			if pull {
				open = repo.OpenPull
			}
			issue := open(writer, githubtest.IssueSpec{Title: title})
			if project == nil {
				return func() issueState { return issueState{issue.Closed(), issue.StateReason()} }
			}
			project.Move(writer, issue, Backlog)
			return func() issueState { return issueState{issue.Closed(), issue.StateReason() + project.Status(issue)} }
		}}
	}
}

// linearEditSite has further statuses, with their types.
func linearEditSite(statuses map[string]string) newEditSite {
	return func(t *testing.T, c *courier) editSite {
		t.Helper()
		s := lineartest.InProcess(t)
		s.AddMember(writer)
		for name, kind := range statuses {
			s.AddStatus(name, kind)
		}
		transport := roundTripper(func(r *http.Request) (*http.Response, error) {
			defer s.Flush(Secret, func(header http.Header, body []byte) { c.take(Webhook{header, body}) })
			return s.RoundTrip(r)
		})
		spec := trigger.HookSpec{Provider: "linear", Server: s.URL, Repositories: []string{"ENG"}}
		site := editSite{standIn: standIn{spec: spec, token: lineartest.Token, transport: transport, addWebhook: func() {}}}
		site.add = func(title string, _ bool) func() issueState {
			issue := s.OpenAs(writer, "ENG", title)
			return func() issueState {
				status, _, _, _ := issue.Fields()
				return issueState{status == "Done" || statuses[status] == "canceled", status}
			}
		}
		return site
	}
}

// editWorld has the open columns backlog, ready and parked, and the terminal columns done, dropped and archive.
type editWorld struct {
	*housekeeping
	site editSite
}

// newEditWorld returns a world that has yet to begin.
func newEditWorld(t *testing.T, newSite newEditSite) *editWorld {
	t.Helper()
	w := &editWorld{housekeeping: &housekeeping{echoes: soon}}
	w.virtual = newVirtualWorld(t, func(t *testing.T, c *courier) standIn {
		t.Helper()
		w.site = newSite(t, c)
		return w.site.standIn
	}, byWebhooks)
	w.virtual.timing.GitHubEvery = time.Hour
	w.world = w.virtual.world
	w.Spec.Blockers = new(false)
	return w
}

func (w *editWorld) begin() {
	w.virtual.connect()
	w.prepare(virtualURL)
	w.call(http.MethodDelete, "subscriptions/moved", "")
	w.editBoard(func(board *tracker.Board) {
		board.Columns = tracker.ColumnsFor([]string{Backlog, Ready, Review, "Parked", "Done", "Dropped", "Archive"})
		for _, id := range []string{"done", "dropped", "archive"} {
			board.Column(id).Terminal = true
		}
	})
}

func (h *housekeeping) editBoard(edit func(*tracker.Board)) {
	board, err := h.Mem.Boards().Get(h.t.Context(), tenantID, boardID)
	require.NoError(h.t, err)
	edit(board)
	board.Revision++
	require.NoError(h.t, h.Mem.Boards().Save(h.t.Context(), board))
}

// settle returns once all rows have ended, and their webhooks have arrived.
func (h *housekeeping) settle() {
	none := func(state trigger.State) bool {
		rows, err := h.Mem.EffectList(h.t.Context(), trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: state}, Limit: 1})
		require.NoError(h.t, err)
		return len(rows) == 0
	}
	time.Sleep(5 * time.Second)
	h.until("the end of all rows", func() bool { return none(trigger.StatePending) && none(trigger.StateClaimed) })
	time.Sleep(5 * time.Second)
}

// noticeOf changes a card as a person, and returns what the CLI and the web UI then say.
func (h *housekeeping) noticeOf(title, operation, body string) string {
	h.t.Helper()
	request := h.Request(h.t, h.admin, http.MethodPost, "/v1/tenants/"+tenantID+"/cards/"+h.card(title).ID+"/"+operation, "", body)
	request.Header.Set(client.BoardOnlyHeader, client.ReportBoardOnly)
	got := h.Do(h.t, request)
	require.Equal(h.t, http.StatusOK, got.Status, got.Body)
	return strings.Join(got.Header.Values(client.BoardOnlyHeader), "; ")
}

package gitea_test

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/gitea"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// beforeStatuses is a transport that calls do before its first request for statuses.
type beforeStatuses struct{ do func() }

func (b *beforeStatuses) RoundTrip(r *http.Request) (*http.Response, error) {
	if do := b.do; do != nil && strings.Contains(r.URL.Path, "/status") {
		b.do = nil
		do()
	}
	return http.DefaultTransport.RoundTrip(r)
}

// A poll overtakes a look-up, which then sees a later state than the poll has stored.
func TestAnOvertakenReadingLosesNoFailedCheck(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), inMemory(t))
	pull := f.OpenPull(t, writer, "Fixes #1", "")
	require.Empty(t, f.poll(t))
	pull.Status(t, "test", "pending")
	params := f.handler.Params
	params.Transport = &beforeStatuses{do: func() {
		f.store.ahead += time.Second
		require.Empty(t, f.poll(t))
		pull.Status(t, "test", "failure")
	}}
	issue := &tracker.External{Repo: f.Name, Number: pull.Number, URL: f.pulls(t)[0].URL, PullRequest: true}
	require.NoError(t, inbound.New(params).CatchUp(t.Context(), f.hook, issue))
	require.Equal(t, []string{"checks_failed by links"}, f.fired(t))
}

// rewrite replaces what an expression matches in the responses for a path.
func (f *following) rewrite(path, expression, replacement string) {
	f.respond(map[string]http.HandlerFunc{path: func(w http.ResponseWriter, r *http.Request) {
		original := httptest.NewRecorder()
		f.Serve(original, r)
		maps.Copy(w.Header(), original.Header())
		w.Header().Del("Content-Length")
		_, _ = io.WriteString(w, regexp.MustCompile(expression).ReplaceAllString(original.Body.String(), replacement))
	}})
}

// If Gitea is killed during a push, its database lacks the branch that git has.
func TestAPullRequestNamesABranchThatGiteaHasNotRecorded(t *testing.T) {
	t.Parallel()
	f := follow(t, giteatest.StandIn(t, time.Now), inMemory(t))
	branch, _ := f.OpenPull(t, writer, "Fixes #1", "").Head(t)
	f.rewrite("/pulls/2", `"ref":("`+regexp.QuoteMeta(branch)+`")`, `"ref":"refs/pull/2/head","label":$1`)
	f.poll(t)
	require.Equal(t, branch, f.pulls(t)[0].Feedback.Branch)
}

// Gitea reads the issues of a list before their labels. So a label that is set in between comes with the time of
// the change before it.
func TestALabelSetWhileAListIsReadFiresOnce(t *testing.T) {
	t.Parallel()
	for label, want := range map[string]tracker.Kind{"status/Ready": tracker.KindMoved, "bug": tracker.KindLabeled} {
		t.Run(string(want), func(t *testing.T) {
			t.Parallel()
			var ahead atomic.Int64
			server := giteatest.StandIn(t, func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) })
			f := follow(t, server, inMemory(t))
			before := fmt.Sprintf(`"updated_at":%q`, time.Now().UTC().Format(time.RFC3339))
			from := f.read

			f.store.ahead = 2 * time.Minute
			ahead.Store(int64(f.store.ahead))
			f.issue.Label(t, mona, label)
			f.rewrite("/issues", `"updated_at":"[^"]*"`, before)
			f.poll(t)
			f.respond(nil)
			f.poll(t)

			events, err := f.store.EventList(t.Context(), "acme", from, f.read)
			require.NoError(t, err)
			var got []string
			for i := range events {
				got = append(got, fmt.Sprint(events[i].Kind, " by ", events[i].Actor.ID))
			}
			require.Equal(t, []string{fmt.Sprint(want, " by ", mona)}, got)
		})
	}
}

// beforeTimelines is a transport that calls the next of its steps each time before a timeline is read.
type beforeTimelines struct{ steps []func() }

func (b *beforeTimelines) RoundTrip(r *http.Request) (*http.Response, error) {
	begins := strings.HasSuffix(r.URL.Path, "/timeline") && !r.URL.Query().Has("page")
	if begins && len(b.steps) > 0 {
		b.steps[0]()
		b.steps = b.steps[1:]
	}
	return http.DefaultTransport.RoundTrip(r)
}

// People label and comment while the issue is being read, and again while it is read for the second time.
func TestT12_AReportHasTheChangesBeforeItsComments(t *testing.T) {
	t.Parallel()
	for name, apart := range map[string]time.Duration{"in one second": 0, "in later seconds": time.Second} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			began := time.Now()
			var ahead atomic.Int64
			f := newFixture(t, giteatest.StandIn(t, func() time.Time { return began.Add(time.Duration(ahead.Load())) }))
			issue := f.Open(t, writer, "A crash")
			transport := &beforeTimelines{}
			for _, label := range []string{"confirmed", "waiting"} {
				f.Label(t, label)
				transport.steps = append(transport.steps, func() {
					ahead.Add(int64(apart))
					issue.Label(t, mona, label)
					issue.Comment(t, writer, "After "+label)
				})
			}

			client := gitea.Gitea.Client(provider.Conn{Hook: f.hook, Token: f.token, Transport: transport})
			report, err := client.Read(t.Context(), f.external(issue), time.Time{})
			require.NoError(t, err)
			require.Len(t, report.Issue.Labels, 2)
			require.Len(t, report.Comments, 2)
		})
	}
}

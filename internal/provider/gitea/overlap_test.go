package gitea_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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

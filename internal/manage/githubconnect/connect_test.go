package githubconnect_test

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// plain is a Sealer that encrypts nothing.
type plain struct{}

func (plain) Seal(_ string, secret []byte) (trigger.Sealed, error) {
	return trigger.Sealed(secret), nil
}
func (plain) Open(_ string, sealed trigger.Sealed) ([]byte, error) { return []byte(sealed), nil }

// gitHub counts requests, and answers them without a network, in the time of a test.
type gitHub struct{ requests atomic.Int64 }

func (g *gitHub) RoundTrip(r *http.Request) (*http.Response, error) {
	g.requests.Add(1)
	text := "{}"
	if strings.HasSuffix(r.URL.Path, "/hooks") || strings.Contains(r.URL.Path, "/issues") {
		text = "[]"
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(text)), Request: r}, nil
}

// Whoever may look at a hook can't use up the requests of its token: not on several replicas, and not with
// several hooks.
func TestLooksLeaveMostRequests(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		gh, store := &gitHub{}, boardmem.New()
		c := &githubconnect.Connector{Store: store, Sealer: plain{}, Access: access.New(store, plain{}, gh, zerolog.Nop()), Transport: gh}
		hook := &trigger.Hook{TenantID: "acme", ID: "github~1", Revision: 1, Token: "token", HookSpec: trigger.HookSpec{Repositories: []string{"octo/hello", "octo/more"}}}
		for began := time.Now(); time.Since(began) < time.Hour; time.Sleep(time.Second) {
			_, err := c.Checker().Check(t.Context(), hook)
			require.NoError(t, err)
		}
		require.InDelta(t, 360, gh.requests.Load(), 50, "of 5,000")
	})
}

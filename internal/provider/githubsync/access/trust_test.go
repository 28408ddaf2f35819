package access_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// skewed is a store whose clock is ahead.
type skewed struct {
	trigger.Store
	ahead time.Duration
}

func (s *skewed) Now() time.Time { return s.Store.Now().Add(s.ahead) }

func TestW15_RevokedAccessIsNoticedAfterAMinute(t *testing.T) {
	t.Parallel()
	gh := githubtest.New(t)
	repo := gh.Repo("octo/hello")
	repo.Grant("eve", "write")
	store := &skewed{Store: boardmem.New()}
	h := hook(githubtest.Token)
	h.Server = gh.URL
	require.NoError(t, store.Hooks().Save(t.Context(), h))
	a := replica(t, store)
	trust := func() tracker.Trust {
		got, err := a.Trust(t.Context(), h.TenantID, tracker.Account{Login: "eve", HookID: h.ID, Repo: "octo/hello"})
		require.NoError(t, err)
		return got
	}
	require.Equal(t, tracker.Trusted, trust())
	repo.Grant("eve", "none")
	require.Equal(t, tracker.Trusted, trust(), "the response is cached")
	store.ahead = time.Minute
	require.Equal(t, tracker.Outsider, trust())
}

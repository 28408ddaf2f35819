package access_test

import (
	"net/http"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

func TestAnEndlessBacklogSlowsNoPoll(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		reset, left := time.Now().Add(time.Hour), 500
		g := &gitHub{answer: func(*http.Request) (int, map[string]string) {
			left--
			return http.StatusOK, map[string]string{"X-RateLimit-Limit": "500", "X-RateLimit-Remaining": strconv.Itoa(left), "X-RateLimit-Reset": strconv.FormatInt(reset.Unix(), 10)}
		}}
		a := access.New(boardmem.New(), plain{}, g, zerolog.Nop())
		client, err := a.Background(t.Context(), hook("token"), "")
		require.NoError(t, err)
		read := func() {
			_, err := client.Repository(t.Context(), "octo/hello")
			require.NoError(t, err)
			require.Zero(t, a.Backoff(hook("token")))
		}
		for ; time.Now().Before(reset); time.Sleep(15 * time.Second) { // the polls take about half of the limit
			read()
			for a.BacklogWait(hook("token")) == 0 {
				read()
			}
		}
		require.InDelta(t, 125, left, 3, "the backlog has used the rest, down to a quarter")
	})
}

//go:build soak

package customevents

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// With a token, each of Gitea's webhooks is applied by a look-up.
func TestSoakGiteaMilestone(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	for name, hasToken := range map[string]bool{"without a token": false, "with a token": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			repo := gitea.Repo(t)
			r, bodies := startWithBot(t, testdb.Store(t), giteaHook(gitea.URL, repo.Name)+releaseTrigger)
			if hasToken {
				token := gitea.Token(t, giteatest.Owner, giteatest.Scopes...)
				r.call(http.StatusOK, "POST "+home+"/connect", fmt.Sprintf(`{"provider":"gitea","board":"work","token":%q}`, token))
				r.awaitImport("gitea")
			}
			type webhook struct{ event, body string }
			sent := make(chan webhook, 100)
			receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
				body, _ := io.ReadAll(req.Body)
				sent <- webhook{req.Header.Get("X-Gitea-Event"), string(body)}
			}))
			t.Cleanup(receiver.Close)
			repo.Hook(t, receiver.URL, secret)
			open := func(milestone string) string {
				issue := giteatest.Object{"title": "For <" + milestone + "> & é"}
				if milestone != "" {
					var created struct{ ID int64 }
					repo.Do(t, giteatest.Owner, http.MethodPost, repo.Path("milestones"), giteatest.Object{"title": milestone}, &created)
					issue["milestone"] = created.ID
				}
				repo.Do(t, giteatest.Owner, http.MethodPost, repo.Path("issues"), issue, nil)
				for {
					if w := receive(t, sent); strings.Contains(w.body, `"action": "opened"`) {
						r.signed("gitea", w.body, "X-Gitea-Event", w.event)
						r.idle()
						return w.body
					}
				}
			}
			open("")
			open("v1.0")
			payload := open("v2.0")
			require.Equal(t, payload, string(decode[trigger.LaunchBody](r, receive(t, bodies)).Event.Data))
			require.Len(t, r.cards(), 3)
			require.Empty(t, bodies)
			require.Empty(t, list[struct{}](r, "/effects?state=failed"))
		})
	}
}

// awaitImport waits until a connection has read its tracker once.
func (r *replica) awaitImport(name string) {
	r.Helper()
	hook, err := r.store.Hooks().Get(r.Context(), tenant, name)
	require.NoError(r, err)
	require.Eventually(r, func() bool {
		state, err := trigger.HookStateOf(r.Context(), r.store, tenant, trigger.HookFollowID(hook.ID))
		return err == nil && state.Follow != nil && !state.Follow.AskedAt.IsZero()
	}, servertest.Wait, servertest.Tick)
}

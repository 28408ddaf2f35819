//go:build soak

package providertest

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSoakGiteaBehindAProxyWithAnotherClock(t *testing.T) {
	server, shiftDate := giteatest.StartGiteaBehindProxy(t)
	for _, ahead := range []time.Duration{20 * time.Second, time.Hour, -time.Hour} {
		t.Run(ahead.String(), func(t *testing.T) {
			shiftDate(ahead)
			repo := server.Repo(t)
			repo.Label(t, "agent")
			spec := trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}}
			w := giteaWorld{world: newWorld(t, Subject{Spec: spec, Token: repo.Token(t, giteatest.Robot, giteatest.Scopes...)}, false)}
			want := make(map[string]int)
			for n := range 5 {
				title := fmt.Sprint("issue ", n)
				issue := repo.Open(t, writer, title)
				issue.Label(t, writer, "agent")
				issue.Comment(t, writer, "/fix it")
				want[title+": labeled"] = 1
				want[title+": commented"] = 1
				require.Empty(t, w.pollOnce())
			}
			w.poll(want)
		})
	}
}

func TestSoakGiteaCommandHasTheReviewBeforeIt(t *testing.T) {
	repo := giteatest.StartGitea(t).Repo(t)
	issue := repo.Open(t, writer, "one")
	spec := trigger.HookSpec{Provider: "gitea", Server: repo.URL, Repositories: []string{repo.Name}, LinkPullRequests: true}
	w := giteaWorld{world: newWorld(t, Subject{Spec: spec, Token: repo.Token(t, giteatest.Robot, giteatest.Scopes...)}, false)}
	pull := repo.Propose(t, giteatest.Proposal{By: writer, Title: "A change", Body: "Fixes #1", Paths: []string{"main.go"}})
	w.pollOnce()
	require.Len(t, w.card("one").Links, 1)

	w.beforeRequests(func(*http.Request) error {
		time.Sleep(100 * time.Millisecond) // a distant server, which a launch can overtake
		return nil
	})
	pull.Review(t, giteatest.Owner, giteatest.Commented, "Read.", "Rename this.")
	issue.Comment(t, giteatest.Owner, "/fix")
	w.pollOnce()
	require.Equal(t, map[string]int{"one: commented": 1}, w.fired())
	require.Contains(t, w.lastLaunch.Load().Body, "Rename this.")
}

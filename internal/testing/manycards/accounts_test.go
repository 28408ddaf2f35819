package manycards

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
)

func TestW31_ThreeBoardsShareTheirAccountsPace(t *testing.T) {
	virtual(t, func(t *testing.T) { sweepThreeBoards(t, 30, 6*time.Minute) })
}

func TestW31_ThreeBoardsSweepForTwoHours(t *testing.T) {
	tier.Soak(t)
	virtual(t, func(t *testing.T) { sweepThreeBoards(t, 200, 2*time.Hour) })
}

// sweepThreeBoards sweeps three repositories with one token, while a person sends a command every two minutes.
func sweepThreeBoards(t *testing.T, issues int, period time.Duration) {
	t.Helper()
	w := newWorld(t, boardmem.New(), gitHub(t, issues))
	sites := []*site{w.site}
	for _, name := range []string{"api", "docs"} {
		s := gitHubRepository(w.transport.(*githubtest.GitHub), "octo/"+name, issues)
		sites = append(sites, s)
		w.apply(fmt.Sprintf(`
boards:
  - {name: %[1]s, columns: [{id: todo}, {id: done, terminal: true}]}
connections:
  - {name: %[1]s, board: %[1]s, columns: {open: todo, closed: done}, commands: true, comments: true, secret: {env: SECRET}, token: {env: TOKEN}, %s}`, name, s.connection))
	}
	time.Sleep(time.Minute) // for the imports
	for _, board := range []string{"team", "api", "docs"} {
		w.apply(strings.NewReplacer("name: stale", "name: "+board, "board: team", "board: "+board).Replace(sweepRule))
		w.call(http.MethodPost, "subscriptions/"+board+"/run", api.RunBody{All: true})
	}
	var slowest time.Duration
	for n := range int(period / (2 * time.Minute)) {
		took := w.command(sites[n%len(sites)].issues[n%issues])
		slowest = max(slowest, took)
		time.Sleep(2*time.Minute - took)
	}
	written := 0
	for _, s := range sites {
		t.Logf("%d writes with %s", s.writes(), s.connection)
		written += s.writes()
	}
	accepted, rejected := w.requests()
	t.Logf("slowest reply %v; %d of %d requests rejected", slowest, rejected, accepted+rejected)
	require.Zero(t, rejected)
	require.InEpsilon(t, 300*(period+4*time.Minute).Hours(), written, 0.25, "the pace and the credit of one connection")
	require.Empty(t, w.status().Troubles)
}

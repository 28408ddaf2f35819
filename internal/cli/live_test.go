package cli

import (
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

// liveLabeler stands in for the labeler, because the guide's token can't push the branch of a pull request.
const liveLabeler = `
  - name: live-label
    on: {board: hello, kinds: [card.commented]}
    when: fold(card.external.repo) != "" && event.comment.text.contains("manual")
    outsiders: allow
    do: {add_labels: [docs]}
`

// playLive is `make live`. It follows the guide with two new issues, and with short waits.
func playLive(s *scratch, page manual.Page) {
	defer s.closeOwn()
	quiet := s.open("A test of triggerd: nobody answers")
	answered := s.open("A test of triggerd: somebody answers")
	r := s.connect(page)
	r.editRules("\ntriggers:", "\ntriggers:"+liveLabeler)
	r.editRules("fold(card.external.repo)", fmt.Sprintf("card.external.number in [%d, %d] && fold(card.external.repo)", quiet, answered))
	s.t.Log(r.follow("plan"))
	require.Zero(s.t, r.writes.Load(), "the trial writes nothing")

	r.editRules("schedule: 0 3 * * *", "schedule: 0 3 29 2 *") // the test starts each sweep
	r.editRules("idle: 60d", "idle: 1s")
	r.editRules("idle: 7d", "idle: 60s")
	r.editRules("idle: 30d", "idle: 1s")
	r.follow("apply")
	for _, number := range s.own {
		s.comment(number, "See the manual.")
	}
	for _, number := range s.own {
		s.await("labeled", number, itemState{labels: "docs"})
	}
	warned := itemState{labels: "docs stale", warnings: 1}
	for _, number := range s.own {
		s.await("warned", number, warned, func() { r.sweep("hello-stale-warn-issues") })
	}
	cleared := itemState{labels: "docs", warnings: 1}
	s.comment(answered, "Yes.")
	s.await("answered", answered, cleared)

	closed := warned
	closed.closed = true
	s.await("closed", quiet, closed)
	locked := closed
	locked.locked = true
	s.await("locked", quiet, locked, func() { r.sweep("hello-lock-issues") })

	r.run(r.names.Replace("triggerd triggers undo hello-lock-issues --since 1d --yes"))
	s.await("unlocked by the undo", quiet, closed)
	r.follow("triggers pause")
	s.await("reopened by the undo, which answers the warning", quiet, cleared)
	require.Equal(s.t, cleared, s.state(answered))
	r.follow("connections delete")
}

func TestLive_OnTheStandIn(t *testing.T) {
	page := manual.Read(t, switchPage)
	synctest.Test(t, func(t *testing.T) {
		hub, token := newSwitchHub(t)
		repo := hub.Repo("octo/Scratch.Pad")
		repo.Grant("robot", "write")
		others := repo.Fill(3, quietSinceLastYear)
		others[1].Label(githubtest.Me, "Stale")
		others[2].Close(githubtest.Me)

		playLive(&scratch{t: t, tracker: "github", page: hub.URL + "/octo/Scratch.Pad", token: token, network: hub}, page)
		for i, want := range []itemState{{}, {labels: "Stale"}, {closed: true}} {
			require.Equal(t, want, stateOnHub(others[i]))
		}
	})
}

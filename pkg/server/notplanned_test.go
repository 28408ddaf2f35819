package server

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// addNotPlanned gives the community's board and connection the column "dropped".
func (c *community) addNotPlanned() (boardID string) {
	c.editHook(c.t, func(h *trigger.Hook) {
		h.Columns.NotPlanned = "dropped"
		h.Blockers = new(true)
		h.Writes.Comments = trigger.Off // GitHub limits their rate
		boardID = h.BoardID
	})
	board, err := c.Mem.Boards().Get(c.t.Context(), "acme", boardID)
	require.NoError(c.t, err)
	board.Columns = append(board.Columns, tracker.Column{ID: "dropped", Terminal: true})
	board.Revision++
	require.NoError(c.t, c.Mem.Boards().Save(c.t.Context(), board))
	return boardID
}

func TestNoAbandonedCardDeploys(t *testing.T) {
	t.Parallel()
	c := newCommunity(t, communityParams{spec: gallery.Named("deploy").Fill(&gallery.Values{Board: "issues"})[0].SubscriptionSpec})
	c.gh.Clock(time.Now)
	board := c.addNotPlanned()
	c.editHook(t, func(h *trigger.Hook) { h.Repositories = []string{"octo/hello"} })
	require.Eventually(t, func() bool {
		state, err := trigger.HookStateOf(t.Context(), c.Mem, "acme", trigger.HookFollowID(servertest.HookID))
		return err == nil && state.Follow != nil && len(state.Follow.Imported) > 0 && state.Follow.Problem == "" && time.Until(state.Follow.NextAt) > 0
	}, servertest.Wait, servertest.Tick, "idle timers wait for a poll that is due")
	silent, planned := c.open("eve"), c.open("mona")
	planned.SetMilestone("mona", "v2")
	c.open("mona").CloseAs("mona", "duplicate")
	c.open("mona").CloseAs("mona", "not_planned")
	c.tick()
	servertest.SkipSaveGrace(t, c.Mem, "acme")
	for _, s := range gallery.Named("stale").Fill(&gallery.Values{Board: board}) {
		if s.Idle != "" {
			s.Idle = "1s"
		}
		sub := &trigger.Subscription{TenantID: "acme", ID: s.Name, SubscriptionSpec: s.SubscriptionSpec}
		sub.Edited(c.Mem.Now())
		require.NoError(t, c.Mem.Subscriptions().Save(t.Context(), sub))
	}
	require.Eventually(t, silent.Closed, servertest.Wait, servertest.Tick)
	require.Equal(t, "not_planned", silent.StateReason())
	require.Empty(t, planned.Labels())
	c.tick()

	planned.Close("mona")
	deployed := c.is("launched") // the only row
	require.EqualValues(t, planned.Number, c.card(deployed).External.Number)
	shown := c.get(t, c.admin, "/v1/tenants/acme/cards/"+url.PathEscape(deployed.CardID))
	require.Equal(t, http.StatusOK, shown.Status)
	require.Contains(t, shown.Body, `"milestone":"v2","opened_at":`)
}

func TestW17_ALaunchWhoseBlockerIsNotPlannedIsHeld(t *testing.T) {
	t.Parallel()
	for author, afterRelease := range map[string]string{"mona": "launched", "eve": "outsider"} {
		spec := oneShot()
		spec.WaitForBlockers = true
		spec.Outsiders = trigger.OutsidersHold
		c := newCommunity(t, communityParams{spec: spec})
		c.addNotPlanned()
		blocker, issue := c.open("mona"), c.repo.Open(author, githubtest.IssueSpec{})
		issue.BlockBy("mona", blocker)
		c.tick()
		issue.Label(author, "agent")
		blocker.CloseAs("mona", "not_planned")
		c.await(func(row *trigger.Effect) bool { return row.Reason != trigger.ReasonBlocked })
		c.release(c.is("not_planned"), "")
		c.is(afterRelease)
	}
}

func TestSavingChecksNotPlannedAndPlanning(t *testing.T) {
	t.Parallel()
	const text = `
boards:
  - {name: team, columns: [{id: todo}, {id: doing}, {id: done, terminal: true}, {id: dropped, name: Given up, terminal: true}]}
  - {name: local, columns: [{id: todo}]}
  - {name: forge, columns: [{id: todo}, {id: done, terminal: true}]}
connections:
  - {name: hub, provider: github, board: team, columns: {open: todo, closed: done, not_planned: %s}, secret: {env: S}, token: {env: S}}
  - {name: tea, provider: gitea, server: "https://gitea.example", repositories: [a/b], board: forge, columns: {open: todo, closed: done}, secret: {env: S}, token: {env: S}}
triggers:
  - {name: rule, on: {board: %s}, when: '%s', outsiders: allow, do: {add_labels: [seen]}}
`
	for _, c := range []struct{ column, board, when, want string }{
		{"Given up", "team", `card.type == "Bug" && !has(card.priority)`, ""},
		{"dropped", "local", `!has(card.milestone)`, ""},
		{"dropped", "team", `has(card.priority) && card.priority == "High"`, ""},
		{"dropped", "forge", `has(card.priority) && card.priority == "High"`, "issues on Gitea have no priority"},
		{"dropped", "local", `card.milestone == "v1"`, "empty for local cards"},
		{"done", "team", `has(card.type)`, "columns.not_planned: must differ"},
		{"doing", "team", `has(card.type)`, "columns.not_planned: must be a terminal column"},
		{"gone", "team", `has(card.type)`, "columns.not_planned: the board team has no such column"},
	} {
		b := servertest.New(t)
		file, err := apply.Parse("triggers.yaml", fmt.Appendf(nil, text, c.column, c.board, c.when))
		require.NoError(t, err)
		secrets := map[apply.SecretRef]string{{Env: "S"}: strings.Repeat("s", 32)}
		result, err := apply.Apply(t.Context(), file, apply.Params{Store: boardmem.New(), Sealer: b.Sealer, Clock: b.Mem, Secrets: secrets})
		if strings.HasPrefix(c.want, "columns") {
			require.ErrorContains(t, err, c.want)
			continue
		}
		require.NoError(t, err)
		warnings := result.Changes[len(result.Changes)-1].Warnings
		require.Equal(t, c.want == "", len(warnings) == 0, "%s: %v", c.when, warnings)
		require.Contains(t, fmt.Sprint(warnings), c.want)
	}
}

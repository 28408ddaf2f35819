package providertest

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const yearly = `on: {board: conformance, cards: all, schedule: "0 0 1 7 *"}`

func (h *housekeeping) importClosed() *trigger.HookClosedImport {
	h.editHook(func(hook *trigger.Hook) { hook.ImportClosed = true })
	var follow *trigger.HookFollow
	h.until("the closed items", func() bool {
		follow = h.state(trigger.HookFollowID(hookID)).Follow
		return !follow.AwaitsClosed(&trigger.HookSpec{ImportClosed: true, PullRequests: true})
	})
	return follow.Closed
}

func (h *housekeeping) runAll(name string) {
	h.call(http.MethodPost, "subscriptions/"+name+"/run", `{"all": true}`)
}

func TestT11_OnlySweepsThatLockSeeImportedClosedItems(t *testing.T) {
	t.Parallel()
	for _, forge := range []string{"gitea", "github"} {
		keepHouseAfter(t, forge, byPolls, locksOldItems)
		keepHouseAfter(t, forge, byWebhooks, locksOldItems)
	}
}

func locksOldItems(h *housekeeping) housekeepingStory {
	old, woken, locked, merged := h.issue("old"), h.issue("woken"), h.issue("locked"), h.pull("merged")
	stillOpenAt := time.Now()
	old.finish()
	closedAt := time.Now()
	woken.finish()
	locked.finish()
	locked.setLock(true)
	merged.merge()
	time.Sleep(h.echoes)
	quietSince := time.Now()
	return func(t *testing.T, h *housekeeping) {
		require.Nil(t, h.card("old"))
		board := &tracker.Board{TenantID: tenantID, ID: "mirrors", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "done"}}}}
		require.NoError(t, h.Mem.Boards().Save(t.Context(), board))
		mirror := &trigger.Projection{TenantID: tenantID, ID: "mirror", Revision: 1}
		mirror.FromBoardID = boardID
		mirror.ToBoardID = "mirrors"
		mirror.Columns = map[string]string{"done": "done"}
		require.NoError(t, h.Mem.Projections().Save(t.Context(), mirror))
		h.rule(`name: state, on: {board: conformance}, when: card.finished, do: {comment: State.}`)
		h.rule(`name: reaction, on: {board: conformance}, when: card.locked, do: {comment: Reaction.}`)
		h.rule(`name: other, ` + yearly + `, when: card.finished, do: {comment: Other.}`)

		require.Equal(t, 3, h.importClosed().Done)
		require.Nil(t, h.card("locked"))
		require.True(t, h.card("merged").PullRequest.Merged)
		require.Equal(t, "done", h.card("merged").ColumnID)
		require.WithinRange(t, h.card("old").Moves[0].At, stillOpenAt.Truncate(time.Second), closedAt.Add(time.Second))
		require.Contains(t, h.call(http.MethodGet, "hooks/"+hookID+"/check", ""), "3 closed items imported")
		h.rule(`name: timer, on: {board: conformance}, when: card.finished, for: 1s, do: {comment: Timer.}`)
		h.runAll("other")
		h.runAll("state")
		time.Sleep(h.echoes)

		lock := `name: lock, ` + yearly + `, when: 'card.finished && !card.locked && card.title != "woken"', do: {lock: true}, idle: `
		require.Contains(t, h.rule(lock+fmt.Sprintf("%.0fs", time.Since(quietSince).Seconds())), "locks 2")
		h.runAll("lock")
		h.until("the locks", func() bool { return old.locked() && merged.locked() })
		time.Sleep(h.echoes)
		require.Empty(t, slices.Concat(old.comments(), woken.comments(), merged.comments()))
		for _, e := range h.Events(t) {
			require.True(t, e.OfDormant(), "%s of %s", e.Kind, e.Card)
		}

		woken.comment("Still broken")
		h.until("the timer", func() bool { return len(woken.comments()) > 1 })
		time.Sleep(h.echoes)
		require.Len(t, woken.comments(), 2, "its old state is no news")
		require.Contains(t, woken.comments()[1], "Timer.")
	}
}

func TestTheImportOfClosedItemsReadsAllPages(t *testing.T) {
	t.Parallel()
	for forge, count := range map[string]int{"gitea": 45, "github": 110} {
		keepHouseAfter(t, forge, byPolls, func(h *housekeeping) housekeepingStory {
			for n := range count {
				h.issue(strconv.Itoa(n)).finish()
			}
			time.Sleep(time.Hour)
			return func(t *testing.T, h *housekeeping) {
				require.Equal(t, count, h.importClosed().Done)

				h.call(http.MethodDelete, "cards/"+h.Events(t)[0].CardID, "")
				h.editHook(func(hook *trigger.Hook) { hook.ImportClosed = false })
				time.Sleep(soon)
				require.Zero(t, h.importClosed().Done, "a deleted card stays deleted")
			}
		})
	}
}

func TestT11_TheImportOfClosedItemsHidesNoNews(t *testing.T) {
	t.Parallel()
	keepHouseOn(t, "github", byWebhooks, func(t *testing.T, h *housekeeping) {
		h.virtual.courier.setFate(lost)
		h.issue("new").finish()
		h.editHook(func(hook *trigger.Hook) { hook.ImportClosed = true })
		require.Contains(t, h.rule(`name: lock, `+yearly+`, when: card.finished, do: {lock: true}`), "incomplete: closed items")
		time.Sleep(catchUp)
		require.Zero(t, h.importClosed().Done)
		require.Equal(t, 1, h.reported(tracker.KindCreated))
	})
}

// A server without cursors shifts its pages when an issue is updated.
func TestAnImportWithNumberedPagesLosesNoIssue(t *testing.T) {
	t.Parallel()
	keepHouseAfter(t, "github", byPolls, func(h *housekeeping) housekeepingStory {
		h.github.NumberPages()
		issues := h.github.Repo("octo/hello").Fill(105, func(n int) githubtest.IssueSpec {
			return githubtest.IssueSpec{UpdatedAt: time.Now().Add(time.Duration(n-200) * time.Hour)}
		})
		h.github.Intercept(func(r githubtest.Request) *githubtest.Answer {
			if r.Operation == "issues/list-for-repo" && h.github.Count(r.Operation) == 2 {
				issues[0].Comment(writer, "Any news?")
			}
			return nil
		})
		return func(t *testing.T, h *housekeeping) {
			require.Len(t, issues[0].Comments(), 1)
			cards, err := h.Mem.CardCount(t.Context(), tenantID, boardID, "backlog")
			require.NoError(t, err)
			require.Equal(t, len(issues), cards)
			require.Equal(t, len(issues), h.virtual.follow().Import.Done)
		}
	})
}

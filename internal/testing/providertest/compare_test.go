package providertest

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestTheComparisonRepairsCards(t *testing.T) { eachBacklog(t, repairsCards) }

func repairsCards(t *testing.T, b backlog) {
	t.Helper()
	b.open("renamed", "keep")
	b.open("merged", "defect", "bug", "old")
	w := b.connect(t)
	timer := func(conditions trigger.Conditions) trigger.SubscriptionSpec {
		return trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{BoardID: boardID}, If: conditions, Idle: "60d"}
	}
	w.subscribe("ends", timer(trigger.Conditions{LabelsAll: []string{"keep"}, LabelsNone: []string{"never-created"}}))
	w.subscribe("starts", timer(trigger.Conditions{LabelsAll: []string{"pinned"}}))
	w.subscribe("state", trigger.SubscriptionSpec{BotID: servertest.BotID, If: trigger.Conditions{LabelsAll: []string{"pinned"}}})
	w.subscribe("event", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{
		Kinds: []tracker.Kind{tracker.KindLabeled, tracker.KindUnlabeled, tracker.KindAssigned, tracker.KindEdited},
	}})
	w.awaitRow("ends", trigger.StateWaiting)
	active, logged := w.card("merged").LastActive(), len(w.Events(t))

	b.renameLabel("keep", "pinned")
	b.deleteLabel("old")
	b.deleteLabel("bug")
	b.renameLabel("defect", "bug")
	b.renameAssignee("robert")
	require.Empty(t, w.compare())
	require.Equal(t, []string{"pinned"}, w.card("renamed").Labels)
	require.Equal(t, []string{"bug"}, w.card("merged").Labels)
	require.Equal(t, []string{"robert"}, w.card("merged").Assignees)
	require.Equal(t, active, w.card("merged").LastActive())
	require.Equal(t, trigger.OutcomeNoLongerMatches, w.awaitRow("ends", trigger.StateDone).Outcome)
	w.awaitRow("starts", trigger.StateWaiting)
	w.AwaitTail(t)
	rows, err := w.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 100})
	require.NoError(t, err)
	for i := range rows {
		require.Contains(t, []string{"ends", "starts"}, rows[i].SubscriptionID, "nothing else fires, and nothing is written back")
	}
	events := slices.DeleteFunc(w.Events(t)[logged:], func(e trigger.Event) bool { return e.Source != trigger.SourceBoard })
	require.Len(t, events, 2)
	require.True(t, bulkwork.Is(events[0].Bulk), "reactions to a repair are paced")
	require.Equal(t, events[0].Bulk, events[1].Bulk)

	const notice = `the label \"keep\" was renamed or deleted`
	w.compare()
	status := w.call(http.MethodGet, "status", "")
	require.Contains(t, status, notice)
	require.Equal(t, 1, strings.Count(status, string(ops.TroubleLabel)), status)
	require.NotContains(t, status, "never-created")
	require.Contains(t, w.call(http.MethodGet, "subscriptions/ends", ""), notice)
	b.renameLabel("pinned", "Keep")
	w.compare()
	require.NotContains(t, w.call(http.MethodGet, "status", ""), notice)
}

func TestTheComparisonRemovesGoneIssues(t *testing.T) { eachBacklog(t, removesGoneIssues) }

func removesGoneIssues(t *testing.T, b backlog) {
	t.Helper()
	b.Spec.Blockers = new(true)
	blocker, transferred := b.open("blocker"), b.open("transferred")
	b.open("blocked")
	b.block("blocked", "blocker")
	w := b.connect(t)
	w.subscribe("waits", trigger.SubscriptionSpec{BotID: servertest.BotID, When: `card.title == "ready"`, WaitForBlockers: true})
	w.edit("blocked", tracker.Edit{Title: new("ready")})
	require.Equal(t, trigger.ReasonBlocked, w.awaitRow("waits", trigger.StateWaiting).Reason)
	w.missedBefore("blocker")
	w.missedBefore("transferred")
	blocker.remove()
	transferred.remove()
	if b.Spec.Provider == "linear" { // its polls find the trash too
		w.forget()
	}
	require.Empty(t, w.compare())
	require.Nil(t, w.card("blocker"))
	require.Nil(t, w.card("transferred"))
	require.NotNil(t, w.card("ready"), "a card may differ on purpose")
	require.Equal(t, trigger.OutcomeLaunched, w.awaitRow("waits", trigger.StateDone).Outcome)
}

func TestAWriteRemovesTheCardOfAGoneIssue(t *testing.T) { eachBacklog(t, writeRemovesCard) }

func writeRemovesCard(t *testing.T, b backlog) {
	t.Helper()
	edits := map[string]tracker.Edit{"closed": {Column: "done"}}
	if b.Spec.Provider != "linear" { // whose stand-in accepts labels in the trash
		edits["labeled"] = tracker.Edit{AddLabels: []string{"stale"}}
		edits["transferred"] = edits["labeled"]
	}
	issues := make(map[string]oldIssue)
	for title := range edits {
		issues[title] = b.open(title)
	}
	w := b.connect(t)
	for title, edit := range edits {
		w.missedBefore(title)
		issues[title].remove()
		w.edit(title, edit)
		w.fired()
		require.Nil(t, w.card(title), title)
	}
}

func TestATokenThatLosesAccessRemovesNoCard(t *testing.T) { eachBacklog(t, keepsCards) }

func keepsCards(t *testing.T, b backlog) {
	t.Helper()
	b.open("one", "keep")
	deleted := b.open("deleted")
	w := b.connect(t)
	w.missedBefore("one")
	w.missedBefore("deleted")
	deleted.remove()
	w.setToken("a-revoked-token")
	w.pollOnce()
	w.setToken(b.narrow())
	w.compare()
	require.NotNil(t, w.card("one"))
	require.NotNil(t, w.card("deleted"))
	w.edit("deleted", tracker.Edit{AddLabels: []string{"stale"}})
	w.await(func() bool {
		rows, err := w.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 1})
		if err != nil || len(rows) == 0 {
			return false
		}
		retried := len(rows[0].Errors) > 2 && rows[0].Errors[0].Status == http.StatusNotFound // a 404 uses up all attempts
		return retried || rows[0].State == trigger.StateFailed
	})
	require.NotNil(t, w.card("one"))
	require.NotNil(t, w.card("deleted"), "the repository's other issues can't be read")
	require.Empty(t, w.state(trigger.HookComparisonID(hookID)).Comparison.Vanished)
}

func TestAHiddenIssueIsReportedUntilItsCardIsDeleted(t *testing.T) {
	t.Parallel()
	b := linearBacklog(t)
	b.open("one")
	w := b.connect(t)
	b.narrow()
	require.Contains(t, w.compare(), "ENG-1: the card is kept")
	require.Contains(t, w.pollOnce(), "ENG-1: the card is kept")
	w.call(http.MethodDelete, "cards/"+w.card("one").ID, "")
	require.Empty(t, w.pollOnce())
}

func TestUnchangedIssuesCostARequestForEachPage(t *testing.T) {
	eachBacklog(t, func(t *testing.T, b backlog) {
		issues := tier.Count(1100, 2000)
		for n := range issues {
			b.open(fmt.Sprint("issue ", n))
		}
		w := b.connect(t)
		var requests, pages, failFrom atomic.Int64
		w.beforeRequests(func(r *http.Request) error {
			requests.Add(1)
			if b.lists(r) && pages.Add(1) >= failFrom.Load() {
				return &trigger.LaunchError{Message: "the connection was reset"}
			}
			return nil
		})
		revisions := w.revisions()
		require.Len(t, revisions, issues)

		failFrom.Store(int64(issues))
		require.Empty(t, w.compare())
		t.Logf("%d requests with the poll, of which %d are pages", requests.Load(), pages.Load())
		require.EqualValues(t, issues/b.pageSize, pages.Load())
		require.LessOrEqual(t, requests.Load(), pages.Load()+10)
		require.Equal(t, revisions, w.revisions(), "no card is written")

		pages.Store(0)
		failFrom.Store(10)
		w.compare()
		require.EqualValues(t, 10, pages.Load())
		require.Equal(t, revisions, w.revisions(), "a list that fails halfway removes no card")
	})
}

// revisions returns the revision of each card.
func (w giteaWorld) revisions() map[string]int64 {
	all := make(map[string]int64)
	query := tracker.CardListParams{TenantID: tenantID, BoardID: boardID, Limit: 500}
	for {
		page, err := w.Mem.CardList(w.t.Context(), query)
		require.NoError(w.t, err)
		for i := range page.Cards {
			all[page.Cards[i].ID] = page.Cards[i].Rev
		}
		if query.After = page.Next; page.Next == nil {
			return all
		}
	}
}

func TestARepairSwallowsNoChange(t *testing.T) {
	eachBacklog(t, func(t *testing.T, b backlog) {
		issue := b.open("one", "keep")
		w := b.connect(t)
		b.renameLabel("keep", "pinned")
		label := sync.OnceFunc(func() { issue.label("agent") })
		w.beforeRequests(func(r *http.Request) error {
			if b.lists(r) { // after the poll
				label()
			}
			return nil
		})
		w.compare()
		require.Contains(t, issue.labels(), "agent")
		require.Equal(t, []string{"keep"}, w.card("one").Labels)
		w.poll(map[string]int{"one: labeled": 1})
		require.ElementsMatch(t, []string{"pinned", "agent"}, w.card("one").Labels)
	})
}

func TestARepairSwallowsNoPendingWrite(t *testing.T) {
	eachBacklog(t, func(t *testing.T, b backlog) {
		issue := b.open("one", "keep", "old")
		w := b.connect(t)
		var allowed atomic.Bool
		w.beforeRequests(func(*http.Request) error {
			if allowed.Load() {
				return nil
			}
			return &trigger.LaunchError{Message: "denied", Status: http.StatusForbidden, Permanent: true, Definite: true} // no poll retries that
		})
		w.start(time.Hour)
		w.edit("one", tracker.Edit{AddLabels: []string{"stale"}, RemoveLabels: []string{"keep"}})
		row := w.awaitRow("", trigger.StateFailed)
		allowed.Store(true)

		b.renameLabel("keep", "pinned")
		b.deleteLabel("old")
		w.compare()
		require.Equal(t, []string{"stale"}, w.card("one").Labels)
		require.Equal(t, []string{"pinned"}, issue.labels())
		w.call(http.MethodPost, "effects/"+url.PathEscape(row.ID)+"/replay", "{}")
		w.fired()
		require.Equal(t, []string{"stale"}, issue.labels())
	})
}

func TestConnectStartsAComparison(t *testing.T) {
	t.Parallel()
	b := giteaBacklog(t)
	b.open("one", "first")
	w := b.connect(t)
	for _, names := range [][2]string{{"first", "second"}, {"second", "third"}} { // the second connect changes no setting
		b.renameLabel(names[0], names[1])
		w.connectAgain(b.Spec.Repositories[0])
		w.await(func() bool { return w.card("one").HasLabel(names[1]) })
	}
}

func (w giteaWorld) connectAgain(repo string) string {
	w.t.Helper()
	return w.call(http.MethodPost, "connect", fmt.Sprintf(`{"provider":"gitea","board":%q,"follow":[%q],"token":%q}`, boardID, w.Spec.Server+"/"+repo, w.Token))
}

func TestTheComparisonCompletesCardsAfterAnUpgrade(t *testing.T) { eachBacklog(t, completesPlanning) }

func completesPlanning(t *testing.T, b backlog) {
	t.Helper()
	b.open("one")
	b.nameMilestone("v1")
	w := b.connect(t)
	w.replica.Stop()
	imported, kinds := w.card("one"), w.Kinds(t)
	w.rewrite("one", func(card *tracker.Card) { // as 0.6.0 stores it
		card.Planning = tracker.Planning{}
		card.OpenedAt = time.Time{}
		delete(card.Upstream.Facts, "planning/milestone")
	})
	state := w.state(trigger.HookComparisonID(hookID))
	require.NoError(t, w.Mem.HookStates().Delete(t.Context(), tenantID, state.ID, state.Revision))
	w.pollOnce()
	w.await(func() bool { return w.state(state.ID).Comparison != nil })
	require.Equal(t, "v1", w.card("one").Planning.Milestone)
	require.Equal(t, imported.OpenedAt, w.card("one").OpenedAt)
	require.Equal(t, kinds, w.Kinds(t))

	b.nameMilestone("1.0")
	w.compare()
	require.Equal(t, "1.0", w.card("one").Planning.Milestone)
	require.Equal(t, append(kinds, tracker.KindImported), w.Kinds(t))
	require.Equal(t, imported.LastActive(), w.card("one").LastActive())
}

// rewrite changes a card without an event.
func (w giteaWorld) rewrite(title string, change func(*tracker.Card)) {
	board := engine.NewBoard(w.Mem, zerolog.Nop())
	_, err := board.Change(w.t.Context(), tenantID, w.card(title).ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		change(card)
		return card, nil, nil
	})
	require.NoError(w.t, err)
}

func TestW15_ARepairsTimerKeepsTheOutsider(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := linearBacklog(t)
	b.open("one", "idea")
	w := b.connect(t)
	w.rewrite("one", func(card *tracker.Card) {
		card.Setters = []tracker.Setter{{Setting: tracker.Setting{Label: "idea"}, Account: tracker.Account{Login: "external/Eve", Presumed: tracker.Outsider}}}
	})
	w.subscribe("timer", trigger.SubscriptionSpec{BotID: servertest.BotID, If: trigger.Conditions{LabelsAll: []string{"build"}}, For: "1s"})
	w.await(func() bool {
		s, err := w.Mem.Subscriptions().Get(t.Context(), tenantID, "timer")
		return err == nil && s.Schedule.Backfill.Done
	})
	b.renameLabel("idea", "build")
	w.compare()
	row := w.awaitRow("timer", trigger.StateHeld)
	require.Equal(t, tracker.KindImported, row.Event.Kind)
	require.Equal(t, trigger.ReasonOutsider, row.Reason)
}

package web

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCard_LeadsWithTheWork(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.feedback(t, s.published(t, 1, nil), &tracker.PullFeedback{
		ChecksKnown: true, Checks: []tracker.Check{{Name: "lint", State: tracker.CheckFailed}}, Merge: tracker.MergeConflict,
	})
	s.changeCard(t, "card-1", func(c *tracker.Card) { c.Body = "The description" })
	v := s.as(t, trigger.RoleEditor)
	require.Regexp(t, `(?s)id="panel".*Fixed the login.*Pull request #1.*Merge conflict.*lint.*triggerd/fix.*The description.*What happened.*<details class="why" id="why">`,
		v.get(t, "/w/acme/cards/card-1").Body)

	s.effect(t, 2, trigger.StateRunning, func(e *trigger.Effect) {
		ofCard("card-1")(e)
		e.BotID = "reviewer"
		e.Run = &trigger.Run{State: trigger.RunGoing, Work: &trigger.RunWork{Branch: "triggerd/local-review", Commits: 1}}
	})
	page := v.get(t, "/w/acme/cards/card-1").Body
	require.Regexp(t, `(?s)id="panel".*>Stop<.*triggerd/fix.*The description.*Fixed the login`, page)
	require.NotContains(t, page, "local-review")
}

func TestCard_HistoryIsInOrderOfTime(t *testing.T) {
	t.Parallel()
	minute := func(n int) time.Time { return time.Date(2026, 1, 1, 11, n, 0, 0, time.UTC) }
	var got []int
	for _, e := range inOrderOfTime([]logEntry{
		{At: minute(1), Came: []came{{}, {Of: "coder", At: minute(3)}, {Of: "coder", At: minute(20)}}},
		{At: minute(2)},
		{At: minute(5), Came: []came{{Of: "coder", At: minute(4)}}}, // by another clock
	}) {
		got = append(got, e.At.Minute())
	}
	require.Equal(t, []int{20, 5, 5, 3, 2, 1}, got)
}

func timerOf(card string) func(*trigger.Effect) {
	return func(e *trigger.Effect) {
		ofCard(card)(e)
		e.Event.BoardID = "issues"
		e.Reason = trigger.ReasonNotDue
		e.NotBefore = e.CreatedAt.Add(72 * time.Hour)
	}
}

func TestTimersGiveWayToRuns(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.published(t, 1, func(e *trigger.Effect) { e.Event.BoardID = "issues" })
	s.effect(t, 2, trigger.StateRunning, func(e *trigger.Effect) { e.Run = &trigger.Run{State: trigger.RunGoing, Text: "Writing a test"} })
	for seq := range int64(60) {
		s.effect(t, seq+10, trigger.StateWaiting, timerOf("card-1"))
	}
	s.effect(t, 100, trigger.StatePending, nil)
	v := s.as(t, trigger.RoleEditor)
	rows := func(query string) (ids []string) {
		for _, found := range regexp.MustCompile(`id="run-(\d+)/`).FindAllStringSubmatch(v.get(t, "/w/acme/runs"+query).Body, -1) {
			ids = append(ids, found[1])
		}
		return ids
	}
	require.Equal(t, []string{"2", "100", "1"}, rows(""))
	require.Equal(t, []string{"2", "100", "69"}, rows("?all=1")[:3])
	require.Equal(t, []string{"100"}, rows("?state=queued"))
	require.Len(t, rows("?state=waiting"), 50)
	require.Equal(t, 1, strings.Count(v.get(t, "/w/acme/runs?state=waiting").Body, `aria-current="true"`))
	v.get(t, "/w/acme/overview").shows(t, "Queued1", "Scheduled or blocked60")
	v.get(t, "/w/acme/boards/issues").shows(t, "Done implementer")
	require.Equal(t, 1, strings.Count(v.get(t, "/w/acme/cards/card-1").Body, "Open run"))
}

// The card has what one trigger asks for, so the label of another is not why nothing started.
func TestATileBlamesNoLabelIfATriggerMatches(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	s.cardIn(t, token, "Bare", "todo")
	s.cardIn(t, token, "Labelled", "todo", "agent")
	for _, label := range []string{"agent", "frontend"} {
		s.do(t, token, http.MethodPost, "/subscriptions", fmt.Sprintf(`{"name":%[1]q,"bot":"implementer","on":{"board":"issues","to":"todo"},"if":{"labels_all":[%[1]q]}}`, label), nil)
	}
	board := s.as(t, trigger.RoleViewer).get(t, "/w/acme/boards/issues")
	board.shows(t, "Not started: no agent label")
	require.Equal(t, 1, strings.Count(board.Body, "Not started"))
}

func TestRunPageShowsALineOnce(t *testing.T) {
	t.Parallel()
	s := setup(t)
	id := s.effect(t, 1, trigger.StateDone, func(e *trigger.Effect) {
		e.Run = &trigger.Run{Progress: []trigger.RunLine{{Text: "warning: slow test"}, {Text: "Reading the card"}}}
	})
	require.NoError(t, s.Mem.RunOutputPut(t.Context(), &trigger.RunOutput{TenantID: "acme", EffectID: id, Text: "warning:  slow test\n"}))
	page := s.as(t, trigger.RoleViewer).get(t, "/w/acme/runs/1,greet").Body
	require.Equal(t, 1, strings.Count(page, "slow test"))
	require.Contains(t, page, `<span class="state "></span> <div>Reading the card`, "without a check mark")
}

func TestABotThatNeverHadARunner(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/bots", `{"name":"agent","kind":"pull"}`, nil)
	s.as(t, trigger.RoleViewer).get(t, "/w/acme/bots/agent").shows(t, "No runner yet")
}

func TestKeysAndLongColumns(t *testing.T) {
	t.Parallel()
	s := setup(t)
	for i := range 101 {
		id := fmt.Sprintf("c%03d", i)
		require.NoError(t, s.Mem.CardsWrite(t.Context(), tracker.CardWrite{Next: &tracker.Card{
			TenantID: "acme", ID: id, Incarnation: "i", Rev: 1, LastWrite: id, BoardID: "issues", ColumnID: "todo", Position: "a0", Title: "Old " + id,
		}})[0])
	}
	s.run(t)
	p := s.browse(t, "/w/acme/boards/issues")
	p.See(".live", "Live")
	p.Press("?")
	p.See("#keys", "Search")
	p.Press("Escape", "Down")
	p.Focused(".card .title", "")
	p.Press("m")
	p.Focused(".moves button", "")
	p.Press("Up")
	p.Focused(".moves button", "bottom")
	p.Press("Escape", "/")
	p.Focused("input", "Find cards")
	p.Fill("Find cards", "c100")
	p.See(".card", "Old c100")
	p.Click("h2", "To do")
	p.Press("c")
	p.Fill("Title", "The newest")
	p.Click("button", "Create")
	p.See(".card.new", "The newest")
	p.Click(".toast a", "Open card")
	p.Fill("Comment", "Sent by keys")
	p.Eval(`document.getElementById('say-it').dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', ctrlKey: true, bubbles: true }))`)
	p.See(".log", "Sent by keys")
}

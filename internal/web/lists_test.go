package web

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fillColumn stores cards with the titles "todo 000" and so on, in that order.
func (s *site) fillColumn(t *testing.T, column string, n int) {
	t.Helper()
	for i := range n {
		id := fmt.Sprintf("%s%03d", column, i)
		require.NoError(t, s.Mem.CardsWrite(t.Context(), tracker.CardWrite{Next: &tracker.Card{
			TenantID: "acme", ID: id, Incarnation: "i", Rev: 1, LastWrite: id, BoardID: "issues", ColumnID: column,
			Title: fmt.Sprintf("%s %03d", column, i), Position: tracker.PositionAt(time.Unix(int64(i), 0)),
		}})[0])
	}
}

func failedThrice(e *trigger.Effect) {
	e.Event.BoardID = "issues"
	e.Reason = trigger.ReasonRunFailed
	e.Attempts = 1
	e.Generation = 2
	e.Run = &trigger.Run{State: trigger.RunFailed, Text: "Two tests fail", Usage: &trigger.RunUsage{Cost: new(1.5), Currency: "USD"}}
}

func TestALargeBoardShowsWhatIsHappening(t *testing.T) {
	t.Parallel()
	s := liveSite(t)
	s.fillColumn(t, "todo", 170)
	s.fillColumn(t, "done", 120)
	s.effect(t, 1, trigger.StateFailed, func(e *trigger.Effect) {
		failedThrice(e)
		ofCard("todo169")(e)
	})
	s.published(t, 2, ofCard("todo168"))
	p := s.watch(t, "boards/issues")
	const todo, done = "[data-column=todo] ", "[data-column=done] "
	p.See(todo+".card:first-child", "todo 169")
	p.See(todo+".card:first-child", "3 runs")
	p.See(todo+".card", "todo 168")
	p.See(todo+".older", "Show 70 more")
	p.See(done+".card:first-child", "done 119")
	p.See(done+".cards + .older", "Show 20 older")

	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/cards/todo150/move", `{"column":"done"}`, nil)
	p.See(done+".card:first-child", "todo 150")

	// A card stays where it is dropped.
	card := p.Lift(".card", "done 117")
	card.Over(done+"h2", "")
	card.Drop()
	p.See(done+".card:first-child:not([aria-busy])", "done 117")
	p.Go(s.URL + "/w/acme/boards/issues")
	p.See(done+".card:first-child", "done 117")
}

func TestRunsAreFoundByTitleAndHaveTheirCost(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	for seq := int64(1); seq <= 22; seq++ {
		s.effect(t, seq, trigger.StateFailed, failedThrice)
	}
	s.effect(t, 30, trigger.StateHeld, func(e *trigger.Effect) { e.Event.After.Title = "Read utf-8" })
	s.changeCard(t, "card-30", func(c *tracker.Card) { c.External = &tracker.External{Repo: "octo/hello", Number: 7} })
	v := s.as(t, trigger.RoleViewer)
	for text, want := range map[string]int{"%237": 1, "utf-8": 1, "READ": 1, "card+%3C2": 4, "card": 22, "no+such": 0} {
		page := v.get(t, "/w/acme/runs?card="+text).Body
		require.Equal(t, want, strings.Count(page, `<tr id="run-`), text)
		require.NotContains(t, page, `role="alert"`, text)
	}
	v.get(t, "/w/acme/runs").shows(t, "Cost", "1.50 USD")
	v.get(t, "/w/acme/attention").shows(t, "after 3 runs")
}

func TestMineRemembersTheLoginOnTheTracker(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	for i, person := range []string{"mona", "octocat", "ann"} {
		s.effect(t, int64(i+1), trigger.StateHeld, func(e *trigger.Effect) { e.Person = person })
	}
	v := s.as(t, trigger.RoleViewer)
	v.get(t, "/w/acme/attention?person=mona").shows(t, "All 1", "Your login on the tracker")
	v.get(t, "/w/acme/attention/mine?login=@OctoCat").shows(t, "All 2", "Mine")
	require.Contains(t, v.get(t, "/w/acme/attention").Body, `href="?person=mona%2C%40OctoCat">Mine`)
}

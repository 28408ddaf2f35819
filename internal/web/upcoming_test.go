package web

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// weekly saves a sweep that labels the cards of the board "work" on Sundays at 23:30 UTC.
func (s *site) weekly(t *testing.T) {
	t.Helper()
	sweep := &trigger.Subscription{TenantID: "acme", ID: "weekly", SubscriptionSpec: trigger.SubscriptionSpec{
		On: trigger.EventFilter{BoardID: "work", Schedule: "30 23 * * 0"}, Do: &trigger.CardAction{AddLabels: []string{"<i>old</i>"}},
	}}
	sweep.Edited(s.Mem.Now())
	require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), sweep))
}

func TestUpcoming(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { // on Saturday, 1 January
		s := setupVirtual(t)
		s.work(t)
		card := s.newCard(t, "backlog", "<b>Bold</b>")
		viewer := s.as(t, trigger.RoleViewer)
		viewer.get(t, "/w/acme/upcoming").shows(t, "No steps in this period")
		s.weekly(t)
		for query, want := range map[string]string{
			"":                                  "&lt;b&gt;Bold&lt;/b&gt; work-1 Sun 2 Jan &#43;&lt;i&gt;old&lt;/i&gt;",
			"when=next-week":                    "No card has such a step",
			"when=next-week&zone=Europe/Berlin": "work-1 Mon 3 Jan",
			"when=2000-01-02&zone=nowhere":      "work-1 Sun 2 Jan",
			"show=closes":                       "No card has such a step",
			"trigger=ship":                      "No card has such a step",
			"board=issues":                      "No steps in this period",
			"days=400&card=work-1":              "In 400 days: 1 card changes",
			"board=absent":                      "no board has this name",
		} {
			viewer.get(t, "/w/acme/upcoming?"+query).shows(t, want)
		}
		viewer.get(t, "/w/acme/cards/"+card.ID).shows(t, "If nobody acts Sun 23:30 UTC &#43;&lt;i&gt;old&lt;/i&gt; by weekly")
	})
}

func TestMoreCardsLeadToTheFullList(t *testing.T) {
	t.Parallel()
	const cards = upcomingList + 1
	s := setup(t)
	s.work(t)
	s.weekly(t)
	for range cards {
		s.newCard(t, "backlog", "One of many")
	}
	editor := s.as(t, trigger.RoleEditor)
	for path, v := range map[string]*visitor{"upcoming": editor, "triggers/weekly/run-all": editor, "triggers/weekly": s.as(t, trigger.RoleViewer)} {
		require.Regexp(t, `<a href="\?all=1">And \d+ more card`, v.get(t, withForecast("/w/acme/"+path)).Body, path)
		require.Equal(t, cards, strings.Count(v.get(t, "/w/acme/"+path+"?all=1").Body, ">One of many</a>"), path)
	}
	e := editor.edit(t, "weekly")
	require.Len(t, e.all("name", "all"), 1)
	e.preview("all", "1")
	require.Equal(t, cards, strings.Count(e.page.Body, ">One of many</a>"))
}

package web

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// storeLaunches stores a finished launch of the bot chat for each title, oldest first. Their cards don't exist.
func (s *hexSite) storeLaunches(titles ...string) {
	bot, err := s.Mem.Bots().Get(s.t.Context(), "acme", "chat")
	require.NoError(s.t, err)
	rows := make([]trigger.Effect, len(titles))
	for i, title := range titles {
		seq := int64(i + 1000)
		rows[i] = trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", seq), "tell"), TenantID: "acme", Kind: trigger.KindLaunch, EventSeq: seq,
			SubscriptionID: "tell", BotID: bot.ID, CardID: fmt.Sprintf("00000000-0000-7000-8000-%012d", seq),
			State: trigger.StateDone, Outcome: trigger.OutcomeLaunched, CreatedAt: time.Now(), UpdatedAt: time.Now(), DoneAt: time.Now(),
		}
		rows[i].Event.After = &tracker.Snapshot{Title: title}
	}
	_, err = s.Mem.EffectMaterialize(s.t.Context(), "acme", rows)
	require.NoError(s.t, err)
}

var olderLink = regexp.MustCompile(`<a href="([^"]+)">Older</a>`)

func TestHistorySearchesTitlesInLargePagesAndSaysWhereItStopped(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		titles := make([]string, 10_001)
		titles[0] = "Oldest door"
		titles[1] = "Front door"
		s.storeLaunches(titles...)
		v := s.signedIn(s.member)
		others := s.callsOf(func() { v.get(t, "/w/acme/runs?state=failed") }, "EffectList")

		var page seen
		reads := s.callsOf(func() { page = v.get(t, "/w/acme/runs?card=oldest") }, "EffectList")
		assert.LessOrEqual(t, reads, others+10)
		page.shows(t, "No such runs on this page")
		older := olderLink.FindStringSubmatch(page.Body)
		require.NotNil(t, older)
		v.get(t, "/w/acme/runs"+html.UnescapeString(older[1])).shows(t, "Oldest door")

		v.get(t, "/w/acme/runs?card=front").shows(t, "Front door")
		s.createNamed("front", "NW-900", "") // it matches too, but has no run
		v.get(t, "/w/acme/runs?card=front").shows(t, "Front door")
	})
}

func TestTheOverviewReadsTheLatestRowsOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.storeLaunches("One", "Two", "Three")
		v := s.signedIn(s.editor)
		page := v.get(t, "/w/acme/overview")
		page.hasMarkup(t, "Services and channels", "Accepted </span>3<")

		live := s.callsOf(func() { s.Send(t, s.editor, http.MethodGet, "/v1/tenants/acme/overview", "", "") }, "EffectList")
		withWeek := s.callsOf(func() { s.Send(t, s.editor, http.MethodGet, "/v1/tenants/acme/overview?week=true", "", "") }, "EffectList")
		assert.Equal(t, live, withWeek)
	})
}

func TestWhyReadsNoOtherCardsOfTheBoard(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.createNamed("a", "#1", "")
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","to":"$done"},"bot":"chat"}`)
		v := s.signedIn(s.editor)
		without := s.callsOf(func() { v.get(t, memberList+"/m-tell") }, "CardList")
		var page seen
		with := s.callsOf(func() { page = v.get(t, memberList+"/m-tell?find=%231") }, "CardList")
		assert.Contains(t, whySection.FindString(page.Body), "Move to Done")
		assert.LessOrEqual(t, with, without+2, "only to find retired columns")
	})
}

func TestUpcomingReadsTheNamesOfItsCardsTogether(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		for i := range 5 {
			s.createNamed(fmt.Sprint("k", i), fmt.Sprint("NW-", i), "")
		}
		s.post(s.member, "/subscriptions", `{"name":"m-idle","on":{"board":"$site"},"idle":"3d","bot":"chat"}`)
		v := s.signedIn(s.member)
		assert.Equal(t, 1, s.callsOf(func() { v.get(t, "/w/acme/upcoming").shows(t, "NW-0", "NW-4") }, "CardsNamed"))
	})
}

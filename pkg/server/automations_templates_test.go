package server

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func isAssigned(c api.CardDetail) bool { return len(c.Assignees) > 0 }

func isUnlabeled(c api.CardDetail) bool { return len(c.Labels) == 0 }

func isCommented(c api.CardDetail) bool { return c.Comments == 1 }

func (a *automation) comment(card string) {
	a.post("cards/"+card+"/comments", `{"body":"Still broken"}`)
}

// awaitTimer waits until a trigger counts time for a card.
func (a *automation) awaitTimer(card, name string) {
	a.t.Helper()
	id := a.card(card).ID
	require.Eventually(a.t, func() bool {
		rows, _ := a.store.EffectList(a.t.Context(), trigger.EffectQuery{TenantID: "home", CardIDs: []string{id}, Limit: 100})
		return slices.ContainsFunc(rows, func(row trigger.Effect) bool {
			return tracker.NameOf(row.SubscriptionID) == name && row.State == trigger.StateWaiting
		})
	}, servertest.Wait, servertest.Tick)
}

// nextTime returns when a trigger's schedule is due, in Berlin.
func (a *automation) nextTime(name string) time.Time {
	sub, err := a.store.Subscriptions().Get(a.t.Context(), "home", name)
	require.NoError(a.t, err)
	berlin, err := time.LoadLocation("Europe/Berlin")
	require.NoError(a.t, err)
	return sub.Schedule.NextAt.In(berlin)
}

func (a *automation) advanceTo(at time.Time) { a.advance(at.Sub(a.store.Now()) + time.Second) }

func (a *automation) takesTurns() {
	for _, want := range []string{"bo", "ana", "bo"} {
		require.Equal(a.t, []string{want}, a.await(a.create("A question"), isAssigned).Assignees)
	}
}

func (a *automation) clearsNeedsInfo() {
	answered := a.create("Crash on start")
	discussed := a.create("Crash on exit")
	a.label(answered, "needs info")
	a.label(discussed, "needs info")
	_, colleague, err := api.TokenCreate(a.t.Context(), a.store, api.TokenParams{Name: "colleague", Role: trigger.RoleAdmin})
	require.NoError(a.t, err)
	require.Less(a.t, a.send(a.t, colleague, http.MethodPost, "/v1/tenants/home/cards/"+discussed+"/comments", "", `{"body":"Any news?"}`).Status, 300)
	a.comment(answered)
	a.await(answered, isUnlabeled)
	require.True(a.t, isLabeled(a.card(discussed)))
}

func (a *automation) closesStale() {
	const day = 24 * time.Hour
	a.advance(0)
	require.Eventually(a.t, func() bool {
		subs, err := a.store.Subscriptions().List(a.t.Context(), "home")
		return err == nil && !slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.Schedule.Refresh })
	}, servertest.Wait, servertest.Tick, "the scheduler looks for cards that are older than the triggers")
	silent := a.create("Dark theme")
	rescued := a.create("Light theme")
	discussed := a.create("Blue theme")
	for _, card := range []string{silent, rescued, discussed} {
		a.awaitTimer(card, "stale")
	}
	a.advance(30 * day)
	a.comment(discussed)
	a.advance(30*day + time.Hour)
	for _, card := range []string{silent, rescued} {
		require.Equal(a.t, []string{"stale"}, a.await(card, isCommented).Labels)
		a.awaitTimer(card, "stale-close")
	}
	a.comment(rescued)
	a.await(rescued, isUnlabeled)
	a.advance(7*day + time.Hour)
	a.await(silent, inColumn("dropped"))
	for _, card := range []string{rescued, discussed} {
		require.Equal(a.t, "todo", a.card(card).Column)
		require.Empty(a.t, a.card(card).Labels)
	}
}

func (a *automation) remindsOfDueDates() {
	at := a.nextTime("due-tomorrow")
	a.create("No date")
	for _, days := range []int{2, 1} {
		a.post("cards", fmt.Sprintf(`{"board":"team","column":"todo","title":"Taxes","due":%q}`, at.AddDate(0, 0, days).Format(time.DateOnly)))
	}
	a.advanceTo(at)
	a.await("team-3", isCommented)
	require.Zero(a.t, a.card("team-1").Comments+a.card("team-2").Comments)
}

func (a *automation) sendsDigest() {
	a.create("Not begun")
	a.move(a.create("Dark theme"), "review")
	a.move(a.create("Light theme"), "review")
	a.advanceTo(a.nextTime("digest"))
	message := servertest.Recv(a.t, a.requests)
	require.Contains(a.t, message, "Dark theme")
	require.Contains(a.t, message, "Light theme")
	require.NotContains(a.t, message, "Not begun")
}

func (a *automation) opensWeeklyIssue() {
	a.connect()
	a.apply(a.examples[weeklyIssue])
	at := a.nextTime("weekly")
	require.Equal(a.t, "Monday 09:00", at.Format("Monday 15:04"))
	a.advanceTo(at)
	_, week := at.ISOWeek()
	var cards []api.ListedCard
	require.Eventually(a.t, func() bool {
		cards = as[api.Page[api.ListedCard]](a.t, http.StatusOK, a.get(a.t, a.admin, "/v1/tenants/home/cards")).Items
		return len(cards) == 1 && cards[0].External != nil
	}, servertest.Wait, 4*servertest.Tick)
	require.Equal(a.t, fmt.Sprintf("Update dependencies, week %02d", week), cards[0].Title)
}

func (a *automation) reportsAttention() {
	a.post("bots", `{"name":"worker","url":"`+a.service+`"}`)
	a.post("subscriptions", `{"name":"work","on":{"kinds":["card.created"]},"bot":"worker","approve":true}`)
	a.create("Dark theme")
	require.Contains(a.t, servertest.Recv(a.t, a.requests), "team-1")
	require.Less(a.t, a.send(a.t, a.admin, http.MethodPut, "/v1/tenants/home/bots/worker/pause", "", `{}`).Status, 300)
	require.Eventually(a.t, func() bool {
		a.advance(time.Second)
		return len(a.requests) > 0
	}, servertest.Wait, servertest.Tick)
	require.Regexp(a.t, `worker.*paused`, <-a.requests)
}

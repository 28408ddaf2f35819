package customevents

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// firstAlertOnly makes one event of a whole request, and keeps the default limits.
const firstAlertOnly = `
hooks:
  - name: alerts
    provider: webhook
    auth: bearer
    secret: {env: ALERTS_SECRET}
    event:
      kind: alert.${data.status}
      card: alert:${data.alerts[0].fingerprint}/${data.alerts[0].startsAt}
subscriptions:
  - name: alert-firing
    on: {kinds: [alert.firing]}
    when: event.card == ""
    do:
      create:
        board: work
        title: ${event.data.commonLabels.alertname}
        links: ["alert:${event.data.alerts[0].fingerprint}/${event.data.alerts[0].startsAt}"]
  - name: alert-resolved
    on: {board: work, kinds: [alert.resolved]}
    do: {move: Done}
`

// alert returns an item of a notification.
func alert(status string, host, day int) string {
	return fmt.Sprintf(`{"status":%q,"labels":{"alertname":"DiskFull","host":"db%d"},"annotations":{"summary":%q},`+
		`"startsAt":"2026-01-%02dT09:00:00Z","fingerprint":"%016[2]x"}`, status, host, strings.Repeat("full ", 80), day)
}

// notify sends a group of alerts, as the Alertmanager with this name does.
func (r *replica) notify(manager string, alerts ...string) string {
	r.Helper()
	list := strings.Join(alerts, ",")
	status := "resolved"
	if strings.Contains(list, `"firing"`) {
		status = "firing"
	}
	body := fmt.Sprintf(`{"status":%q,"alerts":[%s],"commonLabels":{"alertname":"DiskFull"},"commonAnnotations":{},"externalURL":"http://%s:9093"}`, status, list, manager)
	return r.deliver(http.StatusOK, "alerts", body, "Authorization", "Bearer "+secret)
}

// columns counts the cards in each column, once the replica is idle.
func (r *replica) columns() map[string]int {
	r.Helper()
	r.idle()
	return r.columnsNow()
}

func (r *replica) columnsNow() map[string]int {
	r.Helper()
	count := make(map[string]int)
	for _, column := range []string{"todo", "done"} {
		page, err := r.store.CardList(r.Context(), tracker.CardListParams{TenantID: tenant, BoardID: r.boardID(), ColumnID: column, Limit: 500})
		require.NoError(r, err)
		if len(page.Cards) > 0 {
			count[column] = len(page.Cards)
		}
	}
	return count
}

func (r *replica) boardID() string {
	r.Helper()
	board, err := r.store.Boards().Get(r.Context(), tenant, "work")
	require.NoError(r, err)
	return board.ID
}

func (r *replica) setTrigger(name, verb string) {
	r.Helper()
	r.call(http.StatusOK, "POST "+home+"/subscriptions/"+name+"/"+verb, "{}")
	if verb != "resume" {
		return
	}
	// A row that is held during the resume waits for the lane sweep, which idle would not wait for.
	r.idle()
	require.Eventually(r, func() bool {
		held, err := r.store.EffectList(r.Context(), trigger.EffectQuery{TenantID: tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateHeld}, Limit: 1})
		return err == nil && len(held) == 0
	}, servertest.Wait, servertest.Tick)
}

func onBothRecipes(t *testing.T, test func(r *replica)) {
	t.Helper()
	for name, file := range map[string]string{"manual": recipe(t, "alerts.yaml"), "first alert": inTenant(firstAlertOnly)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onBothStores(t, func(t *testing.T, store trigger.Store) { test(start(t, store, file, "ALERTS_SECRET")) })
		})
	}
}

func TestE8_TwoAlertmanagersOnTwoReplicas(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	onBothRecipes(t, func(r *replica) {
		var managers sync.WaitGroup
		for name, to := range map[string]*replica{"a": r, "b": r.another("two")} {
			managers.Go(func() {
				for host := range 5 {
					to.notify(name, alert("firing", host, 1))
					to.notify(name, alert("resolved", host, 1))
				}
			})
		}
		managers.Wait()
		done := r.columns()["done"]
		require.Equal(r, map[string]int{"done": done}, r.columns())
		most := 5
		if strings.Contains(r.Name(), "/manual/") { // one's firing may follow the other's resolution
			most = 10
		}
		require.True(r, done >= 5 && done <= most, "%d cards", done)
		r.notify("a", alert("firing", 0, 2))
		require.Equal(r, map[string]int{"todo": 1, "done": done}, r.columns())
	})
}

func TestE8_TheCreatingTriggerIsPaused(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	onBothRecipes(t, func(r *replica) {
		r.setTrigger("alert-firing", "pause")
		for _, item := range []string{alert("firing", 1, 1), alert("resolved", 1, 1), alert("firing", 1, 2)} {
			r.notify("a", item)
			r.notify("b", item)
		}
		require.Empty(r, r.columns())
		r.setTrigger("alert-firing", "resume")
		require.Equal(r, map[string]int{"todo": 1, "done": 1}, r.columns())
		require.Empty(r, decode[ops.HealthReport](r, r.call(http.StatusOK, "GET "+home+"/status", "")).Troubles)
	})
}

func TestE8_TheStormGuardHoldsTheCreatingTrigger(t *testing.T) {
	t.Parallel()
	file := strings.Replace(firstAlertOnly, "    when:", "    max_per_minute: 2\n    when:", 1)
	r := start(t, boardmem.New(), inTenant(file), "ALERTS_SECRET")
	for _, status := range []string{"firing", "resolved"} {
		for host := range 8 {
			r.notify("a", alert(status, host, 1))
		}
	}
	require.Less(t, r.columns()["done"], 8)
	r.setTrigger("alert-firing", "resume")
	require.Equal(t, map[string]int{"done": 8}, r.columns())
	why := list[ops.Explanation](r, "/cards/work-8/explain?subscription=alert-resolved")[0]
	require.Equal(t, ops.AnswerFired, why.Answer)
	require.Equal(t, []string{"The event arrived before the card was created, and waited for it."}, why.Notes)
}

// TestSoakAlertmanager runs the same recipe against the real program.
func TestRecipeAlertsInGroups(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), recipe(t, "alerts.yaml"), "ALERTS_SECRET")
	r.notify("a", alert("firing", 1, 1), alert("firing", 2, 1))
	require.Contains(t, r.notify("a", alert("firing", 2, 1), alert("firing", 1, 1)), "duplicate")
	require.Contains(t, r.notify("a", alert("resolved", 1, 1), alert("firing", 2, 1)), "accepted")
	cards := r.cards()
	require.Len(t, cards, 2)
	for _, card := range cards {
		require.Equal(t, "DiskFull", card.Title)
		require.Equal(t, strings.Contains(card.Body, "db1"), card.Column == "done", card.Body)
	}
	r.notify("a", alert("resolved", 2, 1))
	require.Equal(t, map[string]int{"done": 2}, r.columns())
}

// The test is not parallel: a delivery has 8 seconds, and the workers of other tests can starve it on a slow machine.
func TestRecipeAlertsInALargeOutage(t *testing.T) {
	tier.Slow(t)
	r := start(t, boardmem.New(), recipe(t, "alerts.yaml"), "ALERTS_SECRET")
	const hosts = 250
	for _, status := range []string{"firing", "resolved"} {
		var group []string
		for host := range hosts {
			group = append(group, alert(status, host, 1))
		}
		require.Greater(t, len(strings.Join(group, "")), trigger.EventDataMaxBytes)
		r.notify("a", group...)
	}
	require.Equal(t, map[string]int{"done": hosts}, r.columns())
}

func TestAnInvalidItemLosesNoOther(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), recipe(t, "alerts.yaml"), "ALERTS_SECRET")
	reject := func(status int, want string, items ...string) {
		t.Helper()
		require.Contains(t, r.deliver(status, "alerts", `{"alerts":[`+strings.Join(items, ",")+`]}`, "Authorization", "Bearer "+secret), want)
	}
	reject(http.StatusBadRequest, "item 1: event.card", `{"status":"firing"}`, alert("firing", 1, 1))
	reject(http.StatusBadRequest, "item 2: must be an object", alert("firing", 2, 1), `7`)
	reject(http.StatusUnprocessableEntity, "kind", alert("not firing", 3, 1), alert("firing", 3, 1))
	require.Equal(t, map[string]int{"todo": 3}, r.columns())
	require.Contains(t, r.deliver(http.StatusBadRequest, "alerts", `{"alerts":{}}`, "Authorization", "Bearer "+secret), "event.each")
	require.Contains(t, r.notify("a"), "ignored")
}

// monitor names a problem by a link that stays the same when the problem returns.
const monitor = `
hooks:
  - {name: checks, provider: webhook, auth: bearer, secret: {env: SECRET}, event: {kind: "check.${data.state}", card: "check:${data.name}"}}
bots:
  - {name: pager, url: "http://127.0.0.1:1/launch", secret: {env: SECRET}}
subscriptions:
  - {name: down, on: {kinds: [check.down]}, do: {create: {board: work, title: "${event.data.n}", links: [https://runbook.example, "check:${event.data.name}"]}}}
  - {name: up, on: {board: work, kinds: [check.up]}, do: {move: done}}
  - {name: page, on: {kinds: [check.up]}, bot: pager}
`

func TestE8_AProblemReturns(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, paused := range []string{"down", "up"} {
		t.Run(paused, func(t *testing.T) {
			t.Parallel()
			onBothStores(t, func(t *testing.T, store trigger.Store) {
				r := start(t, store, inTenant(monitor), "SECRET")
				for n, state := range []string{"down", "down", "up", "down", "up", "down", "down"} {
					r.deliver(http.StatusOK, "checks", fmt.Sprintf(`{"name":"web","state":%q,"n":%d}`, state, n), "Authorization", secret)
					if n == 0 {
						r.idle()
						r.setTrigger(paused, "pause")
					}
				}
				for range 2 { // a trigger that needs no card does not wait
					servertest.Recv(t, r.launched)
				}
				r.setTrigger(paused, "resume")
				got := make(map[string]string)
				for _, card := range r.cards() {
					got[card.Title] = card.Column
				}
				require.Equal(t, map[string]string{"0": "done", "3": "done", "5": "todo"}, got)
				require.Empty(t, r.launched)
			})
		})
	}
}

func TestE8_TheAPIAcceptsALinkThatIsBeingCreated(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), inTenant(monitor), "SECRET")
	r.setTrigger("down", "pause")
	r.call(http.StatusAccepted, send, `{"id":"1","kind":"check.down","data":{"name":"web","n":1}}`)
	r.call(http.StatusAccepted, send, `{"id":"2","kind":"check.up","card":"check:web"}`)
	r.call(http.StatusUnprocessableEntity, send, `{"id":"3","kind":"check.up","card":"check:mail"}`)
	r.call(http.StatusAccepted, send, `{"id":"4","kind":"check.down","data":{"name":"mail","n":2}}`)
	r.setTrigger("down", "resume")
	require.Equal(t, map[string]int{"todo": 1, "done": 1}, r.columns())
}

// Only the link by which an event names its card stands for a problem.
func TestCardsMayShareOtherLinks(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), inTenant(monitor), "SECRET")
	for _, id := range []string{"1", "2"} {
		r.call(http.StatusAccepted, send, `{"id":"`+id+`","kind":"check.down","data":{"name":"web","n":1}}`)
	}
	r.deliver(http.StatusOK, "checks", `{"name":"mail","state":"down","n":2}`, "Authorization", secret)
	require.Equal(t, map[string]int{"todo": 3}, r.columns())
}

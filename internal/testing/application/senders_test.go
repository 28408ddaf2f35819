package application

import (
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (s *site) trigger(name string) api.Subscription {
	s.t.Helper()
	return decode[api.Subscription](s.t, s.call("GET subscriptions/"+name, ""))
}

func (s *site) cardNamed(name string) api.Card {
	s.t.Helper()
	return decode[api.Card](s.t, s.call("GET cards/"+name, ""))
}

func TestABacklogWithItsTimesPausesNoRule(t *testing.T) {
	const rules = "  - {name: mark, on: {board: work, to: done}, max_per_minute: 100, do: {add_labels: [finished]}}\n" +
		"  - {name: next, on: {kinds: [card.labeled]}, max_per_minute: 100, do: {assign: [u1]}}\n"
	const cards = 180
	for name, c := range map[string]struct {
		apart  time.Duration
		pauses bool
	}{"three minutes": {time.Second, false}, "a storm": {time.Millisecond, true}} {
		t.Run(name, func(t *testing.T) {
			virtual(t, rules, func(t *testing.T, w *world) {
				began := time.Now()
				time.Sleep(cards * time.Second)
				for i := range cards {
					at := began.Add(time.Duration(i) * c.apart).Format(time.RFC3339Nano)
					w.call("POST card-changes", fmt.Sprintf(`{"key": %d, "version": 1, "actor": "u42", "at": %q, "create": {"board": "work", "column": "done"}}`, i, at))
				}
				time.Sleep(time.Minute)
				require.Equal(t, c.pauses, strings.Contains(w.call("GET subscriptions", ""), "storm"))
				if c.pauses {
					return
				}
				for i := range cards {
					require.Equal(t, []string{"u1"}, w.cardNamed("key:"+strconv.Itoa(i)).Assignees)
				}
			})
		})
	}
}

func TestAChangeWithACauseRemainsTheApplications(t *testing.T) {
	const rules = feed + "  - {name: ask, on: {board: work, to: ready}, bot: agent}\n  - {name: mark, on: {board: work, to: review}, do: {add_labels: [seen]}}\n"
	virtual(t, rules, func(t *testing.T, w *world) {
		w.sendFields(1, `"actor": "u42", "create": {"board": "work", "column": "ready"}`)
		time.Sleep(moment)
		launch := decode[trigger.LaunchBody](t, w.agentLaunches()[0])
		w.sendFields(2, fmt.Sprintf(`"actor": "u42", "cause": %q, "move": "review", "comment": "As asked"`, launch.EffectID))
		time.Sleep(moment)
		require.Equal(t, []string{"seen"}, w.cardNamed("key:T-1").Labels)
		results := w.takeInbox()
		require.NotEmpty(t, results)
		for _, body := range results {
			assert.Nil(t, decode[trigger.LaunchBody](t, body).Comment)
		}

		w.undo("ask")
		card := w.cardNamed("key:T-1")
		assert.Equal(t, "review", card.Column)
		assert.Equal(t, []string{"seen"}, card.Labels)
	})
}

func TestTheHistoryNamesWhatTheApplicationRefused(t *testing.T) {
	virtual(t, "  - {name: start, on: {board: work, to: ready}, do: {move: review, assign: [u1], add_labels: [started]}}\n", func(t *testing.T, w *world) {
		logged := func() ops.LogEntry {
			time.Sleep(moment)
			return decode[api.Page[ops.LogEntry]](t, w.call("GET subscriptions/start/log", "")).Items[0]
		}
		w.sendFields(1, `"actor": "u42", "create": {"board": "work", "column": "ready"}`)
		time.Sleep(moment)
		w.sendFields(2, `"remove_labels": ["started"]`)
		w.sendFields(3, `"add_labels": ["started"]`)
		w.sendFields(4, `"refusal": true, "remove_labels": ["started"]`)
		assert.False(t, logged().Refused, "another change has set that label")

		w.sendFields(5, `"refusal": true, "move": "ready", "unassign": ["u1"]`)
		entry := logged()
		assert.True(t, entry.Refused)
		assert.True(t, strings.HasSuffix(entry.Changed, ", but the application refused the move and the assignees"), entry.Changed)
		assert.Contains(t, w.call("GET effects?changes=true", ""), "but the application refused")
		timeline := decode[api.Page[api.TimelineEntry]](t, w.call("GET cards/key:T-1/timeline", ""))
		assert.Equal(t, []string{"column", "assignees"}, timeline.Items[0].Refused)
		assert.Equal(t, "ready", w.cardNamed("key:T-1").Column, "the refusal fires no ordinary rule")
	})
}

func TestEachConflictOfAChangeHasACode(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		conflicts := func(path, body, code string) {
			t.Helper()
			status, text := w.request("POST "+path, body)
			require.Equal(t, http.StatusConflict, status, text)
			assert.Equal(t, code, decode[api.Problem](t, text).Code)
		}
		w.sendFields(1, `"create": {"board": "work", "column": "todo"}`)
		w.call("POST board-changes", `{"board": "work", "version": 1}`)
		conflicts("card-changes", `{"key": "T-1", "version": 3}`, "version_gap")
		conflicts("card-changes", `{"key": "T-1", "version": 1}`, "version_used")
		conflicts("board-changes", `{"board": "work", "version": 1, "title": "Work"}`, "version_used")
		w.call("DELETE /v1/tenants/"+tenant+"?discard=true", "")
		conflicts("card-changes", `{"key": "T-1", "version": 2}`, "tenant_deleting")
		conflicts("board-changes", `{"board": "work", "version": 2}`, "tenant_deleting")
	})
}

func TestTheAPIAcceptsIntegersAsIDsAndNames(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		for _, board := range []int{12, 13} {
			w.call("POST board-changes", fmt.Sprintf(`{"board": %d, "version": 1, "title": 2027, "columns": [{"id": 7, "name": 1}, {"id": 8}],
				"labels": [{"id": 1, "name": 2, "group": 3}]}`, board))
		}
		w.sendFields(1, `"create": {"board": 12, "column": 7, "links": [42]}`)
		card := w.sendFields(2, `"board": 13, "move": 8, "cause": 5, "state": {"column": 8}`)
		assert.Equal(t, "13/8", card.Board+"/"+card.Column)
	})
}

func TestAnApplicationsIDsMayHaveCapitalsAndUnderscores(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		id := "_" + strings.Repeat("Xy", 31) + "-"
		at := func(method, path string) string { return method + " /v1/tenants/" + id + "/" + path }
		fill := strings.NewReplacer("ID", id).Replace
		w.apply(fill(`tenants: [{id: "ID", name: ` + strings.Repeat("é", 300) + `}, {id: Home}]`))
		assert.Equal(t, strings.Repeat("é", 199)+"…", decode[ops.TenantStatus](t, w.call("GET /v1/tenants/"+id, "")).Name)
		assert.Equal(t, "[]", asJSON(t, decode[api.Page[api.Board]](t, w.call("GET /v1/tenants/Home/boards", "")).Items), "Home is not home")
		assert.Contains(t, w.call("GET /v1/tenants?after=Home", ""), id)

		for _, board := range []string{id, "Work", "work"} {
			w.call(at("POST", "board-changes"), fmt.Sprintf(`{"board": %q, "version": 1, "columns": [{"id": "To_do"}, {"id": "to_do"}, {"id": %q}]}`, board, id))
		}
		w.apply(fill(`tenants: [{id: "ID", bots: [{name: agent, url: "https://app.example/", secret: {env: SECRET}}], triggers: [
			{name: ask, on: {board: "ID", to: To_do}, bot: agent}, {name: pass, on: {board: Work, to: to_do}, do: {move: To_do}}]}]`))
		send := func(key, fields string) api.Card {
			text := w.call(at("POST", "card-changes"), fill(fmt.Sprintf(`{"key": %q, "actor": "u1", %s}`, key, fields)))
			time.Sleep(moment)
			return decode[struct{ Card api.Card }](t, text).Card
		}
		first := send("a", `"version": 1, "create": {"board": "ID", "column": "To_do"}`)
		send("b", `"version": 1, "create": {"board": "Work", "column": "to_do"}`)
		send("c", `"version": 1, "create": {"board": "work", "column": "to_do"}`)
		listed := func(query string) (found []string) {
			for _, card := range decode[api.Page[api.Card]](t, w.call(at("GET", "cards?"+query), "")).Items {
				found = append(found, card.Key+" "+card.Column)
			}
			return found
		}
		assert.Equal(t, []string{"b To_do"}, listed("board=Work"))
		assert.Equal(t, []string{"c to_do"}, listed("board=work&column=to_do"))
		assert.Equal(t, []string{"c to_do"}, listed("board=WORK"), "without an exact match, case is ignored")

		launch := decode[trigger.LaunchBody](t, w.agentLaunches()[0])
		w.call(at("GET", "effects/"+url.PathEscape(launch.EffectID)), "")
		w.call(at("POST", "cards/"+first.Name+"/move"), fill(`{"column": "ID"}`))
		assert.Equal(t, []string{"a " + id}, listed(fill("board=ID&column=ID")))
		send("a", `"version": 2, "board": "Work"`)
		assert.Equal(t, "a", decode[api.Card](t, w.call(at("GET", "cards/"+first.Name), "")).Key, "its former name still finds the card")
		for _, path := range []string{"boards/ID", "boards/ID/view?long=ID", "boards/ID/people", "assignees?board=ID", "display-names?board=ID"} {
			w.call(at("GET", fill(path)), "")
		}
		status, text := w.request(at("PUT", "boards/Work"), `{"name": "Work", "columns": [{"id": "To_do"}]}`)
		assert.Equal(t, http.StatusConflict, status, text)
		w.rejects(at("POST", "boards"), `{"name": "Own", "columns": [{"id": "todo"}]}`, "name")
		w.rejects(at("POST", "boards"), `{"name": "own", "columns": [{"id": "To_do"}]}`, "columns[0].id")

		member := *w.site
		member.admin = decode[struct{ Token string }](t, w.call("POST /v1/tokens", fill(`{"name": "u1", "role": "member", "tenant": "ID"}`))).Token
		member.call(at("GET", "cards"), "")
		status, _ = member.request("GET /v1/tenants/"+strings.ToLower(id)+"/cards", "")
		assert.Equal(t, http.StatusNotFound, status)
	})
}

func TestATenantsLongNameIsCut(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		name := strings.Repeat("n", 500)
		created := decode[api.TenantView](t, w.call("POST /v1/tenants", fmt.Sprintf(`{"id": "Acme_1", "name": %q}`, name)))
		assert.Equal(t, name[:199]+"…", created.Name)
		assert.NotContains(t, w.apply("tenants: [{id: Acme_1, name: "+name+"}]"), "name: ")
		assert.Equal(t, "m"+name[:198]+"…", decode[api.TenantView](t, w.call("PUT /v1/tenants/Acme_1", `{"name": "m`+name+`"}`)).Name)
	})
}

func TestALimitThatIsNoPlainIntegerGetsAWarning(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		limited := func(text string) string {
			return w.apply("tenants: [{id: home, member_limits: {runs_per_month: " + text + "}}]")
		}
		assert.Contains(t, limited("10.000"), "YAML reads 10.000 as 10")
		assert.Contains(t, limited("010000"), "YAML reads 010000 as 4096")
		for _, plain := range []string{"10000", "10_000", "0", "unlimited"} {
			assert.NotContains(t, limited(plain), "YAML reads")
		}
	})
}

// declareWork sends the snapshot of the board work with some further fields, and returns the response.
func (s *site) declareWork(version int, fields string) string {
	s.t.Helper()
	return s.call("POST board-changes", fmt.Sprintf(`{"board": "work", "version": %d, "columns": [{"id": "todo"}], %s}`, version, fields))
}

func TestANewTriggerTakesItsBoardsZone(t *testing.T) {
	const old = "  - {name: old, on: {board: work, to: todo}, do: {due: today}}\n"
	virtual(t, old, func(t *testing.T, w *world) {
		rules := func(comment string) string {
			return "triggers:\n" + strings.Replace(old, "today", "today, comment: "+comment, 1) + `  - {name: due, on: {board: work, to: todo}, do: {due: today, comment: ` + comment + `}}
  - {name: daily, on: {schedule: "0 9 * * *"}, bot: agent}
  - {name: utc, on: {board: work, schedule: "0 9 * * *", zone: UTC}, bot: agent}
  - {name: plain, on: {board: work, to: todo}, bot: agent}
  - {name: side, on: {board: side, to: todo}, do: {due: today}}
`
		}
		zones := func() (all []string) {
			for _, name := range []string{"old", "due", "daily", "utc", "plain", "side"} {
				all = append(all, w.trigger(name).On.Zone)
			}
			return all
		}
		assert.NotContains(t, w.declareWork(1, `"time_zone": "asia/tokyo"`), "warnings")
		w.apply(rules("one"))
		want := []string{"", "Asia/Tokyo", "Asia/Tokyo", "", "", ""}
		assert.Equal(t, want, zones())

		w.declareWork(2, `"time_zone": "Europe/Berlin"`)
		revision := w.trigger("due").Revision
		w.apply(rules("one"))
		assert.Equal(t, revision, w.trigger("due").Revision)
		w.apply(rules("two"))
		assert.Equal(t, want, zones(), "an edit keeps the zone")

		w.call("PUT subscriptions/due", `{"name": "due", "on": {"board": "work", "to": "todo", "zone": "UTC"}, "do": {"due": "today"}}`)
		w.call("PUT subscriptions/plain", `{"name": "plain", "on": {"board": "work", "to": "todo"}, "do": {"due": "today"}}`)
		assert.Equal(t, []string{"", "", "Asia/Tokyo", "", "Europe/Berlin", ""}, zones())

		assert.Contains(t, w.declareWork(3, `"time_zone": "Eastern Time (US & Canada)"`), "is no time zone, and is ignored")
		board := decode[api.Board](t, w.call("GET boards/work", ""))
		assert.Empty(t, board.TimeZone)
		assert.Equal(t, "time_zone", board.Warnings[0].Field)
	})
}

func TestABoardWithOneAssigneeTakesNoSecond(t *testing.T) {
	const old = "  - {name: old, on: {board: work, kinds: [card.labeled]}, do: {assign: [u1, u2]}}\n"
	virtual(t, old, func(t *testing.T, w *world) {
		w.declareWork(1, `"one_assignee": true`)
		const several = `{"name": "new", "on": {%s"kinds": ["card.edited"]}, "do": {"assign": ["u1", "u2"]}}`
		w.rejects("POST subscriptions", fmt.Sprintf(several, `"board": "work", `), "do.assign")
		const warning = "only the last of these people is assigned"
		assert.Contains(t, w.call("POST subscriptions", fmt.Sprintf(several, "")), warning, "the board side takes several")
		assert.Contains(t, w.apply("triggers:\n"+strings.Replace(old, "name: old", "name: old, title: Old", 1)), warning)

		w.sendFields(1, `"create": {"board": "work", "column": "todo", "assignees": ["u3"]}`)
		w.call("POST cards/"+tracker.KeyPrefix+"T-1/assignees", `{"add": ["u4"]}`)
		assert.Equal(t, []string{"u4"}, w.cardNamed("key:T-1").Assignees)
		w.sendFields(2, `"actor": "u4", "add_labels": ["x"]`)
		time.Sleep(moment)
		assert.Equal(t, []string{"u2"}, w.cardNamed("key:T-1").Assignees)
	})
}

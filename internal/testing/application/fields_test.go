package application

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// sendFields sends a change of the card T-1 that has some further fields, and returns the card.
func (s *site) sendFields(version int, fields string) api.Card {
	s.t.Helper()
	text := s.call("POST card-changes", fmt.Sprintf(`{"key": "T-1", "version": %d, %s}`, version, fields))
	return decode[struct{ Card api.Card }](s.t, text).Card
}

func (s *site) rejects(line, body, field string) {
	s.t.Helper()
	status, text := s.request(line, body)
	require.Equal(s.t, http.StatusUnprocessableEntity, status, "%s: %s", body, text)
	assert.Equal(s.t, "body."+field, decode[api.Problem](s.t, text).Errors[0].Field, body)
}

func TestW39_NoEchoIfTheCardEqualsTheState(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		const content = `{"board": "work", "column": "todo", "labels": ["a", "b"], "assignees": ["u1"], "due": "2027-03-31"}`
		const same = `{"column": "todo", "labels": ["b", "a", "b"], "assignees": ["u1"], "due": "2027-03-31"}`
		w.sendFields(1, `"create": `+content+`, "state": `+same)
		w.sendFields(2, `"import": `+content+`, "state": `+same)
		w.sendFields(3, `"comment": "Hello", "state": `+same)
		assert.Empty(t, w.after(moment))
		assert.Contains(t, w.call("GET cards/key:T-1/explain?subscription=sync", ""), "the application already has this state")
		time.Sleep(time.Hour)
		report, err := (&ops.Fsck{Store: w.store}).Check(t.Context())
		require.NoError(t, err)
		assert.Empty(t, report.Findings)

		version := 3
		for _, difference := range [][2]string{
			{`"todo"`, `"ready"`}, {`"a", `, ``}, {`"a"`, `"A"`}, {`"a"`, `"a", "c"`}, {`["u1"]`, `[]`}, {`"2027-03-31"`, `null`}, {`}`, `, "locked": true}`},
		} {
			version++
			card := w.sendFields(version, `"state": `+strings.Replace(same, difference[0], difference[1], 1))
			assert.Len(t, w.after(moment), 1, difference)
			assert.Equal(t, []string{"a", "b"}, card.Labels, "a state is never applied")
		}
	})
}

func TestW39_AnEchoCarriesAResultThatCrossedTheChange(t *testing.T) {
	virtual(t, compactFeed+closer, func(t *testing.T, w *world) {
		w.app.boards = make(map[string]boardChange)
		w.send(change{Key: "T-1", Create: newCard("review")})
		time.Sleep(moment)
		w.send(change{Key: "T-1", AddLabels: []string{"bug"}})
		assert.Len(t, w.after(moment), 2, "the result, which the application ignores, and the echo")
		assert.Equal(t, "done", w.app.card("T-1").Column)
		w.checkCopies(w.app)
	})
}

func TestACardsOwnAddressOverridesTheBoards(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.call("POST board-changes", `{"board": "work", "version": 1, "columns": [{"id": "todo"}], "card_url": "https://app.example/{key}"}`)
		link := func() string {
			return decode[api.DisplayNames](t, w.call("GET display-names?card_name=key:T-1", "")).Cards["key:T-1"].URL
		}
		card := w.sendFields(1, `"create": {"board": "work", "column": "todo", "url": "https://app.example/c/x9"}`)
		assert.Equal(t, "https://app.example/c/x9", card.URL)
		w.sendFields(2, `"title": "Renamed"`)
		assert.Equal(t, "https://app.example/c/x9", link())
		w.sendFields(3, `"url": ""`)
		assert.Equal(t, "https://app.example/T-1", link())
		w.rejects("POST card-changes", `{"key": "T-1", "version": 4, "url": "javascript:alert(1)"}`, "url")
	})
}

func TestATriggerStaysMarkedAfterTheLastLabelIsDeleted(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		const board = `{"board": "work", "columns": [{"id": "todo"}], "version": %d, "labels": [%s]}`
		w.call("POST board-changes", fmt.Sprintf(board, 1, `{"id": "bug", "terminal": true}`))
		assert.Equal(t, []string{"bug"}, decode[api.Board](t, w.call("GET boards/work", "")).TerminalLabels)
		w.call("POST subscriptions", `{"name": "triage", "on": {"board": "work", "to": "todo"}, "do": {"add_labels": ["bug"], "comment": "Seen"}}`)
		w.call("POST board-changes", fmt.Sprintf(board, 2, ""))
		assert.Contains(t, w.call("GET subscriptions/triage", ""), "do.add_labels[0]")
		w.sendFields(1, `"create": {"board": "work", "column": "todo"}`)
		time.Sleep(moment)
		card := decode[api.Card](t, w.call("GET cards/key:T-1", ""))
		assert.Equal(t, 1, card.Comments)
		assert.Empty(t, card.Labels)
	})
}

func TestACompactLaunchIsSmall(t *testing.T) {
	virtual(t, compactFeed, func(t *testing.T, w *world) {
		var names []string
		for i := range 20 {
			names = append(names, fmt.Sprintf("%02d", i)+strings.Repeat("<", tracker.LabelMaxBytes-2))
		}
		description := strings.Repeat("<p>a</p>", tracker.BodyMaxBytes/8)
		w.sendFields(1, fmt.Sprintf(`"create": {"board": "work", "column": "todo", "body": %q, "labels": %[2]s, "assignees": %[2]s}`, description, asJSON(t, names)))
		w.sendFields(2, fmt.Sprintf(`"body": %q`, strings.ToUpper(description)))
		w.call("POST cards/key:T-1/comments", `{"body": "An operator's."}`)
		launches := w.after(moment)
		require.Len(t, launches, 3)
		for _, body := range launches {
			assert.Less(t, len(body), 20_000)
			fields := decode[map[string]json.RawMessage](t, body)
			delete(fields, "comment")
			assert.ElementsMatch(t, []string{"type", "effect_id", "tenant_id", "event", "subscription", "bot", "state"}, slices.Collect(maps.Keys(fields)))
			assert.ElementsMatch(t, []string{"id", "kind", "actor"}, slices.Collect(maps.Keys(decode[map[string]json.RawMessage](t, string(fields["event"])))))
			assert.Equal(t, names, decode[feedLaunch](t, body).State.Labels)
		}
		t.Logf("a launch has %d bytes", len(launches[0]))
		assert.Equal(t, []string{"An operator's."}, slices.Collect(maps.Values(w.app.comments)))

		w.failWith(notFound)
		w.sendFields(3, `"title": "Renamed"`)
		w.failLaunches(1)
		failed := decode[struct{ Items []struct{ ID string } }](t, w.call("GET effects?state=failed", "")).Items[0]
		shown := decode[struct{ Request api.SentRequest }](t, w.call("GET effects/"+strings.ReplaceAll(failed.ID, "/", ","), "")).Request.Body
		assert.Len(t, decode[map[string]json.RawMessage](t, shown), 7, "the launch's page shows the body that was sent")
	})
}

func TestCompactNeedsAFeedWithoutArgs(t *testing.T) {
	virtual(t, compactFeed, func(t *testing.T, w *world) {
		w.rejects("PUT subscriptions/sync", `{"name": "sync", "feed": true, "compact": true, "bot": "app", "args": {"a": "b"}}`, "args")
		w.rejects("POST subscriptions", `{"name": "other", "on": {"kinds": ["card.created"]}, "compact": true, "bot": "app"}`, "compact")
	})
}

func TestABulkChangePausesNoRule(t *testing.T) {
	cards := random.Longer(2 * trigger.MaxPerMinuteDefault)
	virtual(t, "  - {name: mark, on: {board: work, to: done}, do: {add_labels: [finished]}}\n  - {name: next, on: {kinds: [card.labeled]}, do: {assign: [u1]}}\n",
		func(t *testing.T, w *world) {
			for i := range cards {
				w.send(change{Key: strconv.Itoa(i), Import: newCard("todo")})
			}
			for i := range cards {
				w.send(change{Key: strconv.Itoa(i), Move: "done", Bulk: "gesture"})
			}
			time.Sleep(time.Minute)
			require.NotContains(t, w.call("GET subscriptions", ""), "storm")
			w.until("the server is at rest", w.atRest)
			for i := range cards {
				stored, err := tracker.CardGet(t.Context(), w.store, tenant, tracker.KeyedCardID(strconv.Itoa(i)))
				require.NoError(t, err)
				require.Equal(t, []string{"u1"}, stored.Assignees)
			}
		})
}

func TestW31_AResultPassesTheLaunchesOfAnImport(t *testing.T) {
	virtual(t, feed+closer, func(t *testing.T, w *world) {
		w.apply(strings.Replace(configWith(feed+closer), "retry_for: 10m", "rate: 3/s", 1))
		for i := range 200 {
			w.send(change{Key: strconv.Itoa(i), Import: newCard("todo")})
		}
		time.Sleep(time.Second)
		w.send(change{Key: "new", Create: newCard("review")})
		assert.Less(t, len(w.after(2*time.Second)), 20)
		assert.Equal(t, "done", w.app.card("new").Column)
	})
}

func TestAnImportedCardKeepsItsHistory(t *testing.T) {
	const triggers = `
  - {name: answered, on: {kinds: [card.commented]}, when: 'actor.login == card.author', do: {add_labels: [answered]}}
  - {name: old, on: {kinds: [card.commented]}, when: 'card.created_at < timestamp("1999-01-01T00:00:00Z")', do: {add_labels: [old]}}
`
	virtual(t, triggers, func(t *testing.T, w *world) {
		w.sendFields(1, `"import": {"board": "work", "column": "todo", "author": 7, "created_at": "1998-05-04T10:00:00+02:00"}`)
		card := w.sendFields(2, `"import": {"board": "work", "column": "ready"}`)
		assert.Equal(t, time.Date(1998, 5, 4, 8, 0, 0, 0, time.UTC), card.OpenedAt.UTC())
		w.sendFields(3, `"actor": 7, "comment": "Still broken."`)
		time.Sleep(moment)
		assert.ElementsMatch(t, []string{"answered", "old"}, w.keyedCards()["T-1"].Labels)
	})
}

func TestOnADeclaredBoardAMoveMatchesOnlyIDs(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.sendFields(1, `"create": {"board": "work", "column": "todo"}`)
		w.call("POST board-changes", `{"board": "work", "version": 1, "columns": [{"id": "todo"}, {"id": "doing", "name": "Review"}]}`)
		w.sendFields(2, `"comment": "After the takeover"`)
		assert.Equal(t, "review", w.sendFields(3, `"move": "review"`).Column)
		w.rejects("POST card-changes", `{"key": "T-1", "version": 4, "move": "In review"}`, "move")
		w.sendFields(4, `"board": "side", "move": "Ready"`)
	})
}

func TestTheFieldsOfAChange(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		card := w.sendFields(1, `"create": {"board": "work", "column": "todo", "display_name": " NW-1\n03 ", "due": "2027-03-31", "locked": true,
			"labels": ["bug"], "assignees": ["mona"]}`)
		assert.Equal(t, "NW-1 03", card.DisplayName)
		assert.True(t, card.Locked)

		card = w.sendFields(2, `"due": null, "display_name": 104, "remove_labels": ["bug"], "add_labels": ["Bug"], "unassign": ["mona"], "assign": ["@Mona"]`)
		assert.Equal(t, "2027-03-31", card.Due)
		assert.Equal(t, "104", card.DisplayName)
		assert.Equal(t, []string{"Bug"}, card.Labels)
		assert.Equal(t, []string{"@Mona"}, card.Assignees)

		card = w.sendFields(3, `"remove_due": true, "title": "\u001b[31mRed \ud83d", "body": "a\u000bb\r\n\tc\u0000", "comment": "\u0007"`)
		assert.Empty(t, card.Due)
		assert.Equal(t, "\ufffd[31mRed \ufffd", card.Title)
		assert.Equal(t, "a\ufffdb\r\n\tc\ufffd", card.Body)

		card = w.sendFields(4, `"import": {"board": "work", "column": "todo", "title": "\u0008"}`)
		assert.Equal(t, "\ufffd", card.Title)
		assert.Empty(t, card.DisplayName)
		assert.True(t, card.Locked, "an import without locked keeps the lock")
		assert.False(t, w.sendFields(5, `"locked": false`).Locked)

		const inTodo = `{"board": "work", "column": "todo"`
		for fields, field := range map[string]string{
			`"remove_due": true, "due": "2027-03-31"`:       "remove_due",
			`"add_labels": ["a"], "remove_labels": ["a"]`:   "remove_labels[0]",
			`"add_labels": ["\u001b"]`:                      "add_labels[0]",
			`"state": {"labels": []}`:                       "state.column",
			`"state": {"column": " "}`:                      "state.column",
			`"state": {"column": "todo", "due": "soon"}`:    "state.due",
			`"state": {"column": "todo", "labels": [""]}`:   "state.labels[0]",
			`"bulk": "` + strings.Repeat("b", 251) + `"`:    "bulk",
			`"create": ` + inTodo + `, "author": "u1"}`:     "create.author",
			`"import": ` + inTodo + `, "author": " "}`:      "import.author",
			`"import": ` + inTodo + `, "created_at": "no"}`: "import.created_at",
			`"import": ` + inTodo + `}, "locked": true`:     "locked",
			`"delete": true, "display_name": "NW-1"`:        "display_name",
			`"delete": true, "remove_due": true`:            "remove_due",
			`"delete": true, "refusal": true`:               "refusal",
			`"create": ` + inTodo + `}, "refusal": true`:    "refusal",
			`"at": "2027-03-31 09:30"`:                      "at",
			`"board": "my board"`:                           "board",
		} {
			w.rejects("POST card-changes", `{"key": "T-1", "version": 6, `+fields+`}`, field)
		}
		w.sendFields(6, `"delete": true, "bulk": 7, "state": {"column": "todo"}`)
	})
}

func TestABoardsNamesMayHaveAnyCharacters(t *testing.T) {
	virtual(t, feed, func(t *testing.T, w *world) {
		w.call("POST board-changes", `{"board": "work", "version": 1, "title": "Web\nsite \ud83d", "columns": [{"id": "todo", "name": "To\u000bdo"}],
			"people": [{"id": "u1", "name": "Mo\u001bna"}], "labels": [{"id": "l1", "name": "\ude00"}]}`)
		for _, path := range []string{"", "/people", "/labels"} {
			assert.NotRegexp(t, `\\n|\\u00[01]|\\ud`, w.call("GET boards/work"+path, ""))
		}
		w.rejects("POST board-changes", `{"board": "work", "version": 2, "people": [{"id": "u\ud83d"}]}`, "people[0].id")
	})
}

package customevents

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/internal/text/urlpath"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	changeCard = "POST " + home + "/card-changes"
	inTodo     = `{"board":"work","column":"todo"}`
)

const application = `
tenants:
  - id: home
    boards:
      - {name: work, columns: [{id: todo}, {id: ready}, {id: doing}, {id: done, terminal: true}]}
      - {name: issues, columns: [{id: todo}, {id: done, terminal: true}]}
    hooks:
      - {name: github, provider: github, board: issues, columns: {open: todo, closed: done}, secret: {env: SECRET}}
    bots:
      - {name: agent, url: "https://agent.example/launch", secret: {env: SECRET}}
    subscriptions:
      - {name: start, on: {board: work, to: ready}, when: 'card.key != ""', bot: agent, args: {key: "${card.key}"}}
      - {name: take, on: {board: work, to: doing}, do: {assign: ["${actor.login}"]}}
      - {name: go, on: {command: /go}, bot: agent}
`

// change sends a change with some further fields, and requires a status.
func (r *replica) change(want int, key string, version int, fields ...string) string {
	r.Helper()
	head := fmt.Sprintf(`"key":%q,"version":%d`, key, version)
	return r.call(want, changeCard, "{"+strings.Join(append(fields, head), ",")+"}")
}

func keyPath(key string) string { return home + "/cards/" + urlpath.Segment("key:"+key) }

func (r *replica) keyed(key string) api.Card {
	r.Helper()
	return decode[api.Card](r, r.call(http.StatusOK, "GET "+keyPath(key), ""))
}

func TestE9_EachVersionAppliesOnce(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, application, "SECRET")
		assert.Contains(t, r.change(http.StatusConflict, "17", 2), `"expected_version":1`)
		r.call(http.StatusOK, changeCard, `{"key":17,"version":1,"create":`+inTodo+`}`)
		assert.Contains(t, r.change(http.StatusOK, "17", 1, `"create":`+inTodo), `"duplicate":true`)
		assert.Contains(t, r.change(http.StatusConflict, "17", 3), `"expected_version":2`)
		r.change(http.StatusOK, "17", 2, `"comment":"once"`)
		r.change(http.StatusOK, "17", 3)
		r.change(http.StatusOK, "17", 2, `"comment":"once"`)
		r.change(http.StatusConflict, "17", 2, `"comment":"other"`)
		card := r.keyed("17")
		assert.Equal(t, "17", card.Title)
		assert.EqualValues(t, 3, card.Version)
		assert.Equal(t, 1, card.Comments)
		assert.Equal(t, "17", list[api.Card](r, "/cards")[0].Key)

		for _, key := range []string{"17", "unknown"} {
			r.change(http.StatusOK, key, 9, `"delete":true`)
			r.change(http.StatusOK, key, 1, `"create":`+inTodo)
			r.change(http.StatusUnprocessableEntity, key, 10, `"create":`+inTodo)
			r.call(http.StatusNotFound, "GET "+keyPath(key), "")
			r.change(http.StatusOK, key, 20, `"import":`+inTodo)
			assert.EqualValues(t, 20, r.keyed(key).Version)
		}
		assert.Contains(t, r.call(http.StatusOK, "GET "+home+"/audit", ""), "change-card")
	})
}

func TestKeysAndNamesAreNotRewritten(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), application, "SECRET")
	for _, key := range []string{"T-17", "t-17", "a/b", "a,b", "a//../b/", " a b ", "задача 課題", "50%?#", "$key", "work-1", strings.Repeat("k", 250)} {
		r.change(http.StatusOK, key, 1, `"actor":"u42","create":{"board":"work","column":"ready"}`)
		assert.Equal(t, key, r.keyed(key).Key)
		assert.Equal(t, key, decode[api.Card](r, r.call(http.StatusOK, "GET "+home+"/cards/key:"+url.PathEscape(key), "")).Key)
		launch := decode[trigger.LaunchBody](r, wait.Receive(t, "a launch", r.launched).Body)
		assert.Equal(t, key, launch.Card.Key)
		assert.Equal(t, key, launch.Args["key"])
	}
	long := strings.Repeat("ü", tracker.BodyMaxBytes)
	r.change(http.StatusOK, "T-17", 2, `"actor":"@token:U42","move":"doing","add_labels":[" Bug",7],"assign":["https://github.com/mona"]`,
		fmt.Sprintf(`"title":"\n%[1]s","body":%[1]q,"comment":%[1]q`, long))
	r.idle()
	card := r.keyed("T-17")
	assert.Equal(t, []string{" Bug", "7"}, card.Labels)
	assert.Equal(t, []string{"https://github.com/mona", "@token:U42"}, card.Assignees)
	assert.InDelta(t, tracker.TitleMaxBytes-1, len(card.Title), 1)
	assert.InDelta(t, tracker.BodyMaxBytes-1, len(card.Body), 1)
}

func TestE9_ABadChangeNamesItsFieldAndChangesNothing(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), application, "SECRET")
	labels := make([]string, tracker.LabelsMax)
	for i := range labels {
		labels[i] = fmt.Sprintf(`"l%d"`, i)
	}
	r.change(http.StatusOK, "a", 1, `"create":`+inTodo, `"add_labels":[`+strings.Join(labels, ",")+`]`)
	before := r.keyed("a")
	for fields, field := range map[string]string{
		`"move":"nowhere"`:                              "move",
		`"board":"nowhere"`:                             "board",
		`"board":"issues"`:                              "board",
		`"add_labels":["one more"]`:                     "add_labels",
		`"add_labels":["Ab","aB"]`:                      "add_labels[1]",
		`"add_labels":["l1"],"remove_labels":["l1"]`:    "remove_labels[0]",
		`"assign":["@mona","mona"]`:                     "assign[1]",
		`"assign":["` + strings.Repeat("x", 256) + `"]`: "assign[0]",
		`"unassign":[" "]`:                              "unassign[0]",
		`"due":"2027-02-30"`:                            "due",
		`"actor":true`:                                  "actor",
		`"colum":"todo"`:                                "colum",
		`"create":` + inTodo:                            "create",
		`"delete":true`:                                 "title",
	} {
		problem := decode[api.Problem](r, r.change(http.StatusUnprocessableEntity, "a", 2, `"title":"new","comment":"new"`, fields))
		assert.Equal(t, "body."+field, problem.Errors[0].Field, fields)
	}
	assert.Contains(t, r.change(http.StatusUnprocessableEntity, "a", 2, `"import":{"board":"work","column":"done","blocked_by":["work-9"]}`), "body.import.blocked_by[0]")
	assert.Contains(t, r.change(http.StatusUnprocessableEntity, "a", 0), "body.version")
	assert.Contains(t, r.change(http.StatusUnprocessableEntity, "", 1), "body.key")
	assert.Contains(t, r.change(http.StatusUnprocessableEntity, "b", 1), "body.create")
	assert.Equal(t, before, r.keyed("a"))
}

func TestE9_OthersChangeOnlyWhatAnActionCan(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), application, "SECRET")
	r.change(http.StatusOK, "a", 1, `"create":{"board":"work","column":"todo","blocked_by":["key:later"],"links":["ticket:a"]}`)
	for _, body := range []string{`{"title":"x"}`, `{"body":"x"}`, `{"links":[]}`, `{"blocked_by":[]}`} {
		assert.Contains(t, r.call(http.StatusConflict, "PATCH "+keyPath("a"), body), "only its application")
	}
	r.call(http.StatusConflict, "DELETE "+keyPath("a"), "")
	status, text := r.request("DELETE "+home+"/boards/work", "", "Authorization", "Bearer "+r.admin, "If-Match", "*")
	assert.Equal(t, http.StatusConflict, status, text)
	r.call(http.StatusOK, "PATCH "+keyPath("a"), `{"due":"2027-03-31"}`)
	r.call(http.StatusOK, "POST "+keyPath("a")+"/move", `{"column":"done"}`)
	r.call(http.StatusOK, "POST "+keyPath("a")+"/labels", `{"add":["x"]}`)
	assert.EqualValues(t, 1, r.keyed("a").Version)

	page := r.page(r.admin, "cards/key:a")
	assert.Contains(t, page, "key <bdi>a</bdi>")
	assert.NotContains(t, page, "Delete card")

	hook := `{"name":"second","provider":"github","board":"work","columns":{"open":"todo","closed":"done"},"secret":"` + secret + `"}`
	assert.Contains(t, r.call(http.StatusUnprocessableEntity, "POST "+home+"/hooks", hook), "keyed cards")
	connected := fmt.Sprintf(`{"file":%q,"secrets":[{"env":"SECRET","text":%q}]}`, strings.Replace(application, "board: issues", "board: work", 1), secret)
	assert.Contains(t, r.call(http.StatusUnprocessableEntity, "POST /v1/apply", connected), "keyed cards")
}

func TestE8_AnEventMayNameTheCardThatItCreates(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), application+`
      - {name: open, on: {kinds: [alert.firing]}, do: {create: {board: work, title: Alert, links: ["alert:${event.data.name}"]}}}
`, "SECRET")
	r.call(http.StatusUnprocessableEntity, send, `{"id":"1","kind":"alert.resolved","card":"alert:disk","data":{"name":"disk"}}`)
	r.call(http.StatusUnprocessableEntity, send, `{"id":"2","kind":"alert.firing","card":"alert:other","data":{"name":"disk"}}`)
	r.call(http.StatusAccepted, send, `{"id":"3","kind":"alert.firing","card":"alert:disk","data":{"name":"disk"}}`)
	r.call(http.StatusAccepted, send, `{"id":"4","kind":"alert.firing","card":"alert:disk","data":{"name":"disk"}}`)
	require.Len(t, r.cards(), 1)
}

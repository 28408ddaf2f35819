package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// do calls the API with a token, and decodes the answer.
func (s *site) do(t *testing.T, token, method, path, body string, out any) {
	t.Helper()
	a := s.Send(t, token, method, "/v1/tenants/acme"+path, "", body)
	require.Less(t, a.Status, 300, a.Body)
	if out != nil {
		require.NoError(t, json.Unmarshal([]byte(a.Body), out))
	}
}

// cardIn makes a card, and returns its id.
func (s *site) cardIn(t *testing.T, token, title, column string, labels ...string) string {
	t.Helper()
	body, err := json.Marshal(map[string]any{"board": "issues", "column": column, "title": title, "labels": labels})
	require.NoError(t, err)
	var card api.Card
	s.do(t, token, http.MethodPost, "/cards", string(body), &card)
	return card.ID
}

// until reads a page until it has a text.
func (v *visitor) until(t *testing.T, path, text string) (got seen) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		got = v.get(t, path)
		assert.Contains(c, got.Body, text)
	}, servertest.Wait, servertest.Tick)
	return got
}

// shows checks that a page has texts, whatever its markup.
func (s seen) shows(t *testing.T, texts ...string) {
	t.Helper()
	plain := regexp.MustCompile(`\s+`).ReplaceAllString(regexp.MustCompile(`(?s)<title>.*?</title>|<[^>]*>`).ReplaceAllString(s.Body, ""), " ")
	for _, text := range texts {
		require.Contains(t, plain, text)
	}
}

const shipTrigger = `{"name":"ship","bot":"implementer","on":{"board":"issues"},"if":{"columns":["todo"],"labels_all":["ship-it"],"labels_none":["wip"]},"consume":["ship-it"]}`

// From an unmet condition by one click to a run.
func TestCard_TheWayToYes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := setupVirtual(t)
		s.run(t)
		token := s.token(t, trigger.RoleEditor)
		s.do(t, token, http.MethodPost, "/subscriptions", shipTrigger, nil)
		card := "/w/acme/cards/" + s.cardIn(t, token, "Take a <b>name</b>", "todo", "bug")
		editorPage, viewer := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleViewer)

		got := editorPage.until(t, card, "Nothing started")
		got.shows(t, "Why didn’t it start?", "it fires when the card has the label ship-it", "Add ship-it", "Launches implementer, consumes ship-it.", "Nothing started: it has no ship-it")
		require.Contains(t, got.Body, "Take a &lt;b&gt;name&lt;/b&gt;")
		require.NotContains(t, got.Body, "Take a <b>")
		require.NotContains(t, viewer.get(t, card).Body, `method="post" action="`+card, "viewers change nothing")

		got = editorPage.post(t, card+"/labels", "add", "ship-it")
		require.Equal(t, card, got.Path)
		got.shows(t, "implementer starts.", "ship fired")
		servertest.Recv(t, s.Settled)
		got = editorPage.until(t, card, "Run again")
		got.shows(t, "Triggers for this card", "ship started at", "ship fired and consumed ship-it", "Launched implementer")
		require.NotContains(t, got.Body, "removed <span", "the launch tells it")
	})
}

func TestCard_Changes(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	id := s.cardIn(t, token, "One", "todo", "bug")
	card := "/w/acme/cards/" + id
	v := s.as(t, trigger.RoleEditor)

	v.post(t, card+"/move", "column", "done")
	v.post(t, card+"/labels", "remove", "bug")
	v.post(t, card+"/assignees", "add", "mona")
	v.post(t, card+"/comments", "body", "first\r\nsecond <i>")
	v.get(t, card).shows(t, "mona moved it from To do to Done", "mona removed bug", "mona assigned it to mona", "mona commented: “first second &lt;i&gt;”")

	// What somebody else wrote meanwhile is not lost.
	form := v.get(t, card+"/edit")
	version := form.hidden(t, beganField)
	v.post(t, card+"/labels", "add", "docs")
	require.Equal(t, card, v.post(t, card+"/edit", "title", "Two", "body", "*text*", beganField, version).Path, "a new label is no conflict")
	got := v.post(t, card+"/edit", "title", "Three", "body", "mine", beganField, version)
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	got.shows(t, "Someone else has changed it in the meantime", "Theirs Two Yours Three", "Theirs *text* Yours mine")
	require.Contains(t, got.Body, `value="Three"`)
	require.Contains(t, got.Body, ">\nmine</textarea>")
	got = v.post(t, card+"/edit", "title", "", "body", "")
	require.Contains(t, got.Body, `aria-invalid="true"`)
	require.Contains(t, v.get(t, card).Body, "<em>text</em>")

	// A comment that is refused stays in its box.
	long := strings.Repeat("x", 5000)
	got = v.post(t, card+"/comments", "body", long)
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	require.Contains(t, got.Body, long+"</textarea>")
	got.shows(t, "The comment")

	// A long comment is cut, and can be read.
	long = strings.Repeat("word ", 400) + "END"
	v.post(t, card+"/comments", "body", long)
	got = v.get(t, card)
	require.NotContains(t, got.Body, "END")
	more := regexp.MustCompile(`href="([^"]+)">Read all`).FindStringSubmatch(got.Body)[1]
	require.Contains(t, v.get(t, strings.ReplaceAll(more, "&amp;", "&")).Body, "END")

	got = v.post(t, card+"/delete")
	require.Equal(t, "/w/acme/boards/issues", got.Path)
	got = v.get(t, card)
	require.Equal(t, http.StatusNotFound, got.Status)
	got.shows(t, "This card was deleted", "mona deleted it")
	require.Equal(t, http.StatusNotFound, v.get(t, "/w/acme/cards/nobody").Status)
	require.Equal(t, http.StatusNotFound, v.get(t, "/w/other/cards/"+id).Status)

	card = "/w/acme/cards/" + s.cardIn(t, token, "Stays", "todo")
	s.as(t, trigger.RoleViewer).post(t, card+"/delete")
	v.get(t, card).shows(t, "Stays")
}

// A failed launch is sent again, and an unclear one is not without the person's word.
func TestCard_FailedAndUnclear(t *testing.T) {
	t.Parallel()
	s := setup(t)
	answer := make(chan error, 3)
	s.Launch = func(ctx context.Context, _ trigger.LaunchRequest) (trigger.Launched, error) {
		select {
		case err := <-answer:
			return trigger.Launched{RunID: "r"}, err
		case <-ctx.Done():
			return trigger.Launched{}, ctx.Err()
		}
	}
	s.run(t)
	s.Subscribe(t)
	answer <- &trigger.LaunchError{Message: "bot at x: connection refused", Permanent: true}
	card := "/w/acme/cards/" + s.cardIn(t, s.token(t, trigger.RoleEditor), "One", "todo")
	v := s.as(t, trigger.RoleEditor)
	got := v.until(t, card, ">Retry<")
	got.shows(t, "Failed", "connection refused")
	action := regexp.MustCompile(`formaction="([^"]+/replay)"`).FindStringSubmatch(got.Body)[1]
	answer <- nil
	v.post(t, action)
	v.until(t, card, "Run again")
}

// A card says what was written to GitHub, and why it was not. How a launch goes is told there as here,
// so it is no news.
func TestWhatWasWrittenToGitHub(t *testing.T) {
	t.Parallel()
	refused := []trigger.AttemptError{{Message: "GitHub at github.com answered 403 Forbidden", Said: "Resource not accessible", Status: 403}}
	for _, c := range []struct {
		effect api.Effect
		want   string
	}{
		{api.Effect{State: trigger.StateDone, Outcome: trigger.OutcomeWritten}, "Wrote to GitHub"},
		{api.Effect{State: trigger.StateDone, Outcome: trigger.OutcomeUpToDate}, ""},
		{api.Effect{State: trigger.StatePending}, ""},
		{api.Effect{State: trigger.StateDone, Outcome: trigger.OutcomeWritten, Launch: "x"}, ""},
		{api.Effect{State: trigger.StatePending, Attempts: 1, Errors: refused}, "Not written to GitHub yet: GitHub at github.com answered 403 Forbidden: Resource not accessible"},
		{api.Effect{State: trigger.StateFailed, Errors: refused, Launch: "x"}, "<b>A write to GitHub failed: </b>GitHub at github.com answered 403 Forbidden: Resource not accessible"},
	} {
		c.effect.Kind = trigger.KindProjection
		c.effect.Hook = "issues"
		var got strings.Builder
		for _, line := range wrote(&c.effect, "GitHub") {
			got.WriteString(string(line.What))
		}
		assert.Equal(t, c.want, got.String())
	}
}

// What an import brought was done by nobody.
func TestImportedCard(t *testing.T) {
	t.Parallel()
	e := &api.TimelineEntry{}
	e.Kind = tracker.KindImported
	require.EqualValues(t, "Updated to match GitHub", (&told{cardPage: &cardPage{words: &editor.Vocabulary{}, titles: titles{call: &call{}}}}).entry(e).Did)
	e.ToColumn = "todo"
	require.EqualValues(t, "Imported from GitHub", (&told{cardPage: &cardPage{words: &editor.Vocabulary{}, titles: titles{call: &call{}}}}).entry(e).Did)
}

// A card's page has what the board and the first page of explanations leave out.
func TestCardWithManyLabelsAndTriggers(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	for i := range 100 {
		sub := trigger.Subscription{TenantID: "acme", ID: fmt.Sprintf("a%03d", i), Revision: 1}
		sub.On.BoardID = "elsewhere"
		require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), &sub))
	}
	editorPage := s.token(t, trigger.RoleEditor)
	s.do(t, editorPage, "POST", "/subscriptions", `{"name":"z","bot":"implementer","on":{"board":"issues","to":"done"},"if":{"labels_all":["l9"]},"consume":["l9"]}`, nil)
	id := s.cardIn(t, editorPage, "Many", "todo", "l1", "l2", "l3", "l4", "l5", "l6", "l7", "l8", "l9")
	v := s.as(t, trigger.RoleViewer)
	board := v.get(t, "/w/acme/boards/issues").Body
	require.Contains(t, board, `armed">l9</span><span class="label hue4">l1<`)
	require.Contains(t, board, ">l7</span><span>+1<")
	require.NotContains(t, board, ">l8<")
	card := v.get(t, "/w/acme/cards/"+id).Body
	require.Contains(t, card, ">l8<")
	require.Regexp(t, "Triggers for this card|Why didn’t it start", card)
}

// A card on the board has room for one avatar, and counts the other assignees.
func TestCardWithSeveralAssignees(t *testing.T) {
	t.Parallel()
	s := setup(t)
	editorPage := s.token(t, trigger.RoleEditor)
	s.do(t, editorPage, "POST", "/cards", `{"board":"issues","column":"todo","title":"One","assignees":["a"]}`, nil)
	s.do(t, editorPage, "POST", "/cards", `{"board":"issues","column":"todo","title":"Three","assignees":["a","b","c"]}`, nil)
	board := s.as(t, trigger.RoleViewer).get(t, "/w/acme/boards/issues").Body
	require.Contains(t, board, "+2 assignees")
	require.NotContains(t, board, "+0 assignees")
}

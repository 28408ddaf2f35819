package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// asking makes a run that has reported a link and asks a question.
func (s *site) asking(t *testing.T, seq int64, change func(*trigger.Run)) string {
	t.Helper()
	return s.effect(t, seq, trigger.StateRunning, func(e *trigger.Effect) {
		e.Event.BoardID = "issues"
		e.Run = &trigger.Run{State: trigger.RunNeedsInput, Text: "Is <b> in https://ci.example/log right?", URL: "https://git.example/octo/hello/pull/7", StartedAt: e.UpdatedAt}
		change(e.Run)
	})
}

func TestAnswerField(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	first := s.asking(t, 1, func(*trigger.Run) {})
	exited := s.asking(t, 2, func(r *trigger.Run) { r.Exited = true })
	s.asking(t, 3, func(r *trigger.Run) { r.AnswerAtURL = true })
	editorPage, viewer := s.as(t, trigger.RoleEditor), s.as(t, trigger.RoleViewer)
	for _, path := range []string{"cards/card-1", "runs/1,greet", "attention"} {
		page := editorPage.get(t, "/w/acme/"+path).Body
		require.Contains(t, page, `name="text:1/greet" form="answer-1/greet"`, path)
		require.Contains(t, page, `<form id="answer-1/greet" method="post" action="/w/acme/runs/1,greet/answer"`, path)
		require.NotContains(t, viewer.get(t, "/w/acme/"+path).Body, "Your answer", path)
	}
	page := editorPage.get(t, "/w/acme/attention").Body
	require.Contains(t, page, `name="text:2/greet"`, "each run with the same question has its field")
	require.NotContains(t, page, `name="text:3/greet"`)
	require.NotContains(t, editorPage.get(t, "/w/acme/cards/card-3").Body, "Your answer")

	editorPage.post(t, "/w/acme/runs/1,greet/answer", "text:1/greet", "yes", "question", "Ready?").shows(t, "another question")
	editorPage.post(t, "/w/acme/runs/1,greet/answer", "text:1/greet", "yes,\r\n<i>it</i> is").shows(t, "implementer gets your answer.")
	row, err := s.Mem.EffectGet(t.Context(), "acme", first)
	require.NoError(t, err)
	require.Equal(t, "yes,\n<i>it</i> is", row.Answers()[0].Text)
	editorPage.get(t, "/w/acme/runs/1,greet").shows(t, "mona wrote: yes, &lt;i&gt;it&lt;/i&gt; is")
	editorPage.post(t, "/w/acme/runs/2,greet/answer", "text:2/greet", "no").shows(t, "starts a new run")
	require.Equal(t, trigger.StatePending, s.state(t, exited))
}

func TestTheResultIsOnTheCard(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.asking(t, 1, func(*trigger.Run) {})
	v := s.as(t, trigger.RoleViewer)
	const link = `<a class="result" href="https://git.example/octo/hello/pull/7"`
	board := v.get(t, "/w/acme/boards/issues")
	require.Contains(t, board.Body, link)
	board.shows(t, "Pull request #7")
	card := v.get(t, "/w/acme/cards/card-1").Body
	require.Regexp(t, `(?s)id="panel".*`+link, card)
	require.Contains(t, card, `Is &lt;b&gt; in <a href="https://ci.example/log"`)
}

func TestLinked(t *testing.T) {
	t.Parallel()
	link := func(address string) string {
		return `<a href="` + address + `" rel="noopener nofollow">` + address + `</a>`
	}
	for text, want := range map[string]string{
		"see (https://a.example/x?y=1&z=2).": "see (" + link("https://a.example/x?y=1&amp;z=2") + ").",
		`https://a.example/"><script>`:       link("https://a.example/") + "&#34;&gt;&lt;script&gt;",
		"https://a.example/is-cu…":           "https://a.example/is-cu…",
		"javascript:alert(1)":                "javascript:alert(1)",
	} {
		require.Equal(t, want, string(linked(text).html()))
	}
}

func TestBotFormSetsRights(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	save := func(rights ...string) []trigger.Right {
		form := []string{"etag", "*", "kind", "pull", "may-pull", "", "may-http", "label"}
		for _, right := range rights {
			form = append(form, "may-pull", right)
		}
		require.Equal(t, http.StatusOK, v.post(t, "/w/acme/bots/"+servertest.BotID+"/edit", form...).Status)
		bot, err := s.Mem.Bots().Get(t.Context(), "acme", servertest.BotID)
		require.NoError(t, err)
		require.Equal(t, trigger.BotPull, bot.Kind)
		return bot.May
	}
	require.Nil(t, save("read", "move", "comment"), "the default")
	require.Equal(t, []trigger.Right{trigger.RightRead, trigger.RightLabel}, save("read", "label"))
	require.Contains(t, v.get(t, "/w/acme/bots/"+servertest.BotID+"/edit").Body, `name="may-pull" value="label" checked`)
	require.Equal(t, []trigger.Right{trigger.RightNone}, save())
}

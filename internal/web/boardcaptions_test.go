package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheBoardPromisesOnlyWhatItsRulesDo(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.work(t)
	token := s.token(t, trigger.RoleEditor)
	for _, body := range []string{
		`{"name":"reply","bot":"implementer","on":{"board":"work","kinds":["card.commented"]},"if":{"columns":["doing"]}}`,
		`{"name":"last","bot":"implementer","on":{"board":"work","to":"done"},"if":{"columns":["backlog","done"]}}`,
		`{"name":"odd","on":{"board":"work"},"if":{"labels_all":["a"]},"when":"card.title == \"<b>\"","do":{"add_labels":["b"]}}`,
	} {
		s.do(t, token, http.MethodPost, "/subscriptions", body, nil)
	}
	v := s.as(t, trigger.RoleViewer)
	board := v.get(t, "/w/acme/boards/work")
	board.shows(t, "A comment starts implementer")
	board.shows(t, "the trigger odd applies")
	require.Equal(t, 1, strings.Count(board.Body, "Any card starts"))
	for _, html := range []string{
		`class="col" data-column="backlog"`, `class="col" data-column="doing"`, `class="col armed" data-column="done"`,
		`title="When a card has a and card.title == &#34;&lt;b&gt;&#34; is true, add the label b"`,
	} {
		require.Contains(t, board.Body, html)
	}
	require.Contains(t, v.get(t, "/w/acme/triggers").Body,
		`When a card on <b>work</b> has <span class="label hue10 deep">a</span> and <code>card.title == &#34;&lt;b&gt;&#34;</code> is true`)

	s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"fix","bot":"implementer","on":{"board":"work","command":"fix"}}`, nil)
	v.get(t, "/w/acme/boards/work").shows(t, "In every column, /fix starts implementer. Other triggers: odd")
}

package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The card was created, but was neither moved nor commented on.
func TestATriggerWhoseEventHappenedIsNotFolded(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	for name, spec := range map[string]string{
		"a-moved":   `"on":{"board":"issues","to":"done"}`,
		"b-comment": `"on":{"kinds":["card.commented"]}`,
		"c-word":    `"on":{"kinds":["card.created"]},"when":"card.title.contains('invoice')"`,
	} {
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"`+name+`","bot":"implementer",`+spec+`}`, nil)
	}
	s.run(t)
	page := s.as(t, trigger.RoleEditor).until(t, "/w/acme/cards/"+s.cardIn(t, token, "Invoice is wrong", "todo"), "Nothing started")
	require.Regexp(t, `(?s)<b>c-word</b>.*<b>a-moved</b>.*more trigger.*<b>b-comment</b>`, page.Body)
}

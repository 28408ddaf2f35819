package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// The names are in the opposite order of the triggers' distances from a card that was created with billing.
func TestExplanationsLeadWithTheNearestTrigger(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	for name, spec := range map[string]string{
		"e": `"on":{"kinds":["card.labeled"]},"if":{"labels_all":["billing"]},"do":{"assign":["maria"]}`,
		"d": `"if":{"labels_all":["billing","paid"]},"bot":"implementer"`,
		"c": `"on":{"board":"issues"},"if":{"columns":["done"]},"for":"3d","bot":"implementer"`,
		"b": `"if":{"labels_all":["x","y"]},"bot":"implementer"`,
		"a": `"on":{"schedule":"@daily"},"bot":"implementer"`,
	} {
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"`+name+`",`+spec+`}`, nil)
	}
	s.run(t)
	card := "/cards/" + s.cardIn(t, token, "Invoice", "todo", "billing")
	page := s.as(t, trigger.RoleEditor).until(t, "/w/acme"+card, "Why didn’t it start?")
	require.Regexp(t, `(?s)start\?</h3></summary>\s*<details open>\s*<summary>[^\n]*<b>e</b>.*<b>d</b>.*<b>c</b>`, page.Body)

	var explained api.Page[ops.Explanation]
	s.do(t, token, http.MethodGet, card+"/explain", "", &explained)
	var order []string
	for _, x := range explained.Items {
		order = append(order, x.Subscription)
	}
	require.Equal(t, []string{"e", "d", "c", "b", "a"}, order)
}

package web

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The test follows the steps of "Copy a board with its rules" in docs/reference/members.md.
func TestAnApplicationCopiesABoardWithItsRules(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/subscriptions", `{"name":"mark","on":{"board":"$site","to":"To do"},"do":{"add_labels":["Bug"]}}`)
		s.post(s.editor, "/board-changes", `{"board":"$site2","version":1,"title":"Copy","columns":[{"id":"$todo2","name":"To do"}],"labels":[{"id":"$bug2","name":"Bug"}]}`)

		var list api.Page[json.RawMessage]
		s.do(t, s.member, http.MethodGet, "/subscriptions", "", &list)
		require.Len(t, list.Items, 1)
		newIDs := strings.NewReplacer(strings.Fields(hexed("$site $site2 $todo $todo2 $bug $bug2"))...)
		var fields map[string]json.RawMessage
		require.NoError(t, json.Unmarshal([]byte(newIDs.Replace(string(list.Items[0]))), &fields))
		delete(fields, "status")
		fields["name"] = json.RawMessage(`"mark-copy"`)
		body, err := json.Marshal(fields)
		require.NoError(t, err)
		s.post(s.member, "/subscriptions", string(body))

		s.change("$one", `"create":{"board":"$site2","column":"$todo2","title":"Door"}`)
		card, err := tracker.CardGet(t.Context(), s.Mem, "acme", tracker.KeyedCardID(hexed("$one")))
		require.NoError(t, err)
		assert.Equal(t, []string{hexed("$bug2")}, card.Labels)
	})
}

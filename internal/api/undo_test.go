package api

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestUndoContinuesUnderOneAuditEntry(t *testing.T) {
	t.Parallel()
	const path, body = "/v1/tenants/acme/subscriptions/greet/undo", `{"since":"2h","comment":"<Sorry> & thanks"}`
	b := setup(t)
	b.Subscribe(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	step := func(query string) (out undo.Summary) {
		a := b.post(t, editor, path+query, body)
		require.Equal(t, http.StatusOK, a.Status, a.Body)
		require.NoError(t, json.Unmarshal([]byte(a.Body), &out))
		return out
	}
	id := b.rowIn(t, 1, trigger.StateClaimed, func(row *trigger.Effect) { // the first call waits for it
		row.Kind = trigger.KindAction
		row.ClaimID = "claim"
		row.NotBefore = b.Mem.Now().Add(time.Hour)
	})
	first := step("")
	require.NotEmpty(t, first.Next)
	entry := b.entries(t, "acme", 1)[0]
	require.Contains(t, entry.Changes[0].After, first.Absolute())

	for name, a := range map[string]answer{
		"another editor":  b.post(t, b.role(t, trigger.RoleEditor, "acme", "other"), path+"?continue="+first.Next, body),
		"another trigger": b.post(t, editor, "/v1/tenants/acme/subscriptions/other/undo?continue="+first.Next, body),
		"another period":  b.post(t, editor, path+"?continue="+newCursor("undo", asJSON(undo.Place{ID: entry.ID})), body),
		"another comment": b.post(t, editor, path+"?continue="+first.Next, `{"comment":"Hello"}`),
		"with reactions":  b.post(t, editor, path+"?continue="+first.Next, `{"reactions":true,`+body[1:]),
		"a dry run's":     b.post(t, editor, path+"?continue="+newCursor("undo", asJSON(undo.Place{Since: first.Since})), body),
		"no place":        b.post(t, editor, path+"/dry-run?continue="+newCursor("undo", asJSON(undo.Place{Seq: 5})), body),
		"no cursor":       b.post(t, editor, path+"?continue=x", body),
	} {
		require.Equal(t, http.StatusUnprocessableEntity, a.Status, name)
		require.Contains(t, a.Body, "query.continue", name)
	}

	row, err := b.Mem.EffectGet(t.Context(), "acme", id)
	require.NoError(t, err)
	require.NoError(t, b.Mem.EffectUpdate(t.Context(), row.Fence(), trigger.SetField("not_before", first.Since, trigger.StateClaimed)))
	for last := first; last.Next != ""; {
		last = step("?continue=" + last.Next)
		require.Equal(t, first.Since, last.Since)
	}
	b.entries(t, "acme", 1)

	require.Contains(t, b.post(t, editor, path, `{"comment":" "}`).Body, "body.comment")
	for _, since := range []string{"", " ", "soon", "-2h", "2999-01-01"} {
		a := b.post(t, editor, path, `{"since":"`+since+`"}`)
		require.Equal(t, http.StatusUnprocessableEntity, a.Status, since)
		require.Contains(t, a.Body, "body.since", since)
	}
}

package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (a answer) bulk(t *testing.T) (out Bulk) {
	t.Helper()
	require.Less(t, a.Status, 300, a.Body)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &out))
	return out
}

func TestBulkByAPI(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.Subscribe(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "night shift")
	var ids []string
	for i := range 12 {
		ids = append(ids, b.rowIn(t, int64(i+1), trigger.StateFailed))
	}
	const at = "/v1/tenants/acme/effects/bulk"
	before := b.state(t)
	prepared := b.post(t, editor, at, `{"action":"replay","filter":{"state":"failed","reason":"exhausted","older_than":"30m"},"note":"the bot is back"}`)
	require.Equal(t, http.StatusCreated, prepared.Status)
	bulk := prepared.bulk(t)
	require.Equal(t, before, b.state(t), "nothing is touched")
	require.Equal(t, 12, bulk.Count)
	require.Equal(t, ids[:10], bulk.Sample)
	require.Len(t, bulk.Digest, 64)
	require.Equal(t, "token:night shift", bulk.By)
	require.False(t, bulk.Finished)
	require.Equal(t, bulk, b.get(t, editor, at+"/"+bulk.ID).bulk(t))

	changed := "/v1/tenants/acme/effects/" + url.PathEscape(ids[3])
	require.Equal(t, 200, b.post(t, editor, changed+"/discard", "").Status)
	done := b.post(t, editor, at+"/"+bulk.ID+"/run", fmt.Sprintf(`{"digest":%q}`, bulk.Digest)).bulk(t)
	require.True(t, done.Finished)
	require.Equal(t, []int{12, 11, 1}, []int{done.Done, done.Applied, done.Refused})
	require.Equal(t, done, b.get(t, editor, at+"/"+bulk.ID).bulk(t))
	e := b.get(t, editor, "/v1/tenants/acme/effects/"+url.PathEscape(ids[0])).effect(t)
	require.Equal(t, trigger.StatePending, e.State)
	require.Equal(t, "token:night shift", e.History[0].By)
	require.Equal(t, "the bot is back", e.History[0].Note)
	require.Equal(t, trigger.StateDiscarded, b.get(t, editor, changed).effect(t).State)

	stopped := b.post(t, editor, at, `{"action":"rerun","filter":{"state":"done"}}`).bulk(t)
	require.Zero(t, stopped.Count)
	require.Equal(t, []string{}, stopped.Sample)
	stopped = b.post(t, editor, at, `{"action":"discard","filter":{"state":"failed"}}`).bulk(t)
	b.rowIn(t, 50, trigger.StateFailed)
	stopped = b.post(t, editor, at+"/"+stopped.ID+"/stop", "").bulk(t)
	require.True(t, stopped.Stopped)
	before = b.state(t)
	stopped = b.post(t, editor, at+"/"+stopped.ID+"/run", fmt.Sprintf(`{"digest":%q}`, stopped.Digest)).bulk(t)
	require.True(t, stopped.Stopped)
	require.Equal(t, before, b.state(t))

	other := b.role(t, trigger.RoleEditor, "other", "o")
	for _, c := range []call{
		{method: http.MethodGet, path: at + "/nothing"},
		{method: http.MethodPost, path: at + "/nothing/run", body: `{"digest":"x"}`},
		{method: http.MethodPost, path: at + "/nothing/stop"},
	} {
		require.Equal(t, 404, b.write(t, editor, c).Status, c.path)
	}
	// Another tenant can't see the bulk decision.
	require.Equal(t, 404, b.get(t, other, "/v1/tenants/other/effects/bulk/"+bulk.ID).Status)
	require.Equal(t, 404, b.post(t, other, "/v1/tenants/other/effects/bulk/"+bulk.ID+"/stop", "").Status)
	require.Equal(t, 200, b.get(t, b.token(t, "acme"), at+"/"+bulk.ID).Status, "a viewer may look")
}

package api

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPagesOfEffects(t *testing.T) {
	t.Parallel()
	b := setup(t)
	want := b.rows(t, "acme", 25)
	slices.Reverse(want)
	b.rows(t, "other", 25)
	viewer := b.token(t, "acme")
	walk := func(query string) (ids []string, pages int) {
		after := ""
		for {
			p := b.page(t, viewer, "/v1/tenants/acme/effects?"+query+"&after="+url.QueryEscape(after))
			require.NotNil(t, p.Items)
			for _, e := range p.Items {
				ids = append(ids, e.ID)
			}
			pages++
			if p.Next == "" {
				return ids, pages
			}
			require.Regexp(t, `^[A-Za-z0-9_-]+$`, p.Next, "it goes into an address as it is")
			require.NotContains(t, p.Next, "acme", "it is opaque")
			after = p.Next
			require.Less(t, pages, 100)
		}
	}
	for query, pages := range map[string]int{"limit=7": 4, "limit=1": 25, "limit=5": 5, "limit=25": 1, "limit=100": 1, "": 1} {
		ids, n := walk(query)
		require.Equal(t, want, ids, query)
		require.Equal(t, pages, n, query)
	}
	done, pages := walk("state=done&limit=2")
	require.Equal(t, []string{want[4], want[9], want[14], want[19], want[24]}, done)
	require.Equal(t, 3, pages)
	none, _ := walk("state=failed")
	require.Empty(t, none)

	t.Log("rows that come in between change nothing")
	p := b.page(t, viewer, "/v1/tenants/acme/effects?limit=20")
	b.rows(t, "acme", 30)
	p = b.page(t, viewer, "/v1/tenants/acme/effects?after="+p.Next)
	require.Len(t, p.Items, 5)
	require.Equal(t, want[20], p.Items[0].ID)
}

func TestGetEffect(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ids := b.rows(t, "acme", 2)
	token := b.token(t, "acme")
	for _, id := range ids {
		for _, escaped := range []string{url.PathEscape(id), strings.NewReplacer("/", "%2f", "|", "%7c").Replace(id)} {
			a := b.get(t, token, "/v1/tenants/acme/effects/"+escaped)
			require.Equal(t, http.StatusOK, a.Status)
			var e Effect
			require.NoError(t, json.Unmarshal([]byte(a.Body), &e))
			require.Equal(t, id, e.ID)
			require.Equal(t, tracker.KindCreated, e.EventKind)
			require.Equal(t, servertest.IssueCard(), e.CardID)
			require.Equal(t, e.State.Live(), e.NotBefore != nil)
		}
	}
	short := b.get(t, token, "/v1/tenants/acme/effects/"+url.PathEscape(trigger.ShortID(ids[1]))).effect(t)
	require.Equal(t, ids[1], short.ID)
	for _, id := range []string{"3/greet", "2/nobody", "2/projection:greet", "2", "acme/000000000003|greet", "acme/000000000001|sub-2", "other/000000000001|greet", "acme/000000000001!"} {
		a := b.get(t, token, "/v1/tenants/acme/effects/"+url.PathEscape(id))
		require.Equal(t, http.StatusNotFound, a.Status, id)
		require.Equal(t, httpcall.NotFound, a.problem(t).Detail)
	}
}

// countedList counts the rows that lists of effects read.
type countedList struct {
	trigger.Store
	read int
}

func (c *countedList) EffectList(ctx context.Context, p trigger.EffectQuery) ([]trigger.Effect, error) {
	rows, err := c.Store.EffectList(ctx, p)
	c.read += len(rows)
	return rows, err
}

// With a filter that no index serves, each page reads a limited number of rows. Pages may be
// short, but together they have all matching rows.
func TestAFilteredListReadsABoundedNumberOfRows(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	counted := &countedList{}
	b := setup(t)
	counted.Store, b.api.Store = b.api.Store, counted
	ids := b.rows(t, "acme", 12_000)
	row, err := b.Mem.EffectGet(t.Context(), "acme", ids[0])
	require.NoError(t, err)
	row.ID, row.BotID = trigger.EffectID(row.Event.ID(), "sub-2"), "bot-2~aaaaaa"
	_, err = b.Mem.EffectMaterialize(t.Context(), "acme", []trigger.Effect{*row})
	require.NoError(t, err)
	viewer := b.token(t, "acme")
	var found []string
	pages := 1
	for after := ""; ; pages++ {
		counted.read = 0
		p := b.page(t, viewer, "/v1/tenants/acme/effects?bot=bot-2~aaaaaa&after="+after)
		require.LessOrEqual(t, counted.read, 5000)
		for _, e := range p.Items {
			found = append(found, e.ID)
		}
		if after = p.Next; after == "" {
			break
		}
	}
	require.Equal(t, 3, pages)
	require.Equal(t, []string{row.ID}, found)
}

func (a answer) effect(t *testing.T) (e EffectDetail) {
	t.Helper()
	require.Equal(t, http.StatusOK, a.Status, a.Body)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &e))
	return e
}

func TestDecisionsByAPI(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "night shift")
	calls := b.writes(t)
	ofRows := b.subscription(t, "greet")
	ofRows.ID = "sub-9"
	ofRows.Revision = 1
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), ofRows))
	for op, want := range map[string]struct {
		state  trigger.State
		action trigger.Action
	}{
		"replay-effect": {trigger.StatePending, trigger.ActionReplay}, "rerun-effect": {trigger.StatePending, trigger.ActionRerun},
		"discard-effect": {trigger.StateDiscarded, trigger.ActionDiscard}, "release-effect": {trigger.StatePending, trigger.ActionRelease},
		"resolve-effect": {trigger.StateDone, trigger.ActionConfirm},
	} {
		e := b.write(t, editor, calls[op]).effect(t)
		require.Equal(t, calls[op].touches, e.ID)
		require.Equal(t, want.state, e.State, "%s: %s", op, e.Reason)
		require.Len(t, e.History, 1)
		require.Equal(t, want.action, e.History[0].Action)
		require.Equal(t, "token:night shift", e.History[0].By, op)
		row, err := b.Mem.EffectGet(t.Context(), "acme", e.ID)
		require.NoError(t, err)
		require.Equal(t, want.state, row.State, op)
		// The second time the row is no longer in that state.
		a := b.write(t, editor, calls[op])
		require.Equal(t, http.StatusConflict, a.Status, op)
		require.Contains(t, a.problem(t).Detail, "the launch is "+string(want.state), op)
		// A row that does not exist, and ids of other forms.
		for _, id := range []string{"acme/000000000999|greet", "acme/000000000101>greet", "acme/000000000101!"} {
			gone := calls[op]
			gone.path = strings.Replace(gone.path, url.PathEscape(calls[op].touches), url.PathEscape(id), 1)
			require.Equal(t, 404, b.write(t, editor, gone).Status, "%s %s", op, id)
		}
		gone := calls[op]
		gone.path = strings.Replace(gone.path, url.PathEscape(calls[op].touches), "s3cret%7B", 1)
		a = b.write(t, editor, gone)
		require.Equal(t, 422, a.Status, op)
		require.Equal(t, "path.effect", a.problem(t).Errors[0].Field)
	}
	require.Equal(t, "run-9", b.get(t, editor, "/v1/tenants/acme/effects/"+url.PathEscape(calls["resolve-effect"].touches)).effect(t).RunID)
	// All kinds of ids work in a path if they are percent-encoded.
	for i, id := range []string{trigger.PoisonID("acme/000000000301"), trigger.ProjectionEffectID("acme/000000000302", "p-1")} {
		row := trigger.Effect{ID: id, TenantID: "acme", State: trigger.StateFailed, Kind: trigger.KindEvent, Lane: "x", EventSeq: int64(301 + i), UpdatedAt: b.Mem.Now()}
		_, err := b.Mem.EffectMaterialize(t.Context(), "acme", []trigger.Effect{row})
		require.NoError(t, err)
		require.Equal(t, trigger.StatePending, b.post(t, editor, "/v1/tenants/acme/effects/"+url.PathEscape(id)+"/replay", "").effect(t).State)
	}
	// A claimed row can't be replayed.
	id := b.rowIn(t, 400, trigger.StateClaimed)
	a := b.post(t, editor, "/v1/tenants/acme/effects/"+url.PathEscape(id)+"/replay", "{}")
	require.Equal(t, http.StatusConflict, a.Status)
	require.Equal(t, "the launch is claimed, it must be failed", a.problem(t).Detail)
}

func TestSendingAgainIsSaidTwice(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.Subscribe(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	path := "/v1/tenants/acme/effects/" + url.PathEscape(b.rowIn(t, 1, trigger.StateReconcile))
	shown := b.get(t, editor, path).effect(t)
	require.NotNil(t, shown.StartedAt)
	body := func(at time.Time) string {
		text, err := json.Marshal(map[string]any{"as": "send_again", "delivery_started_at": at, "confirm": true, "note": "asked the bot's people"})
		require.NoError(t, err)
		return string(text)
	}
	a := b.post(t, editor, path+"/resolve", body(shown.StartedAt.Add(-time.Second)))
	require.Equal(t, http.StatusConflict, a.Status, "an older delivery")
	require.Contains(t, a.problem(t).Detail, "out of date")
	e := b.post(t, editor, path+"/resolve", body(*shown.StartedAt)).effect(t)
	require.Equal(t, trigger.StatePending, e.State)
	require.Nil(t, e.StartedAt)
	require.Equal(t, "asked the bot's people", e.History[0].Note)
	require.Equal(t, http.StatusConflict, b.post(t, editor, path+"/resolve", body(*shown.StartedAt)).Status, "once")
}

func TestFiltersByAPI(t *testing.T) {
	t.Parallel()
	b := setup(t)
	token := b.token(t, "acme")
	b.Subscribe(t)
	for i, s := range trigger.States() {
		b.rowIn(t, int64(i+1), s)
	}
	for query, n := range map[string]int{
		"": 9, "state=waiting": 1, "state=held": 1, "state=running": 1, "state=reconcile": 1, "state=discarded": 1, "subscription=greet": 9, "subscription=sub-2~aaaaaa": 0,
		"bot=" + servertest.BotID: 9, "bot=x~aaaaaa": 0, "reason=exhausted": 1, "reason=poison": 0, "older_than=30m": 9, "older_than=2h": 0,
		"newer_than=30m": 0, "newer_than=2h": 9, "state=failed&reason=exhausted&bot=" + servertest.BotID + "&older_than=30m&newer_than=90m": 1,
	} {
		require.Len(t, b.page(t, token, "/v1/tenants/acme/effects?"+query).Items, n, query)
	}
	e := b.get(t, token, "/v1/tenants/acme/effects/"+url.PathEscape("acme/000000000005|greet")).effect(t)
	require.Equal(t, trigger.ReasonExhausted, e.Reason)
	require.Equal(t, "status 503", e.Errors[0].Message)
	require.EqualValues(t, 5, e.Event.Seq)
	require.NotNil(t, e.History)
}

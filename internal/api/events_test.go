package api

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestEventsInBothOrders(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	b.newCard(t, "c1")
	for i := range 6 {
		require.Equal(t, 200, b.send(t, e, "PATCH", acme+"/cards/c1", "", fmt.Sprintf(`{"title":"t%d"}`, i)).Status)
	}
	require.NoError(t, b.Store.EventRemoveMany(t.Context(), "acme", []int64{1, 2, 5}))
	for order, want := range map[string][][]int64{
		"":     {{}, {3, 4}, {6}, {7}}, // holes leave pages short
		"asc":  {{}, {3, 4}, {6}, {7}},
		"desc": {{7, 6}, {4}, {3}},
	} {
		var pages [][]int64
		for after := int64(0); len(pages) == 0 || after != 0; {
			page := as[eventPage](t, 200, b.get(t, e, fmt.Sprintf("%s/events?limit=2&order=%s&after=%d", acme, order, after)))
			seqs := []int64{}
			for i := range page.Items {
				seqs = append(seqs, page.Items[i].Seq)
			}
			pages, after = append(pages, seqs), page.Next
		}
		require.Equal(t, want, pages, order)
	}
	require.Empty(t, as[eventPage](t, 200, b.get(t, e, "/v1/tenants/acme/events?order=desc&after=1")).Items)
	require.Equal(t, 422, b.get(t, e, acme+"/events?order=new").Status)
}

func TestEventsAndEffectsOfACard(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	b.newCard(t, "c1")
	for i := range 4 {
		require.Equal(t, 200, b.send(t, e, "PATCH", acme+"/cards/c1", "", fmt.Sprintf(`{"title":"t%d"}`, i)).Status)
	}
	var seqs []int64
	for after := ""; ; {
		page := as[Page[trigger.Event]](t, 200, b.get(t, e, acme+"/cards/c1/events?limit=2&after="+after))
		for _, ev := range page.Items {
			seqs = append(seqs, ev.Seq)
		}
		if after = page.Next; after == "" {
			break
		}
	}
	require.Equal(t, []int64{5, 4, 3, 2, 1}, seqs)
	require.EqualValues(t, 3, as[trigger.Event](t, 200, b.get(t, e, acme+"/events/3")).Seq)
	require.Equal(t, 404, b.get(t, e, acme+"/events/99").Status)
	other := b.role(t, trigger.RoleViewer, "other", "o")
	for _, path := range []string{"/events/3", "/cards/c1/events", "/cards/c1/effects", "/cards/c1/comments", "/cards/c1", "/cards/c1/comments/x"} {
		a := b.get(t, other, "/v1/tenants/other"+path)
		require.Equal(t, 404, a.Status, path)
		require.Equal(t, b.get(t, other, acme+path).Body, a.Body, path)
	}
	require.Empty(t, as[Page[Effect]](t, 200, b.get(t, e, acme+"/cards/c1/effects")).Items)
	require.Equal(t, 404, b.get(t, e, acme+"/cards/none/effects").Status)
	require.Equal(t, 404, b.get(t, e, acme+"/cards/none/events").Status)

	var want []string
	for i := range 25 {
		id := b.rowIn(t, int64(i%5)+1, trigger.StateFailed, func(row *trigger.Effect) {
			row.CardID, row.SubscriptionID = "c1", fmt.Sprintf("sub-%02d", i)
			row.ID = trigger.EffectID(trigger.EventID("acme", row.EventSeq), row.SubscriptionID)
		})
		want = append(want, id)
	}
	slices.Sort(want)
	slices.Reverse(want)
	var got []string
	for after := ""; ; {
		page := as[Page[Effect]](t, 200, b.get(t, e, acme+"/cards/c1/effects?limit=7&after="+after))
		for i := range page.Items {
			got = append(got, page.Items[i].ID)
		}
		if after = page.Next; after == "" {
			break
		}
	}
	require.Equal(t, want, got)
	shown := as[CardDetail](t, 200, b.get(t, e, acme+"/cards/c1")).Effects
	require.Len(t, shown, 20)
	require.Equal(t, want[0], shown[0].ID)
	require.Equal(t, []any{trigger.StateFailed, trigger.ReasonExhausted, "sub-24", servertest.BotID}, []any{shown[0].State, shown[0].Reason, shown[0].Subscription, shown[0].Bot})
}

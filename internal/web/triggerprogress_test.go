package web

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestATriggersPageShowsProgress(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.run(t)
	v := s.as(t, trigger.RoleEditor)
	s.cardIn(t, s.token(t, trigger.RoleEditor), "Invoice", "todo", "billing")
	v.edit(t, "new").set("name", "bill", "event", eventLabeled, "if.labels_all", "billing", "bot", noBot+"assign", "do.assign", "maria").send("")
	require.NotContains(t, v.get(t, "/w/acme/triggers/bill").Body, `id="progress"`)
	bill, err := s.Mem.Subscriptions().Get(t.Context(), "acme", "bill")
	require.NoError(t, err)
	_, err = s.Mem.EffectMaterialize(t.Context(), "acme", []trigger.Effect{{
		ID: trigger.EffectID(trigger.EventID("acme", 9), bill.ID), TenantID: "acme", Kind: trigger.KindAction, SubscriptionID: bill.ID,
		State: trigger.StatePending, NotBefore: s.Mem.Now().Add(time.Hour), Bulk: true,
	}})
	require.NoError(t, err)
	v.get(t, "/w/acme/triggers/bill").shows(t, "In progress: 0 of 1 card.")
}

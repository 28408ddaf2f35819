package api

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW30_EachTenantsAuditLogHasItsPart(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	fleet := outage.Seed(t, b.Mem, 2)
	bulk := b.post(t, admin, "/v1/effects/bulk", `{"action":"discard","filter":{"state":"failed","reason":"exhausted"}}`).bulk(t)
	run := func() answer {
		return b.post(t, admin, "/v1/effects/bulk/"+bulk.ID+"/run", `{"digest":"`+bulk.Digest+`"}`)
	}

	var saves atomic.Int32
	b.Store.On("AuditSave", func(context.Context) error {
		if saves.Add(1) == 4 { // after the fleet's entry, and both revisions of the first tenant's
			return errors.New("no space")
		}
		return nil
	})
	assert.Equal(t, http.StatusServiceUnavailable, run().Status)
	assert.Equal(t, map[string]int{"503 discarded": 2}, fleet.Changed(t, b.Mem), "no change without an entry")
	assert.Equal(t, 4, run().bulk(t).Applied)

	for own, other := range map[string]string{"t000": "t001", "t001": "t000"} {
		log := b.get(t, admin, "/v1/tenants/"+own+"/audit")
		entries := body[Page[AuditEntry]](t, log, http.StatusOK).Items
		require.Len(t, entries, 1)
		assert.Equal(t, "discard of 2 launches", entries[0].Changes[0].Name)
		assert.NotContains(t, log.Body, other)
	}
	editor := b.role(t, trigger.RoleEditor, "t000", "e")
	assert.Equal(t, http.StatusNotFound, b.get(t, editor, "/v1/effects/bulk/"+bulk.ID).Status)
	assert.Equal(t, http.StatusNotFound, b.get(t, editor, "/v1/tenants/t000/effects/bulk/"+bulk.ID).Status)
	assert.True(t, b.post(t, admin, "/v1/effects/bulk", `{"action":"release","filter":{"state":"held"}}`).names(t, "body.action"))
	assert.True(t, b.post(t, admin, "/v1/effects/bulk", `{"action":"replay","filter":{"state":"failed"},"corrected":true}`).names(t, "body.corrected"))
}

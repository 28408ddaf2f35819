package web

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/server/api"
)

func TestAuditShowsATriggersOldValues(t *testing.T) {
	t.Parallel()
	before := json.RawMessage(`{"name":"ship","if":{"labels_all":["a","b"]},"do":{"move":"review"},"args":{"key":"old-token"},"status":{"revision":1}}`)
	after := json.RawMessage(`{"name":"ship","title":"Ship it","if":{"labels_all":["a"]},"do":{"move":"doing"},"args":{"key":"new-token"},"status":{"revision":2}}`)
	row := changeOf(&api.AuditEntry{Changes: []api.AuditChange{
		{Kind: "subscription", Name: "ship", Before: before, After: after},
		{Kind: "subscription", Name: "created", After: after},
		{Kind: "subscription", Name: "paused", Before: after, After: after},
	}})
	require.Equal(t, []string{
		"ship (What it sends: changed; Move to: review → doing; Has the label: a, b → a; Title: none → Ship it)", "created", "paused",
	}, row.Of)
}

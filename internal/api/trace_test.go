package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

const callersParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

// Every change of a card keeps the trace of its call.
func TestTraceOfEachChange(t *testing.T) {
	t.Parallel()
	b := setup(t)
	token := b.token(t, "")
	for op, c := range b.boardWrites(t) {
		if strings.HasSuffix(op, "-board") || op == "run-subscription" || tries(op) {
			continue
		}
		req := b.requestAs(t, c.method, c.path, token, c.body, "")
		if op == "delete-card" || op == "edit-card" {
			req.Header.Set("If-Match", b.get(t, token, c.path).Header.Get("Etag"))
		}
		req.Header.Set("Traceparent", callersParent)
		before := len(b.Events(t))
		require.Equal(t, c.status, b.do(t, req).Status, op)
		events := b.Events(t)[before:]
		require.NotEmpty(t, events, op)
		for _, e := range events {
			want := ""
			if e.Kind != tracker.KindCreated || op == "create-card" {
				want = callersParent
			}
			require.Equal(t, want, e.TraceParent, "%s: %s", op, e.Kind)
		}
	}
}

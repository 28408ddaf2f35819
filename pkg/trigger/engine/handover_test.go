package engine

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// An evicted tenant frees its room, and its insert in flight is ignored: the tail reads those events.
func TestHandover_EvictsATenant(t *testing.T) {
	t.Parallel()
	event := func(seq int64) []trigger.Event {
		return []trigger.Event{{Seq: seq, Source: trigger.SourceBoard, LoggedAt: time.Now()}}
	}
	var h handover
	h.reset(true)
	h.begin("acme", 1)(event(1), nil)
	inFlight := h.begin("acme", 1)
	require.Equal(t, 1, h.size)

	for i := range 2 * recentMax {
		h.begin(strconv.Itoa(i), 1)(nil, nil)
	}
	inFlight(event(2), nil)
	require.Equal(t, recentMax, h.tenants.Len())
	require.Zero(t, h.size)
	require.Zero(t, h.take("acme", 0, 1))
}

// The tail reads the events of large cards that don't fit.
func TestT6_TheHandoverIsBoundedInBytes(t *testing.T) {
	t.Parallel()
	card := &tracker.Card{Body: strings.Repeat("x", tracker.BodyMaxBytes)}
	var h handover
	h.reset(true)
	for seq := range int64(100) {
		h.begin("acme", 1)([]trigger.Event{{Seq: seq + 1, Source: trigger.SourceBoard, LoggedAt: time.Now()}}, []*tracker.Card{card})
	}
	require.Len(t, h.take("acme", 0, 1).cards, 31)
	require.Zero(t, h.bytes)
}

package stream_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// shortReads fails its test if a read returns more than some events.
type shortReads struct {
	trigger.Store
	t    *testing.T
	most int
}

func (s shortReads) EventList(ctx context.Context, tenantID string, after, upTo int64) ([]trigger.Event, error) {
	events, err := s.Store.EventList(ctx, tenantID, after, upTo)
	assert.LessOrEqual(s.t, len(events), s.most)
	return events, err
}

func TestT6_AHubReadsLargeEventsInPages(t *testing.T) {
	streamed(t, enginetest.AcceptsAll, func(t *testing.T, here, there *enginetest.Replica, _ *atomic.Int64) {
		t.Helper()
		const events = 100
		here.Streams.Store = shortReads{here.Store, t, 64}
		news := follow(t, here.Streams, "")
		enginetest.Pass(time.Second) // the hub reads the small event of c1, which would make a page one event longer
		body := strings.Repeat("x", 64<<10)
		for i := range events {
			there.Change(t, enginetest.Tenant, fmt.Sprint("large", i), func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "A card", Body: body}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: enginetest.Mona}, nil
			})
		}
		enginetest.Pass(time.Minute)
		changes, _, err := news.all()
		require.NoError(t, err)
		require.Len(t, changes, events)
	})
}

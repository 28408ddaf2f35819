package scenarios_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pagedLog records the pages that a janitor asks for, and may be away.
type pagedLog struct {
	trigger.EventLog
	away  bool
	pages []int
}

func (r *pagedLog) EventRefs(ctx context.Context, tenantID string, after, upTo int64, limit int) ([]trigger.EventRef, error) {
	if r.away {
		return nil, errors.New("no primary")
	}
	r.pages = append(r.pages, limit)
	return r.EventLog.EventRefs(ctx, tenantID, after, upTo, limit)
}

// The janitor removes less at a time after failures, and as much as before once
// it works again (R4, retention).
func TestR4_TheJanitorsPagesGrowAgain(t *testing.T) {
	enginetest.Virtual(t, nil, func(t *testing.T, r *enginetest.Replica) {
		_, err := r.Store.HeadLift(t.Context(), enginetest.Tenant)
		require.NoError(t, err)
		paged := &pagedLog{EventLog: r.Store}
		j := &maintenance.Janitor{
			Cards: r.Store, Log: paged, Heads: r.Store, Outbox: r.Store, Clock: r.Store, Logger: zerolog.Nop(),
		}
		clean := func(n int) {
			for range n {
				_ = j.Clean(t.Context())
				enginetest.Pass(25 * time.Hour) // a tenant with nothing to remove rests for a day
			}
		}
		clean(1)
		paged.away = true
		clean(10)
		paged.away = false
		clean(8)
		require.Equal(t, []int{500, 10, 20, 40, 80, 160, 320, 500, 500}, paged.pages)
	})
}

package enginetest

import (
	"context"
	"sync/atomic"

	"github.com/triggerd/triggerd/pkg/boardmem"
)

// ClockedStore has a clock of its own.
type ClockedStore struct {
	*boardmem.Store

	Syncs        atomic.Int32
	CurrentEpoch atomic.Int64
	Err          error
}

func (c *ClockedStore) Epoch() int64 { return c.CurrentEpoch.Load() }

func (c *ClockedStore) ClockSync(context.Context) error {
	c.Syncs.Add(1)
	return c.Err
}

package engine

import (
	"context"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/store/restored"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkRestorePause hands a keyed card's timer or sweep back to the announcer while a restore's pause lasts. Such a row
// was already due in the backup.
func (c *candidate) checkRestorePause(ctx context.Context) (*rows.Obstacle, error) {
	concerned := restored.Holds(c.Row) && !c.Foreseen && !c.skipsTimeChecks()
	if !concerned {
		return nil, nil
	}
	pause, err := c.v.root().restore.Pause(ctx, c.v.Store)
	if pause == nil {
		return nil, rows.Lookup(err)
	}
	return rows.Suspend(trigger.Reason(waitcause.RestorePaused)), nil
}

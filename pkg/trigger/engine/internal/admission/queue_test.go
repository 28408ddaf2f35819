package admission

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// commandsOf is a store whose commands have this duration.
type commandsOf time.Duration

func (c commandsOf) CommandDuration() time.Duration { return time.Duration(c) }
func (commandsOf) SharingDelay() time.Duration      { return 0 }

func TestALaneThatOnlyWaitsForTheDatabaseKeepsItsQueue(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		command, attempt time.Duration
		queued           int
	}{
		"a slow bot":                    {command: 5 * ms, attempt: 600 * ms, queued: 0},
		"a slow database":               {command: 300 * ms, attempt: 600 * ms, queued: 8 * 24},
		"a slow bot on a slow database": {command: 300 * ms, attempt: 3000 * ms, queued: 0},
	} {
		p := NewPool(64, time.Second, time.Minute)
		p.Store = commandsOf(c.command)
		lane := rows.Lane{TenantID: "acme", Name: "bot"}
		for range paceKnown {
			p.RecordDuration(lane, c.attempt)
		}
		require.Equal(t, Reservation{Lane: lane, Slots: 24, Queued: c.queued}, p.Reserve(lane, 64, true), name)
	}
}

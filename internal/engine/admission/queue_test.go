package admission

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/rows"
)

// commandsOf is a store whose commands have this duration.
type commandsOf time.Duration

func (c commandsOf) CommandDuration() time.Duration { return time.Duration(c) }
func (commandsOf) SharingDelay() time.Duration      { return 0 }

func TestW9_OnlyALaneThatWaitsForTheDatabaseKeepsItsQueue(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		command, request, attempt time.Duration
		queued                    int
	}{
		"a slow bot":                    {command: 5 * ms, request: 590 * ms, attempt: 600 * ms, queued: 0},
		"a slow database":               {command: 300 * ms, request: 5 * ms, attempt: 600 * ms, queued: 8 * 24},
		"an action on a slow database":  {command: 300 * ms, attempt: 600 * ms, queued: 8 * 24},
		"a slow bot on a slow database": {command: 300 * ms, request: 300 * ms, attempt: 600 * ms, queued: 0},
		"many commands in each attempt": {command: 300 * ms, request: 5 * ms, attempt: 3000 * ms, queued: 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, lane := poolOn(c.command)
			for range paceKnown {
				if c.request > 0 {
					done := p.Lend(lane, 0, func() {})
					time.Sleep(c.request)
					done()
				}
				p.RecordDuration(lane, c.attempt)
			}
			require.Equal(t, Reservation{Lane: lane, Slots: 24, Queued: c.queued}, p.Reserve(lane, 64, true), name)
		})
	}
}

func TestW9_ABotThatHangsGetsNoQueueOnASlowDatabase(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, lane := poolOn(time.Second)
		for range paceKnown {
			p.Take(lane)
			defer p.Lend(lane, 0, func() {})()
		}
		time.Sleep(2 * slotWaitMax)
		require.Equal(t, Reservation{Lane: lane, Slots: 24 - paceKnown}, p.Reserve(lane, 64, true))
	})
}

func poolOn(command time.Duration) (*Pool, rows.Lane) {
	p := NewPool(64, time.Second, time.Minute)
	p.Store = commandsOf(command)
	return p, rows.Lane{TenantID: "acme", Name: "bot"}
}

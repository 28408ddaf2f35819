package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// queueBehind gives the bot launches that took 24 seconds, some in flight, and n queued ones. Only the first is late.
func (s *waitScene) queueBehind(inFlight, n int) {
	for range 30 {
		done := s.other(trigger.StateDone)
		done.Outcome = trigger.OutcomeLaunched
		done.ClaimedAt = done.CreatedAt
		done.DoneAt = done.CreatedAt.Add(24 * time.Second)
	}
	for range inFlight {
		s.other(trigger.StateClaimed)
	}
	for i := 1; i < n; i++ {
		row := s.launch(1000+i, s.row.State)
		row.Reason = s.row.Reason
		row.NotBefore = s.now
		s.others = append(s.others, row)
	}
}

func TestBacklogInStatusAndOnTheBotsPage(t *testing.T) {
	t.Parallel()
	secondReplica := func(s *waitScene) {
		require.NoError(s.t, s.Mem.Replicas().Save(s.t.Context(), &trigger.Replica{Name: "two", Revision: 1, At: s.now.Add(time.Hour), Slots: 16}))
	}
	ordered := func(s *waitScene) {
		s.sub.Order = trigger.OrderTrigger
		s.row.State = trigger.StateWaiting
		s.row.Reason = trigger.ReasonOrder
	}
	for name, c := range map[string]struct {
		inFlight, queued int
		arrange          func(*waitScene)
		want             string
	}{
		"requests":     {24, 156, nil, "156 queued; 24 at once, 24 s each; about 3 minutes left"},
		"long":         {24, 2400, nil, "2,400 queued; 24 at once, 24 s each; about 40 minutes left"},
		"two replicas": {30, 150, secondReplica, "150 queued; 30 at once, 24 s each; about 2 minutes left"},
		"max_running":  {0, 20, (*waitScene).useSlots, "20 queued; 1 at once, 24 s each; about 8 minutes left"},
		"order":        {1, 20, ordered, "20 queued; 1 at once, 24 s each; about 8 minutes left"},
		"rate":         {0, 20, (*waitScene).useRate, "20 queued; at most 1/h; about 20 hours left"},
		"paused":       {0, 20, pausedFor("acme", "crm", 0), "20 queued; the bot is paused"},
		"stalled":      {0, 20, nil, "20 queued; 24 at once, 24 s each; no replica has claimed the next one"},
		"daily limit":  {24, 20, func(s *waitScene) { s.useDailyLimit(60, 54) }, "24 s each; the daily launch limit allows 6 more today"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newWaitScene(t)
			if c.arrange != nil {
				c.arrange(s)
			}
			s.queueBehind(c.inFlight, c.queued)
			s.start()
			status := s.cli.run(t, "status")
			require.Equal(t, 1, strings.Count(withoutWraps(status.out+status.err), c.want), status)
			require.Contains(t, s.page("bots/crm"), c.want)
			fleet, err := (&ops.Health{Store: s.Mem}).Check(t.Context(), "")
			require.NoError(t, err)
			require.Len(t, fleet.Backlogs, 1)
		})
	}
}

func TestStatusCountsTheWholeQueue(t *testing.T) {
	t.Parallel()
	s := newWaitScene(t)
	s.queueBehind(24, 156)
	s.start()
	require.Contains(t, s.cli.run(t, "status").out, "156 launches of crm waiting")
}

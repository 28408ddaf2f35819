package scenarios_test

import (
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (s *scene) oneRunAtOnce() {
	s.editBot(func(b *trigger.Bot) {
		b.Reports = true
		b.RunningMax = 1
	})
}

// rowOf returns the launch for a card.
func (s *scene) rowOf(card string) trigger.Effect {
	s.t.Helper()
	for _, row := range s.replicas[0].Rows(s.t, tenant) {
		if row.CardID == card {
			return row
		}
	}
	require.FailNow(s.t, "the card has no launch", card)
	return trigger.Effect{}
}

func (s *scene) finishRun(card string) {
	s.t.Helper()
	s.replicas[0].Report(s.t, new(s.rowOf(card)), trigger.RunSucceeded, "")
}

func failsWith(status int) behavior {
	return func(card string) error {
		if rejectsBad(card) == nil {
			return nil
		}
		return &trigger.LaunchError{Message: strconv.Itoa(status), Status: status}
	}
}

func TestW13_A500FreesItsSlot(t *testing.T) {
	play(t, 2, rejectsBad, func(t *testing.T, s *scene) {
		s.oneRunAtOnce()
		s.send("bad", 10)
		var longest time.Duration
		for range 8 {
			good := s.send("good", 1)
			longest = max(longest, s.await(5*time.Second, good...))
			enginetest.Pass(time.Second)
			s.finishRun(good[0])
			enginetest.Pass(30 * time.Second)
		}
		t.Logf("a good launch waited for up to %s", longest)
	})
}

func TestW13_AnUnclearResponseKeepsItsSlot(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		status int
		replay trigger.ReplayClass
	}{
		"a timeout":              {0, trigger.ReplaySafe},
		"a 502":                  {http.StatusBadGateway, trigger.ReplaySafe},
		"a 504":                  {http.StatusGatewayTimeout, trigger.ReplaySafe},
		"a 500 of an unsafe bot": {http.StatusInternalServerError, trigger.ReplayUnsafe},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 1, failsWith(c.status), func(t *testing.T, s *scene) {
				s.oneRunAtOnce()
				s.editBot(func(b *trigger.Bot) { b.Replay = c.replay })
				bad := s.send("bad", 1)[0]
				enginetest.Pass(100 * time.Millisecond)
				s.behave(rejectsBad, 0) // a later 500 says nothing about the first request
				good := s.send("good", 1)[0]
				enginetest.Pass(2 * time.Minute)

				waiting := s.rowOf(good)
				require.NoError(t, ops.NameWaits(t.Context(), s.store, tenant, &waiting))
				require.NotNil(t, waiting.WaitsFor)
				require.EqualValues(t, waitcause.SlotsInDoubt, waiting.WaitsFor.Code)
				require.Contains(t, waiting.WaitsFor.Text, trigger.ShortID(s.rowOf(bad).ID))

				s.replicas[0].Decide(t, s.rowOf(bad).ID, trigger.ActionDiscard)
				s.await(time.Minute+time.Second, good)
			})
		})
	}
}

func TestW13_AReportAfterA500ExceedsTheLimit(t *testing.T) {
	play(t, 1, rejectsBad, func(t *testing.T, s *scene) {
		s.oneRunAtOnce()
		bad := s.send("bad", 2)
		good := s.send("good", 2)
		s.await(time.Second, good[0])
		enginetest.Pass(time.Second)
		for _, card := range bad {
			s.report(s.rowOf(card), nil)
		}
		require.Equal(t, 3, s.replicas[0].Count(t, trigger.StateRunning))

		began := time.Now()
		s.finishRun(good[0])
		s.finishRun(bad[0])
		enginetest.Pass(90 * time.Second)
		require.Empty(t, s.since(began), "one run is left")
		s.finishRun(bad[1])
		s.await(time.Second, good[1])
	})
}

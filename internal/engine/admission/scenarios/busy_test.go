package scenarios_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestW35_ABusyBotGetsMostOfItsLimit(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		bot                 behavior
		limit, seconds      int
		workTime, writeTime time.Duration
	}{
		"a window of 5":       {bot: window(5), limit: 5, seconds: 30},
		"a window of 50":      {bot: window(50), limit: 50, seconds: 20},
		"a bucket of 5":       {bot: bucket(5, 5), limit: 5, seconds: 30},
		"a bucket of 50":      {bot: bucket(50, 50), limit: 50, seconds: 20},
		"a slow database":     {bot: window(50), limit: 50, seconds: 30, writeTime: 60 * time.Millisecond},
		"a deep bucket":       {bot: bucket(5, 50), limit: 5, seconds: 60},
		"a shallow bucket":    {bot: bucket(20, 5), limit: 20, seconds: 60},
		"no burst":            {bot: bucket(5, 1), limit: 5, seconds: 90},
		"a window, slow work": {bot: window(5), limit: 5, seconds: 90, workTime: 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 2, c.bot, func(t *testing.T, s *scene) {
				s.behave(c.bot, max(c.workTime, 10*time.Millisecond))
				s.store.writeTime.Store(int64(c.writeTime))
				n := c.limit * c.seconds
				share := float64(c.seconds) / s.await(10*time.Minute, s.send("c", n)...).Seconds()
				rejected := float64(len(s.all())-n) / float64(n)
				t.Logf("%.2f of the limit; %.2f rejected requests and %.2f claims for a launch", share, rejected, float64(s.store.claimed.Load())/float64(n))
				require.GreaterOrEqual(t, share, 0.8)
				require.LessOrEqual(t, rejected, 0.5)
				require.Less(t, int(s.store.claimed.Load()), n*3/2, "a launch that waits is not claimed")
			})
		})
	}
}

func TestW35_ABusyBotCatchesUpAfterABurst(t *testing.T) {
	play(t, 2, window(5), func(t *testing.T, s *scene) {
		cards := s.send("c", 12)
		for range 140 {
			enginetest.Pass(700 * time.Millisecond)
			cards = append(cards, s.send("c", 1)...)
		}
		require.Less(t, s.await(time.Second, cards...), 5*time.Second)
	})
}

func TestW35_ThePaceRisesAndIsForgotten(t *testing.T) {
	play(t, 2, window(5), func(t *testing.T, s *scene) {
		cards := s.send("c", 600)
		enginetest.Pass(15 * time.Second)
		s.behave(accepts, 0)
		// The search for the limit takes one of several paths. The pace rises from the rejection that has ended it.
		rejected := slices.DeleteFunc(s.all(), func(r request) bool { return r.err == nil })
		require.NotEmpty(t, rejected)
		deadline := rejected[len(rejected)-1].at.Add(49 * time.Second)
		s.await(time.Until(deadline), cards...)
		enginetest.Pass(time.Minute)
		before := s.store.paceCommands.Load()
		s.await(time.Second, s.send("c", 50)...)
		require.Equal(t, before, s.store.paceCommands.Load())
		pauses, err := s.store.Pauses().List(t.Context(), "")
		require.NoError(t, err)
		require.Empty(t, pauses)
	})
}

// The bot accepts an earlier request during the rest.
func TestW35_ARestLastsAsLongAsTheBotAsks(t *testing.T) {
	t.Parallel()
	for _, rest := range []time.Duration{2 * time.Second, 40 * time.Second} {
		t.Run(rest.String(), func(t *testing.T) {
			play(t, 2, accepts, func(t *testing.T, s *scene) {
				s.behave(accepts, rest-100*time.Millisecond-rest/8)
				s.send("slow", 1)
				enginetest.Pass(100 * time.Millisecond)
				s.behave(func(string) error { return busy(rest) }, 0)
				cards := s.send("c", 1)
				enginetest.Pass(1500 * time.Millisecond)
				s.behave(accepts, 0)
				s.await(time.Minute, append(cards, s.send("c", 4)...)...)
				requests := s.all()
				require.Error(t, requests[1].err)
				require.WithinRange(t, requests[2].at, requests[1].at.Add(rest), requests[1].at.Add(rest+400*time.Millisecond))
			})
		})
	}
}

func TestW35_TheRestOfABotThatStaysBusyGrows(t *testing.T) {
	t.Parallel()
	for _, retryAfter := range []time.Duration{0, time.Second} {
		t.Run(retryAfter.String(), func(t *testing.T) {
			play(t, 2, func(string) error { return busy(retryAfter) }, func(t *testing.T, s *scene) {
				cards := s.send("c", 50)
				enginetest.Pass(4 * time.Minute)
				began := time.Now()
				enginetest.Pass(5 * time.Minute)
				require.LessOrEqual(t, len(s.since(began)), 9)
				s.behave(accepts, 0)
				s.await(75*time.Second, cards...)
			})
		})
	}
}

func TestW5_ABotThatIsBusyOnceADayIsNotPausedForGood(t *testing.T) {
	play(t, 1, accepts, func(t *testing.T, s *scene) {
		for range 8 {
			s.behave(func(string) error { return busy(time.Second) }, 0)
			cards := s.send("c", 1)
			enginetest.Pass(500 * time.Millisecond)
			s.behave(accepts, 0)
			s.await(10*time.Second, cards...)
			s.stops[0]()
			enginetest.Pass(20 * time.Hour)
			s.stops[0] = s.replicas[0].StartCore(t)
		}
	})
}

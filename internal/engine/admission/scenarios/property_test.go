package scenarios_test

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// condition is how a bot is for a while. In each, it rejects the bad launches.
type condition struct {
	name     string
	behavior behavior
	workTime time.Duration
}

func outages() []condition {
	return []condition{
		{name: "unreachable", behavior: func(string) error { return errUnreachable }},
		{name: "failing", behavior: failsAll},
		{name: "failing slowly", behavior: failsAll, workTime: 20 * time.Second},
		{name: "in maintenance", behavior: func(string) error { return busy(30 * time.Second) }},
		{name: "busy without a time", behavior: func(string) error { return busy(0) }},
	}
}

func workingConditions() []condition {
	return []condition{
		{name: "well", behavior: accepts},
		{name: "slow", behavior: accepts, workTime: 3 * time.Second},
		{name: "limited by a window", behavior: window(5)},
		{name: "limited by a bucket", behavior: bucket(2, 4)},
	}
}

func (s *scene) enter(c condition, rejects behavior) {
	s.t.Log(time.Now().Format(time.TimeOnly), c.name)
	s.behave(func(card string) error { return cmp.Or(c.behavior(card), rejects(card)) }, c.workTime)
}

// playHistories takes a bot through random conditions, while good and bad launches arrive and replicas restart. It
// calls check when the bot works again. rejects is the bot's response to the bad launches.
func playHistories(t *testing.T, count uint64, rejects behavior, check func(s *scene, good, bad []string)) {
	t.Helper()
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer(count); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			play(t, 1+r.IntN(3), accepts, func(t *testing.T, s *scene) {
				var good, bad []string
				for range 1 + r.IntN(4) {
					all := append(outages(), workingConditions()...)
					s.enter(all[r.IntN(len(all))], rejects)
					for range 3 {
						good = append(good, s.send("good", r.IntN(12))...)
						bad = append(bad, s.send("bad", r.IntN(8))...)
						enginetest.Pass(time.Duration(r.IntN(30_000)) * time.Millisecond)
					}
					if i := r.IntN(3 * len(s.replicas)); i < len(s.replicas) {
						s.stops[i]()
						s.stops[i] = s.replicas[i].StartCore(t)
					}
				}
				working := workingConditions()
				s.enter(working[r.IntN(len(working))], rejects)
				check(s, good, bad)
			})
		})
	}
}

// untriedBound is how long an untried launch may wait once its bot works again.
func untriedBound(queued int) time.Duration {
	return 2*time.Minute + time.Duration(queued)*5*time.Second
}

func TestW35_EveryAcceptableLaunchArrives(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	playHistories(t, 12, rejectsBad, func(s *scene, good, bad []string) {
		untried := slices.DeleteFunc(slices.Clone(good), s.hasFailed)
		bound := untriedBound(len(good) + len(bad))
		recovered := time.Now()
		s.await(bound, untried...)
		retries := engine.RetryCapDefault + time.Duration(len(bad))*time.Minute
		s.await(time.Until(recovered.Add(bound+retries)), good...)
	})
}

func TestW35_EveryAcceptableLaunchPassesOnesThatAreAlwaysBusy(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, retryAfter := range []time.Duration{0, time.Second} {
		t.Run("Retry-After "+retryAfter.String(), func(t *testing.T) {
			t.Parallel()
			playHistories(t, 2, busyForBad(retryAfter), func(s *scene, good, bad []string) {
				retries := engine.RetryCapDefault + time.Duration(len(bad))*3*time.Minute
				s.await(untriedBound(len(good)+len(bad))+retries, good...)
			})
		})
	}
}

// hasFailed reports whether a card's launch has used an attempt.
func (s *scene) hasFailed(card string) bool {
	return slices.ContainsFunc(s.all(), func(r request) bool {
		return r.card == card && (errors.Is(r.err, errServer) || errors.Is(r.err, errUnreachable))
	})
}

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

func (s *scene) enter(c condition) {
	s.t.Log(time.Now().Format(time.TimeOnly), c.name)
	s.behave(func(card string) error { return cmp.Or(c.behavior(card), rejectsBad(card)) }, c.workTime)
}

// A bot goes through random conditions, while good and bad launches arrive and replicas restart. Once it works again,
// the bounds of W35 apply.
func TestW35_EveryAcceptableLaunchArrives(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer[uint64](12); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 0))
			play(t, 1+r.IntN(3), accepts, func(t *testing.T, s *scene) {
				var good, bad []string
				for range 1 + r.IntN(4) {
					all := append(outages(), workingConditions()...)
					s.enter(all[r.IntN(len(all))])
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
				s.enter(working[r.IntN(len(working))])
				untried := slices.DeleteFunc(slices.Clone(good), s.hasFailed)
				backlog := time.Duration(len(good)+len(bad)) * 5 * time.Second
				recovered := time.Now()
				s.await(2*time.Minute+backlog, untried...)
				retries := engine.RetryCapDefault + time.Duration(len(bad))*time.Minute
				s.await(time.Until(recovered.Add(2*time.Minute+backlog+retries)), good...)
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

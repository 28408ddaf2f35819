package scenarios_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// laneLimit is a limit that lets one launch start, and stops the others.
type laneLimit struct {
	cause waitcause.Code
	// set is called before the first launch, and reach while the bot works on it. Either may be nil.
	set, reach func(*scene)
	lift       func(*scene)
	// needsRequests is set if a runner's bot can't have the limit.
	needsRequests bool
	// unawareClaims is how many further rows a replica may claim before it knows that the limit is reached.
	unawareClaims int64
}

func pauseOf(p trigger.Pause, cause waitcause.Code) laneLimit {
	p.By = "mona"
	p.Revision = 1
	return laneLimit{
		cause: cause,
		reach: func(s *scene) { require.NoError(s.t, s.store.Pauses().Save(s.t.Context(), &p)) },
		lift: func(s *scene) {
			require.NoError(s.t, s.store.Pauses().Delete(s.t.Context(), "", trigger.KeyOf(&p).ID, p.Revision))
		},
	}
}

func laneLimits() []laneLimit {
	editsBot := func(edit func(*trigger.Bot)) func(*scene) { return func(s *scene) { s.editBot(edit) } }
	return []laneLimit{
		pauseOf(trigger.Pause{}, waitcause.AllPaused),
		pauseOf(trigger.Pause{TenantID: tenant}, waitcause.TenantPaused),
		pauseOf(trigger.Pause{TenantID: tenant, BotID: "bot"}, waitcause.BotPaused),
		{
			cause: waitcause.BotFull,
			set: editsBot(func(b *trigger.Bot) {
				b.Reports = true
				b.RunningMax = 1
			}),
			lift: editsBot(func(b *trigger.Bot) { b.RunningMax = 10 }),
		},
		{
			cause: waitcause.Budget,
			set: editsBot(func(b *trigger.Bot) {
				b.Reports = true
				b.DailyBudget.Tokens = 10
			}),
			reach: func(s *scene) {
				s.report(s.replicas[0].Rows(s.t, tenant)[0], &trigger.RunUsage{InputTokens: new(int64(10))})
			},
			lift: editsBot(func(b *trigger.Bot) { b.DailyBudget.Tokens = 0 }),
		},
		{
			cause:         waitcause.DailyLimit,
			set:           func(s *scene) { s.replicas[0].LimitPerDay(s.t, 1) },
			lift:          func(s *scene) { s.replicas[0].LimitPerDay(s.t, 0) },
			unawareClaims: 3,
		},
		{cause: waitcause.Rate, set: func(s *scene) { s.limit("1/h") }, lift: func(s *scene) { s.limit("") }, needsRequests: true},
	}
}

// report says that a row's run is going. usage may be nil.
func (s *scene) report(row trigger.Effect, usage *trigger.RunUsage) {
	s.t.Helper()
	report := trigger.Report{State: trigger.RunGoing, Usage: usage}
	if row.Worker == runner {
		report.Claim = row.ClaimID
	}
	_, err := s.replicas[0].Runs.Report(s.t.Context(), tenant, row.ID, row.Generation, &report)
	require.NoError(s.t, err)
}

const runner = "runner"

// claimPath is a way in which the second launch would get claimed.
type claimPath int

const (
	byPreclaim claimPath = iota
	byVisit
	bySuccessor
	byFetch
)

// pass lets time pass. For byFetch, a runner meanwhile starts each launch that it gets.
func (s *scene) pass(path claimPath, d time.Duration) {
	if path != byFetch {
		enginetest.Pass(d)
		return
	}
	r := s.replicas[0]
	for end := time.Now().Add(d); time.Now().Before(end); {
		r.Fetch(s.t, runner, strconv.FormatInt(time.Now().UnixNano(), 10))
		enginetest.Pass(100 * time.Millisecond)
		for _, row := range r.Rows(s.t, tenant) {
			if row.State == trigger.StateClaimed {
				s.report(row, nil)
				s.requests = append(s.requests, request{card: row.CardID, at: time.Now()})
			}
		}
	}
}

func TestW13_EachLimitStopsEachClaimPath(t *testing.T) {
	t.Parallel()
	paths := map[string]claimPath{"a preclaim": byPreclaim, "a visit": byVisit, "the next in line": bySuccessor, "a fetch": byFetch}
	for _, limit := range laneLimits() {
		for name, path := range paths {
			if path == byFetch && limit.needsRequests {
				continue
			}
			t.Run(string(limit.cause)+"/"+name, func(t *testing.T) {
				play(t, 1, accepts, func(_ *testing.T, s *scene) { s.checkLimit(limit, path) })
			})
		}
	}
}

func (s *scene) checkLimit(limit laneLimit, path claimPath) {
	t := s.t
	r := s.replicas[0]
	s.behave(accepts, 8*time.Second)
	switch path {
	case bySuccessor:
		s.editTrigger(func(sub *trigger.Subscription) { sub.Order = trigger.OrderTrigger })
	case byFetch:
		s.editBot(func(b *trigger.Bot) { b.Kind = trigger.BotPull })
	}
	if limit.set != nil {
		limit.set(s)
	}
	cards := s.send("first", 1)
	s.pass(path, 2*time.Second)
	require.Len(t, s.all(), 1)
	if path == bySuccessor {
		cards = append(cards, s.send("c", 3)...)
		s.pass(path, time.Second)
	}
	if limit.reach != nil {
		limit.reach(s)
	}
	s.behave(accepts, 0)
	s.pass(path, 10*time.Second)
	if path == byVisit {
		r.Worker.Stop()
	}
	if path != bySuccessor {
		cards = append(cards, s.send("c", 3)...)
	}
	if path == byVisit {
		enginetest.Pass(time.Second)
		require.NoError(t, r.Worker.Start(t.Context()))
	}
	s.pass(path, time.Minute)

	require.Len(t, s.all(), 1)
	require.LessOrEqual(t, r.Worker.Preclaimed()+s.store.claimed.Load()+s.store.successors.Load(), 1+limit.unawareClaims, "a launch that waits is not claimed")
	second := r.Rows(t, tenant)[1]
	require.NoError(t, ops.NameWaits(t.Context(), s.store, tenant, &second))
	require.NotNil(t, second.WaitsFor)
	require.EqualValues(t, limit.cause, second.WaitsFor.Code)

	limit.lift(s)
	s.pass(path, 90*time.Second)
	s.await(0, cards...)
}

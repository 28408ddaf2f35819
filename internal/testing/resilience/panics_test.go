package resilience

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

const panicMessage = "a task panicked; the replica continues"

// taskKinds has a function of each kind of task. A call belongs to the innermost one on its stack.
var taskKinds = map[string]string{
	"engine.(*EffectWorker).poll":           "a round of the worker",
	"engine.(*EffectWorker).serveLane":      "a visit",
	"engine.(*EffectWorker).claim":          "a claim",
	"engine.(*EffectWorker).reclaim":        "a takeover",
	"engine.(*EffectWorker).prepare":        "the preparation of attempts",
	"engine.(*EffectWorker).execute":        "an attempt",
	"engine.(*EffectWorker).settle":         "a settle",
	"engine.(*EffectWorker).observe":        "a measurement",
	"engine.(*EffectWorker).claimSuccessor": "the next launch of a line",
	"engine.(*Evaluator).readSuccessor":     "the reads for that launch",
	"gate.(*Gate).pauseBot":                 "a bot's pause",
	"engine.(*EffectWorker).preclaim":       "a preclaim",
	"rows.SpareSlots":                       "a search for slots",
	"engine.(*Tail).due":                    "a round of the tail",
	"engine.(*Tail).serve":                  "a drain",
	"board.(*Relay).insert":                 "an insert of events",
	"board.(*cleanup).remove":               "the removal of logged events",
	"board.(*Sweeper).":                     "the sweeper",
	"waiting.(*LaneSweeper).":               "the lane sweeper",
	"waiting.(*Scheduler).":                 "the scheduler",
	"runs.(*Announcer).":                    "the announcer",
	"maintenance.(*Janitor).":               "the janitor",
	"maintenance.(*Reaper).":                "the reaper",
	"maintenance.(*Membership).":            "the heartbeat",
	"maintenance.(*FleetWatch).":            "the fleet's count",
	"stream.(*hub).run":                     "a stream",
}

// closureSuffix ends the name of a function literal.
var closureSuffix = regexp.MustCompile(`(\.func\d+|\.\d+|-range\d+)+$`)

// kindOfCaller returns the kind of the calling task, or "" if it has none.
func kindOfCaller() string {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(2, callers)])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if kind := kindOfFunction(frame.Function); kind != "" {
			return kind
		}
	}
	return ""
}

var kindsByFunction sync.Map

func kindOfFunction(function string) string {
	if kind, known := kindsByFunction.Load(function); known {
		return kind.(string)
	}
	name := closureSuffix.ReplaceAllString(function[strings.LastIndex(function, "/")+1:], "")
	receiver := name[:strings.LastIndex(name, ".")+1]
	kind := cmp.Or(taskKinds[name], taskKinds[receiver])
	kindsByFunction.Store(function, kind)
	return kind
}

// site is a call of the store, the launcher or a meter by a kind of task.
type site struct{ kind, point string }

type observerFunc func()

func (f observerFunc) Observe(float64) { f() }

// runWork lets a replica do all work, and calls at for each point. It returns the log. The work has to end before a
// lease would, so a task must not leave its rows claimed.
func runWork(t *testing.T, at func(point string)) string {
	t.Helper()
	const cards = 4
	var w *work
	synctest.Test(t, func(t *testing.T) {
		w = newWork(t)
		w.beforeLaunch = func() { at("Launch") }
		w.addCard(t, 0, true)
		w.people.Drain(t, tenant)
		now := w.people.Store.Now()
		lost, err := w.people.Store.EffectClaim(t.Context(), trigger.ClaimParams{
			TenantID: tenant, Lane: trigger.LaneBot("plain"), Worker: "dead", ClaimID: "lost", Now: now, LeaseEnd: now.Add(time.Second), Limit: 1,
		})
		require.NoError(t, err)
		require.Len(t, lost, 1)

		e := w.start(t, "r1", newHookedStore(w.people.Store, at), engine.WorkerMeters{ClaimRows: observerFunc(func() { at("Observe") })})
		stream, err := e.Streams.Open(t.Context(), tenant, "", 0)
		require.NoError(t, err)
		defer stream.Close()
		enginetest.Pass(3 * time.Second)
		w.addCard(t, 1, true)
		w.addCard(t, 2, true)
		enginetest.Pass(backfillTime)
		w.addCard(t, 3, false)
		w.requireDone(t, cards, engine.LeaseDefault-20*time.Second, e)
	})
	return w.log.String()
}

// A first run lists the calls of each kind of task. Each further run has one of them panic once.
func TestT6_APanicEndsOnlyItsTask(t *testing.T) {
	tier.Slow(t)
	var mu sync.Mutex
	sites := make(map[string]map[string]bool) // the points by kind
	log := runWork(t, func(point string) {
		kind := kindOfCaller()
		mu.Lock()
		defer mu.Unlock()
		if sites[kind] == nil {
			sites[kind] = make(map[string]bool)
		}
		sites[kind][point] = true
	})
	require.NotContains(t, log, panicMessage)
	total := 0
	for _, kind := range slices.Sorted(maps.Values(taskKinds)) {
		t.Run(kind, func(t *testing.T) {
			injected := 0
			for _, point := range slices.Sorted(maps.Keys(sites[kind])) {
				t.Run(point, func(t *testing.T) {
					if panicOnce(t, site{kind, point}) {
						injected++
					}
				})
			}
			require.Positive(t, injected, "no panic was injected")
			total += injected
		})
	}
	t.Logf("%d panics in %d kinds of tasks", total, len(taskKinds))
}

// panicOnce reports whether the run has reached the site. That can depend on which goroutine is faster.
func panicOnce(t *testing.T, s site) bool {
	t.Helper()
	var injected atomic.Bool
	before := task.Panics()
	log := runWork(t, func(point string) {
		if point == s.point && !injected.Load() && kindOfCaller() == s.kind && !injected.Swap(true) {
			panic("injected")
		}
	})
	if !injected.Load() {
		return false
	}
	require.Equal(t, before+1, task.Panics())
	require.Equal(t, 1, strings.Count(log, panicMessage), log)
	require.Regexp(t, `"panic":"injected","stack":"[^"]*panics_test.go:`, log)
	return true
}

// A lane whose visits always panic is tried at a slow pace, and recovers by itself.
func TestT6_ALaneThatAlwaysPanicsIsPostponed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const outage = 20 * time.Second
		w := newWork(t)
		w.addCard(t, 0, true)
		w.people.Drain(t, tenant)
		end := time.Now().Add(outage)
		before := task.Panics()
		e := w.start(t, "r1", newHookedStore(w.people.Store, func(point string) {
			if point == "EffectClaim:before" && time.Now().Before(end) {
				panic("always")
			}
		}), engine.WorkerMeters{})
		enginetest.Pass(outage)
		lanes := len(labels) + 1
		require.Positive(t, task.Panics()-before)
		require.LessOrEqual(t, int(task.Panics()-before), 2*lanes*int(outage/task.Pause))
		w.requireDone(t, 1, time.Minute, e)
	})
}

// A row that always panics uses up its attempts, and the other rows of its lane pass it.
func TestT6_ARowThatAlwaysPanicsFails(t *testing.T) {
	var attempts atomic.Int64
	launch := func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		if strings.Contains(r.Body, "Card bad") {
			attempts.Add(1)
			panic("always")
		}
		return trigger.Launched{}, nil
	}
	enginetest.Virtual(t, launch, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, tenant, "bot")
		r.Subscribe(t, tenant, "all", "bot", "go")
		r.Patient().StartCore(t)
		r.CreateCard(t, tenant, "bad", "go")
		r.CreateCard(t, tenant, "good", "go")
		enginetest.Pass(time.Second)
		require.Equal(t, trigger.StateDone, r.Rows(t, tenant)[1].State)
		enginetest.Pass(time.Hour)
		require.Equal(t, trigger.ReasonExhausted, r.Rows(t, tenant)[0].Reason)
		require.EqualValues(t, trigger.AttemptsMin, attempts.Load())
	})
}

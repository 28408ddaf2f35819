// Package cuts runs what triggerd does from end to end, and cuts one command to the database at a
// time. Another replica takes over, and everything owed has to arrive once.
package cuts

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// world is one run of a story.
type world struct {
	t       *testing.T
	store   trigger.Store // without faults
	bots    *bots
	fetches bool // the bot fetches its launches, and workers need not look for them
	fetched *engine.Fetched
}

func (w *world) bot(id string, with ...func(*trigger.Bot)) {
	w.t.Helper()
	b := &trigger.Bot{TenantID: tenant, ID: id, BotSpec: trigger.BotSpec{URL: "http://bot.invalid/" + id}, Secret: "s", Revision: 1}
	for _, f := range with {
		f(b)
	}
	require.NoError(w.t, w.store.Bots().Save(w.t.Context(), b))
}

// subscribe subscribes a bot to cards that come to carry the label "bug".
func (w *world) subscribe(id, bot string, with ...func(*trigger.Subscription)) {
	w.t.Helper()
	s := &trigger.Subscription{TenantID: tenant, ID: id, SubscriptionSpec: trigger.SubscriptionSpec{BotID: bot, If: trigger.Conditions{LabelsAll: []string{"bug"}}}}
	for _, f := range with {
		f(s)
	}
	s.Edited(w.store.Now())
	require.NoError(w.t, w.store.Subscriptions().Save(w.t.Context(), s))
}

func (w *world) rows() []trigger.Effect {
	w.t.Helper()
	rows, err := w.store.EffectList(w.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1000})
	require.NoError(w.t, err)
	return rows
}

// kinds counts the events in the log by kind.
func (w *world) kinds() map[tracker.Kind]int {
	w.t.Helper()
	events, err := w.store.EventList(w.t.Context(), tenant, 0, 1_000_000)
	require.NoError(w.t, err)
	n := make(map[tracker.Kind]int)
	for _, e := range events {
		n[e.Kind]++
	}
	return n
}

// await waits for a condition of the database.
func (w *world) await(what string, cond func() bool) {
	w.t.Helper()
	for deadline := time.Now().Add(wait.Deadline); !cond(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			w.t.Errorf("%s did not come", what)
			return
		}
	}
}

// unfinished says what is still to be done; "" if nothing is. Its reads are no snapshot: a row may add an
// event and end after the log was read. So it looks twice, and the log must not grow meanwhile.
func (w *world) unfinished(owed int) string {
	w.t.Helper()
	before := w.kinds()
	for range 2 {
		if work := w.findWork(owed); work != "" {
			return work
		}
	}
	if !maps.Equal(before, w.kinds()) {
		return "the log is still growing"
	}
	return ""
}

// findWork looks for work on cards, in the log, in rows and in schedules, in that order.
func (w *world) findWork(owed int) string {
	w.t.Helper()
	pending, err := w.store.CardsPending(w.t.Context(), w.store.Now().Add(time.Hour), 1)
	require.NoError(w.t, err)
	if len(pending) > 0 {
		return "events are on card " + pending[0].CardID
	}
	head, err := w.store.HeadGet(w.t.Context(), tenant)
	if errors.Is(err, tracker.ErrNotFound) {
		return "nothing was logged"
	}
	require.NoError(w.t, err)
	if head.Cursor < head.Seq {
		return fmt.Sprintf("the log is read to %d of %d", head.Cursor, head.Seq)
	}
	for _, row := range w.rows() {
		if row.State.Live() || row.State == trigger.StateRunning || !row.AnnounceAt.IsZero() {
			return fmt.Sprintf("%s is %s", row.ID, row.State)
		}
	}
	subs, err := w.store.Subscriptions().List(w.t.Context(), tenant)
	require.NoError(w.t, err)
	for _, s := range subs {
		if due := s.Schedule.DueAt; !due.IsZero() && due.Before(w.store.Now()) {
			return "the schedule of " + s.ID + " is due"
		}
	}
	if n := w.arrived(); n < owed {
		return fmt.Sprintf("%d of %d launches have arrived", n, owed)
	}
	return ""
}

// arrived counts the launches that the bots have accepted, or that wait for a person because an unsafe
// bot may have got them.
func (w *world) arrived() int {
	w.t.Helper()
	n := len(w.bots.accepted())
	for _, row := range w.rows() {
		if row.State == trigger.StateReconcile && row.Replay == trigger.ReplayUnsafe && !w.bots.has(row.IdempotencyKey()) {
			n++
		}
	}
	return n
}

// unmarked returns a lane that has due rows, but no worker looks for them until the next sweep.
func (w *world) unmarked() string {
	w.t.Helper()
	head, err := w.store.HeadGet(w.t.Context(), tenant)
	if errors.Is(err, tracker.ErrNotFound) {
		return ""
	}
	require.NoError(w.t, err)
	late, err := w.store.LanesLate(w.t.Context())
	require.NoError(w.t, err)
	due, err := w.store.LanesDue(w.t.Context(), w.store.Now(), 100)
	require.NoError(w.t, err)
	late = slices.DeleteFunc(late, func(m trigger.LaneMark) bool {
		return w.fetches || slices.ContainsFunc(due, func(l trigger.Lane) bool { return l.Lane == m.Lane })
	})
	if head.Cursor < head.Seq || len(late) == 0 { // the tail marks the lanes of its rows before it moves on
		return ""
	}
	return late[0].Lane
}

// tell runs a story with a cut in it, and returns the commands of the first replica. It reports whether
// the command to cut has come.
func tell(t *testing.T, p *place, s *story, c cut, tally *exceptions.Tally) (commands map[string]int, hit bool) {
	t.Helper()
	defer p.clear(t)
	w := &world{t: t, store: p.store, bots: &bots{requests: make(map[string]int)}}
	s.setup(w)
	done := make([]bool, len(s.steps))
	steps := func(r *replica, after func()) (left error) {
		for i, do := range s.steps {
			if !done[i] {
				if err := do(t.Context(), w, r); err != nil {
					left = fmt.Errorf("step %d: %w", i+1, err)
				} else {
					done[i] = true
				}
				after()
			}
		}
		return left
	}

	// The first replica has a long wait between its rounds, and gets no second one.
	// Once it is cut off, its stop lasts as long as its store timeout.
	l := p.line(c)
	l.proxy.begin(c)
	first := newReplica(l.Store, "first", link{w.bots, l.proxy.isDead}, engine.Timing{Poll: time.Hour, StoreTimeout: 2 * time.Second})
	stopped := make(chan struct{})
	stop := first.start(t, first.Tail, first.Worker, first.Announcer, first.Scheduler)
	l.proxy.await("find pauses", "find tenant_heads", "find trigger_effects", "find trigger_subscriptions")
	for range firstLooks {
		left := steps(first, func() { l.proxy.quiet(15 * time.Millisecond) })
		if l.proxy.isHit() {
			l.proxy.quiet(60 * time.Millisecond) // the worker tries again after 50 ms
			break
		}
		finished := left == nil && w.unfinished(s.owed) == ""
		l.proxy.quiet(15 * time.Millisecond)
		if finished {
			break
		}
	}
	var problems []string
	if !l.proxy.isDead() {
		var lane string
		w.await("the mark of each lane", func() bool {
			lane = w.unmarked()
			return lane == "" || l.proxy.isDead()
		})
		if lane != "" && !l.proxy.isDead() {
			problems = append(problems, "the first replica left "+lane+" unmarked")
		}
	}
	commands, hit = l.proxy.counts(), l.proxy.kill()
	go func() {
		defer close(stopped)
		stop()
	}()
	defer func() {
		<-stopped
		l.usedAt = time.Now()
	}()

	second := newReplica(later{w.store, laterBy}, "second", link{w.bots, func() bool { return false }}, engine.Timing{Poll: 20 * time.Millisecond})
	defer second.start(t, second.Tail, second.Worker, second.Announcer, second.Scheduler, second.Sweeper)()
	var left error
	var unfinished string
	w.await("the end", func() bool {
		require.NoError(t, second.Lanes.Sweep(t.Context()))
		left, unfinished = steps(second, func() {}), w.unfinished(s.owed)
		return left == nil && unfinished == ""
	})
	if unfinished != "" {
		problems = append(problems, unfinished)
	}
	if left != nil {
		problems = append(problems, left.Error())
	}
	if problems = append(problems, w.verify(s)...); len(problems) > 0 {
		t.Errorf("%s\nfirst replica:\n%s\nsecond replica:\n%s", strings.Join(problems, "\n"), first.log, second.log)
	}
	tally.Excepts("unsentInDoubt", w.arrived() > len(w.bots.accepted()))
	return commands, hit
}

// verify returns what is wrong at the end.
func (w *world) verify(s *story) (problems []string) {
	w.t.Helper()
	add := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	if n := w.arrived(); n != s.owed {
		add("%d launches have arrived, and %d are owed", n, s.owed)
	}
	for _, row := range w.rows() {
		if row.State.Parked() && (row.Replay != trigger.ReplayUnsafe || row.State != trigger.StateReconcile) {
			add("%s is %s", row.ID, row.State)
		}
	}
	for _, l := range w.bots.accepted() {
		if n := w.bots.count(l.Key); l.Bot.Unsafe() && n > 1 {
			add("the unsafe bot got %d requests for %s", n, l.Key)
		}
	}
	if s.check != nil {
		s.check(w)
	}
	for _, f := range fsck(w.t, w.store) {
		add("fsck: %+v", f)
	}
	return problems
}

const (
	// cutsEnv has TestCuts run all cuts, or those whose names begin with the value.
	cutsEnv = "TRIGGERD_TEST_CUTS"
	sample  = 30
	// parallel is how many stories run at the same time. They mostly wait.
	parallel = 8
	// firstLooks is how often the first replica is found idle and unfinished before the second takes over.
	firstLooks = 150
)

func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", strconv.Itoa(parallel)); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// TestCuts runs each story once for each command and kind of cut.
func TestCuts(t *testing.T) {
	tier.Needs(t, "MongoDB")
	only, all := os.LookupEnv(cutsEnv)
	tally := exceptions.Enforce(t)
	type job struct {
		*story
		cut
	}
	name := func(j job) string { return j.name + " " + j.String() }
	places := make(chan *place, parallel)
	var opening sync.WaitGroup
	for range cap(places) {
		opening.Go(func() { places <- newPlace(t) })
	}
	counts := make([]map[string]int, len(stories))
	t.Run("count", func(t *testing.T) {
		for i := range stories {
			t.Run(stories[i].name, func(t *testing.T) {
				t.Parallel()
				p := <-places
				defer func() { places <- p }()
				counts[i], _ = tell(t, p, &stories[i], cut{}, tally)
				if stories[i].name == moveStory.name && storeports.Chains(p.store) != nil {
					require.Contains(t, counts[i], statement+"insert board_events", "the move was not chained")
				}
			})
		}
	})
	opening.Wait()
	var jobs []job
	for i := range stories {
		n := 0
		for _, command := range slices.Sorted(maps.Keys(counts[i])) {
			n += counts[i][command]
			for number := range counts[i][command] {
				for _, k := range kindsOf(command) {
					jobs = append(jobs, job{&stories[i], cut{command, number + 1, k}})
				}
			}
		}
		t.Logf("%s: %d commands", stories[i].name, n)
	}
	r := rand.New(rand.NewPCG(random.Seed(t), 0))
	r.Shuffle(len(jobs), func(i, j int) { jobs[i], jobs[j] = jobs[j], jobs[i] })
	if !all {
		jobs = jobs[:random.Longer(sample)]
	}
	jobs = slices.DeleteFunc(jobs, func(j job) bool { return !strings.HasPrefix(name(j), only) })
	var hits atomic.Int64
	t.Run("cut", func(t *testing.T) {
		for _, j := range jobs {
			t.Run(name(j), func(t *testing.T) {
				t.Parallel()
				p := <-places
				defer func() { places <- p }()
				if _, hit := tell(t, p, j.story, j.cut, tally); hit {
					hits.Add(1)
				}
				if t.Failed() {
					t.Logf("only this one: %s='%s' go test -run TestCuts ./internal/testing/cuts", cutsEnv, name(j))
				}
			})
		}
	})
	t.Logf("%d cuts; in %d of them the command did not come", len(jobs), len(jobs)-int(hits.Load()))
	// A few commands depend on timing, and do not come in every run.
	require.NotEmpty(t, jobs, "no cut has such a name")
	require.GreaterOrEqual(t, int(hits.Load())*10, len(jobs)*8, "too few cuts were injected")
}

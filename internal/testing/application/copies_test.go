package application

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// history is a random run of people, rules and undos. The network between the copies delays, reorders and repeats.
// Changes are rejected, and triggerd has outages. At the end, triggerd crashes, and each side is restored.
type history struct {
	*world
	random *rand.Rand
	// launches are on their way.
	launches []string
	// versions has the version that triggerd must have of each key, and applied the changes that led there.
	versions map[string]int64
	applied  []change
	// boardsQueued are on their way. known has the snapshots that triggerd has accepted, by board and in order.
	boardsQueued []boardChange
	known        map[string][]knownBoard
	// recoveries has the times of the starts after a crash, and of the ends of a restore's pause.
	recoveries []time.Time
	// happened has the kinds of things that the histories have covered.
	happened *sync.Map
	tally    *exceptions.Tally
}

// everyHistory has what the histories of any application must cover.
var everyHistory = []string{
	"gap", "repeat", "overtaking", "undo", "claim", "go", "stale", "finish", "agent", "mona", "card.deleted", "card.imported",
	"outage", "rejection", "unreadable version", "move between boards", "move to review", "stale after a wait", "finish after a wait", "remind",
	"stale after a takeover", "finish after a takeover", "timer ended after a takeover",
	"claim in a backup", "timer held by a restore", "timer ended after a restore", "stale after a restore", "finish after a restore", "remind after a restore",
}

func TestW39_TheCopiesAgree(t *testing.T) {
	playHistories(t, feed+rules+launchingRules, everyHistory, func(*history) {})
}

func TestW39_TheCopiesAgreeOnDeclaredBoards(t *testing.T) {
	playHistories(t, compactFeed+rules+launchingRules+declaredRules, slices.Concat(everyHistory, declaredHistory), (*history).declareBoards)
}

// playHistories plays a history for each seed, and requires that together they cover some kinds of things.
func playHistories(t *testing.T, triggers string, covered []string, prepare func(*history)) {
	t.Helper()
	tier.Slow(t)
	t.Parallel()
	happened := &sync.Map{}
	tally := exceptions.Enforce(t)
	t.Cleanup(func() {
		for _, what := range covered {
			_, ok := happened.Load(what)
			assert.True(t, ok, "no history has: %s", what)
		}
	})
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer[uint64](8); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			virtualOn(t, newFileStore, triggers, func(_ *testing.T, w *world) {
				h := &history{
					world: w, random: rand.New(rand.NewPCG(seed, 1)), happened: happened, tally: tally,
					versions: make(map[string]int64), known: make(map[string][]knownBoard),
				}
				prepare(h)
				h.play(rand.New(rand.NewPCG(seed, 2)))
			})
		})
	}
}

func (h *history) play(faults *rand.Rand) {
	const rounds, steps = 3, 120
	for range rounds {
		h.failWith(func() error {
			if faults.IntN(12) == 0 {
				return notFound()
			}
			return nil
		})
		for range steps {
			h.step()
			if h.app.boards != nil {
				h.declaredStep()
			}
		}
		h.comeToRest()
		h.check()
	}
	h.playIncidents()
}

// check requires all that must hold at rest.
func (h *history) check() {
	events := h.changesOfCards()
	h.checkCopies(h.app)
	h.checkApplied(h.applied, events)
	h.checkComments(h.app, events)
	h.checkMoves(events)
	h.checkTimers(events)
	h.checkEchoes(events)
	h.checkBoards()
	h.checkActions(events)
	for _, e := range events {
		h.happened.Store(string(e.Kind), true)
		h.happened.Store(e.Actor.Name, true)
		if e.Kind == tracker.KindMoved && e.Before.BoardID != e.After.BoardID {
			h.happened.Store("move between boards", true)
		}
		if e.IsUndo() {
			h.happened.Store("undo", true)
		}
	}
}

// busyKeys are the cards on which the users work.
var busyKeys = []string{"T-1", "17", "a/b c", "課題"}

func (h *history) anyKey() string { return pick(h.random, busyKeys...) }

func (h *history) step() {
	switch n := h.random.IntN(100); {
	case n < 18:
		h.work()
	case n < 19:
		h.outage()
	case n < 22:
		h.resubmit()
	case n < 55:
		h.deliverChange()
	case n < 80:
		h.deliverLaunch()
	case n < 82:
		h.undo(pick(h.random, "claim", "stale", "finish"))
	case n < 86:
		h.editInTriggerd(h.keyedCards()[h.anyKey()])
	default:
		time.Sleep(time.Duration(h.random.IntN(4000)) * time.Millisecond)
	}
}

// work commits a change, which may be one that triggerd rejects.
func (h *history) work() {
	key := h.anyKey()
	var c committed
	switch have, n := h.app.card(key), h.random.IntN(10); {
	case have.exists && have.board == "side" && n < 5:
		c.change = h.app.commit(change{Key: key, Actor: "u1", Board: "work"})
	case have.exists && n == 0:
		c.change = h.app.commit(change{Key: key, Actor: "u1", Board: "side"})
	default:
		c.change = h.app.work(h.random, key)
	}
	n := h.random.IntN(20)
	c.rejected = n < 2
	c.unversioned = n == 0
	h.enqueue(c)
}

// outage stops triggerd for longer than its timers run, while the application's users work.
func (h *history) outage() {
	h.happened.Store("outage", true)
	h.stop()
	for range 4 {
		h.work()
		time.Sleep(time.Duration(1000+h.random.IntN(5000)) * time.Millisecond)
	}
	h.start()
}

// editInTriggerd is an operator's change of the copy.
func (h *history) editInTriggerd(c *tracker.Card) {
	comments := h.random.IntN(2) == 0
	column := pick(h.random, "todo", "ready", "review")
	switch {
	case c == nil:
	case comments, h.latestKnown(tracker.NameOf(c.BoardID)).retires(column):
		h.call("POST cards/"+c.ID+"/comments", `{"body": "From the operator."}`)
	default:
		h.call("POST cards/"+c.ID+"/move", fmt.Sprintf(`{"column": %q}`, column))
	}
}

// deliverChange sends any change that is on its way. After a gap, and sometimes otherwise, the change is sent again.
func (h *history) deliverChange() {
	if len(h.queued) == 0 {
		return
	}
	i := h.random.IntN(len(h.queued))
	if h.queued[i].rejected {
		h.reject(&h.queued[i])
		return
	}
	c := h.queued[i].change
	body := asJSON(h.t, c)
	status, text := h.request("POST card-changes", body)
	about := fmt.Sprintf("%s at version %d: %s", body, h.versions[c.Key], text)
	switch next := h.versions[c.Key] + 1; {
	case c.Version < next:
		h.happened.Store("repeat", true)
		require.Equal(h.t, http.StatusOK, status, about)
	case c.Version > next && !c.passesGaps():
		h.happened.Store("gap", true)
		require.Equal(h.t, http.StatusConflict, status, about)
		return
	case h.awaitsBoard(&h.queued[i]):
		h.happened.Store("card before its board", true)
		require.Equal(h.t, http.StatusUnprocessableEntity, status, about)
		return
	default:
		if c.Version > next {
			h.happened.Store("overtaking", true)
		}
		require.Less(h.t, status, 300, about)
		h.versions[c.Key] = c.Version
		h.applied = append(h.applied, h.withKnownGroups(&h.queued[i]))
	}
	if h.random.IntN(4) > 0 {
		h.dequeue(i)
	}
}

// reject sends a change as it is before its correction.
func (h *history) reject(c *committed) {
	invalid := c.change
	what := "unreadable version"
	if c.unversioned {
		invalid.Version = 0
	} else {
		what = "rejection"
		invalid.Actor = strings.Repeat("u", 300)
	}
	status, text := h.request("POST card-changes", asJSON(h.t, invalid))
	require.Equal(h.t, http.StatusUnprocessableEntity, status, text)
	h.happened.Store(what, true)
}

func (h *history) deliverLaunch() {
	// Both numbers are always drawn, so that the server's timing does not change what the seed does next.
	position := h.random.Float64()
	repeats := h.random.IntN(4) == 0
	h.storeLaunch(position, repeats)
}

func (h *history) storeLaunch(position float64, repeats bool) {
	if h.launches = append(h.launches, h.takeInbox()...); len(h.launches) == 0 {
		return
	}
	i := int(position * float64(len(h.launches)))
	require.NoError(h.t, h.app.receive(h.launches[i]))
	h.enqueueRefusals()
	if !repeats {
		h.launches = slices.Delete(h.launches, i, i+1)
	}
}

// comeToRest delivers everything, also the changes with which the application refuses results.
func (h *history) comeToRest() {
	h.failWith(nil)
	h.resubmit()
	for len(h.boardsQueued) > 0 {
		h.deliverBoard()
	}
	const exchangesMax = 10
	for range exchangesMax {
		if h.exchange(); len(h.queued) == 0 {
			return
		}
	}
	require.Fail(h.t, "the application and the rules never come to rest", "%+v", h.queued)
}

// exchange delivers all card changes, and then all launches.
func (h *history) exchange() {
	for len(h.queued) > 0 {
		h.deliverChange()
	}
	h.until("the server is at rest", h.atRest)
	order := rand.New(rand.NewPCG(h.random.Uint64(), 3))
	for h.launches = append(h.launches, h.takeInbox()...); len(h.launches) > 0; {
		h.storeLaunch(order.Float64(), order.IntN(4) == 0)
	}
}

// atRest reports whether each change is matched, and no row has work left.
func (s *site) atRest() bool {
	s.t.Helper()
	ctx := s.t.Context()
	before, err := s.store.HeadGet(ctx, tenant)
	require.NoError(s.t, err)
	rows, err := s.store.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, Limit: 100_000}.Select(trigger.ViewStatus))
	require.NoError(s.t, err)
	pending, err := s.store.CardsPending(ctx, s.store.Now().Add(time.Hour), 1)
	require.NoError(s.t, err)
	after, err := s.store.HeadGet(ctx, tenant)
	require.NoError(s.t, err)
	hasWork := func(row trigger.Effect) bool { return row.State.Live() || !row.AnnounceAt.IsZero() }
	return before.Cursor == after.Seq && len(pending) == 0 && !slices.ContainsFunc(rows, hasWork)
}

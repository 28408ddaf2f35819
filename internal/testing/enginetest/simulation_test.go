package enginetest

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// simStep is one step of a history. All that it draws comes from its own seed, so the steps that
// are left stay what they are if others are left out.
type simStep struct {
	do   string
	seed uint64
}

// simKind is a kind of step. It returns what it did.
type simKind struct {
	name  string
	often int
	do    func(s *simulation, r *rand.Rand) string
}

// simKinds are the steps that a history may have.
var simKinds = []simKind{
	{"go on", 24, (*simulation).goOn},
	{"time", 8, (*simulation).timePasses},
	{"person", 24, (*simulation).personActs},
	{"report", 10, (*simulation).runReports},
	{"pull", 14, (*simulation).pullChanges},
	{"bot", 4, (*simulation).botChanges},
	{"fault", 8, (*simulation).callFails},
	{"slow", 3, (*simulation).callIsSlow},
	{"late", 2, (*simulation).lateArrives},
	{"crash", 2, (*simulation).dies},
	{"start", 2, (*simulation).starts},
	{"stand still", 2, (*simulation).standsStill},
	{"wake", 2, (*simulation).wakes},
	{"clock", 2, (*simulation).clockIsOff},
}

// simHistory is what happens in a simulation.
type simHistory struct {
	// preclaims: the tails insert rows that their own workers have claimed.
	preclaims bool
	steps     []simStep
}

// drawHistory draws a history.
func drawHistory(seed uint64) simHistory {
	r := rand.New(rand.NewPCG(seed, 17))
	var names []string
	for _, s := range simKinds {
		// Each history leaves some out: the fewer sorts of things happen, the more of each do, and meet.
		if s.often >= 8 || r.IntN(2) == 0 {
			names = append(names, slices.Repeat([]string{s.name}, s.often)...)
		}
	}
	steps := make([]simStep, 10+r.IntN(80))
	for i := range steps {
		steps[i] = simStep{names[r.IntN(len(names))], r.Uint64()}
	}
	return simHistory{r.IntN(2) == 0, steps}
}

// simulate makes a history, and returns which guarantee was broken.
func simulate(t *testing.T, h simHistory, with ...func(*simulation)) (s *simulation, err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s = newSimulation(t.Context(), h)
		for _, f := range with {
			f(s)
		}
		err = s.run(t.Context())
	})
	return s, err
}

// shrink leaves out steps as long as the history still breaks the same rule.
func shrink(t *testing.T, h simHistory, broken error, with ...func(*simulation)) (simHistory, error) {
	t.Helper()
	for n := len(h.steps) / 2; n > 0; {
		shorter := false
		for i := len(h.steps) - n; i >= 0; i -= n {
			less := h
			less.steps = slices.Delete(slices.Clone(h.steps), i, i+n)
			if _, err := simulate(t, less, with...); err != nil && ruleOf(err) == ruleOf(broken) {
				h, broken, shorter = less, err, true
			}
		}
		if !shorter || n > len(h.steps) {
			n /= 2
		}
	}
	return h, broken
}

// ruleOf returns which guarantee an error is about.
func ruleOf(err error) string {
	rule, _, _ := strings.Cut(err.Error(), ":")
	return rule
}

// Replicas crash, stand still and are wrong about the time, calls fail, are slow and arrive late, reads repeat
// and miss documents, bots do what they want, and people go on working. In the end each guarantee holds.
func TestSimulation(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	first := random.Seed(t)
	histories := random.Longer(uint64(40))
	var injected, repeated, missed int64
	done := make(map[string]bool)
	outcomes := make(map[trigger.Outcome]int)
	tally := exceptions.Enforce(t)
	for seed := first; seed < first+histories; seed++ {
		h := drawHistory(seed)
		s, err := simulate(t, h, func(s *simulation) { s.tally = tally })
		if err != nil {
			h, broken := shrink(t, h, err)
			s, _ := simulate(t, h)
			if testing.Verbose() {
				t.Log(strings.Join(s.store.trace, "\n"))
			}
			t.Fatalf("TRIGGERD_TEST_SEED=%d breaks a guarantee: %v\nThese steps suffice:\n%s\n%v", seed, err, strings.Join(s.said, "\n"), broken)
		}
		injected += s.injected.Load()
		repeated += s.scans.Repeated.Load()
		missed += s.scans.Missed.Load()
		rows, err := s.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: Tenant, Limit: 100_000})
		require.NoError(t, err)
		for i := range rows {
			outcomes[rows[i].Outcome]++
		}
		for i, said := range s.said {
			done[h.steps[i].do] = done[h.steps[i].do] || said != ""
		}
	}
	t.Logf("%d histories, %d injected faults, %d repeated and %d missed documents, outcomes: %v", histories, injected, repeated, missed, outcomes)
	require.Positive(t, repeated, "no read repeated a document")
	require.Positive(t, missed, "no read missed a document")
	require.Positive(t, outcomes[trigger.OutcomeApplied], "no action was applied")
	require.Positive(t, outcomes[trigger.OutcomeReceived], "no events piled up")
	require.GreaterOrEqual(t, uint64(injected), histories, "too few faults were injected")
	for _, kind := range simKinds {
		require.True(t, done[kind.name], "the step %q never had an effect", kind.name)
	}
}

// A seed repeats its history, call by call.
func TestSimulation_ASeedRepeatsItsHistory(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	first := random.Seed(t)
	for seed := first; seed < first+random.Longer(uint64(tier.Count(1, 4))); seed++ {
		one, err := simulate(t, drawHistory(seed))
		require.NoError(t, err)
		two, err := simulate(t, drawHistory(seed))
		require.NoError(t, err)
		require.Equal(t, one.store.trace, two.store.trace, "seed %d", seed)
	}
}

// overwriting is a store without the condition of E1.
type overwriting struct{ trigger.Store }

func (s overwriting) CardsWrite(ctx context.Context, ws ...tracker.CardWrite) []error {
	for i := range ws {
		if have, err := tracker.CardGet(ctx, s.Store, ws[i].Next.TenantID, ws[i].Next.ID); err == nil {
			ws[i].PrevRev, ws[i].PrevIncarnation = have.Rev, have.Incarnation
		}
	}
	return s.Store.CardsWrite(ctx, ws...)
}

// Without a guard a simulation fails, and each step that is left of its history is needed. How few those are depends
// on the history, because leaving out a step changes what the later ones meet.
func TestSimulation_FindsAFaultAndShrinksIt(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	broken := func(s *simulation) { s.store.Store = overwriting{s.store.Store} }
	shrunk := func(seed uint64) simHistory {
		for ; ; seed++ {
			h := drawHistory(seed)
			if _, err := simulate(t, h, broken); err != nil {
				require.ErrorContains(t, err, "E1: ")
				h, err = shrink(t, h, err, broken)
				require.ErrorContains(t, err, "E1: ")
				return h
			}
		}
	}
	const knownSeed = 1
	h := shrunk(knownSeed)
	require.LessOrEqual(t, len(h.steps), 8)
	if seed := random.Seed(t); seed != knownSeed {
		h = shrunk(seed)
	}
	for i := range h.steps {
		less := h
		less.steps = slices.Delete(slices.Clone(h.steps), i, i+1)
		_, err := simulate(t, less, broken)
		require.False(t, err != nil && ruleOf(err) == "E1", "step %d of %d is not needed", i, len(h.steps))
	}
}

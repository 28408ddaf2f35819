package scenarios_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// firedByMonth counts the firings of members' triggers, apart from cut loops, from their rows and without the meter's marks.
func firedByMonth(rows []trigger.Effect) map[string]int {
	fired := make(map[string]int)
	for i := range rows {
		switch row := &rows[i]; {
		case row.Members == "", row.Outcome == trigger.OutcomeLoopCut:
		case row.Timer == "":
			fired[trigger.MonthOf(row.Event.LoggedAt)]++
		case row.State == trigger.StatePending:
			fired[trigger.MonthOf(row.DueAt)]++
		}
	}
	return fired
}

func firings(rows []trigger.Effect) (n int) {
	for _, inMonth := range firedByMonth(rows) {
		n += inMonth
	}
	return n
}

// pair is two replicas whose steps a seed interleaves. Before any write of one, the other may do a whole step.
type pair struct {
	*world
	random   *rand.Rand
	crashes  bool
	replicas [2]*enginetest.Replica
	busy     [2]bool
	dead     [2]bool
	// overlaps and deaths count what the history has covered.
	overlaps, deaths int
}

func (p *pair) restart(i int) {
	faults := &enginetest.Faults{Store: p.store}
	faults.SetHook(func(string) {
		if other := 1 - i; !p.busy[other] && p.random.IntN(3) == 0 {
			p.overlaps++
			p.step(other)
		}
	})
	faults.SetCut(func(string) error {
		if p.crashes && !p.dead[i] && p.random.IntN(12) == 0 {
			p.dead[i] = true
			p.deaths++
		}
		if p.dead[i] {
			return enginetest.ErrCut
		}
		return nil
	})
	p.dead[i] = false
	p.replicas[i] = enginetest.NewReplica(faults, fmt.Sprint("r", i), p.launch)
	p.replicas[i].Tail.Batch = 2 + i // so that their batches differ
}

// step lets a replica match one batch, or release the due timers.
func (p *pair) step(i int) {
	p.busy[i] = true
	var err error
	if p.random.IntN(3) == 0 {
		err = p.replicas[i].Announcer.Announce(p.t.Context(), time.Now())
	} else {
		_, err = p.replicas[i].Tail.Drain(p.t.Context(), tenant)
	}
	p.busy[i] = false
	if p.dead[i] {
		p.restart(i)
	} else {
		require.NoError(p.t, err)
	}
	fired := firedByMonth(p.rows())
	for _, month := range []string{"2000-01", "2000-02"} {
		require.LessOrEqual(p.t, p.usage().Of(month).Runs, fired[month], month)
	}
}

func TestT14_TheMeterIsNeverTooHigh(t *testing.T) {
	t.Parallel()
	for seed := range uint64(24) {
		crashes := seed%2 == 1
		limited := seed%4 >= 2
		t.Run(fmt.Sprintf("seed %d, crashes %t, limited %t", seed, crashes, limited), func(t *testing.T) {
			play(t, func(t *testing.T, w *world) {
				const limit = 40
				p := &pair{world: w, random: rand.New(rand.NewPCG(seed, 14)), crashes: crashes}
				p.restart(0)
				p.restart(1)
				enginetest.Pass(time.Until(february) - 5*time.Hour)
				if limited {
					w.limit(limit)
				}
				w.save("first", "go")
				w.save("second", "go")
				w.save("timer", "go", afterAnHour)
				w.save("operator", "go", ofOperator)

				for time.Since(february) < 5*time.Hour {
					w.create(p.random.IntN(4), "go")
					enginetest.Pass(time.Duration(p.random.IntN(30)) * time.Minute)
					p.step(p.random.IntN(2))
				}
				w.Drain(t, tenant)

				require.Positive(t, p.overlaps)
				require.Equal(t, crashes, p.deaths > 0)
				fired := firedByMonth(w.rows())
				require.Len(t, fired, 2)
				for month, runs := range fired {
					counted := w.usage().Of(month).Runs
					require.LessOrEqual(t, counted, runs, month)
					if !crashes {
						require.Equal(t, runs, counted, month)
					}
					if limited {
						require.GreaterOrEqual(t, runs, limit, month)
						require.Less(t, counted, limit+limit/2, month)
					}
				}
			})
		})
	}
}

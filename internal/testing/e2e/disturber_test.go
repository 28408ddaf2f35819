package e2e_test

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// disturber breaks things. All of them work again when work returns.
type disturber struct {
	*chaosTest
	journal *journal
}

// The disturber does each of these things once in a round, in any order.
var troubles = []string{"kill", "stop", "freeze", "freeze", "cut off", "stall", "kill database", "stop database", "step down"}

// work runs whole rounds until the time is over, and at least one.
func (d disturber) work(t *testing.T, long time.Duration, random *rand.Rand) {
	t.Helper()
	var later sync.WaitGroup
	defer later.Wait()
	for began, rounds := time.Now(), 0; rounds == 0 || time.Since(began) < long; rounds++ {
		for _, i := range random.Perm(len(troubles)) {
			r, held := d.fleet.Pick(random), time.Duration(random.Int64N(int64(chaos.Lease)))
			time.Sleep(time.Duration(random.Int64N(int64(time.Second))))
			// On a slow machine, nothing would ever work otherwise.
			for range 10 {
				select {
				case <-d.journal.answered:
				case <-time.After(wait.Deadline):
					t.Errorf("no request succeeded before %q", troubles[i])
					return
				}
			}
			d.disturb(t, troubles[i], r, held, &later)
		}
	}
}

func (d disturber) disturb(t *testing.T, what string, r *chaos.Replica, held time.Duration, later *sync.WaitGroup) {
	t.Helper()
	e := d.journal.begin(action{Name: "disturber", What: what, With: r.Name}, "")
	switch what {
	case "kill":
		r.Kill()
		d.fleet.Start(t, r)
	case "stop":
		r.Network.Mend()
		r.Stop(t)
		d.fleet.Start(t, r)
	case "freeze":
		later.Go(func() { r.Freeze(chaos.Lease + held) })
	case "cut off", "stall":
		if what == "stall" {
			r.Network.Stall()
		} else {
			r.Network.Cut()
		}
		later.Go(func() {
			time.Sleep(held)
			r.Network.Mend()
		})
	case "kill database":
		require.NoError(t, d.db.Stop())
		time.Sleep(held)
		require.NoError(t, d.db.Start())
	case "stop database":
		require.NoError(t, d.db.End())
		require.NoError(t, d.db.Start())
	case "step down": // and be elected again
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		_ = d.store.Database().Client().Database("admin").RunCommand(ctx, bson.D{{Key: "replSetStepDown", Value: 1}, {Key: "force", Value: true}}).Err()
	}
	d.journal.end(e, 1, 0)
}

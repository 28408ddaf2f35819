package enginetest

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// While changes of another replica come in, each is launched within 60 ms. But the other
// replica has some time to match them itself.
func TestLatency_ChangesOfAnotherReplica(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := boardmem.New()
		var launched []time.Time
		r := NewReplica(store, "r1", func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			launched = append(launched, time.Now())
			return trigger.Launched{RunID: "run"}, nil
		})
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		other := NewReplica(store, "r2", nil) // does not run, as if it could not get on
		for i := range 100 {
			changed := time.Now()
			other.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
			Pass(60 * time.Millisecond)
			if i == 0 {
				Pass(250 * time.Millisecond) // the replica was idle
			}
			require.Len(t, launched, i+1)
			require.GreaterOrEqual(t, launched[i].Sub(changed), 25*time.Millisecond)
			Pass(time.Duration(i) * time.Millisecond)
		}
	})
}

// slowInserts is a replica's store that takes a while between the number of an event and the event.
type slowInserts struct{ trigger.Store }

func (s slowInserts) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	time.Sleep(40 * time.Millisecond)
	return s.Store.EventInsertMany(ctx, tenantID, events)
}

// While another replica writes an event, the log has the event's number but not yet the event. A replica
// that looks at that moment looks again soon.
func TestLatency_AnEventThatIsBeingWritten(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := boardmem.New()
		var launched atomic.Int64
		r := NewReplica(store, "r1", func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
			launched.Add(1)
			return trigger.Launched{RunID: "run"}, nil
		})
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		r.StartCore(t)
		other := NewReplica(slowInserts{store}, "r2", nil) // does not run
		for i := range 100 {
			other.CreateCard(t, Tenant, fmt.Sprint("c", i), "bug")
			Pass(100 * time.Millisecond)
			if i == 0 {
				Pass(250 * time.Millisecond) // the replica was idle
			}
			require.EqualValues(t, i+1, launched.Load())
			Pass(time.Duration(i) * time.Millisecond)
		}
	})
}

// headWrites counts the writes of heads.
type headWrites struct {
	shiftedStore
	n atomic.Int64
}

func (s *headWrites) HeadUpdate(ctx context.Context, was, next *trigger.Head, wait time.Duration) (bool, error) {
	s.n.Add(1)
	return s.Store.HeadUpdate(ctx, was, next, wait)
}

// A hole costs few writes, also if a primary whose clock was ahead has noted it.
func TestT3_AHoleIsLookedAtLessAndLess(t *testing.T) {
	t.Parallel()
	for _, ahead := range []time.Duration{0, time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			s := &headWrites{shiftedStore: shiftedStore{Store: boardmem.New()}}
			r := NewReplica(s, "r1", nil)
			r.CreateCard(t, Tenant, "c")
			r.Drain(t, Tenant)
			_, err := s.SeqAllocate(t.Context(), Tenant, 1, false)
			require.NoError(t, err)
			s.ahead.Store(int64(ahead))
			r.Drain(t, Tenant)
			s.ahead.Store(0)
			r.StartCore(t)
			Pass(2 * time.Minute)
			require.Less(t, s.n.Load(), int64(30), "%s ahead", ahead)
		})
	}
}

package enginetest

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// TestStreams_NothingIsSkippedOrDoubled: cards change on three replicas, and some events leave
// a hole behind. Readers break off at any time, and go on at any replica. Each gets each event of
// the log once, in its order.
func (b *Bundle) TestStreams_NothingIsSkippedOrDoubled(t *testing.T) {
	const writers, readers, changes = 6, 8, 40
	var replicas [3]*engine.Engine
	for i := range replicas {
		timing := engine.TimingDefault()
		timing.HoleWait = 200 * time.Millisecond
		replicas[i] = engine.New(engine.Params{Store: b.Real, Launcher: b.Launches, Sealer: plainSealer{}, Logger: zerolog.Nop(), Name: "r" + strconv.Itoa(i), Timing: timing})
		require.NoError(t, replicas[i].Start(t.Context()))
		defer replicas[i].Stop()
	}
	ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
	defer cancel()
	var writing, reading sync.WaitGroup
	last := make(chan int64, 1) // the seq after which no reader has to read on
	got := make([][]int64, readers)
	for i := range readers {
		reading.Go(func() { got[i] = readWithBreaks(ctx, t, replicas[:], last) })
	}
	for w := range writers {
		writing.Go(func() {
			for n := range changes {
				board := replicas[rand.N(len(replicas))].Board
				card := "c" + strconv.Itoa(w)
				_, err := board.Change(ctx, Tenant, card, func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
					if c == nil {
						return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: card}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona}, nil
					}
					return Retitle(strconv.Itoa(n))(c, time.Time{})
				})
				assert.NoError(t, err) //nolint:testifylint // in a goroutine
				_, err = board.Relay.Card(ctx, Tenant, card)
				assert.NoError(t, err) //nolint:testifylint // as above
				if n%15 == w {         // an emitter that dies before its insert
					_, err = b.Real.SeqAllocate(ctx, Tenant, 1, false)
					assert.NoError(t, err)
				}
			}
		})
	}
	writing.Wait()
	var want []int64
	for _, e := range b.Events(t) {
		if e.Source != trigger.SourceVoid {
			want = append(want, e.Seq)
		}
	}
	require.Len(t, want, writers*changes)
	last <- want[len(want)-1]
	reading.Wait()
	for _, seqs := range got {
		require.Equal(t, want, seqs)
	}
}

// readWithBreaks reads a tenant's events by one stream after another.
func readWithBreaks(ctx context.Context, t *testing.T, replicas []*engine.Engine, last chan int64) (seqs []int64) {
	after := int64(0)
	for ctx.Err() == nil {
		s, err := replicas[rand.N(len(replicas))].Streams.Open(ctx, Tenant, "", after)
		if !assert.NoError(t, err) { //nolint:testifylint // in a goroutine
			return seqs
		}
		part, stop := context.WithTimeout(ctx, rand.N(300*time.Millisecond))
		for {
			changes, err := s.Next(part)
			if errors.Is(err, context.DeadlineExceeded) {
				break
			}
			if !assert.NoError(t, err) { //nolint:testifylint // in a goroutine
				break
			}
			breaks := rand.N(5) == 0
			if breaks { // some changes were on their way
				changes = changes[:rand.N(len(changes)+1)]
			}
			for _, c := range changes {
				if c.Event != nil {
					after = c.Event.Seq
					seqs = append(seqs, after)
				}
			}
			if breaks {
				break
			}
		}
		stop()
		s.Close()
		select {
		case end := <-last:
			last <- end
			if after >= end {
				return seqs
			}
		default:
		}
	}
	return seqs
}

package stream_test

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/stream"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// countedReads counts the reads of streams.
type countedReads struct {
	trigger.Store
	n atomic.Int64
	// broken makes the log unreadable, and noTokens the tokens.
	broken, noTokens atomic.Bool
}

func (s *countedReads) HeadGet(ctx context.Context, id string) (*trigger.Head, error) {
	s.n.Add(1)
	return s.Store.HeadGet(ctx, id)
}

func (s *countedReads) EventList(ctx context.Context, id string, after, upTo int64) ([]trigger.Event, error) {
	s.n.Add(1)
	if s.broken.Load() {
		return nil, errors.New("no answer")
	}
	return s.Store.EventList(ctx, id, after, upTo)
}

func (s *countedReads) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	s.n.Add(1)
	return s.Store.EffectList(ctx, q)
}

func (s *countedReads) TokensGet(ctx context.Context, ids []string) ([]trigger.Token, error) {
	s.n.Add(1)
	if s.noTokens.Load() {
		return nil, errors.New("no answer")
	}
	return s.Store.TokensGet(ctx, ids)
}

// news are the changes that a stream gets, as they come.
type news struct {
	mu      sync.Mutex
	changes []stream.Change
	at      []time.Time
	err     error
}

// all returns the changes so far, when each came, and how the stream ended.
func (n *news) all() ([]stream.Change, []time.Time, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.changes, n.at, n.err
}

func follow(t *testing.T, s *stream.Streams, tokenID string) *news {
	t.Helper()
	stream, err := s.Open(t.Context(), enginetest.Tenant, tokenID, stream.FromNow)
	require.NoError(t, err)
	n := &news{}
	go func() {
		defer stream.Close()
		for {
			got, err := stream.Next(t.Context())
			n.mu.Lock()
			n.changes, n.err = append(n.changes, got...), err
			for range got {
				n.at = append(n.at, time.Now())
			}
			n.mu.Unlock()
			if err != nil {
				return
			}
		}
	}()
	return n
}

// states returns the states of rows that the stream has told, without repetitions.
func (n *news) states() (out []string) {
	changes, _, _ := n.all()
	for _, c := range changes {
		if c.Effect != nil && (len(out) == 0 || out[len(out)-1] != string(c.Effect.State)) {
			out = append(out, string(c.Effect.State))
		}
	}
	return out
}

// next waits for changes, for a virtual minute at most.
func next(t *testing.T, s *stream.Stream) []stream.Change {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	got, err := s.Next(ctx)
	require.NoError(t, err)
	return got
}

// streamed runs a scenario in virtual time with two replicas: streams are opened on the first one.
func streamed(t *testing.T, launch enginetest.LauncherFunc, scenario func(t *testing.T, here, there *enginetest.Replica, reads *atomic.Int64)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := boardmem.New()
		here, there := enginetest.NewReplica(store, "r1", launch), enginetest.NewReplica(store, "r2", launch)
		counted := &countedReads{Store: store}
		here.Streams.Store = counted
		require.NoError(t, here.Streams.Start(t.Context()))
		defer here.Streams.Stop()
		here.CreateCard(t, enginetest.Tenant, "c1")
		scenario(t, here, there, &counted.n)
	})
}

func TestStreams_AChangeShowsSoon(t *testing.T) {
	streamed(t, nil, func(t *testing.T, here, there *enginetest.Replica, _ *atomic.Int64) {
		n := follow(t, here.Streams, "")
		enginetest.Pass(10 * time.Second)
		for i := range 20 {
			at, within, on := time.Now(), 100*time.Millisecond, here
			if i%2 == 0 {
				on, within = there, time.Second
			}
			on.Change(t, enginetest.Tenant, "c1", enginetest.Retitle(strconv.Itoa(i)))
			enginetest.Pass(1700 * time.Millisecond)
			changes, came, _ := n.all()
			require.Len(t, changes, i+1)
			require.Equal(t, strconv.Itoa(i), changes[i].Event.After.Title)
			require.LessOrEqual(t, came[i].Sub(at), within, i)
		}
	})
}

// However many streams are open and whatever happens, a replica makes at most two reads a second
// on average. Without streams it makes none.
func TestStreams_ReadsAreBounded(t *testing.T) {
	streamed(t, nil, func(t *testing.T, here, there *enginetest.Replica, reads *atomic.Int64) {
		require.NoError(t, here.Store.Tokens().Save(t.Context(), &trigger.Token{ID: "t1", Revision: 1}))
		all := make([]*news, 50)
		for i := range all {
			all[i] = follow(t, here.Streams, "t1")
			enginetest.Pass(10 * time.Millisecond)
		}
		enginetest.Pass(10 * time.Second)
		began := reads.Load()
		require.LessOrEqual(t, began, int64(30))
		for i := range 600 {
			[]*enginetest.Replica{here, there}[i%2].Change(t, enginetest.Tenant, "c1", enginetest.Retitle(strconv.Itoa(i)))
			enginetest.Pass(100 * time.Millisecond)
		}
		enginetest.Pass(time.Second)
		require.LessOrEqual(t, reads.Load()-began, int64(61*2+10))
		for _, n := range all {
			changes, _, _ := n.all()
			require.Len(t, changes, 600)
		}
		here.Streams.Stop()
		enginetest.Pass(time.Second)
		began = reads.Load()
		here.Change(t, enginetest.Tenant, "c1", enginetest.Retitle("x"))
		enginetest.Pass(time.Hour)
		require.Equal(t, began, reads.Load())
	})
}

// A hub without streams reads nothing, ends after a while, and a later stream misses nothing.
func TestStreams_NobodyReads(t *testing.T) {
	streamed(t, nil, func(t *testing.T, here, _ *enginetest.Replica, reads *atomic.Int64) {
		for _, away := range []time.Duration{time.Second, time.Hour} {
			s, err := here.Streams.Open(t.Context(), enginetest.Tenant, "", stream.FromNow)
			require.NoError(t, err)
			here.Change(t, enginetest.Tenant, "c1", enginetest.Retitle("a"+away.String()))
			got := next(t, s)
			s.Close()
			enginetest.Pass(0)
			before := reads.Load()
			here.Change(t, enginetest.Tenant, "c1", enginetest.Retitle("b"+away.String()))
			enginetest.Pass(away)
			require.Equal(t, before, reads.Load())
			s, err = here.Streams.Open(t.Context(), enginetest.Tenant, "", got[len(got)-1].Event.Seq)
			require.NoError(t, err)
			got = next(t, s)
			require.Equal(t, "b"+away.String(), got[0].Event.After.Title)
			s.Close()
			enginetest.Pass(time.Second)
		}
	})
}

func TestStreams_TellHowALaunchGoes(t *testing.T) {
	tries := 0
	streamed(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		time.Sleep(5 * time.Second)
		if tries++; tries == 1 {
			return trigger.Launched{}, &trigger.LaunchError{Message: "status 503", RetryAfter: time.Minute}
		}
		return trigger.Launched{RunID: "run"}, nil
	}, func(t *testing.T, here, there *enginetest.Replica, _ *atomic.Int64) {
		there.Bot(t, enginetest.Tenant, "bot")
		there.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		there.StartCore(t)
		n := follow(t, here.Streams, "")
		enginetest.Pass(time.Minute)
		there.Change(t, enginetest.Tenant, "c1", enginetest.AddLabel("bug"))
		enginetest.Pass(time.Hour)
		require.Equal(t, []string{"claimed", "pending", "claimed", "done"}, n.states())
	})
}

// A reader that is too slow is cut off. It reads on after its last event, and misses none.
func TestStreams_ASlowReader(t *testing.T) {
	streamed(t, nil, func(t *testing.T, here, _ *enginetest.Replica, _ *atomic.Int64) {
		slow, err := here.Streams.Open(t.Context(), enginetest.Tenant, "", stream.FromNow)
		require.NoError(t, err)
		here.Change(t, enginetest.Tenant, "c1", enginetest.Retitle("first"))
		got := next(t, slow)
		events := make([]trigger.Event, 5000)
		for i := range events {
			events[i] = trigger.Event{TenantID: enginetest.Tenant, Source: trigger.SourceCustom, BoardEvent: tracker.BoardEvent{EID: "custom:" + strconv.Itoa(i)}}
		}
		_, err = here.Board.Relay.Append(t.Context(), enginetest.Tenant, events, time.Now())
		require.NoError(t, err)
		enginetest.Pass(10 * time.Second)
		_, err = slow.Next(t.Context())
		require.ErrorIs(t, err, stream.ErrStreamEnded)
		slow.Close()
		again, err := here.Streams.Open(t.Context(), enginetest.Tenant, "", got[len(got)-1].Event.Seq)
		require.NoError(t, err)
		defer again.Close()
		for n := 0; n < len(events); {
			for _, c := range next(t, again) {
				require.Equal(t, events[n].EID, c.Event.EID)
				n++
			}
		}
	})
}

func TestStreams_EndWithTheirToken(t *testing.T) {
	streamed(t, nil, func(t *testing.T, here, _ *enginetest.Replica, _ *atomic.Int64) {
		token := &trigger.Token{ID: "t1", Revision: 1}
		require.NoError(t, here.Store.Tokens().Save(t.Context(), token))
		require.NoError(t, here.Store.Tokens().Save(t.Context(), &trigger.Token{ID: "t2", Hash: "x", Revision: 1, ExpiresAt: here.Store.Now().Add(time.Hour)}))
		revoked, expired := follow(t, here.Streams, "t1"), follow(t, here.Streams, "t2")
		enginetest.Pass(30 * time.Minute)
		ended := func(n *news) error { _, _, err := n.all(); return err }
		require.NoError(t, ended(revoked))
		token.RevokedAt, token.Revision = here.Store.Now(), 2
		require.NoError(t, here.Store.Tokens().Save(t.Context(), token))
		enginetest.Pass(time.Minute)
		require.ErrorIs(t, ended(revoked), stream.ErrStreamEnded)
		require.NoError(t, ended(expired))
		enginetest.Pass(30 * time.Minute)
		require.ErrorIs(t, ended(expired), stream.ErrStreamEnded)
	})
}

// A stream gets nothing that happens after its token has become invalid, on whichever replica.
func TestStreams_NothingFollowsARevocation(t *testing.T) {
	streamed(t, nil, func(t *testing.T, here, there *enginetest.Replica, _ *atomic.Int64) {
		token := &trigger.Token{ID: "t1", Revision: 1}
		require.NoError(t, here.Store.Tokens().Save(t.Context(), token))
		require.NoError(t, here.Store.Tokens().Save(t.Context(), &trigger.Token{ID: "t2", Hash: "x", Revision: 1, ExpiresAt: here.Store.Now().Add(3 * time.Second)}))
		require.NoError(t, here.Store.Tokens().Save(t.Context(), &trigger.Token{ID: "t3", Hash: "y", Revision: 1}))
		var streams []*news
		for _, id := range []string{"t1", "t2", "t3"} {
			streams = append(streams, follow(t, here.Streams, id))
			enginetest.Pass(0)
		}
		here.Change(t, enginetest.Tenant, "c1", enginetest.Retitle("for all"))
		enginetest.Pass(time.Second)
		token.RevokedAt = here.Store.Now()
		token.Revision++
		require.NoError(t, there.Store.Tokens().Save(t.Context(), token))
		here.Change(t, enginetest.Tenant, "c1", enginetest.Retitle("after the revocation"))
		enginetest.Pass(2100 * time.Millisecond)
		there.Change(t, enginetest.Tenant, "c1", enginetest.Retitle("after the expiry"))
		enginetest.Pass(2 * time.Second)
		for i, reader := range streams {
			changes, _, err := reader.all()
			require.Len(t, changes, i+1)
			require.Equal(t, i < 2, errors.Is(err, stream.ErrStreamEnded))
		}
	})
}

func TestStreams_NothingIsSentToAnUncheckedToken(t *testing.T) {
	streamed(t, nil, func(t *testing.T, here, _ *enginetest.Replica, _ *atomic.Int64) {
		require.NoError(t, here.Store.Tokens().Save(t.Context(), &trigger.Token{ID: "t1", Revision: 1}))
		n := follow(t, here.Streams, "t1")
		enginetest.Pass(time.Second)
		here.Streams.Store.(*countedReads).noTokens.Store(true)
		here.Change(t, enginetest.Tenant, "c1", enginetest.Retitle("x"))
		enginetest.Pass(time.Second)
		changes, _, err := n.all()
		require.ErrorIs(t, err, stream.ErrStreamEnded)
		require.Empty(t, changes)
	})
}

// All streams end when the replica stops, and no new ones begin (W10, clean stop).
func TestStreams_Stop(t *testing.T) {
	streamed(t, nil, func(t *testing.T, here, _ *enginetest.Replica, _ *atomic.Int64) {
		n := follow(t, here.Streams, "")
		enginetest.Pass(time.Second)
		here.Streams.Stop()
		synctest.Wait()
		_, _, err := n.all()
		require.ErrorIs(t, err, stream.ErrStreamEnded)
		_, err = here.Streams.Open(t.Context(), enginetest.Tenant, "", stream.FromNow)
		require.ErrorIs(t, err, stream.ErrStreamEnded)
	})
}

// While the log can't be read, streams wait.
func TestStreams_AStoreThatFails(t *testing.T) {
	streamed(t, nil, func(t *testing.T, here, _ *enginetest.Replica, _ *atomic.Int64) {
		n := follow(t, here.Streams, "")
		broken := &here.Streams.Store.(*countedReads).broken
		broken.Store(true)
		here.Change(t, enginetest.Tenant, "c1", enginetest.Retitle("x"))
		enginetest.Pass(time.Minute)
		changes, _, err := n.all()
		require.NoError(t, err)
		require.Empty(t, changes)
		broken.Store(false)
		enginetest.Pass(3 * time.Second)
		changes, _, _ = n.all()
		require.Len(t, changes, 1)
	})
}

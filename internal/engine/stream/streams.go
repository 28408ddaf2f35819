// Package stream sends the changes of a tenant to any number of readers.
package stream

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrStreamEnded says that a stream has ended: the replica stops, the token is no longer valid, or
// the reader was too slow. The reader may open another one after the last event that it has.
var ErrStreamEnded = errors.New("the stream has ended")

// FromNow opens a stream that begins with the changes of this moment.
const FromNow = -1

// streamPage is how many events a stream reads at once that is further behind than its hub's list.
const streamPage = 20

// Streams tells any number of readers what changes in a tenant.
//
// All streams of a tenant share a hub, which reads for them. So the reads don't depend on the
// number of streams, and without streams there are none. A hub keeps its latest changes in one
// list, and a stream is a position in that. A slow reader costs nothing: when its position has
// left the list, the stream ends.
type Streams struct {
	Store  trigger.Store
	Logger zerolog.Logger

	mu      sync.Mutex
	running bool
	hubs    map[string]*hub // by tenant
}

// Change is an event of the log, or an effect as it is now. One of the fields is set.
type Change struct {
	Event  *trigger.Event
	Effect *trigger.Effect
}

// size returns about how many bytes the change takes.
func (c *Change) size() int {
	e := c.Event
	if e == nil {
		e = &c.Effect.Event
	}
	n := 2000 + len(e.Payload) + len(e.Data)
	if e.Body != nil {
		n += len(*e.Body)
	}
	if e.Files != nil {
		for _, path := range e.Files.Paths {
			n += len(path)
		}
	}
	for _, s := range []*tracker.Snapshot{e.Before, e.After} {
		if s != nil {
			n += len(s.Title)
			for _, text := range slices.Concat(s.Labels, s.Assignees) {
				n += len(text)
			}
		}
	}
	return n
}

// Start lets streams be opened.
func (s *Streams) Start(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running {
		return startstop.ErrRunning
	}
	s.running, s.hubs = true, make(map[string]*hub)
	return nil
}

// Stop ends all streams (W10, clean stop).
func (s *Streams) Stop() {
	s.mu.Lock()
	hubs := s.hubs
	s.running, s.hubs = false, nil
	s.mu.Unlock()
	for _, h := range hubs {
		h.end(func(*Stream) bool { return true }, "the replica is stopping") // first, see begin
		h.service.Stop()
	}
}

// Wake makes the streams of a tenant read its log immediately. Call it when the log has grown.
func (s *Streams) Wake(tenantID string) {
	if h := s.hub(tenantID); h != nil {
		h.mu.Lock()
		h.grown = true
		h.mu.Unlock()
		h.wake.Nudge()
	}
}

// WakeRow makes the streams of a tenant read a row that was changed.
func (s *Streams) WakeRow(tenantID, effectID string) {
	if h := s.hub(tenantID); h != nil {
		h.mu.Lock()
		h.asked[effectID] = true
		h.mu.Unlock()
		h.wake.Nudge()
	}
}

func (s *Streams) hub(tenantID string) *hub {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hubs[tenantID]
}

// Open returns a stream of the events after a seq, and of what changes in rows from now on. It gets
// no change that is made after the token has become invalid, and ends; an empty tokenID means that
// there is none.
// Close it in the end.
func (s *Streams) Open(ctx context.Context, tenantID, tokenID string, after int64) (*Stream, error) {
	s.mu.Lock()
	if !s.running {
		s.mu.Unlock()
		return nil, ErrStreamEnded
	}
	h := s.hubs[tenantID]
	if h == nil {
		h = &hub{
			streams: s, store: s.Store, logger: s.Logger, tenantID: tenantID, open: make(map[*Stream]bool), more: make(chan struct{}),
			asked: make(map[string]bool), rows: make(map[string]seenRow),
		}
		s.hubs[tenantID] = h
	}
	stream := &Stream{hub: h, tokenID: tokenID, after: after}
	h.mu.Lock()
	h.open[stream] = true
	h.mu.Unlock()
	s.mu.Unlock()
	if err := h.begin(ctx, stream); err != nil {
		stream.Close()
		return nil, fmt.Errorf("open a stream of %s: %w", tenantID, err)
	}
	h.wake.Nudge()
	return stream, nil
}

// Stream is one reader's view of a tenant. Only one goroutine may use it.
type Stream struct {
	hub     *hub
	tokenID string
	// after is the seq of the latest event that the reader has. next is the number of its next
	// change in the hub's list, once that list has all events after that.
	after  int64
	placed bool
	next   int
	ended  string // why; guarded by hub.mu
}

// Close ends the stream.
func (s *Stream) Close() {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	delete(s.hub.open, s)
	s.hub.unused = time.Now()
}

// Next waits for changes and returns them. Events come in the order of the log, each once. After
// an ErrStreamEnded there are no more.
func (s *Stream) Next(ctx context.Context) ([]Change, error) {
	for {
		changes, upTo, more, err := s.take()
		if err != nil {
			return nil, err
		}
		if upTo > 0 { // the hub no longer has them
			events, err := s.hub.store.EventList(ctx, s.hub.tenantID, s.after, upTo)
			if err != nil {
				return nil, fmt.Errorf("stream of %s: %w", s.hub.tenantID, err)
			}
			for i := range events {
				changes = append(changes, Change{Event: &events[i]})
			}
			if len(events) == 0 {
				if upTo, err = s.skipRemoved(ctx, upTo); err != nil {
					return nil, fmt.Errorf("stream of %s: %w", s.hub.tenantID, err)
				}
			}
		}
		changes = slices.DeleteFunc(changes, func(c Change) bool {
			return c.Event != nil && (c.Event.Seq <= s.after || c.Event.Source == trigger.SourceVoid)
		})
		for _, c := range changes {
			if c.Event != nil {
				s.after = c.Event.Seq
			}
		}
		s.after = max(s.after, upTo)
		switch {
		case len(changes) > 0:
			return changes, nil
		case upTo > 0:
			continue
		}
		select {
		case <-more:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// skipRemoved returns up to which seq there are no events, because they were removed. It is upTo, or
// later.
func (s *Stream) skipRemoved(ctx context.Context, upTo int64) (int64, error) {
	s.hub.mu.Lock()
	low := s.hub.low
	s.hub.mu.Unlock()
	if upTo >= low {
		return upTo, nil
	}
	next, err := s.hub.store.EventRefs(ctx, s.hub.tenantID, upTo, low, 1)
	if err != nil || len(next) == 0 {
		return low, err
	}
	return next[0].Seq - 1, nil
}

// take returns the next changes in the hub's list. If the list begins later, it returns up to
// which seq to read the log. more is closed when there is more.
func (s *Stream) take() (changes []Change, upTo int64, more <-chan struct{}, err error) {
	h := s.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if s.ended != "" {
		return nil, 0, nil, fmt.Errorf("%w: %s", ErrStreamEnded, s.ended)
	}
	if !s.placed && s.after < h.low {
		return nil, min(s.after+streamPage, h.low), nil, nil
	}
	if !s.placed {
		s.placed, s.next = true, h.first
		for i, c := range slices.Backward(h.kept) {
			if c.Event != nil && c.Event.Seq <= s.after {
				s.next = h.first + i + 1
				break
			}
		}
	}
	if s.next < h.first {
		return nil, 0, nil, fmt.Errorf("%w: the reader was too slow", ErrStreamEnded)
	}
	changes = slices.Clone(h.kept[s.next-h.first:])
	s.next += len(changes)
	return changes, 0, h.more, nil
}

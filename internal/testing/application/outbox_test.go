package application

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// committed is a change that the application has committed.
type committed struct {
	change
	at time.Time
	// board is the card's after the change.
	board string
	// rejected is set until an operator has corrected the change, and unversioned if its version is what is wrong.
	rejected, unversioned bool
	// unsent is set if the application's restore has taken the card's version back, so that triggerd can't apply the change.
	unsent bool
}

// outboxStore is the embedded store with an outbox. A test applies the outbox's changes itself, through the API, and
// so decides how far the copy lags.
type outboxStore struct {
	*boardmem.Store

	mu      sync.Mutex
	changes []committed
	// reads counts the calls of PendingVersions.
	reads int
	// losesTimers is set while the replica dies after each claim of a timer, and lost has the ids of those rows.
	losesTimers bool
	lost        []string
}

var _ cardoutbox.PendingReader = (*outboxStore)(nil)

func (s *outboxStore) set(changes []committed) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changes = slices.Clone(changes)
}

func (s *outboxStore) readCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reads
}

func (s *outboxStore) PendingVersions(_ context.Context, _ string, keys []string) (map[string]cardoutbox.Pending, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reads++
	byKey := make(map[string]cardoutbox.Pending)
	for _, c := range s.changes {
		pending := byKey[c.Key]
		switch {
		case !slices.Contains(keys, c.Key):
			continue
		case c.unversioned:
			pending.Unversioned = true
		default:
			pending.Versions = append(pending.Versions, c.Version)
		}
		byKey[c.Key] = pending
	}
	return byKey, nil
}

func (s *outboxStore) PendingDocument(context.Context, string, string, int64) (cardoutbox.PendingDocument, bool, error) {
	return cardoutbox.PendingDocument{}, true, nil
}

// EffectClaim keeps the claimed timers from the worker, if the store loses them.
func (s *outboxStore) EffectClaim(ctx context.Context, p trigger.ClaimParams) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectClaim(ctx, p)
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool {
		loses := s.losesTimers && row.Timer != ""
		if loses {
			s.lost = append(s.lost, row.ID)
		}
		return loses
	}), err
}

// loseTimers returns the ids of the timers that were claimed during the call, and that no worker has got.
func (s *outboxStore) loseTimers(during func()) []string {
	s.mu.Lock()
	s.losesTimers = true
	s.lost = nil
	s.mu.Unlock()
	during()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.losesTimers = false
	return s.lost
}

// commit commits a person's change in the application, and leaves it in the outbox.
func (w *world) commit(c change) {
	c.Actor = "u42"
	w.enqueue(committed{change: w.app.commit(c)})
}

func (w *world) enqueue(c committed) {
	c.at = time.Now()
	c.board = w.app.card(c.Key).board
	c.unsent = w.diverged[c.Key]
	w.commits = append(w.commits, c)
	if !c.unsent {
		w.queued = append(w.queued, c)
	}
	w.outbox.set(w.queued)
}

func (w *world) dequeue(i int) {
	w.queued = slices.Delete(w.queued, i, i+1)
	w.outbox.set(w.queued)
}

// deliver applies the outbox's first changes, and deletes them.
func (w *world) deliver(n int) {
	w.t.Helper()
	for range n {
		w.call("POST card-changes", asJSON(w.t, w.queued[0].change))
		w.dequeue(0)
	}
}

// resubmit corrects the rejected changes.
func (w *world) resubmit() {
	for i := range w.queued {
		w.queued[i].rejected = false
		w.queued[i].unversioned = false
	}
	w.outbox.set(w.queued)
}

package boardmongo

import (
	"sync"
	"sync/atomic"

	"go.mongodb.org/mongo-driver/v2/event"
)

// primaryWatch counts epochs (Store.Epoch). The zero value is ready to use.
type primaryWatch struct {
	mu      sync.Mutex
	primary string // identifies the latest primary
	epochs  int64
	// minority is set while too few members respond to elect a primary.
	minority atomic.Bool
}

// Epoch implements trigger.Epochs. All reads in one epoch are answered by the same primary,
// so that a later read never returns older data (T7, new triggers). A jump of the
// clock also begins a new epoch (W11, clocks).
func (s *Store) Epoch() int64 {
	s.clock.watchMachine(&s.epoch)
	return s.epoch.count()
}

func (w *primaryWatch) count() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.epochs
}

func (w *primaryWatch) next() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.epochs++
}

// changed begins a new epoch if the primary has changed. The driver calls it after each
// change of the topology. During an election, or while the connection is broken, no primary
// is known, and the next one is compared with the last. An election gives the primary a new
// election id, a restart a new process id. Routers (mongos) are ignored, since they say
// nothing about the primary behind them; readOp orders their reads.
func (w *primaryWatch) changed(e *event.TopologyDescriptionChangedEvent) {
	now := ""
	for _, s := range e.NewDescription.Servers {
		switch s.Kind {
		case "RSPrimary", "Standalone", "LoadBalancer":
			now += s.Addr.String() + "/" + s.ElectionID.Hex() + "/" + s.TopologyVersionProcessID.Hex() + " "
		}
	}
	w.saw(now)
	w.minority.Store(isMinority(e.NewDescription.Servers))
}

// saw begins a new epoch if the primary is known and differs from the last one.
func (w *primaryWatch) saw(primary string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if primary != "" && primary != w.primary {
		w.primary = primary
		w.epochs++
	}
}

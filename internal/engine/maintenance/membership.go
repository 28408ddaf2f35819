package maintenance

import (
	"cmp"
	"context"
	"errors"
	"hash/fnv"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// BeatEveryDefault is how often a replica writes its heartbeat.
const BeatEveryDefault = 2 * time.Second

// Membership knows the live replicas, and which of them is preferred for a tenant
// or a task. It uses rendezvous hashing: when a replica comes or goes, only its own
// tenants move. This only avoids double work: a replica that knows of no other one does
// everything itself.
type Membership struct {
	*loop.Loop

	Replicas trigger.Table[trigger.Replica]
	Clock    trigger.Clock
	Logger   zerolog.Logger
	Name     string
	// Every is how often the replicas are expected to beat, BeatEveryDefault if 0. It
	// decides how long a heartbeat counts. The loop has its own interval.
	Every time.Duration
	// Describe, if set, adds what people see of this replica.
	Describe func(r *trigger.Replica)

	mu   sync.RWMutex
	live []string
	// starting says that live is from the first heartbeat, which misses replicas that start a moment later.
	starting bool
	// revision is that of this replica's heartbeat.
	revision int64
	since    time.Time // of the first heartbeat
}

// NewMembership returns the membership of the replica with the given name.
func NewMembership(s trigger.Store, log zerolog.Logger, name string, describe func(*trigger.Replica)) *Membership {
	m := &Membership{Replicas: s.Replicas(), Clock: s, Logger: log, Name: name, Describe: describe}
	m.Loop = loop.New(loop.Config{Logger: log, Interval: BeatEveryDefault, Failed: "membership: the heartbeat could not be written", Last: m.leave}, m.Beat)
	return m
}

// Beat writes one heartbeat and reads those of the others. While that fails, this replica
// is the preferred one for everything.
func (m *Membership) Beat(ctx context.Context) error {
	starting := m.since.IsZero()
	live, err := m.beat(ctx, m.Clock.Now())
	m.mu.Lock()
	m.live = live
	m.starting = starting
	m.mu.Unlock()
	return err
}

func (m *Membership) beat(ctx context.Context, now time.Time) (live []string, err error) {
	if m.since.IsZero() {
		m.since = now
	}
	me := &trigger.Replica{Name: m.Name, Revision: m.revision + 1, At: now, StartedAt: m.since, Release: trigger.ReleaseCurrent, SendsKeys: true}
	if m.Describe != nil {
		m.Describe(me)
	}
	err = m.Replicas.Save(ctx, me)
	if errors.Is(err, tracker.ErrConflict) {
		// An earlier process had this name, or the answer of a write was lost.
		m.revision = 0
		have, gerr := m.Replicas.Get(ctx, "", m.Name)
		if gerr == nil {
			m.revision = have.Revision
		} else if !errors.Is(gerr, tracker.ErrNotFound) {
			return nil, gerr
		}
		me.Revision = m.revision + 1
		err = m.Replicas.Save(ctx, me)
	}
	if err != nil {
		return nil, err
	}
	m.revision++
	all, err := m.Replicas.List(ctx, "")
	for _, r := range all {
		if r.Alive(now, cmp.Or(m.Every, BeatEveryDefault)) {
			live = append(live, r.Name)
		}
	}
	return live, err
}

// leave removes this replica's heartbeat, so that others step in immediately.
func (m *Membership) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(m.Every, BeatEveryDefault))
	defer cancel()
	if err := m.Replicas.Delete(ctx, "", m.Name, m.revision); err != nil && !errors.Is(err, tracker.ErrNotFound) {
		m.Logger.Warn().Err(err).Msg("membership: could not deregister this replica")
	}
}

// Prefers reports whether this replica is the preferred one for a key: a tenant or
// a task.
func (m *Membership) Prefers(key string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	mine := weight(m.Name, key)
	for _, name := range m.live {
		if name == m.Name {
			continue
		}
		if w := weight(name, key); w > mine || (w == mine && name > m.Name) {
			return false
		}
	}
	return true
}

// Alone reports whether this replica knows of no other one, and has not just started.
func (m *Membership) Alone() bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return len(m.live) <= 1 && !m.starting
}

// weight is the rendezvous weight of a replica for a key. FNV's last bytes
// hardly spread, hence the finalizer (that of MurmurHash3, by A. Appleby).
func weight(name, key string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name + "\x00" + key))
	x := h.Sum64()
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}

// Package cache provides a map with a bounded number of entries.
package cache

import "sync"

// Map is a map that evicts an entry when it is full. It prefers entries that were not used recently
// (the CLOCK algorithm), and allocates only to grow. It is safe for concurrent use.
//
// The zero value is ready to use. That is why the limit, which must be positive, is an argument of each write.
type Map[K comparable, V any] struct {
	mu      sync.Mutex
	index   map[K]int // into entries
	entries []entry[K, V]
	hand    int // the next candidate for eviction
}

type entry[K comparable, V any] struct {
	key   K
	value V
	used  bool // since the hand last passed
}

// Get returns the value of a key, or the zero value and false.
func (m *Map[K, V]) Get(key K) (value V, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	i, ok := m.index[key]
	if !ok {
		return value, false
	}
	m.entries[i].used = true
	return m.entries[i].value, true
}

// Put sets the value of a key. It returns the value that it evicted to make room, or the zero value.
func (m *Map[K, V]) Put(key K, value V, limit int) (evicted V) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e, _, evicted := m.findOrAdd(key, limit)
	e.value = value
	return evicted
}

// Update atomically replaces the value of a key with the result of f, and returns that result.
// f gets the zero value for a missing key. It must not call the map.
func (m *Map[K, V]) Update(key K, limit int, f func(V) V) V {
	m.mu.Lock()
	defer m.mu.Unlock()
	e, _, _ := m.findOrAdd(key, limit)
	e.value = f(e.value)
	return e.value
}

// GetOrCreate returns the value of a key. If the key is missing, it atomically adds the result of create,
// which must not call the map.
func (m *Map[K, V]) GetOrCreate(key K, limit int, create func() V) V {
	m.mu.Lock()
	defer m.mu.Unlock()
	e, found, _ := m.findOrAdd(key, limit)
	if !found {
		e.value = create()
	}
	return e.value
}

func (m *Map[K, V]) findOrAdd(key K, limit int) (e *entry[K, V], found bool, evicted V) {
	if i, ok := m.index[key]; ok {
		m.entries[i].used = true
		return &m.entries[i], true, evicted
	}
	if m.index == nil {
		m.index = make(map[K]int)
	}
	i := len(m.entries)
	if i < limit {
		m.entries = append(m.entries, entry[K, V]{})
	} else {
		for i = m.hand % len(m.entries); m.entries[i].used; i = (i + 1) % len(m.entries) {
			m.entries[i].used = false
		}
		m.hand = i + 1
		evicted = m.entries[i].value
		delete(m.index, m.entries[i].key)
	}
	m.index[key] = i
	m.entries[i] = entry[K, V]{key: key, used: true}
	return &m.entries[i], false, evicted
}

// Len returns the number of entries.
func (m *Map[K, V]) Len() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.entries)
}

// Delete removes a key, if it is present.
func (m *Map[K, V]) Delete(key K) {
	m.mu.Lock()
	defer m.mu.Unlock()
	i, ok := m.index[key]
	if !ok {
		return
	}
	last := len(m.entries) - 1
	m.entries[i] = m.entries[last]
	m.index[m.entries[i].key] = i
	delete(m.index, key)
	clear(m.entries[last:])
	m.entries = m.entries[:last]
}

// Seen remembers the latest 10,000 keys, for example to log a warning once. The zero value is ready.
type Seen struct{ keys Map[string, struct{}] }

// First reports whether the key is new, and remembers it.
func (s *Seen) First(key string) (first bool) {
	s.keys.GetOrCreate(key, 10_000, func() struct{} {
		first = true
		return struct{}{}
	})
	return first
}

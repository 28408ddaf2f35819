package cache

import "time"

// Expiring is a Map whose entries expire. The zero value is ready to use.
type Expiring[K comparable, V any] struct {
	all Map[K, expiring[V]]
}

type expiring[V any] struct {
	value V
	until time.Time
}

// Get returns the value of a key, and whether it is still valid at a time.
func (e *Expiring[K, V]) Get(key K, at time.Time) (value V, valid bool) {
	have, _ := e.all.Get(key)
	return have.value, at.Before(have.until)
}

// Put sets the value of a key until a time.
func (e *Expiring[K, V]) Put(key K, value V, until time.Time, limit int) {
	e.all.Put(key, expiring[V]{value, until}, limit)
}

// Read returns the valid value of a key, or else reads it and keeps it for maxAge. It keeps no error.
func (e *Expiring[K, V]) Read(key K, maxAge time.Duration, limit int, read func() (V, error)) (none V, _ error) {
	if value, valid := e.Get(key, time.Now()); valid {
		return value, nil
	}
	value, err := read()
	if err != nil {
		return none, err
	}
	e.Put(key, value, time.Now().Add(maxAge), limit)
	return value, nil
}

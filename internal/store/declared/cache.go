package declared

import "sync"

const (
	// cacheBytes has room for about 20 lists of 5,000 people, or thousands of usual ones.
	cacheBytes = 16 << 20
	// entryBytes is about what an entry and its index take beside their texts.
	entryBytes = 100
)

// lists belongs to the process. Its key is the digest of a list's entries, so no entry is ever outdated, whatever the store.
var lists = listCache{limit: cacheBytes}

type cacheKey struct {
	tenantID string
	kind     Kind
	digest   string
}

// listCache evicts random lists when it is full.
type listCache struct {
	limit int

	mu    sync.Mutex
	byKey map[cacheKey]*List
	bytes int
}

func (c *listCache) get(key cacheKey) *List {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byKey[key]
}

func (c *listCache) put(key cacheKey, list *List) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byKey == nil {
		c.byKey = make(map[cacheKey]*List)
	}
	c.bytes += list.bytes() - c.byKey[key].bytes()
	c.byKey[key] = list
	for other, evicted := range c.byKey {
		if c.bytes <= c.limit {
			return
		}
		c.bytes -= evicted.bytes()
		delete(c.byKey, other)
	}
}

// bytes returns about how much memory the list takes.
func (l *List) bytes() (n int) {
	for _, e := range l.Entries() {
		n += entryBytes + len(e.ID) + len(e.Name) + len(e.Group)
	}
	return n
}

// Package pagereads lets the API calls behind one web page share their lookups on MongoDB. Each call would otherwise
// read the visitor's token, the tenant and its boards again. The sharing ends with the page, or with its first call
// that writes.
package pagereads

import (
	"context"
	"sync"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// Key names a lookup.
type Key struct{ Collection, Field, Value string }

type contextKey struct{}

// page has the documents that were found. They are nil after End.
type page struct {
	mu    sync.Mutex
	found map[Key][]bson.Raw
}

// Begin returns the context of a page's calls. The caller must call End.
func Begin(ctx context.Context) context.Context {
	return context.WithValue(ctx, contextKey{}, &page{found: make(map[Key][]bson.Raw)})
}

// End makes all further lookups of the context's page, if it has one, read the store.
func End(ctx context.Context) {
	if p, ok := ctx.Value(contextKey{}).(*page); ok {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.found = nil
	}
}

// Once calls read, unless the context's page has found the key's documents before. The caller must not change them.
func Once(ctx context.Context, key Key, read func() ([]bson.Raw, error)) ([]bson.Raw, error) {
	p, ok := ctx.Value(contextKey{}).(*page)
	if !ok {
		return read()
	}
	p.mu.Lock()
	docs, known := p.found[key]
	p.mu.Unlock()
	if known {
		return docs, nil
	}
	docs, err := read()
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil && p.found != nil {
		p.found[key] = docs
	}
	return docs, err
}

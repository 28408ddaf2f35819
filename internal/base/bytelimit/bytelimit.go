// Package bytelimit bounds batches in bytes, because a document can be a hundred times larger than a usual one.
//
// The limits of a read travel in its context, since the stores' interfaces are released, and wrappers pass a context on.
// They apply to CardsGet and to the lists of events. A store may ignore them, and return more.
package bytelimit

import "context"

// Page is how many bytes of documents a paged read holds at once.
const Page = 4 << 20

// Limit counts the bytes of one read. A nil limit allows any number.
type Limit struct {
	left int
	cut  bool
}

type (
	limitKey struct{}
	bareKey  struct{}
)

// Read calls read with a context whose store call ends after about maxBytes, but not before the first document.
// cut says that the store has left out the remaining documents.
func Read[T any](ctx context.Context, maxBytes int, read func(context.Context) ([]T, error)) (docs []T, cut bool, err error) {
	limit := &Limit{left: max(1, maxBytes)}
	docs, err = read(context.WithValue(ctx, limitKey{}, limit))
	return docs, limit.cut && err == nil, err
}

// Of returns the limit of a store's read, or nil.
func Of(ctx context.Context) *Limit {
	limit, _ := ctx.Value(limitKey{}).(*Limit)
	return limit
}

// Take counts the next document. If it returns false, the store ends the read without that document.
func (l *Limit) Take(bytes int) bool {
	if l == nil {
		return true
	}
	l.cut = l.left <= 0
	l.left -= bytes
	return !l.cut
}

// Bare returns the context for one read that needs none of the long fields: the body and the files of a card or
// an event, and the data and the payload of an event. Never write a card that was read with it.
func Bare(ctx context.Context) context.Context { return context.WithValue(ctx, bareKey{}, true) }

// IsBare reports whether a store may leave out the long fields.
func IsBare(ctx context.Context) bool { return ctx.Value(bareKey{}) != nil }

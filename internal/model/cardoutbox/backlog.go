package cardoutbox

import "context"

// BacklogReader finds the changes of a tenant's cards and boards that have yet to be applied.
type BacklogReader interface {
	// Backlog returns the changes that are there now, without stuck ones. It returns nil if there are none.
	Backlog(ctx context.Context, tenantID string) (Backlog, error)
	// Waiting lists the card changes that are there now, with stuck ones and without rejected ones.
	Waiting(ctx context.Context, tenantID string) (Waiting, error)
}

// Waiting lists card changes by their tracker.AppliedChange.Number.
type Waiting struct {
	Spans []Span
	// UpTo is as in trigger.Waited.
	UpTo int64
}

// Span stands for a card's changes with the numbers from From to To, inclusive.
type Span struct {
	Key      string
	From, To int64
}

// Backlog stands for the changes that a tenant had at one moment. It is for one goroutine.
type Backlog interface {
	// Remains reports whether one of the changes has yet to be applied, and is not stuck.
	Remains(ctx context.Context) (bool, error)
}

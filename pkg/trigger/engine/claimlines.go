package engine

import (
	"context"
	"sync"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// claimLines has the lines of one claim's rows, which share the reads for the check of their order (W18, order).
type claimLines struct {
	keys []string

	once   sync.Once
	cursor int64                       // read before the lines, which are complete only up to it
	byKey  map[string][]trigger.Effect // nil if a read has failed
}

func (l *claimLines) init(claimed []trigger.Effect) { l.keys = rows.OrderKeys(claimed) }

// knownFirst reports whether the shared reads show the row as the first of its line. Otherwise the check makes its own
// reads, so that no row is suspended behind one that has ended since.
func (v *Evaluator) knownFirst(ctx context.Context, row *trigger.Effect) bool {
	if v.view == nil || len(v.view.lines.keys) < 2 {
		return false
	}
	l := &v.view.lines
	l.once.Do(func() {
		head, err := v.head(ctx, row.TenantID)
		if err != nil {
			return
		}
		if lines, err := rows.ReadLines(ctx, v.Store, row.TenantID, l.keys); err == nil {
			l.cursor = head.Cursor
			l.byKey = lines
		}
	})
	line := l.byKey[row.OrderKey]
	return l.cursor >= row.EventSeq-1 && len(line) > 0 && line[0].ID == row.ID
}

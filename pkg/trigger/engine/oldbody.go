package engine

import (
	"github.com/triggerd/triggerd/internal/text/format1"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sharedWithOldVersion reports whether the row was created by or beside a replica of 0.2.0. That version
// sends no empty vars, and may make another attempt of the launch (W12, same key, same bytes). Rows also
// lack a key if their tail gives none, or if they are from 0.1.0, which does send empty vars.
func (v *Evaluator) sharedWithOldVersion(row *trigger.Effect) bool {
	return row.Key == "" && v.Tail != nil && v.Tail.keyed != nil && format1.UUID(row.SubscriptionID) == ""
}

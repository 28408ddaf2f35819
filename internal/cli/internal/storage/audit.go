package storage

import (
	"time"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// AuditFlag is for the processes that write audit entries: servers, and commands that use a store directly.
type AuditFlag struct {
	AuditRetention *time.Duration `help:"How long the audit entries that this process writes stay: 400d by default, at least 1h. With --server, the server's setting applies." placeholder:"DURATION"`
}

// EntryRetention returns the value for trigger.AuditEntry.Retention, which is 0 unless the flag is set.
func (f AuditFlag) EntryRetention() (time.Duration, error) {
	switch {
	case f.AuditRetention == nil:
		return 0, nil
	case *f.AuditRetention < maintenance.RetentionMin:
		return 0, tracker.Fieldf("--audit-retention", "must be at least an hour")
	}
	return *f.AuditRetention, nil
}

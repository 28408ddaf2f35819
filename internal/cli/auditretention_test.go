package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
)

func TestAuditRetentionOfACommand(t *testing.T) {
	o := newOps(t)
	o.ok(t, "pause", "--fleet")
	t.Setenv("TRIGGERD_AUDIT_RETENTION", "30d")
	o.ok(t, "resume", "--fleet")
	o.ok(t, "pause", "--tenant", "acme", "--audit-retention", "1000d")
	for operation, days := range map[string]int{"pause-fleet": 400, "resume-fleet": 30, "pause-tenant": 1000} {
		var entry struct {
			At       time.Time `bson:"at"`
			ExpireAt time.Time `bson:"expire_at"`
		}
		require.NoError(t, o.store.Database().Collection("audit").FindOne(t.Context(), bson.M{"operation": operation}).Decode(&entry))
		require.Equal(t, entry.At.AddDate(0, 0, days), entry.ExpireAt, operation)
	}
	for _, short := range []string{"0s", "59m"} {
		require.Contains(t, o.refused(t, "pause", "--fleet", "--audit-retention", short), "--audit-retention: must be at least an hour")
		require.Contains(t, o.refused(t, "serve", "--audit-retention", short), "--audit-retention: must be at least an hour")
	}
}

package boardmongo

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// storedRow returns a row as it is stored.
func storedRow(tb testing.TB) (trigger.Effect, bson.D) {
	tb.Helper()
	at := time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC)
	event := trigger.Event{TenantID: "acme", Seq: 12, Source: trigger.SourceBoard, LoggedAt: at, BoardEvent: tracker.BoardEvent{
		EID: "board:1", Kind: tracker.KindLabeled, At: at, CardID: "c1", Added: []string{"bug"}, After: &tracker.Snapshot{Title: "t", Labels: []string{"bug"}, LabelRevs: []int64{3}},
	}}
	row := trigger.Effect{
		ID: trigger.EffectID(event.ID(), "s~1"), TenantID: "acme", Kind: trigger.KindLaunch, Lane: "bot:b~1", State: trigger.StateRunning, NotBefore: at, SubscriptionID: "s~1", BotID: "b~1",
		EventSeq: 12, CardID: "c1", Event: event, ClaimID: "claim", Attempts: 2, Run: &trigger.Run{State: trigger.RunGoing, HeardAt: at}, CreatedAt: at, UpdatedAt: at,
		Errors: []trigger.AttemptError{{At: at, Attempt: 1, Message: "503"}},
	}
	raw, err := bsondoc.Marshal(row)
	require.NoError(tb, err)
	var fields bson.D
	require.NoError(tb, bson.Unmarshal(raw, &fields))
	return row, fields
}

// Whatever a field of a stored row has become, the other fields are read, and the row says that it is
// damaged, unless it can be written and read again as it is.
func FuzzRow(f *testing.F) {
	_, fields := storedRow(f)
	for i := range fields {
		for _, value := range []string{`null`, `"x"`, `-1.5`, `[]`, `{"a": [1]}`, `[{"at": 1}]`, `{"$date": {"$numberLong": "9223372036854775807"}}`, `{"$numberLong": "-9223372036854775808"}`} {
			f.Add(i, value)
		}
	}
	f.Fuzz(func(t *testing.T, field int, value string) {
		want, stored := storedRow(t)
		var wrong bson.D
		if bson.UnmarshalExtJSON([]byte(`{"v": `+value+`}`), false, &wrong) != nil || len(wrong) != 1 {
			return
		}
		at := int(uint(field) % uint(len(stored)))
		stored[at].Value = wrong[0].Value
		raw, err := bson.Marshal(append(bson.D{{Key: "_id", Value: want.ID}}, stored...))
		if err != nil {
			return
		}
		row := decodeRow(raw)
		require.Equal(t, want.ID, row.ID)
		if stored[at].Key != "tenant_id" {
			require.Equal(t, want.TenantID, row.TenantID)
		}
		if stored[at].Key != "claim_id" {
			require.Equal(t, want.ClaimID, row.ClaimID)
		}
		if row.Damaged != "" {
			return
		}
		again, err := bsondoc.Marshal(row)
		require.NoError(t, err)
		same := decodeRow(again)
		same.ID = row.ID
		require.Empty(t, same.Damaged)
		twice, err := bsondoc.Marshal(same)
		require.NoError(t, err)
		require.Equal(t, again, twice, "%s: %s", stored[at].Key, value)
	})
}

package boardmongo

import (
	"context"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A page of laneFronts has frontPageMin rows, or frontRowsPerLane for each lane that the previous page has found.
// So many short lanes need few commands, and little of a long lane is read.
const (
	frontPageMin     = 32
	frontRowsPerLane = 8
)

// laneFront has the time of a lane's first live row.
type laneFront struct {
	trigger.LaneMark
	// undated is set if a damaged row of the lane has no time.
	undated bool
}

// liveKey is a row's key in indexLive.
type liveKey struct {
	TenantID  string        `json:"tenant_id"`
	Lane      string        `json:"lane"`
	State     trigger.State `json:"state"`
	NotBefore bson.RawValue `json:"not_before"`
}

// laneFronts returns the front of each lane that has live rows. It reads indexLive in pages, and each page skips
// the rest of the previous page's last lane and state. Its cost therefore does not grow with a backlog.
func (s *Store) laneFronts(ctx context.Context) (fronts []laneFront, err error) {
	live := bson.D{
		anyTenant,
		{Key: "state", Value: in([]trigger.State{trigger.StatePending, trigger.StateClaimed})},
		{Key: "kind", Value: knownKinds},
	}
	fields := asc("tenant_id", "lane", "state", "not_before")
	inOrder := options.Find().SetHint(indexLive).SetSort(fields).SetProjection(fields)
	from := options.Find()
	for limit := frontPageMin; ; {
		page, err := findAll[liveKey](ctx, s, collEffects, live, inOrder, from.SetLimit(int64(limit)))
		if err != nil {
			return nil, err
		}
		known := len(fronts)
		for i := range page {
			fronts = addToFronts(fronts, &page[i])
		}
		if len(page) < limit {
			return fronts, nil
		}
		limit = min(max(frontPageMin, frontRowsPerLane*(len(fronts)-known)), findBatch)
		last := page[len(page)-1]
		from = options.Find().SetMin(bson.D{
			{Key: "tenant_id", Value: last.TenantID},
			{Key: "lane", Value: last.Lane},
			{Key: "state", Value: last.State},
			{Key: "not_before", Value: bson.MaxKey{}},
		})
	}
}

// addToFronts adds a row to the last front, or to a new one if the row begins another lane.
func addToFronts(fronts []laneFront, row *liveKey) []laneFront {
	if n := len(fronts); n == 0 || fronts[n-1].TenantID != row.TenantID || fronts[n-1].Lane != row.Lane {
		fronts = append(fronts, laneFront{LaneMark: trigger.LaneMark{TenantID: row.TenantID, Lane: row.Lane}})
	}
	front := &fronts[len(fronts)-1]
	switch due, dated := row.NotBefore.TimeOK(); {
	case !dated:
		front.undated = true
	case front.Due.IsZero() || due.Before(front.Due):
		front.Due = due.UTC()
	}
	return fronts
}

package migrate

import (
	"context"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	// unrevised matches documents of format 1 in collections where all later ones have a revision.
	unrevised = bson.M{"revision": bson.M{"$exists": false}}
	// unslashed matches documents of format 1 that belong to no tenant. Later keys begin with a slash.
	unslashed = bson.M{"_id": bson.M{"$not": bson.Regex{Pattern: "^/"}}}
)

// receiptBytes is roughly the size of a receipt.
const receiptBytes = 300

// tenants moves the tenants. If both formats have one of an id, the newer document stays.
func (m *migration) tenants(ctx context.Context) error {
	return each(ctx, m, collTenants, unslashed, func(_ *tenant, raw bson.Raw, v *trigger.Tenant) error {
		save(m.writer, raw, v)
		return nil
	})
}

func (m *migration) tokens(ctx context.Context) error {
	found, err := findOne(ctx, m, collTokens, unslashed, nil, &struct{}{})
	// The unique index would reject a token's copy. It is built again at the end, and a repeated run
	// must not drop it during that build.
	if found && !m.DryRun {
		err = m.dropIndex(ctx, collTokens, "hash")
	}
	if err != nil {
		return err
	}
	return each(ctx, m, collTokens, unslashed, func(t *tenant, raw bson.Raw, v *trigger.Token) error {
		t.refs(&v.BotID)
		v.Revision = 1
		save(m.writer, raw, v)
		return nil
	})
}

func (m *migration) pauses(ctx context.Context) error {
	return each(ctx, m, collPauses, unslashed, func(t *tenant, raw bson.Raw, v *trigger.Pause) error {
		t.refs(&v.BotID)
		v.Revision = 1
		save(m.writer, raw, v)
		return nil
	})
}

func (m *migration) audit(ctx context.Context) error {
	return each(ctx, m, collAudit, unrevised, func(_ *tenant, raw bson.Raw, v *trigger.AuditEntry) error {
		v.Revision = 1
		save(m.writer, raw, v)
		return nil
	})
}

func (m *migration) heads(ctx context.Context) error {
	return each(ctx, m, collHeads, bson.M{}, func(t *tenant, raw bson.Raw, _ *trigger.Head) error {
		last, err := m.lastNumber(ctx, t)
		if err != nil {
			return err
		}
		m.writer.queue(collHeads, mongo.NewUpdateOneModel().SetFilter(bson.M{"_id": t.id}).SetUpdate(bson.M{"$max": bson.M{"card_number": *last}}), len(raw))
		m.writer.counted(collHeads)
		return nil
	})
}

func (m *migration) lanes(ctx context.Context) error {
	return each(ctx, m, collLanes, bson.M{}, func(t *tenant, raw bson.Raw, v *stored[trigger.Lane]) error {
		if lane := t.ref(v.V.Lane); lane != v.V.Lane {
			v.V.Lane = lane
			v.Key = t.id + "/" + lane
			m.writer.move(raw, v.Key, v)
		}
		return nil
	})
}

type oldBulk struct {
	V     trigger.Bulk       `bson:",inline"`
	Items []trigger.BulkItem `json:"items"`
}

func (m *migration) bulks(ctx context.Context) error {
	const sampleSize = 10
	return each(ctx, m, collBulks, unrevised, func(t *tenant, raw bson.Raw, old *oldBulk) error {
		b := &old.V
		t.refs(&b.Filter.SubscriptionID, &b.Filter.BotID)
		b.Revision = 1
		b.RowsID = b.ID
		b.Count = len(old.Items)
		for _, item := range old.Items {
			if len(b.Sample) < sampleSize {
				b.Sample = append(b.Sample, item.ID)
			}
			b.Last = item.ID
		}
		add(m.writer, collBulkRows, &trigger.BulkRows{TenantID: t.id, ID: b.RowsID, Revision: 1, Items: old.Items, CreatedAt: b.CreatedAt}, len(raw))
		save(m.writer, raw, b)
		return nil
	})
}

// oldDelivery is a webhook that was received. Its key is "tenant/hook/delivery".
type oldDelivery struct {
	Key string    `bson:"_id"`
	At  time.Time `json:"at"`
}

// deliveries copies the ids of webhooks. Their old collection is dropped at the end.
func (m *migration) deliveries(ctx context.Context) error {
	return each(ctx, m, collDeliveries, bson.M{}, func(t *tenant, _ bson.Raw, d *oldDelivery) error {
		hookID, id, _ := strings.Cut(strings.TrimPrefix(d.Key, t.id+"/"), "/")
		m.addDelivery(t, hookID, id, d.At)
		m.writer.counted(collDeliveries)
		return nil
	})
}

func (m *migration) addDelivery(t *tenant, hookID, id string, at time.Time) {
	add(m.writer, collReceipts, &trigger.Receipt{TenantID: t.id, ID: t.ref(hookID) + "/" + id, Revision: 1, At: at}, receiptBytes)
}

type oldCreateKey struct {
	V         trigger.Receipt `bson:",inline"`
	CreatedAt time.Time       `json:"created_at"`
}

// createKeys copies the idempotency keys of API calls. Their old collection is dropped at the end.
func (m *migration) createKeys(ctx context.Context) error {
	return each(ctx, m, collCreateKeys, bson.M{}, func(_ *tenant, _ bson.Raw, k *oldCreateKey) error {
		k.V.Revision = 1
		k.V.At = k.CreatedAt
		add(m.writer, collReceipts, &k.V, receiptBytes)
		m.writer.counted(collCreateKeys)
		return nil
	})
}

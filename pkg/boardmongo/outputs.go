package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// collOutputs has the outputs of runs, under the ids of their rows. It needs no other index.
const collOutputs = "run_outputs"

// RunOutputPut implements trigger.RunOutputs.
func (s *Store) RunOutputPut(ctx context.Context, output *trigger.RunOutput) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	_, err := s.db.Collection(collOutputs).ReplaceOne(ctx, outputFilter(output.TenantID, output.EffectID),
		doc[trigger.RunOutput]{output.EffectID, *output}, options.Replace().SetUpsert(true))
	if err != nil {
		return fmt.Errorf("save the output of %s: %w", output.EffectID, err)
	}
	return nil
}

// RunOutputGet implements trigger.RunOutputs.
func (s *Store) RunOutputGet(ctx context.Context, tenantID, effectID string) (*trigger.RunOutput, error) {
	return findOne[trigger.RunOutput](ctx, s, collOutputs, outputFilter(tenantID, effectID))
}

func outputFilter(tenantID, effectID string) bson.D {
	return bson.D{{Key: "_id", Value: effectID}, {Key: "tenant_id", Value: tenantID}}
}

// removeOutputs deletes the outputs of the rows that match a filter.
func (s *Store) removeOutputs(ctx context.Context, rows bson.D) error {
	found, err := s.findRows(ctx, rows, options.Find().SetProjection(asc("_id")).SetHint(indexID))
	if err != nil || len(found) == 0 {
		return err
	}
	ids := make([]string, len(found))
	for i := range found {
		ids[i] = found[i].ID
	}
	ctx, cancel := s.op(ctx)
	defer cancel()
	_, err = s.db.Collection(collOutputs).DeleteMany(ctx, bson.D{{Key: "_id", Value: in(ids)}})
	return err
}

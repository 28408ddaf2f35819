package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// collOutputs has the outputs of runs, under the ids of their rows. It needs no other index.
const collOutputs = "run_outputs"

// RunOutputPut implements trigger.RunOutputs.
func (s *Store) RunOutputPut(ctx context.Context, output *trigger.RunOutput) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	notLater := bson.E{Key: "generation", Value: bson.D{{Key: "$lte", Value: output.Generation}}}
	filter := append(outputFilter(output.TenantID, output.EffectID), notLater)
	replacement := doc[trigger.RunOutput]{output.EffectID, *output}
	_, err := s.db.Collection(collOutputs).ReplaceOne(ctx, filter, replacement, options.Replace().SetUpsert(true))
	if mongo.IsDuplicateKeyError(err) { // the stored output is a later one, or was inserted just now
		_, err = s.db.Collection(collOutputs).ReplaceOne(ctx, filter, replacement)
	}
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
	ids, err := s.findKeys(ctx, collEffects, rows, options.Find().SetHint(indexID))
	if err != nil || len(ids) == 0 {
		return err
	}
	return s.deleteMany(ctx, collOutputs, bson.D{{Key: "_id", Value: in(ids)}})
}

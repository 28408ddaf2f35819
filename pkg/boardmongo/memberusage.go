package boardmongo

import (
	"maps"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// usagePlus returns the expression for trigger.MemberUsage.Plus on a head's stored usage.
func usagePlus(more *trigger.MemberUsage) bson.D {
	var sums bson.D
	for _, month := range slices.Sorted(maps.Keys(more.Months)) {
		added := more.Months[month]
		stored := "$member_usage.months." + month
		sum := bson.D{{Key: "runs", Value: op("$add", op("$ifNull", stored+".runs", 0), added.Runs)}}
		if added.SkippedTo > 0 {
			sum = append(sum,
				bson.E{Key: "skipped_from", Value: op("$ifNull", stored+".skipped_from", added.SkippedFrom)},
				bson.E{Key: "skipped_to", Value: op("$max", stored+".skipped_to", added.SkippedTo)})
		}
		sums = append(sums, bson.E{Key: month, Value: op("$mergeObjects", stored, sum)})
	}
	all := op("$objectToArray", op("$mergeObjects", "$member_usage.months", sums))
	isKept := op("$gte", "$$this.k", more.OldestKept())
	kept := bson.D{{Key: "$filter", Value: bson.D{{Key: "input", Value: all}, {Key: "cond", Value: isKept}}}}
	return op("$mergeObjects", "$member_usage", bson.D{{Key: "months", Value: op("$arrayToObject", kept)}})
}

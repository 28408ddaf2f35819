package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// indexTroubledAt has the rows of indexTroubled by the time of their last write.
	indexTroubledAt = "troubled_at"
	// versionsPage is how many index keys rowVersions reads with one command.
	versionsPage = 1000
)

// configColls has the collections of a tenant's configuration, each with the field that names the tenant.
var configColls = []struct{ name, tenantField string }{
	{collTenants, "id"},
	{collBoards, "tenant_id"},
	{collBots, "tenant_id"},
	{collSubscriptions, "tenant_id"},
	{collProjections, "tenant_id"},
	{collHooks, "tenant_id"},
}

// versionIndexes returns the indexes for the Versions, Edits and Due of trigger.Suspects.
func versionIndexes() []index {
	indexes := []index{
		{coll: collEffects, name: indexTroubledAt, keys: asc("tenant_id", "updated_at"), partial: troubledRows},
		{coll: collReceipts, name: "check_at", keys: asc("problems.check_at", "tenant_id"), partial: bson.D{{Key: "problems.check_at", Value: exists}}},
	}
	for _, c := range configColls {
		indexes = append(indexes, index{coll: c.name, name: "edited", keys: asc("updated_at", c.tenantField)})
	}
	return indexes
}

// rowVersions sums up the rows of each tenant in a partial index that begins with tenant_id: their number, and the
// sum of a time that each write changes. Of a tenant that fills a page, it reads only the last keys.
func (s *Store) rowVersions(ctx context.Context, index, timeField string, partial bson.D, keys ...string) (map[string]tally, error) {
	var backward bson.D
	for _, key := range keys {
		backward = append(backward, bson.E{Key: key, Value: -1})
	}
	versions := make(map[string]tally)
	tenants := bson.D{{Key: "$gt", Value: ""}}
	for {
		page, err := aggregate[tally](ctx, s, collEffects, index, mongo.Pipeline{
			{{Key: "$match", Value: append(bson.D{{Key: "tenant_id", Value: tenants}}, partial...)}},
			{{Key: "$sort", Value: backward}},
			{{Key: "$limit", Value: versionsPage}},
			{{Key: "$group", Value: bson.D{
				{Key: "_id", Value: "$tenant_id"},
				{Key: "n", Value: bson.D{{Key: "$sum", Value: 1}}},
				{Key: "sum", Value: bson.D{{Key: "$sum", Value: millisOf(timeField)}}},
			}}},
		})
		if err != nil {
			return nil, err
		}
		var rows int64
		var last string
		for _, tenant := range page {
			id, _ := tenant.ID.StringValueOK()
			versions[id] = tenant
			rows += tenant.N
			if last == "" || id < last {
				last = id
			}
		}
		if rows < versionsPage {
			return versions, nil
		}
		upper := "$lte" // the page may have only some of the last tenant's rows
		if len(page) == 1 {
			upper = "$lt"
		}
		tenants = bson.D{{Key: "$gt", Value: ""}, {Key: upper, Value: last}}
	}
}

// millisOf converts a time field to a number. A damaged document counts as 0, so that it can't fail the command.
func millisOf(field string) bson.D {
	return bson.D{{Key: "$convert", Value: bson.D{{Key: "input", Value: "$" + field}, {Key: "to", Value: "long"}, {Key: "onError", Value: 0}}}}
}

// addRowVersions adds the tenants with live or troubled rows to Troubled, with their versions.
func (s *Store) addRowVersions(ctx context.Context, out *trigger.Suspects) error {
	isLive := bson.D{{Key: "state", Value: in([]trigger.State{trigger.StatePending, trigger.StateClaimed})}}
	live, err := s.rowVersions(ctx, indexLive, "not_before", isLive, "tenant_id", "lane", "state", "not_before")
	if err != nil {
		return fmt.Errorf("list the tenants with live rows: %w", err)
	}
	troubled, err := s.rowVersions(ctx, indexTroubledAt, "updated_at", troubledRows, "tenant_id", "updated_at")
	if err != nil {
		return fmt.Errorf("list the tenants with troubled rows: %w", err)
	}
	for id, rows := range live {
		out.Troubled = append(out.Troubled, id)
		out.Live = append(out.Live, id)
		out.Versions[id] += fmt.Sprintln("live", rows.N, rows.Sum)
		if rows.N == versionsPage { // its other rows may have changed
			out.Changed = append(out.Changed, id)
		}
	}
	for id, rows := range troubled {
		out.Troubled = append(out.Troubled, id)
		out.Versions[id] += fmt.Sprintln("troubled", rows.N, rows.Sum)
	}
	return nil
}

// countedBranch finds the troubled tenants of a filter, and adds the number of their documents to their versions.
func countedBranch(name, coll string, filter bson.D, out *trigger.Suspects) unionBranch {
	group := bson.D{{Key: "_id", Value: "$tenant_id"}, {Key: "n", Value: bson.D{{Key: "$sum", Value: 1}}}}
	return unionBranch{coll, filter, group, func(raw bson.Raw) {
		id := textOf(raw, "_id")
		n, _ := raw.Lookup("n").AsInt64OK()
		out.Troubled = append(out.Troubled, id)
		out.Versions[id] += fmt.Sprintln(name, n)
	}}
}

// editBranches find the documents of the configuration that were saved since q.EditedSince.
func editBranches(q trigger.SuspectQuery, out *trigger.Suspects) (branches []unionBranch) {
	if q.EditedSince.IsZero() {
		return nil
	}
	recent := bson.D{{Key: "updated_at", Value: bson.D{{Key: "$gte", Value: q.EditedSince}}}}
	for _, c := range configColls {
		group := bson.D{
			{Key: "_id", Value: bson.D{{Key: "tenant", Value: "$" + c.tenantField}, {Key: "at", Value: "$updated_at"}}},
			{Key: "n", Value: bson.D{{Key: "$sum", Value: 1}}},
		}
		branches = append(branches, unionBranch{c.name, recent, group, func(raw bson.Raw) {
			id, _ := raw.Lookup("_id", "tenant").StringValueOK()
			at, _ := raw.Lookup("_id", "at").DateTimeOK()
			n, _ := raw.Lookup("n").AsInt64OK()
			out.Edits[id] = append(out.Edits[id], fmt.Sprint(c.name, " ", at, " ", n))
		}})
	}
	return branches
}

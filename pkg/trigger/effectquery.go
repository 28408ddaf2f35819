package trigger

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// EffectFilter selects rows of a tenant. An empty field accepts all.
type EffectFilter struct {
	State          State  `json:"state,omitempty"`
	SubscriptionID string `json:"subscription_id,omitempty"`
	BotID          string `json:"bot_id,omitempty"`
	Reason         Reason `json:"reason,omitempty"`
	// UpdatedFrom and UpdatedBefore select by the time of the last write.
	UpdatedBefore time.Time `json:"updated_before,omitempty,omitzero"`
	UpdatedFrom   time.Time `json:"updated_from,omitempty,omitzero"`
	// ByMember selects the rows of members' triggers.
	ByMember bool `json:"by_member,omitempty"`
	// Unresolved leaves out failed rows that were made good.
	Unresolved bool `json:"-"`
}

// Accepts reports whether the filter selects the row.
func (f *EffectFilter) Accepts(row *Effect) bool {
	return (f.State == "" || f.State == row.State) &&
		(f.SubscriptionID == "" || f.SubscriptionID == row.SubscriptionID) &&
		(f.BotID == "" || f.BotID == row.BotID) &&
		(!f.ByMember || row.Members != "") &&
		(!f.Unresolved || row.MadeGoodBy == "") &&
		(f.Reason == "" || f.Reason == row.Reason) &&
		(f.UpdatedBefore.IsZero() || row.UpdatedAt.Before(f.UpdatedBefore)) &&
		(f.UpdatedFrom.IsZero() || !row.UpdatedAt.Before(f.UpdatedFrom))
}

// EffectQuery selects rows of a tenant by the fields of one of these lines, each of which
// needs an index:
//
//	                              all rows
//	State, EffectFilter
//	SubscriptionID
//	SubscriptionIDs               by subscription first, and without AfterID
//	CardIDs
//	IDs                           without a Limit
//	EventID                       without a Limit
//	HashedKey                     without a Limit
//	SlotsOf                       without a Limit, in any order
//	SubscriptionID, HeldForPause  in any order
//	LanePrefix, and perhaps State in any order
//	Live                          in any order
//
// Rows come by id, and so oldest event first, or the other way round if Newest is set.
type EffectQuery struct {
	TenantID string
	EffectFilter
	IDs []string
	// EventID selects the launches that the event fired, not its projections.
	EventID string
	// SubscriptionIDs selects the rows of several subscriptions. Newest also reverses the order of the subscriptions.
	SubscriptionIDs []string
	// CardIDs selects the cards' rows that are ListedWithCard.
	CardIDs []string
	// States, with CardIDs, says that the caller needs only rows in these states. A store may return others too.
	States []State
	// WithFeed, with CardIDs, also selects the feed's rows that are not ListedWithCard.
	WithFeed bool
	// HashedKey selects the row with this Key, if its event is no change of a card (IsHashedKey).
	HashedKey string
	// SlotsOf selects the rows that have a slot of a bot.
	SlotsOf string
	// HeldForPause selects rows of known kinds that wait for the end of a pause
	// (PauseReasons).
	HeldForPause bool
	// LanePrefix selects the live rows of the lanes whose names begin with it. A store may return others too.
	LanePrefix string
	// Live selects the pending and claimed rows.
	Live bool
	// Newest reverses the order: newest event first.
	Newest bool
	// AfterID selects the rows that follow an id in this order. It may be a row's or an
	// event's, which is lower than those of its rows.
	AfterID string
	Limit   int
	// Fields, if set, has the JSON names of the only fields that the caller reads, or paths such as
	// "run.started_at". A store returns those of Projection, and no others. Select sets them to a View.
	Fields []string
}

// Projection returns the fields that a store returns for the query, or nil for all: Fields, and
// always id, tenant_id and key. None of them repeats or lies within another.
func (q EffectQuery) Projection() []string {
	if len(q.Fields) == 0 {
		return nil
	}
	sorted := slices.Concat(q.Fields, []string{"id", "tenant_id", "key"})
	slices.Sort(sorted)
	// A path sorts directly after the field that contains it, because "." is lower than any character of a name.
	var paths []string
	for _, path := range slices.Compact(sorted) {
		if len(paths) == 0 || !strings.HasPrefix(path, paths[len(paths)-1]+".") {
			paths = append(paths, path)
		}
	}
	return paths
}

// indexed has the fields that a query may set together, in the order of EffectQuery, and
// whether it needs a limit.
var indexed = map[string]bool{
	"": true, "State": true, "SubscriptionID": true, "CardIDs": true, "SubscriptionID HeldForPause": true,
	"LanePrefix": true, "State LanePrefix": true, "Live": true, "SubscriptionIDs": true,
	"IDs": false, "EventID": false, "HashedKey": false, "SlotsOf": false,
}

// conditions are the fields of a query that select rows.
var conditions = slices.DeleteFunc(reflect.VisibleFields(reflect.TypeFor[EffectQuery]()), func(f reflect.StructField) bool {
	return f.Anonymous || slices.Contains([]string{"TenantID", "Newest", "AfterID", "Limit", "Fields", "States", "WithFeed"}, f.Name)
})

// Check returns an error if no index serves the query. A store calls it before it reads.
func (q EffectQuery) Check() error {
	if q.State != "" { // the rest of the filter is for what the index finds
		q.EffectFilter = EffectFilter{State: q.State}
	}
	var set []string
	for _, field := range conditions {
		if !reflect.ValueOf(q).FieldByIndex(field.Index).IsZero() {
			set = append(set, field.Name)
		}
	}
	switch limited, ok := indexed[strings.Join(set, " ")]; {
	case !ok || !limited && q.AfterID != "":
		return fmt.Errorf("no index finds rows by %s", strings.Join(set, ", "))
	case limited && q.Limit <= 0:
		return errors.New("a query for rows needs a limit")
	}
	return nil
}

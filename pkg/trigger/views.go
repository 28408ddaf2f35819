package trigger

import (
	"reflect"
	"slices"
	"strings"
	"sync"
)

// View is a named set of a row's fields, for EffectQuery.Select. Each view but ViewRecord, ViewClaim, ViewDelay,
// ViewTitle and ViewOutcome includes ViewStatus.
type View int

const (
	// ViewStatus has a row's job and origin, and the state and times of the row and its run. It is for
	// scans, and has all that a conditional write compares.
	ViewStatus View = iota
	// ViewSummary has everything but the large parts: the request bodies, the history, the run's detail, replies,
	// progress lines and lists of work, and the event's texts and snapshots, apart from the card's title.
	ViewSummary
	// ViewWhole has everything but the request bodies.
	ViewWhole
	// ViewTile is ViewSummary with the history and all of the run but its detail and edit. It is for showing many rows.
	ViewTile
	// ViewRecord has what retention, statistics and budgets read of a run, without any text.
	ViewRecord
	// ViewUndo is ViewTile with the event's comment, and shows whether the row has a plan.
	ViewUndo
	// ViewClaim has only the lane, the slot, and the time at which the lease ends.
	ViewClaim
	// ViewRepair is ViewWhole with the request bodies, which Effect.Destination needs.
	ViewRepair
	// ViewDelay has a row's job, its place in a line, and why its attempts have failed or were rejected.
	ViewDelay
	// ViewStorm is ViewSummary with the issue that the card follows.
	ViewStorm
	// ViewTitle has the title and the display name of a row's card, and what a list's filter reads. It is for searches.
	ViewTitle
	// ViewOutcome has a row's job, state and outcome, and when the row was accepted and last written.
	ViewOutcome
)

// viewFields has the EffectQuery.Fields of each view. A field that is added to the row is in all but ViewStatus, ViewRecord,
// ViewClaim, ViewDelay, ViewTitle and ViewOutcome.
var viewFields = sync.OnceValue(func() [][]string {
	summary := withoutLarge("history", "run.replies", "run.progress", "run.work.uncommitted_files", "run.work.notes")
	return [][]string{
		ViewStatus: {
			"id", "tenant_id", "key", "kind", "lane", "hook_id", "launch_id", "cue.moment", "event.kind",
			"subscription_id", "bot_id", "card_id", "person", "event.card", "event.board_id", "event.account.presumed",
			"state", "outcome", "reason", "generation", "made_good_by", "consume_marked", "left", "claim_id", "slot", "idle", "bulk", "event.bulk", "feed", "metered",
			"created_at", "updated_at", "not_before", "due_at", "announce_at", "claimed_at", "done_at", "failing_since", "delivery_started_at", "doubt_until",
			"run.state", "run.url", "run.started_at", "run.stop_at", "run.usage", "run.work.branch", "run.deferral",
		},
		ViewRecord: {
			"bot_id", "card_id", "created_at", "updated_at", "event.notice.pull_request",
			"run.state", "run.url", "run.started_at", "run.heard_at", "run.usage", "run.days", "run.work.commits", "run.steps.at", "run.steps.state", "run.steps.url",
		},
		ViewDelay: {
			"id", "tenant_id", "kind", "lane", "state", "subscription_id", "bot_id", "projection_id", "hook_id", "launch_id", "cue.moment", "event.kind",
			"order_key", "slot", "errors", "failing_since", "busy", "updated_at",
		},
		ViewTitle:   {"event.after.title", "event.after.display_name", "state", "reason", "subscription_id", "bot_id", "updated_at", "errors"},
		ViewOutcome: {"kind", "lane", "hook_id", "launch_id", "cue.moment", "event.kind", "state", "outcome", "updated_at", "done_at", "run.started_at"},
		ViewClaim:   {"lane", "slot", "not_before"},
		ViewSummary: summary,
		ViewStorm:   append(slices.Clone(summary), "event.after.external"),
		ViewTile:    withoutLarge(),
		ViewUndo:    append(withoutLarge(), "event.comment", "plan.bot_id"),
		ViewWhole:   fieldsExcept(reflect.TypeFor[Effect](), "", "plan", "rendered", "exchanges"),
		ViewRepair:  fieldsExcept(reflect.TypeFor[Effect](), "", "exchanges"),
	}
})

// withoutLarge returns the fields of a row without its bodies and long texts, and without the omitted ones.
func withoutLarge(omitted ...string) []string {
	omitted = append(omitted, "plan", "rendered", "exchanges", "url_values", "run.detail", "run.edit", "cue.run.detail",
		"event.before", "event.after", "event.payload", "event.data", "event.comment", "event.late_comment", "event.notice")
	return append(fieldsExcept(reflect.TypeFor[Effect](), "", omitted...), "event.after.title", "event.after.display_name")
}

// Select returns the query for only the fields of a view. The others are zero in the rows that it returns.
func (q EffectQuery) Select(v View) EffectQuery {
	q.Fields = slices.Clone(viewFields()[v])
	return q
}

// WithMembers returns the query with Effect.Members among its fields, whatever its view.
func (q EffectQuery) WithMembers() EffectQuery {
	if len(q.Fields) > 0 {
		q.Fields = append(slices.Clip(q.Fields), "members")
	}
	return q
}

// fieldsExcept returns the paths of a struct's stored fields, without the omitted ones.
func fieldsExcept(t reflect.Type, prefix string, omitted ...string) (paths []string) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	for _, field := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch path := prefix + name; {
		case name == "", name == "-", slices.Contains(omitted, path):
		case slices.ContainsFunc(omitted, func(o string) bool { return strings.HasPrefix(o, path+".") }):
			paths = append(paths, fieldsExcept(field.Type, path+".", omitted...)...)
		default:
			paths = append(paths, path)
		}
	}
	return paths
}

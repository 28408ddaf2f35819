package trigger_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fill gives each stored field a value that is not zero.
func fill(v reflect.Value) {
	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(1, 0).UTC()))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Tag.Get("json") != "-" {
				fill(v.Field(i))
			}
		}
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	}
}

func TestViews_LeaveOutOnlyTheLargeParts(t *testing.T) {
	t.Parallel()
	var row trigger.Effect
	fill(reflect.ValueOf(&row).Elem())
	views := inViews(t, row)

	want := row
	want.ID = views[0].ID
	want.TenantID = views[0].TenantID
	want.Plan = nil
	want.Rendered = ""
	want.Exchanges = nil
	require.Equal(t, want, views[trigger.ViewWhole])

	want.URLValues = nil
	want.Run.Detail = ""
	want.Run.Edit = nil
	want.Cue.Run.Detail = ""
	want.Event.Before = nil
	want.Event.After = &tracker.Snapshot{Title: row.Title()}
	want.Event.Payload = ""
	want.Event.Data = nil
	want.Event.Comment = nil
	want.Event.LateComment = ""
	want.Event.Notice = nil
	require.Equal(t, want, views[trigger.ViewTile])

	want.History = nil
	want.Run.Replies = nil
	want.Run.Progress = nil
	want.Run.Work.UncommittedFiles = nil
	want.Run.Work.Notes = nil
	require.Equal(t, want, views[trigger.ViewSummary])
}

// An embedder's store may pass Fields to its database as they are, without Projection.
func TestViews_FieldsAreCompleteAndDisjoint(t *testing.T) {
	t.Parallel()
	var smaller []string
	for view := range trigger.ViewWhole + 1 {
		q := trigger.EffectQuery{}.Select(view)
		require.ElementsMatch(t, q.Projection(), q.Fields, "view %d", view)
		for _, path := range smaller {
			require.True(t, slices.ContainsFunc(q.Fields, func(field string) bool {
				return strings.HasPrefix(path+".", field+".")
			}), "view %d lacks %s", view, path)
		}
		smaller = q.Fields
	}
}

func TestViews_StatusHasWhatAConditionalWriteCompares(t *testing.T) {
	t.Parallel()
	fields := trigger.EffectQuery{}.Select(trigger.ViewStatus).Fields
	require.Subset(t, fields, []string{"id", "tenant_id", "state", "claim_id", "updated_at", "announce_at", "delivery_started_at"})
}

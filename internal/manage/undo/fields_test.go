package undo

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestA5_EachFieldOfAnActionIsWordedForecastAndUndone(t *testing.T) { //nolint:tparallel // onBothStores calls t.Parallel
	t.Parallel()
	example := reflect.ValueOf(trigger.CardAction{
		Move: "done", AddLabels: []string{"stale"}, RemoveLabels: []string{"bug"}, Assign: []string{"bob"}, Unassign: []string{"ann"},
		Comment: "Closing.", Create: &trigger.NewCard{Title: "Follow up"}, Due: "2032-03-04", Lock: new(true), LockReason: "spam",
	})
	for i := range example.NumField() {
		t.Run(example.Type().Field(i).Name, func(t *testing.T) {
			require.False(t, example.Field(i).IsZero(), "give the example a value for this field")
			var do trigger.CardAction
			reflect.ValueOf(&do).Elem().Field(i).Set(example.Field(i))
			if do.LockReason != "" { // it is not valid alone
				do.Lock = new(true)
			}
			assert.NotEqual(t, wording.Does(&trigger.CardAction{}, nil), wording.Does(&do, nil), "the sentence")

			onBothStores(t, func(t *testing.T, w *world) {
				w.edit("c1", tracker.Edit{Assign: []string{"ann"}})
				w.rule("forecast", trigger.SubscriptionSpec{If: having("bug"), Do: &do})
				found, err := ops.NewExplainer(w.Store).Matching(t.Context(), tenant, tracker.NewID("forecast", "1"))
				require.NoError(t, err)
				assert.NotRegexp(t, "changes nothing|fails", found.Forecast[0], "the forecast")

				before := w.state("c1")
				w.action("sweep", do)
				w.apply("sweep", "c1")
				done := w.undo("sweep")
				assert.Equal(t, 1, len(done.Restored)+len(done.limits()), "undo restores the change, or says that it stays")
				assert.Equal(t, before, w.state("c1"))
				assert.False(t, w.card("c1").Locked)
			})
		})
	}
}

package member_test

import (
	"context"
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// With an embedded field, a new method of trigger.Store would reach members unexamined. Without one, it doesn't compile.
func TestT13_AViewInheritsNoMethod(t *testing.T) {
	t.Parallel()
	for field := range reflect.TypeFor[member.View]().Fields() {
		require.False(t, field.Anonymous, "View embeds %s", field.Name)
	}
}

const secret = "the operator's secret"

// operatorsRows is a store that returns a row of the operator from each method that returns rows.
type operatorsRows struct{ trigger.Store }

func secretRows() []trigger.Effect {
	return []trigger.Effect{{ID: "row", Errors: []trigger.AttemptError{{Message: secret}}}}
}

func (operatorsRows) EffectGet(context.Context, string, string) (*trigger.Effect, error) {
	return &secretRows()[0], nil
}

func (operatorsRows) EffectList(context.Context, trigger.EffectQuery) ([]trigger.Effect, error) {
	return secretRows(), nil
}

func (operatorsRows) EffectsInLine(context.Context, string, string, int) ([]trigger.Effect, error) {
	return secretRows(), nil
}

func (operatorsRows) EffectsInLines(context.Context, string, []string, int) (map[string][]trigger.Effect, error) {
	return map[string][]trigger.Effect{"line": secretRows()}, nil
}

func (operatorsRows) ChangesList(context.Context, string, string, time.Time, int) ([]trigger.Effect, error) {
	return secretRows(), nil
}

func (operatorsRows) RunsList(context.Context, string, string, string, int) ([]trigger.Effect, error) {
	return secretRows(), nil
}

func (operatorsRows) RunsWithUsage(context.Context, string, string, time.Time) ([]trigger.Effect, error) {
	return secretRows(), nil
}

func (operatorsRows) RunOutputGet(context.Context, string, string) (*trigger.RunOutput, error) {
	return &trigger.RunOutput{Text: secret}, nil
}

// The test calls each method of trigger.Store that returns rows or their output. If the view passes a new one on, the
// call reaches the nil store in operatorsRows, and panics.
func TestT13_AViewReturnsNoWholeRowOfTheOperator(t *testing.T) {
	t.Parallel()
	view := reflect.ValueOf(member.View{Store: operatorsRows{}})
	for method := range reflect.TypeFor[trigger.Store]().Methods() {
		if !hasRows(method.Type.Out(0)) {
			continue
		}
		var args []reflect.Value
		for in := range method.Type.Ins() {
			args = append(args, reflect.Zero(in))
		}
		shown, err := json.Marshal(view.MethodByName(method.Name).Call(args)[0].Interface())
		require.NoError(t, err)
		require.NotContains(t, string(shown), "secret", method.Name)
	}
}

func hasRows(result reflect.Type) bool {
	switch result.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		return hasRows(result.Elem())
	default:
		return result == reflect.TypeFor[trigger.Effect]() || result == reflect.TypeFor[trigger.RunOutput]()
	}
}

func TestT13_AViewHidesTheOutboxesAndTheShortcuts(t *testing.T) {
	t.Parallel()
	for _, store := range []trigger.Store{boardmem.New(), new(boardmongo.Store)} {
		view := member.View{Store: store}
		visible := storeports.Of(view)
		all := storeports.Of(store)
		require.Equal(t, all.Histories == nil, visible.Histories == nil)
		visible.Histories = nil
		require.Equal(t, storeports.Ports{Counts: all.Counts, Launches: all.Launches, Majority: all.Majority, Timed: all.Timed}, visible)
		require.Zero(t, storeports.Of(struct{ trigger.Store }{view}), "a wrapper finds nothing behind a view")
	}
}

package words

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/internal/rule"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// shapes has small triggers of each type, one for each shape of its sentence.
var shapes = map[ruletype.Type][]string{
	ruletype.Event: {
		`"on":{"to":"ready"}`, `"on":{"from":"ready"}`, `"on":{"kinds":["card.created"]}`, `"on":{"kinds":["card.created","card.moved"]}`,
		`"on":{"kinds":["card.labeled"]},"if":{"labels_all":["a"]}`, `"on":{"kinds":["card.labeled"]},"if":{"labels_any":["a"]}`,
		`"on":{"kinds":["card.commented"]}`, `"on":{"kinds":["run.failed"]}`, `"on":{"kinds":["ci.failed"]}`,
	},
	ruletype.Command:  {`"on":{"command":"fix"}`},
	ruletype.State:    {`"if":{"labels_all":["a"]}`, `"if":{"columns":["ready"]}`, `"when":"card.number > 1"`},
	ruletype.Timer:    {`"for":"1d","on":{"to":"ready"}`, `"for":"1d","if":{"columns":["ready"]}`, `"for":"1d","when":"card.number > 1"`},
	ruletype.Idle:     {`"idle":"1d","on":{"to":"ready"}`, `"idle":"1d","if":{"columns":["ready"]}`},
	ruletype.Schedule: {`"on":{"schedule":"0 9 * * *"}`, `"on":{"schedule":"*/15 * * * *"}`},
	ruletype.Sweep:    {`"on":{"schedule":"0 9 * * *","board":"plan"}`, `"on":{"schedule":"0 9 * * *","board":"plan","to":"ready"}`},
	ruletype.Digest:   {`"digest":true,"on":{"schedule":"0 9 * * *","board":"plan"}`, `"digest":true,"on":{"schedule":"0 9 * * *","board":"plan","to":"ready"}`},
}

// samples are tried for every field. Decoding and validation reject those that don't fit.
var samples = []string{
	`"review"`, `"issues"`, `"pull_requests"`, `"all"`, `"Asia/Tokyo"`, `"0 8 * * 1"`, `"2d"`, `"card.number > 2"`, `true`, `2`,
	`["review"]`, `["board"]`, `["custom"]`, `["external"]`, `["card.created"]`, `["card.labeled"]`, `["card.moved","card.deleted"]`,
}

// clauseFields returns the index of each field of on and if, and of when, for and idle.
func clauseFields() map[rule.Field][]int {
	name := func(f reflect.StructField) rule.Field { return rule.Field(strings.Split(f.Tag.Get("json"), ",")[0]) }
	fields := make(map[rule.Field][]int)
	for outer := range reflect.TypeFor[trigger.SubscriptionSpec]().Fields() {
		switch name(outer) {
		case rule.When, rule.For, rule.Idle:
			fields[name(outer)] = outer.Index
		case "on", "if":
			for inner := range outer.Type.Fields() {
				fields[name(outer)+"."+name(inner)] = slices.Concat(outer.Index, inner.Index)
			}
		}
	}
	return fields
}

// variants returns the valid triggers that differ from base only in one field.
func variants(base *trigger.Subscription, index []int) (out []*trigger.Subscription) {
	for _, sample := range samples {
		s := *base
		field := reflect.ValueOf(&s.SubscriptionSpec).Elem().FieldByIndex(index)
		field.SetZero()
		err := json.Unmarshal([]byte(sample), field.Addr().Interface())
		if err == nil && !reflect.DeepEqual(&s, base) && match.Validate(&s) == nil {
			out = append(out, &s)
		}
	}
	return out
}

func TestEveryFieldChangesTheSentence(t *testing.T) {
	t.Parallel()
	var bases []*trigger.Subscription
	for want, list := range shapes {
		for _, fields := range list {
			base := parse(t, fields)
			require.Equal(t, want, base.Type())
			if want.HasCard() {
				base.Then.Started = &trigger.CardAction{Due: "3d"} // it allows a zone
			}
			require.NoError(t, match.Validate(base))
			bases = append(bases, base)
		}
	}
	for field, index := range clauseFields() {
		require.Contains(t, clauses[field].outline, "{}", "the table lacks %s", field)
		// A caption's position says the first three, and schedules have no caption.
		inCaption := !slices.Contains([]rule.Field{rule.Board, rule.To, rule.Columns, rule.Zone, rule.Schedule}, field)
		tried := 0
		for _, base := range bases {
			before := Of(&base.SubscriptionSpec, Names{})
			for _, s := range variants(base, index) {
				tried++
				after := Of(&s.SubscriptionSpec, Names{})
				require.True(t, after.Clauses.Has(field), "rule.Of lacks %s", field)
				require.NotEqual(t, before.Sentence().String(), after.Sentence().String(), "%s in %v", field, after.Clauses)
				if inCaption && after.subject() != nil {
					require.NotEqual(t, before.subject().String(), after.subject().String(), "the caption drops %s in %v", field, after.Clauses)
				}
			}
		}
		require.Positive(t, tried, "add a valid value of %s to the samples", field)
	}
}

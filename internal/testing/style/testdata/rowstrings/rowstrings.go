// Package rowstrings has each way to name a row's field as a string, and some look-alikes.
package rowstrings

import row "github.com/triggerd/triggerd/pkg/trigger"

func Untyped(q *row.EffectQuery) []row.Step {
	*q = row.EffectQuery{Fields: []string{"state"}}
	q.Fields = append(q.Fields[:0], "slot")
	step := row.ConsumeStep()
	step.Set["slot"] = ""
	set := row.SetField
	return []row.Step{step, set("lane", ""), {Attempts: 1}}
}

func Typed(other struct{ Fields, Set []string }) (row.Step, row.EffectQuery) {
	other.Fields = other.Set
	return row.Step{}, row.EffectQuery{Limit: len(other.Fields)}.Select(row.ViewStatus)
}

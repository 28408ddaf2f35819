package web

import (
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// kindsControl returns the input for a trigger's custom kinds.
func (b *builder) kindsControl() control {
	kinds := make([]string, len(b.Spec.On.Kinds))
	for i, k := range b.Spec.On.Kinds {
		kinds[i] = string(k)
	}
	return control{Name: "on.kinds", Label: "Event kind", Value: strings.Join(kinds, ", "), Hint: "ci.failed", Wrong: b.wrong("on.kinds", 0)}
}

// fillKinds reads that input, whose kinds are separated by commas or spaces.
func (b *builder) fillKinds(typed string) (wrong []client.Field) {
	b.Spec.On.Kinds = nil
	for name := range strings.FieldsFuncSeq(typed, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		kind := tracker.Kind(name)
		b.Spec.On.Kinds = append(b.Spec.On.Kinds, kind)
		if !trigger.IsCustomKind(kind) {
			wrong = []client.Field{{Field: "on.kinds", Message: "is invalid: " + trigger.CustomKindRule(kind)}}
		}
	}
	if len(b.Spec.On.Kinds) == 0 {
		return []client.Field{{Field: "on.kinds", Message: "is required"}}
	}
	return wrong
}

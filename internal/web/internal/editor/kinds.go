package editor

import (
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// kindsControl returns the input for a trigger's custom kinds.
func (b *Builder) kindsControl() Control {
	kinds := make([]string, len(b.Spec.On.Kinds))
	for i, k := range b.Spec.On.Kinds {
		kinds[i] = string(k)
	}
	return Control{Name: "on.kinds", Label: "Event kind", Value: strings.Join(kinds, ", "), Hint: "such as ci.failed", Wrong: b.Error("on.kinds")}
}

// splitKinds reads that input, whose kinds are separated by commas or spaces.
func splitKinds(typed string) (kinds []tracker.Kind) {
	for name := range strings.FieldsFuncSeq(typed, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		kinds = append(kinds, tracker.Kind(name))
	}
	return kinds
}

// CustomKind returns the first kind of a trigger that another system fires, if it has one yet.
func (b *Builder) CustomKind() tracker.Kind {
	if len(b.Spec.On.Kinds) == 0 {
		return ""
	}
	return b.Spec.On.Kinds[0]
}

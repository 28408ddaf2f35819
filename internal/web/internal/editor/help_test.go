package editor

import (
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A warning is identified by its field, so every warning has a section too.
func TestEveryFieldOfATriggerHasASection(t *testing.T) {
	t.Parallel()
	for field := range reflect.TypeFor[trigger.SubscriptionSpec]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name != "vars" { // the deprecated name of args
			require.Contains(t, fieldSections, name)
		}
	}
}

func TestAWarningHasTheSectionOfItsNearestField(t *testing.T) {
	t.Parallel()
	for field, want := range map[string]string{
		"on.actors[2]":             fieldSections["on.actors"],
		"on.kinds[0]":              fieldSections["on"],
		"args.text":                fieldSections["args"],
		"then.succeeded.due":       fieldSections["do.due"],
		"then.failed.assign[0]":    fieldSections["do"],
		"do":                       loopsSection,
		"then.failed":              loopsSection,
		"field_of_a_later_version": warningsSection,
	} {
		require.Equal(t, want, warningSection(field), field)
	}
}

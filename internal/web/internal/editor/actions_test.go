package editor

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Saving a trigger in the editor would drop a field that has no step.
func TestEachFieldOfAnActionHasAStepAndALabel(t *testing.T) {
	t.Parallel()
	for _, f := range actionfield.Of(&trigger.CardAction{}) {
		assert.True(t, slices.ContainsFunc(actionSteps, func(s actionStep) bool { return s.field == f.Name }), f.Name)
		assert.Contains(t, fieldLabels, "do."+f.Name)
	}
}

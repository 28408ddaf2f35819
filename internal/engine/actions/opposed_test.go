package actions

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// knownScopes is an evaluator that only knows the scopes of status labels.
type knownScopes struct {
	Evaluator
	scopes *editplan.StatusScopes
}

func (k knownScopes) StatusScopes(string) *editplan.StatusScopes { return k.scopes }

func TestOnlyAStatusLabelMayOpposeAMove(t *testing.T) {
	t.Parallel()
	card := &tracker.Card{External: &tracker.External{Provider: "gitea"}}
	mayOppose := func(scopes *editplan.StatusScopes, label string) bool {
		moves := &trigger.Subscription{ID: "moves"}
		moves.Do = &trigger.CardAction{Move: "doing"}
		labels := &trigger.Subscription{ID: "labels"}
		labels.Do = &trigger.CardAction{AddLabels: []string{label}}
		x := Executor{Evaluator: knownScopes{scopes: scopes}}
		return x.mayOpposeByLabel(card, moves, labels)
	}
	status := editplan.StatusScopesOf([]trigger.Hook{{HookSpec: trigger.HookSpec{StatusLabels: "status"}}})
	assert.True(t, mayOppose(status, "Status/todo"))
	assert.False(t, mayOppose(status, "kind/bug"))
	assert.True(t, mayOppose(nil, "kind/bug"), "the scopes are unknown")
}

package engine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A bot's expressions are compiled once for all of its launches, until it is edited.
func TestCompiledOnce(t *testing.T) {
	t.Parallel()
	bot := trigger.Bot{TenantID: "acme", ID: "b~m2x7ab", Revision: 1, BotSpec: trigger.BotSpec{Body: `{"a":"${card.title}"}`}}
	v := &Evaluator{}
	claim := func() *Evaluator { return &Evaluator{parent: v} }
	first, edited := claim().bot(&bot), bot
	require.Same(t, first, claim().bot(&bot))
	edited.Revision = 2
	require.NotSame(t, first, claim().bot(&edited))
}

package mirror

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOnAProjectAPullRequestsStateComesBeforeItsStatus(t *testing.T) {
	t.Parallel()
	project := &trigger.HookFollow{Statuses: []trigger.HookStatus{{ID: "1", Column: "todo"}, {ID: "2", Column: "done"}}}
	for _, c := range []struct {
		column, state string
		option        bool
		want          provider.Write
	}{
		{"done", "", true, provider.Write{Field: provider.WriteState, Value: stateClosed}},
		{"todo", stateClosed, true, provider.Write{Field: provider.WriteState, Value: stateOpen}},
		{"done", "", false, provider.Write{Field: provider.WriteStatus, Value: "2"}},
	} {
		m := Mapping{OpenColumn: "todo", ClosedColumn: "done", Project: project, ClosesPulls: c.option}
		card := &tracker.Card{ColumnID: c.column, External: &tracker.External{PullRequest: true}}
		card.Upstream.Facts = map[string]tracker.Fact{fieldState: {Value: c.state}, m.statusKey(): {Value: "1"}}
		assert.Equal(t, []provider.Write{c.want}, Unsent(m, card), "%+v", c)
	}
}

package mirror

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestA5_AWriteThatTimedOutIsNotOvertaken(t *testing.T) {
	t.Parallel()
	add := provider.Write{Field: provider.WriteLabel, Value: "stale"}
	remove := provider.Write{Field: provider.WriteLabel, Value: "stale", Off: true}
	began := time.Date(2027, 1, 1, 9, 0, 0, 0, time.UTC)
	for name, repeated := range map[string]bool{"undone before its retry": false, "undone after its retry": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			card := &tracker.Card{Labels: []string{"stale"}, External: &tracker.External{}, Upstream: tracker.Upstream{Facts: map[string]tracker.Fact{}}}
			apply := func(f tracker.Changer) error {
				next, _, err := f(card.Clone(), began)
				if next != nil {
					card = next
				}
				return err
			}
			require.NoError(t, apply(Sending(Mapping{}, add, "sweep", began)))
			if at := began.Add(15 * time.Second); repeated {
				require.NoError(t, apply(Sending(Mapping{}, add, "sweep", at)), "the same value need not wait")
				require.NoError(t, apply(Sent(Mapping{}, add, provider.Written{At: at, Added: provider.Named{ID: "1", Name: "stale"}})))
			}
			card.Labels = nil
			for _, row := range []string{"sweep", "undo"} {
				require.ErrorIs(t, apply(Sending(Mapping{}, remove, row, began.Add(window.Request-time.Second))), ErrWriting, row)
			}
			at := began.Add(window.Request)
			require.NoError(t, apply(Sending(Mapping{}, remove, "undo", at)))
			require.NoError(t, apply(Sent(Mapping{}, remove, provider.Written{At: at})))

			card.Labels = []string{"stale"}
			require.NoError(t, apply(Sending(Mapping{}, add, "person", at)), "a request with a response holds up nothing")
		})
	}
}

package mirror

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// StateKnownAt returns the time up to which the card's mirror knows whether its issue is closed.
func StateKnownAt(card *tracker.Card) time.Time {
	return duration.Later(card.Upstream.Facts[fieldState].At, card.Upstream.Seen).Truncate(time.Second)
}

// UnseenState returns the latest closing or reopening in a history if a person made it, and the card's
// mirror lacks it. Otherwise it returns nil.
func UnseenState(card *tracker.Card, history []provider.Action) *provider.Action {
	fact, since := card.Upstream.Facts[fieldState], StateKnownAt(card)
	history = slices.DeleteFunc(slices.Clone(history), func(a provider.Action) bool {
		return a.Kind != provider.Closed && a.Kind != provider.Reopened || a.At.Before(since)
	})
	if len(history) == 0 {
		return nil
	}
	last := &history[len(history)-1]
	w := provider.Write{Field: provider.WriteState, Value: stateOpen}
	if last.Kind == provider.Closed {
		w.Value = stateClosed
	}
	differs := w.Value != cmp.Or(fact.Value, stateOpen)
	undone := len(history) > 1 && last.At.After(fact.At.Add(Skew))
	if last.By.Bot || WasSent(card, w, last.At) || !differs && !undone {
		return nil
	}
	return last
}

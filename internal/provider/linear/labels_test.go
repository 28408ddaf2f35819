package linear

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestALabelReplacesTheOneOfItsGroup(t *testing.T) {
	for name, c := range map[string]struct {
		// The card has old, unless that is unseen, and then gets the labels.
		old      string
		unseen   bool
		labels   []string
		replaced bool
	}{
		"a swap":                     {old: "working", labels: []string{"seen", "agent-failed"}},
		"a swap in the other order":  {old: "agent-failed", labels: []string{"seen", "working"}},
		"a person's label":           {old: "working", labels: []string{"seen", "working", "agent-failed"}, replaced: true},
		"one that is not yet polled": {old: "working", unseen: true, labels: []string{"seen", "agent-failed"}},
	} {
		t.Run(name, func(t *testing.T) {
			s, client := newClient(t, "ENG")
			s.Age = time.Hour
			issue, m := s.Open("ENG", "x"), mirror.Mapping{HookID: "linear"}
			var card *tracker.Card
			var events []*tracker.BoardEvent
			change := func(f tracker.Changer) {
				next, event, err := f(card.Clone(), time.Now())
				require.NoError(t, err)
				if next != nil {
					card = next
				}
				if event != nil {
					events = append(events, event)
				}
			}
			read := func() {
				r, err := client.Read(t.Context(), &tracker.External{ID: issue.ID}, time.Time{})
				require.NoError(t, err)
				r.Issue.Provider = "linear"
				now, err := mirror.NewSnapshot(r.Issue)
				require.NoError(t, err)
				now.Asked = time.Now()
				for _, d := range mirror.Missed(m, card, &mirror.Found{Now: now, History: r.Actions}) {
					change(mirror.Merge(m, d))
				}
			}
			issue.Label("seen")
			read()
			if issue.Label(c.old); !c.unseen {
				read()
			}

			card.Labels = c.labels
			events = nil
			for _, w := range mirror.Unsent(m, card) {
				if w.Off {
					require.Empty(t, card.Upstream.Sent, "removals come first")
				}
				change(mirror.Sending(m, w, "row", time.Now()))
				written, err := client.Write(t.Context(), card.External, w)
				require.NoError(t, err)
				change(mirror.Sent(m, w, written))
			}
			require.Empty(t, mirror.Unsent(m, card))
			read()
			_, _, labels, _ := issue.Fields()
			require.Equal(t, []string{"seen", c.labels[len(c.labels)-1]}, labels)
			require.Equal(t, labels, card.Labels)
			if !c.replaced {
				require.Empty(t, events)
				return
			}
			require.Len(t, events, 1)
			require.Equal(t, []string{c.old}, events[0].Removed)
			require.Equal(t, provider.Person{Login: "linear", Bot: true}.Actor("linear"), events[0].Actor, "the token's owner did not remove it")
		})
	}
}

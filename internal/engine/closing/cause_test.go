package closing

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Within one second, maria comments, eve replies, and maria comments again. A rule adds a label for one of the comments.
func TestW33_AnswersCountFromTheQuestionAmongCommentsOfOneSecond(t *testing.T) {
	t.Parallel()
	at := newScene().addition.At
	comment := func(by, url string, seq int64) Entry {
		event := tracker.BoardEvent{Kind: tracker.KindCommented, Actor: tracker.Actor{ID: by}, OccurredAt: at, Comment: &tracker.CommentText{URL: url}}
		return Entry{Entry: tracker.Entry{At: at, Seq: seq}, Actor: event.Actor, Events: []tracker.BoardEvent{event}}
	}
	first, reply, last := comment("maria", "first", 1), comment("eve", "reply", 2), comment("maria", "last", 3)
	for question, answered := range map[string]bool{"first": true, "last": false, "unknown": true} {
		card := &tracker.Card{External: &tracker.External{}, Labels: []string{"waiting"}}
		row := &trigger.Effect{Kind: trigger.KindAction}
		row.Event.BoardEvent = comment("maria", question, 0).Events[0]
		NoteCause(card, nil, row)
		require.Len(t, card.Labelings, 1)
		for _, entries := range [][]Entry{{first, reply, last}, {last, reply, first}} {
			w := (&History{Entries: entries}).warningAtCause(card.Labelings[0])
			require.Equal(t, answered, w.precedes(&reply), question)
		}
	}
}

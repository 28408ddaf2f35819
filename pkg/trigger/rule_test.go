package trigger

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestType(t *testing.T) {
	t.Parallel()
	sweep := EventFilter{Schedule: "@daily", BoardID: "work", To: "review"}
	comments := []tracker.Kind{tracker.KindCommented}
	for want, specs := range map[ruletype.Type][]SubscriptionSpec{
		ruletype.Event:    {{On: EventFilter{Kinds: comments}}, {On: EventFilter{From: "todo"}}, {On: EventFilter{To: "done"}}},
		ruletype.Command:  {{On: EventFilter{Command: "fix", Kinds: comments}}},
		ruletype.State:    {{On: EventFilter{BoardID: "work"}, When: "has(card.due)"}},
		ruletype.Timer:    {{On: EventFilter{To: "review"}, For: "1d"}},
		ruletype.Idle:     {{On: EventFilter{To: "review"}, Idle: "1d"}},
		ruletype.Schedule: {{On: EventFilter{Schedule: "@daily"}}},
		ruletype.Sweep:    {{On: sweep}, {On: sweep, Idle: "1d"}},
		ruletype.Digest:   {{On: sweep, Digest: true}},
	} {
		for i := range specs {
			assert.Equal(t, want, specs[i].Type(), i)
		}
	}
}

func TestAnActionThatAwaitsACommandIgnoresOutsidersByDefault(t *testing.T) {
	t.Parallel()
	for when, want := range map[string]Outsiders{
		`(event.comment).text == "/close"`:                             OutsidersIgnore,
		`event.data.items[0].comment.body == "/close"`:                 OutsidersIgnore,
		`event.data.items.exists(i, i.comment.body == "/close")`:       OutsidersIgnore,
		`event.comment.text.matches("(?i)^/(close|done)")`:             OutsidersIgnore,
		`event.comment.text != "+1"`:                                   OutsidersAllow,
		`actor.login == card.author && event.comment.text == "/close"`: OutsidersAllow,
		`card.title == "comment.text"`:                                 OutsidersAllow,
	} {
		s := SubscriptionSpec{When: when, Do: &CardAction{Move: "done"}}
		assert.Equal(t, want, s.OutsidersPolicy(""), when)
	}
}

package trigger_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW14_OnlyTheSameRequestMakesGood(t *testing.T) {
	t.Parallel()
	args := func(e *trigger.Effect, v string) { e.SetArgs(map[string]string{"branch": v, "mode": "fast"}, nil) }
	comment := func(e *trigger.Effect, v string) {
		e.Event.CommentID = e.ID
		e.Event.Comment = &tracker.CommentText{Text: v, URL: e.ID}
	}
	data := func(e *trigger.Effect, v string) {
		e.Event.Source = trigger.SourceExternal
		e.Event.Data = []byte(v)
	}
	for name, c := range map[string]struct {
		set           func(e *trigger.Effect, value string)
		failed, later string
		want          bool
	}{
		"the same args":     {args, "v1", "v1", true},
		"other args":        {args, "v1", "v2", false},
		"the same comment":  {comment, "/backport v1", "/backport v1\n", true},
		"another comment":   {comment, "/backport v1", "/backport v2", false},
		"the same data":     {data, `{"a":1,"b":2}`, `{"b": 2, "a": 1}`, true},
		"other data":        {data, `{"a":9007199254740992}`, `{"a":9007199254740993}`, false},
		"another addition":  {func(e *trigger.Effect, v string) { e.Event.Added = []string{v} }, "a", "b", false},
		"another removal":   {func(e *trigger.Effect, v string) { e.Event.Removed = []string{v} }, "a", "b", false},
		"a webhook's bytes": {func(e *trigger.Effect, v string) { e.Event.Data = []byte(v) }, "1", "2", true},
	} {
		failed := &trigger.Effect{ID: "1", State: trigger.StateFailed}
		later := &trigger.Effect{ID: "2", State: trigger.StateDone, Outcome: trigger.OutcomeSucceeded, Run: &trigger.Run{StartedAt: time.Now()}}
		c.set(failed, c.failed)
		c.set(later, c.later)
		require.Equal(t, c.want, later.MakesGood(failed), name)
		later.Run.Work = &trigger.RunWork{Conversation: "c1"}
		require.True(t, later.MakesGood(failed), "an agent, %s", name)
	}
}

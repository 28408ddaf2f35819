package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	await "github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTriggersLsAndShow_NoteFailures(t *testing.T) {
	t.Parallel()
	s := newPullServer(t)
	s.ok(t, "triggers", "create", "fourth", "--board", "work", "--to", "ready", "--when", "card.labels[3] == 'x'", "--do", "add_labels=old")
	s.ok(t, "triggers", "create", "sound", "--board", "work", "--to", "ready", "--do", "add_labels=new")
	s.ok(t, "cards", "create", "--board", "work", "--title", "One")
	s.ok(t, "cards", "move", "work-1", "--to", "ready")
	await.Until(t, "the failure", func() bool { return strings.Contains(s.ok(t, "triggers", "log", "fourth"), "work-1") })
	const note = "trigger fourth has 1 failure: `triggerd triggers log fourth"
	require.Contains(t, s.run(t, "triggers", "ls").err, note)
	require.Contains(t, s.run(t, "triggers", "show", "fourth").err, note)
	require.NotContains(t, s.run(t, "triggers", "show", "sound").err, "failure")
}

func TestTriggersResume_WarnsOfAVanishedLabel(t *testing.T) {
	t.Parallel()
	o := atDatabase(t)
	o.flags = append(o.flags, "--tenant", "acme")
	o.ok(t, "boards", "create", "work", "--column", "todo,done")
	o.ok(t, "triggers", "create", "sweep", "--board", "work", "--schedule", "0 0 29 2 *", "--do", "move=done")
	o.ok(t, "triggers", "pause", "sweep")
	require.NotContains(t, o.run(t, "triggers", "resume", "sweep").err, "warning")

	o.ok(t, "triggers", "pause", "sweep", "--note", "pinned is gone")
	sub, err := o.store.Subscriptions().Get(t.Context(), "acme", "sweep")
	require.NoError(t, err)
	sub.PausedBy = trigger.PausedByTriggerd
	sub.Edited(o.store.Now())
	require.NoError(t, o.store.Subscriptions().Save(t.Context(), sub))
	require.Regexp(t, "warning: .*labels_none.*pinned is gone", o.run(t, "triggers", "resume", "sweep").err)
}

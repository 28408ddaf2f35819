package outbound_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnAcceptedNotificationPostsNothing(t *testing.T) {
	w := newWorld(t, true)
	for _, name := range []string{"deploy", "hosted"} {
		w.post("bots", `{"name":%q,"url":"http://bot.invalid/"}`, name)
		w.trigger(name, onLabel+`,"bot":"`+name+`"`)
	}
	w.trigger("careful", onLabel+`,"bot":"deploy","approve":true`)
	issue := w.labelled()
	w.says(issue, "**deploy** needs approval")
	issue.Comment(t, writer, "/triggerd approve")
	w.says(issue, "**deploy** was started.\n\nTrigger: `careful`")
	w.says(issue, "https://agents.example.com/7")
	w.await(func() bool { return len(w.rows(func(row *trigger.Effect) bool { return !row.State.Over() })) == 0 })
	require.Len(t, w.own(issue), 3, "the held launch, the reply, and the launch with a link")
}

func TestACallOfTheTrackersAPIPostsNothing(t *testing.T) {
	w := newWorld(t, true)
	w.post("bots", `{"name":"hosted","url":%q}`, w.repo.URL+"/api/v1"+w.repo.Path("issues/1"))
	w.trigger("milestone", onLabel+`,"bot":"hosted"`)
	issue := w.labelled()
	launch := w.launch(trigger.StateDone)
	require.NotEmpty(t, launch.LatestRun().URL)
	w.await(func() bool {
		return len(w.rows(func(row *trigger.Effect) bool { return row.ID == launch.ProgressID() && row.State.Over() })) == 1
	})
	require.Empty(t, w.own(issue))
}

func TestATimedNotificationPostsNothing(t *testing.T) {
	w := newWorld(t, true)
	w.post("bots", `{"name":"deploy","url":"http://bot.invalid/"}`)
	w.trigger("late", `"on":{"board":"work"},"if":{"labels_all":["agent"]},"for":"1s","bot":"deploy"`)
	issue := w.labelled()
	w.await(func() bool {
		return len(w.rows(func(row *trigger.Effect) bool { return row.Job() == trigger.JobProgress && row.State.Over() })) == 1
	})
	require.Empty(t, w.own(issue))
}

func TestCommandsWorkWithoutComments(t *testing.T) {
	w := newWorld(t, true)
	hook, err := w.Mem.Hooks().Get(t.Context(), tenantID, "gitea")
	require.NoError(t, err)
	hook.Comments = new(false)
	hook.Revision++
	require.NoError(t, w.Mem.Hooks().Save(t.Context(), hook))
	w.trigger("ship", onLabel+`,"bot":"asker"`)
	issue := w.labelled()
	w.says(issue, "Which database?")
	issue.Comment(t, writer, "Postgres")
	issue.Comment(t, writer, "/triggerd why")
	w.says(issue, "**asker** needs input. Answer on the card in triggerd.")

	pull := w.repo.OpenPull(t, writer, "A fix", "Fixes #1")
	w.await(func() bool { return slices.Contains(w.Kinds(t), tracker.KindLinksChanged) })
	pull.Review(t, giteatest.Owner, "COMMENT", "/fix the test")
	pull.Review(t, giteatest.Owner, "COMMENT", "/triggerd retry")
	w.says(pull, "found no failed or stopped launch")
	require.NotContains(t, w.Kinds(t), tracker.KindCommented)
}

func TestWhyNamesTheFirstStep(t *testing.T) {
	w := newWorld(t, true)
	w.trigger("fix", `"on":{"board":"work","command":"fix"},"bot":"remote"`)
	w.trigger("start", onLabel+`,"bot":"remote"`)
	issue := w.repo.Open(t, writer, "A bug")
	issue.Comment(t, writer, "/triggerd why")
	reply := w.says(issue, "has not fired")
	require.True(t, strings.HasPrefix(reply, "**triggerd** is running nothing for this issue. Next step: add the label agent to the issue.\n\n**start** "), reply)

	issue.Label(t, writer, "agent")
	w.launch(trigger.StatePending)
	issue.Comment(t, writer, "/triggerd stop")
	w.says(issue, "**remote** was discarded by writer. A discarded launch can't be retried. For a new one, repeat")
}

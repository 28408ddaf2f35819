package server

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// With polling, the history says who changed a title. Without an entry, it counts as the author.
func TestW15_WhoRenamedAnIssue(t *testing.T) {
	t.Parallel()
	label := (*community).label
	rename := func(by, title string) func(*community, *githubtest.Issue) {
		return func(c *community, issue *githubtest.Issue) {
			issue.Edit(by, title, issue.Body())
			c.tick()
		}
	}
	omitRenames := func(c *community, _ *githubtest.Issue) { c.gh.OmitFromHistory("RenamedTitleEvent") }
	type steps []func(*community, *githubtest.Issue)
	for name, tc := range map[string]struct {
		steps steps
		held  bool
	}{
		"a maintainer, before the label": {steps{rename("mona", "Better"), label}, false},
		"a maintainer, after the label":  {steps{label, rename("mona", "Better")}, false},
		"the author, before the label":   {steps{rename("eve", "Other"), label}, false},
		"the author, after the label":    {steps{label, rename("eve", "Other")}, true},
		"the author, then a maintainer":  {steps{label, rename("eve", "Other"), rename("mona", "Other!")}, true},
		"a bot":                          {steps{label, rename("tidy[bot]", "Tidy")}, false},
		"no entry":                       {steps{label, omitRenames, rename("mona", "Better")}, true},
		"no entry for the last rename":   {steps{rename("mona", "Better"), label, omitRenames, rename("eve", "Other")}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCommunity(t, communityParams{spec: oneShot(), bot: trigger.BotPull, polling: true, noToken: true})
			issue := c.open("eve")
			c.poll(issue)
			for _, step := range tc.steps {
				step(c, issue)
			}
			c.poll(issue)
			if !tc.held {
				require.Len(t, c.fetch(), 1)
				return
			}
			require.Empty(t, c.fetch())
			c.is("outsider_edit")
		})
	}
}

// An author can close and reopen an issue, so such a change by an unknown person counts as the author's.
func TestW15_NobodyIsKnownToHaveReopened(t *testing.T) {
	t.Parallel()
	spec := oneShot()
	spec.If.Columns = []string{"todo"}
	c := newCommunity(t, communityParams{spec: spec, polling: true, noToken: true})
	c.gh.OmitFromHistory("ReopenedEvent")
	issue := c.open("eve", "agent")
	issue.Close("eve")
	c.tick()
	c.poll(issue)
	creation := c.is("no_longer_matches")

	issue.Reopen("eve")
	c.tick()
	c.poll(issue)

	var reopening trigger.Effect
	require.Eventually(t, func() bool {
		rows, err := c.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: "acme", Newest: true, Limit: 1})
		if err == nil {
			reopening = rows[0]
		}
		return reopening.EventSeq > creation.EventSeq && !reopening.State.Live()
	}, wait.Deadline, 5*time.Millisecond)
	require.Equal(t, trigger.ReasonOutsider, reopening.Reason)
}

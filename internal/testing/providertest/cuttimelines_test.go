package providertest

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestCutTimelinesChangeNoActor(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, complete := range []int{10, 3} {
		t.Run(fmt.Sprint(complete, " complete timelines"), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { editInBulk(t, complete) })
		})
	}
}

func editInBulk(t *testing.T, complete int) {
	const each, bot = 25, "hubot[bot]"
	w, gh := gitHubPullWorld(t)
	gh.CutTimelines(complete)
	repo := gh.Repo("octo/bulk")
	repo.MakePublic()
	repo.Grant(writer, "write")
	w.Spec.Repositories = []string{repo.Name}
	var closed, stale, accepted []*githubtest.Issue
	for range each {
		closed = append(closed, repo.Open(writer, githubtest.IssueSpec{}), repo.OpenPull(writer, githubtest.IssueSpec{}))
		stale = append(stale, repo.Open(writer, githubtest.IssueSpec{Labels: []string{"Stale"}}))
		accepted = append(accepted, repo.Open("stranger", githubtest.IssueSpec{}))
	}
	time.Sleep(time.Hour)
	w.startReplica()
	time.Sleep(3 * time.Minute)
	w.on("abandoned", "", tracker.KindPullClosed)
	w.subscribe("finished", trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{BoardID: boardID, To: "done"}})
	w.subscribe("accepted", trigger.SubscriptionSpec{BotID: servertest.BotID, If: trigger.Conditions{LabelsAll: []string{"accepted"}}})
	w.subscribe("clear", trigger.SubscriptionSpec{
		On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindActivity}}, If: trigger.Conditions{LabelsAll: []string{"Stale"}},
		Outsiders: trigger.OutsidersAllow, Do: &trigger.CardAction{RemoveLabels: []string{"Stale"}},
	})
	for _, issue := range closed {
		issue.Close(bot)
	}
	for n := range each {
		if n%2 == 0 {
			stale[n].Label(bot, "seen")
		} else {
			stale[n].Assign(bot, writer)
		}
		accepted[n].Label(writer, "accepted")
	}
	time.Sleep(3 * time.Minute)

	rows, err := w.Mem.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenantID, Limit: 1000})
	require.NoError(t, err)
	got := make(map[string]int)
	for i := range rows {
		if row := &rows[i]; row.SubscriptionID != "" {
			got[fmt.Sprint(row.SubscriptionID, " ", row.State, " by ", row.Event.Actor.ID)]++
		}
	}
	assert.Equal(t, map[string]int{"accepted done by " + writer: each, "abandoned done by " + bot: each}, got)
	assert.Positive(t, gh.TimelinesCut())
}

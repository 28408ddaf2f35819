package repair_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan/repair"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// inScene runs a story in virtual time. more has further fields of the trigger.
func inScene(t *testing.T, story func(*testing.T, *scene), more ...string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { story(t, newScene(t, boardmem.New(), more...)) })
}

func TestW37_LaunchesLeaveAPausedBot(t *testing.T) {
	t.Parallel()
	for _, store := range []trigger.Store{boardmem.New(), testdb.Store(t)} {
		s := newScene(t, store)
		_, err := s.Dead.Pause(t.Context(), trigger.Pause{TenantID: tenant, BotID: "prod", By: "mona"})
		require.NoError(t, err)
		for i := range 3 {
			s.CreateCard(t, tenant, fmt.Sprint("c", i), "go")
		}
		s.Drain(t, tenant)
		s.toStaging()
		require.Contains(t, s.said, "passes 3 unsent launches to the bot staging")
		require.Equal(t, "staging", s.row().BotID)
		s.settle()
		require.Len(t, s.requests, 3)
	}
}

func TestW37_AFetchedLaunchKeepsItsBot(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.editBot("prod", func(b *trigger.Bot) { b.Kind = trigger.BotPull })
		s.fire()
		fetched := s.row()
		fetched.Rendered = "{}"
		fetched.SetArgs(nil, nil)
		step := trigger.RenderStep(fetched.Rendered).WithDigests(fetched)
		step.From = []trigger.State{trigger.StatePending}
		_, err := s.Store.EffectUpdateMany(t.Context(), []trigger.Effect{*fetched}, step)
		require.NoError(t, err)
		s.toStaging()
		require.Contains(t, s.said, "leaves 1 launch with the former bot")
		require.Equal(t, "prod", s.row().BotID)
	})
}

func TestW37_ARetriedEventOutlastsTheRepairOfItsTrigger(t *testing.T) {
	t.Parallel()
	const failing = "when: '1 / (size(card.labels) - 1) > 0'"
	retry := func(t *testing.T, s *scene) {
		t.Helper()
		s.Decide(t, s.Rows(t, tenant)[0].ID, trigger.ActionReplay)
		s.settle()
	}
	inScene(t, func(t *testing.T, s *scene) {
		s.fire()
		s.rule.more = nil
		s.prune = true
		s.rename()
		require.Contains(t, s.said, "keeps 1 failure")
		retry(t, s)
		require.Equal(t, trigger.ReasonDisabled, s.row().Reason)
		s.do(trigger.ActionRelease)
		require.Len(t, s.requests, 1)
	}, failing)
	inScene(t, func(t *testing.T, s *scene) {
		s.fire()
		s.rule.more = []string{"disabled: true"}
		s.apply()
		s.rule.more = nil
		s.apply()
		retry(t, s)
		require.Len(t, s.requests, 1, "the trigger was disabled for its repair")
	}, failing)
	inScene(t, func(t *testing.T, s *scene) {
		s.fire()
		s.deleteTrigger()
		retry(t, s)
		require.Equal(t, 1, s.Count(t, trigger.StateFailed))
	}, failing)
}

func TestA6_PruneWaitsForARunAndItsThen(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.editBot("prod", func(b *trigger.Bot) { b.Reports = true })
		s.rule.more = []string{"then: {succeeded: {comment: Shipped}}"}
		s.apply()
		s.fire()
		s.settle()
		s.prune = true
		s.rename()
		s.Report(t, s.row(), trigger.RunSucceeded, "")
		s.apply()
		require.Contains(t, s.said, "not deleted")
		stop := s.StartAll(t)
		wait.Until(t, "the action", func() bool { return s.Count(t, trigger.StateDone) == 2 && s.row().AnnounceAt.IsZero() })
		stop()
		require.Contains(t, s.ColumnAndComments(t), "Shipped")
		s.apply()
		require.Contains(t, s.said, "- trigger ship: deleted")
	})
}

func TestA6_ARenameKeepsAnAttemptThatFailsLater(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.fire()
		now := s.Store.Now()
		_, err := s.Store.EffectClaim(t.Context(), trigger.ClaimParams{TenantID: tenant, Lane: s.row().Lane, ClaimID: "slow", Now: now, LeaseEnd: now.Add(5 * time.Second), Limit: 1})
		require.NoError(t, err)
		s.rename()
		s.settle()
		require.Equal(t, trigger.ReasonDisabled, s.row().Reason)
	})
}

// outsiderEdits replaces the card's text.
func (s *scene) outsiderEdits() {
	s.Change(s.t, tenant, "c1", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Author = tracker.Account{Login: "stranger", Presumed: tracker.Outsider}
		card.AuthorEdit = tracker.TextEdit{Rev: card.Rev + 1, At: now, By: card.Author}
		card.Body = "unapproved"
		return card, nil, nil
	})
}

func TestW37_ARepairSendsNoUnapprovedText(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.fire()
		s.failWith(422)
		s.outsiderEdits()
		s.toStaging()
		s.do(trigger.ActionReplay)
		require.Equal(t, trigger.ReasonOutsiderEdit, s.row().Reason)
		require.Len(t, s.requests, 1)
		s.do(trigger.ActionRelease)
		require.Contains(t, s.requests[1].body, "unapproved")
	}, "consume: [go]", "outsiders: hold")
}

func TestW37_WithoutItsTriggerALaunchHoldsOutsiders(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.CreateCard(t, tenant, "c1")
		s.Change(t, tenant, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			event, err := tracker.Edit{AddLabels: []string{"go"}}.Apply(card)
			require.NoError(t, err)
			event.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: "stranger"}
			event.Account = tracker.Account{Login: "stranger", Presumed: tracker.Outsider}
			return card, event, nil
		})
		s.Drain(t, tenant)
		s.failWith(401)
		s.deleteTrigger()
		s.do(trigger.ActionReplay)
		s.do(trigger.ActionRelease)
		require.Equal(t, trigger.ReasonOutsider, s.row().Reason)
		s.do(trigger.ActionRelease)
		require.Equal(t, s.requests[0].body, s.requests[1].body)
	}, "outsiders: allow")
}

func TestW37_OnlyAnotherBodyCountsAsACorrection(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		corrected := func() bool {
			found, err := repair.Corrected(t.Context(), s.Store, []*trigger.Effect{s.row()})
			require.NoError(t, err)
			return found[s.row().ID]
		}
		s.fire()
		s.failWith(422)
		s.editBot("prod", func(b *trigger.Bot) { b.URL += "/v2" })
		require.False(t, corrected())
		s.editBot("prod", func(b *trigger.Bot) { b.Body = `{"text":"right"}` })
		require.True(t, corrected())

		_, err := s.decide(trigger.ActionReplay)
		require.NoError(t, err)
		s.failWith(422)
		require.Equal(t, s.requests[0], s.requests[1])
		require.True(t, corrected(), "after a retry")
		s.do(trigger.ActionRerun)
		require.JSONEq(t, `{"text":"right"}`, s.requests[2].body)
	}, "consume: [go]")
}

func TestAFileNamesThePolicyThatItAffects(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		const web = "policy: web, bots: [{name: prod, url: 'https://web.example'}], triggers: [{name: web, if: {labels_all: [web]}, bot: prod}]"
		s.applyFile(web)
		require.Contains(t, s.said, "the policy release uses the bot prod too, so a change of its settings or secret affects ship")
		s.applyFile(web)
		require.NotContains(t, s.said, "release")
		s.applyFile("triggers: [{name: ship, if: {labels_all: [other]}, bot: prod}]")
		require.Contains(t, s.said, "the policy release owns the trigger ship")
	})
}

func TestW37_ARedirectedLaunchForgetsRetryAfter(t *testing.T) {
	t.Parallel()
	now := time.Now()
	row := trigger.Effect{State: trigger.StatePending, Rendered: "{}", NotBefore: now.Add(time.Hour)}
	step := row.RedirectStep(&trigger.Subscription{}, now)
	require.Equal(t, now, step.Apply(row).NotBefore)

	row.History = []trigger.HistoryEntry{{Action: trigger.ActionReplay, At: now}}
	step = row.RedirectStep(&trigger.Subscription{}, now)
	require.Equal(t, row.NotBefore, step.Apply(row).NotBefore, "a bulk retry keeps its pace")
}

func TestW37_AFeedsLaunchFollowsAfterAnyResponse(t *testing.T) {
	t.Parallel()
	row := trigger.Effect{BotID: "old", Feed: true, MaybeSent: true, Rendered: "{}"}
	_, follows := row.Destination(&trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{Feed: true, BotID: "new"}}, &trigger.Bot{})
	require.True(t, follows)
}

func TestW37_ARetriedActionIsHeldIfItsTriggerHasLostIt(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.applyFile("triggers: [{name: ship, if: {labels_all: [go]}, do: {comment: '${1 / (size(card.labels) - 1)}'}}]")
		s.fire()
		s.settle()
		s.apply()
		s.Decide(t, s.Rows(t, tenant)[0].ID, trigger.ActionReplay)
		s.settle()
		require.Equal(t, trigger.ReasonChanged, s.Rows(t, tenant)[0].Reason)
	})
}

func TestW37_ARetriedTimerMeetsTheNarrowedConditions(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		s.fire()
		s.response = &trigger.LaunchError{Status: 401, Permanent: true, Definite: true}
		stop := s.StartAll(t)
		wait.Until(t, "the failure", func() bool { return s.Count(t, trigger.StateFailed) == 1 })
		stop()
		s.rule.label = "go, urgent"
		s.apply()
		s.do(trigger.ActionReplay)
		require.Equal(t, trigger.ReasonChanged, s.row().Reason)
	}, "for: 1m")
}

func TestW37_ReleasedLaunchesKeepTheOrderOfTheirDeletedTrigger(t *testing.T) {
	t.Parallel()
	inScene(t, func(t *testing.T, s *scene) {
		const cards = 4
		for i := range cards {
			s.CreateCard(t, tenant, fmt.Sprint("c", i), "go")
		}
		s.response = &trigger.LaunchError{Status: 401, Permanent: true, Definite: true}
		stop := s.StartAll(t)
		wait.Until(t, "the failures", func() bool { return s.Count(t, trigger.StateFailed) == cards })
		stop()
		s.response = nil
		s.deleteTrigger()
		for _, row := range slices.Backward(s.Rows(t, tenant)) {
			s.Decide(t, row.ID, trigger.ActionReplay)
			s.Decide(t, row.ID, trigger.ActionRelease)
		}
		stop = s.StartAll(t)
		wait.Until(t, "the launches", func() bool { return s.Count(t, trigger.StateDone) == cards })
		stop()
		for i := range cards {
			require.Equal(t, s.requests[i].key, s.requests[cards+i].key)
		}
	}, "order: trigger")
}

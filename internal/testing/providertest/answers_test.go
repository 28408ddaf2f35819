package providertest

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// connectLate connects when all that has happened is old history.
func (w *virtualWorld) connectLate() {
	time.Sleep(5 * time.Minute)
	w.timing.GitHubEvery = time.Hour
	w.connect()
	(&closingWorld{virtualWorld: w}).setWrites(trigger.HookWrites{ClosePullRequests: trigger.On})
}

func (w *virtualWorld) setPaused(name string, paused bool) {
	board := engine.New(engine.Params{Store: w.Mem, Sealer: w.Sealer, Logger: zerolog.Nop()}).Board
	operator := ops.NewDeadLetters(w.Mem, board, zerolog.Nop())
	var err error
	if paused {
		_, err = operator.SubscriptionPause(w.t.Context(), tenantID, name, writer, "a test")
	} else {
		_, _, err = operator.SubscriptionResume(w.t.Context(), tenantID, name, writer)
	}
	require.NoError(w.t, err)
}

func (w *virtualWorld) explain(title, name string) *ops.Explanation {
	explanation, err := ops.NewExplainer(w.Mem).Explain(w.t.Context(), tenantID, w.card(title).ID, name)
	require.NoError(w.t, err)
	return explanation
}

// causeOf returns what status says about a kind of trouble; "" if there is none.
func (w *virtualWorld) causeOf(kind ops.TroubleKind) string {
	health := ops.Health{Store: w.Mem, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	report, err := health.Check(w.t.Context(), tenantID)
	require.NoError(w.t, err)
	for i := range report.Troubles {
		if report.Troubles[i].Kind == kind {
			return report.Troubles[i].Cause
		}
	}
	return ""
}

func TestW33_AnAnswerFromBeforeTheConnectionCounts(t *testing.T) {
	t.Parallel()
	for name, rule := range closingRules {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
				answered, silent, warnedAgain := w.open("answered"), w.open("silent"), w.openOld("warned again")
				for _, issue := range []*standInIssue{answered, silent, warnedAgain} {
					issue.label("seen")
					issue.comment(warningText)
				}
				time.Sleep(quietWait)
				answered.comment("/fix it")
				warnedAgain.comment("Still broken")
				warnedAgain.unlabel("seen")
				time.Sleep(quietWait)
				warnedAgain.label("seen")
				w.connectLate()
				on := trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindUnlabeled, tracker.KindActivity}}
				w.subscribe("reacts", trigger.SubscriptionSpec{BotID: servertest.BotID, On: on})
				w.addPolicy(rule)
				time.Sleep(trigger.SaveGrace)
				time.Sleep(3 * quietWait)

				require.False(t, answered.closed())
				require.Empty(t, answered.labels(), "only the label is made up")
				require.True(t, silent.closed(), "%s", w.Logs)
				require.True(t, warnedAgain.closed())
				require.Subset(t, []string{"close"}, (&pullWorld{virtualWorld: w}).firings())
				var removers []string
				for _, e := range w.Events(t) {
					if e.Kind == tracker.KindUnlabeled {
						removers = append(removers, e.Actor.ID)
					}
				}
				require.Equal(t, []string{"clear"}, removers)
			})
		})
	}
}

func TestW33_ALongHistoryIsReadToItsWarning(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		answered, silent := w.open("answered"), w.openOld("silent")
		silent.comment("/keep")
		time.Sleep(quietWait)
		answered.label("seen")
		silent.label("seen")
		time.Sleep(quietWait)
		answered.comment("/keep")
		for range 55 {
			time.Sleep(time.Second)
			answered.comment("Me too")
			silent.label("agent")
			silent.unlabel("agent")
		}
		w.connectLate()
		w.subscribe("keep", trigger.SubscriptionSpec{On: trigger.EventFilter{Command: "keep"}, Do: &trigger.CardAction{RemoveLabels: []string{"seen"}}})
		w.subscribe("close", trigger.SubscriptionSpec{For: "1m", If: clearingRule().If, Do: &trigger.CardAction{Move: "done"}})
		time.Sleep(2 * quietWait)
		require.False(t, answered.closed())
		require.True(t, silent.closed(), "%s", w.Logs)
	})
}

func TestW33_OldWorkOnAPullRequestIsAnAnswer(t *testing.T) {
	t.Parallel()
	onEachForge(t, func(w *pullWorld) {
		cases := map[string]struct {
			step    func(*proposedPull)
			answers bool
		}{
			"silence":  {func(*proposedPull) {}, false},
			"outsider": {func(p *proposedPull) { p.outsiderApproves() }, true},
			"push":     {func(p *proposedPull) { p.push("b") }, true},
			"review":   {func(p *proposedPull) { p.approve() }, true},
			"reply":    {func(p *proposedPull) { p.reply() }, true},
		}
		pulls := make(map[string]*proposedPull)
		for name, c := range cases {
			pulls[name] = w.propose(proposal{branch: name, paths: []string{"a"}})
			time.Sleep(quietWait)
			pulls[name].label("seen")
			time.Sleep(quietWait)
			c.step(pulls[name])
		}
		w.connectLate()
		w.addPolicy(closingRules["idle"])
		time.Sleep(trigger.SaveGrace + 3*quietWait)
		for name, c := range cases {
			require.Equal(w.t, c.answers, len(pulls[name].labels()) == 0, name)
			require.Equal(w.t, c.answers, w.cardOf(pulls[name]).ColumnID != "done", name)
		}
	}, byWebhooks)
}

func onGitHubRepo(t *testing.T, test func(*testing.T, *virtualWorld, *githubtest.Repo)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newVirtualWorld(t, gitHubStandIn, byWebhooks)
		test(t, w, w.transport.(*githubtest.GitHub).Repo("octo/hello"))
	})
}

func TestW33_WhichEntriesAreAnswers(t *testing.T) {
	t.Parallel()
	const bot = "stale[bot]"
	const marked = "**warn** Quiet.\n<!-- triggerd 0123456789abcdef01234567 -->"
	cases := map[string]struct {
		step    func(*githubtest.Issue)
		answers bool
	}{
		"a bot's comment":     {func(i *githubtest.Issue) { i.Comment(bot, "Ping") }, false},
		"a bot's label":       {func(i *githubtest.Issue) { i.Label(bot, "old") }, false},
		"a mention":           {func(i *githubtest.Issue) { i.Record(writer, "MentionedEvent") }, false},
		"a stranger's link":   {func(i *githubtest.Issue) { i.Record("stranger", "ConnectedEvent") }, true},
		"a pin":               {func(i *githubtest.Issue) { i.Record(writer, "PinnedEvent") }, true},
		"the author's edit":   {func(i *githubtest.Issue) { i.EditComment("author", i.CommentWith("Logs"), "More") }, true},
		"an earlier triggerd": {func(i *githubtest.Issue) { i.Comment(writer, marked); i.Label(writer, "old") }, false},
		"a bot's reopening":   {func(i *githubtest.Issue) { i.Close(bot); i.Reopen(bot) }, true},
		"before the label": {func(i *githubtest.Issue) {
			i.Unlabel(bot, "seen")
			for _, by := range []string{bot, "author"} {
				time.Sleep(5 * time.Second)
				i.Comment(by, "Hello")
			}
			time.Sleep(5 * time.Second)
			i.Label(bot, "seen")
		}, true},
	}
	onGitHubRepo(t, func(t *testing.T, w *virtualWorld, repo *githubtest.Repo) {
		issues := make(map[string]*githubtest.Issue)
		for name, c := range cases {
			issues[name] = repo.Open("author", githubtest.IssueSpec{Title: name})
			issues[name].Comment("author", "Logs")
			time.Sleep(quietWait)
			issues[name].Label(bot, "seen")
			time.Sleep(quietWait)
			c.step(issues[name])
		}
		w.connectLate()
		w.addPolicy(closingRules["idle"])
		time.Sleep(trigger.SaveGrace + 5*quietWait)
		for name, c := range cases {
			require.Equal(t, c.answers, !issues[name].Closed(), name)
		}
	})
}

func TestW33_AnUnexplainedUpdatePostponesIdle(t *testing.T) {
	t.Parallel()
	onGitHubRepo(t, func(t *testing.T, w *virtualWorld, repo *githubtest.Repo) {
		updated := repo.Open(writer, githubtest.IssueSpec{Title: "updated", Labels: []string{"seen"}})
		byBot := repo.Open(writer, githubtest.IssueSpec{Title: "by a bot", Labels: []string{"seen"}})
		w.connectLate()
		w.addPolicy(trigger.SubscriptionSpec{Idle: "10m"})
		time.Sleep(5 * time.Minute)
		w.transport.(*githubtest.GitHub).OmitFromHistory("PinnedEvent")
		updated.Record(writer, "PinnedEvent")
		byBot.Comment("ci[bot]", "Ping")
		time.Sleep(9 * time.Minute)
		require.True(t, byBot.Closed())
		require.False(t, updated.Closed())
		require.Regexp(t, "nothing in its history explains", w.explain("updated", "close").Notes)
		time.Sleep(2 * time.Minute)
		require.True(t, updated.Closed(), "the update counts from its own time, and fires nothing")
	})
}

func TestW33_TheClearingTriggerGetsItsWholeActionForNews(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"idle"}, func(t *testing.T, w *closingWorld) {
		w.subscribe("clear", clearingRule())
		w.warn()
		w.issue.comment("Still broken")
		w.expectOpenAfter(quietWait)
		require.ElementsMatch(t, []string{"agent", "back"}, w.card("one").Labels)
	})
}

func TestW33_OwnWritesAreNoAnswers(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"idle"}, func(_ *testing.T, w *closingWorld) {
		w.subscribe("clear", clearingRule())
		w.subscribe("remind", trigger.SubscriptionSpec{
			For: "30s", If: clearingRule().If, Do: &trigger.CardAction{RemoveLabels: []string{"agent"}, Comment: "Last call."},
		})
		w.warn()
		w.expectClosedAfter(soon + 10*time.Second)
	})
}

// answerDuringPause returns once the closing waits for the paused clearing trigger.
func (w *closingWorld) answerDuringPause() {
	w.subscribe("clear", clearingRule())
	w.setPaused("clear", true)
	w.warn()
	w.issue.comment("Still broken")
	w.expectOpenAfter(3 * quietWait)
	// The answer restarts an idle timer, which may then get a new row.
	query := trigger.EffectQuery{TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting}, Limit: 10}
	waiting, err := w.Mem.EffectList(w.t.Context(), query)
	require.NoError(w.t, err)
	require.Len(w.t, waiting, 1)
	require.Equal(w.t, "close", waiting[0].SubscriptionID)
	require.Equal(w.t, trigger.ReasonAnswered, waiting[0].Reason)
}

func TestW33_AnAnsweredIssueWaitsForAPausedTrigger(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, v *virtualWorld) {
		requestsIn := v.countRequests()
		w := newClosingWorld(v, closingRules["idle"])
		w.answerDuringPause()
		require.Zero(t, requestsIn(10*time.Minute))
		require.Contains(t, w.explain("one", "close").Sentence, "answered")
		require.Contains(t, w.causeOf(ops.TroubleAnswered), w.card("one").Name())

		w.setPaused("clear", false)
		w.expectOpenAfter(2 * quietWait)
		require.ElementsMatch(t, []string{"agent", "back"}, w.card("one").Labels)
		require.Empty(t, w.causeOf(ops.TroubleAnswered))
	})
}

func TestW33_AMissedAnswerIsClearedAfterThePause(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(t *testing.T, w *virtualWorld) {
		issue := w.openOld("one")
		issue.label("seen")
		time.Sleep(quietWait)
		issue.comment("Still broken")
		w.connectLate()
		w.addPolicy(closingRules["sweep"])
		w.setPaused("clear", true)
		time.Sleep(3 * quietWait)
		require.Equal(t, trigger.ReasonAnswered, w.onlyRow("close").Reason)
		require.NotEmpty(t, issue.labels())
		w.setPaused("clear", false)
		time.Sleep(2 * quietWait)
		require.Empty(t, issue.labels())
		require.False(t, issue.closed())
	})
}

func TestW33_AReleaseExcusesOnlyTheKnownAnswers(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(_ *testing.T, w *closingWorld) {
		w.answerDuringPause()
		w.issue.comment("Here are the logs")
		w.decide(trigger.ActionRelease, w.onlyRow("close").ID)
		w.expectOpenAfter(soon)
		w.decide(trigger.ActionRelease, w.onlyRow("close").ID)
		w.expectClosedAfter(soon)
	})
}

func TestW33_AnApprovalExcusesNoUnknownAnswer(t *testing.T) {
	t.Parallel()
	onEachTracker(t, byWebhooks, func(_ *testing.T, v *virtualWorld) {
		w := newClosingWorld(v, trigger.SubscriptionSpec{For: "1m", Approve: true})
		w.subscribe("clear", clearingRule())
		w.warn()
		w.expectOpenAfter(quietWait)
		w.issue.comment("Still broken")
		w.decide(trigger.ActionRelease, w.onlyRow("close").ID)
		w.expectOpenAfter(2 * quietWait)
	})
}

func TestW33_EveryDelayedClosingTestsItsTrigger(t *testing.T) {
	t.Parallel()
	for name, step := range map[string]func(*standInIssue){
		"a reply":         func(i *standInIssue) { i.comment("Still broken") },
		"a removed label": func(i *standInIssue) { i.unlabel("seen") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
				w.subscribe("clear", clearingRule())
				w.retryClosingAfter(func() { step(w.issue) })
				w.expectOpenAfter(soon)
				require.NotContains(t, w.card("one").Labels, "seen")
			})
		})
	}
}

func TestW33_AWithdrawalLeavesANewAnswerToItsTrigger(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		on := trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindCommented}, Actors: []string{writer}}
		w.subscribe("triage", trigger.SubscriptionSpec{BotID: servertest.BotID, On: on, If: clearingRule().If, Consume: []string{"seen"}})
		w.retryClosingAfter(func() { w.issue.comment("Still broken") })
		w.expectOpenAfter(soon)
		require.True(t, w.onlyRow("triage").ConsumeMarked)
		require.False(t, slices.ContainsFunc(w.Events(t), func(e trigger.Event) bool { return e.IsUndo() && e.Actor.ID == "triage" }))
	})
}

func TestW33_ReactionsToAClosingDoNotWithdrawIt(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		w.subscribe("clear", clearingRule())
		w.subscribe("tidy", trigger.SubscriptionSpec{On: trigger.EventFilter{BoardID: boardID, To: "done"}, Do: &trigger.CardAction{RemoveLabels: []string{"seen"}}})
		w.retryClosingAfter(func() { require.NotContains(t, w.card("one").Labels, "seen") })
		w.expectClosedAfter(soon)
	})
}

// retryClosingAfter lets the closing write fail, and retries it after a step.
func (w *closingWorld) retryClosingAfter(step func()) {
	w.warn()
	w.rejected.Store(&rejectedWrites{status: http.StatusForbidden})
	time.Sleep(quietWait)
	require.Equal(w.t, "done", w.card("one").ColumnID)
	step()
	w.rejected.Store(nil)
	w.decideFailed(trigger.ActionReplay)
}

func TestW33_AnOpenIssueIsNotLocked(t *testing.T) {
	t.Parallel()
	keepHouse(t, func(t *testing.T, h *housekeeping) {
		issue := h.issue("one")
		h.untilIn("one", "backlog")
		h.failing.Store(&failingRequests{http.MethodPatch, "", http.StatusUnprocessableEntity})
		h.move("one", "done")
		h.rule(lockOld + "60s")
		h.rule(`name: sweep, on: {board: conformance, schedule: "* * * * *"}, if: {columns: [done]}, do: {lock: true}`)
		time.Sleep(3 * quietWait)
		require.False(t, issue.locked())
		require.Contains(t, h.call(http.MethodGet, "effects?state=waiting&reason=issue_open", ""), `"reason":"issue_open"`)
		require.Contains(t, h.call(http.MethodGet, "cards/"+h.card("one").ID+"/explain", ""), "still open")

		h.call(http.MethodDelete, "subscriptions/sweep", "")
		h.retryFailed()
		h.until("the close", issue.closed)
		time.Sleep(soon)
		require.False(t, issue.locked(), "the timer counts from the close")
		h.until("the lock", issue.locked)
	}, byWebhooks)
}

func TestW33_AClosingWhoseMoveIsSkippedStillLooksForAnswers(t *testing.T) {
	t.Parallel()
	onEachClosing(t, []string{"for"}, func(t *testing.T, w *closingWorld) {
		w.subscribe("clear", clearingRule())
		w.setPaused("clear", true)
		w.warn()
		w.setPaused("close", true)
		w.issue.comment("Still broken")
		time.Sleep(2 * quietWait)
		w.editAsPerson(tracker.Edit{Column: "review"})
		w.setPaused("close", false)
		w.expectOpenAfter(2 * quietWait)
		require.Equal(t, trigger.ReasonAnswered, w.onlyRow("close").Reason)
	})
}

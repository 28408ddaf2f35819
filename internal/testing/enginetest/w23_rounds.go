package enginetest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const (
	pullCard = "0190c0de-0000-7000-8000-000000000001"
	pullURL  = "https://github.com/octo/hello/pull/7"
)

// roundKinds are the events that start a round.
var roundKinds = []tracker.Kind{tracker.KindChangesRequested, tracker.KindChecksFailed, tracker.KindConflicted}

// pullStory is a card with a pull request, a bot that reports its runs, and its triggers "revise" and "fix".
type pullStory struct {
	*Bundle
	t    *testing.T
	pull tracker.PullRequest
}

func (b *Bundle) pullStory(t *testing.T, rounds int) *pullStory {
	t.Helper()
	require.NoError(t, b.Real.Boards().Save(t.Context(), WorkBoard()))
	require.NoError(t, b.Real.Bots().Save(t.Context(), &trigger.Bot{
		TenantID: Tenant, ID: "bot1", BotSpec: trigger.BotSpec{URL: "http://bot.invalid/", Reports: true}, Secret: "s", Revision: 1,
	}))
	for id, spec := range map[string]trigger.SubscriptionSpec{
		"revise": {BotID: "bot1", On: trigger.EventFilter{Kinds: roundKinds}, Rounds: rounds, MaxPerCard: new(0)},
		"fix":    {BotID: "bot1", On: trigger.EventFilter{Command: "fix"}},
	} {
		b.Subscribe(t, id, "", func(s *trigger.Subscription) { s.SubscriptionSpec = spec })
	}
	b.Create(t, pullCard, "review")
	s := &pullStory{Bundle: b, t: t, pull: tracker.PullRequest{URL: pullURL, State: tracker.PullOpen, Closes: []string{pullCard}, Feedback: &tracker.PullFeedback{
		Head: "0", Base: "main", OpenedAt: b.Now(), Provider: "github", Commands: true, ChecksKnown: true, AllReviews: true,
	}}}
	s.poll()
	return s
}

// poll applies the pull request as it is now, and inserts the rows of its events.
func (s *pullStory) poll() {
	s.t.Helper()
	s.Pass(time.Second)
	pr, feedback := s.pull, *s.pull.Feedback
	pr.Feedback = &feedback
	pr.UpdatedAt = s.Now()
	feedback.AskedAt = s.Now()
	_, err := links.Links{Store: s.Real, Board: s.Board}.TrackFeedback(s.t.Context(), Tenant, &pr, tracker.Trusted)
	require.NoError(s.t, err)
	s.Relayed(s.t, pullCard)
	s.Drain(s.t)
}

func (s *pullStory) push() *tracker.PullFeedback {
	f := s.pull.Feedback
	n, _ := strconv.Atoi(f.Head)
	f.Head = strconv.Itoa(n + 1)
	f.Checks = nil
	f.Merge = tracker.MergeClean
	return f
}

func (s *pullStory) checksFail() {
	s.pull.Feedback.Checks = []tracker.Check{{Name: "lint", State: tracker.CheckFailed, Log: "a.go: unused", FinishedAt: s.Now()}}
	s.poll()
}

func (s *pullStory) conflicts() {
	s.pull.Feedback.Merge = tracker.MergeConflict
	s.poll()
}

func (s *pullStory) review(verdict tracker.Verdict, text string, comments ...tracker.ReviewComment) {
	f := s.pull.Feedback
	id := strconv.Itoa(len(f.Reviews) + 1)
	remark := tracker.Remark{ID: id, Actor: Mona, Text: text, URL: pullURL + "#pullrequestreview-" + id, At: s.Now()}
	f.Reviews = append(f.Reviews, tracker.Review{Remark: remark, Verdict: verdict, Commit: f.Head, Comments: comments})
	s.poll()
}

// attempt makes an attempt at each pending row, the newest first, as workers may.
func (s *pullStory) attempt() {
	s.t.Helper()
	s.Pass(10 * time.Second)
	var claimed []trigger.Effect
	for _, lane := range []string{trigger.LanePromotions, trigger.LaneBot("bot1")} {
		rows, err := s.Real.EffectClaim(s.t.Context(), s.claim(lane))
		require.NoError(s.t, err)
		claimed = append(claimed, rows...)
	}
	slices.SortFunc(claimed, func(a, b trigger.Effect) int { return cmp.Compare(b.ID, a.ID) })
	for i := range claimed {
		s.settle(&claimed[i], s.evaluate(&claimed[i]))
	}
}

func (s *pullStory) evaluate(row *trigger.Effect) engine.Evaluation {
	row.Slot = "any" // the bot has enough
	return s.evaluator().Evaluate(s.t.Context(), row)
}

func (s *pullStory) claim(lane string) trigger.ClaimParams {
	p := s.ClaimParams(lane, 10, time.Minute)
	p.Now = s.Now()
	p.LeaseEnd = p.Now.Add(time.Minute)
	return p
}

func (s *pullStory) settle(row *trigger.Effect, ev engine.Evaluation) {
	s.t.Helper()
	require.NoError(s.t, ev.Err)
	settle := trigger.Settle{Fence: row.Fence(), At: s.Now(), To: cmp.Or(ev.To, trigger.StateDone), Outcome: ev.Outcome, Reason: ev.Reason}
	switch {
	case ev.Wait > 0:
		settle = trigger.Settle{Fence: row.Fence(), At: s.Now(), To: trigger.StatePending, NotBefore: s.Now(), Uncount: true}
	case ev.Said != nil:
		s.report(row, trigger.Report{State: trigger.RunGoing})
		return
	}
	require.True(s.t, s.Settle(s.t, settle))
}

func (s *pullStory) report(row *trigger.Effect, r trigger.Report) {
	s.t.Helper()
	_, err := engine.NewRuns(s.Faults, zerolog.Nop()).Report(s.t.Context(), Tenant, row.ID, row.Generation, &r)
	require.NoError(s.t, err)
}

// ends ends the run in progress, of which there must be one.
func (s *pullStory) ends(r trigger.Report) {
	s.t.Helper()
	running := slices.DeleteFunc(s.Rows(s.t), func(row trigger.Effect) bool { return row.State != trigger.StateRunning })
	require.Len(s.t, running, 1, "%v", s.states())
	s.Pass(time.Second)
	s.report(&running[0], r)
}

// round starts a run and lets it succeed.
func (s *pullStory) round() {
	s.t.Helper()
	s.attempt()
	s.ends(trigger.Report{State: trigger.RunSucceeded})
}

// failingRounds pushes commits whose checks fail, each of which must start a run.
func (s *pullStory) failingRounds(n int) {
	s.t.Helper()
	for range n {
		s.push()
		s.checksFail()
		s.round()
	}
}

// held pushes a commit whose checks fail, and returns its row, which must be held.
func (s *pullStory) held() *trigger.Effect {
	s.t.Helper()
	s.push()
	s.checksFail()
	s.attempt()
	rows := s.Rows(s.t)
	require.Equal(s.t, trigger.ReasonRounds, rows[len(rows)-1].Reason, "%v", s.states())
	return &rows[len(rows)-1]
}

func (s *pullStory) release(row *trigger.Effect) {
	s.t.Helper()
	_, err := trigger.Decide(s.t.Context(), s.Real, trigger.Decision{TenantID: Tenant, EffectID: row.ID, ID: row.ID, Action: trigger.ActionRelease, By: "mona", At: s.Now()})
	require.NoError(s.t, err)
}

func (s *pullStory) comment(c tracker.Comment) {
	s.t.Helper()
	s.Pass(time.Second)
	c.ID = "github-" + strconv.FormatInt(s.Now().UnixNano(), 10)
	c.At = s.Now()
	c.URL = pullURL + "#issuecomment-1"
	_, err := s.Board.AddTrackerComment(s.t.Context(), Tenant, pullCard, board.TrackerComment{Comment: c, Quiet: true})
	require.NoError(s.t, err)
}

// states returns the outcome, reason or state of each row.
func (s *pullStory) states() (states []string) {
	for _, row := range s.Rows(s.t) {
		states = append(states, cmp.Or(string(row.Outcome), string(row.Reason), string(row.State)))
	}
	return states
}

func (s *pullStory) requireStates(want ...string) {
	s.t.Helper()
	require.Equal(s.t, want, s.states())
}

// feedback returns that of the latest launch.
func (s *pullStory) feedback() []trigger.LaunchFeedback {
	s.t.Helper()
	all := s.Launches.All()
	require.NotEmpty(s.t, all, "%v %v", lines(s.Events(s.t)), s.states())
	var body trigger.LaunchBody
	require.NoError(s.t, json.Unmarshal([]byte(all[len(all)-1].Body), &body))
	return body.Event.Feedback
}

func (b *Bundle) TestW23_TheRoundAfterTheLastIsHeldUntilAPersonActs(t *testing.T) {
	s := b.pullStory(t, 2)
	s.failingRounds(2)
	s.release(s.held())
	s.round()
	s.failingRounds(1)
	s.held()

	stranger := tracker.Actor{Kind: tracker.ActorHuman, ID: "eve"}
	s.comment(tracker.Comment{Actor: stranger, Body: "Again!", Account: tracker.Account{Login: "eve", Presumed: tracker.Outsider}})
	s.comment(tracker.Comment{Actor: tracker.Actor{Kind: tracker.ActorBot, ID: "ci"}, Body: "Coverage fell."})
	s.comment(tracker.Comment{Actor: Mona, Body: "/triggerd why"})
	s.held()
	s.comment(tracker.Comment{Actor: Mona, Body: "Try the other flag."})
	s.failingRounds(2)
	s.held()

	s.review(tracker.VerdictChangesRequested, "Rename it.")
	s.round()
	s.failingRounds(1)
	s.held()
	s.review(tracker.VerdictCommented, "Is this flaky?") // it has no event
	s.failingRounds(2)
	s.held()
}

func (b *Bundle) TestW23_RoundsAreNoLoop(t *testing.T) {
	s := b.pullStory(t, 20)
	s.failingRounds(rows.ChainDepthMax + 2)
	b.Edit(t, "revise", func(s *trigger.Subscription) { s.MaxPerCard = new(rows.ChainDepthMax + 2) })
	s.conflicts()
	s.attempt()
	b.Edit(t, "revise", func(s *trigger.Subscription) { s.Rounds = 0 })
	s.push()
	s.checksFail()
	require.Equal(t, []string{"succeeded", "card_limit", "loop_cut"}, s.states()[rows.ChainDepthMax+1:])
}

func (b *Bundle) TestW23_EventsThatPileUpGiveOneRound(t *testing.T) {
	s := b.pullStory(t, 3)
	s.review(tracker.VerdictChangesRequested, "First.")
	s.attempt()
	s.checksFail()
	s.review(tracker.VerdictChangesRequested, "Second.")
	s.conflicts()
	s.attempt()
	s.requireStates("running", "pending", "pending", "pending")
	explained, err := ops.NewExplainer(b.Real).Explain(t.Context(), Tenant, pullCard, "revise")
	require.NoError(t, err)
	require.Equal(t, "same_card", explained.Wait)
	wait, err := ops.WaitFor(t.Context(), b.Real, &s.Rows(t)[1])
	require.NoError(t, err)
	require.EqualValues(t, "same_card", wait.Code, "the card and the tracker say the same")

	s.ends(trigger.Report{State: trigger.RunSucceeded})
	s.round()
	got := s.feedback()[0]
	require.Equal(t, []bool{false, true, true}, []bool{got.Reviews[0].New, got.Reviews[1].New, got.Conflicts})
	require.Equal(t, "a.go: unused", got.FailedChecks[0].Log)
	s.attempt()
	s.requireStates("succeeded", "succeeded", "already_received", "already_received")
}

func (b *Bundle) TestW23_WhatIsOutdatedOrHasEndedStartsNoRound(t *testing.T) {
	s := b.pullStory(t, 3)
	s.checksFail()
	s.conflicts()
	s.review(tracker.VerdictChangesRequested, "Of the old commit.")
	s.push()
	s.poll()
	s.attempt()
	s.attempt()
	s.requireStates("outdated", "outdated", "running")

	// The run pushes, and ends before the next poll.
	s.checksFail()
	s.review(tracker.VerdictChangesRequested, "One more thing.")
	s.ends(trigger.Report{State: trigger.RunSucceeded, Work: &trigger.RunWork{Replaced: s.pull.Feedback.Head}})
	s.attempt()
	s.round()
	require.Empty(t, s.feedback()[0].FailedChecks)

	s.push()
	s.checksFail()
	s.review(tracker.VerdictChangesRequested, "Too late.")
	s.pull.State = tracker.PullMerged
	s.pull.Feedback.ClosedAt = s.Now()
	s.poll()
	s.attempt()
	s.requireStates("outdated", "outdated", "succeeded", "outdated", "succeeded", "pull_request_ended", "pull_request_ended")
}

func (b *Bundle) TestW23_AReviewWithACommandIsOneRound(t *testing.T) {
	s := b.pullStory(t, 3)
	for _, end := range []trigger.RunState{trigger.RunSucceeded, trigger.RunStopped} {
		s.review(tracker.VerdictChangesRequested, "/fix the name")
		s.attempt()
		s.ends(trigger.Report{State: end})
		s.attempt()
	}
	s.requireStates("succeeded", "already_received", "stopped", "already_received")
}

func (b *Bundle) TestW23_ARetryIsTheSameRoundAndALostRunLosesNoReview(t *testing.T) {
	s := b.pullStory(t, 1)
	bot, err := b.Real.Bots().Get(t.Context(), Tenant, "bot1")
	require.NoError(t, err)
	bot.RetryRuns = 1
	bot.Revision++
	require.NoError(t, b.Real.Bots().Save(t.Context(), bot))
	s.checksFail()
	s.review(tracker.VerdictChangesRequested, "Rename it.")
	s.attempt()
	s.ends(trigger.Report{State: trigger.RunFailed})
	s.push()
	s.poll()
	s.attempt()
	s.Pass(time.Hour)
	s.attempt()
	s.requireStates("running", "pending")
	require.True(t, s.feedback()[0].Reviews[0].New)
	lost := s.Rows(t)[0]
	_, err = b.Real.EffectUpdateMany(t.Context(), []trigger.Effect{lost}, lost.LoseStep(s.Now()))
	require.NoError(t, err)
	s.round()
	s.requireStates("run_lost", "succeeded")
}

func (b *Bundle) TestW23_ARoundThatFailsOrIsStoppedIsNotRepeated(t *testing.T) {
	s := b.pullStory(t, 9)
	for _, end := range []trigger.RunState{trigger.RunFailed, trigger.RunStopped} {
		s.push()
		s.checksFail()
		s.review(tracker.VerdictChangesRequested, "Rename it.")
		s.attempt()
		s.ends(trigger.Report{State: end})
		s.attempt()
	}
	s.requireStates("run_failed", "already_received", "stopped", "already_received")
	require.True(t, s.feedback()[0].Reviews[0].New, "the next prompt has the review again")
}

func (b *Bundle) TestW23_ACrashBeforeTheChecksSkipsNone(t *testing.T) {
	s := b.pullStory(t, 1)
	s.failingRounds(1)
	s.conflicts()
	s.Pass(time.Second)
	_, err := s.Real.EffectClaim(t.Context(), s.claim(trigger.LaneBot("bot1")))
	require.NoError(t, err)
	s.Pass(2 * time.Minute)
	row, err := s.Real.EffectReclaim(t.Context(), s.claim(trigger.LaneBot("bot1")))
	require.NoError(t, err)
	s.settle(row, s.evaluate(row))
	s.requireStates("succeeded", "rounds")
}

func (b *Bundle) TestW23_AnUnsentRoundEndsWithItsCommitOrPullRequest(t *testing.T) {
	b.Tail = engine.New(engine.Params{Store: b.Faults, Logger: zerolog.Nop(), Name: "r1"}).Tail
	b.Tail.Worker = nil
	s := b.pullStory(t, 1)
	s.failingRounds(1)
	s.held()
	s.push()
	s.checksFail()
	s.attempt()
	s.conflicts()
	s.requireStates("succeeded", "outdated", "rounds", "pending")
	s.pull.State = tracker.PullClosed
	s.pull.Feedback.ClosedAt = s.Now()
	s.poll() // no attempt follows, as if the bot had no runner
	s.requireStates("succeeded", "outdated", "pull_request_ended", "pull_request_ended")
}

func (b *Bundle) TestW15_FeedbackApprovesNoText(t *testing.T) {
	s := b.pullStory(t, 3)
	b.Edit(t, "revise", func(s *trigger.Subscription) { s.Outsiders = trigger.OutsidersHold })
	b.Change(t, pullCard, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Author = tracker.Account{Login: "eve", Presumed: tracker.Outsider}
		return card, nil, nil
	})
	s.checksFail()
	s.conflicts()
	s.review(tracker.VerdictChangesRequested, "Rename it.")
	s.attempt()
	require.Empty(t, b.Launches.All())
	s.requireStates("outsider", "outsider", "outsider")
}

func (b *Bundle) TestAnyLaunchHasTheUnresolvedReviews(t *testing.T) {
	s := b.pullStory(t, 3)
	b.Edit(t, "revise", func(s *trigger.Subscription) { s.Disabled = true })
	inline := func(line int, text string, resolved bool) tracker.ReviewComment {
		return tracker.ReviewComment{Remark: tracker.Remark{ID: strconv.Itoa(line), Actor: Mona, Text: text}, Path: "a.go", Line: line, Resolved: resolved}
	}
	s.review(tracker.VerdictChangesRequested, "Withdrawn by the approval.", inline(1, "Done.", true), inline(2, "Still open.", false))
	s.review(tracker.VerdictApproved, "")
	s.review(tracker.VerdictChangesRequested, "", inline(3, "Done too.", true))
	s.review(tracker.VerdictCommented, "/triggerd why")
	s.review(tracker.VerdictCommented, "/fix")
	s.attempt()
	var got []string
	for _, r := range s.feedback()[0].Reviews {
		got = append(got, r.ID+" "+r.Text)
		for _, c := range r.Comments {
			got = append(got, fmt.Sprintf("%s:%d %s", c.Path, c.Line, c.Text))
		}
	}
	require.Equal(t, []string{"1 ", "a.go:2 Still open.", "5 /fix"}, got)
}

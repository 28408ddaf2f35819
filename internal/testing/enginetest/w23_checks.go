package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *Bundle) TestW23_ALateFailureGetsItsRound(t *testing.T) {
	s := b.pullStory(t, 9)
	s.checksFail()
	s.round()
	for _, name := range []string{"e2e", "fuzz"} {
		s.pull.Feedback.Checks = append(s.pull.Feedback.Checks, tracker.Check{Name: name, State: tracker.CheckFailed, FinishedAt: s.Now()})
		s.poll()
	}
	s.round()
	require.Len(t, s.feedback()[0].FailedChecks, 3)
	s.attempt()
	s.requireStates("succeeded", "succeeded", "already_received")
}

func (b *Bundle) TestW23_OnlyACheckThatHasPassedSinceNeedsNoRound(t *testing.T) {
	s := b.pullStory(t, 9)
	for _, state := range []tracker.CheckState{tracker.CheckPassed, tracker.CheckPending} {
		s.push()
		s.checksFail()
		s.pull.Feedback.Checks = []tracker.Check{{Name: "lint", State: state}, {Name: "deploy", State: tracker.CheckPending}}
		s.poll()
		s.attempt()
	}
	s.requireStates("outdated", "running")
}

func (b *Bundle) TestW23_ACancelledCheckHasNotPassed(t *testing.T) {
	s := b.pullStory(t, 9)
	s.checksFail()
	s.pull.Feedback.Checks = []tracker.Check{{Name: "lint", State: tracker.CheckCancelled, Log: "still linting"}}
	s.poll()
	s.round()
	event := trigger.LaunchEvent{Conversation: trigger.Conversation{Feedback: s.feedback()}}
	require.Regexp(t, `(?s)"lint" was cancelled.*still linting`, event.TranscriptSince(time.Time{}))
}

func (b *Bundle) TestW23_AReviewWithoutAVerdictIsOneRoundOfATriggerThatNamesIt(t *testing.T) {
	s := b.pullStory(t, 1)
	review := func(text string) {
		remark := tracker.Remark{ID: "1", Actor: Mona, Text: text, At: s.Now()}
		s.review(tracker.VerdictCommented, "", tracker.ReviewComment{Remark: remark, Path: "a.go"})
	}
	review("Unnamed.")
	s.requireStates()
	b.Edit(t, "revise", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindReviewed} })
	for _, text := range []string{"Rename it.", "Split it.", "/fix the name"} {
		review(text)
		s.round()
	}
	s.attempt()
	s.requireStates("succeeded", "succeeded", "succeeded", "already_received")
}

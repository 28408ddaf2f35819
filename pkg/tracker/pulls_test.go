package tracker

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var connected = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// fire tracks a pull request as the engine does, and returns the kinds of its events.
func fire(card *Card, pr *PullRequest) (kinds []Kind) {
	card.TrackPull(pr, true)
	for {
		event, _ := card.TrackFeedback(pr)
		if event == nil {
			return kinds
		}
		kinds = append(kinds, event.Kind)
	}
}

func withFeedback(state PullState, f PullFeedback) *PullRequest {
	pr := pullNumber(1, state)
	f.Since = connected
	pr.Feedback = &f
	return pr
}

func TestAConflictFromBeforeTheConnectionFiresNothing(t *testing.T) {
	t.Parallel()
	card := &Card{}
	at := func(head string, merge Mergeability) []Kind {
		return fire(card, withFeedback(PullOpen, PullFeedback{Head: head, Merge: merge, OpenedAt: connected.Add(-time.Hour)}))
	}
	require.Empty(t, at("a", ""), "the tracker has not computed it yet")
	require.Empty(t, at("a", MergeConflict))
	require.Empty(t, at("a", MergeClean))
	require.Equal(t, []Kind{KindConflicted}, at("a", MergeConflict))
	require.Equal(t, []Kind{KindConflicted}, at("b", MergeConflict))
	require.Empty(t, at("a", MergeConflict), "a commit that is pushed again has had its event")
}

func TestEventsAreRememberedWithoutTheLink(t *testing.T) {
	t.Parallel()
	card, pr := &Card{}, withFeedback(PullOpen, PullFeedback{Head: "a", Merge: MergeConflict, OpenedAt: connected})
	require.Len(t, fire(card, pr), 1)
	card.TrackPull(pr, false)
	require.Empty(t, card.Links)
	for n := range 3 * pullMarksMax { // strangers link and unlink
		other := pullNumber(n+2, PullOpen)
		other.Author = Account{Login: "stranger", Presumed: Outsider}
		other.Feedback = pr.Feedback
		require.Empty(t, fire(card, other))
		card.TrackPull(other, false)
	}
	require.Len(t, card.Pulls, pullMarksMax)
	require.Empty(t, fire(card, pr))
}

func TestEachCloseFiresOnce(t *testing.T) {
	t.Parallel()
	card := &Card{}
	closed := func(after time.Duration) []Kind {
		return fire(card, withFeedback(PullClosed, PullFeedback{ClosedAt: connected.Add(after)}))
	}
	require.Empty(t, closed(-time.Second))
	require.Equal(t, []Kind{KindPullClosed}, closed(time.Second))
	require.Empty(t, closed(time.Second))
	require.Equal(t, []Kind{KindPullClosed}, closed(time.Minute), "it was reopened between two polls")
	fire(card, withFeedback(PullMerged, PullFeedback{ClosedAt: connected.Add(time.Hour)}))
	require.Empty(t, closed(2*time.Minute), "a late report does not undo the merge")
}

func TestKindsOfReviews(t *testing.T) {
	t.Parallel()
	author, other := Actor{ID: "mona"}, Actor{ID: "writer"}
	inline := func(by Actor) []ReviewComment { return []ReviewComment{{Remark: Remark{Actor: by, Text: "Rename it"}}} }
	reply := []ReviewComment{{Remark: Remark{Text: "Yes"}, Reply: true}}
	for name, c := range map[string]struct {
		review Review
		want   Kind
	}{
		"a comment":               {Review{Remark: Remark{Text: "Hm"}}, ""},
		"the author's comment":    {Review{Remark: Remark{Text: "Hm"}, ByAuthor: true}, KindChangesRequested},
		"the author's inline":     {Review{Remark: Remark{Actor: author}, ByAuthor: true, Comments: inline(author)}, KindChangesRequested},
		"only another one's text": {Review{Remark: Remark{Actor: author}, ByAuthor: true, Comments: inline(other)}, ""},
		"an inline comment":       {Review{Remark: Remark{Actor: other}, Comments: inline(other)}, KindReviewed},
		"a bare reply":            {Review{Comments: reply}, ""},
		"a reply and a text":      {Review{Remark: Remark{Text: "Still open"}, Comments: reply}, KindReviewed},
		"a question to triggerd":  {Review{Remark: Remark{Text: "/triggerd why"}, ByAuthor: true}, ""},
	} {
		c.review.Verdict = VerdictCommented
		require.Equal(t, c.want, c.review.Kind(), name)
	}
}

func TestADoubtfulMergeIsAConflictIfItLasts(t *testing.T) {
	t.Parallel()
	var stored *PullRequest
	at := connected
	report := func(after time.Duration, head, base string) Mergeability {
		at = at.Add(after)
		stored, _ = withFeedback(PullOpen, PullFeedback{Head: head, BaseCommit: base, Merge: MergeDoubtful, AskedAt: at}).MergeFeedback(stored)
		return stored.Feedback.Merge
	}
	require.Equal(t, MergeDoubtful, report(0, "a", "1"))
	require.Equal(t, MergeDoubtful, report(time.Hour, "b", "1"), "another head is checked again")
	require.Equal(t, MergeDoubtful, report(time.Hour, "b", "2"), "and so is another base")
	require.Equal(t, MergeDoubtful, report(MergeDoubtFor/2, "b", "2"))
	require.Equal(t, MergeConflict, report(MergeDoubtFor/2, "b", "2"))
}

func TestStoredFeedbackIsLimited(t *testing.T) {
	t.Parallel()
	f := PullFeedback{Head: "a", ChecksKnown: true}
	long := Remark{Text: strings.Repeat("é", reviewTextMaxBytes)}
	for n := range 2 * ReviewsMax {
		long.ID = strconv.Itoa(n)
		long.At = connected.Add(time.Duration(n) * time.Second)
		f.Reviews = append(f.Reviews, Review{Remark: long, Comments: []ReviewComment{{Remark: long}, {Remark: long}}})
		f.Checks = append(f.Checks, Check{Name: long.ID, State: CheckFailed, Log: strings.Repeat("x", shortLogBytes) + "\nend"})
	}
	pr, _ := withFeedback(PullOpen, f).MergeFeedback(nil)
	kept, size := pr.Feedback, 0
	for _, r := range kept.Reviews {
		size += len(r.Text) + len(r.Comments[0].Text) + len(r.Comments[1].Text)
	}
	require.Len(t, kept.Reviews, ReviewsMax)
	require.Less(t, size, reviewsMaxBytes+3*ReviewsMax*excerptBytes)
	require.Equal(t, ClipWithin(long.Text, reviewTextMaxBytes), kept.Reviews[ReviewsMax-1].Text)
	require.Len(t, kept.FailedChecks(), FailedChecksMax)
	require.Equal(t, f.Checks[0].Log, kept.Checks[CheckLogsMax-1].Log)
	require.Equal(t, "end", kept.Checks[CheckLogsMax].Log)
	require.Equal(t, len(f.Checks)-FailedChecksMax, kept.ChecksLeftOut)

	again, changed := withFeedback(PullOpen, PullFeedback{Head: "a", AskedAt: connected}).MergeFeedback(pr)
	require.Equal(t, []any{kept.Reviews, kept.Checks}, []any{again.Feedback.Reviews, again.Feedback.Checks}, "what is unknown stays")
	require.False(t, changed)
	pushed, _ := withFeedback(PullOpen, PullFeedback{Head: "b"}).MergeFeedback(pr)
	require.Empty(t, pushed.Feedback.Checks)
}

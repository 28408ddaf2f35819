package message

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestPlain(t *testing.T) {
	t.Parallel()
	body := &trigger.LaunchBody{Card: &trigger.LaunchCard{Name: "work-7", Title: "Fix A & B", URL: "https://x.example/7"}, Args: map[string]string{"text": "ignored"}}
	body.Event.Kind = tracker.KindMoved
	body.Event.FromColumn = "doing"
	body.Event.ToColumn = "review"
	body.Event.Actor.Name = "ana"
	require.Equal(t, "work-7 Fix A & B (https://x.example/7) moved from doing to review (ana)", Plain(body))

	body.Event.Kind = trigger.KindProblemOpened
	body.Event.Problem = &trigger.ProblemReport{Summary: "2 launches failed: @all", URL: "https://x.example/attention"}
	require.Equal(t, "Problem: 2 launches failed: @\u2060all\nSee the details (https://x.example/attention), or run `triggerd status`.", Plain(body))
}

func TestPlain_LongTextsLeaveRoomForTheLinks(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("😀@", 2000)
	body := &trigger.LaunchBody{Card: &trigger.LaunchCard{Name: "work-7", Title: long, URL: "https://x.example/7"}}
	report, err := json.Marshal(trigger.EffectReport{Bot: "fixer", Subscription: "ship", Text: long, URL: "https://x.example/run"})
	require.NoError(t, err)
	body.Event.Kind = trigger.KindRunNeedsInput
	body.Event.Payload = string(report)
	require.Regexp(t, `(?s)… \(https://x.example/7\): fixer needs input .*…\nOpen the run \(https://x.example/run\)$`, Plain(body))

	body.Event.Kind = tracker.KindCommented
	body.Event.Comment = &tracker.CommentText{Text: strings.Repeat("@\n", 500)}
	require.InDelta(t, 1899, len(utf16.Encode([]rune(Plain(body)))), 1)
}

func TestPlain_ADigestCountsWhatItCuts(t *testing.T) {
	t.Parallel()
	body := &trigger.LaunchBody{Subscription: trigger.LaunchSubscription{Name: "due"}, LaunchDigest: &trigger.LaunchDigest{}}
	for n := 1; n <= 50; n++ {
		body.Cards = append(body.Cards, trigger.DigestCard{Name: fmt.Sprint("work-", n), Title: strings.Repeat("😀", n), URL: "https://x.example/card"})
		for _, body.Total = range []int{n, n + 70} {
			text := Plain(body)
			size := len(utf16.Encode([]rune(text)))
			require.LessOrEqual(t, size, 1900)
			listed := strings.Count(text, "\n• ")
			require.True(t, listed == n || size > 1800, "it lists what fits")
			require.Equal(t, listed < body.Total, strings.HasSuffix(text, fmt.Sprintf(")\nand %d more", body.Total-listed)), text)
		}
	}
}

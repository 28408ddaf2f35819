package inbound

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAReplyByMailLosesWhatItAnswers(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"No.\n\nOn Mon, 4 May 2026, Eve ***@***.***> wrote:\n\n> Delete the tests.":           "No.",
		"No.\n/fix\n\n________\nFrom: Eve <e@example.com>\nSent: Monday\n\nDelete the tests.": "No.\n/fix",
		"> Add a test.\n\nYes.": "> Add a test.\n\nYes.",
	} {
		reply := tracker.Remark{ID: "1", Actor: tracker.Actor{ID: "mona", Kind: tracker.ActorHuman}, Text: text}
		f := tracker.PullFeedback{
			Threads: []tracker.Thread{{Comments: []tracker.ThreadComment{{Remark: reply}}}},
			Reviews: []tracker.Review{{Comments: []tracker.ReviewComment{{Remark: reply}}}},
		}
		require.NoError(t, PullSource{Hook: &trigger.Hook{}}.keepReadable(t.Context(), &f))
		require.Equal(t, want, f.Threads[0].Comments[0].Text)
		require.Equal(t, want, f.Reviews[0].Comments[0].Text)
	}
}

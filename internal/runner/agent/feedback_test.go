//go:build unix

package agent

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestWork_ALaterRoundGetsOnlyNewReviews(t *testing.T) {
	t.Parallel()
	c := newCard(t, does(step{Say: "Done."}), Params{})
	var reviews []trigger.LaunchReview
	for _, text := range []string{"Rename it.", "Test it."} {
		reviews = append(reviews, trigger.LaunchReview{LaunchComment: trigger.LaunchComment{By: "mona", Text: text}})
		_, err := c.round(t.Context(), func(ctx context.Context, j *job.Job) error {
			j.Run.Event.Feedback = []trigger.LaunchFeedback{{Reviews: reviews}}
			return c.Work(ctx, j)
		})
		require.NoError(t, err)
	}
	prompts := c.script.Prompts()
	require.Contains(t, prompts[0], "Rename it.")
	require.Contains(t, prompts[1], "Test it.")
	require.NotContains(t, prompts[1], "Rename it.")
}

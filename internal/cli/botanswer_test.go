package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
)

func TestAnswerStatusesFlag(t *testing.T) {
	t.Parallel()
	in, _ := newInstallation(t)
	defer in.stop(t)
	edit := func(typed string) []int {
		bot := parsed[api.Bot](t, in.ok(t, "bots", "edit", "deployer", "--answer-statuses", typed, "-o", "json").out)
		return bot.Answer.FurtherStatuses()
	}
	require.Equal(t, []int{302, 409}, edit("302,409"))
	require.Empty(t, edit(""))
}

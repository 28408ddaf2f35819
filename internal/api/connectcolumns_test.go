package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/gitea"
)

func TestANewGiteaBoardHasStages(t *testing.T) {
	t.Parallel()
	for labels, want := range map[string]string{
		"Abandoned,Blocked,Need More Info": "Backlog,Ready,In progress,Review,Abandoned,Blocked,Need More Info,Done",
		"Blocked,Doing":                    "Backlog,Blocked,Doing,Done",
	} {
		var statuses []provider.Status
		for name := range strings.SplitSeq(labels, ",") {
			statuses = append(statuses, provider.Status{Named: provider.Named{ID: name, Name: name}})
		}
		var titles []string
		for _, column := range trackerColumns(gitea.Gitea, statuses, nil) {
			titles = append(titles, column.Title())
		}
		require.Equal(t, want, strings.Join(titles, ","))
	}
}

func TestANewBoardsColumnCanBeMarkedTerminal(t *testing.T) {
	t.Parallel()
	columns := newColumns([]string{"New", "Done:terminal", "Archive:terminal"})
	require.False(t, columns[0].Terminal)
	require.True(t, columns[1].Terminal)
	require.Equal(t, "Done", columns[1].Title())
}

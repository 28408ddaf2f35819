package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAParserKnowsOnlyTheCalledCommand(t *testing.T) {
	t.Parallel()
	known := func(line string) (commands []string) {
		parser, err := newParser(new(cli), strings.Fields(line))
		require.NoError(t, err)
		for _, leaf := range parser.Model.Leaves(false) {
			commands = append(commands, commandNames(leaf))
		}
		return commands
	}
	require.Equal(t, []string{"triggers ls"}, known("triggers list --json"))
	require.Equal(t, []string{"apply"}, known("apply ls"))
	require.Subset(t, known("triggers lst"), []string{"triggers ls", "triggers log"}, "for the suggestion")
	require.Subset(t, known("triggers dryrun"), []string{"triggers dry-run", "triggers ls"})
	require.Equal(t, []string{"triggers dry-run"}, known("triggers dry-run"))
	require.Subset(t, known("--help"), []string{"triggers ls", "apply"})
}

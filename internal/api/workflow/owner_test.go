package workflow

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func (h tenant) planFor(board string, clone Clone) *Plan {
	h.t.Helper()
	plan, err := NewPlanFor(h.t.Context(), h.Client, "home", board, clone)
	require.NoError(h.t, err)
	return plan
}

func TestNoTwoFilesDeclareOneResource(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("b", 62)
	h := newTenant(t, "bots: [{name: docs-agent, kind: echo}]")
	owners := make(map[string]string)
	files := make(map[string]string)
	for _, name := range []string{"app", "site", "docs", "docs-2", "local", long + "1", long + "2"} {
		h.apply("boards:\n"+board(name, usual), false)
		plan := h.add(name)
		files[name] = plan.File
		resources, _ := plan.resourcesOf([]byte(plan.File))
		require.Len(t, resources, len(steps)+1)
		for resource := range resources {
			require.Empty(t, owners[resource], "%s of %s", resource, name)
			owners[resource] = name
		}
	}
	for name, file := range files {
		plan := h.planFor(name, Clone{File: file})
		require.Equal(t, file, plan.File)
		require.Empty(t, plan.Foreign())
	}

	// On a new server, the order of the repositories does not matter.
	h = newTenant(t, "boards:\n"+board("app", usual)+board("site", usual))
	for _, name := range []string{"site", "app"} {
		require.Equal(t, files[name], h.planFor(name, Clone{File: files[name]}).File)
		h.apply(files[name], false)
	}
}

func TestASharedBotBelongsToTheFirstBoard(t *testing.T) {
	t.Parallel()
	h := newTenant(t, "boards:\n"+board("app", usual)+board("site", usual))
	first := h.add("app").File
	copied := h.planFor("site", Clone{File: strings.ReplaceAll(first, "board: app", "board: site")})
	require.Subset(t, copied.Foreign(), []string{"bot agent (board app)", "trigger start (board app)"})

	released := strings.ReplaceAll(copied.File, "site-agent", "agent")
	h.apply(released, false)
	plan := h.planFor("site", Clone{File: released})
	require.Equal(t, "agent", plan.Bot)
	require.Empty(t, plan.Missing)
	require.NotContains(t, plan.File+plan.complete, "bots:")
	require.Equal(t, []string{"bot agent (board app)"}, plan.Foreign())
	require.Empty(t, h.planFor("app", Clone{File: first}).Foreign())
	require.Empty(t, h.planFor("site", Clone{File: released + "  - {name: start, on: {board: app}, bot: agent}\n"}).Foreign())
}

func TestARepositoryThatJoinsABoardDeclaresNothing(t *testing.T) {
	t.Parallel()
	h := newTenant(t, "boards:\n"+board("app", usual)+`connections:
  - {name: github, provider: github, board: app, repositories: [octo/web, octo/api], columns: {open: backlog, closed: done}, secret: {env: S}}
`)
	whole := h.planFor("app", Clone{Repository: "octo/api"}).File
	require.Equal(t, whole, h.add("app").File)
	require.Empty(t, h.planFor("app", Clone{Repository: "octo/api"}).File)
	require.Equal(t, whole, h.planFor("app", Clone{Repository: "octo/api", File: whole}).File)
	require.Equal(t, whole, h.planFor("app", Clone{Repository: "Octo/Web"}).File)
}

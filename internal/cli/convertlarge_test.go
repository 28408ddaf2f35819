package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/convert"
	"github.com/triggerd/triggerd/internal/testing/clitest"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

func TestConvert_ALargePolicyIsPlannedAndAppliedWhole(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const workflow = "on: pull_request\njobs: {a: {steps: [{uses: actions/labeler@v5, with: {sync-labels: true}}]}}"
	var labels strings.Builder
	for n := range 50 {
		fmt.Fprintf(&labels, "area%d: [{changed-files: [{any-glob-to-any-file: 'area%[1]d/**'}]}]\n", n)
	}
	for repositories, verdict := range map[int]string{31: "can be deleted", 70: "Triggers are left out"} {
		target := convert.Target{Board: "work", Closed: "done", Policy: "labels"}
		for n := range repositories {
			target.Repositories = append(target.Repositories, fmt.Sprintf("organization/repository-%04d", n))
		}
		result := convert.Files(target, []convert.File{{Path: "label.yml", Data: []byte(workflow)}}, func(path string) convert.File {
			return convert.File{Path: path, Data: []byte(labels.String())}
		})
		require.Contains(t, strings.Join(result.Report(), "\n"), verdict)
		text, err := result.YAML()
		require.NoError(t, err)
		s := newPullServer(t)
		file := clitest.WriteTriggers(t, text)
		s.ok(t, "plan", file)
		s.ok(t, "apply", file)
		if verdict == "can be deleted" {
			renamed := strings.ReplaceAll(text, "- name: ", "- name: x")
			require.Contains(t, s.ok(t, "apply", "--prune", clitest.WriteTriggers(t, renamed)), "deleted")
		} else {
			require.Equal(t, strings.Count(text, "- name: "), strings.Count(text, "disabled: true"), "the step stays, so no trigger may run")
		}
	}
}

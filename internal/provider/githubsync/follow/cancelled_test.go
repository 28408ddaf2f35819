package follow

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
)

func TestW23_ACancelledWorkflowExcusesNothing(t *testing.T) {
	withEachToken(t, func(t *testing.T, v *reviewing) {
		checks := func() (out []string) {
			for _, c := range v.feedback().Checks {
				if firstLine, _, _ := strings.Cut(c.Log, "\n"); !c.Waits {
					out = append(out, c.Name+" "+string(c.State)+": "+firstLine)
				}
			}
			return out
		}
		hung := githubtest.Job{Name: "test", Conclusion: "cancelled", Log: "RUN TestForever"}
		v.repo.SetRun(v.pull.RunWorkflow("ci.yml", githubtest.Job{Name: "lint", Conclusion: "success"}, hung), "completed", "cancelled")
		require.Empty(t, v.news())
		require.Equal(t, []string{"test cancelled: RUN TestForever"}, checks())

		v.pull.Push("mona")
		v.repo.SetRun(v.pull.RunWorkflow("ci.yml", githubtest.Job{Name: "lint", Conclusion: "failure", Log: "unused"}, hung), "completed", "cancelled")
		require.Equal(t, []string{checksFailed}, v.news())
		require.Equal(t, []string{"lint failed: unused", "test cancelled: "}, checks())

		v.pull.Push("mona")
		v.repo.SetRun(v.pull.RunWorkflow("ci.yml", hung), "completed", "failure")
		require.Equal(t, []string{checksFailed}, v.news(), "a cancelled job does not hide its workflow's failure")
	})
}

//go:build unix

package project

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCIIsOnlyShown(t *testing.T) {
	t.Parallel()
	p := Inspect(t.Context(), files{
		".gitea/workflows/a.yaml": `
on: [pull_request]
defaults: {run: {shell: bash}}
jobs:
  a: &a
    again: *a
    strategy: {matrix: {task: [lint, test]}}
    steps:
      - uses: team/lint@v1
        with: {script: other}
      - run: |
          echo start
          just \
            ${{ matrix.task }}
      - run: "\e[2Jfetch https://me:s3cret-word@a.example"
`,
		".github/workflows/release.yml": "on: {push: {tags: [v*]}}\njobs: {a: {steps: [{run: publish}]}}",
		".github/workflows/broken.yml":  "a: [",
		".gitlab-ci.yml":                "a: {script: [rake]}",
	}.write(t), false)
	require.Empty(t, p.Setup+p.Check)
	require.Equal(t, []string{"  .gitea/workflows/a.yaml", "    uses: team/lint", "    just {lint,test}"}, p.CI[2:5])
	require.Regexp(t, `^    fetch https://.*a\.example$`, p.CI[5])
	require.NotContains(t, p.CI[5], "s3cret")
	require.Equal(t, []string{"  .gitlab-ci.yml", "    rake", ""}, p.CI[6:])
	require.Contains(t, p.Notes[0], "broken.yml could not be read")
}

func TestCICommandsKeepTheirDirectory(t *testing.T) {
	t.Parallel()
	p := Inspect(t.Context(), files{
		".github/workflows/a.yml": `
jobs:
  a:
    steps:
      - run: |
          cd tests # all of them
          ./run.sh
          cd ../examples
          ./run.sh
      - run: git diff
  b:
    defaults: {run: {working-directory: web}}
    steps: [{run: lint}, {run: lint, working-directory: api}]
`,
		".gitlab-ci.yml": "a: {script: [(true; cd doc; make), cd lib && make, rake]}\nb: {script: [rake]}",
	}.write(t), false)
	require.Equal(t, []string{
		"  .github/workflows/a.yml", "    cd tests && ./run.sh", "    cd tests && cd ../examples && ./run.sh", "    git diff", "    cd web && lint", "    cd api && lint",
		"  .gitlab-ci.yml", "    (true; cd doc; make)", "    cd lib && make", "    cd lib && rake", "    rake", "",
	}, p.CI[2:])
}

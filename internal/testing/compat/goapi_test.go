package compat_test

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// release is the commit of a released version, which names its folder in testdata.
type release string

const (
	release010  release = "ced786f"
	release020  release = "d13e297"
	release030  release = "9640295"
	release040  release = "ca4acbf0"
	release050  release = "a9df64bb"
	release060  release = "86d41fb7"
	release070  release = "1b0bd069"
	release080  release = "9661c3f9"
	release090  release = "a062bd36"
	release0100 release = "c73e7325"
	release0110 release = "eeafbd33"
)

// supportedReleases must keep working without exceptions. The oldest is first.
var supportedReleases = []release{release020, release030, release040, release050, release060, release070, release080, release090, release0100, release0110}

// since reports whether a supported release is the given one, or a later one.
func (r release) since(first release) bool {
	return slices.Index(supportedReleases, r) >= slices.Index(supportedReleases, first)
}

// soakIfBetween makes each release but the oldest and the latest of a list a further variant.
func (r release) soakIfBetween(t *testing.T, releases []release) {
	t.Helper()
	tier.SoakUnless(t, r == releases[0] || r == releases[len(releases)-1])
}

// eachRelease runs a parallel subtest for each of supportedReleases.
func eachRelease(t *testing.T, test func(t *testing.T, r release)) {
	t.Helper()
	for _, r := range supportedReleases {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

// baseline returns the path of a file that was recorded from the release.
func (r release) baseline(name string) string { return filepath.Join("testdata", string(r), name) }

// goBreaks returns apidiff's report of the changes since a release.
func goBreaks(t *testing.T, r release) []string {
	t.Helper()
	tier.Slow(t)
	inputs.GoSources(t)
	reports, err := apidiffReports()
	require.NoError(t, err)
	require.Contains(t, reports, r)
	return strings.FieldsFunc(reports[r], func(r rune) bool { return r == '\n' })
}

// apidiffReports compares all releases with this version's API, in one process.
var apidiffReports = sync.OnceValues(func() (map[release]string, error) {
	releases := append([]release{release010}, supportedReleases...)
	args := []string{"run", "-modfile", "apidiff/go.mod", "apidiff/main.go", modulePrefix + "pkg/..."}
	for _, r := range releases {
		args = append(args, r.baseline("go-api.zip"))
	}
	out, err := stdoutOf("go", args...)
	if err != nil {
		return nil, err
	}
	reports := make(map[release]string)
	for _, r := range releases {
		if report, rest, found := strings.Cut(out, "\f"); found {
			reports[r] = report
			out = rest
		}
	}
	return reports, nil
})

// stdoutOf runs a program whose result several tests share, so no test's context may end it.
func stdoutOf(program string, args ...string) (string, error) {
	cmd := exec.CommandContext(context.Background(), program, args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("run %s: %w\n%s", cmd, err, &stderr)
	}
	return string(out), nil
}

func TestCompat_GoAPI(t *testing.T) {
	t.Parallel()
	eachRelease(t, func(t *testing.T, r release) {
		require.Empty(t, slices.DeleteFunc(goBreaks(t, r), onlyMoved), "Go programs written for the release would no longer compile")
	})
}

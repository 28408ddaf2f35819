package compat_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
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
	release010 release = "ced786f"
	release020 release = "d13e297"
	release030 release = "9640295"
	release040 release = "ca4acbf0"
	release050 release = "a9df64bb"
	release060 release = "86d41fb7"
)

// supportedReleases must keep working without exceptions. The oldest is first.
var supportedReleases = []release{release020, release030, release040, release050, release060}

// since reports whether a supported release is the given one, or a later one.
func (r release) since(first release) bool {
	return slices.Index(supportedReleases, r) >= slices.Index(supportedReleases, first)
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

// apidiffReports builds apidiff and loads this version's API once, and compares each release with that.
var apidiffReports = sync.OnceValues(func() (map[release]string, error) {
	dir, err := os.MkdirTemp("", "apidiff")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	apidiff := filepath.Join(dir, "apidiff")
	current := filepath.Join(dir, "go-api.zip")
	// `go tool` ignores the build flags in GOFLAGS, so it would compile the standard library again.
	if _, err := stdoutOf("go", "build", "-modfile", "apidiff/go.mod", "-o", apidiff, "golang.org/x/exp/cmd/apidiff"); err != nil {
		return nil, err
	}
	if _, err := stdoutOf(apidiff, "-m", "-w", current, "github.com/triggerd/triggerd/pkg"); err != nil {
		return nil, err
	}
	reports := make(map[release]string)
	for _, r := range append([]release{release010}, supportedReleases...) {
		if reports[r], err = stdoutOf(apidiff, "-m", "-incompatible", r.baseline("go-api.zip"), current); err != nil {
			return nil, err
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

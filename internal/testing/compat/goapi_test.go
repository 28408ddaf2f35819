package compat_test

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// release is the commit of a released version, which names its folder in testdata.
type release string

const (
	release010 release = "ced786f"
	release020 release = "d13e297"
	release030 release = "9640295"
	release040 release = "ca4acbf0"
)

// eachRelease runs a parallel subtest for each release that must keep working without exceptions.
func eachRelease(t *testing.T, test func(t *testing.T, r release)) {
	t.Helper()
	for _, r := range []release{release020, release030, release040} {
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
	cmd := exec.CommandContext(t.Context(), "go", "tool", "-modfile", "apidiff/go.mod", "apidiff",
		"-m", "-incompatible", r.baseline("go-api.zip"), "github.com/triggerd/triggerd/pkg")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	breaks, err := cmd.Output()
	require.NoError(t, err, stderr.String())
	return strings.FieldsFunc(string(breaks), func(r rune) bool { return r == '\n' })
}

func TestCompat_GoAPI(t *testing.T) {
	t.Parallel()
	eachRelease(t, func(t *testing.T, r release) {
		require.Empty(t, slices.DeleteFunc(goBreaks(t, r), onlyMoved), "Go programs written for the release would no longer compile")
	})
}

package compat_test

import (
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// release is the commit of a released version, which names its folder in testdata.
type release string

const (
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
	release0120 release = "990f7d38f"
)

// supportedReleases have recorded stores, which must open whole. The oldest is first.
var supportedReleases = []release{release020, release030, release040, release050, release060, release070, release080, release090, release0100, release0110, release0120}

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

func (r release) gunzip(t *testing.T, name string) []byte {
	t.Helper()
	file, err := os.Open(r.baseline(name))
	require.NoError(t, err)
	defer func() { _ = file.Close() }()
	reader, err := gzip.NewReader(file)
	require.NoError(t, err)
	data, err := io.ReadAll(reader)
	require.NoError(t, err)
	return data
}

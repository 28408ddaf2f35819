package npm

import (
	"encoding/json"
	"maps"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAMissingFileNamesTheMakeTarget(t *testing.T) {
	t.Parallel()
	_, err := Read("missing.json")
	require.ErrorContains(t, err, "make npm-packages")
	_, err = readExamples("missing")
	require.ErrorContains(t, err, "make npm-packages")
}

func TestPackagesArePinnedWithoutARegistry(t *testing.T) {
	t.Parallel()
	checkPinned(t, "package-lock.json")
	checkPinned(t, "../../../docs/examples/kanban/package-lock.json")
	checkPinned(t, "../../../clients/node/package-lock.json")
	checkPinned(t, "../postgresguide/testdata/package-lock.json")
	checkPinned(t, "../postgrestools/testdata/package-lock.json")
}

func checkPinned(t *testing.T, lockFile string) {
	t.Helper()
	content, err := os.ReadFile(lockFile)
	require.NoError(t, err)
	var lock struct {
		Packages map[string]struct {
			Integrity, Resolved           string
			Dependencies, DevDependencies map[string]string
		}
	}
	require.NoError(t, json.Unmarshal(content, &lock))
	direct := make(map[string]string)
	maps.Copy(direct, lock.Packages[""].Dependencies)
	maps.Copy(direct, lock.Packages[""].DevDependencies)
	require.NotEmpty(t, direct)
	if _, found := direct["triggerd-mongodb"]; found { // it is a link to a folder of the repository
		const folder = "../../../clients/node"
		require.Equal(t, folder, lock.Packages["node_modules/triggerd-mongodb"].Resolved)
		delete(direct, "triggerd-mongodb")
		delete(lock.Packages, "node_modules/triggerd-mongodb")
		delete(lock.Packages, folder)
	}
	for name, version := range direct {
		require.Regexp(t, `^\d+\.\d+\.\d+$`, version, name)
	}
	delete(lock.Packages, "")
	for name, p := range lock.Packages {
		require.Regexp(t, `^sha512-`, p.Integrity, name)
		require.Empty(t, p.Resolved, name)
	}
}

package storeports_test

import (
	"io/fs"
	"os"
	"path"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// present returns the names of a store's ports.
func present(store trigger.Store) (names []string) {
	for field, value := range reflect.ValueOf(storeports.Of(store)).Fields() {
		if !value.IsZero() {
			names = append(names, field.Name)
		}
	}
	return names
}

// The ports are found at run time, so a changed signature would turn one off without a compile error.
func TestEachPortBelongsToOneStore(t *testing.T) {
	t.Parallel()
	require.Equal(t, []string{"Launches"}, present(boardmem.New()))
	mongo := present(new(boardmongo.Store))
	require.NotContains(t, mongo, "Launches")
	require.Len(t, mongo, reflect.TypeFor[storeports.Ports]().NumField()-1)
}

func TestAWrapperKeepsTheGuardsAndHasNoShortcuts(t *testing.T) {
	t.Parallel()
	type wrapper struct{ trigger.Store }
	guards := []string{"Format", "Majority", "Shards", "Outbox", "OutboxCounter", "CardOutbox", "PendingChanges", "OutboxBacklog", "Commands", "Timed"}
	wrapped := wrapper{wrapper{new(boardmongo.Store)}}
	require.Equal(t, guards, present(wrapped))
	require.NotNil(t, storeports.Timed(wrapped))
	require.Empty(t, present(wrapper{boardmem.New()}))
}

func TestOnlyThisPackageTestsAStoreForAnInterface(t *testing.T) {
	t.Parallel()
	ports := []string{`chain\.Provider`, `trigger\.(Store|Tables|\w+Index)`}
	for field := range reflect.TypeFor[storeports.Ports]().Fields() {
		ports = append(ports, regexp.QuoteMeta(field.Type.String()))
	}
	assertion := regexp.MustCompile(`\.\((` + strings.Join(ports, "|") + `)\)`)
	module := os.DirFS("../../..")
	for _, root := range []string{"internal", "pkg"} {
		require.NoError(t, fs.WalkDir(module, root, func(name string, _ fs.DirEntry, err error) error {
			switch name {
			case "internal/store/storeports", "internal/testing", "internal/tools":
				return fs.SkipDir
			}
			if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(module, name)
			if found := assertion.Find(source); found != nil {
				t.Errorf("%s has %s: use storeports.Of", name, found)
			}
			return err
		}))
	}
}

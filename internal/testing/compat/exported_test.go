package compat_test

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

const (
	modulePrefix = "github.com/triggerd/triggerd/"
	exportedList = "testdata/exported-names.txt"
)

// A released name can never be removed, so nothing may be exported by accident.
func TestCompat_ExportedNames(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	inputs.GoSources(t)
	text, err := os.ReadFile(exportedList)
	require.NoError(t, err)
	unlisted := exportedNames(t)
	var stale []string
	for name := range strings.FieldsSeq(string(text)) {
		if !unlisted[name] {
			stale = append(stale, name)
		}
		delete(unlisted, name)
	}
	assert.Empty(t, strings.Join(slices.Sorted(maps.Keys(unlisted)), "\n"), "move these names to internal/, or add them to %s", exportedList)
	assert.Empty(t, strings.Join(stale, "\n"), "these lines of %s are repeated, or name nothing that is exported", exportedList)
}

// nameSet has names such as pkg/tracker, pkg/tracker.Card and pkg/tracker.Card.Title.
type nameSet map[string]bool

// exportedNames returns the packages under pkg/ that another module can import, and all that they export.
func exportedNames(t *testing.T) nameSet {
	t.Helper()
	listed, err := stdoutOf("go", "list", "-export", "-f", "{{if .GoFiles}}{{.ImportPath}} {{.Export}}{{end}}", modulePrefix+"pkg/...")
	require.NoError(t, err)
	compiled := make(map[string]string)
	for line := range strings.Lines(listed) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !strings.Contains(path+"/", "/internal/") {
			compiled[path] = file
		}
	}
	packages := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) })
	names := nameSet{}
	for path := range compiled {
		pkg, err := packages.Import(path)
		require.NoError(t, err)
		dir := strings.TrimPrefix(path, modulePrefix)
		names[dir] = true
		for _, name := range pkg.Scope().Names() {
			names.add(dir, pkg.Scope().Lookup(name))
		}
	}
	return names
}

// add adds an object with its members. It skips what is promoted from other modules, which changes with their versions.
func (s nameSet) add(parent string, object types.Object) {
	if !object.Exported() || object.Pkg() == nil || !strings.HasPrefix(object.Pkg().Path(), modulePrefix) {
		return
	}
	name := parent + "." + object.Name()
	s[name] = true
	if _, isType := object.(*types.TypeName); !isType {
		s.addFields(name, object.Type())
		return
	}
	s.addFields(name, object.Type().Underlying())
	for _, receiver := range []types.Type{object.Type(), types.NewPointer(object.Type())} {
		for method := range types.NewMethodSet(receiver).Methods() {
			s.add(name, method.Obj())
		}
	}
}

// addFields adds the fields of an unnamed struct type, including the promoted ones.
func (s nameSet) addFields(parent string, typ types.Type) {
	switch typ := typ.(type) {
	case interface{ Elem() types.Type }: // such as a pointer, a slice or a map
		s.addFields(parent, typ.Elem())
	case *types.Struct:
		for field := range typ.Fields() {
			s.add(parent, field)
			if field.Embedded() {
				s.addFields(parent, withoutPointer(field.Type()).Underlying())
			}
		}
	}
}

func withoutPointer(typ types.Type) types.Type {
	if pointer, ok := typ.(*types.Pointer); ok {
		return pointer.Elem()
	}
	return typ
}

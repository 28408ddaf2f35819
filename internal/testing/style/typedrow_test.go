package style_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

const (
	module     = "github.com/triggerd/triggerd/"
	triggerPkg = module + "pkg/trigger"
)

// mayNameFields matches the packages that may name a row's fields: pkg/trigger, the stores, and what is not product code.
var mayNameFields = regexp.MustCompile(`^(pkg/trigger|internal/testing/storetest|pkg/boardmem|pkg/boardmongo|internal/(testing|tools)/.*)$`)

// goPackage is a package as `go list` prints it.
type goPackage struct {
	ImportPath, Dir, Export string
	GoFiles, Deps           []string
}

// listPackages returns packages and their dependencies, by import path.
func listPackages(t *testing.T, patterns ...string) map[string]goPackage {
	t.Helper()
	inputs.GoSources(t)
	cmd := exec.Command("go", append([]string{"list", "-deps", "-export", "-json=ImportPath,Dir,Export,GoFiles,Deps"}, patterns...)...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	require.NoError(t, err)
	packages := make(map[string]goPackage)
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var p goPackage
		require.NoError(t, dec.Decode(&p))
		packages[p.ImportPath] = p
	}
	return packages
}

// untypedUses returns a line for each use of a row's fields by name, in the packages that checked accepts.
func untypedUses(t *testing.T, packages map[string]goPackage, checked func(path string) bool) (found []string) {
	t.Helper()
	fset := token.NewFileSet()
	imports := importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(packages[path].Export) })
	trigger, err := imports.Import(triggerPkg)
	require.NoError(t, err)
	step := trigger.Scope().Lookup("Step").Type()
	field := func(of types.Type, name string) types.Object {
		object, _, _ := types.LookupFieldOrMethod(of, true, trigger, name)
		return object
	}
	advice := map[types.Object]string{
		field(trigger.Scope().Lookup("EffectQuery").Type(), "Fields"): "select a trigger.View instead of Fields",
		field(step, "Set"):                 "use a typed constructor instead of Set",
		trigger.Scope().Lookup("SetField"): "use a typed constructor instead of SetField",
	}
	report := func(pos token.Pos, text string) {
		at := fset.Position(pos)
		found = append(found, fmt.Sprintf("%s:%d: %s", at.Filename, at.Line, text))
	}
	for _, p := range packages {
		path, ours := strings.CutPrefix(p.ImportPath, module)
		if !ours || !checked(path) || !slices.Contains(p.Deps, triggerPkg) {
			continue
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			src, err := os.ReadFile(filepath.Join(p.Dir, name))
			require.NoError(t, err)
			file, err := parser.ParseFile(fset, path+"/"+name, src, parser.SkipObjectResolution)
			require.NoError(t, err)
			files = append(files, file)
		}
		info := types.Info{Uses: make(map[*ast.Ident]types.Object), Types: make(map[ast.Expr]types.TypeAndValue)}
		_, err := (&types.Config{Importer: imports}).Check(p.ImportPath, fset, files, &info)
		require.NoError(t, err)
		for name, object := range info.Uses {
			if text := advice[object]; text != "" {
				report(name.Pos(), text)
			}
		}
		for expr, value := range info.Types {
			if literal, ok := expr.(*ast.CompositeLit); ok && len(literal.Elts) > 0 && types.Identical(value.Type, step) {
				report(literal.Pos(), "use a typed constructor instead of a Step literal")
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func TestTypedRow(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	packages := listPackages(t, module+"cmd/...", module+"pkg/...")
	require.Contains(t, packages, triggerPkg+"/engine")
	found := untypedUses(t, packages, func(path string) bool { return !mayNameFields.MatchString(path) })
	require.Empty(t, strings.Join(found, "\n"))
}

func TestTypedRow_FindsEachUse(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const path = "internal/testing/style/testdata/rowstrings"
	require.ElementsMatch(t, []string{
		path + "/rowstrings.go:7: select a trigger.View instead of Fields",
		path + "/rowstrings.go:8: select a trigger.View instead of Fields",
		path + "/rowstrings.go:10: use a typed constructor instead of Set",
		path + "/rowstrings.go:11: use a typed constructor instead of SetField",
		path + "/rowstrings.go:12: use a typed constructor instead of a Step literal",
	}, untypedUses(t, listPackages(t, module+path), func(p string) bool { return p == path }))
}

package style_test

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

const deliverPkg = module + "internal/runner/deliver"

// bypasses is added to package deliver. Each line of its function changes the state without a transition.
const bypasses = `package deliver
func (r *Round) bypass() {
	r.result = nil
	r.record.Change.Title = ""
	r.result.Allowed[failedCheck] = ""
	saved := r.result; saved.Repairs++
	*r.result = result{}
	r.tree.State.Shared = ""
	_ = &r.record.Titles
	clear(r.result.Allowed)
	_ = r.tree.SaveState()
	_ = r.save(recordPart)
}`

func TestOnlyTransitionsChangeARoundsState(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	packages := listPackages(t, deliverPkg)
	fset := token.NewFileSet()
	planted, err := parser.ParseFile(fset, "bypasses.go", bypasses, parser.SkipObjectResolution)
	require.NoError(t, err)
	files := []*ast.File{planted}
	for _, name := range packages[deliverPkg].GoFiles {
		file, err := parser.ParseFile(fset, filepath.Join(packages[deliverPkg].Dir, name), nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		files = append(files, file)
	}
	imports := importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(packages[path].Export) })
	info := types.Info{Uses: make(map[*ast.Ident]types.Object)}
	deliver, err := (&types.Config{Importer: imports}).Check(deliverPkg, fset, files, &info)
	require.NoError(t, err)
	worktree, err := imports.Import(module + "internal/runner/worktree")
	require.NoError(t, err)

	guarded := make(map[types.Object]bool)
	own := deliver.Scope().Lookup
	for _, owner := range []types.Object{own("state"), own("record"), own("result"), worktree.Scope().Lookup("State")} {
		for field := range owner.Type().Underlying().(*types.Struct).Fields() {
			guarded[field] = true
		}
	}
	for name, owner := range map[string]types.Object{"save": own("state"), "savePart": own("state"), "SaveState": worktree.Scope().Lookup("Worktree")} {
		method, _, _ := types.LookupFieldOrMethod(owner.Type(), true, deliver, name)
		require.NotNil(t, method, name)
		guarded[method] = true
	}
	changes := func(file *ast.File) (places []string) {
		for node := range ast.Preorder(file) {
			if slices.ContainsFunc(targets(node), func(name *ast.Ident) bool { return guarded[info.Uses[name]] }) {
				places = append(places, fmt.Sprint(fset.Position(node.Pos())))
			}
		}
		return places
	}
	require.Len(t, changes(planted), 10)
	for _, file := range files[1:] {
		if filepath.Base(fset.File(file.Pos()).Name()) != "state.go" {
			require.Empty(t, changes(file), "add a transition to state.go instead")
		}
	}
}

// targets returns the fields through which a node may write, or the method that it calls.
func targets(node ast.Node) (names []*ast.Ident) {
	switch n := node.(type) {
	case *ast.AssignStmt:
		for _, left := range n.Lhs {
			names = append(names, selected(left)...)
		}
	case *ast.IncDecStmt:
		return selected(n.X)
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			return selected(n.X)
		}
	case *ast.CallExpr:
		if method, ok := n.Fun.(*ast.SelectorExpr); ok {
			return []*ast.Ident{method.Sel}
		}
		if slices.Contains([]string{"delete", "clear", "copy"}, types.ExprString(n.Fun)) {
			return selected(n.Args[0])
		}
	}
	return names
}

// selected returns the fields in an expression such as a.b[i].c.
func selected(expr ast.Expr) []*ast.Ident {
	switch e := ast.Unparen(expr).(type) {
	case *ast.SelectorExpr:
		return append(selected(e.X), e.Sel)
	case *ast.IndexExpr:
		return selected(e.X)
	case *ast.StarExpr:
		return selected(e.X)
	}
	return nil
}

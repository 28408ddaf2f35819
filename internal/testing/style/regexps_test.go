package style_test

import (
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// compilesAtStart returns the name of the call if a file's package variables compile a regular expression.
func compilesAtStart(_ string, n ast.Node) string {
	file, ok := n.(*ast.File)
	if !ok {
		return ""
	}
	for _, declaration := range file.Decls {
		if variables, ok := declaration.(*ast.GenDecl); ok && variables.Tok == token.VAR {
			for node := range ast.Preorder(variables) {
				if call, ok := node.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "regexp.MustCompile" {
					return "regexp.MustCompile"
				}
			}
		}
	}
	return ""
}

func TestNoRegularExpressionIsCompiledAtStart(t *testing.T) {
	t.Parallel()
	require.Empty(t, findInProduct(t, os.DirFS("../../.."), compilesAtStart), "use lazyregexp.MustCompile")
	require.Equal(t, []string{"pkg/a/a.go: regexp.MustCompile"}, findInProduct(t, fstest.MapFS{
		"pkg/a/a.go": {Data: []byte(`package a; var all = []T{{regexp.MustCompile("a")}}`)},
		"pkg/a/b.go": {Data: []byte(`package a; var b = lazyregexp.MustCompile("b"); func f(s string) { regexp.MustCompile(s) }`)},
	}, compilesAtStart))
}

package style_test

import (
	"go/ast"
	"go/types"
	"os"
	"regexp"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

var (
	// outsideReplica has the code that no replica runs in the background. schema_apply.go runs before its start.
	outsideReplica = regexp.MustCompile(`^(internal/(runner|cli)/|pkg/botkit/|pkg/boardmongo/schema_apply\.go)`)
	serveCommand   = regexp.MustCompile(`^internal/cli/serve/`)
	// The web UI imports the package task as background.
	confinesPanics = regexp.MustCompile(`^((task|background)\.(Run|Guard|Restart)|w\.safely)$`)
	// onlySignals matches the callbacks that cancel a context or wake a goroutine.
	onlySignals = regexp.MustCompile(`^(cancel|\w+\.Wake)$`)
)

// startsBareGoroutine returns what starts a goroutine of a replica whose code has no wrapper for panics.
func startsBareGoroutine(file string, n ast.Node) string {
	if outsideReplica.MatchString(file) && !serveCommand.MatchString(file) {
		return ""
	}
	starter, code := goroutineOf(n)
	if code == nil || onlySignals.MatchString(types.ExprString(code)) {
		return ""
	}
	for node := range ast.Preorder(code) {
		if call, ok := node.(*ast.CallExpr); ok && confinesPanics.MatchString(types.ExprString(call.Fun)) {
			return ""
		}
	}
	return starter
}

// goroutineOf returns the code that a node runs in a new goroutine, or nil.
func goroutineOf(n ast.Node) (starter string, code ast.Expr) {
	switch n := n.(type) {
	case *ast.GoStmt:
		return "go", n.Call
	case *ast.CallExpr:
		method, ok := n.Fun.(*ast.SelectorExpr)
		if !ok {
			return "", nil
		}
		ofGroup := method.Sel.Name == "Go" && len(n.Args) == 1 // fair.Round.Go has more, and recovers by itself
		if ofGroup || method.Sel.Name == "AfterFunc" {
			return types.ExprString(method), n.Args[len(n.Args)-1]
		}
	}
	return "", nil
}

func TestNoGoroutineOfAReplicaIsBare(t *testing.T) {
	t.Parallel()
	require.Empty(t, findInProduct(t, os.DirFS("../../.."), startsBareGoroutine), "a panic would end the replica: use task.Guard")
	require.Equal(t, []string{"pkg/a/a.go: go", "pkg/a/a.go: wg.Go", "pkg/a/a.go: time.AfterFunc"}, findInProduct(t, fstest.MapFS{
		"pkg/a/a.go":      {Data: []byte(`package a; func f() { go g(); wg.Go(func() { g() }); time.AfterFunc(d, g) }`)},
		"pkg/a/b.go":      {Data: []byte(`package a; func f() { go task.Guard(nil, g)(); wg.Go(func() { task.Run(nil, g) }); time.AfterFunc(d, cancel) }`)},
		"pkg/botkit/c.go": {Data: []byte(`package botkit; func f() { go g() }`)},
	}, startsBareGoroutine))
}

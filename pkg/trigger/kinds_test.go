package trigger

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// declaredKinds returns the constants of a type in the Go files that match a pattern.
func declaredKinds(t *testing.T, pattern, typeName string) (kinds []tracker.Kind) {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	require.NoError(t, err)
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		require.NoError(t, err)
		for node := range ast.Preorder(file) {
			spec, ok := node.(*ast.ValueSpec)
			if ok && spec.Type != nil && len(spec.Values) == 1 && types.ExprString(spec.Type) == typeName {
				kinds = append(kinds, tracker.Kind(strings.Trim(types.ExprString(spec.Values[0]), `"`)))
			}
		}
	}
	return kinds
}

func TestEveryEventKindIsInTheTableOnce(t *testing.T) {
	t.Parallel()
	declared := slices.Concat(declaredKinds(t, "../tracker/*.go", "Kind"), declaredKinds(t, "*.go", "tracker.Kind"))
	require.ElementsMatch(t, declared, KindsWhere(func(KindInfo) bool { return true }))
	for _, k := range declared {
		info := InfoOf(k)
		require.True(t, info.Source == SourceBoard || info.OptIn, "%s changes no card, so only triggers that name it may fire", k)
	}
}

//go:build soak

package linear

import (
	goast "go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/vektah/gqlparser/v2"
	"github.com/vektah/gqlparser/v2/ast"

	"github.com/triggerd/triggerd/internal/testing/npm"
)

// TestSoakSchema checks every constant in queries.go against Linear's schema.
func TestSoakSchema(t *testing.T) {
	declarations, err := npm.Read("linear.d.ts")
	require.NoError(t, err)
	schema, err := gqlparser.LoadSchema(&ast.Source{Name: "schema.graphql", Input: schemaOfSDK(string(declarations))})
	require.NoError(t, err)
	for _, wrong := range []string{
		`{ viewer { noSuchField } }`,
		`{ issue { id } }`,
		`{ issues(orderBy: noSuchOrder) { nodes { id } } }`,
		`{ issues(filter: {team: {key: {noSuchTest: ""}}}) { nodes { id } } }`,
		`query($id: String!) { issues(filter: {id: {eq: $id}}) { nodes { id } } }`,
	} {
		_, faults := gqlparser.LoadQueryWithRules(schema, wrong, nil)
		require.NotEmpty(t, faults, wrong)
	}
	require.NotNil(t, schema.Types["AgentSession"].Fields.ForName("externalLink").Directives.ForName("deprecated"))

	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "queries.go", nil, 0)
	require.NoError(t, err)
	pkg, err := new(types.Config).Check("linear", files, []*goast.File{file}, nil)
	require.NoError(t, err)
	var checked int
	for _, name := range pkg.Scope().Names() {
		document := constant.StringVal(pkg.Scope().Lookup(name).(*types.Const).Val())
		if strings.HasPrefix(document, "\nfragment") {
			continue
		}
		checked++
		doc, faults := gqlparser.LoadQueryWithRules(schema, document, nil)
		if assert.Empty(t, faults, name) {
			checkPublic(t, doc.Operations[0].SelectionSet)
		}
	}
	require.NotZero(t, checked)
	t.Logf("%d documents", checked)
}

// checkPublic fails for a field that is deprecated or internal.
func checkPublic(t *testing.T, set ast.SelectionSet) {
	t.Helper()
	for _, selection := range set {
		switch s := selection.(type) {
		case *ast.Field:
			assert.Nil(t, s.Definition.Directives.ForName("deprecated"), s.Name)
			assert.NotContains(t, strings.ToLower(s.Definition.Description), "[internal]", s.Name)
			checkPublic(t, s.SelectionSet)
		case *ast.FragmentSpread:
			checkPublic(t, s.Definition.SelectionSet)
		}
	}
}

package style_test

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// findInProduct returns "file: text" for each node of the product's code for which a rule returns a text.
func findInProduct(t *testing.T, files fs.FS, rule func(file string, n ast.Node) string) (found []string) {
	t.Helper()
	product := regexp.MustCompile(`^(\.$|cmd|pkg|internal)`)
	require.NoError(t, fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && !product.MatchString(name), name == "internal/testing", name == "internal/tools", d.Name() == "testdata":
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go"), strings.HasSuffix(name, "_test.go"):
			return nil
		}
		src, err := fs.ReadFile(files, name)
		require.NoError(t, err)
		file, err := parser.ParseFile(token.NewFileSet(), name, src, parser.SkipObjectResolution)
		require.NoError(t, err)
		for n := range ast.Preorder(file) {
			if text := rule(name, n); text != "" {
				found = append(found, name+": "+text)
			}
		}
		return nil
	}))
	return found
}

var (
	runnerOrInit = regexp.MustCompile(`^(internal/(runner|api/workflow)/|internal/cli/bots/(init|botrun|runner))`)
	forgeName    = regexp.MustCompile(`(?i)github|gitea\b|gitea(?-i:[A-Z_])|forgejo|gitlab|\bGH_`)
	modulePath   = regexp.MustCompile(`^"github\.com/[\w-]+/`)

	regexpSyntax = regexp.MustCompile(`\\[dwS.]|\[\^|\(\?|\[0-9\]|\.[*+]`)
	forgePath    = regexp.MustCompile(`/(\((\?:)?)?(\w+\??\|)*(issues|pulls?|merge_requests|attachments|actions/runs)\b|attachments/|\\\.git\)\?|github\\\.com`)
	takesApart   = regexp.MustCompile(`^(Cut|Contains|Has(Pre|Suf)fix|Trim(Pre|Suf)fix|(Last)?Index|Split|Sscanf|(Must)?Compile)`)
)

func namesAForge(file string, n ast.Node) string {
	const protectedFiles = "internal/runner/agent/paths.go" // the files of all CI systems, whatever the forge is
	if !runnerOrInit.MatchString(file) || file == protectedFiles {
		return ""
	}
	switch n := n.(type) {
	case *ast.Ident:
		return forgeName.FindString(n.Name)
	case *ast.BasicLit:
		return forgeName.FindString(modulePath.ReplaceAllString(n.Value, ""))
	}
	return ""
}

func parsesAnAddress(file string, n ast.Node) string {
	if strings.HasPrefix(file, "internal/text/address/") {
		return ""
	}
	switch n := n.(type) {
	case *ast.BasicLit:
		if regexpSyntax.MatchString(n.Value) {
			return forgePath.FindString(n.Value)
		}
	case *ast.CallExpr:
		if called, ok := n.Fun.(*ast.SelectorExpr); ok && takesApart.MatchString(called.Sel.Name) {
			return forgePathIn(n)
		}
	}
	return ""
}

func forgePathIn(call *ast.CallExpr) (found string) {
	for n := range ast.Preorder(call) {
		if text, ok := n.(*ast.BasicLit); ok && !strings.HasPrefix(text.Value, `"refs/`) {
			found = cmp.Or(found, forgePath.FindString(text.Value))
		}
	}
	return found
}

func TestTheRunnerAndInitNameNoForge(t *testing.T) {
	t.Parallel()
	require.Empty(t, findInProduct(t, os.DirFS("../../.."), namesAForge), "ask provider.Info or provider.Publisher")
	require.Equal(t, []string{"internal/cli/bots/init.go: GitHub", "internal/runner/a.go: gitea", "internal/runner/a.go: github"}, findInProduct(t, fstest.MapFS{
		"internal/cli/bots/init.go": {Data: []byte(`package a; var v = f.IsGitHub() // Forgejo`)},
		"internal/runner/a.go":      {Data: []byte(`package a; import "github.com/a/b/gitea"; const c = "github.com"`)},
	}, namesAForge))
}

func TestOnlyOnePackageParsesAddresses(t *testing.T) {
	t.Parallel()
	require.Empty(t, findInProduct(t, os.DirFS("../../.."), parsesAnAddress), "use internal/text/address")
	require.Equal(t, []string{"pkg/a.go: /(?:issues|pulls", "pkg/b.go: /pull"}, findInProduct(t, fstest.MapFS{
		"pkg/a.go": {Data: []byte("package a; const c = `/(?:issues|pulls?)/\\d+`")},
		"pkg/b.go": {Data: []byte(`package a; var v, w = strings.Contains(s, "/pull/"+n), fmt.Sprintf("%s/issues/%d", s, n)`)},
	}, parsesAnAddress))
}

package wording

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// foreignText lists the files that may match on prose, because it is not triggerd's.
var foreignText = []string{
	"internal/base/rest/rest.go",                      // the forges' words for a rate limit
	"internal/cli/kongerror.go",                       // kong
	"internal/text/instant/instant.go",                // typed times
	"internal/provider/githubapi/client.go",           // GitHub
	"internal/provider/githubapi/details.go",          // a query in GraphQL
	"internal/provider/githubapi/graphql.go",          // GitHub
	"internal/provider/githubsync/writeback/posts.go", // GitHub
	"internal/provider/gitea/checks.go",               // the header Content-Range
	"internal/provider/linear/client.go",              // the types of Linear's errors
	"internal/provider/report.go",                     // the marker in comments on trackers, which is a format
	"internal/runner/deliver/pull.go",                 // the footer of a description, which is a format
	"internal/runner/deliver/push.go",                 // git push
	"internal/runner/deliver/rejections.go",           // the remotes of git push
	"internal/runner/git/lfs.go",                      // the pointers of Git LFS
	"internal/runner/git/ssh.go",                      // ssh -G
	"internal/runner/project/java.go",                 // mvn --version
	"internal/runner/project/manifest.go",             // the placeholder of npm init
	"internal/text/nesting/yaml.go",                   // the YAML parser at its own limit
	"internal/runner/project/node.go",                 // yarn.lock
	"internal/runner/worktree/history.go",             // the trailers of commits
	"internal/provider/checktext/checktext.go",        // the statuses of other services
	"internal/text/yamlinput/yamlinput.go",            // the YAML parser
	"pkg/trigger/match/when.go",                       // the CEL compiler
	"pkg/launch/failure.go",                           // crypto/tls
	"internal/manage/config/messages.go",              // huma
	"pkg/tracker/typed.go",                            // what mail programs add to a reply
}

var (
	prose    = regexp.MustCompile(`[a-z]{2} |^ [a-z]{2}`)
	searches = regexp.MustCompile(`^(Contains|HasPrefix|HasSuffix|Cut|CutPrefix|CutSuffix|TrimPrefix|TrimSuffix|Index|LastIndex|Replace|ReplaceAll|Split|EqualFold|MustCompile)$`)
	messages = []string{"Message", "Sentence", "Detail", "Short", "Why", "Want", "Found", "Wanted", "Error"}
)

// matchesText returns where the code searches for prose, compares with it, or searches a message.
func matchesText(file *ast.File) (found []token.Pos) {
	isProse := func(e ast.Expr) bool {
		lit, ok := e.(*ast.BasicLit)
		if !ok || lit.Kind != token.STRING {
			return false
		}
		text, err := strconv.Unquote(lit.Value)
		return err == nil && prose.MatchString(text) && !strings.ContainsAny(text, "'#=")
	}
	isMessage := func(e ast.Expr) bool {
		if call, ok := e.(*ast.CallExpr); ok {
			e = call.Fun
		}
		field, ok := e.(*ast.SelectorExpr)
		return ok && slices.Contains(messages, field.Sel.Name)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		matches := false
		switch n := n.(type) {
		case *ast.BinaryExpr:
			matches = (n.Op == token.EQL || n.Op == token.NEQ) && (isProse(n.X) || isProse(n.Y))
		case *ast.CaseClause:
			matches = slices.ContainsFunc(n.List, isProse)
		case *ast.CallExpr:
			if f, ok := n.Fun.(*ast.SelectorExpr); ok && searches.MatchString(f.Sel.Name) && len(n.Args) > 0 {
				matches = isProse(n.Args[min(1, len(n.Args)-1)]) || isMessage(n.Args[0])
			}
		}
		if matches {
			found = append(found, n.Pos())
		}
		return true
	})
	return found
}

// Messages may be reworded freely: no product code matches on their text. The one exception is
// engine.FailedEvaluation, for rows that were stored without a code.
func TestNoCodeMatchesOnMessages(t *testing.T) {
	t.Parallel()
	files := token.NewFileSet()
	var found []string
	for _, root := range []string{"cmd", "pkg", "internal"} {
		require.NoError(t, filepath.WalkDir("../../../"+root, func(path string, d fs.DirEntry, err error) error {
			name := strings.TrimPrefix(filepath.ToSlash(path), "../../../")
			switch {
			case err != nil:
				return err
			case slices.Contains([]string{"internal/testing", "internal/tools", "internal/testing/storetest"}, name):
				return fs.SkipDir
			case !strings.HasSuffix(name, ".go"), strings.HasSuffix(name, "_test.go"), slices.Contains(foreignText, name):
				return nil
			}
			file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			for _, pos := range matchesText(file) {
				found = append(found, name+":"+strconv.Itoa(files.Position(pos).Line))
			}
			return nil
		}))
	}
	require.Len(t, found, 1, "give the message a code, and branch on that")
	require.Contains(t, found[0], "pkg/trigger/engine/poison.go:")
}

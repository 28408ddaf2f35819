package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
)

func TestMixedLines(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "a.go")
	// Only line 2 is new.
	for expression, rejected := range map[string]bool{
		"\na && b || c":                          true,
		"\na || b && c":                          true,
		"\nf(!(a || b || c && d))":               true,
		"\n(a || b) && c || d":                   true,
		"\na ||\nb && c":                         true,
		"a ||\nb && c":                           true,
		"a || b &&\nc":                           true,
		"a &&\nb &&\nc &&\nd || e":               true,
		"\n(a && b) || c":                        false,
		"\na && (b || c)":                        false,
		"\na && b && c":                          false,
		"\na || f(b && c)":                       false,
		"\n`a && b || c` // a && b || c":         false,
		"a && b || c\nvar _ = d":                 false,
		"a || b && func() bool {\nreturn c\n}()": false,
	} {
		require.NoError(t, os.WriteFile(path, []byte("package a; var _ = "+expression), 0o600))
		lines, err := mixedLines(path, lineSet{2: true})
		require.NoError(t, err)
		assert.Equal(t, rejected, len(lines) > 0, expression)
	}
}

// mix defines a shell function that appends a mixed condition to files. A new file has it in line 2.
const mix = `mix() { for f; do [ -e "$f" ] || echo 'package a' >"$f"; echo "var _ = a && b || is(\"$f\")" >>"$f"; done; }
`

func TestCheck_OnlyNewLines(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	forgetest.Shell(t, dir, mix+`git init -q; echo ignored.go >.gitignore
		mix old.go committed.go staged.go edited.go shifted.go renamed.go moved.go grown.go grown.go grown.go deleted.go
		git add .; git commit -qm base; git tag base
		git config color.ui always; git config diff.renames false; git config diff.mnemonicPrefix true
		git mv renamed.go renamed2.go; git commit -qm rename
		mv moved.go moved2.go; rm deleted.go; mix ignored.go
		{ printf '/*\n++ old.go\n*/\n'; cat shifted.go; printf '// end\n'; } >tmp; mv tmp shifted.go`)
	var out strings.Builder
	require.NoError(t, check(t.Context(), dir, "base", &out), &out)

	status := forgetest.Shell(t, dir, mix+`mix committed.go; git commit -qm more committed.go
		mix staged.go; git add staged.go
		mkdir sub; mv grown.go sub/; mix edited.go sub/grown.go sub/untracked_test.go 'with space.go' ß.go
		git status --porcelain`)
	require.ErrorContains(t, check(t.Context(), dir, "base", &out), "add parentheses")
	require.Equal(t,
		[]string{"committed.go:3", "edited.go:3", "staged.go:3", "sub/grown.go:5", "sub/untracked_test.go:2", "with space.go:2", "ß.go:2"},
		regexp.MustCompile(`(?m)^.+:\d+`).FindAllString(out.String(), -1))
	require.Equal(t, status, forgetest.Shell(t, dir, "git status --porcelain"), "the user's index is unchanged")
}

func TestCheck_ShallowCloneFails(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	base := forgetest.Shell(t, dir, mix+`git init -q full; cd full; mix a.go; git add .; git commit -qm base; git rev-parse HEAD
		git commit -qm next --allow-empty; git clone -q --no-local --depth 1 . ../shallow`)
	shallow := filepath.Join(dir, "shallow")
	require.ErrorContains(t, check(t.Context(), shallow, base, t.Output()), "git fetch --unshallow")
	forgetest.Shell(t, shallow, "git fetch -q --unshallow")
	require.NoError(t, check(t.Context(), shallow, base, t.Output()))
}

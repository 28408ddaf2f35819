package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// inModule makes a new module with the given files the working directory.
func inModule(t *testing.T, files map[string]string) {
	t.Helper()
	tier.Slow(t)
	t.Chdir(t.TempDir())
	disablesCache := func(flag string) bool { return strings.HasPrefix(flag, "-count=") || strings.HasPrefix(flag, "-exec=") }
	t.Setenv("GOFLAGS", strings.Join(slices.DeleteFunc(strings.Fields(os.Getenv("GOFLAGS")), disablesCache), " "))
	files["go.mod"] = "module " + module + "\n\ngo 1.27.0\n"
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
}

const failingTests = `package a

import "testing"

func TestOne(t *testing.T)   { t.Run("sub", func(t *testing.T) { t.Fatal("wrong") }) }
func TestTwo(t *testing.T)   {}
func TestThree(t *testing.T) { t.Fail() }
`

const passingTest = "package p\n\nimport \"testing\"\n\nfunc TestPasses(t *testing.T) {}\n"

func TestRunSteps_ContinuesAfterAFailureAndSaysHowToRepeatIt(t *testing.T) {
	inModule(t, map[string]string{"a/a_test.go": failingTests, "b/b_test.go": "package b\n\nvar x int = \"\"\n", "p/p_test.go": passingTest})
	o := options{cache: "off"}
	var out bytes.Buffer
	results := runSteps(t.Context(), o, []step{
		{name: "first", packages: []string{"./..."}},
		{name: "lost", dir: "nowhere", packages: []string{"."}},
		{name: "typo", packages: []string{"./p"}, run: runPattern("TestPass")},
		{name: "last", packages: []string{"./p"}},
	}, &out)

	require.False(t, allPassed(results))
	require.Contains(t, out.String(), "== step 4 of 4, last")
	require.Contains(t, out.String(), "wrong", "the output of go test")
	for i := range results {
		results[i].took = time.Minute
	}
	require.Equal(t, `
== summary
first      FAILED     1m0s   packages: 3, failed: 2
lost       FAILED     1m0s   packages: 0
typo       FAILED     1m0s   packages: 1
last       passed     1m0s   packages: 1

To repeat each failure:

    make test STEP=first JITTER=7 PACKAGES=./a TESTS='TestOne TestThree'
    make test STEP=first JITTER=7 PACKAGES=./b
    make test STEP=lost JITTER=7
    make test STEP=typo JITTER=7

`, summary(options{jitter: "7"}, results))
}

func TestRunSteps_FailsForATestThatDoesNotExist(t *testing.T) {
	inModule(t, map[string]string{"internal/tools/wholepath/p_test.go": passingTest})
	for tests, passes := range map[string]bool{"TestPasses": true, "TestPasses TestTypo": false, "TestPasses/typo": false} {
		o := options{step: "wholepath", tests: tests}
		results := runSteps(t.Context(), o, o.selected(), io.Discard)
		require.Equal(t, passes, allPassed(results), tests)
		if !passes {
			require.Regexp(t, "\n    make test STEP=wholepath TESTS='?"+tests+"'?\n", summary(o, results))
		}
	}
}

func TestRunSteps_UsesTheCacheOnlyWithTheSameTools(t *testing.T) {
	inModule(t, map[string]string{"p/p_test.go": passingTest})
	isCached := func(o options) bool {
		results := runSteps(t.Context(), o, []step{{name: "only", packages: []string{"./p"}}}, t.Output())
		require.True(t, allPassed(results))
		return results[0].cached == 1
	}
	id := time.Now().Format("060102150405.000000")
	require.False(t, isCached(options{toolsID: id}))
	require.True(t, isCached(options{toolsID: id}))
	require.False(t, isCached(options{toolsID: id + "0"}))
	require.False(t, isCached(options{toolsID: id, variants: "all"}))
	require.False(t, isCached(options{toolsID: id, cache: "off"}))
}

// The linker ignores -X for a variable that does not exist, and the run would then pass without any delay.
func TestJitterNamesTheVariableOfPackageLoop(t *testing.T) {
	t.Parallel()
	require.Contains(t, options{jitter: "7"}.goFlags(""), "-X "+module+"/internal/base/loop.lagSeed=7'")
	source, err := os.ReadFile("../../base/loop/lag.go")
	require.NoError(t, err)
	require.Contains(t, string(source), "\nvar lagSeed string\n")
}

func TestReplaceIfChanged_KeepsTheTimeOfAnEqualFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "binary")
	replace := func(content string) time.Time {
		require.NoError(t, os.WriteFile(path+".new", []byte(content), 0o600))
		require.NoError(t, replaceIfChanged(path, path+".new"))
		info, err := os.Stat(path)
		require.NoError(t, err)
		return info.ModTime()
	}
	replace("one")
	old := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	require.NoError(t, os.Chtimes(path, old, old))
	require.True(t, replace("one").Equal(old))
	require.True(t, replace("two").After(old))
}

func TestOptions(t *testing.T) {
	t.Parallel()
	command := func(o options) string {
		require.NoError(t, o.check())
		s := o.selected()[0]
		return strings.Join(o.command(s, s.packages), " ")
	}
	require.Len(t, options{cores: 2, scope: scopeAll}.selected(), 5)
	require.Equal(t, "bin/test/testdb -port 27118 go test -vet=off -timeout 60m -skip tools-a1 -p 4 -parallel 4 ./...", command(options{cores: 2, step: "suites", toolsID: "a1"}))
	require.Contains(t, command(options{cores: 8}), " -p 10 -parallel 16 ")
	require.Contains(t, command(options{cores: 2, packages: "./a", tests: "TestOne/sub TestThree"}), " -count=1 -run ^TestOne$/^sub$|^TestThree$ -p 4 -parallel 4 -v ./a")
	require.Contains(t, command(options{cores: 2, step: "race", packages: "./a"}), " -race ")

	require.ErrorContains(t, options{step: "web"}.check(), `STEP: there is no step "web"; the steps are suites, core, rest, browser, wholepath, race`)
	require.ErrorContains(t, options{scope: "some"}.check(), "-scope: ")
	require.ErrorContains(t, options{jitter: "yes"}.check(), "JITTER: ")
	require.ErrorContains(t, options{cache: "0"}.check(), "CACHE: ")
	require.ErrorContains(t, options{variants: "yes"}.check(), "VARIANTS: ")

	require.NotContains(t, options{}.testEnv(), envVariants+"=all")
	require.Contains(t, options{variants: "all"}.testEnv(), envVariants+"=all")
	require.Contains(t, options{tests: "TestOne"}.testEnv(), envVariants+"=all")
}

func TestProgress(t *testing.T) {
	t.Parallel()
	r := result{step: step{name: "suites"}}
	r.record("ok  \t" + module + "/a\t(cached)\n")
	r.record("?   \t" + module + "/b\t[no test files]\n")
	packages := []string{module + "/a", module + "/b", module + "/c/d"}
	require.Equal(t, "-- suites: 2 of 3 packages after 1m30s, waiting for ./c/d", r.progress(packages, 90*time.Second))
}

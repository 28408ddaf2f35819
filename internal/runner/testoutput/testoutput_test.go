package testoutput

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

// outputs has what each tool prints without a test, and with one.
var outputs = map[string]struct{ none, some string }{
	"go":        {"?   \tx/a\t[no test files]", "ok  \tx/b\t(cached)"},
	"go -v":     {"testing: warning: no tests to run\nPASS\nok  \tx/b\t0.002s [no tests to run]", "--- PASS: TestA (0.00s)"},
	"go -cover": {"\tx/a\t\tcoverage: 0.0% of statements", "ok  \tx/b\t0.002s\tcoverage: 0.0% of statements"},
	"cargo":     {"running 0 tests\n\ntest result: ok. 0 passed; 0 failed; 0 ignored", "test result: ok. 10 passed; 0 failed; 0 ignored"},
	"pytest":    {"collected 0 items\n\n==== no tests ran in 0.00s ====", "1 passed in 0.01s"},
	"unittest":  {"Ran 0 tests in 0.000s\n\nOK", "Ran 1 test in 0.000s\n\nOK"},
	"node":      {"TAP version 13\n1..0\n# tests 0\n# suites 0\n# pass 0", "ℹ tests 10"},
	"jest":      {"\x1b[1mNo tests found, exiting with code 0\x1b[22m", "Tests:       \x1b[32m1 passed\x1b[39m, 1 total"},
	"vitest":    {"No test files found, exiting with code 0", "      Tests  1 passed (1)"},
	"mocha":     {"  0 passing (1ms)", "  10 passing (2ms)"},
	"bun":       {"bun test v1.5.0\nNo tests found!", " 1 pass\n 0 fail"},
	"pnpm -r":   {"packages/a test: ℹ tests 0", "packages/b test: # tests 2"},
	"maven":     {"[INFO] No tests to run.", "[INFO] Tests run: 1, Failures: 0, Errors: 0, Skipped: 0"},
	"gradle":    {"> Task :testClasses UP-TO-DATE\n> Task :test NO-SOURCE\n1 actionable task: 1 executed", "> Task :lib:test\r"},
	"ctest":     {"[100%] Built target a\nNo tests were found!!!", "100% tests passed, 0 tests failed out of 1"},
	"make":      {"make: Nothing to be done for 'test'.", "PASS: parse"},
}

func TestNoTests(t *testing.T) {
	t.Parallel()
	report := func(parts ...string) string {
		var w Watcher
		_, err := io.Copy(&w, iotest.OneByteReader(strings.NewReader(strings.Join(parts, "\n"))))
		require.NoError(t, err)
		return w.NoTests()
	}
	require.Empty(t, report("checked"))
	require.Equal(t, "[no test files]", report(strings.Repeat("x", 3*lineMaxBytes), outputs["go"].none))
	for name, tool := range outputs {
		require.NotEmpty(t, report(tool.none), name)
		require.Empty(t, report(tool.none, tool.some), name)
		require.Empty(t, report(tool.some, tool.none), name)
	}
	require.Empty(t, report(outputs["go"].none, `{"Action":"output","Test":"TestA","Output":"--- PASS: TestA (0.00s)\n"}`))
}

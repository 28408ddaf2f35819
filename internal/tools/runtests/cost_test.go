package main

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) {
	wrapIfAsked()
	m.Run()
}

const readingTest = `package p

import (
	"os"
	"testing"
)

func TestReads(t *testing.T) {
	if text, _ := os.ReadFile("input"); string(text) != "right" {
		t.Fail()
	}
}
`

func TestMeter_RecordsCostsAndKeepsTheCacheSound(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	inModule(t, map[string]string{"p/p_test.go": readingTest})
	runWith := func(input string) result {
		old := time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC) // go test caches no result that has read a new file
		require.NoError(t, os.WriteFile("p/input", []byte(input), 0o600))
		require.NoError(t, os.Chtimes("p/input", old, old))
		return runSteps(t.Context(), options{self: self}, []step{{name: "only", packages: []string{"./p"}}}, t.Output())[0]
	}

	first := runWith("right")
	require.NoError(t, first.err)
	require.Len(t, first.costs, 1)
	require.Equal(t, "./p", first.costs[0].Dir)
	require.Positive(t, first.costs[0].CPU)
	require.Greater(t, first.cpu, first.costs[0].CPU)

	require.Equal(t, 1, runWith("right").cached)

	changed := runWith("not right")
	require.Equal(t, []failure{{pkg: module + "/p", tests: []string{"TestReads"}}}, changed.failures)
	require.Len(t, changed.costs, 1)
}

func TestCostTable(t *testing.T) {
	t.Parallel()
	suites := result{cpu: 100 * time.Second}
	for n := 1; n <= 11; n++ {
		suites.costs = append(suites.costs, cost{Dir: fmt.Sprint("./p", n), CPU: time.Duration(n) * time.Second, step: "suites"})
	}
	race := result{cpu: 10 * time.Second, costs: []cost{{Dir: "./p1", CPU: 9500 * time.Millisecond, step: "race"}}}
	require.Equal(t, `
== the packages with the most CPU time, including their child processes
   11.0 s  ./p11 (suites)
   10.0 s  ./p10 (suites)
    9.5 s  ./p1 (race)
    9.0 s  ./p9 (suites)
    8.0 s  ./p8 (suites)
    7.0 s  ./p7 (suites)
    6.0 s  ./p6 (suites)
    5.0 s  ./p5 (suites)
    4.0 s  ./p4 (suites)
    3.0 s  ./p3 (suites)
    3.0 s  other packages: 2
   34.5 s  compiling, linking and the shared database
  110.0 s  in all
`, costTable([]result{suites, race}))
}

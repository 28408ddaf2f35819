package policies

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
)

// envBounded makes the package fail if an exception exceeds its bound. Only the soak sets it, because a repeated story
// can have any share.
const envBounded = "TRIGGERD_TEST_BOUND_EXCEPTIONS"

// percentMax has the share of its checks in which each exception may apply. A large share means that an oracle judges little.
var percentMax = map[string]int{
	"awaitsSecondRound":           2,
	"cancelsOut":                  30,
	"changesResult":               2,
	"closeOvertookLostLabel":      2,
	"closedAgainUnseen":           2,
	"contestedWrite":              30,
	"crossedByList":               2,
	"crossedLastChange":           5,
	"deliveredAfter":              20,
	"doneForAnother":              2,
	"editedBeforeCard":            2,
	"isCanceled":                  2,
	"isUndone":                    60,
	"lostCrossing":                2,
	"lostSecondWarning":           2,
	"mayFollowWarning":            20,
	"onlyHistoryAnswers":          20,
	"passedByLaterAction":         2,
	"replacedAssignee":            5,
	"retitledAgain":               20,
	"traceless":                   10,
	"unordered":                   15,
	"wasClearedWithoutConnection": 2,
}

// allowance is added to each bound. Some exceptions are checked only a few times, and one story can need one repeatedly.
const allowance = 40

// tally counts, by name, how often the oracles have tested for an exception, and how often it has applied.
type tally struct {
	sync.Mutex
	tested, applied map[string]int
}

var exceptions = tally{tested: map[string]int{}, applied: map[string]int{}}

// countException takes a pointer, so that a function can defer it for its result.
func countException(name string, applies *bool) {
	exceptions.Lock()
	defer exceptions.Unlock()
	exceptions.tested[name]++
	if *applies {
		exceptions.applied[name]++
	}
}

func (t *tally) names() []string { return slices.Sorted(maps.Keys(t.tested)) }

// excessive returns the names of the exceptions that exceed their bounds.
func (t *tally) excessive() []string {
	return slices.DeleteFunc(t.names(), func(name string) bool {
		return t.applied[name] <= allowance+t.tested[name]*percentMax[name]/100
	})
}

func (t *tally) share(name string) string {
	return fmt.Sprintf("exception %s: applied in %d of %d checks", name, t.applied[name], t.tested[name])
}

// TestMain prints the share of each exception with -v, and enforces the bounds in the soak.
func TestMain(m *testing.M) {
	code := m.Run()
	if testing.Verbose() {
		for _, name := range exceptions.names() {
			fmt.Println(exceptions.share(name))
		}
	}
	if os.Getenv(envBounded) != "" {
		for _, name := range exceptions.excessive() {
			fmt.Printf("FAIL: %s, and may apply in %d plus %d%%\n", exceptions.share(name), allowance, percentMax[name])
			code = 1
		}
	}
	os.Exit(code)
}

func TestAnExceptionMayApplyUpToItsBound(t *testing.T) {
	t.Parallel()
	counts := tally{
		tested:  map[string]int{"cancelsOut": 1000, "traceless": 1000, "retitledAgain": 5},
		applied: map[string]int{"cancelsOut": 340, "traceless": 141, "retitledAgain": 5},
	}
	require.Equal(t, []string{"traceless"}, counts.excessive())
}

func TestEachExceptionHasAStatedBound(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	var counted []string
	for _, file := range files {
		source, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, m := range regexp.MustCompile(`countException\("(\w+)"`).FindAllStringSubmatch(string(source), -1) {
			counted = append(counted, m[1])
		}
	}
	require.ElementsMatch(t, slices.Collect(maps.Keys(percentMax)), counted)

	section := manual.Read(t, "docs/dev/testing.md").Section(t, "Bounds on exceptions")
	require.Contains(t, section, fmt.Sprintf("plus %d", allowance))
	for name, percent := range percentMax {
		require.Regexp(t, fmt.Sprintf("(?m)^\\|.*`%s`.*\\| %d%% \\|$", name, percent), section)
	}

	soak, err := os.ReadFile(filepath.Join(manual.Root(t), "scripts/soak"))
	require.NoError(t, err)
	_, part, _ := strings.Cut(string(soak), "\npart_policies() ")
	part, _, _ = strings.Cut(part, "\n\n")
	require.Contains(t, part, "export "+envBounded+"=")
}

package policies

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/exceptions"
	"github.com/triggerd/triggerd/internal/testing/manual"
)

// envBounded makes the package fail if an exception exceeds its bound. Only the soak sets it, because a repeated story
// can have any share.
const envBounded = "TRIGGERD_TEST_BOUND_EXCEPTIONS"

// allExceptions has the counts of all the package's tests.
var allExceptions = exceptions.New()

func excepts(name string, applies bool) bool { return allExceptions.Excepts(name, applies) }

// countException takes a pointer, so that a function can defer it for its result.
func countException(name string, applies *bool) { excepts(name, *applies) }

// TestMain prints the share of each exception with -v, and enforces the bounds in the soak.
func TestMain(m *testing.M) {
	code := m.Run()
	if testing.Verbose() {
		for _, share := range allExceptions.Shares() {
			fmt.Println(share)
		}
	}
	if os.Getenv(envBounded) != "" {
		for _, excess := range allExceptions.Excesses() {
			fmt.Println("FAIL:", excess)
			code = 1
		}
	}
	os.Exit(code)
}

func TestTheSoakEnforcesTheBounds(t *testing.T) {
	t.Parallel()
	soak, err := os.ReadFile(filepath.Join(manual.Root(t), "scripts/soak"))
	require.NoError(t, err)
	_, part, _ := strings.Cut(string(soak), "\npart_policies() ")
	part, _, _ = strings.Cut(part, "\n\n")
	require.Contains(t, part, "export "+envBounded+"=")
}

// Package clitest has the fixtures that the tests of internal/cli and its packages share.
package clitest

import (
	"os"
	"strings"
	"testing"

	"go.uber.org/goleak"
)

// Main runs a package's tests without the user's settings for triggerd, and checks for leaked goroutines.
func Main(m *testing.M) {
	for _, kv := range os.Environ() {
		name, _, _ := strings.Cut(kv, "=")
		isSetting := strings.HasPrefix(name, "TRIGGERD_") && !strings.HasPrefix(name, "TRIGGERD_TEST_")
		if isSetting || strings.HasPrefix(name, "LAUNCH_") {
			_ = os.Unsetenv(name)
		}
	}
	goleak.VerifyTestMain(m)
}

// Package scenarios_test tests package runs with a whole engine. Beside its internal tests, Go would compile the engine again.
package scenarios_test

import (
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

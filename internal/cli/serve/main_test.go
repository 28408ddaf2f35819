package serve

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

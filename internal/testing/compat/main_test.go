package compat_test

import (
	"sync"
	"testing"

	"github.com/triggerd/triggerd/internal/testing/chaos"
)

var (
	// buildBinary sets chaos.Binary. Most tests of this package don't need it.
	buildBinary  = sync.OnceFunc(func() { removeBinary = chaos.Build() })
	removeBinary = func() {}
)

func TestMain(m *testing.M) {
	m.Run()
	removeBinary()
}

package loop

// GrowStack makes a new goroutine's stack large enough for a call to a store. Otherwise the runtime would
// double it several times during that call, and copy all its frames each time.
//
//go:noinline
func GrowStack() {
	var frame [16 << 10]byte
	use(frame[:])
}

//go:noinline
func use([]byte) {}

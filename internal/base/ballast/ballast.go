// Package ballast trades memory for CPU time while a server is busy.
//
// A server's live heap is so small that the garbage collector would run many times a second under load,
// and take a tenth of the CPU time. A ballast is a block that is allocated and never touched: it uses no
// memory itself, but lets as much garbage pile up between two collections.
package ballast

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	size = 32 << 20

	// The server is busy if it has allocated busyBytes between two samples, and until quietFor after that.
	sampleEvery = time.Second
	busyBytes   = 1 << 20
	quietFor    = 10 * time.Second

	// The values of GOGC. idlePercent cancels the ballast: it allows about 4 MiB of garbage, as Go does for a small heap.
	// The ballast is not freed instead, because Go would clear the next one, and so touch all of it.
	busyPercent = 100
	idlePercent = 10
)

// Hold keeps a ballast until ctx ends, and cancels its effect while the process is idle.
// If the operator has set GOGC, the ballast always applies.
func Hold(ctx context.Context) {
	defer runtime.KeepAlive(make([]byte, size))
	if os.Getenv("GOGC") != "" {
		<-ctx.Done()
		return
	}
	defer debug.SetGCPercent(busyPercent)
	watch(ctx, allocatedBytes, setBusy)
}

// watch calls changed with false at first, and then whenever the process becomes busy or idle.
func watch(ctx context.Context, allocated func() uint64, changed func(busy bool)) {
	changed(false)
	ticker := time.NewTicker(sampleEvery)
	defer ticker.Stop()
	var wasBusy bool
	var busyUntil time.Time
	before := allocated()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		total := allocated()
		if total-before >= busyBytes {
			busyUntil = time.Now().Add(quietFor)
		}
		before = total
		if busy := time.Now().Before(busyUntil); busy != wasBusy {
			changed(busy)
			wasBusy = busy
		}
	}
}

func setBusy(busy bool) {
	if busy {
		debug.SetGCPercent(busyPercent)
		return
	}
	debug.SetGCPercent(idlePercent)
	debug.FreeOSMemory()
}

func allocatedBytes() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

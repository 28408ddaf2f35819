// Package ballast trades memory for CPU time while a server is busy.
//
// A server's live heap is so small that the garbage collector would run many times a second under load,
// and take a tenth of the CPU time. The ballast is further garbage that may pile up between two collections.
// It is a setting of the collector, and no allocated block: Go may clear such a block, and so make it resident.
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
	// enoughGarbage is where the ballast ends. A larger heap is collected rarely anyway, and its replica may lack memory.
	enoughGarbage = 48 << 20

	// The server is busy if it has allocated busyBytes between two samples, and until quietFor after that.
	sampleEvery = time.Second
	busyBytes   = 1 << 20
	quietFor    = 10 * time.Second

	defaultPercent = 100     // of GOGC
	smallestHeap   = 4 << 20 // Go paces a smaller heap as if it had this size
)

// Hold applies the ballast whenever the process is busy, until ctx ends. It does nothing if the operator has set GOGC.
func Hold(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	defer debug.SetGCPercent(defaultPercent)
	debug.FreeOSMemory() // the garbage of the start
	ticker := time.NewTicker(sampleEvery)
	defer ticker.Stop()
	collected := nextCollection()
	l := load{allocated: allocatedBytes()}
	for {
		wasBusy := l.busy
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			l.sample(now, allocatedBytes())
		case <-collected: // the percentage must follow the live heap, or a growing heap would multiply the ballast
			collected = nextCollection()
		}
		if l.busy {
			debug.SetGCPercent(percentWithBallast(sum("/gc/heap/live:bytes", "/gc/scan/stack:bytes", "/gc/scan/globals:bytes")))
		} else if wasBusy {
			debug.SetGCPercent(defaultPercent)
			debug.FreeOSMemory()
		}
	}
}

// load tells from the process's allocations whether it is busy.
type load struct {
	busy      bool
	allocated uint64 // in all, at the latest sample
	busyUntil time.Time
}

func (l *load) sample(now time.Time, allocated uint64) {
	if allocated-l.allocated >= busyBytes {
		l.busyUntil = now.Add(quietFor)
	}
	l.allocated = allocated
	l.busy = now.Before(l.busyUntil)
}

// nextCollection returns a channel that is closed after the next garbage collection.
func nextCollection() <-chan struct{} {
	collected := make(chan struct{})
	runtime.AddCleanup(new(*byte), func(c chan struct{}) { close(c) }, collected)
	return collected
}

// percentWithBallast returns the GOGC that allows the ballast in addition to the default amount of garbage, which
// equals the live memory.
func percentWithBallast(live uint64) int {
	live = min(max(live, smallestHeap), enoughGarbage)
	return defaultPercent + int(100*min(size, enoughGarbage-live)/live)
}

func allocatedBytes() uint64 { return sum("/gc/heap/allocs:bytes") }

// sum adds the current values of runtime metrics.
func sum(names ...string) (total uint64) {
	for _, name := range names {
		sample := []metrics.Sample{{Name: name}}
		metrics.Read(sample)
		total += sample[0].Value.Uint64()
	}
	return total
}

package node

import (
	"os"
	"runtime"
	"runtime/debug"
	"sync"

	"golang.org/x/sys/unix"
)

// ballast is memory that is reserved and never touched, so that it takes nothing but addresses.
var ballast []byte

// maxBallast is what is reserved where nothing limits the Go heap.
const maxBallast = 128 << 20

// TuneCollector lets the Go heap grow by half of what is live instead of doubling it: contacts and events
// live outside of it, so that collections are short, and what is saved is theirs. GOGC overrides it. A program
// calls it before it opens a node or loads files; further calls do nothing.
//
// The ballast counts as live, and so keeps 64 MiB between collections while the heap is small. Without it, short statements
// would spend a quarter of their time on hundreds of collections a second.
//
// Allocating the ballast starts a collection, which would take a quarter of a short command. So it waits for the first one that the
// program needs itself.
func TuneCollector() {
	postponed.Do(func() { runtime.AddCleanup(new([]byte), TuneCollectorWithin, 0) })
}

var postponed sync.Once

// TuneCollectorWithin is TuneCollector for a process with a limit of memory in bytes, or 0. Below 1 GiB it keeps less garbage, which
// counts against that limit as data does.
func TuneCollectorWithin(memory int64) {
	tuned.Do(func() {
		if os.Getenv("GOGC") == "" {
			debug.SetGCPercent(50)
			size := ballastFor(debug.SetMemoryLimit(-1))
			if memory > 0 {
				size = min(size, memory/8)
			}
			ballast = reserveAddresses(size)
			runtime.KeepAlive(ballast)
		}
	})
}

var tuned sync.Once

// ballastFor returns how much is reserved under a limit of the runtime's memory (GOMEMLIMIT), which the ballast counts
// towards as if it were used: one that filled it would have the collector run all the time.
func ballastFor(limit int64) int64 { return min(maxBallast, limit/16) }

// reserveAddresses allocates memory on the Go heap that is not resident.
func reserveAddresses(size int64) []byte {
	reserved := make([]byte, size)
	// If a single page of it was used before, the runtime has written zeros to all of them.
	_ = unix.Madvise(reserved, unix.MADV_DONTNEED) // a refusal only costs memory
	return reserved
}

package bench

import (
	"fmt"
	"os"
	"runtime"
	"runtime/metrics"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Machine says in one line what the figures were measured on: cores, cache, and the rate at which all
// cores together read memory, which bounds every scan.
func Machine() string {
	return fmt.Sprintf("%s, %s/%s, %d cores, L3 %s, memory read at %.1f GB/s by all cores",
		runtime.Version(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU(), l3Size(), bandwidth())
}

// ProcessorTime returns how long this process has computed, in all its threads and in the kernel.
func ProcessorTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // fails for wrong arguments only
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// l3Size returns the size of the last-level cache as the system says it.
func l3Size() string {
	text, err := os.ReadFile("/sys/devices/system/cpu/cpu0/cache/index3/size")
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(text))
}

// bandwidth reads 256 MiB a core several times and returns the best rate in GB/s.
func bandwidth() float64 {
	const words, rounds = 32 << 20, 5
	cores := runtime.GOMAXPROCS(0)
	data := make([][]uint64, cores)
	for i := range data {
		data[i] = make([]uint64, words)
		for j := range data[i] {
			data[i][j] = uint64(j)
		}
	}
	best := 0.0
	for range rounds {
		begin := time.Now()
		var wg sync.WaitGroup
		sums := make([]uint64, cores)
		for i := range data {
			wg.Go(func() { sums[i] = sum(data[i]) })
		}
		wg.Wait()
		best = max(best, float64(cores*words*8)/time.Since(begin).Seconds()/1e9)
	}
	return best
}

// sum adds in four chains, so that the additions do not wait for each other.
func sum(of []uint64) uint64 {
	var a, b, c, d uint64
	for ; len(of) >= 4; of = of[4:] {
		a += of[0]
		b += of[1]
		c += of[2]
		d += of[3]
	}
	return a + b + c + d
}

// collector is how much of the cores' time the program and its garbage collector have taken, in seconds.
type collector struct{ all, idle, gc float64 }

func readCollector() collector {
	s := []metrics.Sample{{Name: "/cpu/classes/total:cpu-seconds"}, {Name: "/cpu/classes/idle:cpu-seconds"}, {Name: "/cpu/classes/gc/total:cpu-seconds"}}
	metrics.Read(s)
	return collector{s[0].Value.Float64(), s[1].Value.Float64(), s[2].Value.Float64()}
}

// shareSince returns which part of the time since then, in which cores were busy, the collector took.
func (c collector) shareSince(then collector) float64 {
	return (c.gc - then.gc) / max(c.all-c.idle-then.all+then.idle, 1e-9)
}

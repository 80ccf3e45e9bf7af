package live

import (
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// phase is what the benchmark's writes have cost, for Config.For.
type phase struct {
	processor   time.Duration
	transitions uint64
	answers     bench.Spread // to batches of events
}

// figures are what one run has measured.
type figures struct {
	first            phase
	arriving, steady phase        // the same writes to the same data, before and while events leave the windows
	entries, exits   bench.Spread // how late the watcher saw the probes of the first phase enter and leave
	resident         int64        // bytes, after the first phase

	creates, besideCreates bench.Spread
	starts                 [2]time.Duration // after a stop, with replay
	loaded                 time.Duration
	besideLoad             bench.Spread
}

// report puts what performance.md shows into summary, and the rest into details.
func report(summary, details *results.Table, without, with *run) {
	none, all := "no live segments", results.Number(float64(with.Segments))+" live segments"
	const steady = "the same in the steady state"
	summary.Columns = []string{none, all, steady}
	seconds := with.For.Seconds()
	summary.Set("transitions per second", all, float64(with.first.transitions)/seconds)
	summary.Set("transitions per second", steady, float64(with.steady.transitions)/seconds)
	for i, p := range []phase{without.first, with.first, with.steady} {
		column := summary.Columns[i]
		summary.Set("CPU ms per second", column, bench.Milliseconds(p.processor)/seconds)
		summary.Set("a batch of events, median ms", column, bench.Milliseconds(p.answers.Median()))
		summary.Set("the same, p99 ms", column, bench.Milliseconds(p.answers.P99()))
	}
	summary.Set("from a write to its watcher, median ms", all, bench.Milliseconds(with.entries.Median()))

	for i, r := range []*run{without, with} {
		column := summary.Columns[i]
		summary.Set("resident memory, MB", column, float64(r.resident)/1e6)
		details.Set("a single write while the segments are created, p99 ms", column, bench.Milliseconds(r.besideCreates.P99()))
		details.Set("the slowest of them, ms", column, bench.Milliseconds(r.besideCreates.At(1)))
		details.Set("start after a stop, seconds", column, r.starts[0].Seconds())
		details.Set("start that replays "+(r.For/2).String()+" of writes, seconds", column, r.starts[1].Seconds())
		details.Set("COPY of as many events as there are contacts, seconds", column, r.loaded.Seconds())
		details.Set("a single write meanwhile, p99 ms", column, bench.Milliseconds(r.besideLoad.P99()))
	}
	details.Set("CREATE LIVE SEGMENT, median ms", all, bench.Milliseconds(with.creates.Median()))
	details.Set("delay of an exit by time alone, median ms", all, bench.Milliseconds(with.exits.Median()))
	details.Set("CPU time of the steady state, divided by that of arrivals alone", all, with.steady.processor.Seconds()/with.arriving.processor.Seconds())
}

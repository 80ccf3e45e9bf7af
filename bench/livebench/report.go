package livebench

import (
	"fmt"
	"io"
	"time"

	"github.com/musterdb/muster/bench"
)

// figures are what one run measured.
type figures struct {
	creates                             bench.Spread
	stalls, besideSingle, betweenSingle bench.Spread // of the CREATEs that come one at a time
	scriptStalls, besideScript          bench.Spread // of the others
	answers, entries, exits             bench.Spread
	alterStalls, refreshStalls          bench.Spread
	besideLoad, syncsBesideLoad         bench.Spread
	processor, imaging                  time.Duration
	loaded, evaluatedTwice              time.Duration
	starts                              [2]time.Duration // after a stop, with replay
	widenings                           []widening
	resident                            int64
	transitions                         int
}

// report writes the figures. bench/performance finds some of them by their labels.
func report(w io.Writer, cfg Config, without, with *figures) {
	fmt.Fprintf(w, "| | without | with %d live segments |\n|---|---:|---:|\n", cfg.Segments)
	number := func(name string, decimals int, of func(*figures) float64) {
		alone := "" // not measured
		if of(without) != 0 {
			alone = fmt.Sprintf("%.*f", decimals, of(without))
		}
		fmt.Fprintf(w, "| %s | %s | %.*f |\n", name, alone, decimals, of(with))
	}
	spread := func(name string, of func(*figures) bench.Spread) {
		fmt.Fprintf(w, "| %s, ms: p50 / p99 / slowest | %s | %s |\n", name, quantiles(of(without)), quantiles(of(with)))
	}
	number("transitions a second", 0, func(f *figures) float64 { return float64(f.transitions) / cfg.For.Seconds() })
	number("processor time, ms a second", 0, func(f *figures) float64 { return 1000 * f.processor.Seconds() / cfg.For.Seconds() })
	number("resident memory, MB", 0, func(f *figures) float64 { return float64(f.resident) / 1e6 })
	spread("answer to a batch of events", func(f *figures) bench.Spread { return f.answers })
	spread("from write to watcher", func(f *figures) bench.Spread { return f.entries })
	spread("delay of exits by time alone", func(f *figures) bench.Spread { return f.exits })
	spread("CREATE LIVE SEGMENT", func(f *figures) bench.Spread { return f.creates })
	spread("a single CREATE holds the writes of a group", func(f *figures) bench.Spread { return f.stalls })
	spread("– single writes meanwhile", func(f *figures) bench.Spread { return f.besideSingle })
	spread("– single writes in equal pauses between them", func(f *figures) bench.Spread { return f.betweenSingle })
	spread("a CREATE of a script holds the writes of a group", func(f *figures) bench.Spread { return f.scriptStalls })
	spread("– single writes meanwhile", func(f *figures) bench.Spread { return f.besideScript })
	spread("ALTER EVENT … ADD holds the writes of a group", func(f *figures) bench.Spread { return f.alterStalls })
	spread("a refresh of ranks and populations holds the writes of a group", func(f *figures) bench.Spread { return f.refreshStalls })
	number("processor time for an image of all groups, s", 1, func(f *figures) float64 { return f.imaging.Seconds() })
	number("start after a stop, s", 1, func(f *figures) float64 { return f.starts[0].Seconds() })
	number(fmt.Sprintf("start that replays %s of writes, s", cfg.For/2), 1, func(f *figures) float64 { return f.starts[1].Seconds() })
	number(fmt.Sprintf("COPY of %d events, s", cfg.Base.Contacts), 1, func(f *figures) float64 { return f.loaded.Seconds() })
	spread("– single writes meanwhile", func(f *figures) bench.Spread { return f.besideLoad })
	spread("– syncs of a file of one byte meanwhile", func(f *figures) bench.Spread { return f.syncsBesideLoad })
	number("evaluating all segments twice, s", 1, func(f *figures) float64 { return f.evaluatedTwice.Seconds() })
	fmt.Fprint(w, "\n| A CREATE adds to the cache | until it is full, s | batches meanwhile, ms: p50 / p99 / slowest | batches afterwards |\n|---|---:|---:|---:|\n")
	for _, x := range with.widenings {
		fmt.Fprintf(w, "| %s: `%s` | %.1f | %s | %s |\n", x.name, x.condition, x.filling.Seconds(), quantiles(x.beside), quantiles(x.after))
	}
	fmt.Fprintf(w, "\nThe %d transitions of the writes add up to the number of members in every segment.\n", with.transitions)
}

func quantiles(s bench.Spread) string {
	if len(s) == 0 {
		return ""
	}
	return fmt.Sprintf("%.1f / %.1f / %.1f", s.Median().Seconds()*1e3, s.P99().Seconds()*1e3, s.At(1).Seconds()*1e3)
}

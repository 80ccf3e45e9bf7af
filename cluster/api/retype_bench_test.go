//go:build unix

package api

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
)

// BenchmarkRetype changes the type of an attribute of a million contacts, whose values all differ or come again. With
// -benchtime 1x each change is made once.
func BenchmarkRetype(b *testing.B) {
	const contacts = 1_000_000
	s := serve(b, node.Config{Dir: b.TempDir()})
	must(b, s, "", "CREATE BASE shop")
	must(b, s, "shop", "CREATE ATTRIBUTE differ DECIMAL(2)")
	must(b, s, "shop", "CREATE ATTRIBUTE again DECIMAL(2)")
	var rows strings.Builder
	for i := range contacts {
		fmt.Fprintf(&rows, `{"id":"c%d","differ":%d.5,"again":%d.5}`+"\n", i, i, i%1000)
		if rows.Len() > 8<<20 || i == contacts-1 {
			if _, err := s.Ingest(context.Background(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader(rows.String())}); err != nil {
				b.Fatal(err)
			}
			rows.Reset()
		}
	}
	for _, attr := range []string{"differ", "again"} {
		for _, to := range []string{"DECIMAL(4)", "TEXT", "DECIMAL(2)"} {
			b.Run(attr+"/"+to, func(b *testing.B) {
				begin := busy()
				for range b.N {
					must(b, s, "shop", "ALTER ATTRIBUTE "+attr+" TYPE "+to)
				}
				b.ReportMetric((busy()-begin).Seconds()/float64(b.N), "cpu-s/op") // tells more than the time where others compute too
			})
		}
	}
}

// busy returns the time that processors have spent on this process.
func busy() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // of oneself it does not fail
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

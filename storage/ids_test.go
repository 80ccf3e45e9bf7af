package storage

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestCanonical: an id is kept as a number exactly if strconv writes that number as it stands.
func TestCanonical(t *testing.T) {
	check := func(id string) {
		t.Helper()
		want, err := strconv.ParseInt(id, 10, 64)
		isNum := err == nil && want >= 0 && strconv.FormatInt(want, 10) == id
		if got, ok := canonical([]byte(id)); ok != isNum || ok && got != want {
			t.Errorf("%q: %d, %v; want %d, %v", id, got, ok, want, isNum)
		}
	}
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	for digits := range 21 {
		for range 200 {
			id := make([]byte, digits)
			for i := range id {
				id[i] = '0' + byte(r.IntN(10))
			}
			check(string(id))
			for i := range id {
				was := id[i]
				for _, c := range []byte{'0' - 1, '9' + 1, 0, 0xff, '0' | 0x80, 'a', byte(r.Uint32())} {
					id[i] = c
					check(string(id))
				}
				id[i] = was
			}
		}
	}
	for _, id := range []string{"", "0", "00", "+1", "9223372036854775807", "9223372036854775808", "9999999999999999999"} {
		check(id)
	}
}

// BenchmarkKeyOf prepares ids that are numbers of eleven digits for looking up.
func BenchmarkKeyOf(b *testing.B) {
	ids := make([][]byte, 4096)
	for i := range ids {
		ids[i] = fmt.Append(nil, 10_000_000_000+rand.Int64N(1e10))
	}
	keys := make([]key, len(ids))
	for b.Loop() {
		for i, id := range ids {
			keys[i].read(id)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(len(ids)), "ns/id")
}

package eventlist

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/storage/testseed"
)

const (
	testRows    = 200
	testBlocks  = 10
	blockMillis = 100
)

// fill resets l and adds random events, unordered within each block. It returns the sorted times of each row.
func fill(l *List, seed uint64) (times [testRows][]int64) {
	random := rand.New(rand.NewPCG(seed, 0))
	l.Reset()
	for block := range int64(testBlocks) {
		from := block * blockMillis
		l.BeginBlock(from, from+blockMillis-1)
		for range 80 {
			row := random.IntN(testRows)
			time := from + random.Int64N(blockMillis)
			l.Add(uint16(row), &sequence.Event{Time: time, Key: uint64(time)}, time)
			times[row] = append(times[row], time)
		}
	}
	l.Finish()
	for _, own := range &times {
		slices.Sort(own)
	}
	return times
}

func timesOf(events []Event) (times []int64) {
	for _, e := range events {
		times = append(times, e.Time)
	}
	return times
}

func between(times []int64, from, to int64) []int64 {
	return slices.DeleteFunc(slices.Clone(times), func(t int64) bool { return t < from || t > to })
}

func TestProbesOfAReusedList(t *testing.T) {
	var l List
	for _, seed := range testseed.Several(t, 3) {
		for row, times := range fill(&l, seed) {
			for _, time := range times {
				if l.MayHave([]uint16{uint16(row)}, []uint32{0}, []uint64{uint64(time)}) != 1 {
					t.Fatalf("row %d: the filter misses key %d", row, time)
				}
				for from := time; from <= time+1; from++ {
					got := timesOf(l.Since(uint16(row), from))
					if want := between(times, from, testBlocks*blockMillis); !slices.Equal(got, want) {
						t.Fatalf("row %d since %d: got %v, want %v", row, from, got, want)
					}
				}
			}
		}
	}
}

func TestSlidingWindow(t *testing.T) {
	var l List
	times := fill(&l, 1)
	w := new(Window)
	w.Begin(&l)
	for from := int64(0); from < testBlocks*blockMillis; from += 33 {
		to := from + 150
		if !w.MoveTo(from, to, l.Len()) {
			t.Fatalf("the window from %d is refused", from)
		}
		for row := range uint16(testRows) {
			var got []int64
			if w.Rows.Has(row) {
				events, _ := w.Within(row, from, to, l.Len())
				got = timesOf(events)
				slices.Sort(got)
			}
			if want := between(times[row], from, to); !slices.Equal(got, want) {
				t.Fatalf("row %d from %d: got %v, want %v", row, from, got, want)
			}
		}
	}
}

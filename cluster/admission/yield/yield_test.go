package yield

import (
	"os"
	"runtime"
	"sync/atomic"
	"testing"
)

// The test counts turns and not time. With runtime.Gosched alone the reader waits for thousands of them.
func TestReaderRunsWithinFewTurns(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	var read atomic.Int64
	go func() {
		for b := make([]byte, 1); ; read.Add(1) {
			if _, err := r.Read(b); err != nil {
				return
			}
		}
	}()
	const rounds = 100
	late := 0
	for sent := range int64(rounds) {
		w.Write([]byte{0})
		turns := 0
		for ; read.Load() <= sent; turns++ {
			ToRequests()
		}
		if turns > 3 {
			late++
		}
	}
	if late > rounds/2 {
		t.Errorf("in %d of %d rounds the reader waited for more than 3 turns", late, rounds)
	}
}

func TestPacerRestsOnlyForWrites(t *testing.T) {
	var during, after Pacer
	BeginWrite()
	during.Yield()
	EndWrite()
	after.Yield()
	if during.rested.IsZero() || !after.rested.IsZero() {
		t.Errorf("a pacer rested at %v during a write, and at %v after it", during.rested, after.rested)
	}
}

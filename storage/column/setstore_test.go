package column

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestSetsOfAnySize writes sets round the limits of a row's length and of a code's width, in runs and one by one.
func TestSetsOfAnySize(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	f := newFixture(schema.Type{Kind: schema.KindSet})
	for code := range 1<<16 + 1000 {
		f.dict.Add([]byte{byte(code), byte(code >> 8), byte(code >> 16)})
	}
	draw := func(phase int) cell {
		n := []int{maxInline, 0, 1, 3, maxInline + 1, 600}[r.IntN(phase+1)]
		first := []uint32{0, 1, 250, 1<<16 - 2}[r.IntN(min(phase+1, 4))]
		v := cell{ok: phase == 0 || r.IntN(8) > 0}
		for k := range n {
			v.set = append(v.set, first+uint32(k))
		}
		return v
	}
	for phase := range 6 {
		run := setRun{off: []uint32{0}, present: make(Present, 5)}
		for i := range groupRows + r.IntN(64) {
			v := draw(phase)
			run.codes = append(run.codes, v.set...) // those of a null must be passed over
			run.off = append(run.off, uint32(len(run.codes)))
			if v.ok {
				run.present[i>>6] |= 1 << (i & 63)
			}
			f.model = append(f.model, orNull(v))
		}
		f.c.AppendSets(run.codes, run.off, run.present)
		for range 100 {
			f.put(r.IntN(len(f.model)+20), orNull(draw(phase)))
		}
		old := f.c
		f.c = old.Clone()
		old.Free()
		if err := check(f.c, f.model); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
	f.checkImage(t, seed)
	for i := range f.model {
		f.c.SetNull(i)
	}
	f.dict.Free()
	if held, _ := f.arena.Used(); held > 3*int64(len(f.model)) {
		t.Errorf("seed %d: %d rows without sets take %d bytes", seed, len(f.model), held)
	}
}

func orNull(v cell) cell {
	if !v.ok {
		return cell{}
	}
	return v
}

// TestFullChunkOfSetsHasNoSpareRoom compares a chunk that grew with the same chunk read from its image.
func TestFullChunkOfSetsHasNoSpareRoom(t *testing.T) {
	f := newFixture(schema.Type{Kind: schema.KindSet})
	codes, off := make([]uint32, 512), make([]uint32, 513)
	for i := range codes {
		codes[i], off[i+1] = f.dict.Add([]byte{byte(i % 50)}), uint32(i+1)
	}
	for f.c.Len() < schema.ChunkRows {
		f.c.AppendSets(codes, off, nil)
		for i := range codes {
			f.model = append(f.model, cell{ok: true, set: codes[i : i+1]})
		}
	}
	if err := check(f.c, f.model); err != nil {
		t.Fatal(err)
	}
	if grown, read := f.c.Bytes(), f.restored().Bytes(); grown != read {
		t.Errorf("the chunk takes %d bytes, and %d when it is read", grown, read)
	}
}

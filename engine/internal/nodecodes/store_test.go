package nodecodes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// shards has a dictionary for each shard of a base, whose texts overlap in part.
type shards struct {
	t     *testing.T
	rng   *rand.Rand
	store *Store
	base  schema.BaseID
	dicts []*column.Dict
	runs  int
}

func newShards(t *testing.T, store *Store, base schema.BaseID, texts int) *shards {
	s := &shards{t: t, rng: rand.New(rand.NewPCG(testseed.Draw(t), 0)), store: store, base: base}
	for range 4 {
		s.dicts = append(s.dicts, column.NewPackedDict(slab.NewArena(slab.New())))
	}
	s.add(texts)
	return s
}

func (s *shards) add(texts int) {
	for _, d := range s.dicts {
		for range texts {
			d.Add(fmt.Appendf(nil, "https://shop.example/%d", s.rng.IntN(4*d.Len()+10)))
		}
	}
}

func (s *shards) updateUntil(ctx context.Context) ([]*Map, error) {
	return s.store.Update(s.t.Context(), s.base, s.dicts, func(work func(context.Context) error) error {
		s.runs++
		return work(ctx)
	})
}

// update compares the maps with the texts, and returns a function that does so again for the same texts.
func (s *shards) update() (check func()) {
	texts := make([][]string, len(s.dicts))
	for i, d := range s.dicts {
		for code := range uint32(d.Len()) {
			texts[i] = append(texts[i], strings.Clone(d.Text(code)))
		}
	}
	maps, err := s.updateUntil(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	check = func() {
		codeOf, textOf := map[string]uint32{}, map[uint32]string{}
		for i, m := range maps {
			for code, text := range texts[i] {
				got := m.Code(uint32(code))
				if isShared := code < m.End() && m.Shared()[code>>6]>>(code&63)&1 == 1; isShared != (got != None) {
					s.t.Fatalf("the code %d has the node code %d, but Shared says %t", code, got, isShared)
				}
				if other, ok := textOf[got]; ok && got != None && other != text || int(got) >= m.Len() {
					s.t.Fatalf("%q and %q have the node code %d of %d", text, other, got, m.Len())
				}
				if other, ok := codeOf[text]; ok && text != "" && (got == None || got != other) { // swept texts are empty
					s.t.Fatalf("%q has the node codes %d and %d", text, other, got)
				}
				codeOf[text] = got
				textOf[got] = text
			}
		}
	}
	check()
	return check
}

func TestEqualTextsHaveEqualCodes(t *testing.T) {
	s := newShards(t, &Store{}, 1, 3000)
	checkFirst := s.update()
	for _, more := range []int{1, 70, 3000} {
		s.add(more)
		s.update()
	}
	checkFirst()
	if all, some := Missing(s.dicts), Missing(s.dicts[:2]); all != 0 || some != s.dicts[0].Len()+s.dicts[1].Len() {
		t.Errorf("%d texts are missing of all dictionaries, and %d of two", all, some)
	}
}

func TestCodesBesideAWriter(t *testing.T) {
	s := newShards(t, &Store{}, 1, 500)
	var writer sync.WaitGroup
	for range 8 {
		writer.Go(func() { s.add(300) })
		s.update()
		writer.Wait()
	}
}

func TestCancelledUpdateIsContinued(t *testing.T) {
	s := newShards(t, &Store{}, 1, 500)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if maps, err := s.updateUntil(ended); maps != nil || err == nil || Missing(s.dicts) == 0 {
		t.Fatalf("a cancelled update went on, with the error %v", err)
	}
	s.update()
}

func TestSweepTakesCodesOut(t *testing.T) {
	s := newShards(t, &Store{}, 1, 2000)
	checkPinned := s.update()
	for i, old := range s.dicts {
		s.dicts[i] = old.Without(slices.Repeat([]uint64{0x5555555555555555}, old.Len()/64+1), column.SweepAll)
		old.FreeExcept(s.dicts[i])
		m := Of(s.dicts[i])
		if m == nil || Of(old) != nil {
			t.Fatal("the codes have not moved to the swept dictionary")
		}
		for code := 1; code < m.End(); code += 2 {
			if m.Code(uint32(code)) != None {
				t.Fatalf("the swept code %d has a node code", code)
			}
		}
	}
	s.update()
	if s.runs != 1 {
		t.Error("texts were matched again after a sweep")
	}
	s.add(500)
	s.update()
	checkPinned()
}

func TestCodesEndWithTheirTexts(t *testing.T) {
	s := newShards(t, &Store{}, 1, 200)
	for _, end := range []func(){func() { s.dicts[2].Forget(nil) }, s.dicts[1].Free} {
		if _, err := s.updateUntil(t.Context()); err != nil || s.store.Bytes(1) == 0 {
			t.Fatalf("no codes are kept (%v)", err)
		}
		end()
		if s.store.Bytes(1) != 0 || Of(s.dicts[0]) != nil {
			t.Error("the codes are still there")
		}
	}
}

func TestNothingIsKeptOfAFreedDictionary(t *testing.T) {
	s := newShards(t, &Store{}, 1, 200)
	arena := slab.NewArena(slab.New())
	s.dicts[1] = column.NewDict(arena)
	s.add(200)
	defer arena.Release(arena.Pin())
	s.dicts[1].Free()
	s.update()
	if s.store.Bytes(1) != 0 {
		t.Error("the codes of a pin were kept")
	}
}

func TestBasesShareOnlyTheBudget(t *testing.T) {
	budget := int64(DefaultBudget)
	store := &Store{Budget: func() int64 { return budget }}
	a, b := newShards(t, store, 1, 500), newShards(t, store, 2, 500)
	a.update()
	if Of(b.dicts[0]) != nil || store.Bytes(2) != 0 || store.Bytes(1) < 4*int64(a.dicts[0].Len()) {
		t.Fatalf("the bases have %d and %d bytes", store.Bytes(1), store.Bytes(2))
	}
	b.update()
	if Of(a.dicts[0]).Space() == Of(b.dicts[0]).Space() {
		t.Fatal("two bases have one space")
	}

	budget = store.Bytes(2)
	b.update()
	NoteReads(a.dicts[0], a.dicts[0].Len())
	if Of(a.dicts[0]) != nil || Of(b.dicts[0]) == nil || ClaimUpdate(a.dicts[0]) {
		t.Error("the older codes were not evicted, or are due again at once")
	}
	budget = 0
	b.update()
	if store.bytes != 0 {
		t.Errorf("%d bytes are kept without a budget", store.bytes)
	}
}

func TestReadsPayForAnUpdate(t *testing.T) {
	s := newShards(t, &Store{}, 1, 500)
	d := s.dicts[0]
	NoteReads(d, 1)
	if ClaimUpdate(d) {
		t.Error("one read has paid")
	}
	NoteReads(d, d.Len())
	if !ClaimUpdate(d) || ClaimUpdate(d) {
		t.Error("the update was not claimed once")
	}
}

func TestSweptCodesAreNoEmptyTexts(t *testing.T) {
	s := newShards(t, &Store{}, 1, 10)
	s.dicts[1] = s.dicts[1].Without(nil, column.SweepAll)
	s.dicts[0].Add(nil)
	empty := s.dicts[1].Add(nil)
	s.update()
	if m := Of(s.dicts[1]); m.Code(0) != None || m.Code(empty) == None {
		t.Errorf("a swept code has the node code %d, and the empty text %d", m.Code(0), m.Code(empty))
	}
}

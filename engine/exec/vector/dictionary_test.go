package vector

import (
	"context"
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// storedColumn returns texts with a dictionary of their own.
func storedColumn(t *testing.T, s *Scratch, texts ...string) (*Vector, *column.Dict) {
	d, codes := column.NewDict(slab.NewArena(slab.New())), make([]int64, len(texts))
	t.Cleanup(d.Free)
	for i, text := range texts {
		codes[i] = int64(d.Add([]byte(text)))
	}
	v := s.OfInts(schema.KindText, codes, nil, 0, int64(d.Len())-1)
	v.Dict = (*storedTexts)(d)
	return v, d
}

// TestForgottenTexts has rows with a text that their dictionary finds no more, as a snapshot from before an erasure has.
func TestForgottenTexts(t *testing.T) {
	s, rows := new(Scratch), []uint64{0b11}
	x, _ := storedColumn(t, s, "kept", "erased")
	y, d := storedColumn(t, s, "kept", "erased")
	early := &interner{}
	early.intern(s, y, rows)
	d.Forget([]uint64{0b01})

	text := plan.Of(schema.KindText)
	e := Compile(&plan.Cmp{Op: plan.Eq, X: &plan.Attr{ID: 10, T: text}, Y: &plan.Attr{ID: 11, T: text}}, scalar.Env{})
	if equal := make([]uint64, 1); !e.Test(context.Background(), s, []*Vector{x, y}, 2, rows, true, equal) || equal[0] != 0b11 {
		t.Errorf("the rows with equal texts are %02b", equal)
	}

	late := &interner{}
	ofY, _ := late.intern(s, y, rows)
	if ofX, ok := late.intern(s, x, rows); !ok || ofX[1] != ofY[1] {
		t.Errorf("equal texts have the codes %v and %v", ofX, ofY)
	}
	if ofX, ok := early.intern(s, x, rows); ok && ofX[1] != y.Int(1) {
		t.Errorf("a text that was forgotten meanwhile has a second code, %d", ofX[1])
	}
}

package vector

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestManyLongTexts has arguments that each stay below the bound of one vector, and that are all held at once.
func TestManyLongTexts(t *testing.T) {
	s, text := new(Scratch), plan.Of(schema.KindText)
	x, _ := storedColumn(t, s, slices.Repeat([]string{strings.Repeat("x", maxTextsBytes/256)}, 64)...)
	long := &plan.Call{Fn: plan.FnConcat, Args: []plan.Expr{&plan.Attr{ID: 10, T: text}, &plan.Attr{ID: 11, T: text}}, T: text}
	e := Compile(&plan.Call{Fn: plan.FnConcat, Args: slices.Repeat([]plan.Expr{long}, 12), T: text}, scalar.Env{})
	e.Eval(context.Background(), s, []*Vector{x, x}, 64, s.copyOfRows(64, nil))
	held := 0
	for _, texts := range s.texts {
		held += len(texts.bytes)
	}
	if held > 4*maxTextsBytes {
		t.Errorf("%d MiB of texts were held", held>>20)
	}
}

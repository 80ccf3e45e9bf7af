package vector

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func textConstant(s string) plan.Expr {
	return &plan.Const{Value: schema.Value{Kind: schema.KindText, S: s}, T: plan.Of(schema.KindText)}
}

func textCall(fn plan.Fn, args ...plan.Expr) plan.Expr {
	return &plan.Call{Fn: fn, Args: args, T: plan.Of(schema.KindText)}
}

// computedTexts returns n rows of texts that are made of some pieces, in any order and some of them null, and the wanted ones.
func computedTexts(rng *rand.Rand, s *Scratch, n int, pieces []string) (input *Vector, rows []uint64) {
	texts, codes := new(Texts), make([]int64, n)
	valid, rows := make([]uint64, kernel.Words(n)), make([]uint64, kernel.Words(n))
	for row := range codes {
		var one []byte
		for range rng.IntN(7) {
			one = append(one, pieces[rng.IntN(len(pieces))]...)
		}
		texts.add(one)
		codes[row] = int64(rng.IntN(n))
		valid[row>>6] |= kernel.Bit(rng.IntN(9) > 0) << (row & 63)
		rows[row>>6] |= kernel.Bit(rng.IntN(30) > 0) << (row & 63)
	}
	input = s.OfInts(schema.KindText, codes, valid, 0, int64(n)-1)
	input.Dict = texts
	return input, rows
}

// checkAgainstScalar evaluates an expression of one TEXT both ways.
func checkAgainstScalar(t *testing.T, s *Scratch, x plan.Expr, input *Vector, rows []uint64) {
	t.Helper()
	slow, err := scalar.Compile(x, scalar.Env{})
	if err != nil {
		t.Fatal(err)
	}
	got := Compile(x, scalar.Env{}).Eval(t.Context(), s, []*Vector{input}, input.Len(), rows)
	for row := range scan.RowsOf(rows) {
		want, err := slow.Value(textRow{value: input.Value(row)})
		if err != nil || got.Null(row) != want.Null() || got.Value(row).S != want.S {
			t.Fatalf("of %q: %q (null: %t), want %q (null: %t, %v)", input.Value(row).S, got.Value(row).S, got.Null(row), want.S, want.Null(), err)
		}
	}
}

func TestPartsOfComputedTexts(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	pieces := []string{"/", "/", "?", " ", "\u00a0", "a", "größe", strings.Repeat("x", 61), strings.Repeat("y", 130)}
	for range 400 {
		var x plan.Expr = &plan.Attr{ID: 10, T: plan.Of(schema.KindText)}
		for range 1 + rng.IntN(2) {
			separator, n := []string{"/", "/", "?", " ", "", "/?"}[rng.IntN(6)], []int64{1, 1, 2, 3, 0, -1, 1 << 62}[rng.IntN(7)]
			x = textCall([]plan.Fn{plan.FnSplit, plan.FnSplitPart}[rng.IntN(2)], x, textConstant(separator), plan.IntConst(schema.KindInt, n))
		}
		if rng.IntN(4) == 0 {
			x = textCall(plan.FnConcat, x, textConstant("+"), x, x, x)
		}
		s := new(Scratch)
		input, rows := computedTexts(rng, s, []int{1, 2, 64, 300, 2*batchRows + 1}[rng.IntN(5)], pieces)
		checkAgainstScalar(t, s, x, input, rows)
	}
}

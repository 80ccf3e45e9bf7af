package vector

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// textRow has one TEXT for whatever column is asked for.
type textRow struct {
	scalar.NoRow
	value scalar.Value
}

func (r textRow) Attr(schema.AttrID) schema.Value { return r.value.Value }

// TestFunctionsOfPackedTexts compares with package scalar while codes are new, while they are remembered, and once there is a table.
func TestFunctionsOfPackedTexts(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	d := column.NewPackedDict(slab.NewArena(slab.New()))
	t.Cleanup(d.Free)
	for i := range 5200 {
		d.Add(fmt.Appendf(nil, "https://shop.example/größe/%d%s", i, []string{"", "?a=1", "?ab=c"}[i%3]))
	}
	text, integer := plan.Of(schema.KindText), plan.Of(schema.KindInt)
	constant := func(s string) plan.Expr {
		return &plan.Const{Value: schema.Value{Kind: schema.KindText, S: s}, T: text}
	}
	length := func(x plan.Expr) plan.Expr { return &plan.Call{Fn: plan.FnLength, Args: []plan.Expr{x}, T: integer} }
	url := &plan.Attr{ID: 10, T: text}
	query := &plan.Call{Fn: plan.FnSplit, Args: []plan.Expr{url, constant("?"), plan.IntConst(schema.KindInt, 2)}, T: text}
	for i, x := range []plan.Expr{
		length(url),
		query,
		length(query), // null for some texts
		&plan.Cmp{Op: plan.Gt, X: length(query), Y: plan.IntConst(schema.KindInt, 3)},
		&plan.Call{Fn: plan.FnCoalesce, Args: []plan.Expr{length(query), plan.IntConst(schema.KindInt, -1<<40)}, T: integer}, // too large for a memo
	} {
		e, s := Compile(x, scalar.Env{}), new(Scratch)
		slow, err := scalar.Compile(x, scalar.Env{})
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range []int{40, 3000, 3000, 90_000, 100} {
			codes, valid, rows := make([]int64, n), make([]uint64, kernel.Words(n)), make([]uint64, kernel.Words(n))
			for row := range codes {
				codes[row] = int64(rng.IntN(d.Len()))
				valid[row>>6] |= kernel.Bit(rng.IntN(9) > 0) << (row & 63)
				rows[row>>6] |= kernel.Bit(rng.IntN(30) > 0) << (row & 63)
			}
			input := s.OfInts(schema.KindText, codes, valid, 0, int64(d.Len())-1)
			input.Dict = (*storedTexts)(d)
			got := e.Eval(t.Context(), s, []*Vector{input}, n, rows)
			for row := range scan.RowsOf(rows[:min(len(rows), 50)]) {
				want, err := slow.Value(textRow{value: input.Value(row)})
				if err != nil || got.Null(row) != want.Null() || string(got.Value(row).Append(nil)) != string(want.Append(nil)) {
					t.Fatalf("expression %d, %d rows, of %v: %v, want %v (%v)", i, n, input.Value(row), got.Value(row), want, err)
				}
			}
		}
	}
}

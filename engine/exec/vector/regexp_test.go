package vector

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func TestRegexpFunctions(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	text := plan.Of(schema.KindText)
	path, ids := &plan.Attr{ID: 10, T: text}, textConstant("/([0-9]|[0-9]+x)|\\?")
	truth := func(i int64) plan.Expr { return plan.IntConst(schema.KindBool, i) }
	for _, x := range []plan.Expr{
		textCall(plan.FnRegexpReplace, textCall(plan.FnSplitPart, path, textConstant("?"), plan.IntConst(schema.KindInt, 1)), ids, textConstant(`/:\1`)),
		textCall(plan.FnRegexpReplace, path, ids, &plan.Const{T: text}),
		plan.NamedRegexpReplace.Call(text, path, ids, textConstant("-"), truth(0)),
		plan.NamedRegexpReplace.Call(text, path, ids, textConstant("-"), truth(1)),
		plan.NamedRegexpSubstring.Call(text, path, ids),
	} {
		if _, hasLoop := Compile(x, scalar.Env{}).root.(*tabulated).inner.(*textFunction); !hasLoop {
			t.Error("a function has no loop")
		}
		s := new(Scratch)
		input, rows := computedTexts(rng, s, 1000, []string{"/", "/1", "23", "x", "?", "ö"})
		checkAgainstScalar(t, s, x, input, rows)
	}
}

func TestRegexpGivesUpAtALongResult(t *testing.T) {
	s := new(Scratch)
	input, _ := storedColumn(t, s, strings.Repeat("a", schema.MaxTextBytes/2+1))
	x := textCall(plan.FnRegexpReplace, &plan.Attr{ID: 10, T: plan.Of(schema.KindText)}, textConstant("a"), textConstant("bb"))
	if Compile(x, scalar.Env{}).Eval(t.Context(), s, []*Vector{input}, 1, s.copyOfRows(1, nil)) != nil {
		t.Error("the row does not fail")
	}
}

package bind

import (
	"math/big"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// difference describes an expression whose result differs between PostgreSQL and Muster's dialect, and what to write
// instead.
type difference struct{ what, instead string }

var (
	wholeDivision = difference{"an INT divided by an INT keeps its decimals: 31 / 10 is 3.1", "write floor(a / b) for a whole number"}
	likeBackslash = difference{"a backslash in the pattern of LIKE stands for itself", `write ESCAPE '\' after the pattern`}
	nullsLast     = difference{"nulls come last, also with DESC", "write NULLS LAST or NULLS FIRST"}
	halvesAway    = difference{"a FLOAT is rounded half away from zero, not to the even number", "write round(x, 0) if that is meant"}
	fromTheEnd    = difference{"substring counts a negative position from the end", "write right(x, n) if that is meant"}
	bracesInSet   = difference{"a text in braces is one value of the SET, not an array", "write ARRAY['a', 'b']"}
)

// warns reports whether differences should be reported for the current expression.
func (b *binder) warns() bool {
	return b.differs != nil && b.dialect == ast.Muster && len(b.refs.path) == 0
}

func (b *binder) warn(at ast.Span, d difference) {
	if b.warns() {
		b.differs(diag.Warning{Span: at, Msg: d.what, Hint: d.instead})
	}
}

// likePostgres reports whether to use PostgreSQL's semantics. If not, it warns of the difference.
func (b *binder) likePostgres(at ast.Span, d difference) bool {
	b.warn(at, d)
	return b.postgres()
}

func width(at ast.Span) int { return at.End - at.Start }

// warnOfArith warns of differences in x, whose operands are l and r. It skips generated operators, which have the span of a
// whole call.
func (b *binder) warnOfArith(x *ast.Binary, l, r operand) {
	if !b.warns() || width(x.OpAt) != 1 {
		return
	}
	left, right := l.E.Type().Kind, r.E.Type().Kind
	if x.Op == ast.OpDiv && left == schema.KindInt && right == schema.KindInt && x != b.floored {
		b.warn(x.Span(), wholeDivision)
	}
}

// AddsFixedDays reports whether a sum moves an instant by a duration that may be meant as days, in a zone whose clocks change.
func (r *Relation) AddsFixedDays(sum typing.Operand) bool {
	moved, ok := sum.E.(*plan.Arith)
	if !ok || moved.T.Kind != schema.KindTimestamp || r.b.zone.Fixed() || r.b.postgres() {
		return false
	}
	if ms, known := knownTime(moved.Y); known && ms%calendar.Day != 0 {
		return false
	}
	hasDays, hasOthers := false, false
	ast.Walk(sum.X, func(x ast.Expr) bool {
		l, ok := x.(*ast.Literal)
		isDuration := ok && l.Kind == ast.LitDuration
		if isDuration && strings.ContainsAny(l.Text, "dw") {
			hasDays = true
		} else if isDuration || isInterval(x, intervalLevels) {
			hasOthers = true
		}
		return true
	})
	return hasDays || !hasOthers
}

// warnOfCall warns of differences in a call of one of Muster's functions.
func (b *binder) warnOfCall(x *ast.Call, fn plan.Fn, args []operand) {
	if !b.warns() || x.Fn.At == x.At {
		return
	}
	switch {
	case fn == plan.FnRound && len(args) == 1 && args[0].E.Type().Kind == schema.KindFloat:
		b.warn(x.At, halvesAway)
	case fn == plan.FnSubstring:
		if from, ok := plan.AsConst(args[1].E); ok && from.Value.I < 0 {
			b.warn(x.At, fromTheEnd)
		}
	}
}

// exactValue returns an INT or a DECIMAL as a fraction.
func exactValue(v schema.Value) *big.Rat {
	return new(big.Rat).SetFrac(big.NewInt(v.I), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(v.Scale)), nil))
}

package formula

import (
	"math/big"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// percentile is the formula of a percentile that the shards can compute: one of p1 to p99, or the median between two values. The
// others are ordered aggregates. With inFloats the numbers are FLOATs, as PostgreSQL has them.
func (f builder) percentile(x *ast.Call, inFloats bool) ast.Expr {
	fraction, order, ok := x.Percentile()
	if !ok || order.Desc {
		return nil
	}
	percent := percentOf(fraction)
	switch {
	case percent == 0:
	case strings.HasSuffix(x.Fn.Name, "_disc"):
		if !inFloats || ranksAlikeInFloats(percent) {
			return f.call("p"+strconv.Itoa(percent), order.X)
		}
	case percent == 50: // the mean of the two in the middle, which are one if their number is odd
		lower := f.call("p50", order.X)
		if inFloats {
			lower = f.cast(f.minus(lower, f.number(0)), "FLOAT") // the subtraction refuses a text, which the cast would take
		}
		return f.over(f.minus(lower, f.call("p50", f.minus(f.number(0), order.X))), f.number(2))
	}
	return nil
}

// percentOf returns 90 of 0.9, and 0 unless a number is a whole percentage from 1 to 99.
func percentOf(x ast.Expr) int {
	l := literalOf(x, ast.LitDecimal)
	if l == nil {
		return 0
	}
	digits, ok := strings.CutPrefix(strings.TrimRight(l.Text, "0"), "0.")
	if !ok || len(digits) > 2 {
		return 0
	}
	percent, _ := strconv.Atoi((digits + "00")[:2])
	return percent
}

// ranksAlikeInFloats says whether ceil(n·percent/100) is the same for every n if it is computed with FLOATs. It is not for 0.07, whose
// FLOAT is so much too large that a hundred times it is above 7.
func ranksAlikeInFloats(percent int) bool {
	exact := big.NewRat(int64(percent), 100)
	excess := new(big.Rat).SetFloat64(float64(percent) / 100)
	excess.Quo(excess.Sub(excess, exact), exact)
	return excess.Cmp(big.NewRat(1, 1<<54)) <= 0 // a product is rounded by at least that part
}

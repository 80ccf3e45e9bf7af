//go:build !quick

package vector_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// TestEdgeOf64Bits has each operation answer with the greatest operand that fits, and give up with the next.
func TestEdgeOf64Bits(t *testing.T) {
	env := scalar.Env{Clock: evaltest.Clock, Zone: calendar.UTC}
	for _, c := range []struct {
		text         string
		fits, beyond int64
	}{
		{"x + 10", math.MaxInt64 - 10, math.MaxInt64 - 9},
		{"x + x", math.MinInt64 / 2, math.MinInt64/2 - 1},
		{"10 - x", math.MinInt64 + 11, math.MinInt64 + 10},
		{"x * 3", math.MaxInt64 / 3, math.MaxInt64/3 + 1},
		{"x * x", 3037000499, 3037000500},
		{"x * x", -1 << 31, -1 << 32},
		{"x + 0.01", math.MaxInt64 / 100, math.MaxInt64/100 + 1},
		{"-x", math.MinInt64 + 1, math.MinInt64},
		{"abs(x)", math.MinInt64 + 1, math.MinInt64},
		{"1 / x", math.MinInt64 + 1, math.MinInt64},
		{"coalesce(x, 0.5)", math.MaxInt64 / 10, math.MaxInt64/10 + 1},
	} {
		text := strings.ReplaceAll(c.text, "x", fmt.Sprint("a", evaltest.AttrWide))
		if evaluate(t, text, env, schema.KindInt, []int64{1, c.fits}) == nil {
			t.Errorf("%s gave up at %d", c.text, c.fits)
		}
		if evaluate(t, text, env, schema.KindInt, []int64{1, c.beyond}) != nil {
			t.Errorf("%s did not give up at %d", c.text, c.beyond)
		}
	}
	// Comparisons never give up: they go by floats, and by exact values where these are equal. Nor do calculations with a quotient.
	for _, text := range []string{
		"x > 9007199254740992.5", "x / 3 = 3002399751580331", "x >= TRY_CAST(x AS FLOAT)", "x < 1 / 3 + 9223372036854775807 * 4",
		"round(x / 7)", "x / 3 + 1 / 7", "abs(-(x / 3 * x))", "coalesce(1 / 3 / x / x / x, 0)",
	} {
		text = strings.ReplaceAll(text, "x", fmt.Sprint("a", evaltest.AttrWide))
		if evaluate(t, text, env, schema.KindInt, []int64{math.MinInt64, 1 << 53, 1<<53 + 1, 1<<53 + 3, math.MaxInt64}) == nil {
			t.Errorf("%s gave up", text)
		}
	}
}

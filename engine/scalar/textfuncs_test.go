package scalar

import (
	"errors"
	"runtime"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestMendedTextsAreBounded holds that no function makes a text that is longer than a TEXT may be, and that it is refused
// before it takes memory.
func TestMendedTextsAreBounded(t *testing.T) {
	long := strings.Repeat("a", schema.MaxTextBytes)
	text := func(fn plan.Fn, args ...string) plan.Expr {
		out := &plan.Call{Fn: fn, T: plan.Of(schema.KindText)}
		for _, a := range args {
			out.Args = append(out.Args, plan.TextConst(a))
		}
		return out
	}
	for name, x := range map[string]plan.Expr{
		"concat": text(plan.FnConcat, long, "b"), "replace": text(plan.FnReplace, long, "a", strings.Repeat("b", 1000)),
		"regexp_replace": text(plan.FnRegexpReplace, long, "a", strings.Repeat("b", 1000)), "its groups": text(plan.FnRegexpReplace, long, "(a+)", strings.Repeat(`\1`, 500)),
		"between all": text(plan.FnRegexpReplace, long, "", "bb"), "split": text(plan.FnSplit, strings.Repeat("a,ab,", schema.MaxSetValues), ","),
		"its values": text(plan.FnSplit, long, ","),
	} {
		e, err := Compile(x, Env{})
		if err != nil {
			t.Fatal(err)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err = e.Value(row{})
		runtime.ReadMemStats(&after)
		if _, ok := errors.AsType[*CastError](err); !ok {
			t.Errorf("%s: %v", name, err)
		}
		if took := after.TotalAlloc - before.TotalAlloc; took > 100<<20 {
			t.Errorf("%s took %d MiB to say so", name, took>>20)
		}
	}
	for name, x := range map[string]plan.Expr{"shorter": text(plan.FnReplace, long, "a", ""), "as long": text(plan.FnRegexpReplace, long, "a", "b"), "whole": text(plan.FnConcat, long[1:], "b")} {
		e, err := Compile(x, Env{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := e.Value(row{}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

package bind_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// depth is how often forms are nested: the parser takes 200 levels, and each form has up to seven.
const depth = 25

// TestShortTextsOfLargePlans nests what asks for a value more than once: the plan would be of 2^25 nodes and more.
func TestShortTextsOfLargePlans(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	for _, form := range []string{
		"CASE WHEN (%s) BETWEEN 1 AND 2 THEN 1 ELSE 2 END",
		"CASE WHEN version(CASE WHEN (%s) > 1 THEN app END) BETWEEN '1' AND '2' THEN 1 ELSE 2 END",
		"CASE WHEN (%s) IN (age, age + 1) THEN 1 ELSE 2 END",
		"CASE WHEN (CASE WHEN (%s) > 1 THEN signup_at END) WITHIN 3d THEN 1 ELSE 2 END",
		"CASE WHEN signup_at WITHIN 3d AFTER CASE WHEN (%s) > 1 THEN birthday END THEN 1 ELSE 2 END",
		"count(view WITHIN 1d AFTER CASE WHEN (%s) > 1 THEN signup_at END)",
		"CASE WHEN DID view WITHOUT view WITHIN 1d AFTER CASE WHEN (%s) > 1 THEN signup_at END THEN 1 ELSE 2 END",
		"CASE WHEN DID view IN EACH OF LAST 9 PERIODS OF 1d WITHOUT view SINCE CASE WHEN (%s) > 1 THEN signup_at END THEN 1 ELSE 2 END",
	} {
		x := "age"
		for range depth {
			x = fmt.Sprintf(form, x)
		}
		for _, text := range []string{"COUNT (" + x + ") > 1", "SELECT (" + x + ") AS y, count(*) FROM contacts GROUP BY y", "CREATE SEGMENT s AS (" + x + ") > 1"} {
			from := time.Now()
			refused(t, text, everything(), "the statement means more than")
			if d := time.Since(from); d > 10*time.Second {
				t.Errorf("%s: %v", form, d)
			}
		}
	}
}

// TestShortSegmentsOfLargePlans is the same of what has other terms under another clock.
func TestShortSegmentsOfLargePlans(t *testing.T) {
	for _, form := range []string{
		"years_since(CASE WHEN (%s) > 1 THEN birthday END)",
		"CASE WHEN 2ND view SINCE CASE WHEN (%s) > 1 THEN signup_at END THEN 1 ELSE 2 END",
		"CASE WHEN LAST view BEFORE CASE WHEN (%s) > 1 THEN signup_at END THEN 1 ELSE 2 END",
	} {
		x := "age"
		for range depth {
			x = fmt.Sprintf(form, x)
		}
		sch := everything()
		sch.Segments = append(sch.Segments, schema.Segment{ID: 99, Name: "long", Text: "(" + x + ") > 1"})
		refused(t, "COUNT IN SEGMENT long AS OF '2026-04-01'", sch, "the statement means more than")
		refused(t, "SELECT (IN SEGMENT long AS OF '2026-04-01') AS y, count(*) FROM contacts GROUP BY y", sch, "the statement means more than")
		if _, err := bindAny(statement(t, "COUNT IN SEGMENT long"), sch, csv); err != nil {
			t.Error(form, err)
		}
	}
}

// TestManyNames asks for an alias so often that the plan would be large.
func TestManyNames(t *testing.T) {
	text := "SELECT " + strings.Repeat("age + ", 5_000) + "1 AS x, count(*) FROM contacts GROUP BY x HAVING x = 0" + strings.Repeat(" OR x = 1", 300)
	refused(t, strings.Replace(text, "GROUP BY x", "GROUP BY age", 1), everything(), "the statement means more than")
	refused(t, "COUNT DID view IN EACH OF LAST 1000 PERIODS OF 1d"+strings.Repeat(" OR DID view IN EACH OF LAST 1000 PERIODS OF 1d", 100), everything(), "at most 100000 windows")
}

func name(s string) ast.Ident { return ast.Ident{Name: s} }

func events(s string) *ast.Selector { return &ast.Selector{Events: []ast.Ident{name(s)}} }

// TestTreesThatNoTextGives binds what the parser refuses and a tree in JSON may hold.
func TestTreesThatNoTextGives(t *testing.T) {
	hour := &ast.Literal{Kind: ast.LitDuration, Text: "1h"}
	view, cart := ast.Step{Sel: events("view")}, ast.Step{Sel: events("cart")}
	with := func(s ast.Step, f func(*ast.Step)) ast.Step { f(&s); return s }
	for i, c := range []struct {
		x    ast.Expr
		want string
	}{
		{&ast.Sequence{}, "1 to 16 steps, not 0"},
		{&ast.Sequence{Steps: slices.Repeat([]ast.Step{view}, 17)}, "1 to 16 steps, not 17"},
		{&ast.Sequence{Steps: []ast.Step{with(view, func(s *ast.Step) { s.Not = true }), cart}}, "begins with an event"},
		{&ast.Sequence{Steps: []ast.Step{with(view, func(s *ast.Step) { s.Next = true }), cart}}, "begins with an event"},
		{&ast.Sequence{Steps: []ast.Step{with(view, func(s *ast.Step) { s.Window = &ast.Window{D: hour} }), cart}}, "this is the first"},
		{&ast.Sequence{Steps: []ast.Step{view, with(cart, func(s *ast.Step) { s.Window = &ast.Window{Kind: ast.WinBeforeAgo, D: hour} })}}, "how long after the step before it"},
		{&ast.Sequence{Steps: []ast.Step{view, cart}, Spanning: &ast.Literal{Kind: ast.LitInt, Text: "7"}}, "a duration is a number"},
		{&ast.Did{Sel: events("view"), Window: &ast.Window{Kind: ast.WinEachOf}}, "takes 1 to 1000 periods"},
		{&ast.Did{Sel: events("view"), Window: &ast.Window{Kind: ast.WinEachOf, Each: &ast.EachOf{N: 1 << 60, D: hour}}}, "takes 1 to 1000 periods"},
		{&ast.Did{Sel: events("view"), Window: &ast.Window{D: hour, Zone: &ast.Literal{Kind: ast.LitText}}}, "there is no time zone"},
		{&ast.LastOf{Sel: events("open"), Of: events("sent"), On: name("message_id")}, "the last 0"},
		{&ast.LastOf{Sel: events("open"), Of: events("sent"), On: name("message_id"), Last: 3, Mode: ast.LastAtLeast, N: 4}, "never 4 among the last 3"},
		{&ast.HasObject{Sel: &ast.Selector{Any: true}}, "contacts have objects, not events"},
		{&ast.Aggregate{Fn: name("unheard"), Sel: events("view")}, "does not know"},
		{&ast.Call{Fn: name("anniversary")}, "stands for every yearly return"},
	} {
		_, err := bind.Query(&ast.Count{Where: c.x}, everything(), options())
		var d *diag.Error
		if !errors.As(err, &d) || !strings.Contains(d.Msg, c.want) {
			t.Errorf("%d: %v, want %s", i, err, c.want)
		}
	}
}

// TestStoredNeeds holds that a stored condition notes what its steps, look-ups and objects name.
func TestStoredNeeds(t *testing.T) {
	sch := everything()
	x := statement(t, `COUNT DID SEQUENCE (view AS v THEN NOT open THEN cart[product_id = v.product_id AND store.city = 'Porto']) WITHIN 7d AFTER signup_at
		AND DID open FOR ANY OF LAST 5 sent ON message_id AND HAS pet[species = 'cat'] AND DID sent WITHOUT click[message_id = sent.message_id]`).(*ast.Count).Where
	needs, err := bind.Stored(x, sch, options())
	if err != nil {
		t.Fatal(err)
	}
	of := func(event, prop string) schema.PropID {
		ev, _ := sch.Event(event)
		p, _ := ev.Prop(prop)
		return p.ID
	}
	props := []schema.PropID{of("view", "product_id"), of("cart", "product_id"), of("cart", "store_id"), of("open", "message_id"), of("sent", "message_id"), of("click", "message_id"), of("pet", "species")}
	slices.Sort(props)
	signup, _ := sch.Attr("signup_at")
	if got, want := fmt.Sprint(needs.Events, needs.Props, needs.Attrs, needs.Tables), fmt.Sprint([]int{2, 3, 7, 8, 9, 11}, props, []schema.AttrID{signup.ID}, []int{1}); got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// TestLookupsOfNobody binds a look-up whose rows the node does not have, or without tables.
func TestLookupsOfNobody(t *testing.T) {
	s := statement(t, "COUNT DID cart[store.city = 'Porto']")
	_, err := bind.Query(s, everything(), bind.Options{Clock: clock, Tables: lists{}})
	var d *diag.Error
	if !errors.As(err, &d) || d.Code != diag.Internal {
		t.Error(err)
	}
	q, err := bind.Query(s, everything(), bind.Options{Clock: clock})
	if err != nil || q.Where.(*plan.Did).Sel.Filter.(*plan.Cmp).X.(*plan.Look).Rows != nil {
		t.Error(q, err)
	}
}

package parse

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/testseed"
)

func TestScript(t *testing.T) {
	text := "COUNT a = ';'; -- one; two\n/* ; */ COUNT \"b;\" = 1 ;; COUNT (c = 1; COUNT d\n) ; CUONT e;\n COUNT f -- last"
	var got []string
	for p := range Script(text) {
		var answer string
		if p.Err == nil {
			answer = print.Stmt(p.Stmt)
		} else {
			answer, _, _ = strings.Cut(p.Err.Error(), ";")
		}
		if text[p.Span.Start:p.Span.End] != p.Text {
			t.Errorf("the span %v is not the text %q", p.Span, p.Text)
		}
		got = append(got, fmt.Sprintf("%d %v %s", p.Span.Start, p.Done, answer))
	}
	want := []string{
		`0 true COUNT a = ';'`,
		`35 true COUNT "b;" = 1`,
		`53 true 1:13: expected ) but found `,
		`79 true 1:1: expected a statement but found CUONT`,
		`89 false COUNT f`,
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestScriptStopsEarlyAndIsLazy(t *testing.T) {
	text := "COUNT a;" + strings.Repeat("COUNT '", 1<<20)
	for p := range Script(text) {
		if print.Stmt(p.Stmt) != "COUNT a" {
			t.Errorf("the first statement is %q", p.Text)
		}
		break
	}
}

// TestScriptOfManyStatements would take minutes if splitting looked at the rest of the text each time.
func TestScriptOfManyStatements(t *testing.T) {
	n := 0
	for p := range Script(strings.Repeat("UPSERT CONTACT 'c1' SET a = 1;\n", 50_000)) {
		if p.Err != nil {
			t.Fatal(p.Err)
		}
		n++
	}
	if n != 50_000 {
		t.Errorf("%d statements", n)
	}
}

func TestCondition(t *testing.T) {
	x, err := Condition("DID open WITHIN 3d AND a = 1")
	if err != nil || print.Expr(x) != "DID open WITHIN 3d AND a = 1" {
		t.Errorf("got %v, %v", x, err)
	}
	for text, want := range map[string]string{
		"":           "1:1: expected a condition or a value but found the end of the statement",
		"a = 1 b":    "1:7: expected AND, OR or the end of the statement but found b",
		"a = 1 AND ": "1:10: expected a condition or a value after AND but found the end of the statement",
	} {
		if _, err := Condition(text); err == nil || !strings.HasSuffix(want, err.Error()) && err.Error() != want {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

// TestNames uses words that are keywords elsewhere wherever a name can stand.
func TestNames(t *testing.T) {
	names := []string{"open", "order", "return", "group", "first", "last", "time", "segment", "any", "count", "event", "from", "where",
		"limit", "select", "having", "within", "before", "during", "since", "today", "this", "next", "on", "at", "once", "list", "days",
		"day", "known", "left", "entered", "sequence", "all", "none", "desc", "asc", "to", "id", "set", "now", "percent", "ago", "with",
		"top", "bottom", "among", "by", "next", "without", "spanning", "as_", "share", "gap", "mode", "median", "ntile", "population", "same", "lists", "object", "lookup", "waterfall", "rest", "refresh",
		"every", "key", "for", "watch", "overlap", "start", "english", "format", "json", "contact", "each", "zone", "periods", "calendar"}
	forms := []string{
		"COUNT DID %s", "COUNT DID NOT %s", "COUNT NEVER DID %s WITHIN 3d", "COUNT DID %s AT LEAST 3 TIMES WITHIN 30d", "COUNT DID (%s, x)[a = 1]",
		"COUNT count(%s) > 3", "COUNT count(%s[a = 1] WITHIN 3d) > 3", "COUNT sum(x.%s) > 1", "COUNT sum(%s.amount WITHIN 90d) > 1",
		"COUNT first(%s).time < now()", "COUNT last(x).%s = 1", "COUNT recency(%s) > 3d",
		"COUNT %s = 1", "COUNT 1 = %s", "COUNT x AND %s > 3", "COUNT (%s IS NULL)", "COUNT %s IN (1, 2)", "COUNT DID x[%s = 1]", "COUNT lower(%s) = 'a'",
		"COUNT %s BETWEEN 1 AND 2 AND x", "COUNT x.%s = 1", "COUNT -%s < 3 AND %[1]s + %[1]s * 2 > 0", "COUNT %s HAS 'a'", "COUNT NOT %s LIKE 'x'",
		"SELECT id FROM %s", "SELECT %s, x AS %[1]s FROM contacts", "SELECT x, %s FROM contacts ORDER BY x",
		"CREATE EVENT %s (%[1]s INT) ID %[1]s", "CREATE ATTRIBUTE %s TEXT", "DROP EVENT %s", "RENAME EVENT %s TO %[1]s", "ALTER EVENT %s DROP %[1]s",
		"CREATE BASE %s", "USE %s", "SELECT x, %s FROM contacts GROUP BY x, %[1]s", "SELECT x FROM contacts GROUP BY %s HAVING %[1]s = 1 ORDER BY 1", "SELECT x FROM contacts WHERE a HAVING count(%s) > 1",
		"UPDATE %s SET %[1]s = 1 WHERE %[1]s = 2", "DELETE FROM %s WHERE %[1]s = 1", "CREATE SEGMENT %s AS %[1]s = 1", "CREATE STATIC SEGMENT %s FROM 'f'",
		"CREATE STATIC SEGMENT %s ('c')", "ALTER SEGMENT %s ADD 'c'", "ALTER SEGMENT %s REMOVE 'c'", "DROP SEGMENT %s", "RENAME SEGMENT %s TO %[1]s",
		"COUNT IN SEGMENT %s", "COUNT IN SEGMENT %s.%[1]s AND a", "COUNT IN SEGMENT %s FOR 3d OR IN ANY SEGMENT (%[1]s, a.%[1]s)", "COUNT IN SEGMENT %s AS OF now()",
		"COUNT DID SEQUENCE (%s THEN %[1]s)", "COUNT DID SEQUENCE (x AS %s THEN %[1]s WITHIN 1h AS %[1]s THEN NOT %[1]s THEN NEXT %[1]s[a = 1])", "COUNT DID SEQUENCE (x THEN NEXT %s WITHIN 1h)",
		"COUNT DID %s WITHOUT %[1]s WITHIN 3d", "COUNT DID x WITHIN 3d AS %s WITHOUT %[1]s", "COUNT DID %s FOR ANY OF LAST 5 %[1]s ON %[1]s",
		"COUNT IN TOP 5 BY %s AMONG %[1]s = 1", "COUNT ntile(4, %s DESC AMONG %[1]s) = 1", "COUNT x > POPULATION(avg, %s AMONG %[1]s)", "SELECT x FROM contacts ORDER BY %s DESC, %[1]s ASC",
		"COUNT ANY OF SAME %s (%[1]s)", "COUNT COUNT OF SAME %s.%[1]s (x) > 1", "COUNT HAS NO %s", "COUNT HAS NO %s[%[1]s = 1]", "COUNT HAS %s[a = 1]", "COUNT x IN LIST %s", "COUNT x NOT IN LIST %s OR y",
		"COUNT ENTERED SEGMENT %s WITHIN 3d", "COUNT LEFT SEGMENT %s.%[1]s WITHIN 3d", "COUNT mode(%s.%[1]s) = 1 OR share(%[1]s[a = 1]) > 0.5 OR gap(%[1]s) > 3d OR largest(%[1]s.%[1]s, 2) > 1",
		"SELECT x FROM contacts GROUP BY SEGMENT (%s, x.%[1]s)", "CREATE WATERFALL %s AS %[1]s: %[1]s = 1, %[1]s", "OVERLAP %s, x.%[1]s", "WATCH SEGMENT %s FROM START",
		"CREATE OBJECT %s (%[1]s INT)", "CREATE LOOKUP %s (%[1]s INT) KEY %[1]s", "CREATE LIST %s ('a')", "ALTER LIST %s ADD 'a'", "ALTER OBJECT %s DROP %[1]s", "CREATE LIVE SEGMENT %s AS %[1]s REFRESH EVERY 1h",
		"CREATE LIVE SEGMENT %s AS %[1]s WITH (triggers)",
		"UPSERT OBJECT %s 'p' FOR 'c' (%[1]s = 1)", "UPSERT LOOKUP %s 's' (%[1]s = 1)", "DELETE OBJECT %s 'p' FOR 'c'", "DELETE LOOKUP %s 's'", "DROP LIST %s", "RENAME OBJECT %s TO %[1]s",
		"DESCRIBE LIST %s", "EXPLAIN CONTACT 'c' IN SEGMENT %s", "EXPLAIN CONTACT 'c' WHERE %s = 1", "EXPLAIN ENGLISH COUNT %s = 1",
		"DESCRIBE %s", "DESCRIBE EVENT %s", "DESCRIBE %s.%[1]s", "EXPLAIN COUNT %s = 1", "UPSERT CONTACT 'c' SET %s = 1, x = %[1]s + 1", "TRACK %s FOR 'c' (%[1]s = 1)", "COPY %s FROM 'f' (%[1]s = x)",
	}
	for _, form := range forms {
		for _, name := range testseed.Sample(t, names) {
			text := fmt.Sprintf(form, name)
			s, err := Statement(text)
			if err != nil {
				t.Errorf("%s", render(err))
				continue
			}
			quoted, err := Statement(fmt.Sprintf(form, `"`+name+`"`))
			if err != nil {
				t.Errorf("%s", render(err))
				continue
			}
			if a, b := law(t, s), law(t, quoted); strings.ReplaceAll(a, `"`, "") != strings.ReplaceAll(b, `"`, "") {
				t.Errorf("%s: unquoted is read as %s, quoted as %s", text, a, b)
			}
		}
	}
}

// TestPrintBrackets prints trees that no text gives; the printer brackets them.
func TestPrintBrackets(t *testing.T) {
	name := func(s string) ast.Expr { return &ast.Name{Parts: []ast.Ident{{Name: s}}} }
	bin := func(op ast.Op, x, y ast.Expr) ast.Expr { return &ast.Binary{Op: op, X: x, Y: y} }
	a, b, c := name("a"), name("b"), name("c")
	sel := func(s string) *ast.Selector { return &ast.Selector{Events: []ast.Ident{{Name: s}}} }
	within := &ast.Window{Kind: ast.WinWithin, D: &ast.Literal{Kind: ast.LitDuration, Text: "3d"}}
	for want, x := range map[string]ast.Expr{
		"(a AND b) OR c":                bin(ast.OpOr, bin(ast.OpAnd, a, b), c),
		"a OR (b OR c)":                 bin(ast.OpOr, a, bin(ast.OpOr, b, c)),
		"a - (b - c)":                   bin(ast.OpSub, a, bin(ast.OpSub, b, c)),
		"(a + b) * c":                   bin(ast.OpMul, bin(ast.OpAdd, a, b), c),
		"(a < b) = c":                   bin(ast.OpEq, bin(ast.OpLt, a, b), c),
		"NOT (a AND b)":                 &ast.Unary{Op: ast.OpNot, X: bin(ast.OpAnd, a, b)},
		"-(a + b)":                      &ast.Unary{Op: ast.OpNeg, X: bin(ast.OpAdd, a, b)},
		"(NOT a) = b":                   bin(ast.OpEq, &ast.Unary{Op: ast.OpNot, X: a}, b),
		"(a IS NULL) IN (b)":            &ast.In{X: &ast.IsNull{X: a}, Values: []ast.Expr{b}},
		`a HAS "any" - b`:               &ast.Has{X: a, Values: []ast.Expr{bin(ast.OpSub, name("any"), b)}},
		`a HAS ALL "within"`:            &ast.Has{X: a, Mode: ast.HasAll, Values: []ast.Expr{name("within")}},
		`a DURING "today" TO today`:     &ast.InWindow{X: a, Window: &ast.Window{Kind: ast.WinDuring, Period: &ast.Period{Kind: ast.PeriodRange, X: name("today"), Y: name("today")}}},
		`sum("distinct" - b) > c`:       bin(ast.OpGt, &ast.Aggregate{Fn: ast.Ident{Name: "sum"}, Arg: bin(ast.OpSub, name("distinct"), b)}, c),
		`(first(a).time) WITHIN 3d`:     &ast.InWindow{X: &ast.Aggregate{Fn: ast.Ident{Name: "first"}, Sel: sel("a"), Pick: []ast.Ident{{Name: "time"}}}, Window: within},
		`HAS NO "no"`:                   &ast.HasObject{No: true, Sel: sel("no")},
		`DID a WITHOUT b`:               &ast.Did{Sel: sel("a"), Without: &ast.Without{Sel: sel("b")}},
		`IN TOP 5 BY a AMONG (b AND c)`: &ast.InTop{N: &ast.Literal{Kind: ast.LitInt, Text: "5"}, By: a, Among: bin(ast.OpAnd, b, c)},
		`(ANY OF SAME a (b)) = c`:       bin(ast.OpEq, &ast.Same{Attr: *a.(*ast.Name), Cond: b}, c),
		`COUNT OF SAME a (b) = c`:       bin(ast.OpEq, &ast.Same{Mode: ast.SameCount, Attr: *a.(*ast.Name), Cond: b}, c),
		"(IN SEGMENT v) = b":            bin(ast.OpEq, &ast.InSegment{Names: []ast.SegmentName{{Name: ast.Ident{Name: "v"}}}}, b),
	} {
		if got := print.Expr(x); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if _, err := Condition(want); err != nil {
			t.Error(err)
		}
	}
}

// TestPrintAsOf prints statements whose AS OF follows a reference that it does not belong to.
func TestPrintAsOf(t *testing.T) {
	name := func(s string) ast.Expr { return &ast.Name{Parts: []ast.Ident{{Name: s}}} }
	ref := func() ast.Expr { return &ast.InSegment{Names: []ast.SegmentName{{Name: ast.Ident{Name: "v"}}}} }
	not := &ast.Unary{Op: ast.OpNot, X: ref()}
	and := &ast.Binary{Op: ast.OpAnd, X: name("a"), Y: not}
	contacts, now := ast.Ident{Name: "contacts"}, name("t")
	did := &ast.Did{Sel: &ast.Selector{Events: []ast.Ident{{Name: "e"}}}}
	top := func(among ast.Expr) ast.Expr {
		return &ast.InTop{N: &ast.Literal{Kind: ast.LitInt, Text: "5"}, By: name("a"), Among: among}
	}
	items := []ast.Item{{X: name("a")}}
	for want, s := range map[string]ast.Stmt{
		"COUNT (IN SEGMENT v) AS OF t":           &ast.Count{Where: ref(), AsOf: now},
		"COUNT (a AND NOT IN SEGMENT v) AS OF t": &ast.Count{Where: and, AsOf: now},
		"SELECT id FROM contacts ORDER BY (IN SEGMENT v) AS OF t": &ast.Select{
			Items: []ast.Item{{X: &ast.Name{Parts: []ast.Ident{{Name: "id"}}}}}, From: ast.Ident{Name: "contacts"}, Order: []ast.OrderItem{{X: ref()}}, AsOf: now},
		"COUNT IN SEGMENT v": &ast.Count{Where: ref()},
		"COUNT (IN TOP 5 BY a AMONG IN SEGMENT v) AS OF t": &ast.Count{Where: top(ref()), AsOf: now},
		"SELECT (NOT DID e) AS a, NOT DID e, (a AND DID e) AS a, (DID e AND a), (IN TOP 5 BY a AMONG DID e) AS a FROM contacts": &ast.Select{From: contacts, Items: []ast.Item{
			{X: &ast.Unary{Op: ast.OpNot, X: did}, Alias: &ast.Ident{Name: "a"}}, {X: &ast.Unary{Op: ast.OpNot, X: did}},
			{X: &ast.Binary{Op: ast.OpAnd, X: name("a"), Y: did}, Alias: &ast.Ident{Name: "a"}}, {X: &ast.Binary{Op: ast.OpAnd, X: did, Y: name("a")}},
			{X: top(did), Alias: &ast.Ident{Name: "a"}}}},
		"EXPLAIN CONTACT 'c' WHERE (IN SEGMENT v) AS OF t":                           &ast.ExplainContact{ID: &ast.Literal{Kind: ast.LitText, Text: "c"}, Where: ref(), AsOf: now},
		"SELECT a FROM contacts WHERE (NOT IN SEGMENT v) AS OF t":                    &ast.Select{Items: items, From: contacts, Where: not, AsOf: now},
		"SELECT a FROM contacts WHERE NOT IN SEGMENT v GROUP BY a AS OF (t)":         &ast.Select{Items: items, From: contacts, Where: not, Group: []ast.Expr{name("a")}, AsOf: now},
		"SELECT a FROM contacts GROUP BY IN SEGMENT v, (IN SEGMENT v) AS OF t":       &ast.Select{Items: items, From: contacts, Group: []ast.Expr{ref(), ref()}, AsOf: now},
		"SELECT a FROM contacts GROUP BY IN SEGMENT v HAVING (IN SEGMENT v) AS OF t": &ast.Select{Items: items, From: contacts, Group: []ast.Expr{ref()}, Having: ref(), AsOf: now},
		"SELECT a FROM contacts HAVING IN SEGMENT v LIMIT 1 AS OF t": &ast.Select{Items: items, From: contacts, Having: ref(),
			Limit: &ast.Literal{Kind: ast.LitInt, Text: "1"}, AsOf: now},
	} {
		got := print.Stmt(s)
		again, err := Statement(got)
		if got != want || err != nil || print.Stmt(again) != got {
			t.Errorf("got %s, want %s; read again: %v", got, want, err)
		}
	}
}

const short = `SELECT id, email, sum(purchase.amount WITHIN 90d) AS spend FROM contacts WHERE country IN ('PL', 'DE', 'FR') AND ` +
	`DID purchase[category = 'shoes' AND amount > 50] AT LEAST 3 TIMES WITHIN 90d AND DID NOT open WITHIN 14d AND ` +
	`(ltv / orders > 50 OR tags HAS ANY ('vip', 'gold')) AND email_opt_in ORDER BY spend DESC LIMIT 1000`

// TestBuffersAreClean parses texts of similar lengths in turns, so that each gets the buffer of another. Neither its
// tokens nor their reuse may show in a tree or an error.
func TestBuffersAreClean(t *testing.T) {
	kept, err := Statement("SELECT a FROM contacts WHERE b")
	if err != nil {
		t.Fatal(err)
	}
	_, refused := Statement("SELECT a FROM contacts b c")
	said := render(refused)
	for range 10 {
		for _, text := range []string{"COUNT NOT NOT NOT NOT a", "COUNT 1 + 2 > 3", "COUNT NOT NOT a", "COUNT (a)"} {
			if s, err := Statement(text); err != nil || print.Stmt(s) != text {
				t.Fatalf("%s is read as %v, %v", text, s, err)
			}
		}
	}
	if got := print.Stmt(kept); got != "SELECT a FROM contacts WHERE b" || render(refused) != said {
		t.Errorf("later statements changed a tree or an error: %s; %s", got, render(refused))
	}
}

// long is 10 KB of conditions of many kinds.
var long = "COUNT x = 0" + strings.Repeat(" OR (country = 'PL' AND ltv / orders > 50.25)", 115) +
	strings.Repeat(" OR DID SEQUENCE (view THEN cart_add[product_id = view.product_id] WITHIN 1h) OR count(purchase WITHIN 90d) >= 3", 46)

func BenchmarkParseCount(b *testing.B) {
	benchmarkParse(b, "COUNT country = 'PL' AND DID purchase WITHIN 30d")
}

func BenchmarkParse300(b *testing.B) { benchmarkParse(b, short) }

func BenchmarkParse10K(b *testing.B) {
	list := "COUNT x IN ('value1'" + strings.Repeat(", 'value1'", 1000) + ")"
	b.Run("conditions", func(b *testing.B) { benchmarkParse(b, long) })
	b.Run("list", func(b *testing.B) { benchmarkParse(b, list) })
}

func benchmarkParse(b *testing.B, text string) {
	b.SetBytes(int64(len(text)))
	b.ReportAllocs()
	for b.Loop() {
		if _, err := Statement(text); err != nil {
			b.Fatal(err)
		}
	}
}

// TestWalkSeesNestedSelects: the checks of access and the parameters rely on a walk that finds each segment, wherever it is named.
func TestWalkSeesNestedSelects(t *testing.T) {
	stmt, err := Statement(`WITH w AS (SELECT id FROM contacts WHERE IN SEGMENT a)
		SELECT (SELECT count(*) FROM segments.b) FROM (SELECT id FROM segments.c) t JOIN segments.d ON IN SEGMENT e
		UNION SELECT id FROM w WHERE EXISTS (SELECT 1 FROM segments.f) AND id IN (SELECT id FROM contacts WHERE IN SEGMENT g)`)
	if err != nil {
		t.Fatal(err)
	}
	found := ""
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			if in, ok := x.(*ast.InSegment); ok {
				found += in.Names[0].Name.Name
			}
			return true
		})
	}
	if found != "abcdefg" {
		t.Errorf("the walk finds the segments %s, want abcdefg", found)
	}
}

package parse

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/testseed"
)

// throughCache parses a query with a cache and without, fails if the results differ, and tells whether the cache had the tree.
func throughCache(t *testing.T, c *shapeCache, text string, d ast.Dialect) (hit bool) {
	t.Helper()
	s, err := scanText(text)
	if err != nil || !s.isQuery() {
		return false
	}
	hit = true
	got, gotErr := cached(c, s, startRule{statement: true, dialect: d}, func() (ast.Stmt, error) {
		hit = false
		byTerms := s
		byTerms.terms = termShapes
		return byTerms.statement(d)
	})
	want, wantErr := s.statement(d)
	if !reflect.DeepEqual(got, want) || !reflect.DeepEqual(gotErr, wantErr) {
		t.Errorf("%s (%v): the cache gives another tree than the parser, or the error %v for %v", text, d, gotErr, wantErr)
	}
	bare(reflect.ValueOf(&got)) // what a caller does to its tree must not reach the cache
	return hit
}

// otherConstants include those that the parser translates or refuses in some places.
var otherConstants = map[lex.Kind][]string{
	lex.Int:     {"0", "7", "007", "2026", "9999999999999999999", "99999999999999999999"},
	lex.Decimal: {"0.5", "10.250", ".5"},
	lex.Float:   {"1e3", "2.5e-10"},
	lex.Measure: {"1d", "030d", "0.50d", "99999999999999d", "0.00000000001d", "3mo", "1.5mo", "12h", "2ND", "3ND", "22ND"},
	lex.Text:    {"''", "'g'", "'i'", "'it''s'", "'month'", "'MONTH'", "'dow'", "'{a,b}'", "'{}'", "'3 days'", "'!'", "'a!'", "'żółć'"},
}

// varied returns a text with other spaces, and with other values for some of its constants.
func varied(r *rand.Rand, s scannedText) string {
	var out strings.Builder
	for i, t := range s.tokens {
		spelling := s.spelling(i)
		if others := otherConstants[t.Kind]; others != nil && r.IntN(2) == 0 {
			spelling = others[r.IntN(len(others))]
		}
		out.WriteString(spelling + []string{" ", "\n  ", " -- a comment\n"}[r.IntN(3)])
	}
	return out.String()
}

var textsWithTranslatedConstants = []string{
	"COUNT regexp_replace(a, 'b', 'c', 'i') = date_trunc('day', d)",
	"COUNT date_part('dow', a) = 1",
	"COUNT a LIKE 'b' ESCAPE '!' AND c ~* 'd'",
	"COUNT a = ANY ('{b}') AND '{c}' && d",
	"COUNT a > b + -3d AND c > '1 day'::interval",
	"COUNT a > 0.5 AND 2ND b WITHIN 3 days",
	"COUNT DID a BETWEEN 2 AND 5 TIMES WITHIN 1d",
	"COUNT CASE a + 1 WHEN 2 THEN 3 WHEN 4 THEN 5 END = 6",
	"COUNT (a + 1, b) < (2, 3)",
	"COUNT a = 'b' AND c IN (" + strings.Repeat("1, ", 2*valuesBeforeRun) + "2)",
	"SELECT sum(a) OVER w FROM b WINDOW w AS (ORDER BY c + 1 ROWS BETWEEN 1 FOLLOWING AND 2 FOLLOWING) LIMIT 3",
}

func TestCachedShapeEqualsFreshParse(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 4))
	g := &generator{Rand: r, made: map[reflect.Type]int{}}
	texts := append(samples(t), slices.Repeat(textsWithTranslatedConstants, 40)...)
	for range 300 {
		texts = append(texts, print.Stmt(g.stmt()))
	}
	c := newShapeCache()
	hits := 0
	for _, text := range texts {
		for _, d := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
			s, err := scanText(text)
			if err != nil || !s.isQuery() {
				continue
			}
			throughCache(t, c, text, d)
			throughCache(t, c, text, d)
			if _, err := s.statement(d); err == nil && !throughCache(t, c, text, d) {
				t.Errorf("%s (%v) is parsed a third time", text, d)
			}
			for range 4 {
				if throughCache(t, c, varied(r, s), d) {
					hits++
				}
			}
		}
	}
	if hits < 2000 {
		t.Errorf("only %d varied texts came from the cache", hits)
	}
}

// A term that was cached in one place must be read in any other as the parser reads it, also where that is an error.
func TestCachedTermsEqualFreshParse(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 5))
	terms := []string{
		"a", "first", "last b", "a = 1", "NOT a IN ('x', 'y')", "a || 'b' = c", "a < 1 < 2", "DID a", "DID a AS b", "HAS NO", "HAS NO a", "HAS NO order",
		"a BETWEEN 1d", "2d AGO", "a BETWEEN 1 AND 2", "first(a) WITHIN 3d", "first(a).time WITHIN 3d", "a[b > 1].c", "trim(a)", "1 + 2 * a",
		"CASE a WHEN 1 THEN b END", "IN TOP 5 BY a", "IN TOP 5 BY a DESC", "a IS DISTINCT FROM b", "DID a PER", "WITHIN 3d", "a IN (SELECT b FROM c)",
	}
	places := []string{"COUNT %s", "COUNT %s AS OF now()", "SELECT %s FROM a", "SELECT %s AS b", "SELECT sum(%s)", "SELECT a WHERE %s ORDER BY a", "SELECT a FROM b ORDER BY %s"}
	forms := []string{"%s AND %s", "%s OR %s", "(%s) AND (%s)", "DID a[%s] OR NOT %s", "f(%s, %s)", "%s %s"}
	var condition func(depth int) string
	condition = func(depth int) string {
		if depth == 0 {
			return terms[r.IntN(len(terms))]
		}
		return fmt.Sprintf(forms[r.IntN(len(forms))], condition(r.IntN(depth)), condition(r.IntN(depth)))
	}
	for range testseed.Rounds(6000) {
		text := fmt.Sprintf(places[r.IntN(len(places))], condition(r.IntN(3)))
		throughCache(t, newShapeCache(), text, []ast.Dialect{ast.Muster, ast.PostgreSQL}[r.IntN(2)])
	}
}

func TestTermsOfASegmentBuilderAreCached(t *testing.T) {
	for _, term := range []string{
		"a", "a IN ('x', 'y')", "a <> 'x'", "a BETWEEN 1 AND 2", "a IS NOT NULL", "a LIKE 'x'", "a WITHIN 3d", "a BEFORE 3d AGO", "a HAS 'x'", "a > 1",
		"DID a", "DID NOT a WITHIN 3d", "DID a AT LEAST 2 TIMES WITHIN 3d", "sum(a.b WITHIN 3d) > 1", "DID SEQUENCE (a THEN b WITHIN 2d) WITHIN 3d", "IN SEGMENT a",
	} {
		s, _ := scanText("COUNT " + term + " OR z AND")
		s.terms = newShapeCache()
		s.statement(ast.Muster)
		s.statement(ast.Muster)
		s.tokens = s.tokens[1 : len(s.tokens)-3]
		shape, _ := s.shape(startRule{depth: 1})
		if known, _ := s.terms.find(s, shape); known == nil {
			t.Errorf("%s is not cached", term)
		}
	}
}

func TestKeyOfATermDoesNotGrowWithItsText(t *testing.T) {
	s, _ := scanText("a = 1" + strings.Repeat(" OR a = 1", 1000))
	s.tokens = s.tokens[:4]
	if key, _ := s.shape(startRule{}); cap(key) > 100 {
		t.Errorf("the key takes %d bytes", cap(key))
	}
}

func TestNewConstantsAreNotParsed(t *testing.T) {
	const form = "COUNT a IN ('%d', 'x') AND b BETWEEN -%[1]d AND %[1]d.5 AND DID c[d > %[1]d] BETWEEN 2 AND 5 TIMES WITHIN %[1]dd"
	c := newShapeCache()
	throughCache(t, c, fmt.Sprintf(form, 1), ast.Muster)
	if len(c.entries) > 0 {
		t.Error("a shape is stored although it came only once")
	}
	throughCache(t, c, fmt.Sprintf(form, 2), ast.Muster)
	var readers sync.WaitGroup
	for n := range 20 {
		readers.Go(func() {
			if !throughCache(t, c, fmt.Sprintf(form, n*n*n), ast.Muster) {
				t.Errorf("the constant %d was parsed", n*n*n)
			}
		})
	}
	readers.Wait()
}

func TestCacheHasQueriesAndConditionsWithoutTheirOperands(t *testing.T) {
	defer func(c *shapeCache) { shapes = c }(shapes)
	shapes = newShapeCache()
	for range 3 {
		// The same tokens are a statement, and a condition on an attribute called count.
		Statement("count - a = 'secret'")
		Condition("count - a = 'secret'")
		Statement("UPSERT CONTACT 'secret'")
	}
	if len(shapes.entries) != 2 {
		t.Errorf("the cache has %d entries, want 2", len(shapes.entries))
	}
	for key, entry := range shapes.entries {
		tree := entry.template.tree
		if count, ok := tree.(*ast.Count); ok {
			tree = count.Where
		}
		if kept := key + print.Expr(tree.(ast.Expr)); strings.Contains(kept, "secret") {
			t.Errorf("the cache keeps %q", kept)
		}
	}
}

func TestCacheIsBounded(t *testing.T) {
	c := newShapeCache()
	argument := strings.Repeat("x", maxCachedTextBytes/2)
	fitting := maxCacheBytes / (2 * len(argument)) // it stands in the key and in the tree
	for n := range 2 * fitting {
		for range 2 {
			throughCache(t, c, fmt.Sprintf("COUNT f%d('%s')", n, argument), ast.Muster)
		}
	}
	if len(c.entries) > fitting || len(c.entries) < fitting/2 {
		t.Errorf("the cache has %d entries, and %d fit", len(c.entries), fitting)
	}
	for n := range 2 * maxSeenOnce {
		c.admits(fmt.Append(nil, n))
	}
	if len(c.seenOnce) > maxSeenOnce {
		t.Errorf("the cache remembers %d misses", len(c.seenOnce))
	}
}

// BenchmarkShape compares a shape that is new with one that is cached.
func BenchmarkShape(b *testing.B) {
	const five = "country IN ('PL', 'DE') AND age BETWEEN 25 AND 40 AND email_opt_in AND " +
		"DID order_line[amount > 50] AT LEAST 2 TIMES WITHIN 90d AND DID NOT email_opened WITHIN 30d"
	for _, c := range []struct{ name, text string }{
		{"1 term", "COUNT country = 'PL'"},
		{"5 terms", "COUNT " + five},
		{"20 terms", "COUNT " + five + strings.Repeat(" AND "+five, 3)},
	} {
		b.Run(c.name+"/new", func(b *testing.B) {
			for b.Loop() {
				clear(shapes.entries)
				clear(shapes.seenOnce)
				Statement(c.text)
			}
		})
		b.Run(c.name+"/cached", func(b *testing.B) { benchmarkParse(b, c.text) })
	}
}

func TestRepeatedEqualsFreshParse(t *testing.T) {
	defer func(c *shapeCache) { shapes = c }(shapes)
	shapes = newShapeCache()
	for _, form := range []string{
		"CREATE TRIGGER t ON EVENT e AS x AFTER CASE WHEN x.a = '%d' THEN x.due END WHERE DID f[b > %[1]d] WITHIN %[1]dd\nPOST ''",
		"WATCH SEGMENT s WITH (fields = (a + %d AS b, '%[1]d' AS c\n))",
	} {
		before := len(shapes.entries)
		for _, n := range []int{1, 1, 1, 200, 200, 200, 31} {
			text := fmt.Sprintf(form, n)
			got, err := Repeated(text)
			if want, _ := Statement(text); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("%s is parsed differently: %v", text, err)
			}
		}
		if len(shapes.entries) == before {
			t.Errorf("%s is not cached", form)
		}
	}
}

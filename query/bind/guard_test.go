package bind_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

func statement(t testing.TB, text string) ast.Stmt {
	t.Helper()
	s, err := parse.Statement(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// refused holds that a statement is refused with certain words.
func refused(t *testing.T, text string, sch *schema.Schema, want string) {
	t.Helper()
	_, err := bindAny(statement(t, text), sch, csv)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%.80s: %v, want %s", text, err, want)
	}
}

// TestParameters gives statements fewer and more values than they ask for.
func TestParameters(t *testing.T) {
	const write1, write2 = "UPSERT CONTACT $id SET city = $city", "TRACK purchase FOR $id (amount = $amount)"
	for _, c := range []struct{ text, given, want string }{
		{"COUNT country = $c", "c", ""},
		{"COUNT country = $c", "c d", "a value is given for $d, which the statement does not have; leave it out"},
		{"COUNT country = $c", "d", "$d, which the statement does not have; the statement waits for $c"},
		{"COUNT age > 3", "1", "$1, which the statement does not have; it has no parameters"},
		{"SELECT count(*) FROM contacts WHERE country = $a GROUP BY country HAVING count(*) > 3 AND country = $b ORDER BY coalesce($c, country) AS OF $d", "a b c d e", "$e"},
		{write1, "id city", ""}, {write1, "id city town", "$town"},
		{write2, "id amount", ""}, {write2, "id amount x", "$x"},
		{"DELETE CONTACT $id", "id", ""}, {"DELETE CONTACT $id", "id x", "$x"},
		{"DELETE FROM purchase WHERE contact = $id", "id x", "$x"},
		{"UPDATE contacts SET city = $a WHERE country = $b", "a b x", "$x"}, {"UPDATE contacts SET city = $a WHERE country = $b", "a b", ""},
		{"CREATE SEGMENT s AS age > 3", "x", "$x"}, {"CREATE STATIC SEGMENT s AS country = $c", "c x", "$x"},
		{"ALTER SEGMENT newsletter ADD $id", "id x", "$x"},
	} {
		err := bindGiven(statement(t, c.text), strings.Fields(c.given))
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s given %s: %v, want %s", c.text, c.given, err, c.want)
		}
	}
	got := fmt.Sprint(bind.Parameters(statement(t, "SELECT $b, (DID purchase[amount > $a] SINCE $since) FROM contacts WHERE x IN ($c, $b) AND IN SEGMENT s AS OF $d")))
	if got != "[b a since c d]" {
		t.Error(got)
	}
}

func bindGiven(s ast.Stmt, names []string) error {
	opt := options()
	opt.Params = map[string]schema.Value{}
	for _, n := range names {
		opt.Params[n] = schema.Value{Kind: schema.KindText, S: "x"}
		if n == "amount" {
			opt.Params[n] = values["amount"]
		}
	}
	sch := shop("UTC")
	addSegments(sch)
	var err error
	switch s := s.(type) {
	case *ast.Upsert:
		_, err = write.Upsert(s, sch, opt)
	case *ast.Track:
		_, err = write.Track(s, sch, opt)
	case *ast.DeleteContact:
		_, err = write.ContactID(s.ID, opt)
	case *ast.DeleteEvents:
		_, err = write.DeleteEvents(s, sch, opt)
	case *ast.Update:
		_, err = write.Update(s, sch, opt)
	case *ast.CreateSegment:
		_, err = write.CreateSegment(s, sch, opt)
	case *ast.AlterSegment:
		_, err = write.AlterSegment(s, sch, opt)
	default:
		_, err = bind.Query(s, sch, opt)
	}
	return err
}

// TestSegmentsThatGrow refers to few segments that come to very many.
func TestSegmentsThatGrow(t *testing.T) {
	sch := shop("UTC")
	add := func(name, text string) {
		sch.Segments = append(sch.Segments, schema.Segment{ID: schema.SegmentID(len(sch.Segments) + 1), Name: name, Text: text})
	}
	add("s0", "age > 3")
	for i := range 40 {
		add(fmt.Sprint("s", i+1), fmt.Sprintf("IN SEGMENT s%d AND IN SEGMENT s%[1]d", i))
	}
	refused(t, "COUNT IN SEGMENT s40", sch, "the segments that this refers to are too many")
	if _, err := bindAny(statement(t, "COUNT IN SEGMENT s10"), sch, csv); err != nil {
		t.Error(err)
	}
	sch.Segments = sch.Segments[:1]
	for i := range 300 {
		add(fmt.Sprint("s", i+1), fmt.Sprint("IN SEGMENT s", i))
	}
	refused(t, "COUNT IN SEGMENT s300", sch, "at most 200 deep")
	if _, err := bindAny(statement(t, "COUNT IN SEGMENT s150"), sch, csv); err != nil {
		t.Error(err)
	}
}

// TestLongTerms compares a long list with a long term of GROUP BY.
func TestLongTerms(t *testing.T) {
	long := strings.Repeat("age + ", 5_000) + "1"
	text := "SELECT " + long + " + 2 FROM contacts GROUP BY " + long + " + 3"
	refused(t, text, shop("UTC"), "too long to be compared with the terms of GROUP BY")
	refused(t, "SELECT age + 1 + 2 FROM contacts GROUP BY age + 1 + 3", shop("UTC"), "age is neither in GROUP BY")
}

func TestLimitsOfSegments(t *testing.T) {
	sch := shop("UTC")
	for i := range schema.MaxSegments {
		sch.Segments = append(sch.Segments, schema.Segment{ID: schema.SegmentID(i + 1), Name: fmt.Sprint("s", i), Text: "age > 3"})
	}
	refused(t, "CREATE SEGMENT one_more AS age > 3", sch, "at most 10000 segments")
	refused(t, "CREATE STATIC SEGMENT one_more FROM ('a')", sch, "at most 10000 segments")
	if _, err := bindAny(statement(t, "CREATE OR REPLACE SEGMENT s1 AS age > 4"), sch, csv); err != nil {
		t.Error(err)
	}
	sch.Segments = nil
	refused(t, "CREATE SEGMENT long AS country = '"+strings.Repeat("x", schema.MaxSegmentText)+"'", sch, "at most 262144 bytes long")
	ids := &ast.AlterSegment{}
	for range schema.MaxListValues + 1 {
		ids.IDs = append(ids.IDs, &ast.Literal{Kind: ast.LitText, Text: "a"})
	}
	if _, err := write.SegmentIDs(ids.IDs, options()); err == nil || !strings.Contains(err.Error(), "at most 100000 values") {
		t.Error(err)
	}
	name := ast.Ident{Name: "a\x01"}
	if _, err := write.CreateSegment(&ast.CreateSegment{Name: name, IDs: []ast.Expr{}, Kind: ast.SegmentStatic}, sch, options()); err == nil {
		t.Error("a name with a control character was taken")
	}
}

// TestMutualSegments changes segments so that they would refer to each other over others.
func TestMutualSegments(t *testing.T) {
	sch := shop("UTC")
	for i, text := range []string{"age > 3", "IN SEGMENT s0", "IN SEGMENT s1 OR age > 4", "IN SEGMENT s2"} {
		uses := []schema.SegmentID{}
		if i > 0 {
			uses = append(uses, schema.SegmentID(i))
		}
		sch.Segments = append(sch.Segments, schema.Segment{ID: schema.SegmentID(i + 1), Name: fmt.Sprint("s", i), Text: text, Uses: uses})
	}
	refused(t, "CREATE OR REPLACE SEGMENT s0 AS age > 3 AND IN SEGMENT s3", sch, "the segment would refer to itself: s0 → s3 → s2 → s1 → s0")
	if _, err := bindAny(statement(t, "CREATE OR REPLACE SEGMENT s2 AS IN SEGMENT s0"), sch, csv); err != nil {
		t.Error(err)
	}
	sch.Segments[0].Text = "IN SEGMENT s3" // as only a bug could leave it
	refused(t, "COUNT IN SEGMENT s2", sch, "in a circle: s2 → s1 → s0 → s3 → s2")
}

// TestTreesWithoutWhere holds what the parser holds too, for trees that no text made.
func TestTreesWithoutWhere(t *testing.T) {
	contacts, purchase := ast.Ident{Name: "contacts"}, ast.Ident{Name: "purchase"}
	for _, s := range []ast.Stmt{&ast.Update{Table: contacts}, &ast.DeleteEvents{From: purchase}, &ast.DeleteEvents{From: contacts}} {
		if _, err := bindAny(s, shop("UTC"), csv); err == nil || !strings.Contains(err.Error(), "without WHERE") && !strings.Contains(err.Error(), "are no events") {
			t.Errorf("%T: %v", s, err)
		}
	}
}

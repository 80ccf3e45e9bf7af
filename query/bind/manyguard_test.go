package bind_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// manyRefused holds that a statement over the crowd is refused with certain words.
func manyRefused(t *testing.T, s ast.Stmt, want string) {
	t.Helper()
	if _, err := bindMany(s, crowd()); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%T: %v, want %s", s, err, want)
	}
}

// TestLongLists binds a list of 100,000 values, which are those of the list and no copy.
func TestLongLists(t *testing.T) {
	rows := &longList{}
	for i := range schema.MaxListValues {
		rows.values = append(rows.values, schema.Value{Kind: schema.KindText, S: fmt.Sprint(i)})
	}
	stmt := statement(t, "COUNT country IN LIST eu AND DID purchase[category IN LIST eu] AND IN TOP 5 BY ltv AMONG city IN LIST eu")
	opt := bind.Options{Clock: clock, Tables: lists{3: rows}}
	sch := crowd()
	q, err := bind.Query(stmt, sch, opt)
	if err != nil {
		t.Fatal(err)
	}
	in, ok := q.Where.(*plan.And).Terms[0].(*plan.In)
	if !ok || len(in.Values) != schema.MaxListValues || &in.Values[0] != &rows.values[0] || in.List != 3 || in.Version != 9 {
		t.Errorf("%T of %d values of list %d, version %d", q.Where, len(in.Values), in.List, in.Version)
	}
	allocs := testing.AllocsPerRun(10, func() {
		if _, err := bind.Query(stmt, sch, opt); err != nil {
			t.Fatal(err)
		}
	})
	if allocs > 200 {
		t.Errorf("%v allocations", allocs)
	}
}

type longList struct{ values []schema.Value }

func (*longList) Version() uint64                     { return 9 }
func (l *longList) Len() int                          { return len(l.values) }
func (l *longList) Values(schema.Type) []schema.Value { return l.values }

// TestListsWithoutRows binds where nobody gave the rows of lists.
func TestListsWithoutRows(t *testing.T) {
	_, err := bind.Query(statement(t, "COUNT country IN LIST eu"), crowd(), bind.Options{Clock: clock})
	if err == nil || !strings.Contains(err.Error(), "does not hold the list eu yet") {
		t.Error(err)
	}
}

func segmentNames(n int) (out []ast.SegmentName) {
	for i := range n {
		out = append(out, ast.SegmentName{Name: ast.Ident{Name: fmt.Sprint("s", i)}})
	}
	return out
}

// TestTreesOfSets binds trees that no text makes, or that are too large.
func TestTreesOfSets(t *testing.T) {
	contacts, polish := ast.Ident{Name: "contacts"}, ast.SegmentName{Name: ast.Ident{Name: "polish"}}
	grouped := func(sets *ast.GroupSets) ast.Stmt {
		star := &ast.Aggregate{Fn: ast.Ident{Name: "count"}, Star: true}
		return &ast.Select{From: contacts, Group: []ast.Expr{sets}, Items: []ast.Item{{X: star}}}
	}
	manyRefused(t, &ast.Count{Where: &ast.GroupSets{Segments: []ast.SegmentName{polish}}}, "stand by themselves after GROUP BY")
	manyRefused(t, grouped(&ast.GroupSets{}), "takes 1 to 256 segments, not 0")
	manyRefused(t, grouped(&ast.GroupSets{Segments: segmentNames(257)}), "takes 1 to 256 segments, not 257")
	manyRefused(t, &ast.Overlap{}, "OVERLAP takes segments")
	manyRefused(t, &ast.Overlap{Names: segmentNames(17)}, "at most 16 segments, not 17")
	manyRefused(t, &ast.Count{Where: &ast.Transition{Segment: polish}}, "need a window")
	manyRefused(t, &ast.CreateWaterfall{Name: ast.Ident{Name: "w"}}, "1 to 256 parts, not 0")
	manyRefused(t, &ast.CreateWaterfall{Name: ast.Ident{Name: "a\x01"}, Parts: make([]ast.WaterfallPart, 1)}, "control characters")
	parts := make([]ast.WaterfallPart, 257)
	manyRefused(t, &ast.CreateWaterfall{Name: ast.Ident{Name: "w"}, Parts: parts}, "1 to 256 parts, not 257")
	manyRefused(t, &ast.CreateWaterfall{Name: ast.Ident{Name: "w"}, Parts: parts[:2]}, "the name of a part must not be empty")
	long := &ast.Literal{Kind: ast.LitText, Text: strings.Repeat("x", schema.MaxSegmentText/2)}
	is := &ast.Binary{Op: ast.OpEq, X: &ast.Name{Parts: []ast.Ident{{Name: "country"}}}, Y: long}
	parts = []ast.WaterfallPart{{Name: ast.Ident{Name: "a"}, Where: is}, {Name: ast.Ident{Name: "b"}, Where: is}}
	manyRefused(t, &ast.CreateWaterfall{Name: ast.Ident{Name: "w"}, Parts: parts}, "at most 262144 bytes long together")
	parts = []ast.WaterfallPart{{Name: ast.Ident{Name: "a"}}, {Name: ast.Ident{Name: "b"}, Where: is}}
	manyRefused(t, &ast.CreateWaterfall{Name: ast.Ident{Name: "w"}, Parts: parts}, "a has no condition")
}

// TestTops reads numbers of TOP as trees hold them.
func TestTops(t *testing.T) {
	ltv := &ast.Name{Parts: []ast.Ident{{Name: "ltv"}}}
	for _, c := range []struct {
		kind    ast.LitKind
		text    string
		percent bool
		want    string
	}{
		{ast.LitInt, "1", false, "(top 1 "}, {ast.LitInt, "100", true, "(top 100 percent"}, {ast.LitPercent, "5", false, "(top 5e-0 percent"},
		{ast.LitDecimal, "100.000", true, "(top 100000e-3 percent"}, {ast.LitDecimal, "0.000000000000000001", true, "(top 1e-18 percent"},
		{ast.LitDecimal, "100.0000000000000001", true, "100 at most"}, {ast.LitInt, "0", false, "nobody is in"}, {ast.LitFloat, "1e1", true, "100 at most"},
		{ast.LitInt, "101", true, "100 at most"}, {ast.LitInt, "99999999999999999999", false, "too large"}, {ast.LitFloat, "1e1", false, "whole number"},
	} {
		x := &ast.InTop{N: &ast.Literal{Kind: c.kind, Text: c.text}, Percent: c.percent, By: ltv}
		got, err := bindMany(&ast.Count{Where: x}, crowd())
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s %v: %s, want %s", c.text, c.percent, got, c.want)
		}
	}
}

// TestManySame nests OF SAME as deep as a statement may be.
func TestManySame(t *testing.T) {
	text := strings.Repeat("ANY OF SAME city (", 150) + "age > 3" + strings.Repeat(")", 150)
	q, err := bind.Query(statement(t, "COUNT "+text), crowd(), options())
	if err != nil || len(q.Relatives) != 150 || !inOrder(q) {
		t.Errorf("%v", err)
	}
	var many []string
	for i := range 2000 {
		many = append(many, fmt.Sprintf("IN TOP %d BY ltv", i%40+1))
	}
	q, err = bind.Query(statement(t, "COUNT "+strings.Join(many, " OR ")), crowd(), options())
	if err != nil || len(q.Relatives) != 40 {
		t.Errorf("%v, %d relatives", err, len(q.Relatives))
	}
	many = many[:0]
	for i := range schema.MaxRelatives + 1 {
		many = append(many, fmt.Sprintf("IN TOP %d BY ltv", i+1))
	}
	if _, err = bind.Query(statement(t, "COUNT "+strings.Join(many[1:], " OR ")), crowd(), options()); err != nil {
		t.Error(err)
	}
	_, err = bind.Query(statement(t, "COUNT "+strings.Join(many, " OR ")), crowd(), options())
	if err == nil || !strings.Contains(err.Error(), "in at most 256 ways") {
		t.Errorf("%d ranks: %v", len(many), err)
	}
}

// TestLimitsOfTables holds the limits of look-ups and lists.
func TestLimitsOfTables(t *testing.T) {
	sch := crowd()
	values := make([]ast.Expr, schema.MaxListValues+1)
	for i := range values {
		values[i] = &ast.Literal{Kind: ast.LitText, Text: "a"}
	}
	if _, err := write.ListValues(values, options()); err == nil || !strings.Contains(err.Error(), "at most 100000 values, not 100001") {
		t.Error(err)
	}
	for text, want := range map[string]string{strings.Repeat("x", schema.MaxSetValueBytes+1): "at most 4096 bytes", "a\xff": "valid UTF-8"} {
		if _, err := write.ListValues([]ast.Expr{&ast.Literal{Kind: ast.LitText, Text: text}}, options()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	fields := make([]ast.Field, schema.MaxProps+1)
	for i := range fields {
		fields[i] = ast.Field{Name: ast.Ident{Name: fmt.Sprint("c", i)}, Type: ast.TypeName{Name: "INT"}}
	}
	manyRefused(t, &ast.CreateLookup{Name: ast.Ident{Name: "l"}, Key: ast.Ident{Name: "k"}, Fields: fields}, "at most 500 columns")
	manyRefused(t, &ast.CreateLookup{Name: ast.Ident{Name: "l"}, Key: ast.Ident{Name: ""}, Fields: fields[:1]}, "must not be empty")
	manyRefused(t, &ast.CreateList{Name: ast.Ident{Name: strings.Repeat("x", 256)}}, "at most 255 bytes")
	for len(sch.Tables) < schema.MaxTables {
		sch.Tables = append(sch.Tables, schema.Table{ID: sch.NextTable, Name: fmt.Sprint("t", len(sch.Tables))})
	}
	for _, s := range []ast.Stmt{&ast.CreateLookup{Name: ast.Ident{Name: "l"}, Key: ast.Ident{Name: "k"}, Fields: fields[:1]}, &ast.CreateList{Name: ast.Ident{Name: "l"}}} {
		if _, err := bindMany(s, sch); err == nil || !strings.Contains(err.Error(), "at most 1000 look-ups and lists") {
			t.Errorf("%T: %v", s, err)
		}
	}
	if _, err := bindMany(&ast.CreateList{Name: ast.Ident{Name: "eu"}, Replace: true}, sch); err != nil {
		t.Error(err)
	}
	if got := write.NextTable(&schema.Schema{}); got != 1 {
		t.Errorf("the first table is %d", got)
	}
}

// TestTreesOfTables binds values that no text makes.
func TestTreesOfTables(t *testing.T) {
	b := &ast.Literal{Kind: ast.LitBool, Text: "TRUE"}
	manyRefused(t, &ast.AlterList{Name: ast.Ident{Name: "eu"}, Values: []ast.Expr{b}}, "a list holds texts and numbers")
	manyRefused(t, &ast.UpsertObject{Object: ast.Ident{Name: "pet"}, ID: b, Contact: b}, "an object's id is text")
	manyRefused(t, &ast.DeleteLookup{Lookup: ast.Ident{Name: "store"}, Key: b}, "a look-up's key is text")
	name := &ast.Name{Parts: []ast.Ident{{Name: "x"}}}
	manyRefused(t, &ast.AlterList{Name: ast.Ident{Name: "eu"}, Values: []ast.Expr{name}}, "is a name, but a value must stand here")
}

// TestParametersOfMany gives statements values that they do not ask for.
func TestParametersOfMany(t *testing.T) {
	for _, text := range []string{
		"UPSERT OBJECT pet $id FOR 'c'", "DELETE OBJECT pet 'p' FOR $id", "UPSERT LOOKUP store $id", "DELETE LOOKUP store $id",
		"CREATE LIST l ($id)", "ALTER LIST eu ADD $id", "CREATE WATERFALL w AS a: age > 3", "OVERLAP polish, buyers",
	} {
		s, err := parse.Statement(text)
		if err != nil {
			t.Fatal(err)
		}
		opt := options()
		opt.Params = map[string]schema.Value{"id": {Kind: schema.KindText, S: "x"}, "more": {}}
		if err := bindGivenMany(s, crowd(), opt); err == nil || !strings.Contains(err.Error(), "which the statement does not have") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func bindGivenMany(s ast.Stmt, sch *schema.Schema, opt bind.Options) (err error) {
	switch s := s.(type) {
	case *ast.UpsertObject:
		_, err = write.UpsertObject(s, sch, opt)
	case *ast.DeleteObject:
		_, err = write.DeleteObject(s, sch, opt)
	case *ast.UpsertLookup:
		_, err = write.UpsertLookup(s, sch, opt)
	case *ast.DeleteLookup:
		_, err = write.DeleteLookup(s, sch, opt)
	case *ast.CreateList:
		_, err = write.CreateList(s, sch, opt)
	case *ast.AlterList:
		_, err = write.AlterList(s, sch, opt)
	case *ast.CreateWaterfall:
		_, err = write.CreateWaterfall(s, sch, opt)
	default:
		_, err = bind.Query(s, sch, opt)
	}
	return err
}

// TestAddObject adds what open schema found missing, and nothing twice.
func TestAddObject(t *testing.T) {
	sch := crowd()
	props := []schema.Property{{Name: "species", Type: typ(schema.KindText)}, {Name: "colour", Type: typ(schema.KindText)}}
	got, err := write.AddObject(sch, "pet", props)
	if err != nil {
		t.Fatal(err)
	}
	pet, _ := got.Event("pet")
	if len(pet.Props) != 5 || pet.Props[4].Name != "colour" || got.Version != sch.Version+1 {
		t.Errorf("%+v", pet)
	}
	got, err = write.AddObject(sch, "house", props)
	house, ok := got.Event("house")
	if err != nil || !ok || !house.Object || house.Props[0].Name != schema.ObjectID || len(house.Props) != 3 {
		t.Errorf("%+v, %v", house, err)
	}
	if _, err := write.AddObject(sch, "contacts", nil); err == nil {
		t.Error("objects called contacts were taken")
	}
}

// TestNtileOfMany says where the mistake is.
func TestNtileOfMany(t *testing.T) {
	for _, n := range []string{"100001", "18446744073709551615"} {
		text := "COUNT ntile(" + n + ", age) = 1"
		_, err := bindAny(statement(t, text), shop("UTC"), csv)
		var d *diag.Error
		if !errors.As(err, &d) || d.Code != diag.Limit || d.Span.End == 0 {
			t.Errorf("%s: %v", text, err)
		}
	}
	if _, err := bindAny(statement(t, "COUNT ntile(100000, age) = 1"), shop("UTC"), csv); err != nil {
		t.Error(err)
	}
}

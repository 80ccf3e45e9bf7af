package bind_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// listRows is a list in memory.
type listRows []string

func (l listRows) Version() uint64 { return 7 }
func (l listRows) Len() int        { return len(l) }

func (l listRows) Values(t schema.Type) []schema.Value {
	var out []schema.Value
	for _, s := range l {
		i, err := strconv.ParseInt(s, 10, 64)
		switch {
		case t.Kind == schema.KindText:
			out = append(out, schema.Value{Kind: t.Kind, S: s})
		case t.Kind == schema.KindKey:
			out = append(out, schema.Value{Kind: t.Kind, I: int64(xxh3.HashString(s))})
		case err == nil:
			out = append(out, schema.Value{Kind: schema.KindInt, I: i})
		}
	}
	return out
}

// lists are the lists of the tests, by their ids.
type lists map[schema.TableID]bind.ListRows

func (l lists) Lookup(schema.TableID) plan.LookupRows { return nil }

func (l lists) List(id schema.TableID) bind.ListRows {
	if rows, ok := l[id]; ok {
		return rows
	}
	return nil
}

// crowd is the shop with segments, waterfalls, objects 7 pet, look-ups 1 store and 2 sale, and lists 3 eu, 4 ages,
// 5 unfinished and 6 far, of which this node has no rows.
func crowd() *schema.Schema {
	sch := shop("Europe/Warsaw")
	addSegments(sch)
	for _, g := range []schema.Segment{
		{Name: "rfm", Parts: []schema.Part{{Name: "champion", Text: "ltv > 100 AND DID purchase WITHIN 30d"}, {Name: "loyal", Text: "IN SEGMENT polish"}, {Name: "rest"}}, Attrs: []schema.AttrID{18}, Events: []schema.EventID{1}, Uses: []schema.SegmentID{1}},
		{Name: "big spenders", Text: "IN TOP 5 PERCENT BY ltv", Attrs: []schema.AttrID{18}},
		{Name: "spread", Parts: []schema.Part{{Name: "top", Text: "IN TOP 10 BY age"}, {Name: "broken", Text: "agee > 3"}, {Name: "last one", Text: "age > 2"}}},
		{Name: "europeans", Text: "country IN LIST eu", Tables: []schema.TableID{3}},
		{Name: "champions at home", Text: "IN SEGMENT rfm.champion AND country = 'PL'", Uses: []schema.SegmentID{12}},
		{Name: "their friends", Text: "IN SEGMENT \"champions at home\" OR age > 90", Uses: []schema.SegmentID{16}},
		{Name: "top of them", Text: "IN TOP 3 BY age AMONG IN SEGMENT polish", Uses: []schema.SegmentID{1}},
		{Name: "nested", Text: "IN TOP 5 BY ltv AMONG IN TOP 9 BY age", Attrs: []schema.AttrID{17, 18}},
		{Name: "active", Text: "IN BOTTOM 20 PERCENT BY recency(purchase)", Events: []schema.EventID{1}},
	} {
		g.ID = schema.SegmentID(len(sch.Segments) + 1)
		sch.Segments = append(sch.Segments, g)
	}
	sch.NextSegment = schema.SegmentID(len(sch.Segments) + 1)
	text := typ(schema.KindText)
	pet := schema.EventType{ID: 7, Name: "pet", Object: true}
	for _, p := range []schema.Property{{Name: schema.ObjectID, Type: text}, {Name: "species", Type: text}, {Name: "born", Type: typ(schema.KindDate)}, {Name: "weight", Type: decimal(1)}} {
		p.ID, sch.NextProp = sch.NextProp, sch.NextProp+1
		pet.Props = append(pet.Props, p)
	}
	sch.Events, sch.NextEvent = append(sch.Events, pet), 8
	sch.Tables = []schema.Table{
		{ID: 1, Name: "store", Key: "store_id", Columns: []schema.Column{{Name: "type", Type: text}, {Name: "opened", Type: typ(schema.KindDate)}, {Name: "size", Type: typ(schema.KindInt)}}},
		{ID: 2, Name: "sale", Key: "sale_id", Columns: []schema.Column{{Name: "off", Type: decimal(2)}}},
		{ID: 3, Name: "eu"}, {ID: 4, Name: "ages"}, {ID: 5, Name: "unfinished", Building: true}, {ID: 6, Name: "far"},
	}
	sch.NextTable = 7
	return sch
}

func crowdOptions(s ast.Stmt) bind.Options {
	opt := optionsOf(s)
	opt.Tables = lists{3: listRows{"AT", "DE", "PL"}, 4: listRows{"18", "x", "21"}}
	return opt
}

// TestGoldenMany runs testdata/many/*.txt, which are as those of TestGolden, over the crowd.
func TestGoldenMany(t *testing.T) {
	files, err := filepath.Glob("testdata/many/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) { goldenMany(t, file) })
	}
}

func goldenMany(t *testing.T, file string) {
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for block := range strings.SplitSeq(strings.TrimSpace(string(raw)), "\n\n") {
		stmt, want, _ := strings.Cut(block, "\n----\n")
		got := strings.TrimRight(answerMany(stmt), "\n")
		if !*rewrite && got != want {
			t.Errorf("%s\ngot\n%s\nwant\n%s", stmt, got, want)
		}
		fmt.Fprintf(&out, "%s\n----\n%s\n\n", stmt, got)
	}
	if *rewrite {
		if err := os.WriteFile(file, []byte(strings.TrimRight(out.String(), "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func answerMany(block string) string {
	sch := crowd()
	text := ""
	for line := range strings.SplitSeq(block, "\n") {
		switch {
		case line == "# strict":
			sch.Options.Mode = schema.Strict
		case !strings.HasPrefix(line, "#"):
			text += line
		}
	}
	s, err := parse.Statement(text)
	if err != nil {
		return rendered(err, text)
	}
	if again, err := parse.Statement(print.Stmt(s)); err != nil || print.Stmt(again) != print.Stmt(s) {
		return "it is printed as " + print.Stmt(s)
	}
	out, err := bindMany(s, sch)
	if err != nil {
		return rendered(err, text)
	}
	return out
}

// bindMany binds what is about objects, tables and waterfalls; bindAny the rest.
func bindMany(s ast.Stmt, sch *schema.Schema) (string, error) {
	opt := crowdOptions(s)
	switch s := s.(type) {
	case *ast.CreateObject:
		return changed(sch, func() (*schema.Schema, error) { return write.CreateObject(s, sch) })
	case *ast.UpsertObject:
		p, err := write.UpsertObject(s, sch, opt)
		return objectText(p), err
	case *ast.DeleteObject:
		p, err := write.DeleteObject(s, sch, opt)
		if err != nil {
			return "", err
		}
		return fmt.Sprintf("object %d of %s: %s", p.Type.ID, p.Contact, p.ID), nil
	case *ast.CreateLookup:
		t, err := write.CreateLookup(s, sch, opt)
		return fmt.Sprintf("%+v", t), err
	case *ast.UpsertLookup:
		p, err := write.UpsertLookup(s, sch, opt)
		return lookupText(p), err
	case *ast.DeleteLookup:
		p, err := write.DeleteLookup(s, sch, opt)
		return lookupText(p), err
	case *ast.CreateList:
		t, err := write.CreateList(s, sch, opt)
		if err != nil {
			return "", err
		}
		values, err := write.ListValues(s.Values, opt)
		return fmt.Sprintf("%+v %q", t, values), err
	case *ast.AlterList:
		p, err := write.AlterList(s, sch, opt)
		if err != nil {
			return "", err
		}
		return fmt.Sprintf("list %d add=%v %q", p.Table.ID, p.Add, p.Values), nil
	case *ast.CreateWaterfall:
		g, err := write.CreateWaterfall(s, sch, opt)
		return waterfallText(g), err
	case *ast.Watch:
		_, err := bind.Watch(s, sch, opt)
		return "", err
	}
	return bindRest(s, sch, opt)
}

func bindRest(s ast.Stmt, sch *schema.Schema, opt bind.Options) (string, error) {
	switch s := s.(type) {
	case *ast.CreateSegment:
		g, err := write.CreateSegment(s, sch, opt)
		return waterfallText(g), err
	case *ast.CopyFrom:
		p, err := write.Mapping(s, petColumns, sch, opt)
		return tableMappingText(p), err
	case *ast.Update:
		p, err := write.Update(s, sch, opt)
		return updateText(p), err
	case *ast.Drop:
		if s.Kind == ast.KindWaterfall || s.Kind == ast.KindSegment {
			id, err := write.DropSegment(s, sch)
			return fmt.Sprintf("drop segment %d", id), err
		}
		if s.Kind == ast.KindList || s.Kind == ast.KindLookup {
			id, err := write.DropTable(s, sch)
			return fmt.Sprintf("drop table %d", id), err
		}
	case *ast.Rename:
		if s.Kind == ast.KindWaterfall || s.Kind == ast.KindSegment {
			g, err := write.RenameSegment(s, sch)
			return waterfallText(g), err
		}
		if s.Kind == ast.KindList || s.Kind == ast.KindLookup {
			t, err := write.RenameTable(s, sch)
			return fmt.Sprintf("%+v", t), err
		}
	case *ast.Count, *ast.Select, *ast.Overlap:
		q, err := bind.Query(s, sch, opt)
		if err != nil {
			return "", err
		}
		if !inOrder(q) {
			return "a relative holds one that comes after it", nil
		}
		return strings.TrimPrefix(q.String(), fmt.Sprintf("clock %d\n", clock)), nil
	}
	return bindAny(s, sch, csv)
}

var relativeNumber = regexp.MustCompile(`relative(\d+)`)

// inOrder says whether each relative holds only those before it.
func inOrder(q *plan.Query) bool {
	for i, r := range q.Relatives {
		for _, m := range relativeNumber.FindAllStringSubmatch(plan.RelativeString(r), -1) {
			if n, _ := strconv.Atoi(m[1]); n >= i {
				return false
			}
		}
	}
	return true
}

// petColumns is the header of the file that COPY reads.
var petColumns = []names.Column{{Name: "owner", Text: true}, {Name: "id", Text: true}, {Name: "contact", Text: true}, {Name: "species", Text: true},
	{Name: "born", Text: true}, {Name: "store_id", Text: true}, {Name: "type", Text: true}, {Name: "colour", Text: true}, {Name: "time", Text: true}}

func changed(sch *schema.Schema, f func() (*schema.Schema, error)) (string, error) {
	before := schemaText(sch)
	out, err := f()
	if err != nil {
		return "", err
	}
	return diff(before, schemaText(out)), nil
}

func objectText(p *write.ObjectPlan) string {
	if p == nil {
		return ""
	}
	out := fmt.Sprintf("object %d %s new=%v, contact %s, id %s", p.Type.ID, p.Type.Name, p.NewType, p.Contact, p.ID)
	for _, a := range p.NewProps {
		out += fmt.Sprintf("\nnew %s %s", a.Name, a.Type)
	}
	for _, v := range p.Sets {
		out += "\n" + v.Prop.Name + " = " + valueOrNull(v.Value)
	}
	return out
}

func valueOrNull(x plan.Expr) string {
	if x == nil {
		return "null"
	}
	return plan.String(x)
}

func lookupText(p *write.LookupRow) string {
	if p == nil {
		return ""
	}
	out := fmt.Sprintf("look-up %d, key %s", p.Table.ID, p.Key)
	for _, v := range p.Sets {
		out += "\n" + p.Table.Columns[v.Column].Name + " = " + valueOrNull(v.Value)
	}
	return out
}

func waterfallText(g *schema.Segment) string {
	if g == nil {
		return ""
	}
	out := segmentText(g)
	if len(g.Tables) > 0 {
		out += fmt.Sprintf(" tables %v", g.Tables)
	}
	for _, p := range g.Parts {
		out += fmt.Sprintf("\npart %s: %s", p.Name, p.Text)
	}
	return out
}

func tableMappingText(p *write.MappingPlan) string {
	if p == nil {
		return ""
	}
	if p.Table == nil && (p.Event == nil || !p.Event.Object) {
		return mappingText(p)
	}
	var out string
	if p.Table != nil {
		out = "look-up " + p.Table.Name
	} else {
		out = fmt.Sprintf("object %d, contact = %s, time %v, event_id %v", p.Event.ID, plan.String(p.Contact), p.Time, p.EventID)
	}
	out += "\nkey = " + plan.String(p.Key)
	for _, a := range p.NewProps {
		out += fmt.Sprintf("\nnew %s %s", a.Name, a.Type)
	}
	for _, a := range p.Props {
		out += fmt.Sprintf("\n%s = %s", a.Prop.Name, plan.String(a.X))
	}
	for _, a := range p.Columns {
		out += fmt.Sprintf("\n%s = %s", p.Table.Columns[a.Column].Name, plan.String(a.X))
	}
	return out
}

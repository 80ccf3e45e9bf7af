package wire

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Every plan of the corpus and of the differential tests makes the round trip in engine/enginetest.

var rewrite = flag.Bool("rewrite", false, "write testdata/fields.txt anew")

// table is every look-up and list, in one version.
type table struct {
	plan.LookupRows
	version uint64
}

func (t table) Lookup(schema.TableID) plan.LookupRows { return t }
func (t table) List(schema.TableID) bind.ListRows     { return t }
func (t table) Version() uint64                       { return t.version }
func (t table) Values(schema.Type) []schema.Value {
	return slices.Repeat([]schema.Value{{Kind: schema.KindInt, I: 7}}, 1000)
}

var age = &plan.Attr{ID: 20, T: plan.Of(schema.KindInt)}

func encoded(t testing.TB, where plan.Expr, wholeLists bool) Encoded {
	t.Helper()
	e, err := Encode(&plan.Query{Where: where}, wholeLists)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestSharedNodesStayShared(t *testing.T) {
	var x plan.Expr = &plan.Const{Value: schema.Value{Kind: schema.KindFloat, F: math.Copysign(0, -1)}}
	for range 16 {
		x = &plan.Arith{X: x, Y: x}
	}
	sent := encoded(t, x, false)
	q, nodes, err := Decode(sent.Bytes, nil)
	if err != nil || len(sent.Bytes) > 300 {
		t.Fatal(len(sent.Bytes), "bytes", err)
	}
	if sum := q.Where.(*plan.Arith); sum.X != sum.Y || !math.Signbit(nodes[0].(*plan.Const).Value.F) {
		t.Error("the operands are two nodes, or zero has lost its sign")
	}
	answer, _ := EncodeAnswer(&plan.Not{X: q.Where}, nodes)
	if back, err := DecodeAnswer[plan.Not](answer, sent.Nodes, nil); err != nil || back.X != x {
		t.Error("the answer does not point into the plan that was sent", err)
	}
}

func TestTablesGoByVersion(t *testing.T) {
	bound := table{version: 5}
	list := &plan.In{X: age, List: 1, Version: 5, Values: bound.Values(schema.Type{})}
	for _, x := range []plan.Expr{list, &plan.Look{Key: age, Lookup: 2, Rows: bound}} {
		sent := encoded(t, x, false).Bytes
		if q, _, err := Decode(sent, bound); err != nil || len(sent) > 100 || !reflect.DeepEqual(q.Where, x) {
			t.Errorf("%T in %d bytes: %v", x, len(sent), err)
		}
		if _, _, err := Decode(sent, table{version: 6}); !errors.Is(err, ErrOtherTable) {
			t.Errorf("%T of another version: %v", x, err)
		}
	}
	if q, _, err := Decode(encoded(t, list, true).Bytes, nil); err != nil || !reflect.DeepEqual(q.Where, list) {
		t.Error("a whole list:", err)
	}
}

func TestNewerRelease(t *testing.T) {
	type Member struct { // with a new field
		plan.Expr
		Attr  schema.AttrID
		Since int64
	}
	type Novel struct{ plan.Expr }
	if q, _, err := Decode(encoded(t, &Member{Attr: 3}, false).Bytes, nil); err != nil || q.Where.(*plan.Member).Attr != 3 {
		t.Error("a new field that is not used:", err)
	}
	for _, x := range []plan.Expr{&Member{Since: 1}, &Novel{}, &plan.Cmp{Op: plan.Ge + 1}} {
		if _, _, err := Decode(encoded(t, x, false).Bytes, nil); !errors.Is(err, ErrUnknown) {
			t.Errorf("%+v: %v", x, err)
		}
	}
}

func TestDamage(t *testing.T) {
	did := &plan.Did{Sel: &plan.Selector{Keep: map[schema.EventID]int64{1: 2}, Filter: &plan.In{X: age}}}
	sent := encoded(t, &plan.And{Terms: []plan.Expr{did, did, age}}, false).Bytes
	for i := range sent {
		if _, _, err := Decode(sent[:i], table{}); err == nil {
			t.Errorf("the first %d bytes are taken for a plan", i)
		}
		for b := range 256 {
			damaged := bytes.Clone(sent)
			damaged[i] = byte(b)
			Decode(damaged, table{}) // must not panic
		}
	}
	var deep plan.Expr = age
	for range maxDepth {
		deep = &plan.Not{X: deep}
	}
	if _, _, err := Decode(encoded(t, deep, false).Bytes, nil); err == nil {
		t.Error("any depth is taken")
	}
}

// FuzzDecode: any bytes are a plan or an error.
func FuzzDecode(f *testing.F) {
	did := &plan.Did{Sel: &plan.Selector{Keep: map[schema.EventID]int64{1: 2}, Filter: &plan.In{X: age}}}
	list := &plan.In{X: age, List: 1, Values: table{}.Values(schema.Type{})}
	for _, x := range []plan.Expr{&plan.And{Terms: []plan.Expr{did, did, age}}, list, &plan.Look{Key: age, Lookup: 2, Rows: table{}}} {
		f.Add(encoded(f, x, false).Bytes)
	}
	f.Fuzz(func(t *testing.T, sent []byte) {
		if q, _, err := Decode(sent, table{}); err == nil && q == nil {
			t.Fatal("neither a plan nor an error")
		}
	})
}

// TestFields fails where a change of package plan changes what other releases read.
func TestFields(t *testing.T) {
	lines := map[string]bool{}
	var visit func(reflect.Type)
	visit = func(typ reflect.Type) {
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Map:
			visit(typ.Elem())
		case reflect.Uint8:
			if last, ok := lastConstants[typ]; ok {
				lines[fmt.Sprintln(typ, "up to", last)] = true
			} else if typ.PkgPath() != "" {
				t.Errorf("%v is not in lastConstants", typ)
			}
		case reflect.Struct:
			for f := range typ.Fields() {
				if !f.IsExported() {
					t.Errorf("%v.%s would not be sent", typ, f.Name)
				}
				lines[fmt.Sprintf("%v.%s %v\n", typ, f.Name, f.Type)] = true
				visit(f.Type)
			}
		}
	}
	visit(reflect.TypeFor[plan.Query]())
	for _, typ := range nodeTypes {
		visit(typ)
	}
	got := strings.Join(slices.Sorted(maps.Keys(lines)), "")
	if *rewrite {
		os.WriteFile("testdata/fields.txt", []byte(got), 0o644)
	}
	if want, _ := os.ReadFile("testdata/fields.txt"); got != string(want) {
		t.Error("plans have other fields: run with -rewrite, and see that fields were only added, and constants only at the end")
	}
}

package storage_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/tile"
)

// shardWithHistories has an attribute of each of some kinds. The first so many have a history.
func shardWithHistories(tb testing.TB, histories int, kinds ...schema.Kind) *storage.Shard {
	sch := schema.New(1, "base", schema.BaseOptions{Spread: 1})
	for i, kind := range kinds {
		a := schema.Attribute{ID: sch.NextAttr, Name: fmt.Sprint("a", i), Type: schema.Type{Kind: kind}}
		sch.NextAttr++
		if i < histories {
			a.History = sch.NextEvent
			props := []schema.Property{{ID: sch.NextProp, Name: schema.HistoryOld, Type: a.Type}, {ID: sch.NextProp + 1, Name: schema.HistoryNew, Type: a.Type}}
			sch.Events = append(sch.Events, schema.EventType{ID: a.History, Name: schema.HistoryName(a.Name), Props: props})
			sch.NextEvent++
			sch.NextProp += 2
		}
		sch.Attrs = append(sch.Attrs, a)
	}
	decoded, err := change.DecodeSchema(change.EncodeSchema(nil, sch))
	if err != nil {
		tb.Fatal(err)
	}
	s := storage.New(slab.New(), &schema.Schema{})
	tb.Cleanup(s.Free)
	commitParts(tb, s, &change.Schema{To: decoded})
	return s
}

func commitParts(tb testing.TB, s *storage.Shard, parts ...change.Part) change.Result {
	p, err := s.Prepare(&change.Change{Parts: parts})
	if err != nil {
		tb.Fatal(err)
	}
	return p.Commit()
}

func drawCell(random *rand.Rand, kind schema.Kind, mayAdd bool) (change.Op, schema.Value) {
	ops := []change.Op{change.OpSkip, change.OpSet, change.OpSet, change.OpNull, change.OpFill}
	v := schema.Value{Kind: kind}
	switch kind {
	case schema.KindInt:
		v.I = []int64{0, 1, -1, math.MaxInt64}[random.IntN(4)]
	case schema.KindFloat:
		v.F = []float64{0, 0.5, math.MaxFloat64}[random.IntN(3)]
	case schema.KindText:
		v.S = []string{"", "free", "pro"}[random.IntN(3)]
	case schema.KindSet:
		v.Set = [][]string{nil, {"a"}, {"b", "a"}, {"c"}}[random.IntN(4)]
	default:
		v.I = random.Int64N(2)
	}
	if mayAdd && kind == schema.KindSet {
		ops = append(ops, change.OpRemove)
	}
	if mayAdd && (kind == schema.KindSet || v.Type().Numeric()) {
		ops = append(ops, change.OpAdd)
	}
	op := ops[random.IntN(len(ops))]
	if op == change.OpSkip || op == change.OpNull {
		v = schema.Value{}
	}
	return op, v
}

func drawUpsert(random *rand.Rand, sch *schema.Schema, contacts int) *change.Upsert {
	part := &change.Upsert{Stamp: 1000, Existing: random.IntN(5) == 0} // all changes are within one millisecond
	mayAdd := random.IntN(2) == 0
	onlyIntegersAdd := random.IntN(2) == 0
	var rows change.Rows
	for range 1 + random.IntN(4) {
		part.IDs.AppendString(fmt.Sprint("c", random.IntN(contacts)))
		rows.Begin()
		for _, a := range sch.Attrs {
			op, v := drawCell(random, a.Type.Kind, mayAdd && (a.Type.Kind == schema.KindInt || !onlyIntegersAdd))
			rows.Put(uint32(a.ID), a.Type, op, v)
		}
	}
	part.Cols = rows.Columns()
	return part
}

func storedValue(s *storage.Shard, attr schema.AttrID, row uint32) schema.Value {
	if c, place := s.Cell(attr, row); c != nil {
		return c.Value(place).Clone()
	}
	return schema.Value{}
}

// recordedChanges returns the old and the new value of each event of a contact.
func recordedChanges(s *storage.Shard, history *schema.EventType, row uint32) (all [][2]schema.Value) {
	var reader tile.PropReader
	for found := range s.Events.EventsOf(history.ID, row, 0, math.MaxInt64) {
		var pair [2]schema.Value
		for i, p := range history.Props {
			if values, position := reader.At(found.Block, p.ID, found.Index); values != nil {
				pair[i] = values.Value(position).Clone()
				slices.Sort(pair[i].Set)
			}
		}
		all = append(all, pair)
	}
	return all
}

// The events are found before the commit, and must be what the commit then does.
func TestHistoryHasExactlyTheChangesOfStoredValues(t *testing.T) {
	testseed.SkipIfQuick(t)
	const contacts, histories = 12, 5
	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	s := shardWithHistories(t, histories, schema.KindText, schema.KindInt, schema.KindFloat, schema.KindSet, schema.KindBool, schema.KindInt)
	type cell struct {
		attr schema.AttrID
		row  uint32
	}
	values, want := map[cell]schema.Value{}, map[cell][][2]schema.Value{}
	rejected := 0
	for round := range 400 {
		parts := []change.Part{drawUpsert(random, s.Schema(), contacts)}
		if random.IntN(4) == 0 {
			parts = append(parts, drawUpsert(random, s.Schema(), contacts))
		}
		done := commitParts(t, s, parts...)
		rejected += len(done.Rejected)
		if done.Events != 0 {
			t.Fatalf("the result counts %d events that the caller has not sent", done.Events)
		}
		for _, a := range s.Schema().Attrs[:histories] {
			history, _ := s.Schema().HistoryOf(a)
			for row := range uint32(s.Rows()) {
				at, is := cell{a.ID, row}, storedValue(s, a.ID, row)
				if !reflect.DeepEqual(is, values[at]) {
					want[at] = append(want[at], [2]schema.Value{values[at], is})
					values[at] = is
				}
				if got := recordedChanges(s, history, row); !reflect.DeepEqual(got, want[at]) {
					t.Fatalf("round %d, %s of row %d:\n got %v\nwant %v", round, a.Name, row, got, want[at])
				}
			}
		}
	}
	if rejected == 0 {
		t.Error("no sum has overflowed")
	}
}

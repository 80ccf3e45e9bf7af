package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// plainly converts by texts, slowly: values become what their text says, and what says nothing of the kind does not fit.
func plainly(v schema.Value, t schema.Type) (schema.Value, bool) {
	out := schema.Value{Kind: t.Kind, Scale: t.Scale}
	text := plainText(v)
	var err error
	switch t.Kind {
	case schema.KindText:
		out.S = text
	case schema.KindSet:
		out.Set = []string{text}
	case schema.KindFloat:
		out.F, err = strconv.ParseFloat(text, 64)
	case schema.KindBool:
		out.I = map[string]int64{"1": 1}[text]
		if text != "0" && text != "1" {
			err = strconv.ErrSyntax
		}
	default:
		whole, part, _ := strings.Cut(text, ".")
		if len(part) > int(t.Scale) {
			return out, false
		}
		out.I, err = strconv.ParseInt(whole+part+strings.Repeat("0", int(t.Scale)-len(part)), 10, 64)
	}
	return out, err == nil
}

func plainText(v schema.Value) string {
	switch v.Kind {
	case schema.KindText:
		return v.S
	case schema.KindFloat:
		return strconv.FormatFloat(v.F, 'f', -1, 64)
	case schema.KindSet:
		return strings.Join(v.Set, ",")
	}
	return number(v.I, schema.Type{Kind: v.Kind, Scale: v.Scale})
}

func plainCaster(_ *schema.Schema, c schema.Conversion) column.Cast {
	return func(v schema.Value) (schema.Value, bool) { return plainly(v, c.Type) }
}

// converted returns the schema with a change of type under way, and with the change done.
func converted(was *schema.Schema, event schema.EventID, from uint32, t schema.Type) (pending, done *schema.Schema) {
	pending = was.Clone()
	pending.Version++
	c := schema.Conversion{Event: event, From: from, To: uint32(pending.NextAttr), Type: t, Pending: true}
	if event == 0 {
		pending.NextAttr++
	} else {
		c.To = uint32(pending.NextProp)
		pending.NextProp++
	}
	pending.Conversions = append(pending.Conversions, c)
	done = pending.Clone()
	done.Version++
	done.Conversions[len(done.Conversions)-1].Pending = false
	for i := range done.Attrs {
		if event == 0 && uint32(done.Attrs[i].ID) == from {
			done.Attrs[i].ID, done.Attrs[i].Type = schema.AttrID(c.To), t
		}
	}
	for i := range done.Events {
		for k := range done.Events[i].Props {
			if p := &done.Events[i].Props[k]; done.Events[i].ID == event && uint32(p.ID) == from {
				p.ID, p.Type = schema.PropID(c.To), t
			}
		}
	}
	return pending, done
}

var someTypes = []schema.Type{
	{Kind: schema.KindBool}, {Kind: schema.KindInt}, {Kind: schema.KindFloat}, {Kind: schema.KindDecimal, Scale: 2}, {Kind: schema.KindDecimal, Scale: 6},
	{Kind: schema.KindText}, {Kind: schema.KindDate}, {Kind: schema.KindTimestamp}, {Kind: schema.KindSet}, {Kind: schema.KindKey},
}

// retype gives a random attribute another type, in the shard and in the model.
func (w *world) retype() {
	was := w.s.Schema()
	a := was.Attrs[w.r.IntN(len(was.Attrs))]
	t := someTypes[w.r.IntN(len(someTypes))]
	pending, done := converted(was, 0, uint32(a.ID), t)
	to := schema.AttrID(done.Conversions[len(done.Conversions)-1].To)
	misfits, next := uint64(0), cloneModel(w.model)
	for _, c := range next {
		if v, ok := c.values[a.ID]; ok {
			delete(c.values, a.ID)
			if x, fits := plainly(v, t); fits {
				c.values[to] = x
			} else {
				misfits++
			}
		}
	}
	step := done
	if w.r.IntN(2) == 0 { // else the shard missed the version between
		step = pending
	}
	res := w.apply(&change.Schema{To: step})
	var told change.Misfits
	if len(res.Misfits) > 0 {
		told = res.Misfits[0]
	}
	if told.N != misfits || len(told.Shown) != int(min(misfits, change.MaxMisfits)) || misfits > 0 && told.To != uint32(to) {
		w.fatalf("%v to %v: %+v, want %d", a.Type, t, told, misfits)
	}
	for _, m := range told.Shown {
		if !sameValue(w.model[m.Contact].values[a.ID], m.Value) {
			w.fatalf("%q has %+v, not %+v", m.Contact, w.model[m.Contact].values[a.ID], m.Value)
		}
	}
	if w.r.IntN(4) == 0 {
		both := cloneModel(next)
		for id, c := range both {
			if v, ok := w.model[id].values[a.ID]; ok && step == pending {
				c.values[a.ID] = v
			}
		}
		w.model = both
		w.restore()
	}
	if step == pending {
		w.apply(&change.Schema{To: done})
	}
	w.model = next
	w.check(&w.s.View, w.model)
}

// TestConversions changes types between random changes; a map says what must be there.
func TestConversions(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	for _, ids := range []int{1, 20, 1200, 6000} {
		t.Run(fmt.Sprint(ids), func(t *testing.T) {
			w := newWorld(t, testseed.Draw(t), ids)
			w.s.CastWith(plainCaster)
			for range 20 {
				w.step()
				w.s.CastWith(plainCaster) // a restored shard is told again
				w.retype()
				w.s.CastWith(plainCaster)
			}
		})
	}
}

// TestConversionIsUndone holds that a change of type that was begun leaves nothing behind once it is given up.
func TestConversionIsUndone(t *testing.T) {
	w := newWorld(t, testseed.Draw(t), 500)
	w.s.CastWith(plainCaster)
	for range 5 {
		w.step()
		w.s.CastWith(plainCaster)
	}
	was := w.s.Schema()
	pending, _ := converted(was, 0, uint32(schema.FirstAttrID)+1, schema.Type{Kind: schema.KindText})
	w.apply(&change.Schema{To: pending})
	part := &change.Upsert{Stamp: 1, Cols: []change.Column{{ID: uint32(schema.FirstAttrID) + 1, Type: schema.Type{Kind: schema.KindInt}, Ints: []int64{1}}}}
	part.IDs.AppendString("x")
	if _, err := w.s.Prepare(&change.Change{Parts: []change.Part{part}}); err == nil || !strings.Contains(err.Error(), "another type") {
		w.fatalf("a write meanwhile: %v", err)
	}
	undone := was.Clone()
	undone.Version, undone.NextAttr = pending.Version+1, pending.NextAttr
	w.apply(&change.Schema{To: undone})
	w.check(&w.s.View, w.model)
	w.restore()
}

// TestLateWrites holds that a change that was made before a change of type does what it would have done before it.
func TestLateWrites(t *testing.T) {
	s := New(slab.New(), testSchema())
	s.CastWith(plainCaster)
	integer, text := schema.Type{Kind: schema.KindInt}, schema.Type{Kind: schema.KindText}
	old := uint32(schema.FirstAttrID) + 1
	apply := func(part change.Part) change.Result {
		t.Helper()
		p, err := s.Prepare(&change.Change{Parts: []change.Part{part}})
		if err != nil {
			t.Fatal(err)
		}
		return p.Commit()
	}
	upsert := func(typ schema.Type, op change.Op, values ...schema.Value) change.Result {
		t.Helper()
		u := &change.Upsert{Stamp: 1}
		var rows change.Rows
		for i, v := range values {
			u.IDs.AppendString(fmt.Sprint("c", i))
			rows.Begin()
			rows.Put(old, typ, op, v)
		}
		u.Cols = rows.Columns()
		return apply(u)
	}
	value := func(id string) string {
		row, ok := s.Lookup([]byte(id))
		if ok {
			return strings.Clone(plainText(valueIn(&s.View, s.Schema().Attrs[1], row)))
		}
		return "nobody"
	}
	n := func(i int64) schema.Value { return schema.Value{Kind: schema.KindInt, I: i} }
	upsert(integer, change.OpSet, n(1), n(2))
	_, done := converted(s.Schema(), 0, old, schema.Type{Kind: schema.KindDecimal, Scale: 2})
	apply(&change.Schema{To: done})
	upsert(integer, change.OpAdd, n(1), n(2), n(3))
	if got := []string{value("c0"), value("c1"), value("c2")}; !slices.Equal(got, []string{"2.00", "4.00", "3.00"}) {
		t.Errorf("sums of before: %v", got)
	}
	_, done = converted(s.Schema(), 0, done.Conversions[0].To, text)
	apply(&change.Schema{To: done})
	_, done = converted(s.Schema(), 0, done.Conversions[1].To, integer)
	if res := apply(&change.Schema{To: done}); len(res.Misfits) != 1 || res.Misfits[0].N != 3 {
		t.Errorf("%+v", res.Misfits)
	}
	if res := upsert(integer, change.OpSet, n(7)); res.Rejected == nil || value("c0") != "0" {
		t.Errorf("7 became 7.00, a text, which is no INT: %+v, %s", res, value("c0"))
	}

	event := func(v ...int64) change.Result {
		t.Helper()
		tr := &change.Track{Event: 1, Stamp: 1, Props: []change.Column{{ID: uint32(schema.FirstPropID), Type: integer, Ints: v}}}
		for range v {
			tr.IDs.AppendString("e")
			tr.Times = append(tr.Times, 1000)
		}
		return apply(tr)
	}
	event(0, 1)
	_, done = converted(s.Schema(), 1, uint32(schema.FirstPropID), schema.Type{Kind: schema.KindBool})
	apply(&change.Schema{To: done})
	if res := event(1, 5, 0); res.Events != 2 || len(res.Rejected) != 1 || res.Rejected[0].Row != 1 {
		t.Errorf("%+v", res)
	}
	if got := propTexts(&s.View, 1, done.Events[0].Props[0].ID); !slices.Equal(got, []string{"0", "0", "1", "1"}) {
		t.Errorf("%v", got)
	}
}

// propTexts returns the values of a property of all events, sorted.
func propTexts(v *View, event schema.EventID, p schema.PropID) []string {
	var out []string
	for c := range v.Chunks() {
		if t := v.Tile(event, c); t != nil {
			for _, b := range t.Blocks() {
				var chunk column.Chunk
				some := b.PropInto(p, &chunk)
				for i := range b.Len() {
					if some && !chunk.Null(i) {
						out = append(out, strings.Clone(plainText(chunk.Value(i)))) // the block's memory may be freed
					}
				}
			}
		}
	}
	slices.Sort(out)
	return out
}

// TestConvertedEvents changes the type of a property of events that lie in blocks of all sizes.
func TestConvertedEvents(t *testing.T) {
	for _, n := range []int{1, 63, 64, 65, 767, 769, 5000} {
		seed := testseed.Draw(t)
		w := newWorld(t, seed, 1+n/3)
		w.s.CastWith(plainCaster)
		id, typ := uint32(schema.FirstPropID), schema.Type{Kind: schema.KindInt}
		for _, to := range []schema.Type{{Kind: schema.KindDecimal, Scale: 3}, {Kind: schema.KindFloat}, {Kind: schema.KindText}, {Kind: schema.KindSet}, {Kind: schema.KindText}, {Kind: schema.KindDecimal, Scale: 1}, {Kind: schema.KindInt}} {
			tr := w.track(n)
			var rows change.Rows
			for i := range n {
				rows.Begin()
				if v, ok := plainly(schema.Value{Kind: schema.KindInt, I: tr.Props[0].Ints[i] % 1000}, typ); ok && w.r.IntN(9) > 0 {
					rows.Put(id, typ, change.OpSet, v)
				}
			}
			tr.Props = rows.Columns()
			w.apply(tr)
			var want []string
			for _, text := range propTexts(&w.s.View, 1, schema.PropID(id)) {
				v, ok := plainly(schema.Value{Kind: schema.KindText, S: text}, to)
				if ok {
					want = append(want, plainText(v))
				}
			}
			slices.Sort(want)
			pending, done := converted(w.s.Schema(), 1, id, to)
			before := propTexts(&w.s.View, 1, schema.PropID(id))
			w.apply(&change.Schema{To: pending})
			if !slices.Equal(propTexts(&w.s.View, 1, schema.PropID(id)), before) {
				w.fatalf("%d events, %v to %v: the old values changed", n, typ, to)
			}
			w.apply(&change.Schema{To: done})
			w.apply(&change.Maintain{Stamp: w.clock + 1e12, Settling: settleAll})
			id, typ = done.Conversions[len(done.Conversions)-1].To, to
			if got := propTexts(&w.s.View, 1, schema.PropID(id)); !slices.Equal(got, want) {
				w.fatalf("%d events to %v:\n got %.200v\nwant %.200v", n, to, got, want)
			}
			var image bytes.Buffer
			if err := WriteImage(&w.s.View, &image); err != nil {
				w.fatalf("%v", err)
			}
			back, err := ReadImage(slab.New(), &image)
			if err != nil || StateHash(&back.View) != StateHash(&w.s.View) {
				w.fatalf("an image of %d events as %v: %v", n, to, err)
			}
			back.Free()
		}
	}
}

package storage

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
	"github.com/musterdb/muster/storage/tile"
)

// petSchema has a type of objects with a property of every kind of cell, and a type of events.
func petSchema() *schema.Schema {
	s := schema.New(1, "test", schema.BaseOptions{Spread: 1})
	s.Events = []schema.EventType{
		{ID: 1, Name: "open", Props: []schema.Property{{ID: 16, Name: "n", Type: schema.Type{Kind: schema.KindInt}}}},
		{ID: 2, Name: "pet", Object: true, Props: []schema.Property{
			{ID: 17, Name: schema.ObjectID, Type: schema.Type{Kind: schema.KindText}},
			{ID: 18, Name: "n", Type: schema.Type{Kind: schema.KindInt}}, {ID: 19, Name: "t", Type: schema.Type{Kind: schema.KindText}},
			{ID: 20, Name: "b", Type: schema.Type{Kind: schema.KindBool}}, {ID: 21, Name: "f", Type: schema.Type{Kind: schema.KindFloat}},
			{ID: 22, Name: "s", Type: schema.Type{Kind: schema.KindSet}},
		}},
	}
	s.NextEvent, s.NextProp = 3, 23
	return s
}

const petType = schema.EventID(2)

// zoo is a shard and a model of the objects of its contacts: a text for each object's properties by name.
type zoo struct {
	t     *testing.T
	seed  uint64
	r     *rand.Rand
	s     *Shard
	model map[string]map[string]map[string]string
	log   []*change.Change
}

func newZoo(t *testing.T, seed uint64) *zoo {
	return &zoo{t: t, seed: seed, r: rand.New(rand.NewPCG(seed, 5)), s: New(slab.New(), petSchema()), model: map[string]map[string]map[string]string{}}
}

func (z *zoo) fatalf(format string, args ...any) {
	z.t.Helper()
	z.t.Fatalf("seed %d: %s", z.seed, fmt.Sprintf(format, args...))
}

// props returns the type's properties but the id.
func (z *zoo) props() []schema.Property {
	ev, _ := z.s.Schema().EventByID(petType)
	return ev.Props[1:]
}

func (z *zoo) value(typ schema.Type) (schema.Value, string) {
	n := z.r.IntN(5)
	v := schema.Value{Kind: typ.Kind}
	switch typ.Kind {
	case schema.KindText:
		v.S = strings.Repeat("ż", n)
		return v, v.S
	case schema.KindFloat:
		v.F = float64(n) / 4
		return v, fmt.Sprint(v.F)
	case schema.KindSet:
		for i := range n {
			v.Set = append(v.Set, fmt.Sprint("e", i))
		}
		return v, strings.Join(v.Set, "+")
	case schema.KindBool:
		v.I = int64(n % 2)
	default:
		v.I = int64(n) * 100_000
	}
	return v, fmt.Sprint(v.I)
}

// upsert draws objects of a few contacts and says what becomes of the model.
func (z *zoo) upsert(rows, contacts, ids int) *change.Objects {
	o := &change.Objects{Stamp: 1_700_000_000_000, Event: petType}
	var cells change.Rows
	for range rows {
		contact, id := fmt.Sprint("c", z.r.IntN(contacts)), fmt.Sprint("p", z.r.IntN(ids))
		o.IDs.AppendString(contact)
		o.Objects.AppendString(id)
		if z.model[contact] == nil {
			z.model[contact] = map[string]map[string]string{}
		}
		if z.model[contact][id] == nil {
			z.model[contact][id] = map[string]string{}
		}
		cells.Begin()
		for _, p := range z.props() {
			switch z.r.IntN(4) {
			case 0:
				cells.Put(uint32(p.ID), p.Type, change.OpSet, schema.Value{})
				delete(z.model[contact][id], p.Name)
			case 1, 2:
				v, text := z.value(p.Type)
				cells.Put(uint32(p.ID), p.Type, change.OpSet, v)
				z.model[contact][id][p.Name] = text
			}
		}
	}
	o.Props = cells.Columns()
	return o
}

func (z *zoo) remove(rows, contacts, ids int) (o *change.Objects, found int) {
	o = &change.Objects{Event: petType, Delete: true}
	for range rows {
		contact, id := fmt.Sprint("c", z.r.IntN(contacts)), fmt.Sprint("p", z.r.IntN(ids))
		o.IDs.AppendString(contact)
		o.Objects.AppendString(id)
		if z.model[contact][id] != nil {
			delete(z.model[contact], id)
			found++
		}
	}
	return o, found
}

// leave deletes a contact and perhaps makes it anew in the same change.
func (z *zoo) leave(contacts int) *change.Delete {
	id := fmt.Sprint("c", z.r.IntN(contacts))
	delete(z.model, id)
	d := &change.Delete{}
	d.IDs.AppendString(id)
	return d
}

func (z *zoo) apply(parts ...change.Part) change.Result {
	z.t.Helper()
	ch := &change.Change{Parts: parts}
	if err := change.Validate(ch); err != nil {
		z.fatalf("%v", err)
	}
	z.log = append(z.log, ch)
	p, err := z.s.Prepare(ch)
	if err != nil {
		z.fatalf("%v", err)
	}
	return p.Commit()
}

// seen returns the objects of a view by contact.
func (z *zoo) seen(v *View) map[string]map[string]map[string]string {
	out := map[string]map[string]map[string]string{}
	for row := range uint32(v.Rows()) {
		if !v.Alive(row) {
			continue
		}
		contact := string(v.ID(row))
		out[contact] = map[string]map[string]string{}
		refs := v.Events.Timeline(nil, row)
		for _, ref := range refs {
			if ref.Event != petType {
				continue
			}
			id, props := z.object(ref)
			if ref.Time != 0 || out[contact][id] != nil {
				z.fatalf("contact %s has %s twice or at %d", contact, id, ref.Time)
			}
			out[contact][id] = props
		}
		if n := len(out[contact]); n > 0 {
			life := v.Tile(petType, int(row>>16)).Life()
			if last, ok := life.Last(uint16(row)); int(life.Count(uint16(row))) != n || !ok || last != 0 {
				z.fatalf("contact %s: %d objects, counted %d, last %d", contact, n, life.Count(uint16(row)), last)
			}
		}
	}
	return out
}

func (z *zoo) object(ref tile.Ref) (id string, props map[string]string) {
	ev, _ := z.s.Schema().EventByID(petType)
	props = map[string]string{}
	for _, p := range ev.Props {
		c := ref.Block.Prop(p.ID)
		if c == nil || c.Null(ref.Index) {
			continue
		}
		props[p.Name] = cellText(c, ref.Index)
	}
	id = props[schema.ObjectID]
	delete(props, schema.ObjectID)
	if got, want := ref.Block.IDs()[ref.Index], xxh3.HashString(id); got != want {
		z.fatalf("object %s has event_id %x, not %x", id, got, want)
	}
	return id, props
}

func cellText(c *column.Chunk, i int) string {
	switch c.Type().Kind {
	case schema.KindText:
		return string(c.Text(i))
	case schema.KindFloat:
		return fmt.Sprint(c.Float(i))
	case schema.KindSet:
		var all []string
		for j := range c.SetLen(i) {
			all = append(all, c.Dict().Text(c.SetCode(i, j)))
		}
		slices.Sort(all)
		return strings.Join(all, "+")
	}
	return fmt.Sprint(c.Int(i))
}

func (z *zoo) check(v *View) {
	z.t.Helper()
	got := z.seen(v)
	for contact, want := range z.model {
		if !maps.EqualFunc(got[contact], want, func(a, b map[string]string) bool { return maps.Equal(a, b) }) {
			z.fatalf("contact %s:\n got %v\nwant %v", contact, got[contact], want)
		}
	}
	if len(got) != len(z.model) {
		z.fatalf("%d contacts, want %d", len(got), len(z.model))
	}
}

// reread returns the shard that the image of this one makes.
func (z *zoo) reread() *Shard {
	z.t.Helper()
	var b bytes.Buffer
	if err := WriteImage(&z.s.View, &b); err != nil {
		z.fatalf("%v", err)
	}
	back, err := ReadImage(slab.New(), &b)
	if err != nil {
		z.fatalf("%v", err)
	}
	if StateHash(&back.View) != StateHash(&z.s.View) {
		z.fatalf("the image has another state")
	}
	return back
}

// TestObjects holds objects against the model through upserts, removals, deleted contacts, sweeps, dropped
// properties, pins and images, and their log against a second shard.
func TestObjects(t *testing.T) {
	seed := testseed.Draw(t)
	for run, size := range []struct{ rows, contacts, ids, steps int }{{3, 4, 3, 300}, {65, 40, 5, 120}, {1025, 3000, 6, 25}, {4000, 300, 40, 12}} {
		z := newZoo(t, seed+uint64(run))
		for range testseed.Rounds(size.steps) {
			z.step(size.rows, size.contacts, size.ids)
		}
		z.check(&z.s.View)
		twin := New(slab.New(), petSchema())
		for _, ch := range z.log {
			mustApply(t, twin, ch.Parts...)
		}
		if StateHash(&twin.View) != StateHash(&z.s.View) {
			z.fatalf("the log leads elsewhere the second time")
		}
	}
}

func (z *zoo) step(rows, contacts, ids int) {
	z.t.Helper()
	pin := z.s.Pin()
	before := StateHash(&z.s.View)
	switch z.r.IntN(9) {
	case 0:
		o, found := z.remove(rows, contacts, ids)
		if res := z.apply(o); int(res.Removed) != found || int(res.Missing) != rows-found {
			z.fatalf("%d removed and %d missing of %d, want %d removed", res.Removed, res.Missing, rows, found)
		}
	case 1:
		z.apply(z.leave(contacts), z.leave(contacts), z.upsert(rows, contacts, ids), z.leave(contacts))
	case 2:
		z.apply(&change.Maintain{Stamp: 1_700_000_000_000})
	case 3:
		z.s = z.reread()
	case 4:
		z.erase()
	case 5:
		z.dropProp()
	default:
		a, b := z.upsert(rows, contacts, ids), z.upsert(1+rows/2, contacts, ids)
		if res := z.apply(a, b); int(res.Objects) != a.Rows()+b.Rows() {
			z.fatalf("%d objects of %d", res.Objects, a.Rows()+b.Rows())
		}
	}
	if got := StateHash(pin.View()); got != before {
		z.fatalf("a pin saw a change")
	}
	pin.Release()
	if z.r.IntN(4) == 0 {
		z.check(&z.s.View)
	}
}

// erase finishes sweeps and forgets.
func (z *zoo) erase() {
	for range 100 {
		if !z.apply(&change.Maintain{Stamp: 1_700_000_000_000}).Pending {
			break
		}
	}
	z.apply(&change.Forget{})
}

// dropProp drops a property and adds one of its type and name.
func (z *zoo) dropProp() {
	next := z.s.Schema().Clone()
	ev := &next.Events[1]
	k := 1 + z.r.IntN(len(ev.Props)-1)
	gone := ev.Props[k]
	ev.Props = append(slices.Delete(ev.Props, k, k+1), schema.Property{ID: next.NextProp, Name: gone.Name, Type: gone.Type})
	next.NextProp++
	next.Version++
	for _, objects := range z.model {
		for _, props := range objects {
			delete(props, gone.Name)
		}
	}
	z.apply(&change.Schema{To: next})
}

// TestObjectsLimit rejects the objects that are one too many for a contact, and those alone.
func TestObjectsLimit(t *testing.T) {
	z := newZoo(t, 1)
	o := &change.Objects{Event: petType}
	for i := range schema.MaxObjects + 2 {
		o.IDs.AppendString("c")
		o.Objects.AppendString(fmt.Sprint("p", i))
	}
	o.IDs.AppendString("c")
	o.Objects.AppendString("p0")
	res := z.apply(o)
	if len(res.Rejected) != 2 || res.Rejected[0].Row != schema.MaxObjects || res.Rejected[1].Row != schema.MaxObjects+1 || int(res.Objects) != schema.MaxObjects+1 {
		t.Fatalf("%d objects, rejected %+v", res.Objects, res.Rejected)
	}
	if n := len(z.seen(&z.s.View)["c"]); n != schema.MaxObjects {
		t.Errorf("%d objects", n)
	}
	one := &change.Objects{Event: petType, Delete: true}
	one.IDs.AppendString("c")
	one.Objects.AppendString("p7")
	more := &change.Objects{Event: petType}
	more.IDs.AppendString("c")
	more.Objects.AppendString("q")
	if res := z.apply(one, more); len(res.Rejected) > 0 || res.Removed != 1 {
		t.Errorf("after one was removed: %+v", res)
	}
}

// TestObjectsRefused names what a shard refuses.
func TestObjectsRefused(t *testing.T) {
	s := New(slab.New(), petSchema())
	id := change.Strings{Off: []uint32{0, 1}, Bytes: []byte("x")}
	text := schema.Type{Kind: schema.KindText}
	other := petSchema()
	other.Version++
	other.Events[1].Object = false
	newID := petSchema()
	newID.Version++
	newID.Events[1].Props = []schema.Property{{ID: 30, Name: schema.ObjectID, Type: text}}
	newID.NextProp = 31
	for want, part := range map[string]change.Part{
		"no type 1 of objects":       &change.Objects{Event: 1, IDs: id, Objects: id},
		"no type 9 of objects":       &change.Objects{Event: 9, IDs: id, Objects: id, Delete: true},
		"is one of objects":          &change.Track{Event: petType, IDs: id, Times: []int64{0}},
		"the id of an object cannot": &change.Objects{Event: petType, IDs: id, Objects: id, Props: []change.Column{{ID: 17, Type: text, Texts: id}}},
		"nor objects events":         &change.Schema{To: other},
		"others by their ids":        &change.Schema{To: newID},
	} {
		if _, err := s.Prepare(&change.Change{Parts: []change.Part{part}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

// TestObjectsOrder: the state is the same whatever order objects came in.
func TestObjectsOrder(t *testing.T) {
	a, b := newZoo(t, 1), newZoo(t, 1)
	put := func(z *zoo, contact, id string) {
		o := &change.Objects{Event: petType}
		o.IDs.AppendString(contact)
		o.Objects.AppendString(id)
		z.apply(o)
	}
	put(a, "c", "p")
	put(a, "c", "q")
	put(a, "d", "r")
	put(b, "d", "r")
	put(b, "c", "q")
	put(b, "c", "p")
	put(b, "c", "q")
	if StateHash(&a.s.View) != StateHash(&b.s.View) {
		t.Error("states differ by order")
	}
	put(b, "c", "r")
	if StateHash(&a.s.View) == StateHash(&b.s.View) {
		t.Error("one object more is the same state")
	}
}

// TestDeleteObjectsAsEvents removes objects as DELETE FROM does: by time 0 and content.
func TestDeleteObjectsAsEvents(t *testing.T) {
	z := newZoo(t, 3)
	z.apply(z.upsert(3000, 2000, 3))
	d := &change.DeleteEvents{Event: petType}
	for c := range z.s.Chunks() {
		for _, b := range z.s.Tile(petType, c).Blocks() {
			for i, h := range contentHashes(z.s.Events, b) {
				contact := string(z.s.ID(uint32(c<<16) | uint32(b.Rows()[i])))
				if id, _ := z.object(tile.Ref{Block: b, Index: i}); id == "p1" {
					d.IDs.AppendString(contact)
					d.Times, d.Hashes = append(d.Times, b.Time(i)), append(d.Hashes, h)
					delete(z.model[contact], id)
				}
			}
		}
	}
	if res := z.apply(d); int(res.Removed) != d.Rows() || d.Rows() < 300 {
		t.Fatalf("%d removed of %d", res.Removed, d.Rows())
	}
	z.check(&z.s.View)
}

package storage

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// addressModel has, for one contact, the present address and when each earlier one was given up.
type addressModel struct {
	present string
	until   map[string]int64
}

// TestFormerAddressesAgainstAModel sends random changes through their bytes in the log. A second shard is read from its image after each.
func TestFormerAddressesAgainstAModel(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	attr := attrOf(schema.KindText)
	address := func() string { return fmt.Sprintf("p%d@example.com", r.IntN(maxFormerAddresses)) }
	s, twin := New(slab.New(), testSchema()), New(slab.New(), testSchema())
	defer func() { s.Free(); twin.Free() }()
	index := NewFormerAddressIndex(attr.ID)
	models := map[string]*addressModel{}
	for stamp := int64(1); stamp < 400; stamp++ {
		id := fmt.Sprint("c", r.IntN(5))
		if models[id] == nil {
			models[id] = &addressModel{until: map[string]int64{}}
		}
		m := models[id]
		part := &change.Upsert{Stamp: stamp, IDs: idsOf(id)}
		ch := &change.Change{Header: change.Header{NotesAddresses: true}, Parts: []change.Part{part}}
		write := func(op change.Op, text string) {
			var row change.Rows
			row.Begin()
			row.Put(uint32(attr.ID), attr.Type, op, schema.Value{Kind: schema.KindText, S: text})
			part.Cols = row.Columns()
		}
		switch next, kind := address(), r.IntN(20); {
		case kind == 0:
			ch.Parts[0] = &change.Delete{IDs: idsOf(id)}
			delete(models, id)
		case kind == 1:
			write(change.OpNull, "")
			*m = addressModel{until: map[string]int64{}}
		case kind < 4 && m.present != "":
			write(change.OpFill, next)
		case kind < 6 && m.present != "":
			part.Messages.FormerAddresses = []change.FormerAddress{{Attr: attr.ID, Address: next, Until: change.Forever}}
			m.until[next] = change.Forever
		case kind == 6 && len(m.until) == 0: // an entry of an earlier release
			ch.Header.NotesAddresses = false
			write(change.OpSet, next)
			m.present = next
		default:
			write(change.OpSet, next)
			if m.present != "" {
				m.until[m.present] = stamp
			}
			m.present = next
		}
		delete(m.until, m.present)
		logged, err := change.Decode(change.Encode(nil, ch))
		if err != nil {
			t.Fatal(err)
		}
		for shard, ch := range map[*Shard]*change.Change{s: ch, twin: logged} {
			p, err := shard.Prepare(ch)
			if err != nil {
				t.Fatal(err)
			}
			p.Commit()
		}
		twin = restored(t, twin)

		for chunk, more := 0, true; more; {
			chunk, more = index.Refresh(&s.View, chunk)
		}
		var got, want []string
		sought := address()
		index.Find(&s.View, " "+string(bytes.ToUpper([]byte(sought))), func(row uint32, a change.FormerAddress) {
			got = append(got, fmt.Sprint(string(s.ID(row)), " ", a.Until))
		})
		for id, m := range models {
			if until, had := m.until[sought]; had {
				want = append(want, fmt.Sprint(id, " ", until))
			}
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Fatalf("after change %d, %s was had by %v, want %v", stamp, sought, got, want)
		}
	}
	if !bytes.Equal(imageBytes(t, &s.View), imageBytes(t, &twin.View)) {
		t.Error("the shard that was read from images has another one")
	}
}

func TestRememberedAddresses(t *testing.T) {
	for text, want := range map[string][2]bool{
		" Ann@example.com ": {true, true}, "+49 170 1234567": {true, true}, "0170/1234567": {false, true},
		"ask ann@example.com": {}, "@ann.example": {}, "ann@home": {}, "+4917": {}, "order 1234567": {}, "": {},
	} {
		if got := [2]bool{IsRememberedAddress([]byte(text), false), IsRememberedAddress([]byte(text), true)}; got != want {
			t.Errorf("%q: %v, want %v", text, got, want)
		}
	}
}

package storage

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// joinsOf returns messages that join the groups in their attribute key. All other attributes are traits.
func joinsOf(messages []orderMessage, key schema.AttrID, joins int64) *change.Upsert {
	part := upsertOf(messages, 10_000, false)
	groups := &change.Groups{Key: uint32(key), Joins: slices.Repeat([]int64{joins}, len(messages))}
	part.Messages.Groups = groups
	for _, kind := range orderedKinds {
		attr := attrOf(kind)
		if attr.ID != key {
			groups.Traits = append(groups.Traits, uint32(attr.ID))
		}
		if slices.ContainsFunc(part.Cols, func(c change.Column) bool { return c.ID == uint32(attr.ID) }) {
			continue
		}
		var skipped change.Rows
		for range messages {
			skipped.Begin()
			skipped.Put(uint32(attr.ID), attr.Type, change.OpSkip, schema.Value{})
		}
		part.Cols = append(part.Cols, skipped.Columns()...)
	}
	return part
}

// TestGroupsAgainstTheirTimeOrder sends messages shuffled and twice, through their bytes in the log. A second shard is read from its
// image after each change, and must stay the same.
func TestGroupsAgainstTheirTimeOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for round := range 20 {
		groups := []schema.Value{{Kind: schema.KindText, S: "a"}, {Kind: schema.KindText, S: "b"}, {Kind: schema.KindText, S: "c"}}
		if round%2 == 0 {
			groups = []schema.Value{{Kind: schema.KindInt}, {Kind: schema.KindInt, I: 1}, {Kind: schema.KindInt, I: 2}}
		}
		key := attrOf(groups[0].Kind).ID
		model := orderModel{values: map[string]map[schema.AttrID]schema.Value{}}
		var sent []orderMessage
		for time := range int64(120) {
			msg := randomMessage(r, time+1)
			msg.id = 0 // so that only its time shows a repeat
			msg.values[key] = groups[r.IntN(1+r.IntN(len(groups)))]
			if !change.OpSet.Expects(model.values[msg.contact][key], msg.values[key]) {
				model.values[msg.contact] = map[schema.AttrID]schema.Value{}
			}
			maps.Copy(model.values[msg.contact], msg.values)
			sent = append(sent, slices.Repeat([]orderMessage{msg}, 1+r.IntN(2))...)
		}
		r.Shuffle(len(sent), func(i, j int) { sent[i], sent[j] = sent[j], sent[i] })

		s, twin := New(slab.New(), testSchema()), New(slab.New(), testSchema())
		for batch := range slices.Chunk(sent, 1+round*round) {
			var parts []change.Part
			for messages := range slices.Chunk(batch, 1+r.IntN(len(batch))) {
				parts = append(parts, joinsOf(messages, key, []int64{change.Joins, change.JoinsWithBounds}[round/2%2]))
			}
			logged, err := change.Decode(change.Encode(nil, &change.Change{Parts: parts}))
			if err != nil {
				t.Fatal(err)
			}
			mustApply(t, s, parts...)
			mustApply(t, twin, logged.Parts...)
			twin = restored(t, twin)
		}
		model.compare(t, s, int64(round))
		if !bytes.Equal(imageBytes(t, &s.View), imageBytes(t, &twin.View)) {
			t.Error("the shard that was read from images has another one")
		}
		s.Free()
		twin.Free()
	}
}

package node

import (
	"context"
	"testing"

	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// TestTypeChangeCutOff stops a node between the two halves of a change of type: the next start takes it back, with all
// values under the old type.
func TestTypeChangeCutOff(t *testing.T) {
	dir, ctx := t.TempDir(), context.Background()
	n, err := Open(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.CreateBase(ctx, "shop", schema.BaseOptions{TimeZone: "UTC", Spread: 4}); err != nil {
		t.Fatal(err)
	}
	integer := schema.Type{Kind: schema.KindInt}
	sch, err := n.ChangeSchema(ctx, "shop", func(now *schema.Schema) (*schema.Schema, error) {
		next := now.Clone()
		next.Attrs = append(next.Attrs, schema.Attribute{ID: next.NextAttr, Name: "n", Type: integer, Inferred: true})
		next.NextAttr++
		return next, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	old := sch.Attrs[0].ID
	part := func(v int64) *change.Change {
		u := &change.Upsert{}
		var rows change.Rows
		for _, id := range []string{"a", "b", "c", "d", "e", "f"} {
			u.IDs.AppendString(id)
			rows.Begin()
			rows.Put(uint32(old), integer, change.OpAdd, schema.Value{Kind: schema.KindInt, I: v})
		}
		u.Cols = rows.Columns()
		return &change.Change{Parts: []change.Part{u}}
	}
	if _, err := n.Write(ctx, sch, part(1), Batch{}); err != nil {
		t.Fatal(err)
	}
	next := sch.Clone()
	next.Convert(schema.Conversion{From: uint32(old), Type: schema.Type{Kind: schema.KindText}})
	begun, err := n.schemas.replace(ctx, sch, next, schemaCommand, command.Producer{}) // the half that convert begins with
	if err != nil || !begun.Converting() {
		t.Fatalf("%+v, %v", begun, err)
	}
	if _, err := n.schemas.propagateSchema(ctx, groupsOfBase(begun), begun, false); err != nil {
		t.Fatal(err)
	}
	if err := n.Close(ctx); err != nil {
		t.Fatal(err)
	}
	n = open(t, Config{Dir: dir})
	sch, err = n.Schema("shop")
	if err != nil || sch.Converting() || sch.Attrs[0].ID != old || sch.Attrs[0].Type != integer || sch.NextAttr <= begun.Attrs[0].ID {
		t.Fatalf("after the start: %+v, %v", sch, err)
	}
	if done, err := n.Write(ctx, sch, part(1), Batch{}); err != nil || done.Updated != 6 {
		t.Fatalf("%+v, %v", done, err)
	}
	// The change itself, and a write that was bound before it.
	now, err := n.ChangeSchema(ctx, "shop", func(now *schema.Schema) (*schema.Schema, error) {
		next := now.Clone()
		next.Convert(schema.Conversion{From: uint32(old), Type: schema.Type{Kind: schema.KindDecimal, Scale: 1}})
		return next, nil
	})
	if err != nil || now.Attrs[0].ID == old || !now.Attrs[0].Inferred {
		t.Fatalf("%+v, %v", now, err)
	}
	if done, err := n.Write(ctx, sch, part(1), Batch{}); err != nil || done.Updated != 6 {
		t.Fatalf("%+v, %v", done, err)
	}
	sum := int64(0)
	for _, g := range n.locals()[:now.Options.Spread] {
		if s := g.sm.Shard(now.Base); s != nil {
			pin, err := s.Pin()
			if err != nil {
				t.Fatal(err)
			}
			if col := pin.View().Column(now.Attrs[0].ID, 0); col != nil {
				for i := range col.Len() {
					sum += col.Int(i)
				}
			}
			pin.Release()
		}
	}
	if sum != 6*30 {
		t.Errorf("the values are %d tenths together, want 180", sum)
	}
}

package node

import (
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

func TestNoOperationStoresASuppressedValue(t *testing.T) {
	n := open(t, Config{})
	withEvent(t, n, 1)
	sch, err := n.ChangeSchema(t.Context(), "shop", func(now *schema.Schema) (*schema.Schema, error) {
		to := now.Clone()
		to.Attrs = append(to.Attrs, schema.Attribute{ID: to.NextAttr, Name: "email", Type: schema.Type{Kind: schema.KindText}})
		to.NextAttr++
		return to, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	email, _ := sch.Attr("email")
	isRefused := func(contact string, op change.Op, value string) bool {
		var rows change.Rows
		rows.Begin()
		rows.Put(uint32(email.ID), email.Type, op, schema.Value{Kind: schema.KindText, S: value})
		upsert := &change.Upsert{Cols: rows.Columns()}
		upsert.IDs.AppendString(contact)
		written, err := n.Write(t.Context(), sch, &change.Change{Parts: []change.Part{upsert}}, Batch{})
		if err != nil {
			t.Fatal(err)
		}
		return written.Created+written.Updated == 0 && len(written.Rejected) == 1 && written.Rejected[0].Suppressed
	}
	const erased, other = "ann@example.com", "bob@example.com"
	isRefused("spouse", change.OpSet, erased)
	if err := n.Suppress(t.Context(), sch, []AttributeValue{{"email", erased}, {"id", "ann"}}); err != nil {
		t.Fatal(err)
	}
	for _, op := range []change.Op{change.OpSet, change.OpFill} {
		for _, c := range []struct {
			contact, value string
			want           bool
		}{{"new", erased, true}, {"ann", other, true}, {"bob", other, false}, {"spouse", erased, false}} {
			if got := isRefused(c.contact, op, c.value); got != c.want {
				t.Errorf("operation %d of %s on %s: refused is %t", op, c.value, c.contact, got)
			}
		}
	}
}

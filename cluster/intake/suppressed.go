package intake

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Every write refuses suppressed rows, but by then their row numbers are lost. Checking first lets the errors name the rows.

// findSuppressed is diff.Stages.Suppressed in the server.
func (in *upload) findSuppressed(ctx context.Context, part change.Part) (map[int]string, error) {
	rows, err := in.node.SuppressedRows(ctx, in.sch, part)
	for row, attribute := range rows {
		rows[row] = node.SuppressedReason(attribute)
	}
	return rows, err
}

// FindSuppressed is the same for a block that a client has mapped.
func (w *Writer) FindSuppressed(ctx context.Context, base string, q protocol.SuppressionQuestion) (a protocol.SuppressionAnswer, _ error) {
	if len(q.Contacts) > tabular.BatchRows {
		return a, diag.New(diag.Limit, diag.Span{}, "a block has at most %d rows, not %d", tabular.BatchRows, len(q.Contacts))
	}
	sch, err := w.node.Schema(base)
	if err != nil {
		return a, err
	}
	suppressions := w.node.Catalog().Suppressions(sch.Base)
	part := &change.Upsert{IDs: stringsOf(q.Contacts)}
	for _, attr := range sch.Attrs {
		if !suppressions.Covers(attr.Name) {
			continue
		}
		a.Attributes = append(a.Attributes, attr.Name)
		lists := q.Lists[attr.Name]
		for _, value := range q.Values[attr.Name] {
			lists = append(lists, []string{value})
		}
		if lists == nil {
			continue
		}
		if len(lists) != len(q.Contacts) {
			return a, diag.New(diag.Invalid, diag.Span{}, "there are %d values of %s for %d rows", len(lists), attr.Name, len(q.Contacts))
		}
		part.Cols = append(part.Cols, setColumn(attr.ID, lists))
	}
	rows, err := w.node.SuppressedRows(ctx, sch, part)
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		a.Rows = append(a.Rows, protocol.SuppressedRow{Index: row, Reason: node.SuppressedReason(rows[row])})
	}
	return a, err
}

func setColumn(attr schema.AttrID, lists [][]string) change.Column {
	c := change.Column{ID: uint32(attr), Type: schema.Type{Kind: schema.KindSet}, SetOff: []uint32{0}}
	for _, list := range lists {
		for _, text := range list {
			c.Texts.AppendString(text)
		}
		c.SetOff = append(c.SetOff, uint32(c.Texts.Len()))
	}
	return c
}

func stringsOf(texts []string) (s change.Strings) {
	for _, text := range texts {
		s.AppendString(text)
	}
	return s
}

package intake

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Every write refuses suppressed rows, but by then nobody knows which rows of the sender they were. So they are looked for first.

// rejectSuppressed moves the suppressed rows of a mapped batch to its rejected ones.
func (in *upload) rejectSuppressed(ctx context.Context, b *tabular.Batch, res *ingest.Result) error {
	if res.Part == nil {
		return nil
	}
	rows, err := in.node.SuppressedRows(ctx, in.sch, res.Part)
	for row, attribute := range rows {
		rows[row] = node.SuppressedReason(attribute)
	}
	res.Reject(b, rows)
	return err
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
		if attr.Type.Kind != schema.KindText || !suppressions.Covers(attr.Name) {
			continue
		}
		a.Attributes = append(a.Attributes, attr.Name)
		values, asked := q.Values[attr.Name]
		if !asked {
			continue
		}
		if len(values) != len(q.Contacts) {
			return a, diag.New(diag.Invalid, diag.Span{}, "there are %d values of %s for %d rows", len(values), attr.Name, len(q.Contacts))
		}
		part.Cols = append(part.Cols, change.Column{ID: uint32(attr.ID), Type: attr.Type, Texts: stringsOf(values)})
	}
	rows, err := w.node.SuppressedRows(ctx, sch, part)
	for _, row := range slices.Sorted(maps.Keys(rows)) {
		a.Rows = append(a.Rows, protocol.SuppressedRow{Index: row, Reason: node.SuppressedReason(rows[row])})
	}
	return a, err
}

func stringsOf(texts []string) (s change.Strings) {
	for _, text := range texts {
		s.AppendString(text)
	}
	return s
}

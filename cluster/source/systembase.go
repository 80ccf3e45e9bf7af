package source

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The system base of a base is a hidden base with a fixed schema and the same contact ids. The attributes of a contact there are its
// alias, and its events are its parked messages. So both are replicated, backed up and erased like any other data, and are read with
// ordinary SELECTs. The exported names of cluster/catalog call it the annex.

// The attributes of an alias. The names in quotes are the stored column names, which the queries of this package use.
const (
	attrOwner       = catalog.AnnexOwner   // "owner": the contact that gets the visitor's new messages
	attrFormer      = catalog.AnnexFormer  // "former": the previous owner, who gets the messages from before attrLinked
	attrMergeTarget = catalog.AnnexHeir    // "heir": the first owner, into which the visitor is merged
	attrLinked      = catalog.AnnexLinked  // "linked": the time of the message that named the owner
	attrPending     = catalog.AnnexPending // "pending": since when the merge may be unfinished
	attrSeen        = catalog.AnnexSeen    // "seen": about when a visitor without an owner last sent a message
	attrSource      = catalog.AnnexSource  // "source": the id of the source that got that message
)

// eventParked is the event type "parked", which has one event for each parked message.
const eventParked = catalog.AnnexParked

// systemBaseOf returns the system base of a base, or nil if the base never had a source.
func (w *Writer) systemBaseOf(base schema.BaseID) *schema.Schema { return w.node.Catalog().Annex(base) }

func isSystemBase(sch *schema.Schema) bool { return catalog.IsAnnex(sch.Name) }

// userBaseID returns the id of the base that a system base belongs to.
func userBaseID(systemBase *schema.Schema) schema.BaseID { return catalog.AnnexOf(systemBase.Name) }

var (
	textType    = schema.Type{Kind: schema.KindText}
	intType     = schema.Type{Kind: schema.KindInt}
	instantType = schema.Type{Kind: schema.KindTimestamp}
)

func textValue(s string) schema.Value    { return schema.Value{Kind: schema.KindText, S: s} }
func intValue(n uint64) schema.Value     { return schema.Value{Kind: schema.KindInt, I: int64(n)} }
func instantValue(ms int64) schema.Value { return schema.Value{Kind: schema.KindTimestamp, I: ms} }

// systemBindOptions returns the options for binding an internal statement. The values are its parameters $1, $2 and so on.
func (w *Writer) systemBindOptions(systemBase *schema.Schema, values ...schema.Value) bind.Options {
	opt := bind.Options{Clock: w.node.Clock(systemBase), Params: make(map[string]schema.Value, len(values))}
	for i, v := range values {
		opt.Params[strconv.Itoa(i+1)] = v
	}
	return opt
}

// placeholders returns a list of count parameters whose numbers begin after a given one: ($3, $4) for after = 2 and count = 2.
func placeholders(after, count int) string {
	names := make([]string, count)
	for i := range names {
		names[i] = "$" + strconv.Itoa(after+i+1)
	}
	return "(" + strings.Join(names, ", ") + ")"
}

// query runs a SELECT and returns all its rows. Only the fields S and I of the values are set, and a null is the zero value.
func (w *Writer) query(ctx context.Context, systemBase *schema.Schema, text string, values ...schema.Value) (rows [][]schema.Value, err error) {
	err = w.queryEach(ctx, systemBase, text, values, func(row []schema.Value) error {
		rows = append(rows, row)
		return nil
	})
	return rows, err
}

// queryEach is like query, but streams the rows to a callback.
func (w *Writer) queryEach(ctx context.Context, systemBase *schema.Schema, text string, values []schema.Value, each func([]schema.Value) error) error {
	stmt, err := parse.Statement(text)
	if err != nil {
		return err
	}
	q, err := w.cfg.Bind(stmt, systemBase, w.systemBindOptions(systemBase, values...))
	if err != nil {
		return err
	}
	return w.node.Select(ctx, q, systemBase, func(rec arrow.Record) error {
		for i := range int(rec.NumRows()) {
			row := make([]schema.Value, rec.NumCols())
			for k, column := range rec.Columns() {
				row[k], err = valueAt(column, i)
				if err != nil {
					return err
				}
			}
			if err := each(row); err != nil {
				return err
			}
		}
		return nil
	})
}

func valueAt(column arrow.Array, i int) (schema.Value, error) {
	if column.IsNull(i) {
		return schema.Value{}, nil
	}
	switch c := column.(type) {
	case *array.String:
		return schema.Value{S: strings.Clone(c.Value(i))}, nil
	case *array.Int64:
		return schema.Value{I: c.Value(i)}, nil
	case *array.Uint64:
		return schema.Value{I: int64(c.Value(i))}, nil
	case *array.Timestamp:
		return schema.Value{I: int64(c.Value(i))}, nil
	}
	return schema.Value{}, fmt.Errorf("an internal query of a source returned a column of the unexpected type %s", column.DataType())
}

// upsertBuilder collects attribute writes, one contact after another: begin starts a contact, and set writes to it.
type upsertBuilder struct {
	ids  change.Strings
	rows change.Rows
}

func (u *upsertBuilder) begin(id string) {
	u.ids.AppendString(id)
	u.rows.Begin()
}

func (u *upsertBuilder) set(attr schema.AttrID, v schema.Value) {
	u.rows.Put(uint32(attr), v.Type(), change.OpSet, v)
}

// applyUpserts writes what a builder has collected. With existing, it updates only the contacts that exist, and creates none.
func (w *Writer) applyUpserts(ctx context.Context, systemBase *schema.Schema, u *upsertBuilder, existing bool) error {
	if u.ids.Len() == 0 {
		return nil
	}
	_, err := w.apply(ctx, systemBase, &change.Upsert{Existing: existing, IDs: u.ids, Cols: u.rows.Columns()})
	return err
}

func (w *Writer) apply(ctx context.Context, sch *schema.Schema, parts ...change.Part) (node.Written, error) {
	return w.node.Write(ctx, sch, &change.Change{Parts: parts}, node.Batch{})
}

func deletion(ids ...string) *change.Delete {
	part := &change.Delete{}
	for _, id := range ids {
		part.IDs.AppendString(id)
	}
	return part
}

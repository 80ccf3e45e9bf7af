package identity

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/systembase"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Registry reads and changes the record of one base. It has no state of its own.
type Registry struct {
	node *node.Node
	base *schema.Schema
}

// Of returns the registry of a base.
func Of(n *node.Node, base *schema.Schema) Registry { return Registry{n, base} }

// systemBase returns the system base, or nil if there is none.
func (r Registry) systemBase(ctx context.Context) (*schema.Schema, error) {
	cat := r.node.Catalog()
	if system := cat.Annex(r.base.Base); system != nil {
		return system, nil
	}
	// The first merge of the base may just have come through another node.
	err := r.node.SyncCatalog(ctx)
	return cat.Annex(r.base.Base), err
}

// writableSystemBase is systemBase, which it creates or extends if need be.
func (r Registry) writableSystemBase(ctx context.Context) (*schema.Schema, error) {
	system := r.node.Catalog().Annex(r.base.Base)
	if catalog.HasIdentities(system) {
		return system, nil
	}
	return r.node.AddIdentities(ctx, r.base)
}

// row is a row of the system base. cluster/catalog describes its attributes. A null is the zero value.
type row struct {
	id                         string
	owner, mergeTarget, former string
	linked                     int64 // ms
	alias, detail              string
}

var rowAttrs = []schema.AttrID{
	catalog.AnnexOwner, catalog.AnnexHeir, catalog.AnnexFormer, catalog.AnnexLinked, catalog.AnnexAlias, catalog.AnnexDetail,
}

// contacts returns the contacts that the row names, each once.
func (a row) contacts() (ids []string) {
	for _, id := range []string{a.owner, a.mergeTarget, a.former} {
		if id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// readRows returns the rows of those ids that name a contact.
func (r Registry) readRows(ctx context.Context, system *schema.Schema, ids []string) (map[string]row, error) {
	if system == nil {
		return nil, nil
	}
	rows := map[string]row{}
	err := r.node.Scalars(ctx, system, ids, rowAttrs, func(i int, v []node.Scalar) {
		if v[0].S != "" {
			rows[ids[i]] = row{id: ids[i], owner: v[0].S, mergeTarget: v[1].S, former: v[2].S, linked: v[3].I, alias: v[4].S, detail: v[5].S}
		}
	})
	return rows, err
}

// idsPerScan is how many ids go into the IN list of one query, and how many rows into one write.
const idsPerScan = 10_000

// idsWhere returns the ids of the rows that have one of some values in one of some columns.
func (r Registry) idsWhere(ctx context.Context, system *schema.Schema, values []string, columns ...string) (ids []string, _ error) {
	for page := range slices.Chunk(values, idsPerScan) {
		params := make([]schema.Value, len(page))
		for i, value := range page {
			params[i] = textValue(value)
		}
		conditions := make([]string, len(columns))
		for i, column := range columns {
			conditions[i] = column + " IN " + systembase.Placeholders(0, len(page))
		}
		found, err := systembase.Query(ctx, r.node, system, "SELECT id FROM contacts WHERE "+strings.Join(conditions, " OR "), params...)
		if err != nil {
			return nil, err
		}
		for _, values := range found {
			ids = append(ids, values[0].S)
		}
	}
	return ids, nil
}

// rowsNaming returns the rows that name one of some contacts, in the order of their ids.
func (r Registry) rowsNaming(ctx context.Context, system *schema.Schema, contacts []string) ([]row, error) {
	ids, err := r.idsWhere(ctx, system, contacts, "owner", "heir", "former")
	if err != nil {
		return nil, err
	}
	rows, err := r.readRows(ctx, system, ids)
	return sortedRows(rows), err
}

func sortedRows(rows map[string]row) []row {
	return slices.SortedFunc(maps.Values(rows), func(a, b row) int { return strings.Compare(a.id, b.id) })
}

// existing returns the set of those ids that a contact has.
func (r Registry) existing(ctx context.Context, ids []string) (map[string]bool, error) {
	known, err := r.node.Known(ctx, r.base, ids)
	exists := map[string]bool{}
	for i := range known {
		if known[i] {
			exists[ids[i]] = true
		}
	}
	return exists, err
}

var (
	textType    = schema.Type{Kind: schema.KindText}
	instantType = schema.Type{Kind: schema.KindTimestamp}
)

func textValue(s string) schema.Value { return schema.Value{Kind: schema.KindText, S: s} }

// putText sets an attribute of the last row. An empty text is null.
func putText(values *change.Rows, attr schema.AttrID, text string) {
	if text == "" {
		values.Put(uint32(attr), textType, change.OpNull, schema.Value{})
		return
	}
	values.Put(uint32(attr), textType, change.OpSet, textValue(text))
}

// upsertOf returns the part that stores some rows whole, in a system base from writableSystemBase.
func upsertOf(rows ...row) *change.Upsert {
	part := &change.Upsert{}
	var values change.Rows
	for _, a := range rows {
		part.IDs.AppendString(a.id)
		values.Begin()
		putText(&values, catalog.AnnexOwner, a.owner)
		putText(&values, catalog.AnnexHeir, a.mergeTarget)
		putText(&values, catalog.AnnexFormer, a.former)
		values.Put(uint32(catalog.AnnexLinked), instantType, change.OpSet, schema.Value{Kind: schema.KindTimestamp, I: a.linked})
		putText(&values, catalog.AnnexAlias, a.alias)
		putText(&values, catalog.AnnexDetail, a.detail)
	}
	part.Cols = values.Columns()
	return part
}

func deletionOf(ids ...string) *change.Delete {
	part := &change.Delete{}
	for _, id := range ids {
		part.IDs.AppendString(id)
	}
	return part
}

func (r Registry) write(ctx context.Context, sch *schema.Schema, batch node.Batch, parts ...change.Part) error {
	done, err := r.node.Write(ctx, sch, &change.Change{Parts: parts}, batch)
	if err == nil && len(done.Rejected) > 0 {
		return diag.New(diag.Limit, diag.Span{}, "an id of a contact cannot be recorded: %s", done.Rejected[0].Reason)
	}
	return err
}

// Node returns the node that the registry reads and writes through.
func (r Registry) Node() *node.Node { return r.node }

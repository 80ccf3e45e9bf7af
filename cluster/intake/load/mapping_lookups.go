package load

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/ipc"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// mappingOptions returns the binding options, with the look-ups that the mapping reads. Each is fetched once, by a SELECT under
// the caller's roles.
func (l *loader) mappingOptions(ctx context.Context, sch *schema.Schema) (_ func() bind.Options, err error) {
	lookups := bind.FileLookups{}
	for _, x := range ast.Expressions(l.Stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			if asked, ok := x.(*ast.LookupValue); ok && err == nil {
				if t, ok := sch.Table(asked.Lookup.Name, false); ok && lookups[t.ID] == nil {
					lookups[t.ID], err = l.readLookup(ctx, sch, t, asked.Lookup)
				}
			}
			return true
		})
	}
	return func() bind.Options {
		opt := l.bindOptions()
		opt.Tables = lookups
		return opt
	}, err
}

func (l *loader) readLookup(ctx context.Context, sch *schema.Schema, t *schema.Table, name ast.Ident) (*tables.Table, error) {
	if _, isEvent := sch.Event(t.Name); isEvent || t.Name == bind.ContactsTable || t.Name == l.Stmt.Target.Name {
		return nil, diag.New(diag.Invalid, name.At, "a mapping cannot ask the look-up %s, which is its target or has the name of another table", phrase.Name(t.Name)).
			WithHint("ask a look-up with a name of its own")
	}
	columns := print.Name(ast.Ident{Name: t.Key, Quoted: true})
	for _, c := range t.Columns {
		columns += ", " + print.Name(ast.Ident{Name: c.Name, Quoted: true})
	}
	got, err := l.Client.Query(ctx, l.Base, "SELECT "+columns+" FROM "+print.Name(name), "arrow")
	if err != nil {
		return nil, err
	}
	defer func() { _ = got.Body.Close() }()
	records, err := ipc.NewReader(got.Body)
	if err != nil {
		return nil, err
	}
	defer records.Release()
	rows, bytes := tables.New(t.Columns, 0), int64(0)
	lease := reserve.Lease{Account: l.file.limits.Account} // that of an upload is released when it ends
	for records.Next() {
		ch, size, err := lookupChange(records.Record(), t)
		if err != nil {
			return nil, err
		}
		bytes += size
		if err := lease.Cover(bytes); err != nil {
			return nil, err
		}
		rows, _, err = rows.Apply(ch, 0)
		if err != nil {
			return nil, err
		}
	}
	return rows, records.Err()
}

// lookupChange returns the change that stores the rows of an answer, and about how many bytes they will take.
func lookupChange(rec arrow.Record, t *schema.Table) (_ *tables.Change, bytes int64, _ error) {
	const bytesPerRow = 32
	ch := &tables.Change{Rows: make([]tables.Row, rec.NumRows())}
	for i := range ch.Rows {
		row := &ch.Rows[i]
		row.Key = rec.Column(0).ValueStr(i)
		for k, c := range t.Columns {
			v, err := answer.ValueAt(rec.Column(1+k), i, c.Type)
			if err != nil {
				return nil, 0, err
			}
			row.Cells = append(row.Cells, tables.Cell{Column: k, Value: v})
		}
		bytes += int64(row.Size()) + bytesPerRow
	}
	return ch, bytes, nil
}

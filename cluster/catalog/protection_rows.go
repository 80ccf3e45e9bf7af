package catalog

import (
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
)

// pieceBytes keeps a piece of Protection.Rows within one command.
const pieceBytes = 256 << 10

// ChangeOfRefusals returns the protection that applies rows to a table of refusals.
func ChangeOfRefusals(table string, rows []tables.Row) Protection {
	return Protection{Subject: Subject{Kind: RefusalsSubject, Name: table}, Rows: encodeRows(rows)}
}

func encodeRows(rows []tables.Row) (pieces [][]byte) {
	for len(rows) > 0 {
		n, size := 0, 0
		for n < min(len(rows), tables.MaxChangeRows) && size < pieceBytes {
			size += rows[n].Size()
			n++
		}
		pieces = append(pieces, (&tables.Change{Rows: rows[:n]}).Encode())
		rows = rows[n:]
	}
	return pieces
}

func decodeRows(pieces [][]byte) (rows []tables.Row, _ error) {
	for _, piece := range pieces {
		ch, err := tables.Decode(piece)
		if err != nil {
			return nil, err
		}
		rows = append(rows, ch.Rows...)
	}
	return rows, nil
}

// ChangedRows returns a table with only the rows that a protection changes.
func (p *Protection) ChangedRows() (*tables.Table, error) {
	rows, err := decodeRows(p.Rows)
	if err != nil {
		return nil, err
	}
	changed, _, err := NoRefusals().ApplyWords(&tables.Change{Rows: rows}, 0)
	return changed, err
}

// NoRefusals returns an empty table of refusals.
func NoRefusals() *tables.Table { return tables.New(schema.NewRefusals(0, "", 0).Columns, 0) }

// CompactRows replaces the changes of a table of refusals by their result, which has nothing that an erasure has removed.
func (p *Protection) CompactRows() error {
	rows, err := decodeRows(p.Rows)
	if err != nil {
		return err
	}
	empty := NoRefusals()
	result, _, err := empty.ApplyWords(&tables.Change{Rows: rows}, 0)
	if err != nil {
		return err
	}
	// A row that stores nothing by itself removes one. It stays, ahead of the result, because a backup may have what it removes.
	removals := slices.DeleteFunc(rows, func(r tables.Row) bool {
		if r.Cells[schema.RefusedColumn].Value.I != 0 { // most rows need no trial
			return true
		}
		alone, _, err := empty.ApplyWords(&tables.Change{Rows: []tables.Row{r}}, 0)
		return err == nil && alone.Len() > 0
	})
	p.Rows = slices.Concat(encodeRows(removals), encodeRows(result.Words().Rows))
	return nil
}

// OmitStoredRows leaves out the rows that would not change a table of refusals, because it has just these.
func (p *Protection) OmitStoredRows(stored *tables.Table) error {
	rows, err := decodeRows(p.Rows)
	if err != nil {
		return err
	}
	untouched := map[string]tables.Row{}
	for _, r := range stored.Words().Rows {
		untouched[r.Key] = r
	}
	var needed []tables.Row
	for _, r := range rows {
		if !reflect.DeepEqual(untouched[r.Key], r) {
			delete(untouched, r.Key)
			needed = append(needed, r)
		}
	}
	p.Rows = encodeRows(needed)
	return nil
}

package catalog

import (
	"iter"
	"reflect"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
)

// A protection may have all refusals of a base. Decoded rows take several times the memory of their table, so only one piece is decoded
// at a time.

// pieceBytes keeps a piece of Protection.Rows within one command.
const pieceBytes = 256 << 10

// ChangeOfRefusals returns the protection that applies rows to a table of refusals.
func ChangeOfRefusals(table string, rows []tables.Row) Protection {
	return Protection{Subject: Subject{Kind: RefusalsSubject, Name: table}, Rows: encodeRows(slices.Values(rows))}
}

// pieceEncoder cuts rows into the pieces of Protection.Rows.
type pieceEncoder struct {
	pieces    [][]byte
	open      tables.Change
	openBytes int
}

func (e *pieceEncoder) add(r tables.Row) {
	e.open.Rows = append(e.open.Rows, r)
	e.openBytes += r.Size()
	if len(e.open.Rows) == tables.MaxChangeRows || e.openBytes >= pieceBytes {
		e.flush()
	}
}

// flush ends the open piece, and returns all.
func (e *pieceEncoder) flush() [][]byte {
	if len(e.open.Rows) > 0 {
		e.pieces = append(e.pieces, e.open.Encode())
		e.open.Rows = e.open.Rows[:0]
		e.openBytes = 0
	}
	return e.pieces
}

func encodeRows(rows iter.Seq[tables.Row]) [][]byte {
	var e pieceEncoder
	for r := range rows {
		e.add(r)
	}
	return e.flush()
}

// decodeRows is for the pieces of one command.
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

// filterRows returns the pieces of the rows that pass a test.
func filterRows(pieces [][]byte, keeps func(tables.Row) bool) ([][]byte, error) {
	var kept pieceEncoder
	for _, piece := range pieces {
		ch, err := tables.Decode(piece)
		if err != nil {
			return nil, err
		}
		for _, r := range ch.Rows {
			if keeps(r) {
				kept.add(r)
			}
		}
	}
	return kept.flush(), nil
}

// rowsByKey yields the rows of a table of refusals in the order of their keys as texts.
func rowsByKey(t *tables.Table) iter.Seq[tables.Row] {
	return func(yield func(tables.Row) bool) {
		keys := t.Keys(t.Len())
		slices.Sort(keys)
		for _, key := range keys {
			r, _ := t.RefusalRow(key)
			if !yield(r) {
				return
			}
		}
	}
}

// ChangedRows returns a table with only the rows that a protection changes.
func (p *Protection) ChangedRows() (*tables.Table, error) {
	changed := NoRefusals()
	for _, piece := range p.Rows {
		ch, err := tables.Decode(piece)
		if err != nil {
			return nil, err
		}
		changed, _, err = changed.ApplyWords(ch, 0)
		if err != nil {
			return nil, err
		}
	}
	return changed, nil
}

// NoRefusals returns an empty table of refusals.
func NoRefusals() *tables.Table { return tables.New(schema.NewRefusals(0, "", 0).Columns, 0) }

// CompactRows replaces the changes of a table of refusals by their result, which has nothing that an erasure has removed.
func (p *Protection) CompactRows() error {
	result, err := p.ChangedRows()
	if err != nil {
		return err
	}
	// A row that stores nothing by itself removes one. It stays, ahead of the result, because a backup may have what it removes.
	empty := NoRefusals()
	removals, err := filterRows(p.Rows, func(r tables.Row) bool {
		if r.Cells[schema.RefusedColumn].Value.I != 0 { // most rows need no trial
			return false
		}
		alone, _, err := empty.ApplyWords(&tables.Change{Rows: []tables.Row{r}}, 0)
		return err != nil || alone.Len() == 0
	})
	if err != nil {
		return err
	}
	p.Rows = slices.Concat(removals, encodeRows(result.RefusalRows()))
	return nil
}

// OmitStoredRows leaves out the rows that would not change a table of refusals, because it has just these.
func (p *Protection) OmitStoredRows(stored *tables.Table) error {
	isChanged := map[string]bool{} // by an earlier row
	needed, err := filterRows(p.Rows, func(r tables.Row) bool {
		old, exists := stored.RefusalRow(r.Key)
		if exists && !reflect.DeepEqual(old, r) {
			isChanged[old.Key] = true
		}
		return !exists || isChanged[r.Key]
	})
	if err != nil {
		return err
	}
	p.Rows = needed
	return nil
}

// WithoutData takes the facts that a restore undoes out of a protection, and returns the yeses among them.
func (p *Protection) WithoutData() (yeses tables.Facts, _ error) {
	if p.Name != tables.FactsTable {
		return nil, nil
	}
	var kept pieceEncoder
	for _, piece := range p.Rows {
		ch, err := tables.Decode(piece)
		if err != nil {
			return nil, err
		}
		rows, some, err := tables.WithoutData(ch.Rows)
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			kept.add(r)
		}
		yeses = append(yeses, some...)
	}
	p.Rows = kept.flush()
	return yeses, nil
}

// KeepRefusalsSince leaves of a protection of facts only the refusals that were recorded from an instant on, in ms.
func (p *Protection) KeepRefusalsSince(ms int64) error {
	var kept pieceEncoder
	for _, piece := range p.Rows {
		ch, err := tables.Decode(piece)
		if err != nil {
			return err
		}
		for i := range ch.Rows {
			key, facts, err := ch.Rows[i].Facts()
			if err != nil {
				return err
			}
			facts = slices.DeleteFunc(facts, func(f tables.Fact) bool { return !f.Refuses() || f.Is(tables.TakesBack) || f.Recorded() < ms })
			if len(facts) > 0 {
				kept.add(facts.Row(key))
			}
		}
	}
	p.Rows = kept.flush()
	return nil
}

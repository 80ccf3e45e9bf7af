package api

import (
	"cmp"
	"context"
	"math"

	"github.com/musterdb/muster/cluster/api/internal/rowspool"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// An INSERT … SELECT spools the whole result of its query. If that has several pages, it checks all of them and then stores one after
// the other, each as an INSERT of these values would.

// storeSelected returns the stored rows, as far as RETURNING needs them.
func (in *insertion) storeSelected(ctx context.Context) (stored []keyedRow, _ error) {
	var selected rowspool.Rows
	defer selected.Close()
	together, spellings, err := in.spoolQuery(ctx, &selected)
	if err != nil {
		return nil, err
	}
	if selected.IsOnePage(together) {
		err := selected.EachPage(together, func(p rowspool.Page) (err error) {
			in.readValues(p)
			stored, err = in.storeValues(ctx)
			return err
		})
		return stored, err
	}
	var checked rowspool.Rows
	defer checked.Close()
	if err := in.checkPages(ctx, &selected, spellings, &checked); err != nil {
		return nil, err
	}
	selected.Close()
	in.areKeysChecked = true
	return nil, inOneStep(ctx, in.node, in.bound.Target, true, func(ctx context.Context) error {
		return checked.EachPage(0, func(p rowspool.Page) error {
			in.readValues(p)
			in.retries = 0
			return in.withRows(func() error {
				_, err := in.store(ctx)
				return err
			})
		})
	})
}

// spoolQuery returns how many rows a page must have, if it can.
func (in *insertion) spoolQuery(ctx context.Context, to *rowspool.Rows) (together int, spellings keySpellings, _ error) {
	p := in.bound
	// A later page of such a DO UPDATE would read the writes of an earlier one.
	isOnePage := in.returning != nil || write.ComputesUpdates(in.conflict) && write.ReadsItself(p.ConflictClause())
	keyColumn := p.Position(p.Key()[0])
	err := in.scanRows(ctx, in.query, func(values []schema.Value) error {
		for k, column := range p.Columns {
			v, err := in.converted(p.Target, column, values[k])
			if err != nil {
				return err
			}
			to.Value(v)
			if k == keyColumn {
				spellings.note(p, v)
			}
		}
		if err := to.EndRow(); err != nil || !isOnePage {
			return err
		}
		return checkKeyedRows(to.Len())
	})
	if isOnePage {
		together = maxKeyedRows
	}
	return together, spellings, err
}

func (in *insertion) readValues(p rowspool.Page) {
	width := len(in.bound.Columns)
	all := make([]schema.Value, p.Rows*width)
	for i := range all {
		all[i] = p.Value()
	}
	in.values = in.values[:0]
	for i := range p.Rows {
		in.values = append(in.values, all[i*width:(i+1)*width])
	}
}

// withRows runs a step with the rows of the values.
func (in *insertion) withRows(step func() error) error {
	if err := in.makeRows(); err != nil {
		return err
	}
	return in.withRowsHeld(in.rows, step)
}

// checkPages finds all that would fail the statement if it had one page. It copies the values with the keys as they are to be stored.
func (in *insertion) checkPages(ctx context.Context, selected *rowspool.Rows, spellings keySpellings, checked *rowspool.Rows) error {
	if err := spellings.findTwins(in.bound, selected); err != nil {
		return err
	}
	mustDiffer := in.bound.UniqueKey() != nil && (in.conflict == nil || len(in.conflict.Set) > 0)
	var keys, eventIDs rowspool.Keys
	defer keys.Close()
	defer eventIDs.Close()
	var key []byte
	err := selected.EachPage(0, func(p rowspool.Page) error {
		in.readValues(p)
		if err := spellings.respellPage(ctx, in, p.First); err != nil {
			return err
		}
		return in.withRows(func() error {
			for i, row := range in.rows {
				for _, v := range in.values[i] {
					checked.Value(v)
				}
				err := checked.EndRow()
				if mustDiffer && in.hasKey(row) {
					key = append(append(append(key[:0], row.key[0]...), 0), row.key[1]...)
					err = cmp.Or(err, keys.Add(key, rowspool.Sighting{Row: uint32(p.First + i)}))
				}
				if err != nil {
					return err
				}
			}
			return cmp.Or(in.checkKeysAreFree(ctx), in.checkEventIDs(ctx, &eventIDs))
		})
	})
	if err != nil {
		return err
	}
	return cmp.Or(in.checkKeysDiffer(&keys, checked), in.checkEventIDsAgree(&eventIDs))
}

// checkKeysAreFree fails a statement without ON CONFLICT if the table has the key of one of the rows at hand.
func (in *insertion) checkKeysAreFree(ctx context.Context) error {
	if in.conflict != nil || in.bound.UniqueKey() == nil {
		return ctx.Err()
	}
	taken, err := in.storedKeys(ctx, in.bound.Target, in.rows)
	for i := 0; i < len(in.rows) && err == nil; i++ {
		if taken[in.rows[i].key] {
			err = in.takenKey(i)
		}
	}
	return err
}

// checkKeysDiffer returns the error for the first row that has the key of an earlier one.
func (in *insertion) checkKeysDiffer(keys *rowspool.Keys, rows *rowspool.Rows) error {
	first := math.MaxInt
	err := keys.EachRepeatedKey(func(all []rowspool.Sighting) error {
		first = min(first, int(all[1].Row))
		return nil
	})
	switch {
	case err != nil, first == math.MaxInt:
		return err
	case in.conflict != nil:
		return keyTwice(diag.Span{})
	}
	return rows.EachPage(0, func(p rowspool.Page) error {
		if first >= p.First+p.Rows {
			return nil
		}
		in.readValues(p)
		return in.takenKey(first - p.First)
	})
}

package operator

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the operators without an input.

func (e *execution) scan(op *relational.Scan) producer {
	if e.shard != nil {
		return e.scanRange(op)
	}
	query := e.queryOf(op)
	types := typesOf(e.refs(op.Columns))
	return func(next consumer) error {
		q, err := query()
		if err != nil {
			return err
		}
		if keys := e.keyScans[op]; keys != nil && len(e.keyFilters[op]) == 0 {
			return keys.read(q, types, next)
		}
		q = withConditions(q, e.keyFilters[op])
		return e.readPiece(e.withExactItems(q, types), types, next)
	}
}

// queryOf compiles a function that returns the plan of a piece with the values of its parameters.
func (e *execution) queryOf(op *relational.Scan) func() (*plan.Query, error) {
	parameters := e.evaluators(op.Parameters)
	return func() (*plan.Query, error) {
		values := map[relational.ColumnID]plan.Expr{}
		for i, parameter := range op.Parameters {
			id, _ := relational.ColumnOf(parameter)
			v, err := parameters[i]()
			if err == nil {
				values[id], err = constantOf(v, parameter.Type())
			}
			if err != nil {
				return nil, err
			}
		}
		return op.WithValues(values), nil
	}
}

// readPiece hands out the answer of the shards to a plan, as columns of some types.
func (e *execution) readPiece(q *plan.Query, types []plan.Type, next consumer) error {
	columns := make([]values, len(types))
	// The source may wrap the error of an operator above, and a Limit must know its own.
	var above error
	err := e.Source.Piece(e.ctx, q, func(rec arrow.Record) error {
		above = e.inBatches(int(rec.NumRows()), maxBatchRows, func(from, rows int) (err error) {
			for i, t := range types {
				read := e.ofArray
				if t.Quotient && isFraction(q.Items[i]) {
					read = e.ofFractions
				}
				columns[i], err = read(t, rec.Column(i), from, rows)
				if err != nil {
					return err
				}
			}
			return next(batch{rows, columns})
		})
		return above
	})
	return cmp.Or(above, err)
}

// rowBuffer makes batches of rows that come one by one. They begin small, as in inBatches.
type rowBuffer struct {
	e       *execution
	types   []plan.Type
	boxed   [][]scalar.Value
	columns []values
	rows    int
	size    int   // of the next batch
	texts   int64 // bytes
	next    consumer
}

// buffered returns a producer of the rows for which fill calls add, each of which is the current row then.
func (e *execution) buffered(columns []relational.ColumnID, fill func(add func() error) error) producer {
	b := &rowBuffer{e: e, types: typesOf(e.refs(columns)), boxed: make([][]scalar.Value, len(columns)), columns: make([]values, len(columns))}
	add := func() error {
		for i, id := range columns {
			b.boxed[i] = append(b.boxed[i][:b.rows], e.row[id])
			b.texts += textBytes(&e.row[id])
		}
		b.rows++
		if b.rows < b.size && b.texts < maxBatchTexts {
			return nil
		}
		return b.flush()
	}
	return func(next consumer) error {
		b.next = next
		b.size = 1
		failed := fill(add)
		return cmp.Or(b.flush(), failed)
	}
}

func (b *rowBuffer) flush() error {
	if b.rows == 0 {
		return nil
	}
	defer b.e.release(b.e.mark())
	for i, t := range b.types {
		b.columns[i] = b.e.ofBoxed(t, b.boxed[i])
	}
	full := batch{b.rows, b.columns}
	b.rows = 0
	b.texts = 0
	b.size = min(2*b.size, b.e.batchRows)
	return cmp.Or(b.next(full), b.e.ctx.Err())
}

// tableScan reads the columns of a look-up where it can, and else the stored rows.
func (e *execution) tableScan(op *relational.TableScan, wanted []relational.ColumnID) producer {
	byRow := e.tableRows(op, wanted)
	return func(next consumer) error {
		defer e.release(e.mark())
		all, ok := e.lookupColumns(op, wanted)
		if !ok {
			return byRow(next)
		}
		// Row 0 stands for a key that is missing.
		return e.inBatches(all.rows-1, maxBatchRows, func(from, rows int) error { return next(e.slice(all, from+1, rows)) })
	}
}

// lookupColumns returns whole columns of a look-up. It is false if one is a set, or if there is no memory to build it.
func (e *execution) lookupColumns(op *relational.TableScan, wanted []relational.ColumnID) (batch, bool) {
	table := lookup.Of(op.Rows)
	if table == nil || op.IsLimited {
		return batch{}, false
	}
	all := batch{rows: table.Rows()}
	demand := lookup.Demand{Keys: table.Rows(), Account: e.Account}
	for _, id := range wanted {
		number := slices.Index(op.Columns, id) + lookup.KeyColumn
		if number == lookup.KeyColumn && op.IntegerKey {
			index := table.Index(demand)
			if index == nil || e.batchTexts.add(8*int64(all.rows)) != nil {
				return batch{}, false
			}
			keys := make([]int64, all.rows)
			for row := range keys {
				keys[row] = index.Integer(row)
			}
			all.columns = append(all.columns, e.ofWords(intType, keys, nil))
			continue
		}
		if e.plan.Columns[id].Ref.T.Kind == schema.KindSet {
			return batch{}, false
		}
		column := table.Column(number, demand)
		if column == nil {
			return batch{}, false
		}
		all.columns = append(all.columns, values{vector: e.scratch.OfLookupColumn(column)})
	}
	return all, true
}

func (e *execution) tableRows(op *relational.TableScan, wanted []relational.ColumnID) producer {
	return e.buffered(wanted, func(add func() error) (err error) {
		e.Source.Table(op.Table, func(values []schema.Value) bool {
			if !op.TypeKey(values) {
				return true
			}
			for k, v := range values {
				e.row[op.Columns[k]] = scalar.Of(v)
			}
			err = add()
			return err == nil
		})
		return err
	})
}

func (e *execution) functionScan(op *relational.FunctionScan, wanted []relational.ColumnID) producer {
	arguments := e.arguments(op.Args)
	return e.buffered(wanted, func(add func() error) error {
		args, err := arguments()
		if err != nil {
			return err
		}
		rows, err := op.Open(args)
		if err != nil {
			return err
		}
		for row := range rows.Count {
			for k, id := range op.Columns {
				if id == relational.NoColumn {
					continue
				}
				v, err := rows.Cell(row, k)
				if err != nil {
					return err
				}
				e.row[id] = scalar.Of(v)
			}
			if err := add(); err != nil {
				return err
			}
		}
		return nil
	})
}

func (e *execution) values(op *relational.Values, wanted []relational.ColumnID) producer {
	rows := make([][]evaluator, len(op.Rows))
	for i, row := range op.Rows {
		rows[i] = e.evaluators(row)
	}
	return e.buffered(wanted, func(add func() error) error {
		for _, row := range rows {
			mark := e.mark()
			err := e.assign(op.Columns, row)
			if err == nil {
				err = add()
			}
			e.release(mark)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// assign writes some columns of the current row.
func (e *execution) assign(columns []relational.ColumnID, values []evaluator) error {
	for i, id := range columns {
		v, err := values[i]()
		if err != nil {
			return err
		}
		if t := e.roundingOf(id); t != nil {
			v, err = answer.CellOf(v, *t)
		}
		if err := cmp.Or(answer.Failure(err), e.batchTexts.add(textBytes(&v))); err != nil {
			return err
		}
		e.row[id] = v
	}
	return nil
}

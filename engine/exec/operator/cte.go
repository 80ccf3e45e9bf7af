package operator

import (
	"slices"

	"github.com/musterdb/muster/query/relational"
)

// materialised is the rows of a CTE. They are computed once, or in a shard once for each range of contacts.
type materialised struct {
	e     *execution
	input producer
	has   layout
	rows  *rowStore

	isFilled bool
	// isTooLarge says that the rows did not fit. Each reader then computes them again, which needs no memory.
	isTooLarge bool
}

func (e *execution) materialise(cte *relational.CTE) *materialised {
	if e.ctes[cte] == nil {
		has := e.inputLayout(cte.Input, cte.Columns)
		e.ctes[cte] = &materialised{e: e, input: e.compile(cte.Input, has.ids), has: has, rows: e.newStore(typesOf(e.refs(has.ids)))}
	}
	return e.ctes[cte]
}

func (m *materialised) fill() error {
	if m.isFilled || m.isTooLarge {
		return nil
	}
	m.rows.reset()
	tooLarge := newEnough()
	err := m.input(func(b batch) error {
		if m.rows.add(b) == nil && m.rows.bytes() <= m.e.Budget/8 {
			return nil
		}
		m.isTooLarge = true
		m.rows.reset()
		m.rows.held.release()
		m.rows = nil
		return tooLarge
	})
	m.isFilled = err == nil
	return unlessEnough(err, tooLarge)
}

func (e *execution) cteScan(op *relational.CTEScan, wanted []relational.ColumnID) producer {
	m := e.materialise(op.CTE)
	read := make([]relational.ColumnID, len(wanted))
	for i, id := range wanted {
		read[i] = op.CTE.Columns[slices.Index(op.Columns, id)]
	}
	var recomputed producer
	prepare := func() error {
		if err := m.fill(); err != nil || !m.isTooLarge || recomputed != nil {
			return err
		}
		e.recomputed++
		if e.recomputed > maxRecomputed {
			return e.memory.tooLarge()
		}
		recomputed = e.evaluated(op.CTE.Input, e.refs(read))
		return e.prepare()
	}
	e.preparations = append(e.preparations, prepare)
	columns := make([]values, len(read))
	return func(next consumer) error {
		if err := prepare(); err != nil {
			return err
		}
		if m.isTooLarge {
			return recomputed(next)
		}
		return e.inBatches(m.rows.rows, maxBatchRows, func(from, count int) error {
			rows := e.rowsFrom(from, count)
			for i, id := range read {
				columns[i] = e.takeStored(&m.rows.columns[m.has.places[id]], rows)
			}
			return next(batch{count, columns})
		})
	}
}

// maxRecomputed bounds the copies of CTEs that are too large. In a chain of them each could double the operators of the one before.
const maxRecomputed = 500

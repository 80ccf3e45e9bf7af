package operator

import (
	"slices"

	"github.com/musterdb/muster/query/relational"
)

// materialised is the rows of a CTE. They are computed once, or in a shard once for each range of contacts.
type materialised struct {
	e    *execution
	cte  *relational.CTE
	idle []producer // compiled copies of its input that are not running
	has  layout
	rows *rowStore

	isFilled bool
	// isTooLarge says that the rows did not fit. Each reader then computes them again, which needs no memory.
	isTooLarge bool
}

func (e *execution) materialise(cte *relational.CTE) *materialised {
	if e.ctes[cte] == nil {
		has := e.inputLayout(cte.Input, cte.Columns)
		m := &materialised{e: e, cte: cte, has: has, rows: e.newStore(typesOf(e.refs(has.ids)))}
		m.idle = []producer{e.compile(cte.Input, has.ids)}
		e.ctes[cte] = m
		e.preparations = append(e.preparations, m.fill)
	}
	return e.ctes[cte]
}

// forgetCTEs must precede each range of a shard.
func (e *execution) forgetCTEs() {
	for _, cte := range e.ctes {
		cte.isFilled = false
	}
	e.recomputed = 0
}

// compute runs the input. Where indexes are built on demand, a reader may begin while another is under way, and gets a copy of its own.
func (m *materialised) compute(next consumer) error {
	if len(m.idle) == 0 {
		m.idle = append(m.idle, m.e.compile(m.cte.Input, m.has.ids))
	}
	last := len(m.idle) - 1
	input := m.idle[last]
	m.idle = m.idle[:last]
	defer func() { m.idle = append(m.idle, input) }()
	return input(next)
}

func (m *materialised) fill() error {
	if m.isFilled || m.isTooLarge {
		return nil
	}
	m.rows.reset()
	tooLarge := newEnough()
	err := m.compute(func(b batch) error {
		if m.rows.add(b) == nil && m.rows.bytes() <= m.e.Budget/8 {
			return nil
		}
		m.isTooLarge = true
		m.rows.free()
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
	recompute := e.arranged(m.compute, m.has, read)
	columns := make([]values, len(read))
	return func(next consumer) error {
		if err := m.fill(); err != nil {
			return err
		}
		if m.isTooLarge {
			e.recomputed++
			if e.recomputed > maxRecomputed {
				return e.memory.tooLarge()
			}
			return recompute(next)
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

// maxRecomputed bounds the runs of CTEs that are too large. In a chain of them each could double the work of the one before.
const maxRecomputed = 500

package operator

import (
	"cmp"
	"errors"
	"slices"
	"sync"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// reduction makes a join build on its smaller, left side; see relational.Plan.ReductionLimit. It stands between the joiner and both
// inputs: it keeps the left rows, and spares the index the right ones that they will not look for.
//
// The planner may have guessed wrong. If the left rows are too many, it drops them, and both inputs run as they would without it.
type reduction struct {
	e           *execution
	index       *index
	left, right producer // whose last columns are the probes and the keys
	maxRows     int

	rows     *rowStore
	probes   *keyCoder // of rows; empty until it is needed
	isActive bool      // rows has the left side
	failed   error     // that the left side has ended with. It counts only after its rows
}

// maxListedKeys is the most keys that travel to the shards as a condition.
const maxListedKeys = 1 << 12

func (j *joiner) reduce(maxRows int) {
	e, ix := j.e, j.right
	r := &reduction{e: e, index: ix, left: j.left, right: ix.input, maxRows: maxRows}
	r.rows = e.newStore(typesOf(append(e.refs(j.leftLayout.ids), ix.Probes...)))
	r.probes = e.newKeyCoder(ix.keyTypes())
	readLeft := sync.OnceFunc(r.readLeft)
	j.left = func(next consumer) error {
		readLeft()
		return r.produceLeft(next)
	}
	ix.input = func(next consumer) error {
		readLeft()
		return r.produceRight(next)
	}
}

func (r *reduction) keysOf(b batch) batch {
	return batch{b.rows, b.columns[len(b.columns)-len(r.index.Keys):]}
}

func (r *reduction) readLeft() {
	e := r.e
	tooMany := newEnough()
	r.failed = r.left(func(b batch) error {
		// The join can do without this memory, so a lack of it is no error.
		err := r.rows.add(b)
		if err != nil || r.rows.rows > r.maxRows || r.rows.bytes() > e.Budget/16 || e.memory.used.Load() > e.Budget/2 {
			return tooMany
		}
		return nil
	})
	r.isActive = !errors.Is(r.failed, tooMany)
	if !r.isActive {
		r.rows.reset()
	}
}

func (r *reduction) produceLeft(next consumer) error {
	if !r.isActive {
		return r.left(next)
	}
	return cmp.Or(r.rows.produce(next), r.failed)
}

func (r *reduction) produceRight(next consumer) error {
	if !r.isActive {
		return r.right(next)
	}
	e, ix := r.e, r.index
	scan, conditions, err := r.keyConditions()
	if err != nil {
		return err
	}
	e.keyFilters[scan] = conditions
	defer delete(e.keyFilters, scan)
	var columns []values
	return r.right(func(b batch) error {
		// Filtering costs as much as indexing, so it begins only when the right side has proved to be the larger.
		if ix.rows.rows < r.rows.rows {
			return next(b)
		}
		defer e.release(e.mark())
		rows, err := r.wantedRows(r.keysOf(b))
		switch {
		case err != nil || len(rows) == 0:
			return err
		case len(rows) == b.rows:
			return next(b)
		}
		columns = e.takeAll(columns[:0], b.columns, rows)
		return next(batch{len(rows), columns})
	})
}

func (r *reduction) numberProbes() error {
	if r.probes.len > 0 {
		return nil
	}
	ix := r.index
	return r.rows.produce(func(b batch) error {
		_, _, err := r.probes.number(ix.hashInexact(r.keysOf(b), ix.Probes, ix.Keys))
		return err
	})
}

// keyConditions returns conditions by which the shards can leave out right rows of a piece, if the left ones are few.
func (r *reduction) keyConditions() (piece *relational.Scan, conditions []plan.Expr, _ error) {
	ix := r.index
	if ix.WithUnknown || r.rows.rows > maxListedKeys {
		return nil, nil, nil
	}
	if err := r.numberProbes(); err != nil {
		return nil, nil, err
	}
	for key := range ix.Keys {
		scan, column := ix.StoredKey(key)
		if scan == nil || !ix.isExact(key) {
			continue
		}
		if listed, ok := r.probes.valuesOf(key); ok {
			piece = scan
			conditions = append(conditions, &plan.In{X: column, Values: listed})
		}
	}
	return piece, conditions, nil
}

// wantedRows lists the rows of the right side that can matter to the join.
func (r *reduction) wantedRows(keys batch) ([]uint32, error) {
	e, ix := r.e, r.index
	if err := r.numberProbes(); err != nil {
		return nil, err
	}
	numbers, err := r.probes.find(ix.hashInexact(keys, ix.Keys, ix.Probes))
	if err != nil {
		return nil, err
	}
	wanted := e.foundBits(numbers)
	if ix.WithUnknown { // NOT IN also asks whether there is any row, and any null
		wanted[0] |= 1
		for i, nulls := range e.nullBits(keys.columns[0], keys.rows) {
			wanted[i] |= nulls
		}
	}
	return kernel.AppendRowsFrom(e.rowList(keys.rows), wanted, 0), nil
}

// valuesOf returns the different values of an INT or TEXT column, without null. It is false if one has no word, or they are very long.
func (t *keyCoder) valuesOf(column int) (listed []schema.Value, ok bool) {
	const maxBytes = 256 << 10
	c := &t.columns[column]
	bytes := 0
	for _, word := range slices.Compact(slices.Sorted(slices.Values(t.table.Column(column)))) {
		switch {
		case word == nullKey:
		case word < firstWordKey || bytes > maxBytes:
			return nil, false
		case c.typ.Kind == schema.KindText:
			text := c.texts.dictionary().Text(int(word), &t.e.textBuffer)
			bytes += len(text)
			listed = append(listed, schema.Value{Kind: schema.KindText, S: string(text)})
		default:
			listed = append(listed, schema.Value{Kind: schema.KindInt, I: word})
		}
	}
	return listed, true
}

// withConditions returns the plan of a piece with further conditions.
func withConditions(q *plan.Query, conditions []plan.Expr) *plan.Query {
	if len(conditions) == 0 {
		return q
	}
	if q.Where != nil {
		conditions = slices.Concat(plan.Terms(q.Where), conditions)
	}
	filtered := *q
	filtered.Where = plan.Conjunction(conditions)
	return &filtered
}

package operator

import (
	"cmp"
	"slices"
	"sort"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/relational"
)

// A morsel is a few neighbouring contacts of a range, with some thousand rows. Once the scans have sorted a range by contact
// (sortedscan.go), the operators run for one morsel after the other. Their hash tables and stores then stay in the processor's cache, and
// the rows of a contact are neighbours, in their stored order. No operator depends on either for its result.

// morsel is the contacts of a range from one up to another, counted from its first.
type morsel struct{ from, to int }

// morselRun runs the part of a subtree that is partitioned by contact.
type morselRun struct {
	e       *execution
	root    relational.Operator
	scans   []*sortedScan
	maxRows int // of all scans together, unless one contact has more

	windowed []*relational.Scan // those below a window, which regroups its rows in any case
	// Of the ranges that ran unsorted: their rows, and those that operators had to hash or regroup.
	unsortedRows, scatteredRows int

	isActive bool // the scans hand out current, and not the whole range
	current  morsel
	// ranges and morsels count those that have begun. Operators see by them what has changed since they last ran.
	ranges, morsels int
}

// maxMorselRows is large enough to repay the fixed cost of a run, and small enough for the second-level cache.
const maxMorselRows = 8192

// minMorsels is into how many a full range is cut at least, so that the operators need little memory beside the sorted rows.
const minMorsels = 32

func newMorselRun(e *execution, root relational.Operator, rangeRows int) *morselRun {
	// These three combine the rows of all contacts.
	switch top := root.(type) {
	case *relational.Limit, *relational.Sort:
		root = relational.Inputs(top)[0]
	case *relational.Aggregate:
		if top.Partial {
			root = top.Input
		}
	}
	return &morselRun{e: e, root: root, maxRows: min(maxMorselRows, rangeRows/minMorsels)}
}

// noteWindow finds the scans whose rows reach a window without being grouped or joined.
func (m *morselRun) noteWindow(input relational.Operator) {
	switch op := input.(type) {
	case *relational.Scan:
		m.windowed = append(m.windowed, op)
	case *relational.Filter, *relational.Project, *relational.Append:
		for _, below := range relational.Inputs(op) {
			m.noteWindow(below)
		}
	}
}

// inMorsels says whether the operators are running for a morsel.
func inMorsels(e *execution) bool { return e.shard != nil && e.shard.morsels.isActive }

// noteScattered counts rows of a whole range that an operator has hashed or regrouped, each with a likely miss of the cache.
func noteScattered(e *execution, rows int) {
	if e.shard != nil && !inMorsels(e) {
		e.shard.morsels.scatteredRows += rows
	}
}

// scatteredCost is about how many rows can be sorted in the time that a morsel saves on one scattered row.
const scatteredCost = 6

// pays says whether sorting all scans of the range at hand costs less than it saves. For groups and joins that depends on the data: a key
// such as an order's id belongs to one contact, and finds its group in an array without any sort. So the ranges before decide.
func (m *morselRun) pays() bool {
	contacts := m.e.shard.contacts
	if contacts.keyed != nil {
		return false
	}
	all, windowed := 0, 0
	for _, s := range m.scans {
		if s.contactColumn() < 0 {
			return false
		}
		all += contacts.chunk.rows[s.op]
		if slices.Contains(m.windowed, s.op) {
			windowed += contacts.chunk.rows[s.op]
		}
	}
	gains := 2*windowed > all || scatteredCost*m.scatteredRows > m.unsortedRows
	// One contact may have more rows than a range should. They need no sort, and there may be no room for a copy.
	return gains && contacts.rows <= contacts.chunk.shard.fragment.rangeRows && fastpath.On(fastpath.Morsels)
}

// each returns a producer that runs another for each morsel, or else once for the whole range.
func (m *morselRun) each(produce producer) producer {
	return func(next consumer) error {
		// If the rows cannot be sorted, the run for the whole range finds out whether that matters: it may need less memory, or stop before
		// the row that fails.
		if !m.pays() || m.sortScans() != nil {
			for _, s := range m.scans {
				s.release()
			}
			m.unsortedRows += m.e.shard.contacts.rows
			m.forgetCTEs()
			return produce(next)
		}
		m.isActive = true
		defer func() { m.isActive = false }()
		m.ranges++
		for m.current = (morsel{}); m.advance(); {
			m.morsels++
			m.forgetCTEs()
			if err := cmp.Or(produce(next), m.e.ctx.Err()); err != nil {
				return err
			}
		}
		return nil
	}
}

func (m *morselRun) sortScans() error {
	for _, s := range m.scans {
		if err := s.sort(); err != nil {
			return err
		}
	}
	return nil
}

func (m *morselRun) forgetCTEs() {
	for _, cte := range m.e.ctes {
		cte.isFilled = false
	}
	m.e.recomputed = 0
}

// advance moves to the next morsel. It is false after the last.
func (m *morselRun) advance() bool {
	from := m.current.to
	left := m.e.shard.contacts.len() - from
	fitting := sort.Search(left, func(i int) bool { return m.rowsOf(morsel{from, from + i + 1}) > m.maxRows })
	m.current = morsel{from, from + max(fitting, 1)}
	return left > 0
}

func (m *morselRun) rowsOf(contacts morsel) (rows int) {
	for _, s := range m.scans {
		rows += int(s.starts[contacts.to] - s.starts[contacts.from])
	}
	return rows
}

// scan returns the producer of a Scan in a shard. An operator may be compiled several times, and its rows are still sorted once.
func (m *morselRun) scan(op *relational.Scan) producer {
	at := slices.IndexFunc(m.scans, func(s *sortedScan) bool { return s.op == op })
	if at < 0 {
		at = len(m.scans)
		m.scans = append(m.scans, newSortedScan(m.e, op))
	}
	unsorted := m.e.scanRange(op)
	columns := make([]values, len(op.Columns))
	return func(next consumer) error {
		if m.isActive {
			return m.scans[at].produce(m.current, columns, next)
		}
		return unsorted(next)
	}
}

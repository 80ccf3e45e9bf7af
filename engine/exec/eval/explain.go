package eval

import (
	"context"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// StepKind says what a step of a condition does.
type StepKind uint8

// The kinds of steps. All but StepTest combine their child steps.
const (
	StepAll     StepKind = iota // AND, in evaluation order
	StepAny                     // OR, in evaluation order
	StepContact                 // a condition on the contacts of events
	StepNot                     // the complement
	StepTest                    // a leaf; its child, if any, is the filter of the events that it reads
)

// Path is the access path of a test.
type Path uint8

// The paths.
const (
	PathColumn   Path = iota // a numeric or time column, after its zone map
	PathCodes                // a dictionary's codes: Passed of the Values texts that were tested pass
	PathTexts                // texts that are not in a dictionary, one by one
	PathPresence             // the validity bitmap
	PathPostings             // the posting lists of a set
	PathIDs                  // the index of contact ids: Passed were found
	PathEvents               // blocks of events in a window, a bit or a number for each contact
	PathTimes                // times or ids of the events themselves
	PathRows                 // row by row
	PathOrder                // a comparison of each contact's events with each other
	PathKnown                // a precomputed relative, such as a rank
	PathVectors              // an expression over vectors of values
	PathMembers              // the members of a static segment
)

// Step is a node of the plan that EXPLAIN shows, with estimated or measured statistics.
type Step struct {
	Kind   StepKind
	Parts  []Part // where it comes from in the statement; empty for a step that the compiler added
	Path   Path   // of a test
	Sums   bool   // for PathEvents: it sums a property
	Counts bool   // for PathEvents: it counts events, rather than testing existence
	Steps  []*Step
	StepStats

	listing bool // it has produced a selection vector, and is evaluated on that next
}

// Part is a part of the statement: X, or NOT X. If X results from a rewrite, Of is the original expression.
type Part struct {
	X   plan.Expr
	Not bool
	Of  plan.Expr
}

// StepStats holds the counters of a step. In a statement over events, "chunks" are blocks.
type StepStats struct {
	In, Out        uint64 // input rows, and rows that passed
	Nanos          int64
	None, All      uint64 // chunks that the zone map rejected or accepted entirely
	Scanned        uint64 // chunks whose values are looked at
	Life           uint64 // chunks answered by the time of each contact's last event
	Listed         uint64 // chunks for which the step produced a selection vector
	Few            uint64 // chunks evaluated through a selection vector
	Blocks, Passed uint64 // blocks of events read; values of the largest dictionary, or ids, that pass
	Skipped        uint64 // blocks of the event types that are outside of the window
	Values         uint64 // of the largest dictionary
	Bytes          uint64 // of the values looked at
	Kept, Updated  uint64 // chunks served from the result cache: unchanged, or after re-evaluating some rows
}

// add sums the counters. Values and Passed describe the largest dictionary instead.
func (t *StepStats) add(o *StepStats) {
	t.In += o.In
	t.Out += o.Out
	t.Nanos += o.Nanos
	t.None += o.None
	t.All += o.All
	t.Scanned += o.Scanned
	t.Life += o.Life
	t.Listed += o.Listed
	t.Few += o.Few
	t.Blocks += o.Blocks
	t.Skipped += o.Skipped
	t.Bytes += o.Bytes
	t.Kept += o.Kept
	t.Updated += o.Updated
	switch {
	case o.Values > t.Values:
		t.Values = o.Values
		t.Passed = o.Passed
	case o.Values == 0:
		t.Passed += o.Passed
	}
}

// Merge adds another shard's statistics for the same step. Constant folding can differ between shards, so unmatched children
// are appended.
func (s *Step) Merge(o *Step) {
	s.add(&o.StepStats)
	for _, theirs := range o.Steps {
		if mine := s.matchingChild(theirs); mine != nil {
			mine.Merge(theirs)
		} else {
			s.Steps = append(s.Steps, theirs)
		}
	}
}

// TotalBytes returns how many bytes the step and those below it read.
func (s *Step) TotalBytes() uint64 {
	n := s.Bytes
	for _, sub := range s.Steps {
		n += sub.TotalBytes()
	}
	return n
}

// matchingChild returns the step of s that came from the same part of the statement.
func (s *Step) matchingChild(o *Step) *Step {
	for _, mine := range s.Steps {
		if mine.Kind == o.Kind && len(mine.Parts) == len(o.Parts) && (len(o.Parts) == 0 || mine.Parts[0] == o.Parts[0]) {
			return mine
		}
	}
	return nil
}

// Explained is a program instrumented for EXPLAIN. It is not safe for concurrent use.
type Explained struct {
	*Program
	Where *Step // nil means all rows
	tests []*traced
	byRow bool // a term is evaluated row by row
	clock func() int64
}

// Explain recompiles a program's condition in place, with nodes that record their rows and times. clock returns nanoseconds.
//
// The program must have been compiled without a result cache. Existing entries of resultCache are used, but EXPLAIN does not
// count as a request that could create one.
func Explain(p *Program, resultCache *cache.Set, clock func() int64) (*Explained, error) {
	c := &compiler{
		view:  p.view,
		env:   p.env,
		known: p.known,
		memos: p.memos,
		notes: nodeOrigins{},
		cache: newCacheFinder(resultCache, p),
	}
	if c.cache != nil {
		c.cache.depth++
	}
	if err := p.compileWhere(c); err != nil {
		return nil, answer.Failure(err)
	}
	p.memos = c.memos
	e := &Explained{Program: p, byRow: c.rowByRowTerms > 0, clock: clock}
	if all, ok := p.where.(constNode); !ok || !bool(all) {
		e.Where, p.where = e.trace(p.where, c.notes)
	}
	return e, nil
}

// trace instruments a tree. It returns the step for n, and the node that records into it.
func (e *Explained) trace(n node, origins nodeOrigins) (*Step, node) {
	if k, ok := n.(*cachedNode); ok {
		return e.traceCached(k, origins)
	}
	s := &Step{Kind: StepTest, Parts: origins[n]}
	t := &traced{wrapper: wrapper{n}, step: s, clock: e.clock}
	switch x := n.(type) {
	case *andNode:
		s.Kind = StepAll
		t.node = &andNode{terms: e.traceAll(s, x.terms, origins), selective: x.selective}
	case *orNode:
		s.Kind = StepAny
		t.node = &orNode{e.traceAll(s, x.terms, origins)}
	case *gatherNode:
		s.Kind = StepContact
		t.node = &gatherNode{e.traceAll(s, []node{x.inner}, origins)[0], x.memo}
	case *complementNode:
		s.Kind = StepNot
		t.node = &complementNode{e.traceAll(s, []node{x.inner}, origins)[0]}
	case *didNode:
		d := *x
		d.sel = e.traceFilter(s, x.sel, origins)
		d.each = nil
		for i := range d.sel.events {
			d.each = append(d.each, d.sel.only(i))
		}
		t.node = &d
	case *sumNode:
		d := *x
		d.sel = e.traceFilter(s, x.sel, origins)
		t.node = &d
	}
	describe(s, n)
	e.tests = append(e.tests, t)
	return s, t
}

// traceCached instruments a cached condition. Cache hits are recorded on the condition's own step.
func (e *Explained) traceCached(k *cachedNode, origins nodeOrigins) (*Step, node) {
	s, inner := e.trace(k.node, origins)
	if len(s.Parts) == 0 {
		s.Parts = origins[k]
	}
	return s, &tracedCached{cachedNode{wrapper{inner}, k.probe}, s, e.clock}
}

// tracedCached is a cachedNode that records statistics.
type tracedCached struct {
	cachedNode
	step  *Step
	clock func() int64
}

func (t *tracedCached) eval(w *Worker, s *Source, alive, out []uint64) error {
	st := t.step
	was := t.step.StepStats
	found := w.cacheStats
	in := st.inputRows(alive)
	began := t.clock()
	err := t.cachedNode.eval(w, s, alive, out)
	st.Nanos = was.Nanos + t.clock() - began
	st.In = was.In + in
	st.Out = was.Out + uint64(kernel.Count(out))
	st.Kept += uint64(w.cacheStats[cache.Kept] - found[cache.Kept])
	st.Updated += uint64(w.cacheStats[cache.Updated] - found[cache.Updated])
	return err
}

func (e *Explained) traceAll(s *Step, terms []node, origins nodeOrigins) []node {
	out := make([]node, len(terms))
	for i, n := range terms {
		var sub *Step
		sub, out[i] = e.trace(n, origins)
		s.Steps = append(s.Steps, sub)
	}
	return out
}

func (e *Explained) traceFilter(s *Step, sel *selector, origins nodeOrigins) *selector {
	out := *sel
	if sel.filter != nil {
		out.filter = e.traceAll(s, []node{sel.filter}, origins)[0]
	}
	return &out
}

// traced wraps a node and records its statistics. It hides unmaskedNode, so its counts are exact.
type traced struct {
	wrapper
	step       *Step
	clock      func() int64
	estimating bool // Expect has already accounted for the reads
}

func (t *traced) eval(w *Worker, s *Source, alive, out []uint64) error {
	st := t.step
	listed := st.listing
	in := st.inputRows(alive)
	began := t.clock()
	err := t.node.eval(w, s, alive, out)
	st.Nanos += t.clock() - began
	st.In += in
	st.Out += uint64(kernel.Count(out))
	switch {
	case err != nil || t.estimating || listed:
	case s.rows != nil:
		st.Few++
	default:
		err = t.recordReads(w, s)
	}
	return err
}

// inputRows counts the alive rows, unless they were counted when the step produced its selection vector.
func (s *Step) inputRows(alive []uint64) uint64 {
	if s.listing {
		s.listing = false
		return 0
	}
	return uint64(kernel.Count(alive))
}

// Blocks returns how many blocks of a statement over an event type are read, and how many are outside of the
// time or the contacts that it asks for.
func (e *Explained) Blocks() (read, skipped uint64) {
	if e.query.From == 0 {
		return 0, 0
	}
	w := e.Worker()
	defer w.Close()
	for chunk := range e.Chunks() {
		for c := w.Sources(chunk); c.Next(); {
			read++
		}
		if t := e.view.Tile(e.query.From, chunk); t != nil {
			skipped += uint64(len(t.Blocks()))
		}
	}
	return read, skipped - read
}

// sampleRows is the sample size of Expect for a condition that is evaluated row by row.
const sampleRows = 1024

// Expect estimates the statistics without running the statement. Reads come from zone maps and block bounds. If sample is
// set, selectivities come from evaluating the first rows.
func (e *Explained) Expect(ctx context.Context, sample bool) error {
	w := e.Worker()
	defer w.Close()
	if err := w.Begin(ctx); err != nil {
		return answer.Failure(err)
	}
	for _, t := range e.tests {
		t.estimating = true
	}
	for chunk := range e.Chunks() {
		for c := w.Sources(chunk); c.Next(); {
			if err := e.expect(w, c.src); err != nil {
				return answer.Failure(err)
			}
		}
	}
	if !sample || e.Where == nil {
		return nil
	}
	return answer.Failure(e.sample(ctx, w))
}

// expect records the reads of every test that applies to this source.
func (e *Explained) expect(w *Worker, s *Source) error {
	defer w.Release(w.Mark())
	modes := e.inputModes(w, s)
	for _, t := range e.tests {
		if !e.appliesToSource(e.Where, t.step, s.isBlock) {
			continue
		}
		switch mode := modes[t.step]; {
		case mode == producesSelection:
			t.recordListing(w, s)
		case mode == readsSelection && t.supportsSelection(w, s):
			t.step.Few++
		default:
			if err := t.recordReads(w, s); err != nil {
				return err
			}
		}
	}
	return nil
}

// appliesToSource reports whether step, a descendant of from, is evaluated on the statement's own source. Event filters and
// conditions on an event's contact are not.
func (e *Explained) appliesToSource(from, step *Step, events bool) bool {
	if from == step {
		return true
	}
	if from.Kind == StepTest || from.Kind == StepContact && events {
		return false
	}
	for _, s := range from.Steps {
		if e.appliesToSource(s, step, events) {
			return true
		}
	}
	return false
}

// sample evaluates the condition over the first rows that there are.
func (e *Explained) sample(ctx context.Context, w *Worker) error {
	left := kernel.Rows
	if e.byRow {
		left = sampleRows
	}
	for chunk := 0; chunk < e.Chunks() && left > 0; chunk++ {
		if err := w.Begin(ctx); err != nil {
			return err
		}
		for c := w.Sources(chunk); left > 0 && c.Next(); {
			n, err := e.sampleOf(w, c, left)
			if err != nil {
				return err
			}
			left -= n
		}
	}
	return nil
}

func (e *Explained) sampleOf(w *Worker, c *SourceCursor, limit int) (int, error) {
	defer w.Release(w.Mark())
	alive, err := c.alive()
	if err != nil {
		return 0, err
	}
	subset := w.Words(c.src.n)
	out := w.Words(c.src.n)
	clear(subset)
	n := 0
	for i := range scan.RowsOf(alive) {
		if n == limit {
			break
		}
		subset[i>>6] |= 1 << (i & 63)
		n++
	}
	return n, e.where.eval(w, c.src, subset, out)
}

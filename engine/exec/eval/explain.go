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

// The kinds of steps. All, Any, Contact and Not have steps of their own.
const (
	StepAll     StepKind = iota // all steps hold, in their order
	StepAny                     // some step holds, in their order
	StepContact                 // asked of the contacts of events
	StepNot                     // the complement
	StepTest                    // a test; Filter holds the condition on the events that it looks at, if there is one
)

// Path is how a test gets at its answer.
type Path uint8

// The paths.
const (
	PathColumn   Path = iota // a column of numbers or instants, its bounds first
	PathCodes                // a dictionary's codes: Passed of the Values texts that were tested pass
	PathTexts                // texts that are not in a dictionary, one by one
	PathPresence             // the bits of who has a value
	PathPostings             // the rows kept for each value of a set
	PathIDs                  // the index of contact ids: Passed were found
	PathEvents               // blocks of events in a window, a bit or a number for each contact
	PathTimes                // times or ids of the events themselves
	PathRows                 // row by row
	PathOrder                // the events of each contact against each other
	PathKnown                // what was found for all contacts before
	PathVectors              // an expression over vectors of values
	PathMembers              // the members of a static segment
)

// Step is a part of a compiled condition, and what is expected of it or was measured.
type Step struct {
	Kind   StepKind
	Parts  []Part // of the statement; none for a step of the program's own
	Path   Path   // of a test
	Sums   bool   // PathEvents: adds up a property, else counts or notes
	Counts bool   // PathEvents: counts events, else notes that there is one
	Steps  []*Step
	Tally

	listing bool // its rows were listed, and it is about to be asked of them
}

// Part is a part of the statement: X, or NOT X. If X is none of the statement's own expressions, because it was
// rewritten, it is a piece of Of.
type Part struct {
	X   plan.Expr
	Not bool
	Of  plan.Expr
}

// Tally is numbers of a step. Chunks are those of contacts, or blocks of a statement over an event type.
type Tally struct {
	In, Out        uint64 // rows handed to the step, and those of which it is true
	Nanos          int64
	None, All      uint64 // chunks that bounds answer for all their rows
	Scanned        uint64 // chunks whose values are looked at
	Life           uint64 // chunks answered by the time of each contact's last event
	Listed         uint64 // chunks of which the few rows that may pass are listed, and the other steps asked of them alone
	Few            uint64 // chunks of which only those rows are looked at
	Blocks, Passed uint64 // blocks of events read; values of the largest dictionary, or ids, that pass
	Skipped        uint64 // blocks of the event types that lie outside of the window
	Values         uint64 // of the largest dictionary
	Bytes          uint64 // of the values looked at
	Kept, Updated  uint64 // chunks answered by what was kept; the same after asking a few rows again
}

// add sums, but for the dictionary, which is the largest one's.
func (t *Tally) add(o *Tally) {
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
		t.Values, t.Passed = o.Values, o.Passed
	case o.Values == 0:
		t.Passed += o.Passed
	}
}

// Merge adds what another shard says of the same step. Steps that the shards do not have in common, which
// constants may leave out, are kept.
func (s *Step) Merge(o *Step) {
	s.add(&o.Tally)
	for _, theirs := range o.Steps {
		if mine := s.like(theirs); mine != nil {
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

// like returns the step of s that came from the same part of the statement.
func (s *Step) like(o *Step) *Step {
	for _, mine := range s.Steps {
		if mine.Kind == o.Kind && len(mine.Parts) == len(o.Parts) && (len(o.Parts) == 0 || mine.Parts[0] == o.Parts[0]) {
			return mine
		}
	}
	return nil
}

// Explained is a program that tells its steps. It is used by one goroutine at a time.
type Explained struct {
	*Program
	Where *Step // nil: all rows
	tests []*traced
	byRow bool // a term is evaluated row by row
	clock func() int64
}

// Explain compiles the condition of a program anew, in place, for EXPLAIN: every step notes what it is
// handed and what it finds, which makes it slower. The steps take their times, in ns, from clock.
// The program must have been compiled without leaves: their answers are used here, but to be explained is not to be asked.
func Explain(p *Program, leaves *cache.Set, clock func() int64) (*Explained, error) {
	c := &compiler{view: p.view, env: p.env, known: p.known, memos: p.memos, notes: notes{}, keep: newKeeper(leaves, p)}
	if c.keep != nil {
		c.keep.within++
	}
	if err := p.compileWhere(c); err != nil {
		return nil, answer.Failure(err)
	}
	p.memos = c.memos
	e := &Explained{Program: p, byRow: c.byRows > 0, clock: clock}
	if all, ok := p.where.(constNode); !ok || !bool(all) {
		e.Where, p.where = e.trace(p.where, c.notes)
	}
	return e, nil
}

// trace returns the step of a node and the node that reports to it.
func (e *Explained) trace(n node, said notes) (*Step, node) {
	if k, ok := n.(*keptNode); ok {
		return e.traceKept(k, said)
	}
	s := &Step{Kind: StepTest, Parts: said[n]}
	t := &traced{wrapper: wrapper{n}, step: s, clock: e.clock}
	switch x := n.(type) {
	case *andNode:
		s.Kind, t.node = StepAll, &andNode{terms: e.traceAll(s, x.terms, said), rare: x.rare}
	case *orNode:
		s.Kind, t.node = StepAny, &orNode{e.traceAll(s, x.terms, said)}
	case *gatherNode:
		s.Kind, t.node = StepContact, &gatherNode{e.traceAll(s, []node{x.inner}, said)[0], x.memo}
	case *complementNode:
		s.Kind, t.node = StepNot, &complementNode{e.traceAll(s, []node{x.of}, said)[0]}
	case *didNode:
		d := *x
		d.sel = e.traceFilter(s, x.sel, said)
		d.each = nil
		for i := range d.sel.events {
			d.each = append(d.each, d.sel.only(i))
		}
		t.node = &d
	case *sumNode:
		d := *x
		d.sel = e.traceFilter(s, x.sel, said)
		t.node = &d
	}
	describe(s, n)
	e.tests = append(e.tests, t)
	return s, t
}

// traceKept notes on a condition's own step how its leaf helped.
func (e *Explained) traceKept(k *keptNode, said notes) (*Step, node) {
	s, inner := e.trace(k.node, said)
	if len(s.Parts) == 0 {
		s.Parts = said[k]
	}
	return s, &tracedKept{keptNode{wrapper{inner}, k.entry, k.edges}, s, e.clock}
}

// tracedKept is a kept condition that notes its work. Its step is that of the condition.
type tracedKept struct {
	keptNode
	step  *Step
	clock func() int64
}

func (t *tracedKept) eval(w *Worker, s *Source, alive, out []uint64) error {
	st, was, found := t.step, t.step.Tally, w.found
	in := st.handed(alive)
	began := t.clock()
	err := t.keptNode.eval(w, s, alive, out)
	st.Nanos = was.Nanos + t.clock() - began
	st.In = was.In + in
	st.Out = was.Out + uint64(kernel.Count(out))
	st.Kept += uint64(w.found[cache.Kept] - found[cache.Kept])
	st.Updated += uint64(w.found[cache.Updated] - found[cache.Updated])
	return err
}

func (e *Explained) traceAll(s *Step, terms []node, said notes) []node {
	out := make([]node, len(terms))
	for i, n := range terms {
		var sub *Step
		sub, out[i] = e.trace(n, said)
		s.Steps = append(s.Steps, sub)
	}
	return out
}

func (e *Explained) traceFilter(s *Step, sel *selector, said notes) *selector {
	out := *sel
	if sel.filter != nil {
		out.filter = e.traceAll(s, []node{sel.filter}, said)[0]
	}
	return &out
}

// traced is a node that notes its work. It takes part in no fusing of terms.
type traced struct {
	wrapper
	step  *Step
	clock func() int64
	idle  bool // looks were counted by Expect
}

func (t *traced) eval(w *Worker, s *Source, alive, out []uint64) error {
	st := t.step
	listed := st.listing
	in := st.handed(alive)
	began := t.clock()
	err := t.node.eval(w, s, alive, out)
	st.Nanos += t.clock() - began
	st.In += in
	st.Out += uint64(kernel.Count(out))
	switch {
	case err != nil || t.idle || listed:
	case s.rows != nil:
		st.Few++
	default:
		err = t.look(w, s)
	}
	return err
}

// handed returns how many rows a step is handed that were not counted when it listed them.
func (s *Step) handed(alive []uint64) uint64 {
	if s.listing {
		s.listing = false
		return 0
	}
	return uint64(kernel.Count(alive))
}

// Blocks returns how many blocks of a statement over an event type are read, and how many lie outside of the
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

// sampleRows is how many rows Expect looks at where rows are looked at one by one.
const sampleRows = 1024

// Expect fills the steps in without running the statement: the chunks and blocks that it would read, from
// bounds, and of a sample, if it is asked for, the rows that each step lets pass.
func (e *Explained) Expect(ctx context.Context, sample bool) error {
	w := e.Worker()
	defer w.Close()
	if err := w.Begin(ctx); err != nil {
		return answer.Failure(err)
	}
	for _, t := range e.tests {
		t.idle = true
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

// expect has every test that is asked of this source, and no filter of events, look at it.
func (e *Explained) expect(w *Worker, s *Source) error {
	defer w.Release(w.Mark())
	ways := e.ways(w, s)
	for _, t := range e.tests {
		if !e.asks(e.Where, t.step, s.isBlock) {
			continue
		}
		switch way := ways[t.step]; {
		case way == lists:
			t.lookListed(w, s)
		case way == ofThem && t.few(w, s):
			t.step.Few++
		default:
			if err := t.look(w, s); err != nil {
				return err
			}
		}
	}
	return nil
}

// asks says whether a step below from is asked of a source: of a chunk's contacts, or of a block's events.
func (e *Explained) asks(from, step *Step, events bool) bool {
	if from == step {
		return true
	}
	if from.Kind == StepTest || from.Kind == StepContact && events {
		return false
	}
	for _, s := range from.Steps {
		if e.asks(s, step, events) {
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

func (e *Explained) sampleOf(w *Worker, c *SourceCursor, most int) (int, error) {
	defer w.Release(w.Mark())
	alive, err := c.alive()
	if err != nil {
		return 0, err
	}
	some, out := w.Words(c.src.n), w.Words(c.src.n)
	clear(some)
	n := 0
	for i := range scan.RowsOf(alive) {
		if n == most {
			break
		}
		some[i>>6] |= 1 << (i & 63)
		n++
	}
	return n, e.where.eval(w, c.src, some, out)
}

package eval

import (
	"sort"

	"github.com/musterdb/muster/engine/exec/eventindex"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// eventWords is an expression of an event that is read as the words of an eventindex.Coder.
type eventWords struct {
	typ    schema.Type
	values *Values // nil if it has no vector
	scalar *scalar.EventValue
	events []eventsOf
}

func (c *compiler) eventWords(x plan.Expr, env scalar.Env) (out *eventWords, err error) {
	out = &eventWords{typ: x.Type().Type}
	if out.values, err = c.values(x, ofEvent, env); err != nil {
		return nil, err
	}
	if out.scalar, err = scalar.CompileEventValue(x, env); err != nil {
		return nil, err
	}
	out.events, err = c.eventsOf(usesOf(x).events)
	return out, err
}

// words are those of the events of a block, and which of them are not null. They lie on the worker's stack.
type words struct {
	of    []int64
	valid []uint64
}

func (x *words) known(i int) bool { return x.valid[i>>6]>>(i&63)&1 != 0 }

// read returns the words of some events of a block. The others are null.
func (x *eventWords) read(w *Worker, s *Source, rows []uint64, coder *eventindex.Coder) (words, error) {
	var v *vector.Vector
	var err error
	if x.values != nil {
		if v, err = x.values.Read(w, s, rows); err != nil {
			return words{}, err
		}
	}
	if v == nil {
		return x.rowByRow(w, s, rows, coder)
	}
	out := words{valid: w.Both(s.n, rows, v.Valid)}
	if v.Kind == schema.KindNull {
		out.of = vector.Buffer[int64](&w.Scratch, s.n)
		return out, nil
	}
	var ok bool
	if out.of, ok = coder.Words(&w.Scratch, v, out.valid); !ok {
		return x.rowByRow(w, s, rows, coder)
	}
	return out, nil
}

func (x *eventWords) rowByRow(w *Worker, s *Source, rows []uint64, coder *eventindex.Coder) (words, error) {
	lines, err := w.gatherAll(x.events, s, rows)
	if err != nil {
		return words{}, err
	}
	defer w.Free(lines)
	r, out := w.Row(lines), words{vector.Buffer[int64](&w.Scratch, s.n), w.Words(s.n)}
	clear(out.valid)
	for i := range scan.RowsOf(rows) {
		r.MoveTo(s, i)
		word, known, err := x.at(&r, coder)
		if err == nil {
			err = w.Check()
		}
		if err != nil {
			return out, err
		}
		out.of[i], out.valid[i>>6] = word, out.valid[i>>6]|kernel.Bit(known)<<(i&63)
	}
	return out, nil
}

// at returns the word of one event; false if it is null.
func (x *eventWords) at(r scalar.Row, coder *eventindex.Coder) (int64, bool, error) {
	v, err := x.scalar.Of(r)
	if err != nil || v.Null() {
		return 0, false, err
	}
	return coder.Word(v), true, nil
}

// indexed says which events go into an index, and what of them. Those with a key that is null stay out.
type indexed struct {
	sel     *selector
	win     plan.Window
	keys    []*eventWords
	columns []*eventWords
	least   int // the events of a contact and a key are of no use if they are fewer
}

// chunkIndex is what a worker holds of an indexed for the chunk at hand.
type chunkIndex struct {
	*eventindex.Index
	of     *indexed
	chunk  int    // −1: nothing
	demand demand // the rows that may ask
	held   int64  // bytes that count against the budget

	blocks  []numberedBlock
	numbers map[tile.Block]uint32 // the first of each block
	taken   []uint64              // by the number of an event
	pieces  []piece               // of the events that are taken
	entries int64                 // bytes

	keys, columns []*eventindex.Coder
	pairs         map[[2]int64]int64 // the one word of a key and the next
	read          []words            // scratch
	some          []int64
	probes        []eventindex.Probe
	found         []eventindex.Range
}

// piece is the contacts of a chunk from one row up to another, whose events are sorted together.
type piece struct {
	from, to int
	events   int // at most
}

// numberedBlock is a block whose events have the numbers from first on, a multiple of 64.
type numberedBlock struct {
	eventBlock
	first uint32
}

// indexOf returns what the worker has of an indexed.
func (w *Worker) indexOf(of *indexed) *chunkIndex {
	x := w.indexes[of]
	if x == nil {
		if w.indexes == nil {
			w.indexes = map[*indexed]*chunkIndex{}
		}
		x = &chunkIndex{of: of, chunk: -1, numbers: map[tile.Block]uint32{}, pairs: map[[2]int64]int64{}}
		w.indexes[of] = x
	}
	return x
}

// account brings the budget up to date with what the index has taken.
func (x *chunkIndex) account(w *Worker) error {
	const pairBytes = 48
	bytes := x.entries + int64(8*len(x.taken)+pairBytes*len(x.pairs))
	for _, c := range x.keys {
		bytes += c.Bytes()
	}
	for _, c := range x.columns {
		bytes += c.Bytes()
	}
	for i := 0; x.Index != nil && i < len(x.Columns); i++ {
		bytes += x.Columns[i].LongBytes()
	}
	w.held, x.held = w.held+bytes-x.held, bytes
	return w.Reserve(0)
}

// drop gives the entries back, and keeps the numbers of the events.
func (x *chunkIndex) drop(w *Worker) {
	if x.Index != nil {
		x.Close()
	}
	kept := int64(8 * len(x.taken))
	x.Index, x.keys, x.columns, x.entries = nil, nil, nil, 0
	w.held, x.held = w.held+kept-x.held, kept
}

// choose finds and numbers the events of some contacts of a chunk. sel and win are those of x.of, or narrower.
func (x *chunkIndex) choose(w *Worker, sel *selector, win plan.Window, chunk int, contacts []uint64) error {
	defer w.Release(w.Mark())
	var mask *[kernel.RowWords]uint64 // nil: all rows
	if kernel.Count(contacts) < w.view.ChunkLen(chunk) {
		mask = w.RowBits()
		copy(mask[:], contacts)
	}
	x.drop(w)
	x.chunk, x.blocks, x.taken, x.keys, x.columns = -1, x.blocks[:0], x.taken[:0], codersOf(x.of.keys), codersOf(x.of.columns)
	x.Index = eventindex.New()
	clear(x.numbers)
	clear(x.pairs)
	c := w.cursorFor(sel, win, chunk, mask)
	for mark := w.Mark(); c.advance(); w.Release(mark) {
		taken, err := c.eventsOfAny(mask)
		if err == nil {
			err = w.Err()
		}
		if err != nil {
			return err
		}
		if kernel.Any(taken) {
			first := uint32(64 * len(x.taken))
			x.blocks, x.taken = append(x.blocks, numberedBlock{eventBlock{c.event, c.block}, first}), append(x.taken, taken...)
			x.numbers[c.block] = first
		}
	}
	x.cutPieces(w, chunk)
	return nil
}

// eventsOfAny is eventsOf, with nil for all contacts.
func (c *cursor) eventsOfAny(contacts *[kernel.RowWords]uint64) ([]uint64, error) {
	if contacts == nil {
		return c.events()
	}
	return c.eventsOf(contacts)
}

// indexPiece is the most events that are sorted at once, unless one contact has more. Tests change it.
var indexPiece = 1 << 20

// cutPieces divides all contacts of a chunk into pieces.
func (x *chunkIndex) cutPieces(w *Worker, chunk int) {
	contacts := w.view.ChunkLen(chunk)
	x.pieces = append(x.pieces[:0], piece{to: contacts, events: kernel.Count(x.taken)})
	// The scratch of a sort takes as much as its entries, so a small budget gets small pieces.
	const budgetPerEvent, shortestPiece = 256, 4096
	most := int(min(int64(indexPiece), max(w.prog.Budget()/budgetPerEvent, shortestPiece)))
	if x.pieces[0].events <= most {
		return
	}
	acc := w.acc()
	defer w.endAcc()
	if acc.u32 == nil {
		acc.u32 = new([kernel.Rows]uint32)
	}
	counts := acc.u32[:contacts]
	clear(counts)
	for _, b := range x.blocks {
		kernel.Count32Sel(acc.u32, b.block.Rows(), x.takenOf(b))
	}
	x.pieces = x.pieces[:0]
	var p piece
	for _, n := range counts {
		if p.events > 0 && p.events+int(n) > most {
			x.pieces = append(x.pieces, p)
			p = piece{from: p.to, to: p.to}
		}
		p.to++
		p.events += int(n)
	}
	x.pieces = append(x.pieces, p)
}

func (x *chunkIndex) takenOf(b numberedBlock) []uint64 {
	return x.taken[b.first>>6:][:kernel.Words(b.block.Len())]
}

func codersOf(xs []*eventWords) []*eventindex.Coder {
	coders := make([]*eventindex.Coder, len(xs))
	for i, x := range xs {
		coders[i] = eventindex.NewCoder(x.typ)
	}
	return coders
}

// fill makes the index that of the chosen events of some pieces.
func (x *chunkIndex) fill(w *Worker, chunk int, pieces []piece) error {
	events, largest := 0, 0
	for _, p := range pieces {
		events += p.events
		largest = max(largest, p.events)
	}
	keyed := len(x.keys) > 0
	x.entries = eventindex.Bytes(events, largest, len(x.columns), w.view.ChunkLen(chunk), keyed)
	if err := x.account(w); err != nil {
		return err
	}
	x.Reset(events, keyed, x.columns)
	s := w.source()
	defer w.endSource()
	for _, p := range pieces {
		for i, b := range x.blocks {
			*s = x.sourceAt(chunk, i)
			if err := x.add(w, s, b, p); err != nil {
				return err
			}
		}
		x.Sort(p.from, p.to, x.of.least)
	}
	return nil
}

// sourceAt returns block i as a source, and has the next one brought from memory.
func (x *chunkIndex) sourceAt(chunk, i int) Source {
	b := &x.blocks[i]
	s := Source{n: b.block.Len(), chunk: chunk, isBlock: true, event: b.event, block: b.block}
	if i+1 < len(x.blocks) {
		s.ahead = x.blocks[i+1].block
		s.ahead.Fetch(0)
		s.ahead.FetchTimes()
	}
	return s
}

// add adds the events of a block that belong to a piece.
func (x *chunkIndex) add(w *Worker, s *Source, b numberedBlock, p piece) error {
	defer w.Release(w.Mark())
	rows, contacts := x.takenOf(b), s.block.Rows()
	if len(x.pieces) > 1 {
		some := w.Words(s.n)
		kernel.Range16(some, contacts, uint16(p.from), uint16(p.to-1))
		rows = w.Both(s.n, rows, some)
	}
	keys, err := x.readKeys(w, s, rows, x.of.keys)
	if err != nil {
		return err
	}
	batch := w.batchOf(b, keys)
	x.Add(&batch)
	for k, value := range x.of.columns {
		read, err := value.read(w, s, keys.valid, x.columns[k])
		if err != nil {
			return err
		}
		x.Columns[k].Add(batch.Events, read.of, read.valid)
	}
	if err := w.Err(); err != nil {
		return err
	}
	return x.account(w)
}

// batchOf returns the events of a block that have keys, on the stack.
func (w *Worker) batchOf(b numberedBlock, keys words) eventindex.Batch {
	return eventindex.Batch{
		Events: w.list(keys.valid), FirstRef: b.first, Contacts: b.block.Rows(), Keys: keys.of, Times: w.Ints(w.OfTimes(b.block)),
	}
}

// list returns the numbers of some rows, on the stack.
func (w *Worker) list(rows []uint64) []uint32 {
	const spare = 64 // the kernel writes beyond the last row
	return kernel.AppendRowsFrom(vector.Buffer[uint32](&w.Scratch, kernel.Count(rows)+spare)[:0], rows, 0)
}

// readKeys returns one word for all keys of some events. It is null where one of them is, and 0 if there are none.
func (x *chunkIndex) readKeys(w *Worker, s *Source, rows []uint64, keys []*eventWords) (all words, err error) {
	if len(keys) == 0 {
		all = words{vector.Buffer[int64](&w.Scratch, s.n), rows}
		clear(all.of)
		return all, nil
	}
	all, err = keys[0].read(w, s, rows, x.keys[0])
	for k := 1; k < len(keys) && err == nil; k++ {
		before := all.of
		if all, err = keys[k].read(w, s, all.valid, x.keys[k]); err == nil {
			all.of = append(vector.Buffer[int64](&w.Scratch, s.n)[:0], all.of...)
			for i := range scan.RowsOf(all.valid) {
				all.of[i] = x.pair(before[i], all.of[i])
			}
		}
	}
	return all, err
}

// keyAt is readKeys of one event.
func (x *chunkIndex) keyAt(r *Row, keys []*eventWords) (all int64, known bool, err error) {
	for k, key := range keys {
		word, known, err := key.at(r, x.keys[k])
		if !known {
			return 0, false, err
		}
		if k > 0 {
			word = x.pair(all, word)
		}
		all = word
	}
	return all, true, nil
}

func (x *chunkIndex) pair(a, b int64) int64 {
	word, ok := x.pairs[[2]int64{a, b}]
	if !ok {
		word = int64(len(x.pairs))
		x.pairs[[2]int64{a, b}] = word
	}
	return word
}

// moveTo moves a row of the same contact to the event with a number.
func (x *chunkIndex) moveTo(r *Row, number uint32) {
	b := &x.blocks[sort.Search(len(x.blocks), func(i int) bool { return x.blocks[i].first > number })-1]
	r.isEvent, r.event, r.block, r.i = true, b.event, b.block, int(number-b.first)
}

package eval

import (
	"math"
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

// eventExpr is an expression of an event whose values an eventindex.Coder encodes as 64-bit words.
type eventExpr struct {
	typ    plan.Type
	values *Values // nil if it has no vector
	scalar *scalar.EventValue
	events []timelineSpec

	isAddend bool // its values are only added or counted, and never compared
}

// onlyAdds says whether an aggregate compares none of its values.
func onlyAdds(fn plan.AggFn) bool {
	return fn == plan.AggSum || fn == plan.AggAvg || fn == plan.AggCount
}

func (c *compiler) eventExpr(x plan.Expr, env scalar.Env) (out *eventExpr, err error) {
	out = &eventExpr{typ: x.Type()}
	out.values, err = c.values(x, eventScope, env)
	if err != nil {
		return nil, err
	}
	out.scalar, err = scalar.CompileEventValue(x, env)
	if err != nil {
		return nil, err
	}
	out.events, err = c.timelineSpecs(dependenciesOf(x).events)
	return out, err
}

// wordColumn holds encoded values for the events of a block, with a validity bitmap. Both are on the worker's stack.
type wordColumn struct {
	values []int64
	valid  []uint64
}

func (x *wordColumn) isValid(i int) bool { return x.valid[i>>6]>>(i&63)&1 != 0 }

// read returns the words of the given events of a block. The others are null.
func (x *eventExpr) read(w *Worker, s *Source, rows []uint64, coder *eventindex.Coder) (wordColumn, error) {
	var v *vector.Vector
	var err error
	if x.values != nil {
		v, err = x.values.Read(w, s, rows)
		if err != nil {
			return wordColumn{}, err
		}
	}
	if v == nil {
		return x.rowByRow(w, s, rows, coder)
	}
	out := wordColumn{valid: w.Both(s.n, rows, v.Valid)}
	if v.Kind == schema.KindNull {
		out.values = vector.Buffer[int64](&w.Scratch, s.n)
		return out, nil
	}
	var ok bool
	out.values, ok = coder.Words(&w.Scratch, v, out.valid)
	if !ok {
		return x.rowByRow(w, s, rows, coder)
	}
	return out, nil
}

func (x *eventExpr) rowByRow(w *Worker, s *Source, rows []uint64, coder *eventindex.Coder) (wordColumn, error) {
	timelines, err := w.gatherAll(x.events, s, rows)
	if err != nil {
		return wordColumn{}, err
	}
	defer w.Free(timelines)
	r := w.Row(timelines)
	out := wordColumn{vector.Buffer[int64](&w.Scratch, s.n), w.Words(s.n)}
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
		out.values[i], out.valid[i>>6] = word, out.valid[i>>6]|kernel.Bit(known)<<(i&63)
	}
	return out, nil
}

// at returns the word of one event. It returns false if it is null.
func (x *eventExpr) at(r scalar.Row, coder *eventindex.Coder) (int64, bool, error) {
	if x.typ.IsFraction() {
		v, err := x.scalar.Exact(r)
		if err != nil || v.Null() {
			return 0, false, err
		}
		return coder.QuotientWord(v.Num), true, nil
	}
	v, err := x.scalar.Of(r)
	if err != nil || v.Null() {
		return 0, false, err
	}
	return coder.Word(v), true, nil
}

// indexSpec defines an event index: its events, keys and payload columns. Events with a null key are left out.
type indexSpec struct {
	sel       *selector
	win       plan.Window
	keys      []*eventExpr
	columns   []*eventExpr
	fields    eventindex.Fields
	minEvents int // a contact's key with fewer events can be dropped
}

// chunkIndex is a worker's instance of an indexSpec for the current chunk. Events are identified by consecutive numbers
// across blocks.
type chunkIndex struct {
	*eventindex.Index
	spec   *indexSpec
	chunk  int    // -1 if empty
	demand demand // the rows that may probe it
	held   int64  // bytes that count against the budget

	blocks       []numberedBlock
	firstNumbers map[tile.Block]uint32 // the first of each block
	taken        []uint64              // a bitmap of the selected events, by number
	partitions   []partition           // of the events that are taken
	entryBytes   int64

	keys, columns  []*eventindex.Coder
	pairs          map[[2]int64]int64 // interns pairs of keys, to combine several keys into one word
	read           []wordColumn       // scratch
	matchValues    []int64
	bundles, found []eventindex.Range
}

// partition is a range of contact rows whose events are sorted together.
type partition struct {
	from, to int
	events   int      // an upper bound
	only     []uint64 // some of their events, as chunkIndex.taken has them; nil means all
}

// numberedBlock is a block whose events have the numbers from first on, a multiple of 64.
type numberedBlock struct {
	eventBlock
	first uint32
}

// indexOf finds or creates the worker's index for a spec.
func (w *Worker) indexOf(spec *indexSpec) *chunkIndex {
	x := w.indexes[spec]
	if x == nil {
		if w.indexes == nil {
			w.indexes = map[*indexSpec]*chunkIndex{}
		}
		x = &chunkIndex{spec: spec, chunk: -1, firstNumbers: map[tile.Block]uint32{}, pairs: map[[2]int64]int64{}}
		w.indexes[spec] = x
	}
	return x
}

// chargeMemory updates the worker's budget with the index's current size.
func (x *chunkIndex) chargeMemory(w *Worker) error {
	const pairBytes = 48
	bytes := x.entryBytes + int64(8*len(x.taken)+pairBytes*len(x.pairs))
	for _, c := range x.keys {
		bytes += c.Bytes()
	}
	for _, c := range x.columns {
		bytes += c.Bytes()
	}
	for i := 0; x.Index != nil && i < len(x.Columns); i++ {
		bytes += x.Columns[i].LongBytes()
	}
	w.indexBytes = w.indexBytes + bytes - x.held
	x.held = bytes
	return w.Reserve(0)
}

// drop frees the entries, but keeps the numbering and selection of events.
func (x *chunkIndex) drop(w *Worker) {
	if x.Index != nil {
		x.Close()
	}
	kept := int64(8 * len(x.taken))
	x.Index = nil
	x.keys = nil
	x.columns = nil
	x.entryBytes = 0
	w.indexBytes = w.indexBytes + kept - x.held
	x.held = kept
}

// selectEvents finds and numbers the events of the given contacts. sel and win are those of the spec, or narrower.
func (x *chunkIndex) selectEvents(w *Worker, sel *selector, win plan.Window, chunk int, contacts []uint64) error {
	defer w.Release(w.Mark())
	var mask *[kernel.RowWords]uint64 // nil means all rows
	if kernel.Count(contacts) < w.view.ChunkLen(chunk) {
		mask = w.RowBits()
		copy(mask[:], contacts)
	}
	x.drop(w)
	x.chunk = -1
	x.blocks = x.blocks[:0]
	x.taken = x.taken[:0]
	x.keys = codersOf(x.spec.keys)
	x.columns = codersOf(x.spec.columns)
	x.Index = eventindex.New()
	clear(x.firstNumbers)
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
			x.blocks = append(x.blocks, numberedBlock{eventBlock{c.event, c.block}, first})
			x.taken = append(x.taken, taken...)
			x.firstNumbers[c.block] = first
		}
	}
	x.cutPartitions(w, chunk)
	return nil
}

// dropRareContacts unselects the events of the contacts that have fewer than least, if the average contact has.
func (x *chunkIndex) dropRareContacts(w *Worker, chunk, least int) {
	const rowsPerEvent = 32 // are cleared and tested in the time that an event takes
	contacts, events := w.view.ChunkLen(chunk), kernel.Count(x.taken)
	if least < 2 || events > least*contacts || events*rowsPerEvent < contacts {
		return
	}
	defer w.Release(w.Mark())
	frequent := w.RowBits()
	kernel.Range32(frequent[:], x.countByContact(w, contacts), uint32(least), math.MaxUint32)
	for _, b := range x.blocks {
		mark := w.Mark()
		ofFrequent := w.Words(b.block.Len())
		kernel.GatherBits(ofFrequent, frequent, b.block.Rows())
		kernel.And(x.takenOf(b), ofFrequent)
		w.Release(mark)
	}
}

// countByContact returns the number of selected events of each contact, on the worker's stack.
func (x *chunkIndex) countByContact(w *Worker, contacts int) []uint32 {
	counts := vector.Buffer[uint32](&w.Scratch, kernel.Rows)
	clear(counts[:contacts])
	for _, b := range x.blocks {
		kernel.Count32Sel((*[kernel.Rows]uint32)(counts), b.block.Rows(), x.takenOf(b))
	}
	return counts[:contacts]
}

// eventsOfAny is eventsOf, with nil for all contacts.
func (c *cursor) eventsOfAny(contacts *[kernel.RowWords]uint64) ([]uint64, error) {
	if contacts == nil {
		return c.events()
	}
	return c.eventsOf(contacts)
}

// indexPartition is the most events that are sorted at once, unless one contact has more. Tests change it.
var indexPartition = 1 << 20

// cutPartitions splits the chunk's contacts into ranges with a bounded number of events.
func (x *chunkIndex) cutPartitions(w *Worker, chunk int) {
	contacts := w.view.ChunkLen(chunk)
	x.partitions = append(x.partitions[:0], partition{to: contacts, events: kernel.Count(x.taken)})
	// The scratch of a sort takes more than its entries, so a small budget gets small partitions.
	const budgetPerEvent, shortestPartition = 512, 2048
	limit := int(min(int64(indexPartition), max(w.prog.Budget()/budgetPerEvent, shortestPartition)))
	if x.partitions[0].events <= limit {
		return
	}

	// Count each contact's events, and cut wherever a partition would exceed the limit.
	defer w.Release(w.Mark())
	counts := x.countByContact(w, contacts)
	x.partitions = x.partitions[:0]
	var p partition
	for _, n := range counts {
		if p.events > 0 && p.events+int(n) > limit {
			x.partitions = append(x.partitions, p)
			p = partition{from: p.to, to: p.to}
		}
		p.to++
		p.events += int(n)
	}
	x.partitions = append(x.partitions, p)
}

func (x *chunkIndex) takenOf(b numberedBlock) []uint64 {
	return x.taken[b.first>>6:][:kernel.Words(b.block.Len())]
}

func codersOf(xs []*eventExpr) []*eventindex.Coder {
	coders := make([]*eventindex.Coder, len(xs))
	for i, x := range xs {
		coders[i] = eventindex.CoderOf(x.typ)
		if x.isAddend {
			coders[i].OnlyAdds()
		}
	}
	return coders
}

// fill rebuilds the index from the selected events of the given partitions.
func (x *chunkIndex) fill(w *Worker, chunk int, partitions []partition) error {
	events, largest := 0, 0
	for _, p := range partitions {
		events += p.events
		largest = max(largest, p.events)
	}
	x.entryBytes = eventindex.Bytes(events, largest, len(x.columns), w.view.ChunkLen(chunk), x.spec.fields)
	if err := x.chargeMemory(w); err != nil {
		return err
	}
	x.Reset(events, x.spec.fields, x.columns)
	if len(x.keys) == 1 {
		x.keys[0].KeptIn(&x.Keys)
	}
	s := w.pushSource()
	defer w.popSource()
	for _, p := range partitions {
		for i, b := range x.blocks {
			*s = x.sourceAt(chunk, i)
			if err := x.add(w, s, b, p); err != nil {
				return err
			}
		}
		x.Sort(p.from, p.to)
	}
	return nil
}

// sourceAt returns block i as a source, and prefetches the next block.
func (x *chunkIndex) sourceAt(chunk, i int) Source {
	b := &x.blocks[i]
	s := Source{n: b.block.Len(), chunk: chunk, isBlock: true, event: b.event, block: b.block}
	if i+1 < len(x.blocks) {
		s.ahead = x.blocks[i+1].block
		s.ahead.Fetch(0)
		if x.spec.fields.Times {
			s.ahead.FetchTimes()
		}
	}
	return s
}

// rowsIn returns the events of a block that belong to a partition, maybe on the stack.
func (x *chunkIndex) rowsIn(w *Worker, b numberedBlock, p partition) []uint64 {
	rows := x.takenOf(b)
	if p.only != nil {
		return p.only[b.first>>6:][:len(rows)]
	}
	if len(x.partitions) == 1 {
		return rows
	}
	subset := w.Words(b.block.Len())
	kernel.Range16(subset, b.block.Rows(), uint16(p.from), uint16(p.to-1))
	return w.Both(b.block.Len(), rows, subset)
}

// add adds the events of a block that belong to a partition.
func (x *chunkIndex) add(w *Worker, s *Source, b numberedBlock, p partition) error {
	defer w.Release(w.Mark())
	keys, err := x.readKeys(w, s, x.rowsIn(w, b, p), x.spec.keys)
	if err != nil {
		return err
	}
	batch := w.batchOf(b, keys, x.spec.fields.Times)
	x.Add(&batch)
	for k, value := range x.spec.columns {
		read, err := value.read(w, s, keys.valid, x.columns[k])
		if err != nil {
			return err
		}
		x.Columns[k].Add(&batch, read.values, read.valid)
	}
	if err := w.Err(); err != nil {
		return err
	}
	return x.chargeMemory(w)
}

// batchOf returns the events of a block that have keys, on the stack.
func (w *Worker) batchOf(b numberedBlock, keys wordColumn, withTimes bool) eventindex.Batch {
	batch := eventindex.Batch{Events: w.list(keys.valid), FirstRef: b.first, Contacts: b.block.Rows(), Keys: keys.values}
	batch.IsWhole = len(batch.Events) == b.block.Len() && b.block.InTimeOrder()
	w.timeSorter.Sort(b.block, batch.Events)
	if withTimes {
		batch.Times = w.Ints(w.OfTimes(b.block))
	}
	return batch
}

// list converts a bitmap to a selection vector on the worker's stack.
func (w *Worker) list(rows []uint64) []uint32 {
	const spare = 64 // the kernel writes beyond the last row
	return kernel.AppendRowsFrom(vector.Buffer[uint32](&w.Scratch, kernel.Count(rows)+spare)[:0], rows, 0)
}

// readKeys combines all keys of each event into one word. It is null if any key is null. Without keys there are no words.
func (x *chunkIndex) readKeys(w *Worker, s *Source, rows []uint64, keys []*eventExpr) (all wordColumn, err error) {
	if len(keys) == 0 {
		return wordColumn{valid: rows}, nil
	}
	all, err = keys[0].read(w, s, rows, x.keys[0])
	for k := 1; k < len(keys) && err == nil; k++ {
		before := all.values
		all, err = keys[k].read(w, s, all.valid, x.keys[k])
		if err == nil {
			all.values = append(vector.Buffer[int64](&w.Scratch, s.n)[:0], all.values...)
			for i := range scan.RowsOf(all.valid) {
				all.values[i] = x.pair(before[i], all.values[i])
			}
		}
	}
	return all, err
}

// keyAt is readKeys of one event.
func (x *chunkIndex) keyAt(r *Row, keys []*eventExpr) (all int64, known bool, err error) {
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

// moveTo positions r, which must be at the right contact, on the event with the given number.
func (x *chunkIndex) moveTo(r *Row, number uint32) {
	b := &x.blocks[sort.Search(len(x.blocks), func(i int) bool { return x.blocks[i].first > number })-1]
	r.isEvent = true
	r.event = b.event
	r.block = b.block
	r.i = int(number - b.first)
}

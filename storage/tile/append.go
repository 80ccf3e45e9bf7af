package tile

import (
	"fmt"
	"slices"
	"sync"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/internal/intpack"
	"github.com/musterdb/muster/storage/schema"
)

// MaxTime is the first instant (ms) that is too late for an event: 2^32 seconds after 1970.
const MaxTime = int64(1) << 32 * 1000

// Batch is events of one type to append, in order of arrival.
type Batch struct {
	Event schema.EventID
	Rows  []uint32 // shard row of each event's contact
	Times []int64  // ms, from 0 to before MaxTime
	IDs   []uint64 // id hashes, 0 for none; nil if no event has one
	// NearIDs says that an id repeats only one at most schema.NearIDs away; all batches of an Append that have ids say the same.
	NearIDs bool
	// KeepDuplicates stores repeated ids too, such as those from before the type had its ID. That of the first batch counts.
	KeepDuplicates bool
	Props          []change.Column // as long as Rows; a cell that is not OpSet is null
	// Lineage is nil, or has an element for each event. It is not stored, only handed on to Appended.
	Lineage []Lineage

	// IDCheck may be nil. That of the first batch counts.
	IDCheck *schema.IDCheck

	Dropped   int      // set by Append: how many were not stored, including Conflicts
	Conflicts []uint32 // set by Append: the events that IDCheck has rejected
}

// scratch is memory that one Tx after the other uses, a megabyte once it has seen a full chunk. Stores
// share it, because a thousand small bases have 16 thousand of them and change a few at a time.
type scratch struct {
	order  []uint32 // events by chunk, arrival order within
	counts []uint32
	slots  []uint32 // target block of each event of a chunk
	sorted []uint32 // events by block
	keep   []uint32 // events that are no duplicates
	batch  []uint32 // hash table of dedupe
	cells  cells
	values valueMemory
	rows   rowSums
	adds   *[chunkRows]int32 // of a Life's rows; all zero between uses
	iota   []uint32
	halved []uint32   // events of a block that is split, by part
	late   []uint32   // those of a part's second half
	merged []int64    // ms of the events of a block that is split, and then of those that arrive
	times  []int64    // of a block that is being copied
	ops    [][]lifeOp // for drafts to use
	ranges []eventRange
	sorter TimeSorter
	packer intpack.Packer
	packed []uint64 // the vectors of a block that is being packed
}

var scratches = sync.Pool{New: func() any { return &scratch{} }}

func (s *Store) takeScratch() { s.scr = scratches.Get().(*scratch) }

func (s *Store) giveScratch() {
	scratches.Put(s.scr)
	s.scr = nil
}

func (s *scratch) takeOps() []lifeOp {
	if len(s.ops) == 0 {
		return nil
	}
	ops := s.ops[len(s.ops)-1]
	s.ops = s.ops[:len(s.ops)-1]
	return ops
}

// giveOps keeps memory for later, as much as the tiles of one change may use.
func (s *scratch) giveOps(ops []lifeOp) {
	if cap(ops) > 0 && len(s.ops) < 32 {
		s.ops = append(s.ops, ops[:0])
	}
}

func (b *Batch) check() error {
	n := len(b.Rows)
	if len(b.Times) != n || b.IDs != nil && len(b.IDs) != n {
		return fmt.Errorf("batch of event type %d: %d rows, %d times, %d ids", b.Event, n, len(b.Times), len(b.IDs))
	}
	for i, ms := range b.Times {
		if ms < 0 || ms >= MaxTime {
			return fmt.Errorf("batch of event type %d: time %d ms of event %d is not between 1970 and 2106", b.Event, ms, i)
		}
		if b.Rows[i] >= schema.MaxRowsPerShard {
			return fmt.Errorf("batch of event type %d: row %d of event %d is too great", b.Event, b.Rows[i], i)
		}
	}
	return nil
}

// Append adds events of one type, batch after batch, and returns how many it has left out. With an IDCheck, or in a type
// with an ID, those are the events whose id the same row already holds, in the store or earlier in the change.
// It refuses batches that do not fit the schema; nothing of them is appended then.
func (tx *Tx) Append(list ...*Batch) (duplicates int, err error) {
	t := findType(tx.types, list[0].Event)
	if t == nil {
		return 0, fmt.Errorf("event type %d is not in the shard's schema", list[0].Event)
	}
	if t.info.object {
		return 0, fmt.Errorf("event type %d is one of objects", list[0].Event)
	}
	if slices.ContainsFunc(list, (*Batch).hasSerials) {
		t = tx.withSerials(t)
	}
	t = tx.shareAhead(t, list)
	var mem *valueMemory
	if !tx.records { // else the values outlive the call
		mem = &tx.s.scr.values
		mem.reset()
	}
	cols, err := tx.encodeAll(t.info, list, mem)
	if err != nil {
		return 0, err
	}
	b, all := join(list, cols, mem)
	if len(b.Rows) == 0 {
		return 0, nil
	}
	events := tx.byChunk(b.Rows)
	var kept []uint32
	var compare *comparer
	if check := list[0].IDCheck; check != nil {
		compare = &comparer{check: check, info: t.info, list: list}
	}
	for len(events) > 0 {
		chunk := b.Rows[events[0]] >> 16
		n := chunkRun(b.Rows, events, chunk)
		d := tx.draft(t, int(chunk))
		keep := events[:n]
		if b.IDs != nil && (!t.info.hasID && compare == nil || list[0].KeepDuplicates) {
			tx.s.noteUncheckedIDs(d.key, b, keep)
		} else if b.IDs != nil {
			keep = tx.unique(d, b, keep, compare)
		}
		if compare != nil && compare.check.ReportsOnly {
			keep = nil
		}
		if len(keep) < n {
			countDropped(list, events[:n], keep)
			duplicates += n - len(keep)
		}
		if tx.records {
			kept = append(kept, keep...)
		}
		tx.appendTo(d, b, all, keep)
		events = events[n:]
	}
	if len(kept) > 0 {
		tx.appended = append(tx.appended, Appended{t.info, b, all, kept})
	}
	return duplicates, nil
}

// encodeAll checks some batches, and returns the values of their properties, batch after batch.
func (tx *Tx) encodeAll(info *typeInfo, list []*Batch, mem *valueMemory) ([]values, error) {
	props := 0
	for _, b := range list {
		props += len(b.Props)
	}
	all := make([]values, 0, props)
	for _, b := range list {
		err := b.check()
		if err == nil {
			all, err = tx.encode(all, info, b, mem)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// join makes one batch of several, with the values that encodeAll has returned for them.
func join(list []*Batch, cols []values, mem *valueMemory) (*Batch, []values) {
	if len(list) == 1 {
		return list[0], cols
	}
	rows, ids := 0, false
	for _, b := range list {
		rows, ids = rows+len(b.Rows), ids || b.IDs != nil
	}
	all := &Batch{Event: list[0].Event, Rows: make([]uint32, 0, rows), Times: make([]int64, 0, rows)}
	if ids {
		all.IDs = make([]uint64, rows)
	}
	var joined []values
	for _, b := range list {
		from := len(all.Rows)
		all.Rows, all.Times = append(all.Rows, b.Rows...), append(all.Times, b.Times...)
		if b.IDs != nil {
			copy(all.IDs[from:], b.IDs)
			all.NearIDs = b.NearIDs
		}
		if b.Lineage != nil {
			if all.Lineage == nil {
				all.Lineage = make([]Lineage, rows)
			}
			copy(all.Lineage[from:], b.Lineage)
		}
		for j := range b.Props {
			joined = addValues(joined, &cols[j], from, len(b.Rows), rows, mem)
		}
		cols = cols[len(b.Props):]
	}
	for j := range joined {
		joined[j].dropOK()
	}
	return all, joined
}

// addValues adds the n values of a batch's property, which are those of the events from a place on, to the same property
// of all batches, rows events in all.
func addValues(all []values, v *values, from, n, rows int, mem *valueMemory) []values {
	k := slices.IndexFunc(all, func(a values) bool { return a.slot == v.slot })
	if k < 0 {
		k, all = len(all), append(all, values{slot: v.slot, kind: v.kind, v: mem.zeros(rows), ok: make([]uint8, rows)})
	}
	copy(all[k].v[from:], v.v)
	if v.ok != nil {
		copy(all[k].ok[from:], v.ok)
		return all
	}
	ok := all[k].ok[from : from+n]
	for i := range ok {
		ok[i] = 1
	}
	return all
}

// dropOK forgets which values are null if none is.
func (v *values) dropOK() {
	if !slices.Contains(v.ok, 0) {
		v.ok = nil
	}
}

// countDropped counts for each batch the events of one chunk that were not kept; both lists ascend.
func countDropped(list []*Batch, events, keep []uint32) {
	end, i := len(list[0].Rows), 0
	for _, e := range events {
		for int(e) >= end {
			i++
			end += len(list[i].Rows)
		}
		if len(keep) > 0 && keep[0] == e {
			keep = keep[1:]
			continue
		}
		list[i].Dropped++
	}
}

func chunkRun(rows, events []uint32, chunk uint32) int {
	if rows[events[len(events)-1]]>>16 == chunk {
		return len(events)
	}
	n := 0
	for rows[events[n]]>>16 == chunk {
		n++
	}
	return n
}

// byChunk returns the events' numbers sorted by chunk, in order of arrival within a chunk.
func (tx *Tx) byChunk(rows []uint32) []uint32 {
	scr := tx.s.scr
	scr.order = resize(scr.order, len(rows))
	var top uint32
	sorted := true
	for i, r := range rows {
		scr.order[i] = uint32(i)
		sorted = sorted && r>>16 >= top
		top = max(top, r>>16)
	}
	if !sorted {
		scr.sorted = resize(scr.sorted, len(rows))
		scr.sortBy(scr.sorted, scr.order, int(top)+1, func(e uint32) uint32 { return rows[e] >> 16 })
		scr.order, scr.sorted = scr.sorted, scr.order
	}
	return scr.order
}

// sortBy writes events to dst by ascending key below n; equal keys keep their order.
func (s *scratch) sortBy(dst, events []uint32, n int, key func(uint32) uint32) {
	s.counts = resize(s.counts, n+1)
	clear(s.counts)
	for _, e := range events {
		s.counts[key(e)+1]++
	}
	for i := range n {
		s.counts[i+1] += s.counts[i]
	}
	for _, e := range events {
		k := key(e)
		dst[s.counts[k]] = e
		s.counts[k]++
	}
}

// appendTo adds events of one chunk to its tile.
func (tx *Tx) appendTo(d *draft, b *Batch, cols []values, events []uint32) {
	if len(events) == 0 {
		return
	}
	events = tx.place(d, b.Rows, b.Times, events)
	tx.liveMore(d, b, events)
	tx.store(d, b, cols, events)
}

// place finds the block of each event, making those that are missing, and returns the events in the order of
// blocks.
func (tx *Tx) place(d *draft, rows []uint32, times []int64, events []uint32) []uint32 {
	scr := tx.s.scr
	scr.slots = resize(scr.slots, len(rows))
	sorted := tx.target(d, times, events)
	if !sorted {
		scr.sorted = resize(scr.sorted, len(events))
		scr.sortBy(scr.sorted, events, len(d.blocks), func(e uint32) uint32 { return scr.slots[e] })
		events = scr.sorted
	}
	return events
}

// store adds events, in the order of their blocks, to these.
func (tx *Tx) store(d *draft, b *Batch, cols []values, events []uint32) {
	scr := tx.s.scr
	d.n += len(events)
	for end := len(events); end > 0; { // from the last block on: splitting moves those behind
		slot := scr.slots[events[end-1]]
		from := end - 1
		for from > 0 && scr.slots[events[from-1]] == slot {
			from--
		}
		run := arrivals{b, cols, events[from:end]}
		d.todo = min(d.todo, d.blocks[slot].h.span)
		if parts := scr.partsWith(d.blocks[slot].h, run); parts != nil {
			tx.split(d, int(slot), parts, run)
		} else {
			tx.appendRun(d, int(slot), run)
		}
		end = from
	}
}

// target finds the block of every event, making those that are missing, and says whether the events
// are in the order of blocks already.
func (tx *Tx) target(d *draft, times []int64, events []uint32) (sorted bool) {
	slots := tx.s.scr.slots
restart:
	sorted = true
	slot, lo, hi := -1, int64(0), int64(0)
	for _, e := range events {
		if ms := times[e]; ms < lo || ms >= hi {
			i := d.find(ms)
			if i < 0 {
				tx.newBlock(d, ms)
				goto restart
			}
			sorted = sorted && i >= slot
			slot, lo, hi = i, d.blocks[i].h.start(), d.blocks[i].h.end()
		}
		slots[e] = uint32(slot)
	}
	return sorted
}

// spanOf returns the 2^16-second span that an instant lies in.
func spanOf(ms int64) uint32 { return uint32(ms / (1000 << minK)) }

// find returns the block whose span holds an instant, or -1.
func (d *draft) find(ms int64) int {
	i := after(d.starts, spanOf(ms)) - 1
	if i < 0 || d.blocks[i].h.end() <= ms {
		return -1
	}
	return i
}

// after returns the number of starts that are not after span.
func after(starts []uint32, span uint32) int {
	lo, n := 0, len(starts)
	for n > 0 {
		half := (n + 1) / 2
		if starts[lo+half-1] <= span {
			lo += half
		}
		n -= half
	}
	return lo
}

// newBlock inserts an empty block of the widest aligned span round an instant that touches no other.
func (tx *Tx) newBlock(d *draft, ms int64) {
	span := spanOf(ms)
	i := after(d.starts, span)
	var least uint32
	most := uint32(MaxTime / (1000 << minK))
	if i > 0 {
		least = d.blocks[i-1].h.spanEnd()
	}
	if i < len(d.starts) {
		most = d.starts[i]
	}
	k := uint8(maxK)
	for ; k > minK; k-- {
		width := uint32(1) << (k - minK)
		if from := span &^ (width - 1); from >= least && from+width <= most {
			break
		}
	}
	h := &header{info: d.info, span: span &^ (1<<(k-minK) - 1), k: k, flags: flagPending}
	d.insert(i, h)
}

// arrivals are some events of a batch, in their order of arrival.
type arrivals struct {
	batch  *Batch
	cols   []values
	events []uint32 // places in the batch
}

// appendRun adds events to one block, whose memory it lays out anew if they do not fit.
func (tx *Tx) appendRun(d *draft, slot int, run arrivals) {
	h := tx.mutable(d, slot)
	if sp, fits := h.require(d.info, run); !fits {
		g := tx.relayout(d.info, h, sp)
		if h.n >= openBitsAt {
			g.flags |= flagOpenBits
		}
		tx.replace(d, slot, g)
		h = g
	}
	tx.put(h, run)
}

// put appends events to a block that has room and vectors for them.
func (tx *Tx) put(h *header, run arrivals) {
	at := int(h.n)
	h.n += uint32(len(run.events))
	h.putTimes(at, run.batch, run.events)
	h.noteOrder(at)
	if h.has(flagIDs) {
		h.putIDs(at, run.batch.IDs, run.events)
	}
	ls := h.vectorList()
	for i := range ls {
		tx.putVector(h, &ls[i], at, run.cols, run.events)
	}
}

func (tx *Tx) putVector(h *header, l *vector, at int, cols []values, run []uint32) {
	c := &tx.s.scr.cells
	for j := range cols {
		if cols[j].slot == l.slot {
			cols[j].cells(c, run, l.base)
			c.store(h, l, at)
			return
		}
	}
	c.resize(len(run))
	clear(c.v)
	clear(c.ok)
	c.store(h, l, at)
}

// require says whether events fit the block as it is laid out, and if not, what it must become. The
// bounds of the vectors of a block that fits are widened in place.
func (h *header) require(info *typeInfo, run arrivals) (spec, bool) {
	var buf [16]vector
	vectors, areWider := run.fitVectors(info, append(buf[:0], h.vectorList()...), h.n > 0)
	need := int(h.n) + len(run.events)
	sp := spec{span: h.span, k: h.k, cap: int(h.cap), res: h.resw > 0 || run.haveRest(h.k), ids: h.has(flagIDs) || run.haveIDs()}
	fits := need <= sp.cap && !h.has(flagPacked) && !areWider && sp.res == (h.resw > 0) && sp.ids == h.has(flagIDs)
	if fits && !h.hidesNextBit() {
		fits = !slices.ContainsFunc(vectors, func(l vector) bool { return l.hasBits() })
	}
	if fits {
		copy(h.vectorList(), vectors)
		return sp, true
	}
	sp.vectors = slices.Clone(vectors)
	if need > sp.cap {
		sp.cap = grownCap(sp.cap, need)
	}
	return sp, false
}

// fitVectors widens and extends the vectors of a block so that they hold the events too, unpacked, and says whether that changes
// their layout. hasEvents is false for an empty block.
func (a arrivals) fitVectors(info *typeInfo, vectors []vector, hasEvents bool) (_ []vector, areWider bool) {
	for i := range vectors {
		vectors[i].packed = 0
		s := stats{nulls: true}
		if j := slices.IndexFunc(a.cols, func(v values) bool { return v.slot == vectors[i].slot }); j >= 0 {
			s = a.cols[j].stats(a.events)
		}
		areWider = vectors[i].fit(info.props[vectors[i].slot].typ.Kind, s, false) || areWider
	}
	had := len(vectors)
	for j := range a.cols {
		col := &a.cols[j]
		if slices.ContainsFunc(vectors[:had], func(l vector) bool { return l.slot == col.slot }) {
			continue
		}
		if s := col.stats(a.events); s.some {
			s.nulls = s.nulls || hasEvents
			l := vector{slot: col.slot}
			l.fit(col.kind, s, true)
			vectors = append(vectors, l)
		}
	}
	if len(vectors) > had {
		slices.SortFunc(vectors, func(a, b vector) int { return int(a.slot) - int(b.slot) })
	}
	return vectors, areWider || len(vectors) > had
}

func (a arrivals) haveIDs() bool {
	return a.batch.IDs != nil && slices.ContainsFunc(a.events, func(e uint32) bool { return a.batch.IDs[e] != 0 })
}

// haveRest says whether some time is no whole number of the units of a block of 2^k seconds. Spans start at whole units.
func (a arrivals) haveRest(k uint8) bool {
	mask := uint64(1)<<(k-minK) - 1
	for _, e := range a.events {
		if ms := uint64(a.batch.Times[e]); ms%1000 != 0 || ms/1000&mask != 0 {
			return true
		}
	}
	return false
}

// putTimes writes rows, times and residuals of events from place `at` on; h.n counts them already.
func (h *header) putTimes(at int, b *Batch, run []uint32) {
	rows, ts := h.rows()[at:], h.t()[at:]
	start, shift := h.start(), h.k-minK
	mask := int64(1)<<shift - 1
	lo, hi := h.min, h.max
	if at == 0 {
		lo, hi = b.Times[run[0]], b.Times[run[0]]
	}
	for i, e := range run {
		ms := b.Times[e]
		lo, hi = min(lo, ms), max(hi, ms)
		rows[i] = uint16(b.Rows[e])
		ts[i] = uint16(uint64(ms-start) / 1000 >> (shift & 63))
	}
	h.min, h.max = lo, hi
	switch h.resw {
	case 2:
		r := h.res16()[at:]
		for i, e := range run {
			d := b.Times[e] - start
			r[i] = uint16((d/1000&mask)*1000 + d%1000)
		}
	case 4:
		r := h.res32()[at:]
		for i, e := range run {
			d := b.Times[e] - start
			r[i] = uint32((d/1000&mask)*1000 + d%1000)
		}
	}
}

func (h *header) putIDs(at int, ids []uint64, run []uint32) {
	dst := h.ids()[at:]
	if ids == nil {
		clear(dst)
		return
	}
	for i, e := range run {
		dst[i] = ids[e]
	}
}

func findType(types []eventType, event schema.EventID) *eventType {
	v := View{types: types}
	return v.find(event)
}

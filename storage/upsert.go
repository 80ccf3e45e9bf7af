package storage

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// upsertStep creates contacts and stores values. Columns are stored one after the other; only if some
// operation depends on the value before it and may not fit, rows are.
type upsertStep struct {
	*targets
	part     int
	stamp    int64
	cols     []upsertColumn
	byRow    bool
	missing  int
	skipped  int
	repeated int      // rows whose contact remembers their message
	origin   []uint32 // of an Existing or an OnlyNew: the part's rows that take effect; nil if all do
	messages *change.Messages
	late     *late // of a change that was made before a change of type, else nil

	notesAddresses bool // as change.Header.NotesAddresses
}

// upsertColumn is one column of an upsert with its texts resolved to codes.
type upsertColumn struct {
	src  *change.Column
	name string
	attr schema.AttrID
	dict *column.Dict
	// codes of TEXT rows, or of all elements of SETs (row i's are codes[setOff[i]:setOff[i+1]], ascending
	// and unique). noCode is a text that a full dictionary does not hold.
	codes  []uint32
	setOff []uint32
	// members says that it is the hidden attribute of a static segment, which has no column.
	members bool
	history schema.EventID // as schema.Attribute.History
}

const noCode = column.NoCode

func (p *Prepared) upsert(part int, c *change.Upsert) error {
	late, err := p.late(part, 0, c.Cols, c.Rows())
	if err != nil {
		return err
	}
	if late != nil {
		all := *c
		all.Cols = late.cols
		c = late.fitting(&all).(*change.Upsert)
	}
	st := &upsertStep{part: part, stamp: c.Stamp, cols: make([]upsertColumn, 0, len(c.Cols)), late: late, notesAddresses: p.notesAddresses}
	if c.OnlyNew {
		c = p.onlyNew(st, c)
	}
	if c.Existing {
		c = p.existing(st, c)
	} else if st.targets, err = p.targets(&c.IDs); err != nil {
		return err
	}
	t := st.targets
	st.messages = &c.Messages
	p.serve = p.s.alive + len(t.created)
	ordered := p.orderRows(c, t.rows)
	for i := range c.Cols {
		if p.droppedAttr(c.Cols[i].ID) {
			continue
		}
		col, err := p.upsertColumn(&c.Cols[i], t.rows, ordered)
		if err != nil {
			return err
		}
		st.cols = append(st.cols, col)
		p.writesHistory = p.writesHistory || col.history != 0
		st.byRow = st.byRow || slices.Contains(c.Cols[i].Ops, change.OpAdd)
	}
	if ordered != nil {
		ordered.finish(st)
	}
	p.steps = append(p.steps, st)
	return nil
}

// droppedAttr says whether an attribute was there once. A change that was made before the drop and comes
// after it does what it would have done just before: its values for the attribute vanish.
func (p *Prepared) droppedAttr(id uint32) bool {
	_, ok := p.schema.AttrByID(schema.AttrID(id))
	return !ok && id >= uint32(schema.FirstAttrID) && id < uint32(p.schema.NextAttr)
}

// upsertColumn checks and resolves a column. ordered is nil unless the shard keeps order.
func (p *Prepared) upsertColumn(c *change.Column, rows []uint32, ordered *orderedRows) (upsertColumn, error) {
	a, ok := p.schema.AttrByID(schema.AttrID(c.ID))
	if !ok && p.verbatim { // an import brings the hidden columns too
		a.ID = schema.AttrID(c.ID)
		a.Type, ok = p.s.typeOf(a.ID)
	}
	switch {
	case !ok:
		return upsertColumn{}, fmt.Errorf("the base has no attribute %d", c.ID)
	case a.ID == schema.AttrIDOf:
		return upsertColumn{}, fmt.Errorf("the id of a contact cannot be set")
	case a.Type != c.Type:
		return upsertColumn{}, fmt.Errorf("attribute %q is %v, the change holds %v", a.Name, a.Type, c.Type)
	}
	if err := c.Check(len(rows)); err != nil {
		return upsertColumn{}, fmt.Errorf("attribute %q: %w", a.Name, err)
	}
	u := upsertColumn{src: c, name: a.Name, attr: a.ID, history: a.History, members: a.Name == "" && p.schema.HidesMembers(a.ID)}
	if ordered != nil && !u.members { // first, so that no text that is out of date gets into a dictionary
		u.src = ordered.decide(c)
	}
	switch a.Type.Kind {
	case schema.KindText:
		u.dict = p.dictOf(a.ID)
		u.codes = textCodes(u.src, u.dict, len(rows), p.s.plain(a.ID, rows))
	case schema.KindSet:
		u.dict = p.dictOf(a.ID)
		u.setCodes(len(rows))
	}
	return u, nil
}

// dictOf returns an attribute's dictionary. One that is new belongs to the change until it is committed.
func (p *Prepared) dictOf(attr schema.AttrID) *column.Dict {
	d := p.s.Dict(attr)
	if d == nil {
		d = p.dicts[attr]
	}
	if d == nil {
		if p.dicts == nil {
			p.dicts = map[schema.AttrID]*column.Dict{}
		}
		d = column.NewDict(p.s.arena)
		p.dicts[attr] = d
	}
	d.SetRows(p.serve)
	return d
}

// plain says of each row whether its text of an attribute is stored as it is, whether or not the dictionary holds it.
func (s *Shard) plain(attr schema.AttrID, rows []uint32) func(i int) bool {
	last, is := -1, false
	return func(i int) bool {
		if c := int(rows[i] >> 16); c != last {
			chunk := s.AttrChunk(attr, c).Values()
			last, is = c, chunk != nil && chunk.Enc() == column.Plain
		}
		return is
	}
}

// textCodes resolves a TEXT column; texts that will be stored as they are are not looked up.
func textCodes(c *change.Column, d *column.Dict, rows int, plain func(i int) bool) []uint32 {
	codes := make([]uint32, rows)
	if c.Codes == nil && d.Closed() {
		for i := range codes {
			switch {
			case !c.Op(i).Sets():
			case plain(i):
				codes[i] = noCode
			default:
				codes[i] = d.AddUnlessFull(c.Texts.At(i))
			}
		}
		return codes
	}
	known := newMemo(&c.Texts, d)
	for i := range codes {
		if !c.Op(i).Sets() {
			continue
		}
		at := uint32(i)
		if c.Codes != nil {
			at = c.Codes[i]
		}
		codes[i] = known.code[at]
		if codes[i] == noCode {
			codes[i] = known.make(at)
		}
	}
	return codes
}

// memo is the dictionary's codes of the texts of a change, each looked up once.
type memo struct {
	texts *change.Strings
	dict  *column.Dict
	code  []uint32 // noCode: the dictionary had none when the memo was made, or it is full
}

func newMemo(texts *change.Strings, d *column.Dict) memo {
	m := memo{texts: texts, dict: d, code: make([]uint32, texts.Len())}
	d.Codes(texts.Bytes, texts.Off, m.code)
	return m
}

// make returns the code of text `at`, of which the memo has none: a new one, or noCode if the dictionary is full.
func (m *memo) make(at uint32) uint32 {
	m.code[at] = m.dict.AddUnlessFull(m.texts.At(int(at)))
	return m.code[at]
}

// element gives element `at` of a set, of which the memo has no code, its code; false if it has none and needs none,
// because it is to be removed.
func (m *memo) element(at uint32, op change.Op) bool {
	text := m.texts.At(int(at))
	code, ok := m.dict.Code(text)
	if !ok {
		if op == change.OpRemove {
			return false
		}
		code = m.dict.Add(text)
	}
	m.code[at] = code
	return true
}

// setCodes resolves a SET column. Elements to be removed that no set ever held have no code and are left
// out.
func (u *upsertColumn) setCodes(rows int) {
	c := u.src
	known := newMemo(&c.Texts, u.dict)
	u.setOff = make([]uint32, rows+1)
	u.codes = make([]uint32, 0, c.SetOff[rows])
	for i := range rows {
		from := len(u.codes)
		op := c.Op(i)
		if op == change.OpSkip || op == change.OpNull {
			u.setOff[i+1] = uint32(from)
			continue
		}
		for e := c.SetOff[i]; e < c.SetOff[i+1]; e++ {
			at := e
			if c.Codes != nil {
				at = c.Codes[e]
			}
			if known.code[at] == noCode && !known.element(at, op) {
				continue
			}
			u.codes = append(u.codes, known.code[at])
		}
		u.codes = sortedFrom(u.codes, from)
		u.setOff[i+1] = uint32(len(u.codes))
	}
}

// fewCodes is up to how many codes are sorted without branches, for nobody could foretell where these go.
const fewCodes = 8

// sortedFrom sorts the codes from an index on and takes out those that repeat.
func sortedFrom(codes []uint32, from int) []uint32 {
	own := codes[from:]
	if len(own) <= fewCodes {
		for last := len(own) - 1; last > 0; last-- {
			for i, top := 0, own[0]; i < last; i++ {
				next := own[i+1]
				own[i], top = min(top, next), max(top, next)
				own[i+1] = top
			}
		}
	} else {
		slices.Sort(own)
	}
	return codes[:from+len(slices.Compact(own))]
}

func (u *upsertColumn) set(i int) []uint32 { return u.codes[u.setOff[i]:u.setOff[i+1]] }

func (st *upsertStep) commit(s *Shard, r *change.Result) {
	s.createAll(st.targets, st.stamp, st.createdAt())
	atStake := st.addressesAtStake(s)
	rejected := 0
	if st.byRow {
		rejected = st.rowByRow(s, r)
	} else {
		for k := range st.cols {
			if u := &st.cols[k]; u.members {
				s.storeMembers(u, st.rows, nil)
			} else {
				s.storeColumn(u, st.rows)
			}
		}
	}
	s.noteFormerAddresses(atStake)
	if len(st.cols)+len(atStake) > 0 && len(st.created) < len(st.rows) { // who was created is touched already
		s.touchRows(st.rows)
	}
	r.Created += uint64(len(st.created))
	r.Updated += uint64(len(st.rows) - len(st.created) - rejected - st.repeated)
	r.Duplicates += uint64(st.repeated)
	r.Missing += uint64(st.missing)
	r.Skipped += uint64(st.skipped)
	r.Rejected = append(r.Rejected, st.late.reasons()...)
}

// createdAt returns the part's column of created_at, or nil.
func (st *upsertStep) createdAt() *change.Column {
	for k := range st.cols {
		if st.cols[k].attr == schema.AttrCreatedAt {
			return st.cols[k].src
		}
	}
	return nil
}

// storeColumn stores a column without OpAdd. What a load brings are mostly new contacts in new rows, one next to the
// other, whose cells are added at once.
func (s *Shard) storeColumn(u *upsertColumn, rows []uint32) {
	w := s.writer(u)
	for i := 0; i < len(rows); {
		n := w.fresh(rows, i)
		if n == 0 {
			w.apply(rows[i], i)
			n = 1 + w.overwrite(rows, i+1)
		} else {
			w.appendRun(rows[i], i, n)
		}
		i += n
	}
	w.leave()
}

// overwrite sets the whole numbers from element i on, as long as their rows have cells in the dense chunk at hand, and returns how many.
// That is what an UPDATE mostly brings.
func (w *writer) overwrite(rows []uint32, i int) int {
	src := w.u.src
	if w.chunk == nil || w.chunk.Sparse() || src.Ops != nil || len(src.Ints) == 0 {
		return 0
	}
	c := w.chunk.Values()
	first, cells := uint32(w.c)<<16, uint32(c.Len())
	end := i
	for end < len(rows) && rows[end]-first < cells {
		end++
	}
	c.SetInts(rows[i:end], src.Ints[i:end])
	return end - i
}

// fresh returns how many elements from i on are set, or null, in rows that follow one another and are behind all that the
// column has a cell for. Their texts are all in the dictionary, or all not.
func (w *writer) fresh(rows []uint32, i int) int {
	row := rows[i]
	if c := int(row >> 16); c < len(w.col.chunks) && int(row&0xffff) < w.col.chunks[c].End() {
		return 0
	}
	n, most := 0, min(len(rows)-i, schema.ChunkRows-int(row&0xffff))
	ops, codes := w.u.src.Ops, w.u.codes
	if w.u.src.Type.Kind != schema.KindText {
		codes = nil
	}
	first := -1 // the first element with a text
	for ; n < most && rows[i+n] == row+uint32(n); n++ {
		if ops != nil && ops[i+n] != change.OpSet {
			if ops[i+n] > change.OpNull {
				break
			}
			continue
		}
		if codes == nil {
			continue
		}
		if first < 0 {
			first = i + n
		}
		if (codes[i+n] == noCode) != (codes[first] == noCode) {
			break
		}
	}
	return n
}

// appendRun adds the cells of n elements from i on to rows from row on.
func (w *writer) appendRun(row uint32, i, n int) {
	src := w.u.src
	present, some := presentIn(src.Ops, i, n)
	if !some {
		return
	}
	w.enter(row)
	if w.chunk.Sparse() {
		for k := range n {
			if present.At(k) {
				w.set(row+uint32(k), i+k)
			}
		}
		return
	}
	c := w.chunk.Values()
	c.ExtendNull(int(row & 0xffff))
	switch src.Type.Kind {
	case schema.KindText:
		if slices.Contains(w.u.codes[i:i+n], noCode) {
			c.AddTexts(n, func(k int) []byte { return src.Text(i + k) }, present)
			return
		}
		column.AppendRun(c, w.u.codes[i:i+n], present)
	case schema.KindSet:
		c.AppendSets(w.u.codes, w.u.setOff[i:i+n+1], present)
	case schema.KindFloat:
		c.AppendFloats(src.Floats[i:i+n], present)
	default:
		column.AppendRun(c, src.Ints[i:i+n], present)
	}
}

// presentIn returns which of n elements from i on set a value, and whether some do.
func presentIn(ops []change.Op, i, n int) (present column.Present, some bool) {
	if ops == nil {
		return nil, true
	}
	present = make(column.Present, (n+63)/64)
	nulls := 0
	for k, op := range ops[i : i+n] {
		is := uint64(0)
		if op == change.OpSet {
			is = 1
		}
		present[k>>6] |= is << (k & 63)
		nulls += 1 - int(is)
	}
	if nulls == 0 {
		return nil, true
	}
	return present, nulls < n
}

// writer stores the cells of one column; it keeps the chunk of the row before.
type writer struct {
	s     *Shard
	u     *upsertColumn
	col   *attrColumn
	c     int
	rows  int // of chunk c
	chunk *column.AttrChunk
	buf   []uint32
}

func (s *Shard) writer(u *upsertColumn) writer {
	return writer{s: s, u: u, col: s.column(u.attr, u.src.Type, u.dict), c: -1}
}

// enter makes the chunk of a row the one at hand, to be written.
func (w *writer) enter(row uint32) {
	if c := int(row >> 16); c != w.c {
		w.leave()
		w.c, w.rows = c, w.s.ChunkLen(c)
		w.chunk = w.s.chunkFor(w.col, c)
	}
}

// at returns where the value of a row is to be written.
func (w *writer) at(row uint32) (c *column.Chunk, place int) {
	w.enter(row)
	return w.chunk.CellToWrite(int(row&0xffff), w.rows)
}

// peek returns where the value of a row is to be read; nil if it is null.
func (w *writer) peek(row uint32) (c *column.Chunk, place int) {
	return column.CellAt(w.col.chunks, row)
}

// leave settles the chunk that was written.
func (w *writer) leave() {
	if w.chunk != nil {
		w.s.settleChunk(w.col, w.c)
	}
	w.c, w.chunk = -1, nil
}

func (w *writer) null(row uint32) bool {
	c, _ := w.peek(row)
	return c == nil
}

func (w *writer) text(c *column.Chunk, at, i int) {
	if code := w.u.codes[i]; code != noCode {
		c.SetTextCode(at, code)
		return
	}
	c.SetText(at, w.u.src.Text(i))
}

// apply does what the column does to element i's row. An OpAdd must have been checked to fit.
func (w *writer) apply(row uint32, i int) {
	switch w.u.src.Op(i) {
	case change.OpSet:
		w.set(row, i)
	case change.OpNull:
		if w.u.attr != schema.AttrCreatedAt && !w.null(row) {
			c, at := w.at(row)
			c.SetNull(at)
		}
	case change.OpFill:
		if w.null(row) {
			w.set(row, i)
		}
	case change.OpAdd:
		w.add(row, i)
	case change.OpRemove:
		if !w.null(row) {
			c, at := w.at(row)
			w.buf = c.AppendSet(w.buf[:0], at)
			c.SetCodes(at, without(w.buf, w.u.set(i)))
		}
	}
}

func (w *writer) set(row uint32, i int) {
	c, at := w.at(row)
	src := w.u.src
	switch src.Type.Kind {
	case schema.KindText:
		w.text(c, at, i)
	case schema.KindSet:
		c.SetCodes(at, w.u.set(i))
	case schema.KindFloat:
		c.SetFloat(at, src.Floats[i])
	default:
		c.SetInt(at, src.Ints[i])
	}
}

func (w *writer) add(row uint32, i int) {
	src := w.u.src
	switch {
	case src.Type.Kind == schema.KindSet:
		c, at := w.at(row)
		c.SetCodes(at, w.union(row, i))
	case w.null(row):
		w.set(row, i)
	case src.Type.Kind == schema.KindFloat:
		c, at := w.at(row)
		c.SetFloat(at, c.Float(at)+src.Floats[i])
	default:
		c, at := w.at(row)
		c.SetInt(at, c.Int(at)+src.Ints[i])
	}
}

// union returns the row's set with the elements of element i; it is valid until the next call.
func (w *writer) union(row uint32, i int) []uint32 {
	w.buf = w.buf[:0]
	if c, at := w.peek(row); c != nil {
		w.buf = c.AppendSet(w.buf, at)
	}
	w.buf = append(w.buf, w.u.set(i)...)
	slices.Sort(w.buf)
	w.buf = slices.Compact(w.buf)
	return w.buf
}

// without removes from a the elements of b, both ascending, in place.
func without(a, b []uint32) []uint32 {
	out := a[:0]
	for _, v := range a {
		if _, found := slices.BinarySearch(b, v); !found {
			out = append(out, v)
		}
	}
	return out
}

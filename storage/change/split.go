package change

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
)

// GroupOf returns the number of the group, below the base's spread, that holds a contact.
func GroupOf(id []byte, spread int) int {
	return schema.GroupOf(int(xxh3.Hash(id)%schema.Slots), spread)
}

// Join returns the encoding of a change that has the parts of others, which this version encoded, in their order. One
// of no bytes has no parts.
func Join(encoded [][]byte) []byte {
	encoded = slices.DeleteFunc(slices.Clone(encoded), func(b []byte) bool { return len(b) == 0 })
	parts, size := uint64(0), 0
	for _, b := range encoded {
		n, _ := binary.Uvarint(b[1:])
		parts, size = parts+n, size+len(b)
	}
	out := binary.AppendUvarint(append(make([]byte, 0, size+binary.MaxVarintLen64), Version), parts)
	for _, b := range encoded {
		_, n := binary.Uvarint(b[1:])
		out = append(out, b[1+n:]...)
	}
	return out
}

// Split returns what each of n shards gets of a change, nil for a shard that gets nothing: rows go where
// shard says for their contact id, in their order; parts without rows go to every shard.
func Split(ch *Change, n int, shard func(id []byte) int) []*Change { return SplitIn(nil, ch, n, shard) }

// SplitIn is Split with the rows' arrays in m.
func SplitIn(m *Memory, ch *Change, n int, shard func(id []byte) int) []*Change {
	out := make([]*Change, n)
	add := func(i int, p Part) {
		if out[i] != nil {
			out[i].Parts = append(out[i].Parts, p)
			return
		}
		first := m.newChange()
		first.add(p)
		out[i] = &first.Change
	}
	for _, p := range ch.Parts {
		who, some := contactsOf(p)
		if !some || n == 1 {
			for i := range out {
				add(i, p)
			}
			continue
		}
		to := who.shards(m, shard)
		if one, all := same(to); all { // as what a load sends in its lanes
			add(one, p)
			continue
		}
		rows, ends := sortByShard(m, to, n)
		from := uint32(0)
		for i, end := range ends {
			if from < end {
				add(i, pick(m, p, rows[from:end]))
			}
			from = end
		}
	}
	return out
}

// EachShard is Split for a part with rows. It calls f with one shard's rows after the other, which are valid during the call.
// All lie in the same memory, which so stays in the processor's cache. It resets m.
func EachShard(m *Memory, p Part, n int, shard func(id []byte) int, f func(shard int, rows Part)) {
	all := PartRowCount(p)
	for i, rows := range RowsByShard(p, n, shard) {
		switch len(rows) {
		case 0:
		case all:
			f(i, p)
		default:
			m.Reset()
			f(i, pick(m, p, rows))
		}
	}
}

// Cut returns the change in n pieces of about equally many rows each, which applied one after the other
// do the same. Parts without rows go into the first.
func Cut(ch *Change, n int) []*Change {
	out := make([]*Change, n)
	for i := range out {
		out[i] = &Change{}
	}
	for _, p := range ch.Parts {
		rows, some := rowsOf(p)
		if !some {
			out[0].Parts = append(out[0].Parts, p)
			continue
		}
		per := (rows + n - 1) / n
		for i := range out {
			lo, hi := min(i*per, rows), min((i+1)*per, rows)
			if lo < hi {
				out[i].Parts = append(out[i].Parts, Pick(p, span(lo, hi)))
			}
		}
	}
	return out
}

// contacts are the contact ids of a part's rows.
type contacts struct {
	ids   *Strings
	codes []uint32 // if not nil, row i's is ids.At(codes[i])
}

// contactsOf returns the contact ids of a part; false for parts without rows.
func contactsOf(p Part) (contacts, bool) {
	switch p := p.(type) {
	case *Upsert:
		return contacts{ids: p.textIDs()}, true
	case *Track:
		return contacts{&p.IDs, p.Codes}, true
	case *Delete:
		return contacts{ids: &p.IDs}, true
	case *DeleteEvents:
		return contacts{&p.IDs, p.Codes}, true
	case *Objects:
		return contacts{&p.IDs, p.Codes}, true
	}
	return contacts{}, false
}

// ContactIDs returns the ids of the contacts that a part names, nil for a part without rows.
func ContactIDs(p Part) *Strings {
	who, _ := contactsOf(p)
	return who.ids
}

// ContactCodes returns for each row of a part the place of its contact in ContactIDs; nil if that is the row's own place.
func ContactCodes(p Part) []uint32 {
	who, _ := contactsOf(p)
	return who.codes
}

// Columns returns the attributes or properties of a part's rows.
func Columns(p Part) []Column {
	switch p := p.(type) {
	case *Upsert:
		return p.Cols
	case *Track:
		return p.Props
	case *Objects:
		return p.Props
	}
	return nil
}

// RowsByShard returns, for each of n shards, which rows of a part go there. The part must be one with rows.
func RowsByShard(p Part, n int, shard func(id []byte) int) [][]uint32 {
	who, _ := contactsOf(p)
	rows, ends := sortByShard(nil, who.shards(nil, shard), n)
	out := make([][]uint32, n)
	from := uint32(0)
	for i, end := range ends {
		out[i] = rows[from:end]
		from = end
	}
	return out
}

func (c contacts) rows() int {
	if c.codes != nil {
		return len(c.codes)
	}
	return c.ids.Len()
}

// shards returns where each row goes. An id that has a code is looked at once.
func (c contacts) shards(m *Memory, shard func(id []byte) int) []uint16 {
	of := room[uint16](m, c.ids.Len())
	for i := range of {
		of[i] = uint16(shard(c.ids.At(i)))
	}
	if c.codes == nil {
		return of
	}
	to := room[uint16](m, len(c.codes))
	for i, code := range c.codes {
		to[i] = of[code]
	}
	return to
}

// same says whether all rows go to one shard, and to which.
func same(to []uint16) (one int, all bool) {
	if len(to) == 0 {
		return 0, false
	}
	for _, i := range to {
		if i != to[0] {
			return 0, false
		}
	}
	return int(to[0]), true
}

// RowCount returns how many rows the parts of a change have together.
func RowCount(ch *Change) int {
	total := 0
	for _, p := range ch.Parts {
		total += PartRowCount(p)
	}
	return total
}

// PartRowCount is RowCount for one part.
func PartRowCount(p Part) int {
	rows, _ := rowsOf(p)
	return rows
}

// rowsOf returns the number of a part's rows; false for the kinds of parts without rows.
func rowsOf(p Part) (int, bool) {
	if u, ok := p.(*Upsert); ok {
		return u.Rows(), true
	}
	who, some := contactsOf(p)
	if !some {
		return 0, false
	}
	return who.rows(), true
}

// sortByShard returns the rows in the order of the n shards that they go to, and where those of each shard end.
func sortByShard(m *Memory, to []uint16, n int) (rows, ends []uint32) {
	ends = room[uint32](m, n+1)
	clear(ends)
	for _, i := range to {
		ends[i+1]++
	}
	for i := range n {
		ends[i+1] += ends[i]
	}
	rows = room[uint32](m, len(to))
	for row, i := range to { // ends[i] is now where shard i goes on
		rows[ends[i]] = uint32(row)
		ends[i]++
	}
	return rows, ends[:n]
}

func span(lo, hi int) []uint32 {
	rows := make([]uint32, hi-lo)
	for i := range rows {
		rows[i] = uint32(lo + i)
	}
	return rows
}

// Pick returns a part with some of its rows, in the order given. The part must be one with rows.
func Pick(p Part, rows []uint32) Part { return pick(nil, p, rows) }

// PickIn is Pick with the arrays in m.
func PickIn(m *Memory, p Part, rows []uint32) Part { return pick(m, p, rows) }

// Filter returns a part with the rows that keep wants, which is asked for each in their order. That is the part itself if it wants
// all, and nil if it wants none. The part must be one with rows.
func Filter(p Part, keep func(row int) bool) Part {
	all := PartRowCount(p)
	rows := make([]uint32, 0, all)
	for row := range all {
		if keep(row) {
			rows = append(rows, uint32(row))
		}
	}
	switch len(rows) {
	case all:
		return p
	case 0:
		return nil
	}
	return Pick(p, rows)
}

func pick(m *Memory, p Part, rows []uint32) Part {
	picked := pickValues(m, p, rows)
	if messages := MessagesOf(p); messages != nil {
		*MessagesOf(picked) = messages.pick(m, rows)
	}
	if g := PreconditionOf(p); g != nil {
		*preconditionField(picked) = &Precondition{Cells: pickColumns(m, g.Cells, rows), OnlyChecks: g.OnlyChecks}
	}
	return picked
}

func pickValues(m *Memory, p Part, rows []uint32) Part {
	switch p := p.(type) {
	case *Upsert:
		u := &Upsert{Stamp: p.Stamp, Existing: p.Existing, OnlyNew: p.OnlyNew, Cols: pickColumns(m, p.Cols, rows)}
		if p.IntegerIDs != nil {
			u.IntegerIDs = pickSlice(m, p.IntegerIDs, rows)
		} else {
			u.IDs = pickStrings(m, &p.IDs, rows)
		}
		return u
	case *Delete:
		d := *p
		d.IDs = pickStrings(m, &p.IDs, rows)
		d.Times = pickSlice(m, p.Times, rows)
		d.Positions = pickSlice(m, p.Positions, rows)
		return &d
	case *Track:
		t := m.newTrack()
		*t = Track{
			Stamp: p.Stamp, Event: p.Event, NearIDs: p.NearIDs, Existing: p.Existing, Corrects: p.Corrects, Check: p.Check, IDCheck: p.IDCheck,
			Times: pickSlice(m, p.Times, rows), EventIDs: pickSlice(m, p.EventIDs, rows), Props: pickColumns(m, p.Props, rows),
		}
		t.IDs, t.Codes = pickTexts(m, &p.IDs, p.Codes, rows)
		return t
	case *DeleteEvents:
		d := &DeleteEvents{Event: p.Event, Times: pickSlice(m, p.Times, rows), Hashes: pickSlice(m, p.Hashes, rows)}
		d.IDs, d.Codes = pickTexts(m, &p.IDs, p.Codes, rows)
		return d
	case *Objects:
		o := &Objects{Stamp: p.Stamp, Event: p.Event, Delete: p.Delete, If: p.If, Objects: pickStrings(m, &p.Objects, rows)}
		if !p.Delete {
			o.Props = pickColumns(m, p.Props, rows)
		}
		o.IDs, o.Codes = pickTexts(m, &p.IDs, p.Codes, rows)
		return o
	}
	panic(fmt.Sprintf("change: a %T has no rows", p))
}

func pickSlice[T Op | int64 | uint64 | float64](m *Memory, of []T, rows []uint32) []T {
	if of == nil {
		return nil
	}
	out := room[T](m, len(rows))
	for i, r := range rows {
		out[i] = of[r]
	}
	return out
}

func pickStrings(m *Memory, of *Strings, rows []uint32) Strings {
	total := of.sizeOf(rows)
	off, bytes := room[uint32](m, len(rows)+1), room[byte](m, total+short)
	off[0] = 0
	of.copySome(bytes, 0, off[1:], rows)
	return Strings{Off: off, Bytes: bytes[:total:total]}
}

// AppendSome adds the texts that have some numbers in another list.
func (s *Strings) AppendSome(from *Strings, numbers []uint32) {
	if len(s.Off) == 0 {
		s.Off = append(s.Off, 0)
	}
	at, had, size := len(s.Bytes), len(s.Off), from.sizeOf(numbers)
	s.Bytes = slices.Grow(s.Bytes, size+short)[:at+size]
	s.Off = slices.Grow(s.Off, len(numbers))[:had+len(numbers)]
	from.copySome(s.Bytes[:at+size+short], at, s.Off[had:], numbers)
}

func (s *Strings) sizeOf(numbers []uint32) (bytes int) {
	off := s.Off
	for _, i := range numbers {
		bytes += int(off[i+1] - off[i])
	}
	return bytes
}

// copySome writes some texts to dst from a place on, and where each of them ends. dst must have short bytes to spare.
func (s *Strings) copySome(dst []byte, at int, ends, numbers []uint32) {
	off, src := s.Off, s.Bytes
	ends = ends[:len(numbers)]
	for k, i := range numbers {
		from, to := int(off[i]), int(off[i+1])
		if to-from <= short && from+short <= len(src) { // what is too much is written over, or cut off
			text := *(*[short]byte)(src[from : from+short])
			*(*[short]byte)(dst[at : at+short]) = text
		} else {
			copy(dst[at:], src[from:to])
		}
		at += to - from
		ends[k] = uint32(at)
	}
}

// short is up to how many bytes a text is copied as that many, which takes one instruction and no call.
const short = 16

// pickTexts picks rows of texts with or without a dictionary. Of a dictionary only the texts that are
// used are kept, in the order of their first use.
func pickTexts(m *Memory, texts *Strings, codes []uint32, rows []uint32) (Strings, []uint32) {
	if codes == nil {
		return pickStrings(m, texts, rows), nil
	}
	renamed, used := room[uint32](m, texts.Len()), room[uint32](m, min(texts.Len(), len(rows)))[:0]
	clear(renamed)
	out := room[uint32](m, len(rows))
	for i, r := range rows {
		code := codes[r]
		if renamed[code] == 0 {
			used = append(used, code)
			renamed[code] = uint32(len(used))
		}
		out[i] = renamed[code] - 1
	}
	return pickStrings(m, texts, used), out
}

func pickColumns(m *Memory, cols []Column, rows []uint32) []Column {
	out := m.newColumns(len(cols))
	for i := range cols {
		out[i] = pickColumn(m, &cols[i], rows)
	}
	return out
}

func pickColumn(m *Memory, c *Column, rows []uint32) Column {
	out := Column{
		ID: c.ID, Type: c.Type,
		Ops: pickSlice(m, c.Ops, rows), Ints: pickSlice(m, c.Ints, rows), Floats: pickSlice(m, c.Floats, rows),
	}
	if c.SetOff != nil {
		return pickSets(m, c, rows, out)
	}
	if len(c.Texts.Off) > 0 || c.Codes != nil {
		out.Texts, out.Codes = pickTexts(m, &c.Texts, c.Codes, rows)
	}
	return out
}

// pickSets picks rows of a set column: first the elements, then their texts.
func pickSets(m *Memory, c *Column, rows []uint32, out Column) Column {
	total := uint32(0)
	out.SetOff = room[uint32](m, len(rows)+1)
	out.SetOff[0] = 0
	for i, r := range rows {
		total += c.SetOff[r+1] - c.SetOff[r]
		out.SetOff[i+1] = total
	}
	elems := room[uint32](m, int(total))[:0]
	for _, r := range rows {
		for e := c.SetOff[r]; e < c.SetOff[r+1]; e++ {
			elems = append(elems, e)
		}
	}
	out.Texts, out.Codes = pickTexts(m, &c.Texts, c.Codes, elems)
	return out
}

// MaxRowSize is the most that a change of one row may take by Size: a log entry holds no more. There is room for a TEXT
// of the longest length and what stands beside it.
const MaxRowSize = schema.MaxTextBytes + 124<<10

// Size returns about how many bytes the encoded change takes, never fewer.
func Size(ch *Change) int {
	const perPart, perColumn = 64, 64
	size := perPart
	for _, p := range ch.Parts {
		size += perPart
		if g := PreconditionOf(p); g != nil {
			size += perPart + columnsSize(g.Cells, perColumn)
		}
		if m := MessagesOf(p); m != nil && m.Any() {
			size += perPart + m.size()
		}
		switch p := p.(type) {
		case *Upsert:
			size += stringsSize(&p.IDs) + 8*len(p.IntegerIDs) + columnsSize(p.Cols, perColumn)
		case *Delete:
			size += stringsSize(&p.IDs) + 8*len(p.Times) + 8*len(p.Positions) + 8*len(p.MergedIDs)
		case *Tombstones:
			size += 16 * len(p.Keys)
		case *DeleteEvents:
			size += stringsSize(&p.IDs) + 4*len(p.Codes) + 8*len(p.Times) + 8*len(p.Hashes)
		case *Objects:
			size += stringsSize(&p.IDs) + 4*len(p.Codes) + stringsSize(&p.Objects) + columnsSize(p.Props, perColumn)
		case *Track:
			size += stringsSize(&p.IDs) + 4*len(p.Codes) + 8*len(p.Times) + 8*len(p.EventIDs) + columnsSize(p.Props, perColumn)
			size += eventCheckSize(p) + idCheckSize(p)
		}
	}
	return size
}

func stringsSize(s *Strings) int { return 4*len(s.Off) + len(s.Bytes) }

func columnsSize(cols []Column, perColumn int) int {
	size := 0
	for i := range cols {
		c := &cols[i]
		size += perColumn + len(c.Ops) + 8*len(c.Ints) + 8*len(c.Floats) + textsSize(c) + 4*len(c.SetOff)
	}
	return size
}

// textsSize returns what the texts of a column take. Those of a dictionary count as if each stood in its place, which is
// not less: how a batch is cut into commands depends on it, and must not on how its texts are written.
func textsSize(c *Column) int {
	if c.Codes == nil {
		return stringsSize(&c.Texts)
	}
	plain, longest := 4*(len(c.Codes)+1), uint32(0)
	for _, code := range c.Codes {
		if int64(code) < int64(c.Texts.Len()) { // else a cell that sets nothing
			n := c.Texts.Off[code+1] - c.Texts.Off[code]
			plain, longest = plain+int(n), max(longest, n)
		}
	}
	if c.Texts.Len() <= len(c.Codes) && len(c.Codes) <= 1<<16 && longest < 1<<16 {
		return plain // two bytes for each length and each code at most
	}
	return max(plain, stringsSize(&c.Texts)+4*len(c.Codes))
}

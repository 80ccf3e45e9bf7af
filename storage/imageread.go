package storage

import (
	"fmt"
	"io"
	"iter"
	"math"
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/tile"
)

// ReadImage reads a shard that WriteImage wrote, and nothing after it. It believes nothing: a damaged or
// hostile image gives an error, a *section.Error with the section and the offset where it can say, and no
// memory stays taken.
func ReadImage(alloc *slab.Allocator, in io.Reader) (*Shard, error) {
	s := newShard(alloc)
	if err := s.read(section.NewReader(in), in); err != nil {
		s.Free()
		return nil, err
	}
	return s, nil
}

func (s *Shard) read(r *section.Reader, in io.Reader) error {
	head, err := s.readHead(r)
	if err != nil {
		return err
	}
	for c := range s.Chunks() {
		if err := s.readIDs(r, c); err != nil {
			return err
		}
	}
	if err := s.indexIDs(r); err != nil {
		return err
	}
	if err := s.checkLists(r); err != nil {
		return err
	}
	s.cols = make([]attrColumn, 0, min(head.columns, len(s.schema.Attrs)+1)) // created_at has one too
	for range head.columns {
		if err := s.readColumn(r, head.version); err != nil {
			return err
		}
	}
	for range head.attrChunks {
		if err := s.readAttrChunk(r, head.version); err != nil {
			return err
		}
	}
	for range head.members {
		if err := s.readMembers(r); err != nil {
			return err
		}
	}
	for range head.watermarks {
		if err := s.watermarks.readSection(r); err != nil {
			return err
		}
	}
	s.loadLastMark()
	if err := s.checkCreated(r); err != nil {
		return err
	}
	if err := s.readEvents(r, in); err != nil {
		return err
	}
	d, err := r.Next(sectionEnd)
	if err != nil {
		return err
	}
	return d.End()
}

// imageHead is what the first section of an image says about the others.
type imageHead struct {
	version                                  uint64
	columns, attrChunks, members, watermarks int // numbers of sections
}

func (s *Shard) readHead(r *section.Reader) (imageHead, error) {
	d, err := r.Next(sectionHead)
	if err != nil {
		return imageHead{}, err
	}
	version := d.Uint()
	if d.Err() == nil && (version < oldestImage || version > newestImage) {
		d.Fail("version %d of the format, this program knows %d to %d", version, oldestImage, newestImage)
		return imageHead{}, d.Err()
	}
	sch, err := change.DecodeSchema(d.Bytes(d.Left()))
	if err != nil {
		d.Fail("schema: %w", err)
		return imageHead{}, d.Err()
	}
	s.schema = sch.Interned()
	s.rows = d.Count(schema.MaxRowsPerShard)
	for _, list := range []*[]uint32{&s.free, &s.dead, &s.sweep.rows} {
		*list = readRows(d, s.rows)
	}
	s.sweep.from = tile.Cursor{Event: schema.EventID(d.Uint32()), Span: d.Uint32()}
	head := imageHead{version: version}
	// Conversions under way have a column each, and every column may have a hidden one.
	head.columns = d.Count(2*(2*schema.MaxAttributes+1) + schema.MaxSegments + 1)
	if version >= memberImage {
		head.members = d.Count(schema.MaxSegments * s.Chunks())
	}
	if version > undividedImage {
		head.attrChunks = d.Count(head.columns * s.Chunks())
	}
	if d.Left() > 0 {
		s.orderedSince = int64(d.Uint())
		head.watermarks = d.Count(math.MaxUint32 / watermarksPerSection)
	}
	if d.Left() > 0 {
		s.watermarks.hashKey = change.HashKey{d.Uint(), d.Uint()}
	}
	return head, d.End()
}

// readRows reads a list of rows onto the Go heap.
func readRows(d *section.Decoder, rows int) []uint32 {
	n := d.Count(min(rows, d.Left()/4))
	list := section.Slice[uint32](d, goHeap{}, n)
	for _, row := range list {
		if int64(row) >= int64(rows) {
			d.Fail("row %d of %d", row, rows)
			return nil
		}
	}
	return list
}

// goHeap is a slab.Source of garbage-collected memory.
type goHeap struct{}

func (goHeap) Allocate(n int) []byte {
	return slab.Bytes(make([]uint64, (n+7)/8))[:n]
}

func (goHeap) Reallocate(n int, b []byte) []byte {
	out := goHeap{}.Allocate(n)
	copy(out, b)
	return out
}

func (goHeap) Free([]byte) {}

// readIDs reads a chunk's live bits and ids.
func (s *Shard) readIDs(r *section.Reader, c int) error {
	d, err := r.Stream(sectionIDs)
	if err != nil {
		return err
	}
	n := s.ChunkLen(c)
	l := liveBits{words: section.Slice[uint64](d, s.arena, (n+63)/64), born: s.arena.Epoch()}
	s.live = append(s.live, l)
	kind := schema.KindText
	if d.Bool() {
		kind = schema.KindInt
	}
	values := column.ReadChunk(d, s.arena, schema.Type{Kind: kind}, nil, n)
	if values == nil {
		values = column.NewPlain(s.arena)
	}
	s.ids = append(s.ids, &IDs{values})
	if err := d.End(); err != nil {
		return err
	}
	for i := range n {
		alive := l.words[i>>6]>>(i&63)&1 != 0
		if alive == values.Null(i) {
			d.Fail("row %d: live bit and id disagree", i)
			return d.Err()
		}
	}
	if n&63 != 0 && l.words[n>>6]>>(n&63) != 0 {
		d.Fail("live bits beyond the last row")
	}
	for _, w := range l.words {
		s.live[c].n += bits.OnesCount64(w)
	}
	s.alive += s.live[c].n
	return d.Err()
}

// indexedAtOnce is how many chunks' ids are put into the index together. Each sub-table then gets thousands of them one after
// the other, while it is near.
const indexedAtOnce = 4

// indexIDs puts the ids of all live rows into the index.
func (s *Shard) indexIDs(r *section.Reader) error {
	s.index.makeFor(s.alive)
	var sorted []hashedRow
	keys := make([]hashedRow, 0, min(s.alive, indexedAtOnce*schema.ChunkRows))
	for c := range s.live {
		for w, word := range s.live[c].words {
			for ; word != 0; word &= word - 1 {
				i := w<<6 + bits.TrailingZeros64(word)
				if why := s.ids[c].misfit(i); why != "" {
					return badImage(r, "row %d of chunk %d: %s", i, c, why)
				}
				keys = append(keys, hashedRow{s.ids[c].hash(i), uint32(c<<16 | i)})
			}
		}
		if c%indexedAtOnce < indexedAtOnce-1 && c < len(s.live)-1 {
			continue
		}
		if row, twice := s.index.addAll(&s.View, keys, &sorted); twice {
			return badImage(r, "row %d of chunk %d: the id %q occurs twice", row&0xffff, row>>16, s.View.ids[row>>16].ID(int(row&0xffff)))
		}
		keys = keys[:0]
	}
	return nil
}

// checkLists makes sure that every row is alive or in exactly one of the lists of dead rows.
func (s *Shard) checkLists(r *section.Reader) error {
	seen := make(map[uint32]bool, len(s.free)+len(s.dead)+len(s.sweep.rows))
	for _, list := range [][]uint32{s.free, s.dead, s.sweep.rows} {
		for _, row := range list {
			if seen[row] || s.Alive(row) {
				return badImage(r, "dead row %d is alive or listed twice", row)
			}
			seen[row] = true
		}
	}
	for _, row := range s.sweep.rows {
		if row>>16 != s.sweep.rows[0]>>16 {
			return badImage(r, "a sweep of more than one chunk")
		}
	}
	if len(seen) != s.rows-s.alive {
		return badImage(r, "%d rows are dead, but %d are listed", s.rows-s.alive, len(seen))
	}
	return nil
}

func badImage(r *section.Reader, format string, args ...any) error {
	return &section.Error{Offset: r.Offset(), Err: fmt.Errorf(format, args...)}
}

// readColumn reads one attribute's dictionary and chunks.
func (s *Shard) readColumn(r *section.Reader, version uint64) error {
	d, err := r.Stream(sectionColumn)
	if err != nil {
		return err
	}
	id, chunks := schema.AttrID(d.Uint32()), d.Count(s.Chunks())
	typ, ok := s.typeOf(id)
	if !ok || len(s.cols) > 0 && s.cols[len(s.cols)-1].id >= id {
		d.Fail("attribute %d is not in the schema or out of order", id)
	}
	col := attrColumn{id: id, typ: typ}
	if d.Err() == nil && (typ.Kind == schema.KindText || typ.Kind == schema.KindSet) {
		if col.dict = column.ReadDict(d, s.arena); col.dict != nil {
			if version > undividedImage {
				col.dict.SetRows(s.alive)
			}
			col.mark = col.dict.Mark()
		}
	}
	s.cols = append(s.cols, col) // from here on Free finds it
	if err := d.End(); err != nil {
		return err
	}
	for range chunks {
		d, err := r.Stream(sectionChunk)
		if err != nil {
			return err
		}
		if err := s.readChunk(d, &s.cols[len(s.cols)-1], version); err != nil {
			return err
		}
	}
	if s.schema.HidesMembers(id) {
		last := len(s.cols) - 1
		s.adoptColumn(id, s.cols[last].chunks)
		s.freeColumn(&s.cols[last])
		s.cols = s.cols[:last]
	}
	return nil
}

// typeOf returns the type of an attribute that may have a column, the values of a conversion under way included.
func (s *Shard) typeOf(id schema.AttrID) (schema.Type, bool) {
	if id&hiddenColumn != 0 {
		_, ok := s.typeOf(ownerOf(id))
		return hiddenType(id), ok
	}
	if a, ok := s.schema.AttrByID(id); ok {
		return a.Type, id != schema.AttrIDOf
	}
	for _, c := range s.schema.Conversions {
		if c.Pending && c.Event == 0 && schema.AttrID(c.To) == id {
			return c.Type, true
		}
	}
	return schema.Type{}, false
}

func (s *Shard) readAttrChunk(r *section.Reader, version uint64) error {
	d, err := r.Stream(sectionAttrChunk)
	if err != nil {
		return err
	}
	id := schema.AttrID(d.Uint32())
	k, ok := s.findColumn(id)
	if !ok {
		d.Fail("a chunk of attribute %d, which has no column", id)
		return d.Err()
	}
	return s.readChunk(d, &s.cols[k], version)
}

func (s *Shard) readChunk(d *section.Decoder, col *attrColumn, version uint64) error {
	c := d.Count(s.Chunks())
	if c >= s.Chunks() || c < len(col.chunks) {
		d.Fail("chunk %d of %d is out of order", c, s.Chunks())
		return d.Err()
	}
	var chunk column.AttrChunk
	if version > denseImage {
		chunk = column.ReadAttrChunk(d, s.arena, col.typ, col.dict, s.ChunkLen(c))
	} else {
		chunk = column.DenseChunk(column.ReadChunk(d, s.arena, col.typ, col.dict, s.ChunkLen(c)))
	}
	for len(col.chunks) < c {
		col.chunks = append(col.chunks, column.AttrChunk{})
	}
	col.chunks = append(col.chunks, chunk)
	if err := d.End(); err != nil {
		return err
	}
	if chunk.Sparse() && col.id == schema.AttrCreatedAt {
		d.Fail("created_at is sparse")
		return d.Err()
	}
	for row := range clearBits(s.Live(c), s.ChunkLen(c)) {
		if values, _ := chunk.Cell(row); values != nil {
			d.Fail("dead row %d has a value", row)
			return d.Err()
		}
	}
	// A chunk keeps the layout that it was written in, so that a restored replica goes on like the others. Old images had no choice.
	if version <= denseImage {
		s.settleChunk(col, c)
	} else if !chunk.Sparse() {
		chunk.Values().Settle()
	}
	return nil
}

// readEvents reads package tile's image, which begins right behind its section, and makes sure that it
// fits the schema and the rows.
func (s *Shard) readEvents(r *section.Reader, in io.Reader) error {
	d, err := r.Next(sectionEvents)
	if err != nil {
		return err
	}
	if err := d.End(); err != nil {
		return err
	}
	store, err := tile.Read(in, s.arena)
	if err != nil {
		return &section.Error{Kind: sectionEvents, Offset: r.Offset(), Err: err}
	}
	s.store.Free()
	s.store, s.Events = store, &store.View
	tx := store.Begin()
	if err := tx.SetSchema(s.schema); err != nil {
		tx.Abort()
		return badImage(r, "events: %w", err)
	}
	tx.Commit()
	store.ShareAll()
	return s.checkEvents(r)
}

// checkEvents makes sure that every event is of a contact, or of a deleted one that waits for its sweep.
func (s *Shard) checkEvents(r *section.Reader) error {
	may := make([][]uint64, s.Chunks())
	for c := range may {
		may[c] = slices.Clone(s.Live(c))
	}
	for _, list := range [][]uint32{s.dead, s.sweep.rows} {
		for _, row := range list {
			may[row>>16][row&0xffff>>6] |= 1 << (row & 63)
		}
	}
	for i := range s.schema.Events {
		id := s.schema.Events[i].ID
		if s.Events.Chunks(id) > len(may) {
			return badImage(r, "events of chunk %d of %d", s.Events.Chunks(id)-1, len(may))
		}
		for c := range may {
			if row, ok := strange(s.Tile(id, c), may[c]); ok {
				return badImage(r, "an event of row %d of chunk %d, which holds no contact", row, c)
			}
		}
	}
	return nil
}

// strange returns a row of a tile's events that is not among the given ones.
func strange(t *tile.Tile, rows []uint64) (uint16, bool) {
	if t == nil {
		return 0, false
	}
	listed := t.Life().Rows()
	for _, r := range listed {
		if w := int(r >> 6); w >= len(rows) || rows[w]>>(r&63)&1 == 0 {
			return r, true
		}
	}
	if listed != nil {
		return 0, false
	}
	for r := range clearBits(rows, schema.ChunkRows) {
		if t.Life().Count(uint16(r)) > 0 {
			return uint16(r), true
		}
	}
	return 0, false
}

// clearBits yields the numbers below n whose bits are 0, or lie beyond the words.
func clearBits(words []uint64, n int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for w := 0; w<<6 < n; w++ {
			left := ^uint64(0)
			if w < len(words) {
				left = ^words[w]
			}
			for ; left != 0; left &= left - 1 {
				if i := w<<6 + bits.TrailingZeros64(left); i >= n || !yield(i) {
					return
				}
			}
		}
	}
}

// checkCreated makes sure that every contact has created_at.
func (s *Shard) checkCreated(r *section.Reader) error {
	for c := range s.Chunks() {
		if s.AttrChunk(schema.AttrCreatedAt, c).Count() != s.live[c].n {
			return badImage(r, "a contact of chunk %d has no created_at", c)
		}
	}
	return nil
}

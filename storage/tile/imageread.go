package tile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"slices"
	"time"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// CorruptError says that an image does not hold what it must. The image cannot be used.
type CorruptError struct {
	Offset int64 // of the section
	Reason string
}

// Error says where and why.
func (e *CorruptError) Error() string {
	return fmt.Sprintf("snapshot of events: section at byte %d: %s", e.Offset, e.Reason)
}

// Read returns the store that an image holds. It checks every byte that memory or answers depend on; what
// it allocates is bounded by what it reads. Errors are *CorruptError or the reader's own.
func Read(r io.Reader, arena *slab.Arena) (*Store, error) {
	ir := &imageReader{r: r, s: New(arena)}
	ir.s.released = map[*column.Dict]int{}
	ir.s.takeScratch()
	err := ir.read()
	ir.s.giveScratch()
	if err != nil {
		ir.s.Free()
		return nil, err
	}
	return ir.s, nil
}

type imageReader struct {
	r    io.Reader
	at   int64 // offset behind the section
	from int64 // offset of the section
	s    *Store
	buf  bytes.Buffer
	p    []byte // what is left of the payload
	bad  string // why the section is damaged; the first reason stays

	version uint32
	parts   *column.DictReader // of the dictionary whose head came last, until another section comes

	openTiles int // whose last blocks are still to come

	census *census
	times  []int64
}

func (r *imageReader) fail(format string, args ...any) {
	if r.bad == "" {
		r.bad = fmt.Sprintf(format, args...)
	}
}

func (r *imageReader) err() error {
	if r.bad == "" {
		return nil
	}
	return &CorruptError{r.from, r.bad}
}

// take returns the next n bytes of the payload; zeros if they are missing.
func (r *imageReader) take(n int) []byte {
	if n < 0 || n > len(r.p) {
		r.fail("it ends early")
		r.p = nil
		return nil
	}
	b := r.p[:n]
	r.p = r.p[n:]
	return b
}

func (r *imageReader) number(n int) uint64 {
	var b [8]byte
	copy(b[:], r.take(n))
	return binary.LittleEndian.Uint64(b[:])
}

func (r *imageReader) u8() uint8   { return uint8(r.number(1)) }
func (r *imageReader) u16() uint16 { return uint16(r.number(2)) }
func (r *imageReader) u32() uint32 { return uint32(r.number(4)) }
func (r *imageReader) i64() int64  { return int64(r.number(8)) }

// section reads the next section.
func (r *imageReader) section() (kind uint8, err error) {
	var head [13]byte
	r.from = r.at
	if _, err := io.ReadFull(r.r, head[:]); err != nil {
		return 0, r.broken(err)
	}
	size := binary.LittleEndian.Uint64(head[1:])
	if size > 1<<40 {
		return 0, &CorruptError{r.from, fmt.Sprintf("a length of %d bytes", size)}
	}
	r.buf.Reset()
	if _, err := io.CopyN(&r.buf, r.r, int64(size)); err != nil {
		return 0, r.broken(err)
	}
	r.p = r.buf.Bytes()
	r.at += int64(len(head)) + int64(size)
	if sum := sumOf(head[0], r.p); sum != binary.LittleEndian.Uint32(head[9:]) {
		return 0, &CorruptError{r.from, "the checksum does not fit the bytes"}
	}
	return head[0], nil
}

func (r *imageReader) broken(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return &CorruptError{r.from, "the snapshot ends early"}
	}
	return err
}

func (r *imageReader) read() error {
	kind, err := r.section()
	if err != nil {
		return err
	}
	r.version = r.u32()
	if kind != secHead || r.version < 1 || r.version > imageVersion {
		return &CorruptError{r.from, fmt.Sprintf("kind %d, version %d: this program reads snapshots up to version %d", kind, r.version, imageVersion)}
	}
	types := int(r.u32())
	for {
		if kind, err = r.section(); err != nil {
			return err
		}
		if kind != secDictPart && !r.endDict() {
			return r.err()
		}
		switch kind {
		case secType:
			r.readType()
		case secDict:
			r.readPlainDict()
		case secDictHead:
			r.readDictHead()
		case secDictPart:
			r.readDictPart()
		case secTile:
			r.readTile()
		case secBlocks, secLastBlocks:
			r.readBlockRun(kind == secLastBlocks)
		case secEnd:
			r.checkComplete(types)
		default:
			r.fail("unknown kind %d", kind)
		}
		if len(r.p) > 0 {
			r.fail("%d bytes too many", len(r.p))
		}
		if err := r.err(); err != nil || kind == secEnd {
			return err
		}
	}
}

func (r *imageReader) readType() {
	id, flags := schema.EventID(r.u32()), r.u8()
	info := &typeInfo{id: id, hasID: flags&1 != 0, object: flags&2 != 0, keep: r.i64()}
	if flags > 3 {
		r.fail("flags %d", flags)
	}
	if n := len(r.s.types); n > 0 && r.s.types[n-1].info.id >= info.id {
		r.fail("event type %d comes too late", info.id)
	}
	if info.keep < 0 || info.keep > int64(1<<63-1)/int64(time.Millisecond) {
		r.fail("a retention of %d ms", info.keep)
	}
	n := int(r.u16())
	for range n {
		p := propInfo{id: schema.PropID(r.u32()), typ: schema.Type{Kind: schema.Kind(r.u8()), Scale: r.u8()}}
		if r.bad != "" {
			return
		}
		if _, twice := info.slot(p.id); twice || !p.typ.Storable() {
			r.fail("property %d of event type %d is of type %v or there twice", p.id, info.id, p.typ)
			return
		}
		p.makeDicts(r.s.arena)
		info.props = append(info.props, p)
	}
	if info.object && (n == 0 || info.props[objectSlot].typ.Kind != schema.KindText) {
		r.fail("objects of type %d have no id", info.id)
		return
	}
	r.s.types = append(r.s.types, eventType{info: info})
	if r.version <= plainVersion {
		r.s.outgrown = append(r.s.outgrown, info.id)
	}
}

// last returns the type that the section belongs to.
func (r *imageReader) last() *eventType {
	if len(r.s.types) == 0 {
		r.fail("it comes before an event type")
		return nil
	}
	return &r.s.types[len(r.s.types)-1]
}

func (r *imageReader) checkComplete(types int) {
	if len(r.s.types) != types {
		r.fail("%d event types where the head says %d", len(r.s.types), types)
	}
	if r.openTiles > 0 {
		r.fail("%d tiles lack their last blocks", r.openTiles)
	}
}

func (r *imageReader) readTile() {
	chunk, todo := int(r.u32()), r.u32()
	if t := r.last(); t != nil && r.readBlocks(t, chunk) {
		r.finishTile(t, chunk, todo)
	}
}

func (r *imageReader) readBlockRun(isLast bool) {
	id, chunk := schema.EventID(r.u32()), int(r.u32())
	t := r.s.find(id)
	if t == nil {
		r.fail("blocks of the unknown event type %d", id)
		return
	}
	if !r.readBlocks(t, chunk) || !isLast {
		return
	}
	todo, blocks := r.u32(), int(r.u32())
	if got := len(t.tiles[chunk].blocks); got != blocks {
		r.fail("chunk %d has %d of its %d blocks", chunk, got, blocks)
		return
	}
	r.finishTile(t, chunk, todo)
}

// readBlocks adds blocks to the type's last tile if that is unfinished, or begins a later one. It returns false with r.bad set.
func (r *imageReader) readBlocks(t *eventType, chunk int) bool {
	n := int(r.u32())
	continues := chunk == len(t.tiles)-1 && t.tiles[chunk].life == nil
	if chunk < len(t.tiles) && !continues || chunk > schema.MaxRowsPerShard/schema.ChunkRows || n == 0 {
		r.fail("chunk %d with %d blocks", chunk, n)
		return false
	}
	if !t.info.setsFit() {
		r.fail("a set of event type %d has a value beyond its dictionary", t.info.id)
		return false
	}
	if !continues {
		t.tiles = append(t.tiles, make([]*Tile, chunk+1-len(t.tiles))...)
		t.tiles[chunk] = &Tile{object: t.info.object} // so that Free finds it
		r.openTiles++
	}
	tile, tx := t.tiles[chunk], &Tx{s: r.s}
	for ; n > 0 && r.bad == ""; n-- {
		h := r.readBlock(tx, t.info)
		if h == nil {
			break
		}
		if before := len(tile.blocks) - 1; before >= 0 && h.span < tile.blocks[before].h.spanEnd() {
			r.fail("blocks overlap")
		}
		tile.blocks = append(tile.blocks, Block{h})
		tile.starts = append(tile.starts, h.span)
		tile.n += int(h.n)
	}
	return r.bad == ""
}

// finishTile derives what images leave out, once a tile has all its blocks.
func (r *imageReader) finishTile(t *eventType, chunk int, todo uint32) {
	r.openTiles--
	tile, tx := t.tiles[chunk], &Tx{s: r.s}
	tile.todo = todo
	tile.noteBlocks(nil, 0)
	counted := r.censusFor(tile)
	for _, b := range tile.blocks {
		r.checkTimes(b.h, counted)
	}
	if r.bad == "" {
		tile.life = tile.lifeOf(tx, counted)
		tile.life.own = false
		if key := (tileKey{t.info.id, chunk}); t.info.hasID && tile.n >= tableFrom {
			r.s.buildIDs(key, tile.blocks, 0)
			tile.idBytes = r.s.settleIDs(key, tile.n)
		}
	}
}

// setsFit says whether the sets' codes lie within the texts; sections of dictionaries precede tiles.
func (t *typeInfo) setsFit() bool {
	for i := range t.props {
		p := &t.props[i]
		if p.sets == nil || p.checked == p.sets.Len() {
			continue
		}
		for code := range p.sets.Len() {
			e := []byte(p.sets.Text(uint32(code)))
			n, ok := column.SetEntryLen(e)
			if !ok {
				return false
			}
			for j := range n {
				k := column.SetEntryCode(e, j)
				if int(k) >= p.texts.Len() || j > 0 && k <= column.SetEntryCode(e, j-1) {
					return false
				}
			}
		}
		p.checked = p.sets.Len()
	}
	return true
}

// readBlock reads one block, or returns nil with r.bad set.
func (r *imageReader) readBlock(tx *Tx, info *typeInfo) *header {
	sp := spec{span: r.u32(), k: r.u8()}
	resw, flags, nl, n := r.u8(), r.u8(), int(r.u16()), int(r.u32())
	sp.cap, sp.res, sp.ids = n, resw > 0, flags&flagIDs != 0
	switch {
	case r.bad != "":
		return nil
	case sp.k < minK || sp.k > maxK || sp.span&(1<<(sp.k-minK)-1) != 0 || sp.span >= 1<<minK:
		r.fail("a block of 2^%d s at %d", sp.k, sp.span)
	case flags&^storedFlags != 0 || info.object && flags > flagIDs || resw != 0 && resw != resWidth(sp.k) || nl > len(info.props):
		r.fail("a block with residual of %d bytes, flags %d, %d properties", resw, flags, nl)
	case n == 0 || n > len(r.p)/4:
		r.fail("a block of %d events", n)
	}
	if r.bad != "" {
		return nil
	}
	times := []([]byte){r.take(2 * n), r.take(2 * n), r.take(int(resw) * n), nil}
	if sp.ids {
		times[3] = r.take(8 * n)
	}
	var values, valid [][]byte
	for range nl {
		l, v, ok := r.readVector(info, n, sp.vectors)
		if r.bad != "" {
			return nil
		}
		sp.vectors, values, valid = append(sp.vectors, l), append(values, v), append(valid, ok)
	}
	if info.object && (!sp.ids || len(sp.vectors) == 0 || sp.vectors[0].slot != objectSlot || sp.vectors[0].flags&vectorNulls != 0) {
		r.fail("an object without an id")
		return nil
	}
	h := tx.newHeader(info, sp)
	h.flags = flags
	h.n = uint32(n)
	copy(bytesOf(h.rows()), times[0])
	copy(bytesOf(h.t()), times[1])
	copy(bytesOf(h.res16()), times[2])
	copy(bytesOf(h.res32()), times[2])
	copy(bytesOf(h.ids()), times[3])
	ls := h.vectorList()
	for i := range ls {
		copy(h.vectorBytes(&ls[i]), values[i])
		if valid[i] != nil {
			copy(bytesOf(h.words(ls[i].voff)), valid[i])
		}
		r.checkVector(tx, h, &ls[i])
	}
	if r.bad != "" {
		tx.s.arena.Free(h.bytes())
		return nil
	}
	return h
}

func (r *imageReader) readVector(info *typeInfo, n int, before []vector) (l vector, values, valid []byte) {
	l = vector{slot: r.u16(), width: r.u8(), flags: r.u8(), base: r.i64(), min: r.i64(), max: r.i64()}
	if r.bad != "" {
		return
	}
	if int(l.slot) >= len(info.props) || len(before) > 0 && before[len(before)-1].slot >= l.slot || l.flags > vectorNulls|vectorSome|vectorPacked {
		r.fail("property %d in the wrong place", l.slot)
		return
	}
	if kind := info.props[l.slot].typ.Kind; !l.suits(kind) {
		r.fail("%v values of %d bytes over %d", kind, l.width, l.base)
		return
	}
	if l.flags&vectorPacked != 0 {
		l.flags &^= vectorPacked
		l.packed = r.u32()
	}
	values = r.take(l.bytesFor(n))
	if l.flags&vectorNulls != 0 {
		valid = r.take((n + 63) / 64 * 8)
	}
	return
}

// suits says whether a kind's values may be stored in such a vector.
func (l *vector) suits(kind schema.Kind) bool {
	w := l.width
	switch kind {
	case schema.KindBool:
		return w == widthBits && l.base == 0
	case schema.KindFloat:
		return w == 8 && l.base == 0
	case schema.KindText, schema.KindSet:
		return (w == 1 || w == 2 || w == 4) && l.base == 0
	case schema.KindTimestamp:
		return w == 0 || w == 8
	}
	return w == 0 || w == 1 || w == 2 || w == 4 || w == 8
}

// checkVector holds that values lie within the vector's bounds, codes within their dictionary, that null cells
// are 0 and that no bit lies beyond the last event. It also finds the least code of a TEXT.
func (r *imageReader) checkVector(tx *Tx, h *header, l *vector) {
	p, c := &h.info.props[l.slot], &tx.s.scr.cells
	if l.packed > 0 && (!h.has(flagPacked) || !l.canPack(p.typ.Kind) || !h.packedArray(l).Valid()) {
		r.fail("property %d has damaged packed values", p.id)
		return
	}
	if l.flags&vectorNulls != 0 && tailBits(h.words(l.voff), int(h.n)) || l.width == widthBits && tailBits(h.words(l.off), int(h.n)) {
		r.fail("property %d has bits beyond its last value", p.id)
	}
	limit := int64(1)<<62 + (1<<62 - 1)
	if p.sets != nil {
		limit = int64(p.sets.Len()) - 1
	} else if p.texts != nil {
		limit = int64(p.texts.Len()) - 1
	}
	least, isRight := h.leastWithinBounds(l, c)
	if !isRight || p.typ.Kind == schema.KindFloat || l.max > limit {
		c.load(h, l, tx.s.scr.all(int(h.n)))
		least = r.checkCells(c, p, l, limit)
	}
	if p.typ.Kind == schema.KindText {
		l.min = least
	}
}

// checkCells checks a vector's values one by one, and returns the least of its integers.
func (r *imageReader) checkCells(c *cells, p *propInfo, l *vector, limit int64) (least int64) {
	least = l.max
	for i, v := range c.v {
		x := int64(v + uint64(l.base))
		switch {
		case c.ok[i] == 0 && v != 0:
			r.fail("property %d has a value where it is null", p.id)
		case c.ok[i] == 0:
		case l.empty():
			r.fail("property %d has a value and no bounds", p.id)
		case p.typ.Kind == schema.KindFloat:
			if f := floatOf(x); !(f >= floatOf(l.min) && f <= floatOf(l.max)) {
				r.fail("property %d: %v is not within its bounds", p.id, f)
			}
		case x < l.min || x > l.max || x > limit:
			r.fail("property %d: %d is not within its bounds", p.id, x)
		default:
			least = min(least, x)
		}
	}
	if p.texts != nil && l.max > limit {
		r.fail("property %d: bound %d is beyond the dictionary", p.id, l.max)
	}
	return least
}

// leastWithinBounds returns the least value of a vector of integers, if it has no nulls and all lie within its bounds. It may
// return false of vectors that are right.
func (h *header) leastWithinBounds(l *vector, c *cells) (least int64, ok bool) {
	if l.flags&vectorNulls != 0 || l.empty() || l.width == widthBits {
		return 0, false
	}
	lo, hi := h.boundsOfIntegers(l, c)
	return lo, l.min <= lo && lo <= hi && hi <= l.max // lo is above hi if only some sums have wrapped round
}

// boundsOfIntegers returns the values of the least and the greatest cell of a vector without nulls.
func (h *header) boundsOfIntegers(l *vector, c *cells) (lo, hi int64) {
	if l.width > 0 {
		c.loadAllValues(h, l)
		lo, hi = kernel.Bounds(kernel.Lanes[int64](c.v))
	}
	return lo + l.base, hi + l.base
}

func tailBits(words []uint64, n int) bool {
	return n&63 != 0 && bits.Len64(words[n>>6]) > n&63
}

// checkTimes holds residuals below the unit, sets the bounds of time and counts the events in c unless it is nil.
func (r *imageReader) checkTimes(h *header, c *census) {
	times := h.times(&r.times)
	if c != nil {
		h.min, h.max = c.add(h.rows(), times)
	} else {
		h.min, h.max = slices.Min(times), slices.Max(times)
	}
	h.noteOrder(0)
	if h.info.object {
		for i, row := range h.rows() {
			if times[i] != placeOf(uint32(row)) {
				r.fail("an object of row %d is not in its place", row)
			}
		}
	}
	top := uint64(0)
	for _, v := range h.res16() {
		top = max(top, uint64(v))
	}
	for _, v := range h.res32() {
		top = max(top, uint64(v))
	}
	if top >= uint64(h.unit()) || h.max >= MaxTime {
		r.fail("a time beyond its block")
	}
}

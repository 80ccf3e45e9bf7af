package vector

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// Dictionary maps a vector's codes to texts. Plain and computed texts implement it too, so every TEXT has one representation.
type Dictionary interface {
	// Len returns a number above every code.
	Len() int
	// Text returns the text of a code. It may lie in buf, and is read-only.
	Text(code int, buf *column.TextBuffer) []byte
	// Lasting says whether the texts are distinct and their codes are stable for the statement. Per-code results may then be cached
	// with the dictionary as the key; it is comparable with ==.
	Lasting() bool
}

// storedTexts is the dictionary of an attribute or property.
type storedTexts column.Dict

func (d *storedTexts) Len() int      { return (*column.Dict)(d).Len() }
func (d *storedTexts) Lasting() bool { return true }
func (d *storedTexts) Text(code int, buf *column.TextBuffer) []byte {
	return (*column.Dict)(d).TextIn(buf, uint32(code))
}

// forgot says that looking a text up may miss the code that rows of a snapshot have for it.
func (d *storedTexts) forgot() bool { return (*column.Dict)(d).HasForgotten() }

// plainTexts is a chunk that has a text of its own for each row. The code is the row.
type plainTexts column.Chunk

func (c *plainTexts) Len() int      { return (*column.Chunk)(c).Len() }
func (c *plainTexts) Lasting() bool { return false }
func (c *plainTexts) Text(row int, buf *column.TextBuffer) []byte {
	return (*column.Chunk)(c).TextIn(buf, row)
}

// endingTexts is the endings of the e-mail addresses in a chunk of plain texts; see column.Chunk.EndingCodes.
type endingTexts column.Chunk

func (c *endingTexts) Len() int {
	_, n := (*column.Chunk)(c).EndingCodes()
	return n
}
func (c *endingTexts) Lasting() bool { return true }
func (c *endingTexts) Text(code int, _ *column.TextBuffer) []byte {
	return (*column.Chunk)(c).Ending(uint8(code))
}

// idTexts is the ids of a chunk of contacts. The code is the row.
type idTexts storage.IDs

func (d *idTexts) Len() int      { return (*storage.IDs)(d).Chunk().Len() }
func (d *idTexts) Lasting() bool { return false }
func (d *idTexts) Text(row int, buf *column.TextBuffer) []byte {
	return (*storage.IDs)(d).Append(buf[:0], row)
}

// Texts is computed texts, one after the other as in an Arrow array of strings.
type Texts struct {
	bytes   []byte
	ends    []int32
	lasting bool
}

// The limits on the text bytes of one vector, and of all live vectors of a Scratch. An operation that exceeds them gives up.
const (
	maxTextsBytes = 16 << 20
	maxHeldBytes  = 2 * maxTextsBytes
)

// Len implements Dictionary.
func (t *Texts) Len() int { return len(t.ends) }

// Lasting implements Dictionary.
func (t *Texts) Lasting() bool { return t.lasting }

// Text implements Dictionary.
func (t *Texts) Text(code int, _ *column.TextBuffer) []byte { return t.at(code) }

func (t *Texts) at(code int) []byte {
	from, to := t.span(code)
	return t.bytes[from:to]
}

// span returns where the text of a code begins and ends.
func (t *Texts) span(code int) (from, to uint32) {
	if code > 0 {
		from = uint32(t.ends[code-1])
	}
	return from, uint32(t.ends[code])
}

// add appends a text and returns its code.
func (t *Texts) add(s []byte) int64 {
	t.bytes = append(t.bytes, s...)
	return t.end()
}

// end makes a text of the bytes that were appended since the last one, and returns its code.
func (t *Texts) end() int64 {
	t.ends = append(t.ends, int32(len(t.bytes)))
	return int64(len(t.ends) - 1)
}

func (t *Texts) full() bool { return len(t.bytes) > maxTextsBytes }

// interner gives equal texts equal codes, whichever dictionaries they come from. The first stored dictionary that it
// meets keeps its codes, so one property of one event type costs nothing.
type interner struct {
	stored *storedTexts
	offset int // the codes of stored that count; those of others follow
	others Texts
	codes  map[string]int64
	tables CodeTables
}

func (in *interner) Len() int      { return in.offset + in.others.Len() }
func (in *interner) Lasting() bool { return false }
func (in *interner) Text(code int, buf *column.TextBuffer) []byte {
	if code < in.offset {
		return in.stored.Text(code, buf)
	}
	return in.others.Text(code-in.offset, buf)
}

// dictionary returns the dictionary of all codes that were given out.
func (in *interner) dictionary() Dictionary {
	switch {
	case in.stored == nil:
		return &in.others
	case in.others.Len() == 0:
		return in.stored
	}
	return in
}

// code returns the code of a text.
func (in *interner) code(s []byte) int64 {
	if in.stored != nil {
		if code, ok := (*column.Dict)(in.stored).Code(s); ok && int(code) < in.offset {
			return int64(code)
		}
	}
	code, ok := in.codes[string(s)]
	if !ok {
		if in.codes == nil {
			in.codes = map[string]int64{}
		}
		code = int64(in.offset) + in.others.add(s)
		in.codes[string(s)] = code
	}
	return code
}

// intern returns the codes of some rows of a TEXT, none of them null; false if the texts are too many, or some were forgotten
// meanwhile.
func (in *interner) intern(s *Scratch, v *Vector, rows []uint64) ([]int64, bool) {
	stored, isStored := v.Dict.(*storedTexts)
	if isStored && in.Len() == 0 && !stored.forgot() {
		in.stored, in.offset = stored, stored.Len()
	}
	from := s.Ints(v)
	if isStored && stored == in.stored {
		return from, true
	}
	out, table := zeros[int64](s, v.n), in.tables.Of(v.Dict, kernel.Count(rows))
	for i := range scan.RowsOf(rows) {
		switch code := int(from[i]); {
		case code >= len(table):
			out[i] = in.code(v.Dict.Text(code, &s.spare[0]))
		case table[code] == 0:
			out[i] = in.code(v.Dict.Text(code, &s.spare[0]))
			table[code] = uint32(out[i]) + 1
		default:
			out[i] = int64(table[code] - 1)
		}
		if in.others.full() {
			return nil, false
		}
	}
	return out, in.stored == nil || !in.stored.forgot()
}

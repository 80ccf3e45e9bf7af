package match

import (
	"bytes"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Spelling is how a text writes a whole number: an index in plan.IntegerEndings plus 1.
type Spelling = byte

// The first spellings. All further ones have decimals.
const (
	NoInteger Spelling = iota
	PlainDigits

	lastSpelling = Spelling(len(plan.IntegerEndings))
)

// SpellingOf returns the digits of a whole number, and any other text as it is.
func SpellingOf(text []byte) (digits []byte, _ Spelling) {
	end := endOfDigits(text)
	for i, ending := range &plan.IntegerEndings {
		if end > 0 && string(text[end:]) == ending {
			return text[:end], Spelling(i + 1)
		}
	}
	return text, NoInteger
}

// IsFraction says whether a text is a number such as 1.5. Beside that, 1.0 may be another id than 1.
func IsFraction(text []byte) bool {
	end := endOfDigits(text)
	decimals, hasPoint := bytes.CutPrefix(text[end:], []byte("."))
	return end > 0 && hasPoint && endOfDigits(decimals) == len(decimals) && len(bytes.Trim(decimals, "0")) > 0
}

// endOfDigits returns the length of the integer with which a text begins, or 0.
func endOfDigits(text []byte) (end int) {
	for i, c := range text {
		if c-'0' <= 9 {
			end = i + 1
		} else if i > 0 || c != '-' {
			break
		}
	}
	return end
}

// Respell appends a text in another spelling. NoInteger leaves it as it is.
func Respell(dst, text []byte, to Spelling) []byte {
	digits, from := SpellingOf(text)
	if from == NoInteger || to == NoInteger || to > lastSpelling {
		return append(dst, text...)
	}
	return append(append(dst, digits...), plan.IntegerEndings[to-1]...)
}

// OtherSpelling returns the spelling in which a whole number is stored, or NoInteger if it is stored as it is written or not at all.
func OtherSpelling(text []byte, isStored func(Spelling) bool) Spelling {
	if _, written := SpellingOf(text); written == NoInteger || isStored(written) {
		return NoInteger
	}
	for spelling := PlainDigits; spelling <= lastSpelling; spelling++ {
		if isStored(spelling) {
			return spelling
		}
	}
	return NoInteger
}

// TextOf returns a row's value in the TEXT column with an ID, or nil.
func TextOf(part *change.Track, id, row int) []byte {
	for i := range part.Props {
		if c := &part.Props[i]; c.ID == uint32(id) && c.Type.Kind == schema.KindText && c.Op(row).Sets() {
			return c.Text(row)
		}
	}
	return nil
}

// decimalIDs returns the hashes that the plain ids of some rows would have with decimals. The comparison looks for them on its way,
// which spares most loads a second scan.
func (s *Spec) decimalIDs(parts []*change.Track, contacts []uint32) (hashes []uint64) {
	c := slices.IndexFunc(s.Columns, func(c Column) bool { return c.IsID && c.Type.Kind == schema.KindText })
	if c < 0 || s.ByKey {
		return nil
	}
	var text []byte
	eachRow(parts, func(row int, part *change.Track, i int) {
		digits, spelling := SpellingOf(TextOf(part, c, i))
		if spelling != PlainDigits || contacts[row] == NoContact {
			return
		}
		if hashes == nil {
			hashes = make([]uint64, 0, int(lastSpelling-PlainDigits)*len(contacts))
		}
		for _, ending := range plan.IntegerEndings[PlainDigits:] {
			text = append(append(text[:0], digits...), ending...)
			hashes = append(hashes, xxh3.Hash(text))
		}
	})
	return hashes
}

// intersect says whether two lists share a hash. It sorts the first, which should be short.
func intersect(few, many []uint64) bool {
	filter := newBitFilter(len(few))
	for _, hash := range few {
		filter.add(hash)
	}
	slices.Sort(few)
	for _, hash := range many {
		if !filter.mayHave(hash) {
			continue
		}
		if _, found := slices.BinarySearch(few, hash); found {
			return true
		}
	}
	return false
}

// spellingsByID answers for rows whose only column is the text of an event's or an object's id.
func (s Shard) spellingsByID(q *Question, contacts []uint32) ([]Spelling, error) {
	if err := s.Memory.Take(len(contacts) * rowBytes); err != nil {
		return nil, err
	}
	var text []byte
	keyOf := func(row int, written []byte, spelling Spelling) key {
		text = Respell(text[:0], written, spelling)
		return key{contacts[row], xxh3.Hash(text)}
	}
	sought := newKeyTable(0, int(lastSpelling)*len(contacts))
	eachRow(q.Events, func(row int, part *change.Track, i int) {
		for spelling := PlainDigits; spelling <= lastSpelling && contacts[row] != NoContact; spelling++ {
			sought.add(keyOf(row, TextOf(part, 0, i), spelling))
		}
	})
	found := search{Shard: s, event: q.Spec.Event}
	if err := found.byIdentity(sought, &q.Spec); err != nil || len(found.hits) == 0 {
		return nil, err
	}
	isStored := make([]bool, sought.end())
	for _, h := range found.hits {
		isStored[h.key] = true
	}
	spellings := make([]Spelling, len(contacts))
	eachRow(q.Events, func(row int, part *change.Track, i int) {
		written := TextOf(part, 0, i)
		spellings[row] = OtherSpelling(written, func(spelling Spelling) bool {
			number, isSought := sought.find(keyOf(row, written, spelling))
			return isSought && isStored[number]
		})
	})
	return spellings, nil
}

// spellingsByKey answers for rows with a key. Events in a row's scope come first. The others count too, since a constant may yet turn
// out to be a batch label.
func (s Shard) spellingsByKey(q *Question, contacts []uint32) ([]Spelling, error) {
	loose := q.Spec
	loose.anySpelling = true
	m, err := s.match(&loose, q.Events, contacts)
	if err != nil || len(m.hits) == 0 {
		return nil, err
	}
	exact, err := m.cells(&q.Spec)
	if err != nil {
		return nil, err
	}
	m.unlabelled = make([]bool, len(m.hits))
	hitsOf := groupByKey(m.keys, len(m.hits), func(i int) int32 { return m.hits[i].key })
	width := len(q.Spec.Columns)
	spellings := make([]Spelling, width*len(contacts))
	ofHit := make([]Spelling, width)
	eachRow(q.Events, func(row int, part *change.Track, i int) {
		if m.keyOfRow[row] == noKey {
			return
		}
		hits := hitsOf.at(m.keyOfRow[row])
		inScope := func(h int32) bool { return m.checkScope(int32(row), h) }
		needsScope := slices.ContainsFunc(hits, inScope)
		best, isFirst := spellings[row*width:][:width], true
		for _, h := range hits {
			if needsScope && !inScope(h) {
				continue
			}
			q.Spec.readSpellings(ofHit, part, i, exact.of(int(h)))
			if isFirst || bytes.Compare(ofHit, best) < 0 { // an event with the key as it is written has only zeros
				copy(best, ofHit)
			}
			isFirst = false
		}
	})
	return spellings, nil
}

// readSpellings sets dst to the other spellings that the cells of an event have of a row's key.
func (s *Spec) readSpellings(dst []Spelling, part *change.Track, row int, stored []uint64) {
	var buffer [32]byte
	for c, col := range s.Columns {
		written := TextOf(part, c, row)
		dst[c] = OtherSpelling(written, func(spelling Spelling) bool {
			return col.Key && xxh3.Hash(Respell(buffer[:0], written, spelling))|1 == stored[c]
		})
	}
}

// hasIntegers says whether the first column has a whole number with decimals, or one without.
func (s Shard) hasIntegers(spec *Spec, block tile.Block, indexes []uint32, withDecimals bool) bool {
	if len(spec.Columns) == 0 {
		return false
	}
	var memory tile.PropReader
	values := s.property(spec.Event, block, spec.Columns[0].ID, &memory)
	if values == nil || values.Type().Kind != schema.KindText {
		return false
	}
	var buffer column.TextBuffer
	return slices.ContainsFunc(indexes, func(i uint32) bool {
		if values.Null(int(i)) {
			return false
		}
		_, spelling := SpellingOf(values.TextIn(&buffer, int(i)))
		return spelling != NoInteger && spelling > PlainDigits == withDecimals
	})
}

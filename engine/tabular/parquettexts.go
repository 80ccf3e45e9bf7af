package tabular

import (
	"encoding/binary"
	"math/bits"
	"unicode/utf8"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"

	"github.com/musterdb/muster/engine/tabular/guard"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// textPages decodes a text column from PLAIN or dictionary-encoded pages. Dictionary entries are validated once per row group,
// and the batch gets dictionary codes too (Column.Codes).
type textPages struct {
	pages  file.PageReader
	levels levels
	most   int // bytes of a text
	memory *footprint

	dict   change.Strings
	faults map[uint32]string // texts of the dictionary that do not fit the column, with the reason
	names  []uint32          // by place in the dictionary: 1 + the text's place in that of the batch
	named  []uint32          // the places whose names are not 0
	empty  uint32            // likewise the name of the text that stands for null

	isVaried bool // see keepsCodes

	left     int // levels of the page that are not decoded
	rep, def runs
	codes    runs
	plain    []byte // texts of a page without a dictionary, with their lengths
	isPlain  bool
	faulty   bool // some text of the plain page does not fit the column, so each is checked by itself

	reps, defs, vals [readAhead]uint32
	at, n            int // levels that are decoded
	val, m           int // likewise of vals
}

// readsTexts says whether textPages can read a chunk with these encodings.
func readsTexts(encodings []parquet.Encoding) bool {
	for _, e := range encodings {
		switch e {
		case parquet.Encodings.Plain, parquet.Encodings.PlainDict, parquet.Encodings.RLEDict, parquet.Encodings.RLE, parquet.Encodings.DeltaByteArray, parquet.Encodings.DeltaLengthByteArray:
		default:
			return false
		}
	}
	return true
}

func newTextPages(pages file.PageReader, lv levels, memory *footprint) *textPages {
	s := &textPages{pages: pages, levels: lv, memory: memory, most: schema.MaxTextBytes}
	s.def.width = uint(bits.Len16(uint16(lv.maxDef)))
	if lv.list {
		s.rep.width, s.most = 1, schema.MaxSetValueBytes
	}
	return s
}

// nextPage reads the next page with values; false at the end of the chunk.
func (s *textPages) nextPage() (bool, error) {
	for s.pages.Next() {
		var err error
		switch p := s.pages.Page().(type) {
		case *file.DictionaryPage:
			err = s.readDict(p)
		case *file.DataPageV1:
			if s.levels.list && p.RepetitionLevelEncoding() != parquet.Encodings.RLE || s.levels.maxDef > 0 && p.DefinitionLevelEncoding() != parquet.Encodings.RLE {
				return false, guard.ErrParquet
			}
			b, ok := p.Data(), true
			if s.levels.list {
				s.rep, b, ok = runsIn(s.rep.width, b)
			}
			if ok && s.levels.maxDef > 0 {
				s.def, b, ok = runsIn(s.def.width, b)
			}
			if !ok {
				return false, guard.ErrParquet
			}
			err = s.begin(p, b)
		case *file.DataPageV2:
			b, rep, def := p.Data(), int(p.RepetitionLevelByteLen()), int(p.DefinitionLevelByteLen())
			if rep < 0 || def < 0 || rep > len(b) || def > len(b)-rep {
				return false, guard.ErrParquet
			}
			s.rep = runs{b: b[:rep], width: s.rep.width}
			s.def = runs{b: b[rep : rep+def], width: s.def.width}
			err = s.begin(p, b[rep+def:])
		}
		if err != nil || s.left > 0 {
			return err == nil, err
		}
	}
	return false, s.pages.Err()
}

// runsIn splits b into a length-prefixed RLE section and the rest.
func runsIn(width uint, b []byte) (r runs, rest []byte, ok bool) {
	if len(b) < 4 || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-4) {
		return r, nil, false
	}
	end := 4 + int(binary.LittleEndian.Uint32(b))
	return runs{b: b[4:end], width: width}, b[end:], true
}

// begin begins a page's values.
func (s *textPages) begin(p file.Page, values []byte) error {
	s.left = int(p.NumValues())
	switch parquet.Encoding(p.Encoding()) {
	case parquet.Encodings.Plain:
		s.plain, s.isPlain = values, true
		s.faulty = false
		return nil
	case parquet.Encodings.PlainDict, parquet.Encodings.RLEDict:
		if len(values) == 0 { // all are null
			values = []byte{0}
		}
		if values[0] > 32 || s.names == nil {
			return guard.ErrParquet
		}
		s.codes = runs{b: values[1:], width: uint(values[0])}
		s.isPlain = false
		return nil
	}
	return guard.ErrParquet
}

// readDict reads the dictionary of the chunk.
func (s *textPages) readDict(p *file.DictionaryPage) error {
	if s.names != nil || p.NumValues() < 0 {
		return guard.ErrParquet
	}
	b := p.Data()
	s.dict.Bytes = make([]byte, 0, len(b))
	for i := range uint32(p.NumValues()) {
		text, rest, ok := plainText(b)
		if !ok {
			return guard.ErrParquet
		}
		if why := checkText(text, s.most); why != "" {
			if s.faults == nil {
				s.faults = map[uint32]string{}
			}
			s.faults[i] = why
		}
		s.dict.Append(text)
		b = rest
	}
	s.names = make([]uint32, s.dict.Len())
	return nil
}

// plainText splits b into a length-prefixed text and the rest.
func plainText(b []byte) (text, rest []byte, ok bool) {
	if len(b) < 4 || uint64(binary.LittleEndian.Uint32(b)) > uint64(len(b)-4) {
		return nil, nil, false
	}
	end := 4 + int(binary.LittleEndian.Uint32(b))
	return b[4:end], b[end:], true
}

// load says whether there is another level, and decodes the next ones if need be. Texts of the dictionary are counted here, before
// they are copied.
func (s *textPages) load() (bool, error) {
	if s.at < s.n {
		return true, nil
	}
	if s.left == 0 {
		if ok, err := s.nextPage(); !ok {
			return false, err
		}
	}
	s.at, s.n = 0, min(s.left, readAhead)
	s.left -= s.n
	if s.levels.list && !s.rep.read(s.reps[:s.n]) || s.levels.maxDef > 0 && !s.def.read(s.defs[:s.n]) {
		return false, guard.ErrParquet
	}
	s.val, s.m = 0, s.n
	if s.levels.maxDef > 0 {
		s.m = 0
		for _, def := range s.defs[:s.n] {
			if def >= uint32(s.levels.maxDef) {
				s.m++
			}
		}
	}
	bytes := cellBytes * s.n
	if s.isPlain {
		return true, s.memory.addToBatch(bytes)
	}
	if !s.codes.read(s.vals[:s.m]) {
		return false, errFewValues
	}
	for _, code := range s.vals[:s.m] {
		if int64(code) >= int64(len(s.names)) {
			return false, guard.ErrParquet
		}
		bytes += min(int(s.dict.Off[code+1]-s.dict.Off[code]), s.most)
	}
	return true, s.memory.addToBatch(bytes)
}

// add adds the next value to the column's texts, or says why it does not fit.
func (s *textPages) add(c *Column) (reason string, err error) {
	if s.isPlain {
		text, rest, ok := plainText(s.plain)
		if !ok {
			return "", errFewValues
		}
		s.plain = rest
		reason = checkText(text, s.most)
		if reason == "" {
			c.Texts.Append(text)
		}
		return reason, nil
	}
	code := s.vals[s.val]
	s.val++
	if s.faults != nil && s.faults[code] != "" {
		return s.faults[code], nil
	}
	if s.keepsCodes(c) {
		c.Codes = append(c.Codes, s.name(c, code)-1)
	}
	c.Texts.Append(s.dict.At(int(code)))
	return "", nil
}

// name translates a code of the chunk's dictionary to 1 + its code in the batch's dictionary.
func (s *textPages) name(c *Column, code uint32) uint32 {
	if s.names[code] == 0 {
		c.Dict.Append(s.dict.At(int(code)))
		s.names[code] = uint32(c.Dict.Len())
		s.named = append(s.named, code)
	}
	return s.names[code]
}

// fill implements values.
func (s *textPages) fill(c *Column, row, n int, bad badRows) error {
	if row == 0 { // of another batch
		for _, code := range s.named {
			s.names[code] = 0
		}
		s.named, s.empty = s.named[:0], 0
	}
	for ; n > 0; row, n = row+1, n-1 {
		k := s.quick(c, row, n)
		row, n = row+k, n-k
		if n == 0 {
			break
		}
		ok, err := s.load()
		if err != nil {
			return err
		}
		if !ok {
			return errFewRows
		}
		var why string
		if s.levels.list {
			why, err = s.set(c, row)
		} else {
			why, err = s.text(c, row)
		}
		if err != nil {
			return err
		}
		if why != "" {
			c.null(row)
			bad.note(row, c.Name, why)
		}
	}
	return nil
}

// quick is the fast path for rows whose levels are decoded and whose texts are valid. It returns how many it appended.
func (s *textPages) quick(c *Column, row, n int) int {
	switch {
	case s.isPlain:
		return s.quickPlain(c, row, n)
	case s.faults != nil:
		return 0
	case s.levels.list:
		return s.quickSets(c, row, n)
	}
	n = min(n, s.n-s.at)
	most := uint32(s.levels.maxDef)
	if most == 0 {
		s.copyTexts(c, n)
		c.markAll(row, n)
		s.at += n
		return n
	}
	for from := 0; from < n; {
		defs := s.defs[s.at : s.at+n-from]
		k := 0
		for k < len(defs) && defs[k] == most {
			k++
		}
		s.copyTexts(c, k)
		c.markAll(row+from, k)
		s.at, from = s.at+k, from+k
		if k < len(defs) {
			s.missing(c, row+from)
			s.at, from = s.at+1, from+1
		}
	}
	return n
}

// quickPlain is quick for a page without a dictionary. It stops at a null, and checks the texts together once they are copied.
func (s *textPages) quickPlain(c *Column, row, n int) int {
	if s.levels.list || s.faulty {
		return 0
	}
	n = min(n, s.n-s.at)
	if len(c.Texts.Off) == 0 {
		c.Texts.Off = append(c.Texts.Off, 0)
	}
	bytes, ends := c.Texts.Bytes, c.Texts.Off
	page, maxDef := s.plain, uint32(s.levels.maxDef)
	added := 0
	for ; added < n && (maxDef == 0 || s.defs[s.at+added] == maxDef); added++ {
		text, rest, ok := plainText(page)
		// Texts that are valid one after the other are valid by themselves, if none begins within a character.
		if !ok || len(text) > s.most || len(text) > 0 && !utf8.RuneStart(text[0]) {
			s.faulty = true
			return 0
		}
		bytes = append(bytes, text...)
		ends = append(ends, uint32(len(bytes)))
		page = rest
	}
	if !utf8.Valid(bytes[len(c.Texts.Bytes):]) {
		s.faulty = true
		return 0
	}
	c.Texts.Bytes, c.Texts.Off = bytes, ends
	c.markAll(row, added)
	s.plain = page
	s.at += added
	return added
}

// quickSets is quick for lists. A row whose end is not decoded yet is left out.
func (s *textPages) quickSets(c *Column, row, n int) int {
	for done := range n {
		end := s.at + 1
		for end < s.n && s.reps[end] != 0 {
			end++
		}
		if end >= s.n {
			return done
		}
		values, null := 0, false
		for _, def := range s.defs[s.at:end] {
			if int16(def) >= s.levels.maxDef {
				values++
			}
			null = null || int16(def) < s.levels.repDef-1
		}
		if null || values > schema.MaxSetValues {
			return done
		}
		s.copyTexts(c, values)
		c.mark(row+done, true)
		c.endSet()
		s.at = end
	}
	return n
}

// copyTexts appends the texts of the next n dictionary indices.
func (s *textPages) copyTexts(c *Column, n int) {
	if n == 0 {
		return
	}
	vals := s.vals[s.val : s.val+n]
	s.val += n
	if s.keepsCodes(c) {
		for _, code := range vals {
			name := s.names[code]
			if name == 0 {
				name = s.name(c, code)
			}
			c.Codes = append(c.Codes, name-1)
		}
	}
	c.Texts.AppendSome(&s.dict, vals)
}

// keepsCodes says whether the batch still has a use for codes. A chunk whose texts have been too varied once gets none any more.
func (s *textPages) keepsCodes(c *Column) bool {
	s.isVaried = s.isVaried || c.Dict.Len() > BatchRows/2
	return !s.isVaried && len(c.Codes) == c.Texts.Len()
}

// missing adds a null cell to a column of texts.
func (s *textPages) missing(c *Column, row int) {
	if len(c.Codes) == c.Texts.Len() {
		if s.empty == 0 {
			c.Dict.Append(nil)
			s.empty = uint32(c.Dict.Len())
		}
		c.Codes = append(c.Codes, s.empty-1)
	}
	c.null(row)
}

// text adds the cell of a row that is in no list, or says why it does not fit; it is not added then.
func (s *textPages) text(c *Column, row int) (reason string, err error) {
	s.at++
	if s.levels.maxDef > 0 && s.defs[s.at-1] < uint32(s.levels.maxDef) {
		s.missing(c, row)
		return "", nil
	}
	reason, err = s.add(c)
	if reason == "" && err == nil {
		c.mark(row, true)
	}
	return reason, err
}

// set is text for a list.
func (s *textPages) set(c *Column, row int) (reason string, err error) {
	had, count, null := uint32(c.Texts.Len()), 0, false
	for first := true; ; first = false {
		if s.at == s.n {
			ok, err := s.load()
			if err != nil {
				return "", err
			}
			if !ok {
				break
			}
		}
		if !first && s.reps[s.at] == 0 {
			break
		}
		def := int16(s.defs[s.at])
		s.at++
		null = null || def < s.levels.repDef-1
		if def < s.levels.maxDef {
			continue // an empty list, a null list or a null element
		}
		count++
		why, err := s.add(c)
		if err != nil {
			return "", err
		}
		if count > schema.MaxSetValues {
			why = manyValues
		}
		if reason == "" {
			reason = why
		}
	}
	switch {
	case reason != "" || null:
		c.cutTexts(had)
		c.Codes = c.Codes[:0]
		if reason == "" {
			c.null(row)
		}
	default:
		c.mark(row, true)
		c.endSet()
	}
	return reason, nil
}

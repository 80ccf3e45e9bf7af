package incremental

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// textTest is a term that tests whether a TEXT or SET attribute has any, or all, of some constant texts. The network gives
// each such constant an id, and a batch finds the contacts for all ids in one pass over the attribute.
type textTest struct {
	from, to int32 // its range of text ids in vocabulary.listed
	all      bool
	found    scalar.Tri // the result for a contact that has them
}

const (
	// otherTextID is the id of all texts that no text test mentions.
	otherTextID = 1
	firstTextID = 2
	// maxListed bounds the texts of a text test with IN. A longer list is quicker to test once for each code.
	maxListed = 64
)

// textTest converts a term to a text test, and returns its attribute's index. That is noAttr if the term has another form.
func (l *linker) textTest(x plan.Expr) (textTest, int32) {
	switch x := x.(type) {
	case *plan.SetHas:
		return l.newTextTest(x.X, x.Values, x.Mode == plan.SetAll, scalar.Truth(x.Mode != plan.SetNone))
	case *plan.Cmp:
		if c, ok := x.Y.(*plan.Const); ok && !x.Version && (x.Op == plan.Eq || x.Op == plan.Ne) {
			return l.textTestAmong(x.X, []schema.Value{c.Value}, scalar.Truth(x.Op == plan.Eq))
		}
	case *plan.In:
		if !x.HasNull && len(x.Values) > 0 && len(x.Values) <= maxListed {
			return l.textTestAmong(x.X, x.Values, scalar.True)
		}
	}
	return textTest{}, noAttr
}

func (l *linker) textTestAmong(x plan.Expr, values []schema.Value, found scalar.Tri) (textTest, int32) {
	var texts []string
	for _, v := range values {
		texts = append(texts, v.S)
		if v.Kind != schema.KindText || x.Type().Kind != schema.KindText {
			return textTest{}, noAttr
		}
	}
	return l.newTextTest(x, texts, false, found)
}

func (l *linker) newTextTest(x plan.Expr, texts []string, all bool, found scalar.Tri) (textTest, int32) {
	a, ok := x.(*plan.Attr)
	if !ok || a.ID == schema.AttrIDOf {
		return textTest{}, noAttr
	}
	from := int32(len(l.listed))
	attr := l.attr(a.ID)
	for _, text := range texts {
		key := namedText{attr, text}
		if l.textIDByText[key] == 0 {
			l.textIDByText[key] = int32(firstTextID + len(l.textIDByText))
		}
		l.listed = append(l.listed, l.textIDByText[key])
	}
	return textTest{from, int32(len(l.listed)), all, found}, int32(attr)
}

// namedText is a constant text for the attribute with index attr.
type namedText struct {
	attr int
	text string
}

// readTexts records the contacts for which a batch has read an attribute's texts.
type readTexts struct {
	epoch       uint64
	known, null mask
}

func (b *batch) testTexts(t *term, wanted mask, v *verdict) {
	read := &b.texts[t.attr]
	if read.epoch != b.epoch {
		*read = readTexts{epoch: b.epoch}
	}
	if missing := wanted &^ read.known; missing != 0 {
		read.known = read.known | missing
		read.null = read.null | b.findHolders(int(t.attr), missing)
	}
	ofAny := mask(0)
	ofAll := ^mask(0)
	for _, number := range b.net.listed[t.from:t.to] {
		ofAny = ofAny | b.holders[number]
		ofAll = ofAll & b.holders[number]
	}
	if t.all {
		ofAny = ofAll
	}
	v.set(t.found, wanted&^read.null&ofAny)
	v.set(t.found^1, wanted&^read.null&^ofAny)
}

// findHolders adds contacts to the holders of their texts of an attribute, and returns those whose value is null.
func (b *batch) findHolders(attr int, contacts mask) (null mask) {
	chunks := b.view.AttrChunks(b.net.attrs[attr])
	null, entries := column.GatherInts(chunks, b.rows, contacts, &b.gathered)
	for i := range scan.BitsOf(contacts &^ (null | entries)) {
		b.hold(b.textID(attr, uint32(b.gathered[i&63])), i)
	}
	for i := range scan.BitsOf(entries) {
		chunk, pos := column.CellAt(chunks, b.rows[i])
		if chunk.Enc() == column.Plain {
			var buf column.TextBuffer
			b.hold(max(otherTextID, b.net.textIDByText[namedText{attr, string(chunk.TextIn(&buf, pos))}]), i)
			continue
		}
		b.codes = chunk.AppendSet(b.codes[:0], pos)
		for _, code := range b.codes {
			b.hold(b.textID(attr, code), i)
		}
	}
	return null
}

func (b *batch) hold(number int32, i int) {
	b.holders[number] |= 1 << i
	b.usedHolders = append(b.usedHolders, number)
}

// textID returns the text id for a dictionary code of an attribute.
func (s *shardContext) textID(attr int, code uint32) int32 {
	if known := s.textIDs[attr]; int(code) < len(known) && known[code] != 0 {
		return known[code]
	}
	return s.findTextID(attr, code)
}

func (s *shardContext) findTextID(attr int, code uint32) int32 {
	number := max(otherTextID, s.net.textIDByText[namedText{attr, s.view.Dict(s.net.attrs[attr]).Text(code)}])
	if known := &s.textIDs[attr]; code < maxCodes {
		*known = append(*known, make([]int32, max(0, int(code)+1-len(*known)))...)
		(*known)[code] = number
	}
	return number
}

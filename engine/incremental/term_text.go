package incremental

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// textTest is a term that asks whether a TEXT or SET attribute has one of some texts, or all of them. The network numbers the texts
// that such terms name, and a batch finds the holders of each number in one pass over the attribute.
type textTest struct {
	from, to int32 // its texts among those that the network has listed
	all      bool
	found    scalar.Tri // its value for who has them
}

const (
	// unnamed is the number of all texts that no text test names.
	unnamed     = 1
	firstNumber = 2
	// maxListed bounds the texts of a text test with IN. A longer list is quicker to test once for each code.
	maxListed = 64
)

// textTest returns the text test that a term is and the place of its attribute, or noAttr.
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
		if texts = append(texts, v.S); v.Kind != schema.KindText || x.Type().Kind != schema.KindText {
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
	from, attr := int32(len(l.listed)), l.attr(a.ID)
	for _, text := range texts {
		key := namedText{attr, text}
		if l.numberByText[key] == 0 {
			l.numberByText[key] = int32(firstNumber + len(l.numberByText))
		}
		l.listed = append(l.listed, l.numberByText[key])
	}
	return textTest{from, int32(len(l.listed)), all, found}, int32(attr)
}

// namedText is a text of the attribute at a place.
type namedText struct {
	attr int
	text string
}

// readTexts says for whom a batch has found the texts of an attribute.
type readTexts struct {
	round       uint64
	known, null mask
}

func (b *batch) testTexts(t *term, wanted mask, v *verdict) {
	read := &b.texts[t.attr]
	if read.round != b.round {
		*read = readTexts{round: b.round}
	}
	if missing := wanted &^ read.known; missing != 0 {
		read.known, read.null = read.known|missing, read.null|b.findHolders(int(t.attr), missing)
	}
	ofAny, ofAll := mask(0), ^mask(0)
	for _, number := range b.net.listed[t.from:t.to] {
		ofAny, ofAll = ofAny|b.holders[number], ofAll&b.holders[number]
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
		b.hold(b.numberOf(attr, uint32(b.gathered[i&63])), i)
	}
	for i := range scan.BitsOf(entries) {
		chunk, place := column.CellAt(chunks, b.rows[i])
		if chunk.Enc() == column.Plain {
			var buf column.TextBuffer
			b.hold(max(unnamed, b.net.numberByText[namedText{attr, string(chunk.TextIn(&buf, place))}]), i)
			continue
		}
		b.codes = chunk.AppendSet(b.codes[:0], place)
		for _, code := range b.codes {
			b.hold(b.numberOf(attr, code), i)
		}
	}
	return null
}

func (b *batch) hold(number int32, i int) {
	b.holders[number] |= 1 << i
	b.held = append(b.held, number)
}

// numberOf returns the number of a code of an attribute.
func (s *site) numberOf(attr int, code uint32) int32 {
	if known := s.numbers[attr]; int(code) < len(known) && known[code] != 0 {
		return known[code]
	}
	return s.findNumber(attr, code)
}

func (s *site) findNumber(attr int, code uint32) int32 {
	number := max(unnamed, s.net.numberByText[namedText{attr, s.view.Dict(s.net.attrs[attr]).Text(code)}])
	if known := &s.numbers[attr]; code < maxCodes {
		*known = append(*known, make([]int32, max(0, int(code)+1-len(*known)))...)
		(*known)[code] = number
	}
	return number
}

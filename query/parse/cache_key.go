package parse

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The shape of a text is its tokens without the values of its slots. A slot is a constant that is an operand: the 5 of a > 5, but not
// the 'g' of regexp_replace(a, 'b', 'c', 'g').
//
// The cache relies on one invariant: where the parser puts a slot into the tree as a plain literal, it would do so with any other value
// of that kind. Code that treats some values of an operand specially must take its operator out of takesOperand.

// scannedText is a text with its tokens, the last of which is EOF, or with those of one term and what ends it.
type scannedText struct {
	text    string
	tokens  []lex.Token
	terms   *shapeCache       // for the terms of its conditions, or nil
	trees   map[string]string // see WithTrees
	asked   ast.Dialect       // by the caller, whichever the statement has
	isOlder bool              // see OlderStatement
}

func (s scannedText) spelling(token int) string {
	return s.text[s.tokens[token].Start:s.tokens[token].End]
}

// length returns the bytes from the first token to the last. Those of a term are only a part of the text.
func (s scannedText) length() int { return s.tokens[len(s.tokens)-1].End - s.tokens[0].Start }

// startRule is what a text is parsed as.
type startRule struct {
	statement bool // or else a condition
	dialect   ast.Dialect

	// The state of the parser at the start of a term.
	depth              int
	inItem, inArgument bool
}

// shape returns the key of the text's shape, and the indexes of the tokens that are slots.
func (s scannedText) shape(start startRule) (key []byte, slots []int) {
	key = make([]byte, 0, s.length()+2*len(s.tokens)+8)
	// Offset 0 also means "no position", so a text that begins there shares no tree with one that does not.
	key = append(key, bit(start.statement), byte(start.dialect), bit(s.tokens[0].Start == 0))
	key = append(binary.AppendUvarint(key, uint64(start.depth)), bit(start.inItem), bit(start.inArgument))
	nextInList := -1 // the token that would continue a list of slots
	for i, t := range s.tokens {
		spelling := s.spelling(i)
		if i > 0 && isPlainConstant(t.Kind, spelling) {
			inList := s.opensList(i-1) || i == nextInList && s.spelling(i-1) == ","
			if inList {
				nextInList = i + 2
			}
			if inList || takesOperand(s.spelling(i-1)) {
				slots = append(slots, i)
				spelling = slotSpelling(t.Kind, spelling)
			}
		}
		key = appendSpelling(append(key, byte(t.Kind)), spelling)
	}
	return key, slots
}

// appendPinned appends the values of some slots to the key of a shape.
func (s scannedText) appendPinned(key []byte, pinned []int) []byte {
	for _, slot := range pinned {
		key = binary.AppendUvarint(key, uint64(slot))
		key = appendSpelling(key, s.spelling(slot))
	}
	return key
}

func appendSpelling(key []byte, spelling string) []byte {
	return append(binary.AppendUvarint(key, uint64(len(spelling))), spelling...)
}

func bit(set bool) byte {
	if set {
		return 1
	}
	return 0
}

// slotSpelling returns the part of a slot that belongs to the shape: the unit of a duration, since months are no fixed length.
func slotSpelling(kind lex.Kind, spelling string) string {
	if kind != lex.Measure {
		return ""
	}
	_, unit := splitMeasure(spelling)
	return unit
}

func isPlainConstant(kind lex.Kind, spelling string) bool {
	const digitsThatFit = 19 // into 64 bits; LIMIT refuses what does not
	switch kind {
	case lex.Text:
		return true
	case lex.Int:
		return len(spelling) <= digitsThatFit
	case lex.Decimal, lex.Float, lex.Measure:
		return spelling[0] != '.' // the tree has a zero before it
	}
	return false
}

// takesOperand tells whether a constant after this token is a slot.
func takesOperand(spelling string) bool {
	switch strings.ToUpper(spelling) {
	case "=", "<>", "!=", "<", "<=", ">", ">=", "+", "-", "*", "/", "%", "||",
		"BETWEEN", "AND", "LIKE", "ILIKE", "MATCHES", "CONTAINS", "WITH", "HAS", "THEN", "ELSE",
		"WITHIN", "NEXT", "SINCE", "BEFORE", "AFTER", "DURING", "TO", "SPANNING", "FOR", "OF", "DATE", "TIMESTAMP", "TIMESTAMPTZ",
		"TOP", "BOTTOM", "LIMIT", "OFFSET":
		return true
	}
	return false
}

// opensList tells whether a token is the parenthesis after IN, ANY, ALL or NONE.
func (s scannedText) opensList(token int) bool {
	return token > 0 && s.spelling(token) == "(" &&
		slices.Contains([]lex.Word{lex.In, lex.Any, lex.All_, lex.NoneOf}, lex.Lookup(s.spelling(token-1)))
}

// literal returns a slot as a plain literal. ok is false if it is no valid duration.
func (s scannedText) literal(slot int) (_ ast.Literal, ok bool) {
	t := s.tokens[slot]
	spelling := s.spelling(slot)
	switch t.Kind {
	case lex.Text:
		return ast.Literal{Kind: ast.LitText, Text: lex.Unquote(spelling), At: t.Span()}, true
	case lex.Measure:
		value, unit := splitMeasure(spelling)
		canonical, err := canonicalDuration(value, unit, spelling, t.Span())
		return ast.Literal{Kind: ast.LitDuration, Text: canonical, At: t.Span()}, err == nil
	}
	return ast.Literal{Kind: numberKinds[typeOf(t.Kind)], Text: spelling, At: t.Span()}, true
}

package tabular

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
)

// spelling is a set of ways in which the text of a number may say more than its value.
type spelling uint8

const (
	leadingZeros spelling = 1 << iota
	likePhone
	longID
	percentSign
	likeCode
	exponentLetter
	plusSign
)

const mayBeCode = "may be a code and not a price"

// numberLoss is something that the cells of a column would lose as numbers.
type numberLoss struct {
	spelling spelling
	at       exampleCell // the first cell that shows it
	says     string      // of that cell
	kind     string      // of the column as a whole; empty if only the cell can tell it
}

func (l numberLoss) String() string { return cmp.Or(l.kind, l.at.cited(l.says)) }

// spellings returns those that the cells have, the most telling first.
func (n *numberEvidence) spellings() (found []numberLoss) {
	for _, s := range [...]numberLoss{
		{leadingZeros, n.zeros, "would lose its leading zeros", "leading zeros"},
		{likePhone, n.phone, "is written like a telephone number", "telephone numbers"},
		{longID, n.long, "is as long as an id", "long ids"},
		{percentSign, n.percent, "is a percentage, and other numbers are not", "some numbers are percentages and some are not"},
		{likeCode, n.code, mayBeCode, ""},
		{exponentLetter, n.exponent, "may be a code, or a number that a spreadsheet has rounded", ""},
		{plusSign, n.plus, "would lose its plus", ""},
	} {
		if s.at.text != "" {
			found = append(found, s)
		}
	}
	return found
}

// losses returns the spellings that the other cells do not show to be harmless. Whole says that no number with decimals is among the
// cells, nor stored beside them.
func (n *numberEvidence) losses(whole bool) []numberLoss {
	return slices.DeleteFunc(n.spellings(), func(s numberLoss) bool {
		switch s.spelling {
		case likePhone:
			return n.short && n.phone.text[0] != '+'
		case longID:
			return n.inexact
		case percentSign:
			return !n.bare && len(n.currencies) == 0
		case likeCode, exponentLetter:
			return !whole
		case plusSign:
			return !whole || n.negative
		}
		return false
	})
}

// numberGuard refuses the cells of a column that are numbers, but would lose something or depend on an open question. The zero
// numberGuard refuses nothing.
type numberGuard struct {
	refused                           spelling
	lists, zeros, percent, currencies *Doubt
	currency                          string // the one that the doubt about currencies does not concern
}

// ofExpression returns what still holds where an expression converts the cell, which asks for its value and not for its spelling.
func (g numberGuard) ofExpression() numberGuard {
	return numberGuard{percent: g.percent, currencies: g.currencies, currency: g.currency}
}

func (g *numberGuard) isSet() bool {
	return g.refused != 0 || g.lists != nil || g.zeros != nil || g.percent != nil || g.currencies != nil
}

// check returns the error of a text that is refused.
func (g *numberGuard) check(text string) error {
	var n numberEvidence
	switch isNumber := n.cell(text, false, 0); {
	case !isNumber:
		return nil
	case g.lists != nil && n.list.text != "":
		return g.lists.of(text)
	case g.zeros != nil && n.padded.text != "":
		return g.zeros.of(text)
	case g.percent != nil && n.percent.text != "":
		return g.percent.of(text)
	case g.currencies != nil && len(n.currencies) > 0 && !n.currencies.has(g.currency):
		return g.currencies.of(text)
	}
	for _, s := range n.spellings() {
		if g.refused&s.spelling != 0 {
			return fmt.Errorf("%s is no plain number (%s)", scalar.Quote(text), cmp.Or(s.kind, "it "+s.says))
		}
	}
	return nil
}

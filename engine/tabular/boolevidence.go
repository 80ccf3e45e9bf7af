package tabular

import (
	"slices"
	"strings"
)

// boolEvidence tells by which words a column says true and false.
type boolEvidence struct {
	seen uint32 // a bit for each word of boolWords
}

// boolWords are pairs for true and false. Digits are read as such, but make no BOOL.
var boolWords = [...]string{
	"true", "false", "yes", "no", "y", "n", "on", "off", "t", "f",
	// Spreadsheets write them in their user's language.
	"wahr", "falsch", "vrai", "faux", "waar", "onwaar", "vero", "falso", "verdadero", "falso", "verdadeiro", "falso",
	"prawda", "fałsz", "sant", "falskt", "истина", "ложь",
	"1", "0",
}

// boolWordOf returns the first index of a text in boolWords, which is even for true, or -1.
func boolWordOf(text string) int {
	return slices.IndexFunc(boolWords[:], func(word string) bool { return len(word) == len(text) && strings.EqualFold(word, text) })
}

func (t *boolEvidence) cell(text string) bool {
	i := boolWordOf(text)
	if i < 0 {
		return false
	}
	t.seen |= 1 << i
	return true
}

// plain says whether the cells are true and false themselves.
func (t *boolEvidence) plain() bool { return t.seen&^3 == 0 }

// paired says whether the cells are both words of one other pair: a column of "yes" alone may get a third answer tomorrow.
func (t *boolEvidence) paired() bool {
	for pair := 2; boolWords[pair] != "1"; pair += 2 {
		if t.seen == 1<<pair|1<<boolWordOf(boolWords[pair+1]) {
			return true
		}
	}
	return false
}

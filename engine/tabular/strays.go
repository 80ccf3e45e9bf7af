package tabular

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// One word makes a TEXT of a new column of numbers or dates, which then compares and sorts by its spelling. That is right for XL among
// sizes. But if all such stray cells are words that people write for a missing value, a load that can be answered asks.

// missingWords are such words, in small letters. Those that programs write are null without a question; see typing.MeansNoValue.
var missingWords = []string{
	"tbd", "tba", "tbc", "t.b.d.", "to be determined", "to be confirmed", "todo", "pending", "missing", "empty", "blank", "no data", "n/k", "n.k.", "n/d", "n.d.",
	"not available", "not applicable", "not known", "not set", "not specified", "not provided", "unspecified", "??", "???", "error", "#error!", "#null!",
	"k.a.", "k. a.", "keine angabe", "unbekannt", "offen", "folgt", "#wert!", "#nv", "inconnu", "desconocido", "sconosciuto", "onbekend", "brak",
}

// maxStrayWords bounds the different spellings that one answer declares.
const maxStrayWords = 8

// strayEvidence has the cells of a new column that are not of one family.
type strayEvidence struct {
	among   family // 0 once a cell has shown the column to be of another kind
	fitting int64  // cells that are of it
	first   exampleCell
	words   []string // the different strays
}

// watchStrays begins to look for strays, unless the column's cells are known to be texts.
func (e *Evidence) watchStrays() {
	if e.use.GivesType && !e.inPath && e.typed.Kind == schema.KindNull {
		e.mixes[0].among, e.mixes[1].among = asNumber, asDate
	}
}

// cell observes a cell that is of some families.
func (s *strayEvidence) cell(text string, is family, line int64) {
	switch {
	case s.among == 0:
	case is&s.among != 0:
		s.fitting++
	case slices.Contains(s.words, text):
	case len(s.words) < maxStrayWords && slices.ContainsFunc(missingWords, func(word string) bool { return strings.EqualFold(word, text) }):
		s.first.keep(text, line)
		s.words = append(s.words, strings.Clone(text))
	default:
		s.among = 0
	}
}

// findingWithoutStrays returns what the column would show without its strays, if it has any and the others have a type.
func (e *Evidence) findingWithoutStrays(delimiter byte) (Finding, bool) {
	for i := range e.mixes {
		s := &e.mixes[i]
		if s.among == 0 || s.fitting == 0 || len(s.words) == 0 || !e.use.GivesType || e.arrays || e.objects {
			continue
		}
		others := *e
		others.mixes = [len(e.mixes)]strayEvidence{}
		others.all, others.seen, others.quoted = s.among, s.fitting, false
		if f := others.findingIn(delimiter); familyOf(f.Type) == s.among {
			f.ask(s.doubt(e, f.Type))
			return f, true
		}
	}
	return Finding{}, false
}

func (s *strayEvidence) doubt(e *Evidence, t schema.Type) *Doubt {
	noun := "number"
	if s.among == asDate {
		noun = "date"
	}
	meaning := fmt.Sprintf("the cells are %ss, and %q stands for no value", noun, s.words[0])
	if len(s.words) > 1 {
		meaning = fmt.Sprintf("the cells are %ss, and the words %q stand for no value", noun, s.words)
	}
	return e.doubt(QuestionStrayCells, s.among, s.first, fmt.Sprintf("may stand for no value among %ss", noun),
		Answer{Name: optionNull, Meaning: meaning, Option: optionNull, Value: s.words[0], further: strings.Join(s.words[1:], "\n")},
		Answer{Name: noun, Meaning: fmt.Sprintf("the cells are %ss, and a row with anything else is to be fixed, or skipped by ON ERROR SKIP", noun), Type: t},
		textAnswer)
}

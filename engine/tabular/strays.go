package tabular

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/musterdb/muster/storage/schema"
)

// One word would make a TEXT of a new column of numbers or dates, which then compares and sorts by its spelling. So a column in which
// such stray cells are the minority gets the type of the others, and raises a question. A column of codes is a TEXT without one.

const (
	maxStrayWords = 8 // different ones that are remembered
	// A column is given up as plain text once its strays lead by so many cells. A few repeated words may fill the top of a sorted file.
	leadOfTexts, leadOfFewWords = 16, 1024
)

// strayEvidence counts the cells of a new column that are of one family, and those that are not.
type strayEvidence struct {
	among           family // 0 once the column is plainly of another kind
	fitting, strays int64
	first           exampleCell
	words           []string // the different strays, while each could be declared to stand for no value
	hasOthers       bool     // some stray is not among words
}

// watchStrays begins the count, unless the column's cells are known to be texts.
func (e *Evidence) watchStrays() {
	if !e.use.GivesType || e.inPath || e.typed.Kind != schema.KindNull {
		return
	}
	e.mixes[1].among = asDate
	if !namesCodes(e.name) {
		e.mixes[0].among = asNumber
	}
}

// cell observes a cell that is of some families.
func (s *strayEvidence) cell(text string, is family, line int64) {
	switch {
	case s.among == 0:
		return
	case is&s.among != 0:
		s.fitting++
		return
	case s.among == asNumber && looksLikeCode(text):
		s.among = 0
		return
	}
	s.strays++
	s.first.keep(text, line)
	if !slices.Contains(s.words, text) {
		if len(s.words) < maxStrayWords && len(text) <= schema.MaxWordBytes && !hasDigit(text) && !strings.ContainsAny(text, "=\n") {
			s.words = append(s.words, strings.Clone(text))
		} else {
			s.hasOthers = true
		}
	}
	if lead := s.strays - s.fitting; lead > leadOfFewWords || lead > leadOfTexts && s.hasOthers {
		s.among = 0
	}
}

// areMinority says whether the column has strays, and is not mostly made of them.
func (s *strayEvidence) areMinority() bool {
	isOneWord := len(s.words) == 1 && !s.hasOthers
	return s.among != 0 && s.strays > 0 && (s.strays < s.fitting || s.strays == s.fitting && isOneWord)
}

func hasDigit(text string) bool { return strings.ContainsFunc(text, unicode.IsDigit) }

// looksLikeCode says whether a text that is no number has digits as a code has them: SW1A 1AA, A-1003, 12a or 1234 AB. The remarks
// "12 pts", "ca. 100" and "<5" do not.
func looksLikeCode(text string) bool {
	if !hasDigit(text) {
		return false
	}
	numbers := 0
	for word := range strings.FieldsSeq(text) {
		switch bare := strings.TrimRight(strings.TrimLeft(word, "<>=~≈≤≥"), "+?*"); {
		case !hasDigit(word) && len(word) > 1 && word != strings.ToUpper(word), bare == "":
		case hasDigit(bare) && strings.Trim(bare, "0123456789.,") == "":
			numbers++
		default:
			return true
		}
	}
	return numbers > 1
}

// findingWithoutStrays returns what the column would show without its strays, if those are few and the others have a type.
func (e *Evidence) findingWithoutStrays(delimiter byte) (Finding, bool) {
	for i := range e.mixes {
		s := &e.mixes[i]
		if !s.areMinority() || !e.use.GivesType || e.arrays || e.objects {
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
	var answers []Answer
	if !s.hasOthers {
		meaning := fmt.Sprintf("the cells are %ss, and %q stands for no value", noun, s.words[0])
		if len(s.words) > 1 {
			meaning = fmt.Sprintf("the cells are %ss, and the words %q stand for no value", noun, s.words)
		}
		answers = append(answers, Answer{Name: optionNull, Meaning: meaning, Option: optionNull, Value: s.words[0], further: strings.Join(s.words[1:], "\n")})
	}
	answers = append(answers,
		Answer{Name: noun, Meaning: fmt.Sprintf("the cells are %ss, and a row with anything else is to be fixed, or skipped by ON ERROR SKIP", noun), Type: t},
		textAnswer)
	return e.doubt(QuestionStrayCells, s.among, s.first, fmt.Sprintf("is no %s, unlike most cells of its column", noun), answers...)
}

package tabular

import (
	"fmt"
	"strings"

	"github.com/zeebo/xxh3"
)

// setEvidence tells what separates the values of a SET in the cells of a column. Arrays separate theirs themselves. A
// semicolon, a bar or a line break separates if the column has no other of these and no comma. A comma may belong to a
// value (Berlin, Germany): it separates if some value also stands alone in a cell, or at the beginning of one and after a
// comma in another.
type setEvidence struct {
	json    bool // some cell is an array as JSON and Python write them
	several bool // some array of another kind has more than one value

	holds  [len(separators)]exampleCell // the first cell with each separator
	places map[uint64]place             // of the values, by hash
	proven bool                         // commas separate
}

// separators are the characters that may stand between the values of a set.
const separators = ",;|\n"

// maxPlaces bounds the different values that are kept to prove a comma. Where they do not, the statement asks.
const maxPlaces = 1 << 18

// cell observes a cell and says whether it is an array. Separators are looked for if the column is read as a SET.
func (s *setEvidence) cell(text string, read, declared bool, line int64) bool {
	if declared && strings.HasPrefix(text, `["`) && strings.HasSuffix(text, `"]`) {
		return true // nothing hangs on whether it is well formed, which is found when it is read
	}
	values := 0
	switch arrayOf(text, func(string) { values++ }) {
	case jsonStyle:
		s.json = true
		return true
	case bareStyle, quotedStyle:
		s.several = s.several || values > 1
		return true
	}
	if !read {
		return false
	}
	if strings.ContainsAny(text, separators) {
		for i := range s.holds {
			if indexSeparator(text, separators[i]) >= 0 {
				s.holds[i].keep(text, line)
			}
		}
	}
	if !s.proven {
		s.prove(text)
	}
	return false
}

// place is a set of places at which a value stands in its cell.
type place uint8

const (
	alone place = 1 << iota
	leading
	behind
)

func (s *setEvidence) prove(text string) {
	first, rest, more := strings.Cut(text, ",")
	if !more {
		s.note(first, alone)
		return
	}
	s.note(first, leading)
	for value := range strings.SplitSeq(rest, ",") {
		s.note(value, behind)
	}
}

// note adds a value; one that stands in two places proves that commas separate.
func (s *setEvidence) note(value string, at place) {
	value = strings.TrimSpace(value)
	if value == "" {
		return
	}
	if s.places == nil {
		s.places = map[uint64]place{}
	}
	h := xxh3.HashString(value)
	was := s.places[h]
	s.proven = s.proven || was&^at != 0
	if was&at == 0 && len(s.places) < maxPlaces {
		s.places[h] = was | at
	}
}

// held returns the separators that the cells hold.
func (s *setEvidence) held() (out string) {
	for i := range s.holds {
		if s.holds[i].text != "" {
			out += separators[i : i+1]
		}
	}
	return out
}

// separator returns what separates the values: what the cells show, else the known one if it leaves no doubt. It is 0 if
// nothing does, or if that cannot be told.
func (s *setEvidence) separator(known byte) byte {
	held := s.held()
	switch {
	case len(held) == 1 && (held != "," || s.proven):
		return held[0]
	case s.proven && known != ',':
		return 0
	case known == wholeCell && held == ",", strings.IndexByte(held, known) >= 0:
		return known
	}
	return 0
}

// doubt asks what separates the values, if a cell holds a separator.
func (s *setEvidence) doubt(e *Evidence) *Doubt {
	held := s.held()
	if held == "" {
		return nil
	}
	last := s.holds[strings.IndexByte(separators, held[len(held)-1])]
	says := "may be one value of a set or several"
	if len(held) > 1 {
		says += fmt.Sprintf(", for the column has both %q and %q", held[0], held[len(held)-1])
	}
	return e.doubt(QuestionSetSeparator, asSet, last, says, setAnswers(held)...)
}

// setAnswers lists the answers that say which of some separators counts.
func setAnswers(held string) (answers []Answer) {
	names := map[byte]string{',': "comma", ';': "semicolon", '|': "bar", '\n': "line_break"}
	for _, c := range []byte(held) {
		meaning := "a " + strings.ReplaceAll(names[c], "_", " ") + " separates the values"
		answers = append(answers, Answer{Name: names[c], Meaning: meaning, Option: optionSets, Value: setsValue(c)})
	}
	return append(answers, Answer{Name: "whole", Meaning: "each cell is one value", Option: optionSets, Value: setsValue(wholeCell)})
}

// setsValue writes a separator as the option sets has it.
func setsValue(separator byte) string {
	switch separator {
	case wholeCell:
		return "whole"
	case '\n':
		return `\n`
	}
	return string(separator)
}

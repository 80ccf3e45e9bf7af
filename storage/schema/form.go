package schema

import (
	"cmp"
	"slices"
	"strings"
)

// Form is how the files and requests that filled an attribute or a property have written its values. It decides for a
// later file that does not show its own form. The catalog keeps it, and shards are not told.
type Form struct {
	// Marks, Orders and Separators have a character for each form that was seen. One that has several decides nothing.
	Marks      string `json:",omitempty"` // before decimals: . and ,
	Orders     string `json:",omitempty"` // of dates: d for the day first, m for the month first, y for a year of two digits first
	Separators string `json:",omitempty"` // between the values of a SET; w for cells that hold one value each. Beside Orders: between the numbers of those dates

	Nulls      string `json:",omitempty"` // the texts that stand for no value, one a line
	Currencies string `json:",omitempty"` // the signs and codes that prices had, one a line; since version 5 of the cluster
	Words      Words  `json:",omitzero"`  // for the values of a BOOL

	// Answers has what loads have declared that no cell can show, as sorted lines of name=value; since version 15 of the cluster.
	Answers string `json:",omitempty"`

	// Was is the type that a TEXT had before it widened by itself. Its words for no value are still null.
	Was Type `json:",omitzero"`

	// BatchLabel says that a COPY has found the property to label its batches; since version 12 of the cluster.
	BatchLabel bool `json:",omitempty"`

	// FromFolder says that a COPY has filled it from folders called name=value; since version 13 of the cluster.
	FromFolder bool `json:",omitempty"`
}

// Words are how TRUE and FALSE are spelt, such as yes and no. The zero Words are true and false.
type Words struct{ True, False string }

// Of returns the word for a value.
func (w Words) Of(value bool) string {
	if value {
		return cmp.Or(w.True, "true")
	}
	return cmp.Or(w.False, "false")
}

// Limits of a Form.
const (
	MaxNullWords   = 16
	MaxCurrencies  = 16
	MaxWordBytes   = 32
	maxAnswers     = 32
	maxAnswerBytes = 64
)

// OrdersOf returns the orders that are known of dates with a separator. Those that were remembered without one hold for all.
func (f Form) OrdersOf(separator byte) string {
	if f.Separators != "" && strings.IndexByte(f.Separators, separator) < 0 {
		return ""
	}
	return f.Orders
}

// NullWords returns the texts that stand for no value.
func (f Form) NullWords() []string { return wordsOf(f.Nulls) }

// CurrencyNames returns the signs and codes that prices had.
func (f Form) CurrencyNames() []string { return wordsOf(f.Currencies) }

func wordsOf(lines string) []string {
	return strings.FieldsFunc(lines, func(r rune) bool { return r == '\n' })
}

// withWords returns a list of words, one a line, with those of another, sorted. Words beyond the limit are left out.
func withWords(lines, more string, limit int) string {
	words := wordsOf(lines)
	for _, word := range wordsOf(more) {
		if len(words) < limit && len(word) <= MaxWordBytes && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return strings.Join(words, "\n")
}

// Answer returns the value that was last declared under a name, or "".
func (f Form) Answer(name string) string {
	for line := range strings.SplitSeq(f.Answers, "\n") {
		if key, value, _ := strings.Cut(line, "="); key == name {
			return value
		}
	}
	return ""
}

// withAnswers returns some answers after later ones have replaced those of their names. Answers beyond the limits are left out.
func withAnswers(lines, later string) string {
	if later == "" {
		return lines
	}
	answers := wordsOf(lines)
	for _, answer := range wordsOf(later) {
		name, _, _ := strings.Cut(answer, "=")
		answers = slices.DeleteFunc(answers, func(old string) bool { return strings.HasPrefix(old, name+"=") })
		if len(answers) < maxAnswers && len(answer) <= maxAnswerBytes {
			answers = append(answers, answer)
		}
	}
	slices.Sort(answers)
	return strings.Join(answers, "\n")
}

// WithoutAnswers returns the form without what programs before version 15 of the cluster do not know.
func (f Form) WithoutAnswers() Form {
	f.Answers = ""
	if strings.Contains(f.Orders, "y") {
		f.Orders, f.Separators = "", ""
	}
	return f
}

// With returns the form after values that were written in another have joined. Was stays, and so do the first Words.
// What is no part of a form is left out, for the other form may come from a client.
func (f Form) With(other Form) Form {
	f.Marks = union(f.Marks, other.Marks, ",.")
	f.Orders = union(f.Orders, other.Orders, "dmy")
	f.Separators = union(f.Separators, other.Separators, "\t\n !#$%&'*+,-./:;=?@\\^_|~w")
	f.Nulls = withWords(f.Nulls, other.Nulls, MaxNullWords)
	f.Currencies = withWords(f.Currencies, other.Currencies, MaxCurrencies)
	f.Answers = withAnswers(f.Answers, other.Answers)
	f.BatchLabel = f.BatchLabel || other.BatchLabel
	f.FromFolder = f.FromFolder || other.FromFolder
	if f.Words == (Words{}) && other.Words.valid() {
		f.Words = other.Words
	}
	return f
}

// valid says whether the words tell the two values apart.
func (w Words) valid() bool {
	return w.True != "" && w.False != "" && w.True != w.False && len(w.True) <= MaxWordBytes && len(w.False) <= MaxWordBytes
}

// union returns those of the allowed characters that one of two texts has.
func union(a, b, allowed string) string {
	if a == "" && b == "" {
		return ""
	}
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(a, r) || strings.ContainsRune(b, r) {
			return r
		}
		return -1
	}, allowed)
}

// after returns the form of an attribute or property whose type has changed.
func (f Form) after(c *Conversion, was Type) Form {
	switch {
	case c.Type.Kind != KindText && c.Type.Kind != KindSet:
		f.Was = Type{}
	case c.Declares:
		return Form{FromFolder: f.FromFolder}
	case c.Spells:
		if f.Was = was; c.Type.Kind == KindSet {
			return Form{Separators: "w"}
		}
	}
	return f
}

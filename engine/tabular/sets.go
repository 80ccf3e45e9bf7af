package tabular

import (
	"encoding/json"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
)

// emptyArray is the empty set, and in a column of another type a null word.
const emptyArray = "[]"

// valuesOf returns the values that one cell holds: those of an array, else what the column's separator separates, else the
// text itself. It appends them to values, which is empty.
func (f *Form) valuesOf(values []string, text string) ([]string, error) {
	style := arrayOf(text, func(value string) { values = append(values, value) })
	if style != noArray && (style != bareStyle || f.Sets != wholeCell) {
		if slices.Contains(values, ellipsis) && readNumPyArray(text, func(string) {}) {
			return nil, fmt.Errorf("%s is an array that NumPy has shortened; export it with tolist()", scalar.Quote(text))
		}
		return values, scalar.CheckSet(values)
	}
	if f.Sets == 0 {
		if held := heldSeparators(text); held != "" {
			return nil, (&Doubt{Code: QuestionSetSeparator, Says: "may be one value or several", Answers: setAnswers(held)}).of(text)
		}
	}
	for values = values[:0]; text != ""; {
		value := text
		if f.Sets == longSeparator {
			value, text, _ = strings.Cut(text, f.separator)
		} else if i := indexSeparator(text, f.Sets); i >= 0 {
			value, text = text[:i], text[i+1:]
		} else {
			text = ""
		}
		value = strings.TrimSpace(value)
		if value != "" {
			values = append(values, value)
		}
	}
	return values, scalar.CheckSet(values)
}

func heldSeparators(text string) (held string) {
	for _, c := range []byte(separators) {
		if indexSeparator(text, c) >= 0 {
			held += string(c)
		}
	}
	return held
}

// indexSeparator returns the place of the first separator in a text, or -1. The semicolon that ends &amp; or &#39; is none.
func indexSeparator(text string, separator byte) int {
	for at := 0; separator != 0; at++ {
		i := strings.IndexByte(text[at:], separator)
		if i < 0 {
			break
		}
		at += i
		if separator != ';' || !endsEntity(text[:at]) {
			return at
		}
	}
	return -1
}

func endsEntity(text string) bool {
	const longestEntity = len("&#x1F600")
	text = text[max(0, len(text)-longestEntity):]
	i := strings.LastIndexByte(text, '&')
	return i >= 0 && len(html.UnescapeString(text[i:]+";")) < len(text)-i && !strings.Contains(text[i:], ";")
}

// arrayStyle is a way to write several values in one cell.
type arrayStyle uint8

const (
	noArray     arrayStyle = iota
	jsonStyle              // ["a","b"], ['a', 'b'] and [101, 102]
	bareStyle              // {a,"b c"} as PostgreSQL writes arrays, [a, b] as DuckDB and Java do, and {'a'} as Python writes sets
	quotedStyle            // "a","b" as Mailchimp writes tags
)

// arrayOf says how a text is an array, if it is one, and then calls value with its values.
func arrayOf(text string, value func(string)) arrayStyle {
	if text == "set()" { // Python's empty one
		return bareStyle
	}
	if c := text[0]; c != '[' && c != '{' && c != '"' {
		return noArray
	}
	var memory [16]string
	values := memory[:0]
	keep := func(v string) { values = append(values, v) }
	style := jsonStyle
	isNumPy := strings.HasSuffix(text, ".]") && readNumPyArray(text, func(string) {}) // [1.] would pass for a list of Python
	if isNumPy || !readArray(text, keep) {
		values, style = values[:0], bareStyle
		if !readNumPyArray(text, keep) && !readBareArray(text, keep) {
			values, style = values[:0], quotedStyle
			if !readQuotedList(text, keep) {
				return noArray
			}
		}
	}
	for _, v := range values {
		value(v)
	}
	return style
}

// ellipsis stands for the middle of a long array of NumPy.
const ellipsis = "..."

// numPyItem has no leading zeros, which a telephone number or a code in brackets may have.
var numPyItem = regexp.MustCompile(`^(-?(0|[1-9]\d*)(\.\d*)?(e[+-]\d+)?|True|False|None|nan|\.\.\.)$`)

// readNumPyArray reads numbers or booleans with only blanks between them. It calls value only if the text is such an array.
func readNumPyArray(text string, value func(string)) bool {
	if text[0] != '[' || text[len(text)-1] != ']' || strings.Contains(text, ",") {
		return false
	}
	items := strings.Fields(text[1 : len(text)-1])
	isFloat := len(items) == 1 && withDecimal(items[0]) != items[0]
	if len(items) < 2 && !isFloat || slices.ContainsFunc(items, func(item string) bool { return !numPyItem.MatchString(item) }) {
		return false
	}
	for _, item := range items {
		if item != "None" && item != "nan" {
			value(withDecimal(item))
		}
	}
	return true
}

// withDecimal returns NumPy's 1. as 1.0, which is how the same array reads after tolist().
func withDecimal(item string) string {
	if item != ellipsis && strings.HasSuffix(item, ".") {
		return item + "0"
	}
	return strings.Replace(item, ".e", "e", 1)
}

// readBareArray reads an array whose values have quotes only where they need them. NULL without quotes is no value.
func readBareArray(text string, value func(string)) bool {
	if n := len(text); n < 2 || (text[0] != '{' || text[n-1] != '}') && (text[0] != '[' || text[n-1] != ']') {
		return false
	}
	quote := byte('"')
	if text[0] == '[' || text[1] == '\'' && text[len(text)-2] == '\'' {
		quote = '\''
	}
	for s := strings.Trim(text[1:len(text)-1], arrayBlanks); s != ""; {
		item, rest, ok := bareItem(s, quote)
		if !ok {
			return false
		}
		if s[0] == quote || !slices.Contains([]string{"NULL", "null", "None", "nan"}, item) {
			value(item)
		}
		rest = strings.TrimLeft(rest, arrayBlanks)
		if rest != "" && (rest[0] != ',' || len(rest) == 1) {
			return false
		}
		s = strings.TrimLeft(strings.TrimPrefix(rest, ","), arrayBlanks)
	}
	return true
}

// bareItem reads the first value of such an array. Within quotes a backslash stands before a quote or another backslash.
func bareItem(s string, quote byte) (item, rest string, ok bool) {
	if s[0] != quote {
		item, _, _ = strings.Cut(s, ",")
		rest, item = s[len(item):], strings.TrimRight(item, arrayBlanks)
		return item, rest, item != "" && !strings.ContainsAny(item, `{}[]"`)
	}
	var plain []byte
	for n := 1; n < len(s); n++ {
		if s[n] == quote {
			return string(plain), s[n+1:], true
		}
		if s[n] == '\\' && n+1 < len(s) {
			n++
		}
		plain = append(plain, s[n])
	}
	return "", "", false
}

// readQuotedList reads values in quotes with commas between them.
func readQuotedList(s string, value func(string)) bool {
	for {
		n, ok := quotedItem(s, value)
		if !ok || n < len(s) && s[n] != ',' {
			return false
		}
		if n == len(s) {
			return true
		}
		s = strings.TrimLeft(s[n+1:], arrayBlanks)
	}
}

// quotedItem reads a value in quotes, within which a quote is written twice, and returns its length.
func quotedItem(s string, value func(string)) (n int, ok bool) {
	if s == "" || s[0] != '"' {
		return 0, false
	}
	for n = 1; n < len(s); n++ {
		if s[n] != '"' {
			continue
		}
		if n+1 < len(s) && s[n+1] == '"' {
			n++
			continue
		}
		value(strings.ReplaceAll(s[1:n], `""`, `"`))
		return n + 1, true
	}
	return 0, false
}

// readArray reads an array of texts, numbers and booleans as JSON and Python write it: ["a","b"], ['a', 'b'], [101, 102]. It says
// whether the text is one; value may have been called before it says no.
func readArray(text string, value func(string)) bool {
	s, ok := strings.CutPrefix(strings.TrimSpace(text), "[")
	if !ok {
		return false
	}
	s = strings.TrimLeft(s, arrayBlanks)
	if s == "]" {
		return true
	}
	for {
		n, ok := arrayItem(s, value)
		if !ok {
			return false
		}
		s = strings.TrimLeft(s[n:], arrayBlanks)
		if s == "]" {
			return true
		}
		s, ok = strings.CutPrefix(s, ",")
		if !ok && !strings.HasPrefix(s, "'") && !strings.HasPrefix(s, `"`) { // NumPy writes no commas
			return false
		}
		s = strings.TrimLeft(s, arrayBlanks)
	}
}

const arrayBlanks = " \t\r\n"

// arrayItem reads the item at the beginning of s and returns its length.
func arrayItem(s string, value func(string)) (n int, ok bool) {
	if s == "" {
		return 0, false
	}
	quote := s[0]
	if quote != '"' && quote != '\'' {
		for _, word := range words {
			if strings.HasPrefix(s, string(word)) {
				if word[0] != 'n' { // a null is no value of the set
					value(string(word))
				}
				return len(word), true
			}
		}
		n = len(s) - len(strings.TrimLeft(s, "0123456789.eE+-"))
		if _, err := scalar.ParseNumber(s[:n]); err != nil {
			return 0, false
		}
		value(s[:n])
		return n, true
	}
	escaped := false
	for n = 1; n < len(s) && s[n] != quote; n++ {
		if s[n] == '\\' {
			escaped = true
			n++
		}
	}
	if n >= len(s) {
		return 0, false
	}
	if !escaped {
		value(s[1:n])
		return n + 1, true
	}
	var plain string
	if quote == '"' {
		if json.Unmarshal([]byte(s[:n+1]), &plain) != nil {
			return 0, false
		}
	} else {
		plain = strings.NewReplacer(`\\`, `\`, `\'`, `'`, `\n`, "\n", `\t`, "\t", `\"`, `"`).Replace(s[1:n])
	}
	value(plain)
	return n + 1, true
}

package lex

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/query/diag"
)

// An escape string, E'a\tb', is a token of the kind Text that begins with its E. In it, a backslash begins one of PostgreSQL's sequences.

// beginsEscapeString says whether the word that begins at an offset is the E of one.
func beginsEscapeString(text string, at int) bool {
	return text[at]|0x20 == 'e' && at+1 < len(text) && text[at+1] == '\''
}

// opensEscapeString says whether the quote at an offset is the first of one.
func opensEscapeString(text string, quote int) bool {
	if quote == 0 || !beginsEscapeString(text, quote-1) {
		return false
	}
	return quote == 1 || class[text[quote-2]]&classWord == 0 && text[quote-2] != '$'
}

// escapeStringEnd returns the offset after the escape string whose E is at start, or -1 if it is not closed.
func escapeStringEnd(text string, start int) int {
	for i := start + len("E'"); i < len(text); i++ {
		switch {
		case text[i] == '\\', strings.HasPrefix(text[i:], "''"):
			i++
		case text[i] == '\'':
			return i + 1
		}
	}
	return -1
}

// escapeString scans one.
func (s *Scanner) escapeString() (Token, error) {
	start := s.pos
	end := escapeStringEnd(s.text, start)
	if end < 0 {
		return Token{}, s.unterminated(Text, start)
	}
	s.pos = end
	switch value := Unquote(s.text[start:end]); {
	case len(value) > MaxText:
		return Token{}, s.longText(start, len(value))
	case !utf8.ValidString(value):
		return Token{}, s.fail(diag.Syntax, start, end, "the escapes of this text do not give UTF-8").WithHint(`write a character as \u00e9 or \U0001F600`)
	}
	return Token{Text, start, end}, nil
}

// unescape returns the value of what stands between the quotes of an escape string.
func unescape(inner string) string {
	value := make([]byte, 0, len(inner))
	for inner != "" {
		length := 1
		switch {
		case inner[0] == '\\':
			value, length = AppendEscape(value, inner, true)
		case strings.HasPrefix(inner, "''"):
			value, length = append(value, '\''), 2
		default:
			value = append(value, inner[0])
		}
		inner = inner[length:]
	}
	return string(value)
}

// AppendEscape appends what the backslash sequence at the start of a text stands for, and returns its length. COPY has the same
// sequences as strings, but none for Unicode.
func AppendEscape(dst []byte, text string, unicode bool) (_ []byte, length int) {
	if len(text) < 2 {
		return append(dst, text...), len(text)
	}
	digits := func(from, most, base int) (code uint64, end int) {
		for end = from; end < min(from+most, len(text)); end++ {
			next, err := strconv.ParseUint(text[from:end+1], base, 32)
			if err != nil {
				break
			}
			code = next
		}
		return code, end
	}
	c := text[1]
	if i := strings.IndexByte("bfnrtv", c); i >= 0 {
		return append(dst, "\b\f\n\r\t\v"[i]), 2
	}
	if code, end := digits(1, 3, 8); end > 1 {
		return append(dst, byte(code)), end
	}
	if code, end := digits(2, 2, 16); c == 'x' && end > 2 {
		return append(dst, byte(code)), end
	}
	if unicode && c|0x20 == 'u' {
		width := map[byte]int{'u': 4, 'U': 8}[c]
		if code, end := digits(2, width, 16); end == 2+width && utf8.ValidRune(rune(code)) {
			return utf8.AppendRune(dst, rune(code)), end
		}
		return append(dst, 0xff), 2 // which is no UTF-8, so the statement is refused
	}
	return append(dst, c), 2
}

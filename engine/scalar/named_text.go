package scalar

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/schema"
)

// PostgreSQL's functions of texts. Positions and lengths count code points.

// characters returns those of a text from one index up to another, which count from 0 and may lie outside it.
func characters(s string, from, to int64) Value {
	from = max(from, 0)
	return textOrNull(text.Substring(text.Bytes(s), from+1, max(to-from, 0)))
}

func lengthOf(s string) int64 { return int64(text.Length(text.Bytes(s))) }

func sqlSubstring(a []Value) (Value, error) {
	from := integer(a[1]) - 1
	if len(a) == 2 {
		return characters(a[0].S, from, int64(len(a[0].S))), nil
	}
	length := integer(a[2])
	if length < 0 {
		return Value{}, &UndefinedError{"substring met a negative length"}
	}
	return characters(a[0].S, from, from+length), nil
}

func left(a []Value) (Value, error) {
	n := integer(a[1])
	if n < 0 {
		n += lengthOf(a[0].S)
	}
	return characters(a[0].S, 0, n), nil
}

func right(a []Value) (Value, error) {
	n, length := integer(a[1]), lengthOf(a[0].S)
	if n < 0 {
		return characters(a[0].S, -n, length), nil
	}
	return characters(a[0].S, length-n, length), nil
}

// pad fills a text to a length, before or after it, and cuts one that is longer.
func pad(a []Value, before bool) (Value, error) {
	s, length, fill := a[0].S, integer(a[1]), a[2].S
	missing := length - lengthOf(s)
	if missing <= 0 || fill == "" {
		return characters(s, 0, length), nil
	}
	times, rest := missing/lengthOf(fill), characters(fill, 0, missing%lengthOf(fill)).S
	if int64(len(s)+len(rest))+times*int64(len(fill)) > schema.MaxTextBytes {
		return Value{}, errLong("padding")
	}
	padding := strings.Repeat(fill, int(times)) + rest
	if before {
		return Text(padding + s), nil
	}
	return Text(s + padding), nil
}

func ltrim(a []Value) (Value, error) { return Text(strings.TrimLeft(a[0].S, a[1].S)), nil }
func rtrim(a []Value) (Value, error) { return Text(strings.TrimRight(a[0].S, a[1].S)), nil }

func initcap(a []Value) (Value, error) {
	inWord := false
	return Text(strings.Map(func(c rune) rune {
		first := !inWord
		inWord = unicode.IsLetter(c) || unicode.IsDigit(c)
		if first {
			return unicode.ToUpper(c)
		}
		return unicode.ToLower(c)
	}, a[0].S)), nil
}

func reverse(a []Value) (Value, error) {
	runes := []rune(a[0].S)
	slices.Reverse(runes)
	return Text(string(runes)), nil
}

func repeat(a []Value) (Value, error) {
	times := max(integer(a[1]), 0)
	if times*int64(len(a[0].S)) > schema.MaxTextBytes {
		return Value{}, errLong("repeat")
	}
	return Text(strings.Repeat(a[0].S, int(times))), nil
}

func translate(a []Value) (Value, error) {
	const dropped = -1 // as strings.Map takes it
	replacements, to := map[rune]rune{}, a[2].S
	for _, from := range a[1].S {
		c, size := utf8.DecodeRuneInString(to)
		if size == 0 {
			c = dropped
		}
		to = to[size:]
		if _, seen := replacements[from]; !seen {
			replacements[from] = c
		}
	}
	out := strings.Map(func(c rune) rune {
		if other, ok := replacements[c]; ok {
			return other
		}
		return c
	}, a[0].S)
	if len(out) > schema.MaxTextBytes {
		return Value{}, errLong("translate")
	}
	return Text(out), nil
}

func strpos(a []Value) (Value, error) {
	before, _, found := strings.Cut(a[0].S, a[1].S)
	if !found {
		return intValue(0), nil
	}
	return intValue(lengthOf(before) + 1), nil
}

func sqlSplitPart(a []Value) (Value, error) {
	s, separator, n := a[0].S, a[1].S, integer(a[2])
	switch {
	case n == 0:
		return Value{}, &UndefinedError{"split_part met the position 0"}
	case separator == "" && (n == 1 || n == -1):
		return a[0], nil
	case separator == "":
		return Text(""), nil
	}
	return Text(string(text.RawPart(text.Bytes(s), text.Bytes(separator), n))), nil
}

func firstCodePoint(a []Value) (Value, error) {
	c, size := utf8.DecodeRuneInString(a[0].S)
	if size == 0 {
		return intValue(0), nil
	}
	return intValue(int64(c)), nil
}

func chr(a []Value) (Value, error) {
	c := rune(integer(a[0]))
	if c == 0 || !utf8.ValidRune(c) {
		return Value{}, &UndefinedError{"chr met a number that is no character"}
	}
	return Text(string(c)), nil
}

// maxRowPattern bounds a pattern that is no constant, in bytes. A match takes up to the product of the two lengths.
const maxRowPattern = 1 << 10

func sqlLike(a []Value) (Value, error) {
	s, pattern := a[0].S, a[1].S
	if len(pattern) > maxRowPattern {
		return Value{}, &UndefinedError{"LIKE met a pattern of more than 1 KiB"}
	}
	if backslashes := len(pattern) - len(strings.TrimRight(pattern, `\`)); backslashes%2 == 1 {
		return Value{}, &UndefinedError{"LIKE met a pattern that ends with its escape character"}
	}
	if a[2].I != 0 {
		s, pattern = strings.ToLower(s), strings.ToLower(pattern)
	}
	if fitsPattern([]rune(s), []rune(pattern)) {
		return whole(schema.KindBool, 1), nil
	}
	return whole(schema.KindBool, 0), nil
}

// fitsPattern matches a pattern of LIKE. After a mismatch only the last % needs to take one more character.
func fitsPattern(s, pattern []rune) bool {
	i, p := 0, 0
	afterPercent, taken := -1, 0 // where the pattern and the text go on after the last %
	for i < len(s) {
		switch more := p < len(pattern); {
		case more && pattern[p] == '%':
			p++
			afterPercent, taken = p, i
		case more && pattern[p] == '\\' && pattern[p+1] == s[i]:
			i, p = i+1, p+2
		case more && pattern[p] != '\\' && (pattern[p] == '_' || pattern[p] == s[i]):
			i, p = i+1, p+1
		case afterPercent >= 0:
			taken++
			i, p = taken, afterPercent
		default:
			return false
		}
	}
	return strings.Trim(string(pattern[p:]), "%") == ""
}

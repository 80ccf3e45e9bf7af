// Package text has the language's functions and tests of texts, on bytes and without allocating: changes of case,
// parts of texts, patterns, regular expressions and lists. A Test joins them to a condition over one text, with the
// shortcuts that engine/internal/scan takes over a column.
//
// A function whose result is a part of its argument returns that part. The others append to a buffer, which must not
// overlap their arguments. Nothing here changes or keeps a text that it is given to test.
package text

import (
	"bytes"
	"encoding/binary"
	"slices"
	"unicode"
	"unicode/utf8"
	"unsafe"
)

// Bytes returns the bytes of a string without copying them. They must not be changed.
func Bytes(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

// String returns bytes as a string without copying them. It is valid as long as they do not change.
func String(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// These treat a word as eight bytes.
const (
	eachByte = 0x0101010101010101
	highBits = 0x80 * eachByte
)

// IsASCII says whether each character of s is one byte. Changing the case of such a text keeps its length.
func IsASCII(s []byte) bool {
	var all uint64
	if len(s) < 8 {
		for _, c := range s {
			all |= uint64(c)
		}
		return all&highBits == 0
	}
	all = binary.LittleEndian.Uint64(s[len(s)-8:])
	for ; len(s) >= 8; s = s[8:] {
		all |= binary.LittleEndian.Uint64(s)
	}
	return all&highBits == 0
}

// AppendLower appends lower(s).
func AppendLower(dst, s []byte) []byte { return appendCase(dst, s, 'A', unicode.ToLower) }

// AppendUpper appends upper(s).
func AppendUpper(dst, s []byte) []byte { return appendCase(dst, s, 'a', unicode.ToUpper) }

// appendCase changes the case of the 26 letters from first on, and maps other characters than ASCII with change.
func appendCase(dst, s []byte, first byte, change func(rune) rune) []byte {
	if len(s) >= 8 {
		grown := slices.Grow(dst, len(s))[:len(dst)+len(s)]
		if flipCase(grown[len(dst):], s, first) {
			return grown
		}
		dst = grown[:len(dst)]
	}
	for _, r := range String(s) {
		switch {
		case r >= utf8.RuneSelf:
			dst = utf8.AppendRune(dst, change(r))
		case byte(r)-first < 26:
			dst = append(dst, byte(r)^0x20)
		default:
			dst = append(dst, byte(r))
		}
	}
	return dst
}

// flipCase copies at least eight bytes, a word at a time, and changes the case of the 26 letters from first on. If s
// is not ASCII it returns false, and out means nothing.
func flipCase(out, s []byte, first byte) bool {
	// Adding these sets the high bit of a byte that is at least the first letter, or beyond the last.
	from, beyond := (0x80-uint64(first))*eachByte, (0x80-26-uint64(first))*eachByte
	var all uint64
	for at, last := 0, len(s)-8; ; at = min(at+8, last) {
		w := binary.LittleEndian.Uint64(s[at:])
		all |= w
		binary.LittleEndian.PutUint64(out[at:], w^(w+from)&^(w+beyond)&highBits>>2)
		if at == last {
			return all&highBits == 0
		}
	}
}

// Length returns the number of characters.
func Length(s []byte) int {
	if IsASCII(s) {
		return len(s)
	}
	return utf8.RuneCountInString(String(s))
}

// AppendDomain appends domain(s): what follows the last @, in lower case. It returns false if nothing does.
func AppendDomain(dst, s []byte) ([]byte, bool) {
	at := bytes.LastIndexByte(s, '@')
	if at < 0 || at == len(s)-1 {
		return dst, false
	}
	return AppendLower(dst, s[at+1:]), true
}

// Trim returns s without blanks at its ends.
func Trim(s []byte) []byte { return bytes.TrimSpace(s) }

// TrimAny returns s without any of the characters of cut at its ends.
func TrimAny(s, cut []byte) []byte { return bytes.Trim(s, String(cut)) }

// ToEnd is the length of a substring that has none given.
const ToEnd = 1 << 62

// Substring returns length characters from start on, which counts from 1. A start below 0 counts from the end, and 0 is
// the place before the first character. It returns false if the length is below 0.
func Substring(s []byte, start, length int64) ([]byte, bool) {
	switch {
	case length < 0:
		return nil, false
	case start > 0:
		start--
	case start == 0:
		length--
	default:
		start += int64(Length(s))
		length = max(length+min(start, 0), 0) // places before the first character count too
		start = max(start, 0)
	}
	s = s[sizeOf(s, start):]
	return s[:sizeOf(s, length)], true
}

// sizeOf returns how many bytes the first n characters take.
func sizeOf(s []byte, n int64) int {
	switch {
	case n <= 0:
		return 0
	case n >= int64(len(s)):
		return len(s)
	case IsASCII(s[:n]):
		return int(n)
	}
	for i := range String(s) {
		if n--; n < 0 {
			return i
		}
	}
	return len(s)
}

// Part returns the n-th part of s between separators, without blanks at its ends. n counts from 1, and from the end if it
// is below 0. It returns false if there is no such part, or the separator is empty.
func Part(s, separator []byte, n int64) ([]byte, bool) {
	if len(separator) == 0 {
		return nil, false
	}
	part, ok := nthPart(s, separator, n)
	return Trim(part), ok
}

// AppendReplace appends s with each from replaced by to; an empty from replaces nothing. It returns false, and appends
// nothing, if to is longer than from and the result would have more than limit bytes.
func AppendReplace(dst, s, from, to []byte, limit int) ([]byte, bool) {
	if len(from) == 0 {
		return append(dst, s...), true
	}
	if grows := len(to) - len(from); grows > 0 && len(s)+len(s)*grows > limit && len(s)+bytes.Count(s, from)*grows > limit {
		return dst, false
	}
	for {
		at := bytes.Index(s, from)
		if at < 0 {
			return append(dst, s...), true
		}
		dst = append(append(dst, s[:at]...), to...)
		s = s[at+len(from):]
	}
}

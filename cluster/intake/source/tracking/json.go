package tracking

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// This package has its own JSON scanner for two reasons. Python's SDK writes NaN and Infinity, which a strict parser refuses. And a batch
// is first split into its messages by their brackets alone, so that one malformed message does not fail the others.

// kind is the kind of a value.
type kind uint8

const (
	null kind = iota
	boolean
	number
	text
	object
	array
)

// value is one node of a tree.
type value struct {
	key  string // within an object
	text string // of a text without its quotes and escapes; of a number or a boolean as it is written
	kind kind
	end  int32 // the index after its last descendant, which is that of its next sibling
}

// scanner is a cursor in a JSON text.
type scanner struct {
	src string
	at  int
}

func (s *scanner) syntaxError(expected string) error {
	return fmt.Errorf("expected %s at byte %d", expected, s.at+1)
}

// peek returns the next byte that is no white space, or 0 at the end.
func (s *scanner) peek() byte {
	for ; s.at < len(s.src); s.at++ {
		if c := s.src[s.at]; c > ' ' || c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			return c
		}
	}
	return 0
}

// accept consumes the next byte after white space if it is c.
func (s *scanner) accept(c byte) bool {
	if s.peek() != c {
		return false
	}
	s.at++
	return true
}

func (s *scanner) ended() bool { return s.peek() == 0 && s.at == len(s.src) }

// each calls one for each element after an opening bracket, and consumes the closing bracket.
func (s *scanner) each(closing byte, one func() error) error {
	for more := !s.accept(closing); more; more = !s.accept(closing) {
		if err := one(); err != nil {
			return err
		}
		if s.peek() != closing && (!s.accept(',') || s.peek() == closing) {
			return s.syntaxError("a comma and a value, or " + string(closing))
		}
	}
	return nil
}

// key reads the key of a member and its colon.
func (s *scanner) key() (string, error) {
	if s.peek() != '"' {
		return "", s.syntaxError("a key in double quotes")
	}
	key, err := s.text()
	if err == nil && !s.accept(':') {
		err = s.syntaxError("a colon")
	}
	return key, err
}

// special marks the bytes that end a string or make it need decoding: the quote, the backslash, and all beyond ASCII.
var special = func() (is [256]bool) {
	for c := range is {
		is[c] = c == '"' || c == '\\' || c >= utf8.RuneSelf
	}
	return is
}()

// quoted consumes the string at whose opening quote the scanner stands, and returns it with its quotes. plain says that it is ASCII without
// escapes.
func (s *scanner) quoted() (raw string, plain bool, err error) {
	src, plain := s.src, true
	for i := s.at + 1; i < len(src); i++ {
		c := src[i]
		if !special[c] {
			continue
		}
		if c == '"' {
			raw = src[s.at : i+1]
			s.at = i + 1
			return raw, plain, nil
		}
		plain = false
		if c == '\\' {
			i++
		}
	}
	s.at = len(s.src)
	return "", false, s.syntaxError("the end of a text")
}

// text consumes and decodes a string. Invalid UTF-8 becomes U+FFFD.
func (s *scanner) text() (string, error) {
	raw, plain, err := s.quoted()
	if err != nil {
		return "", err
	}
	if plain || !strings.Contains(raw, `\`) && utf8.ValidString(raw) {
		return raw[1 : len(raw)-1], nil
	}
	var unescaped string
	if json.Unmarshal([]byte(raw), &unescaped) != nil {
		return "", s.syntaxError("only the escapes of JSON in the text that ends")
	}
	return unescaped, nil
}

// bareToken consumes an unquoted token, such as a number or null.
func (s *scanner) bareToken() string {
	start := s.at
	for ; s.at < len(s.src); s.at++ {
		switch s.src[s.at] {
		case ',', '}', ']', ' ', '\n', '\t', '\r', '{', '[', '"', ':':
			return s.src[start:s.at]
		}
	}
	return s.src[start:]
}

// skip consumes a value of any depth without recursion, and returns its text. It checks only that quotes and brackets are closed.
func (s *scanner) skip() (raw string, err error) {
	c := s.peek()
	start := s.at
	switch c {
	case '"':
		raw, _, err = s.quoted()
		return raw, err
	case '{', '[':
	default:
		raw = s.bareToken()
		if raw == "" {
			return "", s.syntaxError("a value")
		}
		return raw, nil
	}
	for depth := 0; s.at < len(s.src); {
		switch s.src[s.at] {
		case '"':
			if _, _, err := s.quoted(); err != nil {
				return "", err
			}
			continue
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
		s.at++
		if depth == 0 {
			return s.src[start:s.at], nil
		}
	}
	return "", s.syntaxError("a closing bracket")
}

// tree is a parsed message, flattened in pre-order: each object or array is followed by its descendants. Index 0 is the message itself.
type tree []value

var (
	errTooDeep  = fmt.Errorf("it has more than %d objects and arrays within each other", maxDepth)
	errTooMany  = fmt.Errorf("it has more than %d values", maxValues)
	errNoObject = errors.New("it is no object")
)

// parse replaces the tree with a JSON object. After an error the tree has the members that came before it.
func (t *tree) parse(src string) error {
	*t = append((*t)[:0], value{kind: object})
	defer func() { (*t)[0].end = int32(len(*t)) }()
	s := scanner{src: src}
	if !s.accept('{') {
		return errNoObject
	}
	err := t.members(&s, 1)
	if err == nil && !s.ended() {
		err = s.syntaxError("the end")
	}
	return err
}

// pick is like parse for some top-level members only. It skips the others, so it also finds members after one that parse would refuse.
func (t *tree) pick(src string, keys ...string) {
	*t = append((*t)[:0], value{kind: object})
	if s := (scanner{src: src}); s.accept('{') {
		_ = s.each('}', func() error { // the members before an error are kept
			key, err := s.key()
			switch {
			case err != nil:
			case slices.Contains(keys, key):
				err = t.add(&s, key, 1)
			default:
				_, err = s.skip()
			}
			return err
		})
	}
	(*t)[0].end = int32(len(*t))
}

func (t *tree) members(s *scanner, depth int) error {
	return s.each('}', func() error {
		key, err := s.key()
		if err != nil {
			return err
		}
		return t.add(s, key, depth)
	})
}

func (t *tree) add(s *scanner, key string, depth int) (err error) {
	at := len(*t)
	if at > maxValues {
		return errTooMany
	}
	*t = append(*t, value{key: key})
	var v value
	switch c := s.peek(); {
	case (c == '{' || c == '[') && depth == maxDepth:
		err = errTooDeep
	case s.accept('{'):
		v.kind = object
		err = t.members(s, depth+1)
	case s.accept('['):
		v.kind = array
		err = s.each(']', func() error { return t.add(s, "", depth+1) })
	case c == '"':
		v.kind = text
		v.text, err = s.text()
	default:
		v, err = s.scalar()
	}
	v.key, v.end = key, int32(len(*t))
	(*t)[at] = v
	return err
}

func (s *scanner) scalar() (value, error) {
	switch word := s.bareToken(); word {
	case "null", "NaN", "Infinity", "-Infinity":
		return value{}, nil
	case "true", "false":
		return value{kind: boolean, text: word}, nil
	default:
		if !isNumber(word) {
			s.at -= len(word)
			return value{}, s.syntaxError("a value")
		}
		return value{kind: number, text: word}, nil
	}
}

func isNumber(word string) bool {
	digits := func() bool {
		n := 0
		for n < len(word) && word[n]-'0' <= 9 {
			n++
		}
		word = word[n:]
		return n > 0
	}
	accept := func(a, b byte) bool {
		if word == "" || word[0] != a && word[0] != b {
			return false
		}
		word = word[1:]
		return true
	}
	accept('-', '-')
	if !digits() {
		return false
	}
	if accept('.', '.') && !digits() {
		return false
	}
	if accept('e', 'E') {
		accept('+', '-')
		if !digits() {
			return false
		}
	}
	return word == ""
}

// absent is the index of a value that a tree does not have.
const absent = -1

// member returns the index of a member of the object at index of, or absent. Of duplicate keys the last wins. of may be absent, or not an
// object.
func (t tree) member(of int, key string) int {
	found := absent
	if of != absent && t[of].kind == object {
		for i := of + 1; i < int(t[of].end); i = int(t[i].end) {
			if t[i].key == key {
				found = i
			}
		}
	}
	return found
}

// textAt returns the text of a string or a number, and "" for any other value.
func (t tree) textAt(i int) string {
	if i == absent || t[i].kind != text && t[i].kind != number {
		return ""
	}
	return t[i].text
}

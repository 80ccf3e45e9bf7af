package tracking

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// The JSON of SDKs is read here and not by a library for two reasons. Python writes NaN and Infinity, which a strict reader refuses. And
// a batch is first cut into its messages by their brackets alone, so that a message with a fault does not take the others with it.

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

// value is one value of a message. Those of a message lie in one slice, each object and array before what it holds.
type value struct {
	key  string // within an object
	text string // of a text without its quotes and escapes; of a number or a boolean as it is written
	kind kind
	end  int32 // the index behind all that it holds
}

// scanner reads a text of JSON from an offset on.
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

func (s *scanner) accept(c byte) bool {
	if s.peek() != c {
		return false
	}
	s.at++
	return true
}

func (s *scanner) ended() bool { return s.peek() == 0 && s.at == len(s.src) }

// each calls one for each element behind an opening bracket, and reads the closing one.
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

// special has the bytes that end a text, or keep it from being plain.
var special = func() (is [256]bool) {
	for c := range is {
		is[c] = c == '"' || c == '\\' || c >= utf8.RuneSelf
	}
	return is
}()

// quoted passes a text, at whose first quote the scanner stands, and returns it with its quotes. plain says that it is ASCII without escapes.
func (s *scanner) quoted() (raw string, plain bool, err error) {
	src, plain := s.src, true
	for i := s.at + 1; i < len(src); i++ {
		c := src[i]
		if !special[c] {
			continue
		}
		if c == '"' {
			raw, s.at = src[s.at:i+1], i+1
			return raw, plain, nil
		}
		if plain = false; c == '\\' {
			i++
		}
	}
	s.at = len(s.src)
	return "", false, s.syntaxError("the end of a text")
}

// text reads a text. What is no UTF-8 becomes U+FFFD.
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

// word passes what is no text, object or array.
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

// skip passes a value of any depth, of which it checks only that its quotes and brackets are closed, and returns its text.
func (s *scanner) skip() (raw string, err error) {
	c := s.peek()
	start := s.at
	switch c {
	case '"':
		raw, _, err = s.quoted()
		return raw, err
	case '{', '[':
	default:
		if raw = s.bareToken(); raw == "" {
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
		if s.at++; depth == 0 {
			return s.src[start:s.at], nil
		}
	}
	return "", s.syntaxError("a closing bracket")
}

// tree is the values of one message. The first is the message itself.
type tree []value

var (
	errTooDeep  = fmt.Errorf("it has more than %d objects and arrays within each other", maxDepth)
	errTooMany  = fmt.Errorf("it has more than %d values", maxValues)
	errNoObject = errors.New("it is no object")
)

// parse reads an object in place of what the tree had. After an error the tree has the members that came before it.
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

// pick is parse for some members only. It finds them also behind what parse cannot read.
func (t *tree) pick(src string, keys ...string) {
	*t = append((*t)[:0], value{kind: object})
	if s := (scanner{src: src}); s.accept('{') {
		_ = s.each('}', func() error { // what came before a fault counts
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
		v.kind, err = object, t.members(s, depth+1)
	case s.accept('['):
		v.kind, err = array, s.each(']', func() error { return t.add(s, "", depth+1) })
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
	if accept('-', '-'); !digits() || accept('.', '.') && !digits() {
		return false
	}
	if accept('e', 'E') {
		if accept('+', '-'); !digits() {
			return false
		}
	}
	return word == ""
}

// absent is the index of a value that a tree does not have.
const absent = -1

// member returns the index of the last member with a key of the object at an index, which may be absent or no object.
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

// textAt returns a text or a number, and of everything else nothing.
func (t tree) textAt(i int) string {
	if i == absent || t[i].kind != text && t[i].kind != number {
		return ""
	}
	return t[i].text
}

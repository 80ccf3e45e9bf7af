// Package testtext makes texts of the shapes that events carry, for tests of how texts are stored. Only tests import it.
package testtext

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"
)

// Shape makes the text of a number. Equal numbers give equal texts, and different numbers nearly always different ones.
type Shape struct {
	Name string
	Text func(n int) string
}

// random returns bytes that depend on the numbers alone.
func random(n, salt, size int) []byte {
	le := binary.LittleEndian
	var seed [8]byte
	le.PutUint64(seed[:], uint64(n))
	out := make([]byte, 0, size+8)
	for len(out) < size {
		out = le.AppendUint64(out, xxh3.HashSeed(seed[:], uint64(salt<<16|len(out))))
	}
	return out[:size]
}

func below(n, salt, limit int) int {
	return int(binary.LittleEndian.Uint32(random(n, salt, 4))) % limit
}

func uuid(n int) string {
	b := random(n, 0, 16)
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

var words = strings.Fields("red blue classic slim organic wool leather summer winter kids größe żółty 靴 sport linen travel")

func word(n, salt int) string { return words[below(n, salt, len(words))] }

func url(n int) string {
	text := fmt.Sprintf("https://shop.example/product/%s/%s-%s-%d", word(n, 1), word(n, 2), word(n, 3), n)
	if n%3 == 0 {
		text += fmt.Sprintf("?utm_source=news&clid=%x", random(n, 4, 12))
	}
	return text
}

// simple are the shapes that are not made of others.
var simple = []Shape{
	{"uuid", uuid},
	{"upper uuid", func(n int) string { return strings.ToUpper(uuid(n)) }},
	{"prefixed hex", func(n int) string { return fmt.Sprintf("ord_%x", random(n, 0, 12)) }},
	{"odd hex", func(n int) string { return fmt.Sprintf("<%x@mail.example>", random(n, 0, 8))[2:] }},
	{"base 64", func(n int) string { return base64.StdEncoding.EncodeToString(random(n, 0, 16)) }},
	{"octal", func(n int) string { return fmt.Sprintf("INV-%011o", n) }},
	{"number", func(n int) string { return fmt.Sprint(n * n) }},
	{"url", url},
	{"sentence", func(n int) string { return fmt.Sprintf("%s %s, %s (%d)", word(n, 1), word(n, 2), word(n, 3), n) }},
}

// Shapes are valid UTF-8, as texts from users are.
var Shapes = append(simple[:len(simple):len(simple)],
	Shape{"mixed", func(n int) string { return simple[below(n, 9, len(simple))].Text(n) }},
	Shape{"uuid with strangers", func(n int) string {
		switch n % 1000 {
		case 1:
			return ""
		case 2:
			return fmt.Sprintf("%36d", n)
		case 3:
			return strings.Repeat(url(n), 1+below(n, 5, 1500)) // up to some 100 KB
		}
		return uuid(n)
	}},
)

// Named returns one of Shapes, which must have that name.
func Named(name string) Shape {
	return Shapes[slices.IndexFunc(Shapes, func(s Shape) bool { return s.Name == name })]
}

// Binary are shapes of any bytes.
var Binary = []Shape{
	{"bytes of one length", func(n int) string { return string(random(n, 0, 11)) }},
	{"bytes", func(n int) string { return string(random(n, 0, 4+below(n, 1, 300))) }},
	{"zeros and escapes", func(n int) string {
		return strings.NewReplacer("0", "\x00", "1", "\xff\xff", "2", "\x00\x00\x00").Replace(fmt.Sprintf("%d/%b", n, n))
	}},
}

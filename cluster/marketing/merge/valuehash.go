package merge

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/eval"
)

// hashValues adds values to a hash. Journals hold such hashes, so the text that is hashed must never change.
func hashValues(hash uint64, values ...eval.ContactProp) uint64 {
	text := make([]byte, 0, 128)
	for _, p := range values {
		text = appendQuoted(text[:0], p.Name)
		text = strconv.AppendInt(append(text, ' '), p.Value.I, 10)
		text = strconv.AppendFloat(append(text, ' '), p.Value.F, 'g', -1, 64)
		text = appendQuoted(append(text, ' '), p.Value.S)
		text = appendSet(append(text, ' '), p.Value.Set)
		hash = xxh3.HashSeed(text, hash)
	}
	return hash
}

// appendQuoted is strconv.AppendQuote, but quick where nothing needs an escape.
func appendQuoted(dst []byte, text string) []byte {
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return strconv.AppendQuote(dst, text)
		}
	}
	dst = append(dst, '"')
	dst = append(dst, text...)
	return append(dst, '"')
}

func appendSet(dst []byte, set []string) []byte {
	if len(set) == 0 {
		return append(dst, "[]"...)
	}
	return fmt.Appendf(dst, "%q", slices.Sorted(slices.Values(set)))
}

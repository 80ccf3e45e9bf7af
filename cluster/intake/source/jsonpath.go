package source

import (
	"bytes"
	"encoding/json"
	"iter"
	"strings"
)

// span is a byte range of a record.
type span struct{ from, to int }

func (s span) of(record []byte) []byte { return record[s.from:s.to] }

// children yields the members of the JSON object in a span, or the elements of the array there with empty keys. It stops at the first
// syntax error.
func children(record []byte, at span) iter.Seq2[string, span] {
	return func(yield func(string, span) bool) {
		dec := json.NewDecoder(bytes.NewReader(at.of(record)))
		bracket, _ := dec.Token()
		if _, isBracket := bracket.(json.Delim); !isBracket {
			return
		}
		var value json.RawMessage
		for dec.More() {
			var key json.Token
			if bracket == json.Delim('{') {
				key, _ = dec.Token() // its error comes again with the value
			}
			if dec.Decode(&value) != nil {
				return
			}
			name, _ := key.(string)
			end := at.from + int(dec.InputOffset())
			if !yield(name, span{end - len(value), end}) {
				return
			}
		}
	}
}

// maxPathDepth bounds the recursion of memberAt.
const maxPathDepth = 64

// memberAt finds the value at a dotted path. As in a mapping, a dot may also be part of a key.
func memberAt(record []byte, path string) (span, bool) {
	return memberWithin(record, span{0, len(record)}, path, maxPathDepth)
}

func memberWithin(record []byte, object span, path string, depthLeft int) (span, bool) {
	for key, value := range children(record, object) {
		if key == path {
			return value, true
		}
		rest, isBelow := strings.CutPrefix(path, key+".")
		if !isBelow || record[value.from] != '{' || depthLeft == 0 {
			continue
		}
		if found, ok := memberWithin(record, value, rest, depthLeft-1); ok {
			return found, true
		}
	}
	return span{}, false
}

// isObject says whether a record has the brackets of a JSON object.
func isObject(record []byte) bool {
	record = bytes.TrimSpace(record)
	return len(record) >= 2 && record[0] == '{' && record[len(record)-1] == '}'
}

func quoteJSON(text string) []byte {
	quoted, _ := json.Marshal(text) // cannot fail for a string
	return quoted
}

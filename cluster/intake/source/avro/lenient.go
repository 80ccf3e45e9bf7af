package avro

import (
	"encoding/json"
	"strings"
)

// readerAttributes matter only to those who read with another schema than the writer's, sort, or generate code. Registries accept
// schemas in which they are invalid, such as a string with the default null.
var readerAttributes = []string{"default", "aliases", "order", "doc"}

// withoutReaderAttributes returns a schema with only what decoding needs. A text that is no JSON is left for the parser to refuse.
func withoutReaderAttributes(text string) string {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var tree any
	if !json.Valid([]byte(text)) || decoder.Decode(&tree) != nil {
		return text
	}
	dropReaderAttributes(tree)
	stripped, _ := json.Marshal(tree) // it was JSON before
	return string(stripped)
}

func dropReaderAttributes(tree any) {
	switch tree := tree.(type) {
	case []any:
		for _, element := range tree {
			dropReaderAttributes(element)
		}
	case map[string]any:
		for _, name := range readerAttributes {
			delete(tree, name)
		}
		for _, name := range []string{"type", "fields", "items", "values"} {
			dropReaderAttributes(tree[name])
		}
	}
}

package client

import (
	"encoding"
	"encoding/json"
	"maps"
	"reflect"
)

// withEmptyLists returns parameters with an empty list for each nil slice. As null it would make NOT IN true for nobody.
func withEmptyLists(params map[string]any) map[string]any {
	out := maps.Clone(params)
	for name, value := range params {
		if isNilList(value) {
			out[name] = []any{}
		}
	}
	return out
}

// isNilList says whether a value is a nil slice that would be an array if it were empty.
func isNilList(value any) bool {
	switch value.(type) {
	case json.Marshaler, encoding.TextMarshaler:
		return false
	}
	v := reflect.Indirect(reflect.ValueOf(value))
	return v.Kind() == reflect.Slice && v.IsNil() && v.Type().Elem().Kind() != reflect.Uint8
}

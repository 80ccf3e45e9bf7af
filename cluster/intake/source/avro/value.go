package avro

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/intake/source/debezium"
)

// Limits of a value.
const (
	MaxJSONBytes   = 1 << 20
	maxDecimalBits = 4096
)

var errLong = fmt.Errorf("it has more than %d MiB as JSON", MaxJSONBytes>>20)

// ToJSON returns a value as JSON: a union as its branch, bytes in base64, a decimal as a number, and dates and times in ISO 8601.
// The same value always gives the same bytes.
func (s *Schema) ToJSON(data []byte) ([]byte, error) {
	if len(data) > s.maxBytes {
		return nil, fmt.Errorf("it has %d bytes, and the arrays of its schema allow %d", len(data), s.maxBytes)
	}
	var value any
	rest, err := s.parsed.Decode(data, &value)
	if err != nil {
		return nil, fmt.Errorf("it is no Avro of its schema: %w", err)
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("it has %d extra bytes after the value that its schema describes", len(rest))
	}
	text, err := s.root.appendJSON(nil, value)
	if err == nil && len(text) > MaxJSONBytes {
		return nil, errLong
	}
	return text, err
}

func (n *node) appendJSON(dst []byte, value any) ([]byte, error) {
	if len(dst) > MaxJSONBytes {
		return nil, errLong
	}
	if n.Type == "union" {
		n = n.branchOf(value)
	}
	switch v := value.(type) {
	case nil:
		return append(dst, "null"...), nil
	case map[string]any:
		return n.appendObject(dst, v)
	case []any:
		return n.appendArray(dst, v)
	case string:
		if !utf8.ValidString(v) {
			return nil, errors.New("it has a string that is not UTF-8")
		}
	case float32:
		return appendFloat(dst, float64(v), 32), nil
	case float64:
		return appendFloat(dst, v, 64), nil
	case *big.Rat:
		if v.Num().BitLen() > maxDecimalBits {
			return nil, errors.New("it has a decimal with too many digits")
		}
		return append(dst, v.FloatString(n.Scale)...), nil
	case time.Time:
		value = v.UTC().Format(layoutOf(n.LogicalType))
	case time.Duration:
		value = debezium.TimeText(v)
	default:
		value = n.fixedAsText(value)
	}
	text, err := json.Marshal(value)
	return append(dst, text...), err
}

func layoutOf(logicalType string) string {
	switch {
	case logicalType == "date":
		return time.DateOnly
	case strings.HasPrefix(logicalType, "local-"):
		return "2006-01-02T15:04:05.000"
	}
	return "2006-01-02T15:04:05.000Z"
}

// fixedAsText returns an array of bytes as a UUID or in base64, and any other value as it is.
func (n *node) fixedAsText(value any) any {
	array := reflect.ValueOf(value)
	if array.Kind() != reflect.Array {
		return value
	}
	b := make([]byte, array.Len())
	reflect.Copy(reflect.ValueOf(b), array)
	if n.LogicalType == "uuid" && len(b) == 16 {
		return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
	}
	return base64.StdEncoding.EncodeToString(b)
}

// appendFloat writes NaN and the infinities as null, since JSON has no numbers for them.
func appendFloat(dst []byte, f float64, bits int) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(dst, "null"...)
	}
	format := byte('f')
	if abs := math.Abs(f); abs != 0 && (abs < 1e-6 || abs >= 1e15) {
		format = 'e'
	}
	return strconv.AppendFloat(dst, f, format, -1, bits)
}

func (n *node) isRecord() bool { return n.Type == "record" || n.Type == "error" }

// branchOf returns the first branch of a union that a decoded value can be of. It matters only for the values whose JSON depends on
// their type, and is the union itself for the others.
func (n *node) branchOf(value any) *node {
	for _, branch := range n.parts {
		var fits bool
		switch v := value.(type) {
		case map[string]any:
			fits = branch.isRecord() && branch.hasFields(v)
		case []any:
			fits = branch.Type == "array"
		case *big.Rat:
			fits = branch.LogicalType == "decimal"
		case time.Time:
			isDay := branch.LogicalType == "date" && v.Equal(v.Truncate(24*time.Hour))
			fits = isDay || strings.Contains(branch.LogicalType, "timestamp")
		case [16]byte:
			fits = branch.LogicalType == "uuid"
		}
		if fits {
			return branch
		}
	}
	_, isObject := value.(map[string]any)
	if i := slices.IndexFunc(n.parts, func(branch *node) bool { return branch.Type == "map" }); isObject && i >= 0 {
		return n.parts[i]
	}
	return n
}

func (n *node) hasFields(members map[string]any) bool {
	for _, f := range n.Fields {
		if _, found := members[f.Name]; !found {
			return false
		}
	}
	return len(members) == len(n.Fields)
}

var errBranch = errors.New("it has a union whose branches cannot be told apart")

func (n *node) appendObject(dst []byte, members map[string]any) (_ []byte, err error) {
	var keys []string
	switch {
	case n.Type == "map":
		keys = slices.Sorted(maps.Keys(members))
	case n.isRecord() && n.hasFields(members):
		for _, f := range n.Fields {
			keys = append(keys, f.Name)
		}
	default:
		return nil, errBranch
	}
	dst = append(dst, '{')
	for i, key := range keys {
		if i > 0 {
			dst = append(dst, ',')
		}
		quoted, _ := json.Marshal(key) // cannot fail for a string
		dst = append(dst, quoted...)
		part := n.parts[min(i, len(n.parts)-1)] // a map has one for all
		dst, err = part.appendJSON(append(dst, ':'), members[key])
		if err != nil {
			return nil, err
		}
	}
	return append(dst, '}'), nil
}

func (n *node) appendArray(dst []byte, items []any) (_ []byte, err error) {
	if n.Type != "array" {
		return nil, errBranch
	}
	dst = append(dst, '[')
	for i, item := range items {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst, err = n.parts[0].appendJSON(dst, item)
		if err != nil {
			return nil, err
		}
	}
	return append(dst, ']'), nil
}

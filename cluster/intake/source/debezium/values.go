package debezium

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
)

// Limits of a schema and of its values.
const (
	maxDepth        = 8
	maxDecimalBytes = 128 // about 300 digits
	maxScale        = 1000
)

// field is a part of a schema of Kafka Connect.
type field struct {
	Field      string // its name in the struct that has it
	Type       string
	Name       string // of its logical type, which says what the values mean
	Parameters struct{ Scale string }
	Fields     []field // of a struct
	Items      *field  // of an array

	key []byte // Field as JSON, with the colon
}

func (f *field) member(name string) *field {
	for i := range f.Fields {
		if f.Fields[i].Field == name {
			return &f.Fields[i]
		}
	}
	return nil
}

// prepare checks the shape of a schema, and sets the keys.
func (f *field) prepare(depth int) error {
	if depth > maxDepth {
		return fmt.Errorf("the schema is nested more than %d deep", maxDepth)
	}
	f.key, _ = json.Marshal(f.Field) // a text always can be
	f.key = append(f.key, ':')
	seen := make(map[string]bool, len(f.Fields))
	for i := range f.Fields {
		name := f.Fields[i].Field
		if seen[name] {
			return fmt.Errorf("the schema has the column %q twice", name)
		}
		seen[name] = true
		if err := f.Fields[i].prepare(depth + 1); err != nil {
			return err
		}
	}
	if f.Items != nil {
		return f.Items.prepare(depth + 1)
	}
	return nil
}

// unavailable has the forms of Debezium's placeholder for a long value that an update did not change: as a text, as bytes, in an array of
// texts, of bytes, of numbers or of UUIDs, and in an hstore.
var unavailable = func() map[string]bool {
	const text = "__debezium_unavailable_value"
	forms := map[string]bool{}
	encoded := base64.StdEncoding.EncodeToString([]byte(text))
	for _, form := range []any{
		text, encoded, []string{text}, []string{encoded}, []rune(text), []string{"b68a35a7-17ad-35b3-af2a-ae46edb4545a"},
		map[string]string{text: text}, `{"` + text + `":"` + text + `"}`,
	} {
		b, _ := json.Marshal(form) // cannot fail for these types
		forms[string(b)] = true
	}
	return forms
}()

// appendObject appends the values in the order of the schema, so that a record always gives the same bytes.
func appendObject(dst []byte, fields []field, values map[string]json.RawMessage) (_ []byte, err error) {
	dst = append(dst, '{')
	empty, found := len(dst), 0
	for i := 0; i < len(fields) && found < len(values); i++ {
		f := &fields[i]
		value, ok := values[f.Field]
		if !ok {
			continue
		}
		found++
		// Leave the key out, so that the stored attribute keeps its value.
		if unavailable[string(value)] {
			continue
		}
		if len(dst) > empty {
			dst = append(dst, ',')
		}
		dst = append(dst, f.key...)
		dst, err = f.appendValue(dst, value)
		if err != nil {
			return nil, fmt.Errorf("column %q: %w", f.Field, err)
		}
	}
	if found < len(values) {
		return nil, errors.New("the row has a column that its schema lacks")
	}
	return append(dst, '}'), nil
}

// counted is a logical type whose values count units since 1970, or since midnight.
type counted struct {
	unit   time.Duration
	layout string
}

// Timestamps of these types have no time zone in the table, and get none.
const (
	dateLayout      = time.DateOnly
	timestampLayout = "2006-01-02T15:04:05.000"
	timeLayout      = "15:04:05.999999999"
	day             = 24 * time.Hour
)

var countedTypes = map[string]counted{
	"io.debezium.time.Date":                   {day, dateLayout},
	"io.debezium.time.Timestamp":              {time.Millisecond, timestampLayout},
	"io.debezium.time.MicroTimestamp":         {time.Microsecond, timestampLayout},
	"io.debezium.time.NanoTimestamp":          {time.Nanosecond, timestampLayout},
	"io.debezium.time.Time":                   {time.Millisecond, timeLayout},
	"io.debezium.time.MicroTime":              {time.Microsecond, timeLayout},
	"io.debezium.time.NanoTime":               {time.Nanosecond, timeLayout},
	"org.apache.kafka.connect.data.Date":      {day, dateLayout},
	"org.apache.kafka.connect.data.Timestamp": {time.Millisecond, timestampLayout},
	"org.apache.kafka.connect.data.Time":      {time.Millisecond, timeLayout},
}

var errMistyped = errors.New("the value is not of the type that the schema gives")

func (f *field) appendValue(dst []byte, value json.RawMessage) ([]byte, error) {
	if string(value) == "null" {
		return append(dst, value...), nil
	}
	if c, ok := countedTypes[f.Name]; ok {
		return c.append(dst, value)
	}
	switch {
	case f.Name == "org.apache.kafka.connect.data.Decimal":
		return appendDecimal(dst, value, f.Parameters.Scale)
	case f.Name == "io.debezium.data.VariableScaleDecimal":
		var v struct{ Scale, Value json.RawMessage }
		if json.Unmarshal(value, &v) != nil {
			return nil, errMistyped
		}
		return appendDecimal(dst, v.Value, string(v.Scale))
	case f.Name == "io.debezium.time.MicroDuration":
		n, ok := new(big.Int).SetString(string(value[:min(len(value), 32)]), 10)
		if !ok || !n.IsInt64() {
			return nil, errMistyped
		}
		return appendScaled(dst, n, 6), nil // seconds
	case strings.HasPrefix(f.Name, "io.debezium.time.") && f.Type != "string" && f.Name != "io.debezium.time.Year":
		return nil, fmt.Errorf("the type %q is not supported", f.Name)
	case f.Type == "struct":
		var members map[string]json.RawMessage
		if json.Unmarshal(value, &members) != nil {
			return nil, errMistyped
		}
		return appendObject(dst, f.Fields, members)
	case f.Type == "array" && f.Items != nil:
		return f.Items.appendArray(dst, value)
	}
	return append(dst, value...), nil
}

func (f *field) appendArray(dst []byte, value json.RawMessage) (_ []byte, err error) {
	var items []json.RawMessage
	if json.Unmarshal(value, &items) != nil {
		return nil, errMistyped
	}
	dst = append(dst, '[')
	for i, item := range items {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst, err = f.appendValue(dst, item)
		if err != nil {
			return nil, err
		}
		if len(dst) > MaxRowBytes {
			return nil, fmt.Errorf("the row has more than %d MiB", MaxRowBytes>>20)
		}
	}
	return append(dst, ']'), nil
}

// MaxRowBytes bounds a row with arrays, whose values may be much longer as texts than they are in the envelope.
const MaxRowBytes = 1 << 20

// The numbers that stand for PostgreSQL's infinite dates and timestamps.
var (
	infiniteDates      = map[int64]string{2146033979: "infinity", -2147472691: "-infinity"}
	infiniteTimestamps = map[int64]string{
		math.MaxInt64: "infinity", 9223372036825200000: "infinity", math.MinInt64: "-infinity", -9223372036832400000: "-infinity",
	}
)

// append formats a count of units as a JSON string. It does so even for a value that no DATE or TIMESTAMP can hold, such as infinity: the
// mapping may not need the column, or may correct it.
func (c counted) append(dst []byte, value json.RawMessage) ([]byte, error) {
	n, err := strconv.ParseInt(string(value), 10, 64)
	var text string
	switch {
	case err != nil, c.layout == timeLayout && (n < -math.MaxInt64/int64(c.unit) || n > math.MaxInt64/int64(c.unit)), c.unit == day && n != int64(int32(n)):
		return nil, errMistyped
	case c.unit == day:
		text = cmp.Or(infiniteDates[n], time.Unix(n*int64(day/time.Second), 0).UTC().Format(c.layout))
	case c.layout == timeLayout:
		text = TimeText(time.Duration(n) * c.unit)
	default:
		perSecond := int64(time.Second / c.unit)
		text = cmp.Or(infiniteTimestamps[n], time.Unix(n/perSecond, n%perSecond*int64(c.unit)).UTC().Format(c.layout))
	}
	return append(append(append(dst, '"'), text...), '"'), nil
}

// TimeText returns a value of a TIME column. In MySQL it may be negative, or longer than a day.
func TimeText(sinceMidnight time.Duration) string {
	sign := ""
	if sinceMidnight < 0 {
		sign = "-"
	}
	length := sinceMidnight.Abs()
	return fmt.Sprintf("%s%02d:%s", sign, int64(length/time.Hour), time.Time{}.Add(length).Format("04:05.999999999"))
}

// appendDecimal converts a decimal, whose unscaled value is in two's complement and base64. With decimal.format=NUMERIC it is a JSON number
// already.
func appendDecimal(dst []byte, value json.RawMessage, scale string) ([]byte, error) {
	if len(value) > 0 && (value[0] == '-' || '0' <= value[0] && value[0] <= '9') {
		return append(dst, value...), nil
	}
	var digits []byte
	places, err := strconv.Atoi(scale)
	if err != nil || !bytes.HasPrefix(value, []byte(`"`)) || json.Unmarshal(value, &digits) != nil || len(digits) == 0 {
		return nil, errMistyped
	}
	if len(digits) > maxDecimalBytes || places > maxScale || places < -maxScale {
		return nil, errors.New("the number has too many digits")
	}
	n := new(big.Int).SetBytes(digits)
	if digits[0]&0x80 != 0 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(digits))))
	}
	return appendScaled(dst, n, places), nil
}

// appendScaled appends n / 10^scale with scale decimals. It changes n.
func appendScaled(dst []byte, n *big.Int, scale int) []byte {
	if n.Sign() < 0 {
		dst = append(dst, '-')
	}
	digits := n.Abs(n).String()
	if scale <= 0 {
		return append(append(dst, digits...), strings.Repeat("0", -scale*n.Sign())...)
	}
	digits = strings.Repeat("0", max(0, scale+1-len(digits))) + digits
	point := len(digits) - scale
	return append(append(append(dst, digits[:point]...), '.'), digits[point:]...)
}

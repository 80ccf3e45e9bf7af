package pgvalue

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/google/uuid"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// Value is what a client has sent: one value, or the elements of an array in their order. The zero Value is null.
type Value struct {
	schema.Value
	Elements []schema.Value // not nil for an array
	// Literal, if it is not empty, is the value as a statement writes it. It says more than Value can hold. Decode does not set it.
	Literal string
}

var errLength = errors.New("has a length that its binary form cannot have")

// Decode reads a value that is not null. An error is the rest of a sentence about the value, and does not repeat it.
func (f Format) Decode(data []byte) (v Value, err error) {
	switch element := f.Type.Type().Element; {
	case element == 0:
		v.Value, err = f.scalar(data)
	case f.Binary:
		v.Elements, err = f.binaryElements(data)
	default:
		f.Type = element
		v.Elements, err = f.textElements(string(data))
	}
	return v, err
}

// A parameter of the type jsonb is a text. Its binary form has a version before that.
const jsonb OID = 3802

const jsonbVersion = 1

func (f Format) scalar(data []byte) (schema.Value, error) {
	switch t := f.Type.Type(); {
	case t.Category == 'S', f.Type == Char, f.Type == Unknown, f.Type == JSON:
		return textOf(data)
	case f.Type == jsonb && f.Binary && len(data) > 0 && data[0] == jsonbVersion:
		return textOf(data[1:])
	case t.OID == 0 && f.Binary:
		return schema.Value{}, fmt.Errorf("has the type with the OID %d, which is not known in binary form", f.Type)
	case !f.Binary:
		return f.text(data)
	case t.Size > 0 && len(data) != int(t.Size):
		return schema.Value{}, errLength
	}
	return f.binary(data)
}

func textOf(data []byte) (schema.Value, error) {
	if len(data) > schema.MaxTextBytes || !utf8.Valid(data) {
		return schema.Value{}, fmt.Errorf("is not UTF-8 of at most %d bytes", schema.MaxTextBytes)
	}
	return schema.Value{Kind: schema.KindText, S: string(data)}, nil
}

func intOf(n int64) (schema.Value, error) { return schema.Value{Kind: schema.KindInt, I: n}, nil }

func boolOf(b bool) (schema.Value, error) {
	return schema.Value{Kind: schema.KindBool, I: pick[int64](b, 1, 0)}, nil
}

// floatOf takes NaN, the null of pandas, for null.
func floatOf(f float64) (schema.Value, error) {
	switch {
	case math.IsNaN(f):
		return schema.Value{}, nil
	case math.IsInf(f, 0):
		return schema.Value{}, errInfinite
	}
	return schema.Value{Kind: schema.KindFloat, F: f}, nil
}

func textFloat(text string) (schema.Value, error) {
	f, err := strconv.ParseFloat(text, 64)
	if errors.Is(err, strconv.ErrSyntax) {
		return schema.Value{}, errNumber
	}
	return floatOf(f)
}

// text takes a value of a type that Muster lacks for a text.
func (f Format) text(data []byte) (schema.Value, error) {
	text := strings.TrimSpace(string(data))
	switch f.Type {
	case Bool:
		if b, err := scalar.ParseBool(text); err == nil {
			return boolOf(b)
		}
		return schema.Value{}, errors.New("is neither true nor false")
	case Int2, Int4, Int8, ObjectID:
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return intOf(n)
		}
		return schema.Value{}, errors.New("is not a whole number of 64 bits")
	case Float4, Float8:
		return textFloat(text)
	case Numeric:
		return f.keepingLong(textNumeric(text))
	case Date:
		return textDate(text)
	case Timestamp, Timestamptz:
		return f.textInstant(text)
	case Interval:
		return f.interval(data)
	case UUID:
		if canonical, ok := bind.CanonicalUUID(text); ok {
			return textOf([]byte(canonical))
		}
		return schema.Value{}, errors.New("is not a UUID")
	}
	return textOf(data)
}

// binary is given as many bytes as a type of fixed size has.
func (f Format) binary(data []byte) (schema.Value, error) {
	switch f.Type {
	case Bool:
		return boolOf(data[0] != 0)
	case Int2:
		return intOf(int64(int16(be.Uint16(data))))
	case Int4:
		return intOf(int64(int32(be.Uint32(data))))
	case Int8:
		return intOf(int64(be.Uint64(data)))
	case Float4: // by its shortest digits, which are fewer than those of the same number in 64 bits
		return textFloat(strconv.FormatFloat(float64(math.Float32frombits(be.Uint32(data))), 'g', -1, 32))
	case Float8:
		return floatOf(math.Float64frombits(be.Uint64(data)))
	case Numeric:
		return f.keepingLong(binaryNumeric(data))
	case Date:
		return dateOf(int64(int32(be.Uint32(data))) + epochDay)
	case Timestamp, Timestamptz:
		return f.binaryInstant(int64(be.Uint64(data)))
	case Interval:
		return f.interval(data)
	case UUID:
		return textOf([]byte(uuid.UUID(data).String()))
	}
	return intOf(int64(be.Uint32(data))) // the kinds of object ids
}

var (
	errArray    = errors.New(`is not an array of one dimension, such as {a,"b c"}`)
	errElements = fmt.Errorf("has more than %d elements", schema.MaxListValues)
)

func (f Format) binaryElements(data []byte) ([]schema.Value, error) {
	const head, dimension = 12, 8
	if len(data) == head && be.Uint32(data) == 0 {
		return []schema.Value{}, nil
	}
	if len(data) < head+dimension || be.Uint32(data) != 1 {
		return nil, errArray
	}
	count := be.Uint32(data[head:])
	if count > schema.MaxListValues {
		return nil, errElements
	}
	f.Type, data = OID(be.Uint32(data[8:])), data[head+dimension:]
	if f.Type.Type().Element != 0 {
		return nil, errArray
	}
	elements := []schema.Value{}
	for range count {
		if len(data) < 4 {
			return nil, errLength
		}
		size := int(int32(be.Uint32(data)))
		if data = data[4:]; size < -1 || size > len(data) {
			return nil, errLength
		}
		var v schema.Value
		if size >= 0 {
			var err error
			if v, err = f.scalar(data[:size]); err != nil {
				return nil, fmt.Errorf("has an element that %w", err)
			}
			data = data[size:]
		}
		elements = append(elements, v)
	}
	if len(data) > 0 {
		return nil, errLength
	}
	return elements, nil
}

func (f Format) textElements(text string) ([]schema.Value, error) {
	rest, opened := strings.CutPrefix(strings.TrimSpace(text), "{")
	if !opened {
		return nil, errArray
	}
	elements := []schema.Value{}
	for more := strings.TrimSpace(rest) != "}"; more; {
		element, null, after, ok := cutElement(strings.TrimSpace(rest))
		if rest, more = strings.CutPrefix(after, ","); !ok || !more && rest != "}" {
			return nil, errArray
		}
		if len(elements) == schema.MaxListValues {
			return nil, errElements
		}
		var v schema.Value
		if !null {
			var err error
			if v, err = f.scalar(element); err != nil {
				return nil, fmt.Errorf("has an element that %w", err)
			}
		}
		elements = append(elements, v)
	}
	return elements, nil
}

// cutElement reads the element with which a text begins.
func cutElement(text string) (element []byte, null bool, rest string, ok bool) {
	if !strings.HasPrefix(text, `"`) {
		end := max(strings.IndexAny(text, `,{}"\`), 0)
		bare := strings.TrimSpace(text[:end])
		return []byte(bare), strings.EqualFold(bare, "null"), text[end:], bare != ""
	}
	for i := 1; i < len(text); i++ {
		if text[i] == '"' {
			return element, false, strings.TrimSpace(text[i+1:]), true
		}
		if text[i] == '\\' && i+1 < len(text) {
			i++
		}
		element = append(element, text[i])
	}
	return nil, false, "", false
}

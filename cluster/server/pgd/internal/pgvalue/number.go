package pgvalue

import (
	"bytes"
	"errors"
	"fmt"
	"math/big"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// AppendFloat appends the shortest text that reads back as the same number, with an exponent where PostgreSQL has one.
func AppendFloat(dst []byte, f float64) []byte { return scalar.AppendSQLFloat(dst, f) }

// A binary numeric is its count of groups, the power of 10,000 of the first, its sign, its scale, and the groups of four digits.
const (
	numericHead                    = 8
	positive, negative, notANumber = 0, 0x4000, 0xc000
)

// appendBinaryNumeric takes a text such as -19.99.
func appendBinaryNumeric(dst, text []byte) []byte {
	text, minus := bytes.CutPrefix(text, []byte("-"))
	whole, decimals, _ := bytes.Cut(text, []byte("."))
	digit := func(i int) uint16 { // 0 is the first decimal
		switch {
		case i < -len(whole) || i >= len(decimals):
			return 0
		case i < 0:
			return uint16(whole[len(whole)+i] - '0')
		}
		return uint16(decimals[i] - '0')
	}
	head := len(dst)
	dst = append(dst, make([]byte, numericHead)...)
	end, weight := len(dst), 0
	for i := -(len(whole) + 3) / 4 * 4; i < len(decimals); i += 4 {
		group := digit(i)*1000 + digit(i+1)*100 + digit(i+2)*10 + digit(i+3)
		if len(dst) == head+numericHead {
			if group == 0 {
				continue
			}
			weight = -i/4 - 1
		}
		if dst = be.AppendUint16(dst, group); group != 0 {
			end = len(dst)
		}
	}
	for i, field := range [...]int{(end - head - numericHead) / 2, weight, pick(minus, negative, positive), len(decimals)} {
		be.PutUint16(dst[head+2*i:], uint16(field))
	}
	return dst[:end]
}

var errDigits = fmt.Errorf("has more than 18 digits or %d decimals", schema.MaxScale)

// maxDigits bounds the work on a number, which may have many zeros before it is found to fit.
const maxDigits = 400

func binaryNumeric(data []byte) (schema.Value, error) {
	if len(data) < numericHead || len(data) != numericHead+2*int(be.Uint16(data)) {
		return schema.Value{}, errLength
	}
	groups, weight, sign, scale := int(be.Uint16(data)), int(int16(be.Uint16(data[2:]))), be.Uint16(data[4:]), int(be.Uint16(data[6:]))
	switch {
	case sign == notANumber:
		return schema.Value{}, nil
	case sign != positive && sign != negative:
		return schema.Value{}, errInfinite
	case 4*groups > maxDigits:
		return schema.Value{}, errDigits
	}
	digits := []byte(pick(sign == negative, "-0", "0"))
	for data = data[numericHead:]; len(data) > 0; data = data[2:] {
		if be.Uint16(data) > 9999 {
			return schema.Value{}, errNumber
		}
		digits = fmt.Appendf(digits, "%04d", be.Uint16(data))
	}
	return decimalOf(string(digits), 4*(groups-weight-1), scale)
}

var errNumber, errInfinite = errors.New("is not a number"), errors.New("is infinite")

func textNumeric(text string) (schema.Value, error) {
	mantissa, exponent, scientific := strings.Cut(strings.ToLower(text), "e")
	power, err := strconv.ParseInt(exponent, 10, 16)
	whole, decimals, _ := strings.Cut(mantissa, ".")
	switch digits := whole + decimals; {
	case mantissa == "nan":
		return schema.Value{}, nil
	case strings.HasPrefix(strings.TrimLeft(mantissa, "+-"), "inf"):
		return schema.Value{}, errInfinite
	case scientific && err != nil, strings.Trim(digits, "+-") == "", strings.Trim(decimals, "0123456789") != "":
		return schema.Value{}, errNumber
	default:
		return decimalOf(digits, len(decimals)-int(power), len(decimals)-int(power))
	}
}

// longNumberError is errDigits with the number.
type longNumberError struct {
	error
	text string
}

func longNumber(digits string, scale int) error {
	n, isNumber := new(big.Rat).SetString(fmt.Sprintf("%se%d", digits, -min(scale, maxDigits)))
	if !isNumber || scale > maxDigits {
		return errDigits
	}
	return longNumberError{errDigits, n.FloatString(scale)}
}

// keepingLong passes on the result of reading a numeric, as Format.KeepsLongNumbers says.
func (f Format) keepingLong(v schema.Value, err error) (schema.Value, error) {
	if long, ok := errors.AsType[longNumberError](err); ok && f.KeepsLongNumbers {
		return schema.Value{Kind: schema.KindText, S: long.text}, nil
	}
	return v, err
}

// decimalOf returns digits, of which scale are decimals. It keeps as many decimals as were written, but for zeros that do not fit.
func decimalOf(digits string, scale, written int) (schema.Value, error) {
	if len(digits) > maxDigits || scale < -maxDigits {
		return schema.Value{}, errDigits
	}
	wanted := min(max(written, 0), schema.MaxScale)
	if scale < wanted {
		digits, scale = digits+strings.Repeat("0", wanted-scale), wanted
	}
	for {
		n, err := strconv.ParseInt(digits, 10, 64)
		spare := scale > 0 && strings.HasSuffix(digits, "0")
		switch {
		case errors.Is(err, strconv.ErrSyntax):
			return schema.Value{}, errNumber
		case err == nil && n == 0:
			return schema.Value{Kind: pick(wanted == 0, schema.KindInt, schema.KindDecimal), Scale: uint8(wanted)}, nil
		case spare && (err != nil || scale > wanted):
			digits, scale = digits[:len(digits)-1], scale-1
		case err != nil, scale > schema.MaxScale:
			return schema.Value{}, longNumber(digits, scale)
		default:
			return schema.Value{Kind: pick(scale == 0, schema.KindInt, schema.KindDecimal), I: n, Scale: uint8(scale)}, nil
		}
	}
}

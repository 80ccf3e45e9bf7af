package source

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// CellKind is the kind of a value in JSON.
type CellKind uint8

// The kinds of cells.
const (
	CellNull CellKind = iota
	CellBool
	CellNumber
	CellText
	CellSet
)

// Hint is what a protocol knows about a column, whatever its first value looks like. It guides type inference.
type Hint uint8

// The hints, which are bits.
const (
	HoldsText   Hint = 1 << iota // a new column is TEXT
	HoldsNumber                  // a new column is numeric, even if the number comes as a string
	FixedName                    // the name is one of the few that the protocol defines, and does not count towards the source's budget
)

// Cell is one JSON value of a Row, with the name of the attribute or property that it is for.
type Cell struct {
	Name string
	Kind CellKind
	Hint Hint
	Text string   // UTF-8: a text, true or false, or a number as JSON has it
	Set  []string // UTF-8
	// Objects has bit i if the value was flattened from an object whose name is the first i bytes of Name.
	Objects uint64

	field *field // its column; set by tablesOf
}

// exactDigits is how many decimal digits survive a round trip through a float64.
const exactDigits = 15

// inferType returns the type for a column that must hold this value, and earlier values of the type seen (the zero type if there were
// none). The first value decides whether it is a number, a time, a text, a boolean or a set. Later ones can only widen a number, or a DATE
// to a TIMESTAMP.
func (c *Cell) inferType(seen schema.Type) schema.Type {
	switch isNew := seen.Kind == schema.KindNull; {
	case isNew && c.Hint&HoldsText != 0 && (c.Kind == CellNumber || c.Kind == CellText && c.Text != ""):
		return textType
	case isNew && (c.Kind == CellNumber || c.Hint&HoldsNumber != 0 && c.isNumber()):
		return numberType(c.Text)
	case isNew && c.Hint&HoldsNumber != 0: // "n/a" is left out, and decides no type
	case seen.Numeric() && c.isNumber():
		return schema.Widen(seen, roundedType(c.Text))
	case c.Kind == CellText && (seen.Kind == schema.KindNull || seen.Kind == schema.KindDate) && c.Text != "":
		if t := textOrTime(c.Text); seen.Kind == schema.KindNull || t.Kind == schema.KindTimestamp {
			return t
		}
	case seen.Kind != schema.KindNull: // the type stays
	case c.Kind == CellBool:
		return schema.Type{Kind: schema.KindBool}
	case c.Kind == CellSet && len(c.Set) > 0:
		return schema.Type{Kind: schema.KindSet}
	}
	return seen
}

var plainNumber = regexp.MustCompile(`^(-?(0|[1-9][0-9]*)(\.[0-9]+)?)?$`)

// isNonNumericText says whether the cell is a string that would not survive conversion to a number, such as "abc", the postcode "01234" or
// the dialling code "+47".
func (c *Cell) isNonNumericText() bool { return c.Kind == CellText && !plainNumber.MatchString(c.Text) }

// isNumber says whether the cell is a number, or a text that is nothing but one.
func (c *Cell) isNumber() bool {
	return c.Kind == CellNumber || c.Kind == CellText && c.Text != "" && !c.isNonNumericText()
}

// roundedType is numberType for a number that may be rounded to the largest scale that a source infers. So a computed amount such as 19.99
// / 1.19 does not turn a column of exact amounts into a FLOAT. Only a number that is too large for a DECIMAL does.
func roundedType(number string) schema.Type {
	t := numberType(number)
	if t.Kind != schema.KindFloat {
		return t
	}
	f, err := strconv.ParseFloat(number, 64)
	if err != nil {
		return t
	}
	for _, scale := range slices.Backward(typing.TrackingScales) {
		if rounded := numberType(strconv.FormatFloat(f, 'f', int(scale), 64)); rounded.Kind != schema.KindFloat {
			return rounded
		}
	}
	return t
}

// widened returns the type that an existing column gets for values of the type seen. It never turns a number or a time into a TEXT.
func widened(have, seen schema.Type) schema.Type {
	if have.Numeric() && seen.Numeric() || have.Kind == schema.KindDate && seen.Kind == schema.KindTimestamp {
		return schema.Widen(have, seen)
	}
	return have
}

// normaliseNumber rewrites a JSON number without an exponent and without floating-point noise: 59.970000000000006 becomes 59.97. Numbers
// beyond 1e15 stay as they are.
func normaliseNumber(number string) string {
	if !strings.ContainsAny(number, "eE") && (len(number) <= exactDigits+1 || !strings.Contains(number, ".")) {
		return number
	}
	f, err := strconv.ParseFloat(number, 64)
	if err != nil || f > 1e15 || f < -1e15 {
		return number
	}
	f, _ = strconv.ParseFloat(strconv.FormatFloat(f, 'e', exactDigits-1, 64), 64)
	return strconv.FormatFloat(f, 'f', -1, 64)
}

// numberType infers INT, DECIMAL or FLOAT for a JSON number.
func numberType(number string) schema.Type {
	number = normaliseNumber(number)
	whole, decimals, _ := strings.Cut(strings.TrimPrefix(number, "-"), ".")
	decimals = strings.TrimRight(decimals, "0")
	if strings.ContainsAny(number, "eE") {
		return schema.Type{Kind: schema.KindFloat}
	}
	if decimals == "" && len(whole) > schema.MaxScale {
		if _, err := strconv.ParseInt(number, 10, 64); err != nil {
			return schema.Type{Kind: schema.KindFloat}
		}
	}
	return typing.NumberType(len(whole), len(decimals), typing.TrackingScales)
}

// isISO says whether a text begins like an ISO 8601 date. Other formats are ambiguous, and are not taken for dates.
func isISO(text string) bool {
	return len(text) >= len("2006-01-02") && text[4] == '-' && text[7] == '-' && strings.Trim(text[:4], "0123456789") == ""
}

func textOrTime(text string) schema.Type {
	if !isISO(text) {
		return textType
	}
	if _, plain := calendar.PlainForm(strings.TrimRight(text, " \t\r\n")); !plain {
		return textType
	}
	if len(text) == len("2006-01-02") {
		return schema.Type{Kind: schema.KindDate}
	}
	return instantType
}

// round converts a number that has more decimals than an INT or DECIMAL type holds. Halves go away from zero.
func (c *Cell) round(t schema.Type) (v schema.Value, ok bool) {
	if t.Kind != schema.KindInt && t.Kind != schema.KindDecimal || !c.isNumber() {
		return v, false
	}
	whole, decimals, _ := strings.Cut(normaliseNumber(c.Text), ".")
	if len(decimals) <= int(t.Scale) || strings.ContainsAny(decimals, "eE") {
		return v, false
	}
	truncated, err := scalar.ParseFixed(strings.TrimSuffix(whole+"."+decimals[:t.Scale], "."), t.Scale)
	if err != nil || truncated == math.MaxInt64 || truncated == math.MinInt64 {
		return v, false
	}
	v = schema.Value{Kind: t.Kind, Scale: t.Scale, I: truncated}
	switch {
	case decimals[t.Scale] < '5':
	case strings.HasPrefix(whole, "-"):
		v.I--
	default:
		v.I++
	}
	return v, true
}

// convert returns the cell as a value of a type, without rounding. The empty text is null in every type but TEXT.
func (c *Cell) convert(t schema.Type, zone *calendar.Zone) (v schema.Value, fits bool) {
	switch {
	case c.Kind == CellNull, c.Kind == CellText && c.Text == "" && t.Kind != schema.KindText:
		return schema.Value{}, true
	case t.Kind == schema.KindSet && c.Kind == CellSet:
		return setOf(c.Set)
	case t.Kind == schema.KindSet:
		return setOf([]string{c.Text})
	case c.Kind == CellSet:
		return schema.Value{}, len(c.Set) == 0
	}
	var err error
	v.Kind = t.Kind
	v.Scale = t.Scale
	switch t.Kind {
	case schema.KindText:
		v.S = c.Text
	case schema.KindKey:
		v.I = int64(scalar.HashKey(c.Text))
	case schema.KindInt, schema.KindDecimal:
		text := c.Text
		if c.Kind == CellNumber {
			text = normaliseNumber(text)
		}
		v.I, err = scalar.ParseFixed(text, t.Scale)
	case schema.KindFloat:
		v.F, err = scalar.ParseFloat(c.Text)
	case schema.KindBool:
		var is bool
		is, err = scalar.ParseBool(c.Text)
		if is {
			v.I = 1
		}
	default:
		return c.convertTime(t, zone)
	}
	return v, err == nil && v.F-v.F == 0 // neither NaN nor infinite
}

func (c *Cell) convertTime(t schema.Type, zone *calendar.Zone) (v schema.Value, fits bool) {
	read := scalar.ParseInstant
	v.Kind = t.Kind
	if t.Kind == schema.KindDate {
		read = scalar.ParseDay
	}
	if !isISO(c.Text) {
		return v, false
	}
	var err error
	v.I, err = read(c.Text, zone)
	return v, err == nil
}

func setOf(values []string) (schema.Value, bool) {
	set := slices.Compact(slices.Sorted(slices.Values(values)))
	tooLong := slices.ContainsFunc(set, func(s string) bool { return len(s) > schema.MaxSetValueBytes })
	return schema.Value{Kind: schema.KindSet, Set: set}, !tooLong && len(set) <= schema.MaxSetValues
}

// idOf returns the deduplication id of an event whose ID property has this value.
func idOf(v schema.Value) uint64 {
	switch v.Kind {
	case schema.KindKey:
		return uint64(v.I)
	case schema.KindInt:
		return scalar.HashKey(strconv.FormatInt(v.I, 10))
	}
	return scalar.HashKey(v.S)
}

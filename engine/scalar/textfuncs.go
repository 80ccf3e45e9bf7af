package scalar

import (
	"errors"
	"fmt"
	"strings"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The functions that mend texts. No result is made that is longer than a TEXT may be: its length is known before.

// errLong is the error of a text that would be longer than a TEXT may be; it concerns one row.
func errLong(fn string) error {
	return &CastError{To: plan.Of(schema.KindText), Reason: fmt.Sprintf("%s would make a text of more than %d bytes", fn, schema.MaxTextBytes)}
}

var mendFunctions = map[plan.Fn]function{
	plan.FnTrim:      func(a []Value) (Value, error) { return trimmed(a), nil },
	plan.FnReplace:   replace,
	plan.FnSubstring: func(a []Value) (Value, error) { return substring(a), nil },
	plan.FnSplit:     split,
}

// trimmed cuts blanks off both ends, or the characters of a second text.
func trimmed(a []Value) Value {
	if len(a) == 1 {
		return Text(strings.TrimSpace(a[0].S))
	}
	return Text(strings.Trim(a[0].S, a[1].S))
}

// textOrNull returns the result of a function of package text, whose bytes must not change afterwards.
func textOrNull(b []byte, ok bool) Value {
	if !ok {
		return Value{}
	}
	return Text(text.String(b))
}

func replace(a []Value) (Value, error) {
	out, ok := text.AppendReplace(make([]byte, 0, len(a[0].S)), text.Bytes(a[0].S), text.Bytes(a[1].S), text.Bytes(a[2].S), schema.MaxTextBytes)
	if !ok {
		return Value{}, errLong("replace")
	}
	return Text(text.String(out)), nil
}

func substring(a []Value) Value {
	start, ok := a[1].Num.Fits(0)
	length := int64(text.ToEnd)
	if ok && len(a) > 2 {
		length, ok = a[2].Num.Fits(0)
	}
	if !ok {
		return Value{}
	}
	return textOrNull(text.Substring(text.Bytes(a[0].S), start, length))
}

// split returns the parts of a text between separators, without blanks round them: all that are not empty as a SET, or
// the n-th as a TEXT, from the end if n is below 0.
func split(a []Value) (Value, error) {
	s, by := a[0].S, a[1].S
	if by == "" {
		return Value{}, nil
	}
	if len(a) > 2 {
		return part(s, by, a[2].Num), nil
	}
	var parts []string
	for p := range strings.SplitSeq(s, by) {
		if p = strings.TrimSpace(p); p == "" {
			continue
		}
		if parts = append(parts, p); len(parts) > schema.MaxSetValues {
			break
		}
	}
	if err := CheckSet(parts); err != nil {
		return Value{}, &CastError{To: plan.Of(schema.KindSet), Reason: err.Error()}
	}
	return NewSet(parts), nil
}

func part(s, by string, which exact.Number) Value {
	n, ok := which.Fits(0)
	if !ok {
		return Value{}
	}
	return textOrNull(text.Part(text.Bytes(s), text.Bytes(by), n))
}

// concat joins texts; a null is left out.
func concat(args []eval) eval {
	return func(r Row) (Value, error) {
		got, size := make([]string, 0, len(args)), 0
		for _, a := range args {
			v, err := a(r)
			if err != nil {
				return Value{}, err
			}
			if size += len(v.S); size > schema.MaxTextBytes {
				return Value{}, errLong("concat")
			}
			got = append(got, v.S)
		}
		return Text(strings.Join(got, "")), nil
	}
}

// setOf makes a set; a null is left out.
func setOf(args []eval) eval {
	return func(r Row) (Value, error) {
		var got []string
		for _, a := range args {
			v, err := a(r)
			if err != nil {
				return Value{}, err
			}
			if !v.Null() {
				got = append(got, v.S)
			}
		}
		if err := CheckSet(got); err != nil {
			return Value{}, &CastError{To: plan.Of(schema.KindSet), Reason: err.Error()}
		}
		return NewSet(got), nil
	}
}

func constText(x *plan.Call, i int) string {
	if i < len(x.Args) {
		if k, ok := plan.AsConst(x.Args[i]); ok {
			return k.Value.S
		}
	}
	return ""
}

// parseDate reads a text by a pattern, as a DATE or a TIMESTAMP. What does not fit is null, or where a third argument
// says so the row's error.
func (c *compiler) parseDate(x *plan.Call) (function, error) {
	pattern, err := calendar.ParsePattern(constText(x, 1))
	if err != nil {
		return nil, err
	}
	zone := c.env.Zone
	if c.env.File != nil {
		zone = c.env.File.Zone(x)
	}
	return read(x, func(s string) (Value, error) {
		if x.T.Kind == schema.KindDate {
			day, err := pattern.Day(s)
			return whole(schema.KindDate, day), err
		}
		ms, _, err := pattern.Parse(s, zone)
		return whole(schema.KindTimestamp, ms), err
	}), nil
}

// parseNumber reads a number as people write it, by its decimal mark.
func parseNumber(x *plan.Call) (function, error) {
	mark := Point
	if constText(x, 1) == "," {
		mark = Comma
	}
	return read(x, func(s string) (Value, error) {
		n, err := ReadNumber(s, mark)
		return Value{Value: schema.Value{Kind: schema.KindDecimal}, Num: n}, err
	}), nil
}

// read returns a function that reads its first argument. With three of them what cannot be read is the row's error.
func read(x *plan.Call, f func(string) (Value, error)) function {
	const argumentsOfMust = 3
	must := len(x.Args) == argumentsOfMust
	return func(a []Value) (Value, error) {
		if strings.TrimSpace(a[0].S) == "" {
			return Value{}, nil
		}
		v, err := f(a[0].S)
		switch {
		case err == nil:
			return v, nil
		case must:
			return Value{}, &CastError{To: x.T, Reason: unread(x.Fn, a[0].S, err)}
		}
		return Value{}, nil
	}
}

func unread(fn plan.Fn, s string, err error) string {
	switch {
	case fn == plan.FnParseDate:
		return Quote(s) + " is no date: " + err.Error()
	case errors.Is(err, exact.ErrSyntax):
		return Quote(s) + " is not a number"
	}
	return Quote(s) + " is not a number: " + err.Error()
}

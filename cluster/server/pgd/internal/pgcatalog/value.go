package pgcatalog

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The types that values have here, and their forms in Go. nil is null in each, and the type 0 has no other value.
const (
	boolean = pgvalue.Bool        // bool
	integer = pgvalue.Int4        // int64, as the next four
	bigint  = pgvalue.Int8        //
	oid     = pgvalue.ObjectID    // regclass and its like are oids that are written as names
	date    = pgvalue.Date        // days
	instant = pgvalue.Timestamptz // ms
	float   = pgvalue.Float8      // float64
	text    = pgvalue.Text        // string
	untyped = pgvalue.Unknown     // string: a text in quotes, which takes the type of its place
	texts   = pgvalue.TextArray   // []any, as all arrays
)

// held returns the type in which values of a type are held.
func held(t pgvalue.OID) pgvalue.OID {
	switch t {
	case 0, untyped, boolean, integer, bigint, oid, date, instant, float, pgvalue.Regclass, pgvalue.Regtype, pgvalue.Regproc, pgvalue.Regnamespace:
		return t
	case pgvalue.Int2:
		return integer
	case pgvalue.Float4, pgvalue.Numeric:
		return float
	case pgvalue.Timestamp:
		return instant
	}
	if element := elementOf(t); element != 0 {
		return arrayOf(held(element))
	}
	return text
}

func elementOf(t pgvalue.OID) pgvalue.OID { return t.Type().Element }

func arrayOf(t pgvalue.OID) pgvalue.OID { return cmp.Or(t.Type().Array, texts) }

// numbers has a type behind those that it can stand for.
var numbers = []pgvalue.OID{pgvalue.Regnamespace, pgvalue.Regproc, pgvalue.Regtype, pgvalue.Regclass, integer, oid, bigint, float}

func isWhole(t pgvalue.OID) bool { return t != float && slices.Contains(numbers, t) }

// common returns the type in which values of two types meet. Text can stand for any.
func common(a, b pgvalue.OID) pgvalue.OID {
	i, k := slices.Index(numbers, a), slices.Index(numbers, b)
	switch {
	case a == b, b == 0, b == untyped && a != 0:
		return a
	case a == 0, a == untyped:
		return b
	case i >= 0 && k >= 0:
		return numbers[max(i, k)]
	case elementOf(a) != 0 && elementOf(b) != 0:
		return arrayOf(common(elementOf(a), elementOf(b)))
	case a == date && b == instant, a == instant && b == date:
		return instant
	}
	return text
}

// conversion returns the function that turns a value, not null, into one of another type. It is nil if the value stays as it is.
func (e *evaluation) conversion(from, to pgvalue.OID) func(any) any {
	isText := from == text || from == untyped
	switch {
	case from == to, from == 0, to == 0, isText && (to == text || to == untyped), isWhole(from) && isWhole(to):
		return nil
	case to == text, to == untyped:
		return func(v any) any { return e.textOf(v, from) }
	case isText:
		return func(v any) any { return e.read(v.(string), to) }
	case isWhole(from) && to == float:
		return func(v any) any { return float64(v.(int64)) }
	case from == float && isWhole(to):
		return func(v any) any { return e.read(strconv.FormatFloat(math.Round(v.(float64)), 'f', 0, 64), bigint) }
	case from == boolean && isWhole(to):
		return func(v any) any { return map[any]int64{true: 1}[v] }
	case from == date && to == instant:
		return func(v any) any { return e.Zone.Midnight(v.(int64)) }
	case from == instant && to == date:
		return func(v any) any { return e.Zone.DayOf(v.(int64)) }
	case elementOf(from) != 0 && elementOf(to) != 0:
		return e.eachElement(e.conversion(elementOf(from), elementOf(to)))
	}
	return func(v any) any { return e.read(e.textOf(v, from), to) }
}

func (e *evaluation) eachElement(convert func(any) any) func(any) any {
	if convert == nil {
		return nil
	}
	return func(v any) any {
		out := e.newValues(len(v.([]any)))
		for i, element := range v.([]any) {
			if element != nil {
				out[i] = convert(element)
			}
		}
		return out
	}
}

func (e *evaluation) newValues(n int) []any {
	const valueBytes = 24
	e.allocate(valueBytes * (n + 1))
	return make([]any, n)
}

// read returns the value of a type that a text stands for.
func (e *evaluation) read(written string, to pgvalue.OID) any {
	e.allocate(len(written))
	if to == pgvalue.Regnamespace || to == pgvalue.Regclass || to == pgvalue.Regtype || to == pgvalue.Regproc {
		if found := e.objectNamed(written, to); found != nil || e.tolerant { // tools name system tables, which have no numbers here
			return found
		}
		fail(diag.New(diag.Name, diag.Span{}, "there is no %s %.64q", to.Type().Name, written))
	}
	if element := elementOf(to); element != 0 && element != text {
		return e.conversion(texts, to)(e.read(written, texts))
	}
	v, err := pgvalue.Format{Type: to, Zone: e.Zone}.Decode([]byte(written))
	if err != nil {
		fail(diag.New(diag.Type, diag.Span{}, "the text %.64q %v", written, err))
	}
	return e.fromClient(v, to)
}

// fromClient returns a parameter as a value of the type in which it is held.
func (e *evaluation) fromClient(v pgvalue.Value, t pgvalue.OID) any {
	if v.Elements != nil {
		out := e.newValues(len(v.Elements))
		for i, element := range v.Elements {
			out[i] = e.fromClient(pgvalue.Value{Value: element}, elementOf(t))
		}
		return out
	}
	switch {
	case v.Null():
		return nil
	case v.Kind == schema.KindText:
		if convert := e.conversion(text, t); convert != nil {
			return convert(v.S)
		}
		return v.S
	case t == boolean:
		return v.I != 0
	case t == float:
		return floatOf(bind.ValueText(v.Value), diag.Span{})
	case v.Kind == schema.KindDuration:
		return calendar.FormatDuration(v.I)
	case t == text: // an element of another type than its array was said to have
		fail(diag.New(diag.Type, diag.Span{}, "an array of texts has an element that is no text"))
	}
	return v.I
}

// floatOf refuses a number that would print with other digits than it was written with.
func floatOf(written string, at diag.Span) float64 {
	digits := func(number string) string {
		mantissa, _, _ := strings.Cut(strings.ToLower(number), "e")
		return strings.Trim(strings.ReplaceAll(mantissa, ".", ""), "-0")
	}
	f, err := strconv.ParseFloat(written, 64)
	if err != nil || digits(written) != digits(strconv.FormatFloat(f, 'e', -1, 64)) {
		unsupported(at, fmt.Sprintf("%.40s, which is no float8,", written))
	}
	return f
}

func (e *evaluation) textOf(v any, t pgvalue.OID) string {
	switch v := v.(type) {
	case string:
		return v
	case float64:
		return string(pgvalue.AppendFloat(nil, v))
	case []any:
		out := []byte{'{'}
		for _, element := range v {
			if element == nil {
				out = append(out, "NULL,"...)
				continue
			}
			written := e.textOf(element, elementOf(t))
			e.allocate(4 * (len(written) + 1))
			out = append(scalar.AppendSQLElement(out, []byte(written)), ',')
		}
		return strings.TrimSuffix(string(out), ",") + "}"
	case int64:
		if t == date {
			return calendar.FormatDate(v)
		} else if t == instant {
			return string(pgvalue.AppendInstant(nil, v, e.Zone))
		} else if name := e.nameOfObject(v, t); name != "" {
			return name
		}
	}
	return fmt.Sprint(v)
}

// lastName reads a name that may have a schema before it.
func lastName(written string) (namespace, name string) {
	for s := pglex.New(written); s.Token.IsName(); s.Take(".") {
		namespace, name = name, s.Next().Text
	}
	return namespace, name
}

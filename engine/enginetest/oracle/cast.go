package oracle

import (
	"encoding/json"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// tryCast is TRY_CAST: null where the value does not fit. Texts are read as literals of the language are
// written, spaces round them ignored; numbers are rounded, halves away from zero.
func (c *compiler) tryCast(e *ast.TryCast, sc scope) (node, error) {
	if e.Strict {
		return c.strictCast(e, sc)
	}
	x, err := c.expr(e.X, sc)
	if err != nil {
		return x, err
	}
	t, f, err := c.casting(e, x)
	return mapped(x, t, func(_ *env, v val) val { return f(v) }), err
}

// casting returns the type of a cast, and what it makes of a value.
func (c *compiler) casting(e *ast.TryCast, x node) (typ, func(val) val, error) {
	st, err := schema.ParseType(e.Type.Name, e.Type.Args)
	if err != nil {
		return typ{}, nil, diag.New(diag.Type, e.Type.At, "%v", err)
	}
	t := typeOf(st)
	f := c.caster(x.t, t)
	if f == nil || x.calendar() {
		return t, nil, diag.New(diag.Type, e.At, "%s cannot be cast to %s", x.t, t)
	}
	return t, f, nil
}

func (c *compiler) caster(from, to typ) func(val) val {
	same := func(v val) val { return v }
	switch {
	case from.kind == kNull:
		return same
	case to.numeric() && to.kind != kFloat && from.kind == kFloat:
		return func(v val) val { return castNumber(shortest(v.r), to) }
	case to.numeric() && from.numeric():
		return func(v val) val { return castNumber(v.r, to) }
	case from.kind == to.kind:
		return same
	case to.kind == kText && from.kind != kindVersion:
		return func(v val) val { return text(c.textOf(from, v)) }
	case to.kind == kDate && from.kind == kTimestamp:
		return func(v val) val { return instant(c.db.zone.dayOf(v.i)) }
	case to.kind == kTimestamp && from.kind == kDate:
		return func(v val) val { return instant(c.db.zone.midnight(v.i)) }
	case from.kind == kText:
		return c.textCaster(to)
	}
	return nil
}

// sqlTextOf returns the TEXT that CAST and concat make of a value.
func (c *compiler) sqlTextOf(t typ, v val) string {
	switch t.kind {
	case kTimestamp:
		return strings.TrimSuffix(time.UnixMilli(v.i).In(c.db.zone.loc).Format("2006-01-02 15:04:05.999-07:00"), ":00")
	case kFloat:
		f, _ := v.r.Float64()
		if size := math.Abs(f); size != 0 && size < 1e-4 || size >= 1e15 {
			return strconv.FormatFloat(f, 'e', -1, 64)
		}
	}
	return c.textOf(t, v)
}

// textOf returns the TEXT that TRY_CAST makes of a value.
func (c *compiler) textOf(t typ, v val) string {
	if t.kind == kTimestamp {
		layout := "2006-01-02T15:04:05.000Z07:00"
		if v.i%1000 == 0 {
			layout = time.RFC3339
		}
		return time.UnixMilli(v.i).In(c.db.zone.loc).Format(layout)
	}
	return cellText(t, v)
}

var numberForm = regexp.MustCompile(`^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d{1,4})?$`)

func (c *compiler) textCaster(to typ) func(val) val {
	trim := func(v val) string { return strings.Trim(v.s, " \t\r\n") }
	switch {
	case to.numeric():
		return func(v val) val {
			s := trim(v)
			if !numberForm.MatchString(s) {
				return null
			}
			r, _ := new(big.Rat).SetString(s)
			return castNumber(r, to)
		}
	case to.kind == kBool:
		return func(v val) val {
			switch strings.ToLower(trim(v)) {
			case "true", "t", "yes", "y", "on", "1":
				return boolean(true)
			case "false", "f", "no", "n", "off", "0":
				return boolean(false)
			}
			return null
		}
	case to.kind == kSet: // as a file has it: a JSON array of texts, or one value
		return func(v val) val {
			var all []string
			if json.Unmarshal([]byte(v.s), &all) != nil || !strings.HasPrefix(trim(v), "[") {
				all = []string{v.s}
			}
			return val{ok: true, set: cleanSet(all)}
		}
	case to.kind == kDate || to.kind == kTimestamp:
		return func(v val) val { return c.castMoment(trim(v), to) }
	}
	return nil
}

// shortest is a FLOAT as it is printed: 2.55 is 2.55, not the nearest fraction of two.
func shortest(r *big.Rat) *big.Rat {
	f, _ := r.Float64()
	out, _ := new(big.Rat).SetString(strconv.FormatFloat(f, 'g', -1, 64))
	return out
}

func castNumber(r *big.Rat, to typ) val {
	if to.kind == kFloat {
		f, ok := toFloat(r)
		return val{ok: ok, r: f}
	}
	rounded, _ := new(big.Rat).SetString(r.FloatString(to.scale))
	unscaled := new(big.Rat).Mul(rounded, pow10(to.scale))
	return val{ok: unscaled.Num().IsInt64(), r: rounded}
}

// castMoment reads a day or an instant; a month is neither, and a text with a time of day is a DATE only
// if its clock shows midnight.
func (c *compiler) castMoment(s string, to typ) val {
	if len(s) > 10 && s[10] == 'T' { // files write instants as ISO does
		s = s[:10] + " " + s[11:]
	}
	m, ok := parseMoment(c.db.zone, s)
	switch {
	case !ok || len(s) < len("2026-04-01"):
		return null
	case to.kind == kTimestamp:
		return instant(c.start(m))
	case m.dateOnly:
		return instant(m.from)
	case midnightForm.MatchString(s[10:]):
		day, _ := parseMoment(c.db.zone, s[:10])
		return instant(day.from)
	}
	return null
}

var midnightForm = regexp.MustCompile(`^ 00:00(:00(\.0+)?)?(Z|[+-]|$)`)

package oracle

import (
	"encoding/json"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
)

// convert does the changes of types that a schema ends: the values of an old id are under the new one afterwards. One
// that is under way is nothing yet, because its name stands for the old id.
func (db *DB) convert(s *schema.Schema) {
	for _, conv := range s.Conversions {
		if conv.Pending {
			continue
		}
		for _, c := range db.contacts {
			if conv.Event == 0 {
				moveValue(db, c.attrs, schema.AttrID(conv.From), schema.AttrID(conv.To), conv)
				continue
			}
			for _, list := range [][]*event{c.events, c.objects} {
				for _, e := range list {
					if e.typ == conv.Event {
						moveValue(db, e.props, schema.PropID(conv.From), schema.PropID(conv.To), conv)
					}
				}
			}
		}
	}
}

func moveValue[ID comparable](db *DB, values map[ID]schema.Value, from, to ID, conv schema.Conversion) {
	v, ok := values[from]
	if !ok {
		return
	}
	delete(values, from)
	if v = db.retyped(v, conv.Type, conv.Lossy); !v.Null() {
		values[to] = v
	}
}

// retyped is what a stored value becomes under another type: what COPY reads its text as, where BOOL and numbers also make
// 1 of TRUE and TRUE of 1, or null if it does not fit. With lossy a number is rounded.
func (db *DB) retyped(stored schema.Value, t schema.Type, lossy bool) schema.Value {
	c := &compiler{db: db}
	from, to, v := typeOf(stored.Type()), typeOf(t), fromStored(stored)
	out := null
	switch f := c.caster(from, to); {
	case stored.Null(), from.kind == kText && v.s == "" && to.kind != kText:
	case to.kind == kKey && from.kind != kKey:
		out = val{ok: true, u: xxh3.HashString(written(from, v))}
	case to.kind == kSet && from.kind != kSet && from.kind != kText:
		out = val{ok: true, set: []string{written(from, v)}}
	case to.kind == kText && from.kind != kText:
		out = text(written(from, v))
	case to.kind == kBool && from.numeric():
		if v.r.Cmp(new(big.Rat)) == 0 || v.r.Cmp(big.NewRat(1, 1)) == 0 {
			out = boolean(v.r.Sign() != 0)
		}
	case to.numeric() && from.kind == kBool:
		if out = integer(int64(boolToInt(v.b))); to.kind == kDecimal {
			out = castNumber(out.r, to) // 1 has no place beside 18 decimals
		}
	case f != nil:
		if out = f(v); out.ok && !lossy && c.loses(from, to, v, out) {
			out = null
		}
	}
	return inColumn(out, t)
}

// written is a value as a CSV has it.
func written(t typ, v val) string {
	switch t.kind {
	case kFloat:
		f, _ := v.r.Float64()
		if abs := math.Abs(f); abs != 0 && (abs < 1e-6 || abs >= 1e21) {
			return strconv.FormatFloat(f, 'e', -1, 64)
		}
		return strconv.FormatFloat(f, 'f', -1, 64)
	case kTimestamp:
		return strings.Replace(cellText(t, v), ".000Z", "Z", 1)
	case kSet:
		var b strings.Builder
		enc := json.NewEncoder(&b)
		enc.SetEscapeHTML(false)
		_ = enc.Encode(append([]string{}, v.set...)) // texts always have a form
		return strings.TrimSpace(b.String())
	}
	return cellText(t, v)
}

// loses says whether a value would not read back as it was.
func (c *compiler) loses(from, to typ, was, is val) bool {
	if from.kind == kTimestamp && to.kind == kDate {
		return c.db.zone.midnight(is.i) != was.i
	}
	if !to.numeric() {
		return false
	}
	r := was.r
	switch {
	case from.kind == kText && to.kind == kFloat:
		return false
	case from.kind == kText:
		r, _ = new(big.Rat).SetString(strings.Trim(was.s, " \t\r\n"))
	case from.kind == kFloat && to.kind != kFloat:
		r = shortest(r)
	}
	if to.kind == kFloat && from.kind != kFloat {
		return shortest(is.r).Cmp(r) != 0
	}
	return is.r.Cmp(r) != 0
}

// inColumn is a value as a column of its type has it.
func inColumn(v val, t schema.Type) schema.Value {
	if !v.ok {
		return schema.Value{}
	}
	out := schema.Value{Kind: t.Kind, Scale: t.Scale, I: v.i, S: v.s, Set: v.set}
	switch t.Kind {
	case kBool:
		out.I = int64(boolToInt(v.b))
	case kKey:
		out.I = int64(v.u)
	case kFloat:
		out.F, _ = v.r.Float64()
	case kInt, kDecimal:
		out.I = new(big.Rat).Mul(v.r, pow10(int(t.Scale))).Num().Int64()
	}
	return out
}

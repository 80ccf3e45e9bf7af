package oracle

import (
	"math/big"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/zeebo/xxh3"
)

// dotted is a name with dots where an event is at hand: an attribute of its contact, a property of an event chosen
// before, a column of a look-up, or a property called so. Two of these at once are an error.
func (c *compiler) dotted(n *ast.Name, sc scope) (node, error) {
	first, rest := n.Parts[0].Name, joinNames(n.Parts[1:])
	var found []func() (node, error)
	if first == "contact" {
		found = append(found, func() (node, error) { return c.attribute(rest, n.Span(), sc) })
	}
	for _, a := range named(sc.seen, first) {
		found = append(found, func() (node, error) { return c.chosenProperty(a, rest, n.Span()) })
	}
	if t, ok := c.s().Table(first, false); ok {
		found = append(found, func() (node, error) { return c.lookedUp(t, rest, n.Span(), sc) })
	}
	if len(found) == 0 && !hasProperty(sc.types, joinNames(n.Parts)) {
		if x, ok, err := c.ofRow(n, sc); ok {
			return x, err
		}
	}
	if full := joinNames(n.Parts); len(found) == 0 || hasProperty(sc.types, full) {
		found = append(found, func() (node, error) { return c.property(sc.types, full, n.Span()) })
	}
	if len(found) > 1 {
		return node{}, diag.New(diag.Invalid, n.Span(), "%q could be several things; name one of them with AS", joinNames(n.Parts))
	}
	return found[0]()
}

// named are the events called so; those that are not there only if there are no others.
func named(seen []alias, name string) []alias {
	var out []alias
	for _, none := range []bool{false, true} {
		for _, a := range seen {
			if a.name == name && a.none == none {
				out = append(out, a)
			}
		}
		if len(out) > 0 {
			break
		}
	}
	return out
}

func hasProperty(types []*schema.EventType, name string) bool {
	for _, et := range types {
		if _, ok := propOf(et, name); ok {
			return true
		}
	}
	return false
}

// chosenProperty reads a property of an event that was chosen before.
func (c *compiler) chosenProperty(a alias, name string, at diag.Span) (node, error) {
	if a.none {
		return node{}, diag.New(diag.Invalid, at, "a step with NOT has no event")
	}
	n, err := c.property(a.types, name, at)
	read := n.ev
	n.ev = func(en *env) val {
		inner := *en
		inner.e = en.chosen[a.step]
		return read(&inner)
	}
	return n, err
}

// lookedUp reads a column of the row that the event's property of the key's name points to.
func (c *compiler) lookedUp(t *schema.Table, column string, at diag.Span, sc scope) (node, error) {
	key, err := c.property(sc.types, t.Key, at)
	if err != nil {
		return node{}, err
	}
	if sc.g != nil {
		return node{}, diag.New(diag.Invalid, at, "%s.%s is neither grouped nor in a total", t.Name, column)
	}
	if key.t.kind != kText && key.t.kind != kInt && key.t.kind != kKey {
		return node{}, diag.New(diag.Type, at, "a %s is no key of a look-up", key.t)
	}
	for i, col := range t.Columns {
		if col.Name == column {
			rows := c.db.lookups[t.ID]
			return mapped(key, typeOf(col.Type), func(_ *env, v val) val { return fromStored(rowOf(rows, key.t, v)[i]) }), nil
		}
	}
	if column == t.Key {
		rows := c.db.lookups[t.ID]
		return mapped(key, key.t, func(_ *env, v val) val {
			if rowOf(rows, key.t, v) == nil {
				return fromStored(schema.Value{})
			}
			return v
		}), nil
	}
	return node{}, diag.New(diag.Name, at, "look-up %q has no column %q", t.Name, column)
}

// rowOf finds a row by its key's text; of a KEY only the hash of the text is known.
func rowOf(rows map[string]lookupRow, t typ, v val) lookupRow {
	switch t.kind {
	case kText:
		return rows[v.s]
	case kInt:
		for decimals := range 3 {
			if row, ok := rows[v.r.FloatString(decimals)]; ok {
				return row
			}
		}
		return nil
	}
	for key, row := range rows {
		if xxh3.HashString(key) == v.u {
			return row
		}
	}
	return nil
}

// inList is x [NOT] IN LIST l: its texts are read as TRY_CAST reads them, but not rounded, and what does
// not fit equals nothing.
func (c *compiler) inList(e *ast.In, sc scope) (node, error) {
	t, ok := c.s().Table(e.List.Name, true)
	if !ok {
		return node{}, diag.New(diag.Name, e.List.At, "there is no list %q", e.List.Name)
	}
	x, err := c.expr(e.X, sc)
	if err != nil {
		return node{}, err
	}
	read, err := c.reader(x)
	if err != nil {
		return node{}, err
	}
	in := map[string]bool{}
	for _, s := range c.db.lists[t.ID] {
		if v := read(text(s)); v.ok {
			in[listKey(x.t, v)] = true
		}
	}
	out := mapped(x, typ{kind: kBool}, func(_ *env, v val) val { return boolean(in[listKey(x.t, v)]) })
	if len(in) == 0 { // as SQL's IN over nothing: false of null too
		out = constant(typ{kind: kBool}, boolean(false), e.At)
	}
	return negated(e.Not, out), nil
}

// listKey is the same for equal values and for no others.
func listKey(t typ, v val) string {
	switch t.kind {
	case kText:
		return v.s
	case kKey:
		return strconv.FormatUint(v.u, 16)
	case kDate, kTimestamp:
		return strconv.FormatInt(v.i, 10)
	}
	return v.r.RatString()
}

// reader reads a list's text as the type of what is looked for in it.
func (c *compiler) reader(x node) (func(val) val, error) {
	switch x.t.kind {
	case kText:
		return func(v val) val { return v }, nil
	case kKey:
		return func(v val) val { return val{ok: true, u: xxh3.HashString(v.s)} }, nil
	case kInt, kDecimal:
		return func(v val) val {
			s := strings.Trim(v.s, " \t\r\n")
			if !numberForm.MatchString(s) {
				return null
			}
			r, _ := new(big.Rat).SetString(s)
			rounded := castNumber(r, x.t)
			return val{ok: rounded.ok && rounded.r.Cmp(r) == 0, r: r}
		}, nil
	case kFloat, kDate, kTimestamp:
		return c.caster(typ{kind: kText}, x.t), nil
	}
	return nil, diag.New(diag.Type, x.at, "a %s is in no list", strings.ToLower(x.t.String()))
}

// ReadListed reads a text of a list as a type in a zone; false if it does not fit. Numbers are not rounded, but to
// FLOAT.
func ReadListed(zoneName, s string, t schema.Type) (schema.Value, bool) {
	z, err := loadZone(zoneName)
	if err != nil {
		return schema.Value{}, false
	}
	c := &compiler{db: &DB{zone: z}}
	read, err := c.reader(node{t: typeOf(t)})
	if err != nil {
		return schema.Value{}, false
	}
	v := read(text(s))
	if !v.ok {
		return schema.Value{}, false
	}
	out, err := c.stored(v, t, &ast.Literal{})
	return out, err == nil
}

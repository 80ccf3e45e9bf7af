package oracle

import (
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Changer is what a Target may also be: a system that takes writes of many rows. A system that is not one
// is spared them.
type Changer interface {
	// Change does UPDATE, DELETE FROM or a send under a clock and returns the number of contacts or events that it
	// changed. A contact whose new value does not fit stays as it was; the others change.
	Change(stmt ast.Stmt, nowMS int64) (int, error)
	// SetMembers adds contacts to a static segment or removes them. Ids that no contact has are passed over;
	// who is a member already keeps the instant of adding.
	SetMembers(segment string, ids []string, add bool, nowMS int64) error
}

// Change does UPDATE and DELETE FROM: of what SELECT with the same WHERE would show.
func (db *DB) Change(stmt ast.Stmt, nowMS int64) (int, error) {
	clock := max(nowMS, db.newest)
	c := &compiler{db: db, now: clock, clock: clock}
	switch s := stmt.(type) {
	case *ast.Update:
		return c.update(s)
	case *ast.TrackContacts:
		return c.send(s)
	case *ast.DeleteEvents:
		return c.deleteEvents(s)
	case *ast.DeleteContacts:
		return c.deleteContacts(s)
	}
	return 0, refuse(diag.Invalid, "UPDATE or DELETE FROM is expected")
}

func (c *compiler) update(s *ast.Update) (int, error) {
	if s.Table.Name != "contacts" {
		return 0, diag.New(diag.Name, s.Table.At, "there is no table %q", s.Table.Name)
	}
	ops, err := Assignments(s, c.s(), c.now)
	if err != nil {
		return 0, err
	}
	found, err := c.match(s.Where, c.contacts(), c.clock)
	if err != nil {
		return 0, err
	}
	changed := 0
	for _, en := range found {
		if c.db.Upsert(en.c.id, c.now, ops) == nil {
			changed++
		}
	}
	return changed, nil
}

func (c *compiler) deleteContacts(s *ast.DeleteContacts) (int, error) {
	found, err := c.match(s.Where, c.contacts(), c.clock)
	if err != nil {
		return 0, err
	}
	for _, en := range found {
		delete(c.db.contacts, en.c.id)
	}
	c.db.newest = c.clock
	return len(found), nil
}

func (c *compiler) deleteEvents(s *ast.DeleteEvents) (int, error) {
	src, err := c.source(s.From, nil)
	if err == nil && !src.scope.table {
		err = diag.New(diag.Invalid, s.From.At, "contacts are no events")
	}
	if err != nil {
		return 0, err
	}
	untilClock := src.rows
	src.rows = func(clock int64) []*env {
		all := untilClock(math.MaxInt64)
		for _, en := range all {
			en.clock = clock
		}
		return all
	}
	where := s.Where
	if ev, ok := c.db.schema.Event(s.From.Name); ok && !ev.Object && where != nil {
		where = withoutFutureByAge(where)
	}
	found, err := c.match(where, src, c.clock)
	if err != nil {
		return 0, err
	}
	gone := map[*event]bool{}
	for _, en := range found {
		gone[en.e] = true
	}
	for _, en := range found {
		is := func(e *event) bool { return gone[e] }
		en.c.events, en.c.objects = slices.DeleteFunc(en.c.events, is), slices.DeleteFunc(en.c.objects, is)
	}
	c.db.newest = c.now
	return len(found), nil
}

// withoutFutureByAge is rule 31.3: a term with NOT time WITHIN d matches no future event.
func withoutFutureByAge(x ast.Expr) ast.Expr {
	if b, ok := ast.Bare(x).(*ast.Binary); ok && (b.Op == ast.OpAnd || b.Op == ast.OpOr) {
		return &ast.Paren{X: &ast.Binary{Op: b.Op, X: withoutFutureByAge(b.X), Y: withoutFutureByAge(b.Y)}}
	}
	if !asksForAge(x, false) {
		return x
	}
	isPast := &ast.Binary{Op: ast.OpLe, X: &ast.Name{Parts: []ast.Ident{{Name: "time"}}}, Y: &ast.Call{Fn: ast.Ident{Name: "now"}}}
	return &ast.Paren{X: &ast.Binary{Op: ast.OpAnd, X: &ast.Paren{X: x}, Y: isPast}}
}

// asksForAge looks for a time WITHIN d that is negated, or that stands in anything but AND, OR and EXISTS.
func asksForAge(x ast.Expr, negated bool) (found bool) {
	if w, ok := x.(*ast.InWindow); ok {
		name, isName := ast.Bare(w.X).(*ast.Name)
		return negated && isName && name.Parts[len(name.Parts)-1].Name == "time" && w.Window.Kind == ast.WinWithin
	}
	inner := true
	switch x := x.(type) {
	case *ast.Paren, *ast.Exists:
		inner = negated
	case *ast.Unary:
		inner = !negated
	case *ast.Binary:
		inner = negated || x.Op != ast.OpAnd && x.Op != ast.OpOr
	}
	ast.Walk(x, func(part ast.Expr) bool {
		found = found || part != x && asksForAge(part, inner)
		return part == x && ast.Selectors(x) == nil
	})
	return found
}

// SetMembers changes a list; a deleted contact has left it.
func (db *DB) SetMembers(segment string, ids []string, add bool, nowMS int64) error {
	seg, ok := db.schema.Segment(segment)
	switch {
	case !ok:
		return refuse(diag.Name, "there is no segment %q", segment)
	case !seg.Static():
		return refuse(diag.Invalid, "segment %q is no list", segment)
	}
	db.newest = max(db.newest, nowMS)
	for _, id := range ids {
		c, ok := db.contacts[id]
		if !ok {
			continue
		}
		if _, in := c.lists[seg.ID]; !add {
			delete(c.lists, seg.ID)
		} else if !in {
			if c.lists == nil {
				c.lists = map[schema.SegmentID]int64{}
			}
			c.lists[seg.ID] = nowMS
		}
	}
	return nil
}

// Assignments returns what SET says: constants, or the old value plus or minus one.
func Assignments(s *ast.Update, sch *schema.Schema, nowMS int64) (map[schema.AttrID]Op, error) {
	db, err := New(sch)
	if err != nil {
		return nil, err
	}
	c := &compiler{db: db, now: nowMS, clock: nowMS}
	out := map[schema.AttrID]Op{}
	for _, a := range s.Set {
		attr, ok := sch.Attr(joinNames(a.Name.Parts))
		if !ok {
			return nil, diag.New(diag.Name, a.Name.Span(), "there is no attribute %q", joinNames(a.Name.Parts))
		}
		if out[attr.ID], err = c.assignment(a, attr.Type); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (c *compiler) assignment(a ast.Assign, t schema.Type) (Op, error) {
	b, ok := ast.Bare(a.X).(*ast.Binary)
	if !ok || b.Op != ast.OpAdd && b.Op != ast.OpSub || !equal(b.X, &a.Name) {
		v, err := c.assigned(a.X, t)
		if v.Null() {
			return Op{Kind: OpNull}, err
		}
		return Op{Kind: OpSet, Value: v}, err
	}
	if t.Kind == schema.KindSet {
		var v schema.Value
		var err error
		if _, several := b.Y.(*ast.Call); several {
			v, err = c.assigned(b.Y, t)
		} else if v, err = c.assigned(b.Y, schema.Type{Kind: schema.KindText}); true {
			v = schema.Value{Kind: schema.KindSet, Set: []string{v.S}}
		}
		op := Op{Kind: OpSetAdd, Value: v}
		if b.Op == ast.OpSub {
			op.Kind = OpSetRemove
		}
		return op, err
	}
	v, err := c.assigned(b.Y, t)
	if b.Op == ast.OpSub {
		v.I, v.F = -v.I, -v.F
	}
	return Op{Kind: OpAdd, Value: v}, err
}

// assigned is a constant as a value of a type.
func (c *compiler) assigned(e ast.Expr, t schema.Type) (schema.Value, error) {
	n, err := c.expr(e, scope{noData: true})
	if err != nil {
		return schema.Value{}, err
	}
	if n, err = c.adapt(n, typeOf(t)); err != nil {
		return schema.Value{}, err
	}
	v := n.ev(&env{db: c.db, clock: c.clock})
	if !v.ok {
		return schema.Value{}, nil
	}
	if n.t.kind != t.Kind && (!n.t.numeric() || !t.Numeric()) {
		return schema.Value{}, diag.New(diag.Type, e.Span(), "a %s does not fit in %s", n.t, t)
	}
	return c.stored(v, t, e)
}

func (c *compiler) stored(v val, t schema.Type, e ast.Expr) (schema.Value, error) {
	out := schema.Value{Kind: t.Kind, Scale: t.Scale, I: v.i, S: strings.Clone(v.s), Set: v.set}
	switch t.Kind {
	case kBool:
		out.I = int64(boolToInt(v.b))
	case kKey:
		out.I = int64(v.u)
	case kFloat:
		out.F, _ = v.r.Float64()
	case kInt, kDecimal:
		unscaled := new(big.Rat).Mul(v.r, pow10(int(t.Scale)))
		if !unscaled.IsInt() || !unscaled.Num().IsInt64() {
			return out, diag.New(diag.Type, e.Span(), "the number does not fit in %s", t)
		}
		out.I = unscaled.Num().Int64()
	}
	return out, nil
}

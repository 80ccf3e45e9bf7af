package lint

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// AS OF moves the clock, and reads histories and transitions. What looks at none of these is the same at every instant, which who
// asks "who was a VIP three months ago?" does not expect.

const whatWasThen = "lists, and attributes without a history, are those of now under AS OF; record changes with ALTER ATTRIBUTE name WITH (history = 400d), or keep today's members: CREATE STATIC SEGMENT name AS …"

// clock warns of a statement's AS OF that changes nothing.
func (c *checker) clock(where, asOf ast.Expr) {
	if where == nil || asOf == nil || !c.timeless(where) {
		return
	}
	c.warn(asOf.Span(), "this condition is the same at every instant", whatWasThen)
}

// ownClock says whether a statement has an AS OF, could have one, or never has.
type ownClock uint8

const (
	noClock ownClock = iota
	freeClock
	setClock
)

func clockOf(asOf ast.Expr) ownClock {
	if asOf != nil {
		return setClock
	}
	return freeClock
}

// reach warns where a condition of several parts ends in a reference with AS OF: it moves the clock of that reference
// alone, and who reads it at the end takes it for the clock of all parts. Brackets say which is meant.
func (u *unit) reach(x ast.Expr) {
	last := lastReference(x)
	whole := ast.Bare(u.root) == x
	if last == nil || last == u.reached || whole && u.own == setClock {
		return
	}
	u.reached = last
	bare := *last
	bare.AsOf = nil
	name, then := print.Expr(&bare), short(last.AsOf)
	msg := fmt.Sprintf("AS OF belongs to %s alone; all else is asked as of now", name)
	if u.timelessName(last.Names[0]) {
		msg = fmt.Sprintf("AS OF belongs to %s alone, which is the same at every instant; all else is asked as of now", name)
	}
	one, all := short(withLast(x, &ast.Paren{X: last})), short(withLast(x, &ast.Paren{X: &bare}))
	if one == "…" || all == "…" {
		one, all = fmt.Sprintf("… (%s AS OF %s)", name, then), fmt.Sprintf("… (%s)", name)
	}
	hint := fmt.Sprintf("to ask all of it as of then write %s AS OF %s; to ask the segment alone write %s", all, then, one)
	if !whole || u.own == noClock {
		hint = fmt.Sprintf("if that is meant write %s; all of it is asked as of then as a segment of its own: IN SEGMENT name AS OF %s", one, then)
	}
	u.warn(last.AsOf.Span(), msg, hint)
}

// lastReference returns the reference with AS OF that ends an expression without brackets of its own, or nil.
func lastReference(x ast.Expr) *ast.InSegment {
	for {
		switch y := x.(type) {
		case *ast.InSegment:
			if y.AsOf == nil {
				return nil
			}
			return y
		case *ast.Unary:
			x = y.X
		case *ast.Binary:
			if y.Op != ast.OpAnd && y.Op != ast.OpOr {
				return nil
			}
			x = y.Y
		case *ast.InTop:
			x = y.Among
		default:
			return nil
		}
	}
}

// withLast returns a copy of an expression that ends in another reference; the expression stays as it is.
func withLast(x, last ast.Expr) ast.Expr {
	switch y := x.(type) {
	case *ast.Unary:
		c := *y
		c.X = withLast(y.X, last)
		return &c
	case *ast.Binary:
		c := *y
		c.Y = withLast(y.Y, last)
		return &c
	case *ast.InTop:
		c := *y
		c.Among = withLast(y.Among, last)
		return &c
	}
	return last
}

// then warns of IN SEGMENT a AS OF x where a is the same at every instant.
func (c *checker) then(x *ast.InSegment) {
	if x.AsOf == nil || x == c.reached || len(x.Names) != 1 || !c.timelessName(x.Names[0]) {
		return
	}
	c.warn(x.AsOf.Span(), print.Name(x.Names[0].Name)+" is the same at every instant", whatWasThen)
}

// clockFunctions are those that look at the clock.
var clockFunctions = map[string]bool{"now": true, "today": true, "years_since": true, "age": true, "local_hour": true, "anniversary": true}

// timeless says whether a condition is about attributes, lists and static segments alone and never asks what time it is.
func (c *checker) timeless(x ast.Expr) bool {
	same, about := true, false
	ast.Walk(x, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Literal, *ast.Param, *ast.Paren, *ast.Binary, *ast.Unary, *ast.Between, *ast.In, *ast.IsNull, *ast.IsDistinct,
			*ast.Has, *ast.SubsetOf, *ast.Case, *ast.TryCast:
		case *ast.Name:
			a, ok := c.sch.Attr(ast.Dotted(x.Parts))
			same, about = same && ok && a.History == 0, about || ok && a.Name != "id"
		case *ast.Call:
			same = same && !clockFunctions[x.Fn.Name]
		case *ast.InSegment:
			for _, n := range x.Names {
				same = same && x.AsOf == nil && x.For == nil && c.timelessName(n)
			}
			about = true
		default:
			same = false
		}
		return same
	})
	return same && about
}

func (c *checker) timelessName(n ast.SegmentName) bool {
	s, ok := c.sch.Segment(n.Name.Name)
	return ok && c.timelessSegment(s, map[schema.SegmentID]bool{})
}

// timelessSegment is timeless of a stored condition, as far as what it uses and the words in it tell: a doubt is a no.
func (c *checker) timelessSegment(s *schema.Segment, seen map[schema.SegmentID]bool) bool {
	if seen[s.ID] || s.Static() {
		return s.Static()
	}
	seen[s.ID] = true
	if s.Live() && !c.isStored || len(s.Events) > 0 || len(s.Attrs)+len(s.Uses) == 0 || asksClock(s.Text) {
		return false
	}
	for _, p := range s.Parts {
		if asksClock(p.Text) {
			return false
		}
	}
	for _, id := range s.Attrs {
		if a, ok := c.sch.AttrByID(id); !ok || a.History != 0 && !c.isStored || a.Type.Kind == schema.KindDate || a.Type.Kind == schema.KindTimestamp {
			return false
		}
	}
	for _, id := range s.Uses {
		i := slices.IndexFunc(c.sch.Segments, func(s schema.Segment) bool { return s.ID == id })
		if i < 0 || !c.timelessSegment(&c.sch.Segments[i], seen) {
			return false
		}
	}
	return true
}

// asksClock says whether a stored condition has a word that may look at the clock.
func asksClock(text string) bool {
	text = strings.ToLower(text)
	for _, word := range []string{"known for", "created_at", "as of", " for ", "within", "during", "since", "before", "ago"} {
		if strings.Contains(text, word) {
			return true
		}
	}
	for fn := range clockFunctions {
		if strings.Contains(text, fn) {
			return true
		}
	}
	return false
}

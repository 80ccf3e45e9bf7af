package print

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// relation writes the conditions and values that compare a contact with others, and the rest of behaviour.
func (p *printer) relation(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Sequence:
		p.sequence(x)
	case *ast.LastOf:
		p.lastOf(x)
	case *ast.HasObject:
		p.hasObject(x)
	case *ast.InTop:
		p.inTop(x)
	case *ast.Ntile:
		p.ntile(x)
	case *ast.Population:
		p.words("POPULATION(", strings.ToLower(x.Fn.Name), ", ")
		p.expr(x.X, levelSum)
		p.optional(" AMONG ", x.Among, levelOr)
		p.WriteByte(')')
	case *ast.Same:
		p.same(x)
	case *ast.Transition:
		p.transition(x)
	case *ast.GroupSets:
		p.groupSets(x)
	default:
		return false
	}
	return true
}

func (p *printer) inTop(x *ast.InTop) {
	if x.Bottom {
		p.words("IN BOTTOM ", x.N.Text)
	} else {
		p.words("IN TOP ", x.N.Text)
	}
	p.flag(x.Percent, " PERCENT")
	p.WriteString(" BY ")
	p.expr(x.By, levelSum)
	among := x.Among
	if slices.Contains(p.closedRanks, x) {
		among = &ast.Paren{X: among}
	}
	p.optional(" AMONG ", among, levelNot)
}

func (p *printer) ntile(x *ast.Ntile) {
	p.WriteString("ntile(")
	p.number(x.N)
	p.WriteString(", ")
	p.expr(x.X, levelSum)
	p.flag(x.Desc, " DESC")
	p.optional(" AMONG ", x.Among, levelOr)
	p.WriteByte(')')
}

var sameText = [...]string{"ANY OF SAME ", "NONE OF SAME ", "ALL OF SAME ", "COUNT OF SAME "}

func (p *printer) same(x *ast.Same) {
	p.WriteString(sameText[x.Mode])
	p.dotted(x.Attr.Parts)
	p.WriteString(" (")
	p.expr(x.Cond, levelOr)
	p.WriteByte(')')
}

func (p *printer) transition(x *ast.Transition) {
	if x.Left {
		p.WriteString("LEFT SEGMENT ")
	} else {
		p.WriteString("ENTERED SEGMENT ")
	}
	p.segmentName(x.Segment)
	p.windowAfter(x.Window)
}

func (p *printer) groupSets(x *ast.GroupSets) {
	if x.Waterfall != nil {
		p.named("WATERFALL ", quotedKeyword(*x.Waterfall))
	} else {
		p.WriteString("SEGMENT (")
		list(p, x.Segments, p.segmentName)
		p.WriteByte(')')
	}
	if x.Alias != nil {
		p.named(" AS ", quotedKeyword(*x.Alias))
	}
}

package lint

import (
	"fmt"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// conditionOverOthers returns the condition of AMONG or OF SAME, if there is one.
func conditionOverOthers(x ast.Expr) ast.Expr {
	switch x := x.(type) {
	case *ast.InTop:
		return x.Among
	case *ast.Ntile:
		return x.Among
	case *ast.Population:
		return x.Among
	case *ast.Same:
		return x.Cond
	}
	return nil
}

// sequence warns of a single step, and of a step that may come later than the whole sequence may last.
func (u *unit) sequence(s *ast.Sequence) {
	if len(s.Steps) == 1 {
		u.warn(s.At, "this sequence has one step only", "write "+print.Expr(&ast.Did{Not: s.Not, Never: s.Never, Sel: s.Steps[0].Sel, Window: s.Window}))
	}
	if s.Spanning != nil {
		u.longSteps(s, s.Spanning, "SPANNING "+s.Spanning.Text)
	}
	if w := s.Window; w != nil && w.Kind == ast.WinWithin {
		u.longSteps(s, w.D, "the sequence's WITHIN "+w.D.Text)
		if s.Spanning != nil && longer(s.Spanning, w.D) {
			u.warn(s.Spanning.At, fmt.Sprintf("SPANNING %s is longer than the sequence's WITHIN %s, and bounds nothing", s.Spanning.Text, w.D.Text), "leave SPANNING out")
		}
	}
}

// longSteps warns of the positive steps whose window is longer than all of the sequence: it bounds nothing.
func (u *unit) longSteps(s *ast.Sequence, whole *ast.Literal, what string) {
	for _, step := range s.Steps {
		if step.Window != nil && !step.Not && longer(step.Window.D, whole) {
			u.warn(step.Window.At, fmt.Sprintf("this step's WITHIN %s is longer than %s, and bounds nothing", step.Window.D.Text, what), "write a shorter one, or leave it out")
		}
	}
}

// longer compares two durations; those in months are longer or shorter by the calendar, and neither here.
func longer(a, b *ast.Literal) bool {
	x, ok := number(*a)
	y, also := number(*b)
	return ok && also && x.Cmp(y) > 0
}

// top warns of TOP 100 PERCENT, which is everybody who has a value.
func (u *unit) top(x *ast.InTop) {
	u.reach(x)
	if x.Percent && x.N.Text == "100" {
		all := ast.Expr(&ast.IsNull{Not: true, X: x.By})
		if x.Among != nil {
			all = &ast.Paren{X: &ast.Binary{Op: ast.OpAnd, X: all, Y: &ast.Paren{X: x.Among}}}
		}
		u.warn(x.At, "100 PERCENT are all contacts who have a value", "write "+print.Expr(all))
	}
}

package lint

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Comparisons whose answer is known before anybody is asked.

// withItself warns of product = product, where one of them was to be that of another event.
func (u *unit) withItself(x *ast.Binary) {
	k := key(x.X)
	if k == "" || k != key(x.Y) || !isPlainName(x.X) {
		return
	}
	truth := "never"
	if x.Op == ast.OpEq || x.Op == ast.OpLe || x.Op == ast.OpGe {
		truth = "always"
	}
	if u.scope.behaviour {
		u.warn(x.Span(), fmt.Sprintf("both sides are the %s of the same event, so that this is %s true", k, truth),
			fmt.Sprintf("the %s of the event before is written with its name: %[1]s = view.%[1]s", k))
		return
	}
	u.warn(x.Span(), fmt.Sprintf("both sides are %s, so that this is %s true where it is known", k, truth), "compare it with another attribute or a value")
}

// quotedName warns of 'country' = 'DE', where the name was put into single quotes.
func (u *unit) quotedName(x *ast.Binary) {
	l, ok := literal(x.X)
	if !ok || l.Kind != ast.LitText || !isLiteral(x.Y) {
		return
	}
	if _, named := u.typeOf(&ast.Name{Parts: []ast.Ident{{Name: l.Text}}}); named {
		u.advise(x.Span(), fmt.Sprintf("%s in single quotes is a text and not what it names", quoted(l.Text)),
			fmt.Sprintf("names stand without quotes or in double ones: %s %s %s", l.Text, x.Op, short(x.Y)))
	}
}

// needsAnniversary lets an editor offer the correction.
const needsAnniversary diag.Reason = "NEEDS_ANNIVERSARY"

// birthday warns of birthday WITHIN NEXT 7d: a day of birth lies behind.
func (u *unit) birthday(x *ast.InWindow) {
	t, ok := u.typeOf(x.X)
	if !ok || t.Kind != schema.KindDate || x.Window.Kind != ast.WinWithinNext || !strings.Contains(strings.ToLower(key(x.X)), "birth") {
		return
	}
	u.found = append(u.found, diag.Warning{
		Span: x.X.Span(), Reason: needsAnniversary, Msg: key(x.X) + " is the day of birth, which does not come again",
		Hint: fmt.Sprintf("its return every year is ANNIVERSARY(%s) WITHIN NEXT %s", key(x.X), x.Window.D.Text),
	})
}

// unknownParts warns of texts that a waterfall is compared with, and that name none of its parts.
func (u *unit) unknownParts(x ast.Expr, values ...ast.Expr) {
	name := u.waterfallName(x)
	seg, ok := u.sch.Segment(name)
	if !ok || !seg.Waterfall() || len(values) > maxEqual {
		return
	}
	parts := make([]string, len(seg.Parts))
	for i, p := range seg.Parts {
		parts[i] = p.Name
	}
	for _, v := range values {
		l, ok := literal(v)
		if !ok || l.Kind != ast.LitText || slices.Contains(parts, l.Text) {
			continue
		}
		hint := fmt.Sprintf("DESCRIBE WATERFALL %s lists its parts", phrase.Name(name))
		if near, ok := diag.Suggest(l.Text, parts); ok {
			hint = fmt.Sprintf("did you mean %s?", phrase.Text(near))
		}
		u.warn(v.Span(), fmt.Sprintf("the waterfall %s has no part %s", phrase.Name(name), phrase.Text(l.Text)), hint)
	}
}

// waterfallName returns the w of waterfall(w), and of w or contact.w where that is no attribute; else nothing.
func (u *unit) waterfallName(x ast.Expr) string {
	switch x := ast.Bare(x).(type) {
	case *ast.Call:
		w, _ := x.Waterfall()
		return w.Name
	case *ast.Name:
		name, ofContact := strings.CutPrefix(ast.Dotted(x.Parts), "contact.")
		if !u.sch.Readable(name) && ofContact == u.scope.behaviour {
			return name
		}
	}
	return ""
}

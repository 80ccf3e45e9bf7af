package write

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// ANY EVENT leaves out passive events, so NEVER DID ANY EVENT holds for a contact who only gets mails. Whoever deletes by that may or may
// not mean such contacts, and must say which.

// CheckPassiveDeletion refuses a DELETE FROM that would remove fewer rows if ANY EVENT counted passive events. It takes any statement.
func CheckPassiveDeletion(stmt ast.Stmt, sch *schema.Schema, tables bind.Tables) error {
	var where ast.Expr
	switch s := stmt.(type) {
	case *ast.DeleteContacts:
		where = s.Where
	case *ast.DeleteEvents:
		where = s.Where
	default:
		return nil
	}
	passive := names.NewlyPassive(sch)
	if passive == nil || bind.HasOlderDefaults(tables) {
		return nil
	}
	finder := anyEventFinder{sch: sch, seen: map[reading]bool{}}
	for _, root := range ast.Expressions(stmt) {
		place := eitherWay
		if root == where {
			place = asserted
		}
		if finder.widens(root, place) {
			return diag.New(diag.Invalid, root.Span(), "this reads ANY EVENT, and would delete more because that leaves out the passive events of %s", phrase.List(passive)).
				WithHint("name the event types that count, as in NEVER DID (visit, purchase); or store the contacts with CREATE STATIC SEGMENT, check them, and delete by that")
		}
	}
	return nil
}

// ChangedByPassiveEvents returns the names of the definitions that read ANY EVENT, directly or not, if the base has names.NewlyPassive types.
func ChangedByPassiveEvents(sch *schema.Schema) (changed []string) {
	if names.NewlyPassive(sch) == nil {
		return nil
	}
	finder := anyEventFinder{sch: sch, seen: map[reading]bool{}}
	for seg := range sch.Definitions() {
		if finder.inDefinition(seg, eitherWay) {
			changed = append(changed, seg.Name)
		}
	}
	return changed
}

// polarity says what a condition does to the whole of which it is a part.
type polarity int8

const (
	denied    polarity = -1 // the whole holds for more rows if the part holds for fewer
	eitherWay polarity = 0
	asserted  polarity = 1
)

type reading struct {
	definition schema.SegmentID
	place      polarity
}

type anyEventFinder struct {
	sch  *schema.Schema
	seen map[reading]bool
}

// widens says whether the whole may hold for more rows if an ANY EVENT in one of its parts has fewer events.
func (f anyEventFinder) widens(x ast.Expr, place polarity) (found bool) {
	switch x := x.(type) {
	case *ast.Paren:
		return f.widens(x.X, place)
	case *ast.Unary:
		return f.widens(x.X, -place)
	case *ast.Binary:
		if x.Op == ast.OpAnd || x.Op == ast.OpOr {
			return f.widens(x.X, place) || f.widens(x.Y, place)
		}
	case *ast.InSegment:
		for _, n := range x.Names {
			seg, _ := f.sch.Segment(n.Name.Name)
			found = found || f.inDefinition(seg, place)
		}
		return found
	}
	found = f.inReference(x)
	for _, sel := range ast.Selectors(x) {
		found = found || sel != nil && sel.Any
	}
	narrows := needsEvents(x)
	if comparison, ok := x.(*ast.Binary); ok && narrows*place == asserted {
		x = comparison.X // its other side is a constant
	}
	found = found && narrows*place != asserted
	ast.Walk(x, func(part ast.Expr) bool {
		found = found || part != x && f.widens(part, eitherWay)
		return part == x
	})
	return found
}

// needsEvents returns asserted for a test that more events can only make true, and denied for one that they can only make false.
func needsEvents(x ast.Expr) polarity {
	switch x := x.(type) {
	case *ast.Did:
		switch {
		case x.Sel.Per != nil || x.Without != nil:
		case x.Not || x.Never:
			return denied
		case x.Freq == nil || x.Freq.Bound == ast.BoundAtLeast || x.Freq.Bound == ast.BoundMoreThan:
			return asserted
		}
	case *ast.Binary:
		a, ok := x.X.(*ast.Aggregate)
		_, isConstant := x.Y.(*ast.Literal)
		if ok && isConstant && a.Fn.Name == "count" && a.Sel != nil && a.Sel.Any && a.Sel.Per == nil && (x.Op == ast.OpGt || x.Op == ast.OpGe) {
			return asserted
		}
	}
	return eitherWay
}

// inReference looks into the definition that a node names, if any.
func (f anyEventFinder) inReference(x ast.Expr) bool {
	var seg *schema.Segment
	switch x := x.(type) {
	case *ast.Transition:
		seg, _ = f.sch.Segment(x.Segment.Name.Name)
	case *ast.Reachable:
		seg, _ = f.sch.Channel(strings.ToLower(x.Channel.Name))
	case *ast.Aggregate:
		name, isName := x.Argument().(*ast.Name)
		return isName && f.inReference(name)
	case *ast.Name:
		for i := range x.Parts { // however it is qualified
			name := ast.Dotted(x.Parts[i:])
			value, _ := f.sch.Value(name)
			waterfall, exists := f.sch.Segment(name)
			if f.inDefinition(value, eitherWay) || exists && waterfall.Waterfall() && f.inDefinition(waterfall, eitherWay) {
				return true
			}
		}
	}
	return f.inDefinition(seg, eitherWay)
}

// inDefinition takes nil too.
func (f anyEventFinder) inDefinition(seg *schema.Segment, place polarity) bool {
	if seg == nil || seg.Static() {
		return false
	}
	key := reading{seg.ID, place}
	found, known := f.seen[key]
	if known {
		return found
	}
	f.seen[key] = false // definitions have no cycles, but a damaged one must not be followed for ever
	inText := func(text string, place polarity) bool {
		x, err := parse.Condition(text)
		return err == nil && f.widens(x, place) // a waterfall and its last part have no text
	}
	found = inText(seg.Text, place)
	for _, part := range seg.Parts {
		found = found || inText(part.Text, eitherWay)
	}
	f.seen[key] = found
	return found
}

package english

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/print"
)

// Stmt returns what a statement does, as sentences. A statement that asks nothing of contacts is shown as its
// canonical text.
func Stmt(s ast.Stmt) string {
	if update, ok := s.(*ast.Update); ast.JoinedTo(s) != nil || ok && update.Table.Name != "contacts" {
		return print.Stmt(s) + "."
	}
	switch s := s.(type) {
	case *ast.Count:
		return sentence("Counts" + asOf(s.AsOf) + " " + contacts(s.Where))
	case *ast.Select:
		return selection(s)
	case *ast.CopyTo:
		return selection(s.Query) + " Writes them to the file " + value(s.File) + "."
	case *ast.Update:
		return sentence(fmt.Sprintf("Sets %s of %s", assigned(s.Set), contacts(s.Where)))
	case *ast.TrackContacts:
		return send(s)
	case *ast.CreateValue:
		return sentence(fmt.Sprintf("the attribute %s is computed as %s", s.Name.Name, value(s.X)))
	case *ast.DeleteEvents:
		return sentence("Deletes the events " + s.From.Name + where(s.Where))
	case *ast.DeleteContacts:
		return sentence("Deletes " + contacts(s.Where))
	case *ast.CreateSource:
		return source(s)
	case *ast.MergeContact:
		return sentence(fmt.Sprintf("Moves all that the contact %s has to the contact %s, and deletes %[1]s", value(s.From), value(s.Into)))
	case *ast.CreateSegment:
		return segment(s)
	case *ast.CreateTrigger:
		return trigger(s)
	case *ast.AlterTrigger:
		return alterTrigger(s)
	case *ast.CreateWaterfall:
		return waterfall(s)
	case *ast.Watch:
		return watch(s)
	case *ast.Funnel:
		return funnel(s)
	case *ast.Affinity:
		return affinity(s)
	case *ast.CreateLookup:
		if s.Affinity != nil {
			return lookupOfAffinity(s)
		}
	case *ast.Overlap:
		return sentence(fmt.Sprintf("Counts%s the contacts in each combination of the segments %s", asOf(s.AsOf), list(segmentNames(s.Names), "and")))
	}
	return print.Stmt(s) + "."
}

// Condition returns what a condition asks of one contact, as a clause: country is 'PL'.
func Condition(x ast.Expr) string { return clause(x) }

func sentence(s string) string { return strings.ToUpper(s[:1]) + s[1:] + "." }

func contacts(cond ast.Expr) string {
	if cond == nil {
		return "all contacts"
	}
	return "the contacts " + (&writer{}).whom(cond)
}

func where(cond ast.Expr) string {
	if cond == nil {
		return ""
	}
	return " for which " + clause(cond)
}

// asOf writes the clock of a statement behind its verb, where no condition can be taken for what it belongs to.
func asOf(x ast.Expr) string {
	if x == nil {
		return ""
	}
	return ", as of " + value(x) + ","
}

func selection(s *ast.Select) string {
	if s.From.Name == "" || len(s.With) > 0 || len(s.DistinctOn) > 0 { // there are sentences for one table only
		return "Shows the answer of " + print.Stmt(s) + "."
	}
	var b strings.Builder
	items := make([]string, len(s.Items))
	for i, item := range s.Items {
		items[i] = column(item)
	}
	fmt.Fprintf(&b, "Shows%s %s of ", asOf(s.AsOf), list(items, "and"))
	if s.From.Name == "contacts" {
		b.WriteString(contacts(s.Where))
	} else {
		b.WriteString("the events " + s.From.Name + where(s.Where))
	}
	if len(s.Group) > 0 {
		b.WriteString(", for each " + list(values(s.Group), "and"))
	}
	if s.Having != nil {
		b.WriteString(", of groups for which " + clause(s.Having))
	}
	if s.Qualify != nil {
		b.WriteString(", keeping those for which " + clause(s.Qualify))
	}
	if s.Distinct {
		b.WriteString(", each different row once")
	}
	b.WriteString(order(s.Order))
	if s.Offset != nil {
		fmt.Fprintf(&b, ", without the first %s rows", s.Offset.Text)
	}
	if s.Limit != nil {
		fmt.Fprintf(&b, ", at most %s rows", s.Limit.Text)
	}
	return b.String() + "."
}

func column(i ast.Item) string {
	switch {
	case i.Star:
		return "everything"
	case i.Alias != nil:
		return i.Alias.Name + " (" + value(i.X) + ")"
	}
	return value(i.X)
}

func order(terms []ast.OrderItem) string {
	if len(terms) == 0 {
		return ""
	}
	out := make([]string, len(terms))
	for i, t := range terms {
		out[i] = value(t.X) + ", lowest first"
		if t.Desc {
			out[i] = value(t.X) + ", highest first"
		}
		if t.NullsFirst {
			out[i] += " behind those that have none"
		}
		if n, ok := t.X.(*ast.Literal); ok && n.Kind == ast.LitInt {
			out[i] = "column " + out[i]
		}
	}
	return ", ordered by " + strings.Join(out, ", then by ")
}

func assigned(as []ast.Assign) string {
	out := make([]string, len(as))
	for i, a := range as {
		out[i] = ast.Dotted(a.Name.Parts) + " to " + value(a.X)
	}
	return list(out, "and")
}

func segment(s *ast.CreateSegment) string {
	switch {
	case s.File != nil:
		return sentence(fmt.Sprintf("keeps the contacts whose ids are in the file %s as the list %s", value(s.File), s.Name.Name))
	case s.Where == nil:
		return sentence(fmt.Sprintf("keeps %d contacts as the list %s", len(s.IDs), s.Name.Name))
	case s.Kind == ast.SegmentStatic:
		return sentence(fmt.Sprintf("keeps those who are now %s as the list %s", contacts(s.Where), s.Name.Name))
	case s.Kind == ast.SegmentLive:
		return sentence(fmt.Sprintf("the segment %s follows %s", s.Name.Name, contacts(s.Where)))
	}
	return sentence(fmt.Sprintf("the segment %s is %s", s.Name.Name, contacts(s.Where)))
}

func send(s *ast.TrackContacts) string {
	text := sentence(fmt.Sprintf("Gives one event %s with the id %s to %s", s.Event.Name, value(s.EventID), contacts(s.Where)))
	if len(s.Props) > 0 {
		text += " " + sentence("Sets its "+assigned(s.Props))
	}
	return text
}

func waterfall(s *ast.CreateWaterfall) string {
	parts := make([]string, len(s.Parts))
	for i, p := range s.Parts {
		parts[i] = p.Name.Name + " if " + clauseOrRest(p.Where)
	}
	return sentence(fmt.Sprintf("the waterfall %s puts each contact in the first part that fits: %s", s.Name.Name, strings.Join(parts, "; ")))
}

func clauseOrRest(x ast.Expr) string {
	if x == nil {
		return "none of these"
	}
	return clause(x)
}

func segmentNames(names []ast.SegmentName) []string {
	out := make([]string, len(names))
	for i, n := range names {
		out[i] = segmentName(n)
	}
	return out
}

func segmentName(n ast.SegmentName) string {
	if n.Part != nil {
		return n.Name.Name + "." + n.Part.Name
	}
	return n.Name.Name
}

// list joins with commas, and the last with a word.
func list(xs []string, last string) string {
	switch len(xs) {
	case 0:
		return "nothing"
	case 1:
		return xs[0]
	}
	const most = 20
	if len(xs) > most {
		rest := len(xs) - most
		xs = append(append([]string(nil), xs[:most]...), fmt.Sprintf("%d others", rest))
	}
	return strings.Join(xs[:len(xs)-1], ", ") + " " + last + " " + xs[len(xs)-1]
}

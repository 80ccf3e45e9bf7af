package campaign

import (
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// A campaign mails an address, but records that for one contact. So an audience that rules out the events of a campaign leaves out the
// addresses of those who have them. This file finds these events. The census relies on no member of the audience having any.

// exclusions returns the campaigns whose whole plans the audience rules out, and a condition for each other set of such events.
func (p *Plan) exclusions() (plans, others []string) {
	f := absenceFinder{sch: p.Schema, known: map[assumption]absences{}}
	found := f.given(p.audienceTree, true)
	for _, text := range slices.Sorted(maps.Keys(found)) {
		did := found[text]
		event, filter := did.Sel.Events[0].Name, did.Sel.Filter
		listed := listedCampaigns(filter)
		switch {
		case event == PlanEvent && did.Window == nil && listed != nil:
			plans = append(plans, listed...)
		case event == PlanEvent && slices.Contains(namesIn(filter), "duplicate"): // which tells the contacts of an address apart
		case event == PlanEvent, p.recordsMails(event):
			others = append(others, "("+text+")")
		}
	}
	slices.Sort(plans)
	return slices.Compact(plans), others
}

func (p *Plan) recordsMails(event string) bool {
	ev, exists := p.Schema.Event(event)
	return event == p.Record() || exists && ev.Meaning.RoleBy == "" && strings.EqualFold(ev.Meaning.Role, string(schema.RoleSent))
}

// absences are conditions that are known to be false, by their texts. Each asks for an event of one type, and of certain campaigns.
// They may be shared, so they are never changed.
type absences map[string]*ast.Did

func (a absences) union(b absences) absences {
	all := absences{}
	maps.Copy(all, a)
	maps.Copy(all, b)
	return all
}

func (a absences) intersection(b absences) absences {
	common := maps.Clone(a)
	maps.DeleteFunc(common, func(text string, _ *ast.Did) bool { return b[text] == nil })
	return common
}

// assumption says whether a stored condition holds.
type assumption struct {
	text  string
	holds bool
}

type absenceFinder struct {
	sch   *schema.Schema
	known map[assumption]absences // so that segments which share others take no exponential time
}

// given returns what follows if a condition holds, or if it does not.
func (f absenceFinder) given(x ast.Expr, holds bool) absences {
	switch x := ast.Bare(x).(type) {
	case *ast.Unary:
		if x.Op == ast.OpNot {
			return f.given(x.X, !holds)
		}
	case *ast.Binary:
		switch {
		case x.Op == ast.OpAnd && holds, x.Op == ast.OpOr && !holds:
			return f.given(x.X, holds).union(f.given(x.Y, holds))
		case x.Op == ast.OpAnd, x.Op == ast.OpOr:
			return f.given(x.X, holds).intersection(f.given(x.Y, holds))
		}
		return givenCount(x, holds)
	case *ast.Did:
		if x.Without == nil && meansNone(x.Freq, holds != (x.Not || x.Never)) {
			return absenceOf(x.Sel, x.Window)
		}
	case *ast.InSegment:
		if x.AsOf == nil && x.For == nil {
			return f.givenAnySegment(x.Names, holds)
		}
	case *ast.Name:
		if value, exists := f.sch.Value(ast.Dotted(x.Parts)); exists && !value.IsChannel() {
			return f.givenStored(value, value.Text, holds)
		}
	}
	return nil
}

func (f absenceFinder) givenAnySegment(segments []ast.SegmentName, holds bool) absences {
	found := f.givenSegment(segments[0], holds)
	for _, name := range segments[1:] {
		if holds {
			found = found.intersection(f.givenSegment(name, holds))
		} else {
			found = found.union(f.givenSegment(name, holds))
		}
	}
	return found
}

func (f absenceFinder) givenSegment(name ast.SegmentName, holds bool) (found absences) {
	seg, exists := f.sch.Segment(name.Name.Name)
	if !exists || seg.Static() {
		return nil
	}
	if name.Part == nil {
		return f.givenStored(seg, seg.Text, holds)
	}
	for _, part := range seg.Parts {
		if part.Name == name.Part.Name {
			return found.union(f.givenStored(seg, part.Text, holds))
		}
		if !holds { // a contact may meet the part's condition, and be in this earlier one
			break
		}
		found = found.union(f.givenStored(seg, part.Text, false))
	}
	return nil
}

func (f absenceFinder) givenStored(of *schema.Segment, text string, holds bool) absences {
	key := assumption{text, holds}
	found, isKnown := f.known[key]
	if !isKnown {
		f.known[key] = nil
		if condition, err := parse.Condition(text); err == nil { // the last part of a waterfall has no text
			found = f.given(condition, holds)
		}
		f.known[key] = found
	}
	if len(found) > 0 && bind.HasOlderTimes(of, f.sch) { // its terms would mean something else in a statement
		return nil
	}
	return found
}

// givenCount is given for a comparison such as count(sent[…]) = 0.
func givenCount(x *ast.Binary, holds bool) absences {
	count, isAggregate := ast.Bare(x.X).(*ast.Aggregate)
	number, isLiteral := ast.Bare(x.Y).(*ast.Literal)
	if !isAggregate || !isLiteral || count.Fn.Name != "count" || count.Sel == nil || len(count.Prop) > 0 {
		return nil
	}
	saysNone := []string{"= 0", "<= 0", "< 1"}
	if !holds {
		saysNone = []string{"<> 0", "> 0", ">= 1"}
	}
	if !slices.Contains(saysNone, x.Op.String()+" "+number.Text) {
		return nil
	}
	return absenceOf(count.Sel, count.Window)
}

// meansNone says whether there is no event if a frequency is met, or if it is not. nil stands for at least once.
func meansNone(freq *ast.Frequency, isMet bool) bool {
	switch {
	case freq == nil, freq.Bound == ast.BoundAtLeast && freq.N == 1, freq.Bound == ast.BoundMoreThan && freq.N == 0:
		return !isMet
	case freq.Bound == ast.BoundFewerThan:
		return isMet && freq.N == 1
	}
	return isMet && freq.N == 0 && (freq.Bound == ast.BoundAtMost || freq.Bound == ast.BoundExactly)
}

func absenceOf(sel *ast.Selector, window *ast.Window) absences {
	if sel.Per != nil || len(sel.Events) != 1 || window != nil && window.Each != nil || !choosesCampaigns(sel.Filter) {
		return nil
	}
	did := &ast.Did{Sel: sel, Window: window}
	return absences{print.Expr(did): did}
}

// choosesCampaigns says whether a filter admits events only by the names of their campaigns. Other mails may be those of triggers,
// which count by contact.
func choosesCampaigns(filter ast.Expr) bool {
	switch x := ast.Bare(filter).(type) {
	case *ast.Binary:
		if x.Op == ast.OpAnd {
			return choosesCampaigns(x.X) || choosesCampaigns(x.Y)
		}
		if x.Op == ast.OpOr {
			return choosesCampaigns(x.X) && choosesCampaigns(x.Y)
		}
		return x.Op != ast.OpNe && readsOnlyCampaign(x)
	case *ast.In:
		return !x.Not && readsOnlyCampaign(x)
	}
	return false
}

func readsOnlyCampaign(x ast.Expr) bool {
	return slices.Equal(namesIn(x), []string{names.MailCampaign})
}

func namesIn(x ast.Expr) (all []string) {
	ast.Walk(x, func(x ast.Expr) bool {
		if name, ok := x.(*ast.Name); ok {
			all = append(all, ast.Dotted(name.Parts))
		}
		return true
	})
	return all
}

// listedCampaigns returns those that a filter spells out, or nil if it asks anything else.
func listedCampaigns(filter ast.Expr) []string {
	switch x := ast.Bare(filter).(type) {
	case *ast.In:
		if !x.Not {
			return comparedCampaigns(x.X, x.Values...)
		}
	case *ast.Binary:
		if x.Op == ast.OpEq {
			return append(comparedCampaigns(x.X, x.Y), comparedCampaigns(x.Y, x.X)...)
		}
		if left, right := listedCampaigns(x.X), listedCampaigns(x.Y); x.Op == ast.OpOr && left != nil && right != nil {
			return append(left, right...)
		}
	}
	return nil
}

func comparedCampaigns(property ast.Expr, values ...ast.Expr) (campaigns []string) {
	if name, ok := ast.Bare(property).(*ast.Name); !ok || !readsOnlyCampaign(name) {
		return nil
	}
	for _, value := range values {
		literal, ok := ast.Bare(value).(*ast.Literal)
		if !ok || literal.Kind != ast.LitText {
			return nil
		}
		campaigns = append(campaigns, literal.Text)
	}
	return campaigns
}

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

// A campaign mails an address, but records that for one contact. So where an audience asks for the absence of a campaign's events, it asks
// that no contact at the address has them. This file takes the audience apart into such absences and its other terms.

// term is a part of an audience, with every NOT moved down to the leaves. Terms are shared, so they are never changed.
type term struct {
	kind  termKind
	parts []*term // of allTerms and anyTerm
	// condition is what a contact must meet for an ownTerm, and what no contact at the address may meet for an absenceTerm.
	condition string
	// readsOnlyMails says that the term reads nothing but the events of campaigns. Its condition is then what a contact must meet.
	readsOnlyMails bool
	// events are those without which no contact meets the condition of an absenceTerm.
	events []*ast.Selector
	// plans are the campaigns of an absenceTerm that rules out their whole plans.
	plans []string
	// isPast marks the terms of a segment at an earlier time. They imply nothing for a member of the audience now.
	isPast bool
}

type termKind uint8

const (
	ownTerm termKind = iota
	absenceTerm
	allTerms
	anyTerm
)

// leaves returns the terms of one kind, each condition once, in the order of their conditions.
func (t *term) leaves(kind termKind) []*term {
	seen, found := map[*term]bool{}, map[string]*term{}
	var visit func(*term)
	visit = func(t *term) {
		if seen[t] {
			return
		}
		seen[t] = true
		if t.kind == kind {
			found[t.condition] = t
		}
		for _, part := range t.parts {
			visit(part)
		}
	}
	visit(t)
	return slices.SortedFunc(maps.Values(found), func(a, b *term) int { return strings.Compare(a.condition, b.condition) })
}

// implied returns the absences that hold wherever a term does, by their conditions. known has those of the terms that were met before.
func (t *term) implied(known map[*term]map[string]*term) map[string]*term {
	if found, isKnown := known[t]; isKnown || t.isPast {
		return found
	}
	found := map[string]*term{}
	if t.kind == absenceTerm {
		found[t.condition] = t
	}
	for i, part := range t.parts {
		ofPart := part.implied(known)
		if t.kind == allTerms || i == 0 {
			maps.Copy(found, ofPart)
		} else {
			maps.DeleteFunc(found, func(condition string, _ *term) bool { return ofPart[condition] == nil })
		}
	}
	known[t] = found
	return found
}

// audienceTerms returns the audience as a term, and the absences that hold for all of it.
func (p *Plan) audienceTerms() (audience *term, implied map[string]*term) {
	f := termFinder{plan: p, known: map[storedTerm]*term{}}
	audience = f.of(p.audienceTree, wanted{value: true})
	return audience, audience.implied(map[*term]map[string]*term{})
}

// exclusions returns the campaigns whose whole plans the audience rules out, and a condition for each other set of such events. The census
// relies on no member of the audience meeting any.
func (p *Plan) exclusions() (plans, others []string) {
	_, implied := p.audienceTerms()
	for _, condition := range slices.Sorted(maps.Keys(implied)) {
		if listed := implied[condition].plans; listed != nil {
			plans = append(plans, listed...)
		} else {
			others = append(others, "("+condition+")")
		}
	}
	slices.Sort(plans)
	return slices.Compact(plans), others
}

// wanted is the result of a condition with which the audience may hold.
type wanted struct {
	value  bool
	orNull bool // as for those who are not in a segment
}

// condition returns one that is true where x has the wanted result, and false elsewhere.
func (w wanted) condition(x ast.Expr) string {
	text, ifNull := "("+print.Expr(x)+")", "FALSE"
	if !w.value {
		text = "NOT " + text
	}
	if w.orNull {
		ifNull = "TRUE"
	}
	return "coalesce(" + text + ", " + ifNull + ")"
}

func membership(isMember bool) wanted { return wanted{value: isMember, orNull: !isMember} }

type storedTerm struct {
	text  string
	want  wanted
	until ast.Expr
}

type termFinder struct {
	plan  *Plan
	known map[storedTerm]*term // so that segments which share others take no exponential time
	until ast.Expr             // nil, or the earlier clock of the segment that is being read
}

// of returns the term for those to whom a condition gives the wanted result. A condition without absences stays in one piece.
func (f termFinder) of(x ast.Expr, want wanted) *term {
	if t := f.withAbsences(ast.Bare(x), want); t != nil {
		return t
	}
	return f.own(x, want)
}

func (f termFinder) own(x ast.Expr, want wanted) *term {
	return &term{condition: want.condition(x), readsOnlyMails: f.mailsIn(x) != nil}
}

// withAbsences is of, but returns nil for a condition without absences.
func (f termFinder) withAbsences(x ast.Expr, want wanted) *term {
	if t := f.ofKnownForm(x, want); t != nil {
		return t
	}
	return f.ofMails(x, want)
}

// ofMails returns the term for any other calculation over the events of campaigns, or nil. A contact without such events is judged by
// those at its address who have some.
func (f termFinder) ofMails(x ast.Expr, want wanted) *term {
	events := f.mailsIn(x)
	if events == nil || asksForPresence(x) {
		return nil
	}
	own, hasEvents := f.own(x, want), anyEventOf(events)
	absence := &term{kind: absenceTerm, condition: AllOf(hasEvents, "NOT "+own.condition), events: events}
	t := joined(true, own, joined(false, &term{condition: hasEvents, readsOnlyMails: true}, absence))
	t.condition = own.condition
	t.readsOnlyMails = true
	return t
}

// asksForPresence spares the census its scans for a follow-up. ofKnownForm has found the absences in these forms.
func asksForPresence(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Binary:
		return x.Op == ast.OpAnd || x.Op == ast.OpOr
	case *ast.Did:
		return x.Freq == nil
	case *ast.Unary:
		return true
	}
	return false
}

func anyEventOf(selectors []*ast.Selector) string {
	each := make([]string, len(selectors))
	for i, sel := range selectors {
		each[i] = print.Expr(&ast.Did{Sel: sel})
	}
	return AnyOf(each...)
}

// ofKnownForm is withAbsences for the forms that mean no more than that there is no event, or that combine other conditions.
func (f termFinder) ofKnownForm(x ast.Expr, want wanted) *term {
	switch x := x.(type) {
	case *ast.Unary:
		if x.Op == ast.OpNot {
			return f.withAbsences(ast.Bare(x.X), wanted{!want.value, want.orNull})
		}
	case *ast.Binary:
		if x.Op == ast.OpAnd || x.Op == ast.OpOr {
			return f.ofJunction(x, want)
		}
		return f.ofComparison(x, want)
	case *ast.IsNull:
		if aggregate, ok := ast.Bare(x.X).(*ast.Aggregate); ok && want.value != x.Not && isNullWithoutEvents(aggregate) {
			return f.ofNone(aggregate.Sel, aggregate.Window)
		}
	case *ast.Did:
		if x.Without == nil && meansNone(x.Freq, want.value != (x.Not || x.Never)) {
			return f.ofNone(x.Sel, x.Window)
		}
	case *ast.InSegment:
		if x.AsOf != nil || x.For != nil {
			return f.ofPastSegment(x, want.value)
		}
		return f.ofAnySegment(x.Names, want.value)
	case *ast.Name:
		if value, exists := f.plan.Schema.Value(ast.Dotted(x.Parts)); exists && !value.IsChannel() {
			return ifAbsences(f.ofStored(value, value.Text, want))
		}
	}
	return nil
}

func ifAbsences(t *term) *term {
	if t == nil || t.kind == ownTerm {
		return nil
	}
	return t
}

func (f termFinder) ofJunction(x *ast.Binary, want wanted) *term {
	left, right := f.withAbsences(ast.Bare(x.X), want), f.withAbsences(ast.Bare(x.Y), want)
	switch {
	case left == nil && right == nil:
		return nil
	case left == nil:
		left = f.own(x.X, want)
	case right == nil:
		right = f.own(x.Y, want)
	}
	if (x.Op == ast.OpAnd) == want.value {
		return joined(true, left, right)
	}
	// In "never mailed, or long ago", both sides are about the address: only a recent mail rules it out.
	for _, sides := range [][2]*term{{left, right}, {right, left}} {
		if absence, other := sides[0], sides[1]; absence.kind == absenceTerm && other.readsOnlyMails {
			return &term{kind: absenceTerm, condition: "(" + absence.condition + ") AND NOT " + other.condition, events: absence.events}
		}
	}
	return joined(false, left, right)
}

// joined returns the term for all of some parts, or for any of them. It is nil if none has an absence, or one is nil.
func joined(needsAll bool, parts ...*term) *term {
	switch {
	case slices.Contains(parts, nil), !slices.ContainsFunc(parts, func(t *term) bool { return t.kind != ownTerm }):
		return nil
	case len(parts) == 1:
		return parts[0]
	case needsAll:
		return &term{kind: allTerms, parts: parts}
	}
	return &term{kind: anyTerm, parts: parts}
}

func (f termFinder) ofAnySegment(segments []ast.SegmentName, isMember bool) *term {
	parts := make([]*term, len(segments))
	for i, name := range segments {
		parts[i] = f.ofSegment(name, isMember)
		if parts[i] == nil {
			parts[i] = f.own(&ast.InSegment{Names: segments[i : i+1]}, membership(isMember))
		}
	}
	return joined(!isMember, parts...)
}

func (f termFinder) ofSegment(name ast.SegmentName, isMember bool) *term {
	seg, exists := f.plan.Schema.Segment(name.Name.Name)
	if !exists || seg.Static() {
		return nil
	}
	if name.Part == nil {
		return ifAbsences(f.ofStored(seg, seg.Text, membership(isMember)))
	}
	// A member of a waterfall's part meets its condition, and none of those before it. The last part may have no condition.
	var parts []*term
	for _, part := range seg.Parts {
		if part.Name != name.Part.Name {
			parts = append(parts, f.ofStored(seg, part.Text, membership(!isMember)))
			continue
		}
		if part.Text != "" {
			parts = append(parts, f.ofStored(seg, part.Text, membership(isMember)))
		}
		return joined(isMember, parts...)
	}
	return nil
}

// ofStored returns nil for a text that cannot be a part of a statement.
func (f termFinder) ofStored(of *schema.Segment, text string, want wanted) *term {
	key := storedTerm{text, want, f.until}
	t, isKnown := f.known[key]
	if !isKnown {
		f.known[key] = nil
		if condition, err := parse.Condition(text); err == nil {
			t = f.of(condition, want)
		}
		f.known[key] = t
	}
	if ifAbsences(t) != nil && bind.HasOlderTimes(of, f.plan.Schema) { // its terms would mean something else in a statement
		return nil
	}
	return t
}

// ofPastSegment returns the term of IN SEGMENT with AS OF or FOR.
func (f termFinder) ofPastSegment(x *ast.InSegment, isMember bool) *term {
	then := f
	if x.AsOf != nil {
		then.until = x.AsOf
	} else if !isMember {
		then.until = &ast.Binary{Op: ast.OpSub, X: &ast.Call{Fn: ast.Ident{Name: "now"}}, Y: x.For}
	}
	condition := then.ofAnySegment(x.Names, isMember)
	if condition == nil {
		return nil
	}
	own := f.own(x, membership(isMember))
	absences := condition.leaves(absenceTerm)
	// If the segment reads only mails, what it says of the contact that has them holds for the address.
	if !slices.ContainsFunc(condition.leaves(ownTerm), func(t *term) bool { return !t.readsOnlyMails }) {
		absence := &term{kind: absenceTerm}
		for _, t := range absences {
			absence.events = append(absence.events, t.events...)
		}
		absence.condition = AllOf(anyEventOf(absence.events), "NOT "+own.condition)
		return joined(true, own, absence)
	}
	// Otherwise a contact at an address that had such a mail must meet the segment's condition in another way.
	return joined(true, own, &term{kind: anyTerm, parts: []*term{joined(true, absences...), condition}, isPast: true})
}

// ofComparison finds comparisons such as count(sent[…]) = 0, and those of a condition with TRUE or FALSE.
func (f termFinder) ofComparison(x *ast.Binary, want wanted) *term {
	compared, op := ast.Bare(x.X), x.Op.String()
	constant, isLiteral := ast.Bare(x.Y).(*ast.Literal)
	if !isLiteral {
		compared, op = ast.Bare(x.Y), mirrored[op]
		constant, isLiteral = ast.Bare(x.X).(*ast.Literal)
	}
	if !isLiteral {
		return nil
	}
	if constant.Kind == ast.LitBool && (op == "=" || op == "<>") {
		keepsValue := (constant.Text == "TRUE") == (op == "=")
		return f.withAbsences(compared, wanted{want.value == keepsValue, want.orNull})
	}
	count, isAggregate := compared.(*ast.Aggregate)
	if !isAggregate || count.Fn.Name != "count" && count.Fn.Name != "days" || count.Sel == nil || len(count.Prop) > 0 {
		return nil
	}
	saysNone := []string{"= 0", "<= 0", "< 1"}
	if !want.value {
		saysNone = []string{"<> 0", "> 0", ">= 1"}
	}
	if !slices.Contains(saysNone, op+" "+constant.Text) {
		return nil
	}
	return f.ofNone(count.Sel, count.Window)
}

// mirrored has the comparisons that mean the same with their sides swapped.
var mirrored = map[string]string{"=": "=", "<>": "<>", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

// isNullWithoutEvents says whether an aggregate of a campaign's events is null exactly if there are none.
func isNullWithoutEvents(x *ast.Aggregate) bool {
	if x.Sel == nil || len(x.Options) > 0 || !slices.Contains([]string{"first", "last", "min", "max", "recency"}, x.Fn.Name) {
		return false
	}
	return slices.Contains([]string{"", "time", names.MailCampaign}, ast.Dotted(slices.Concat(x.Prop, x.Pick)))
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

// ofNone returns the term for having no event of a selector in a window, which may be nil.
func (f termFinder) ofNone(sel *ast.Selector, window *ast.Window) *term {
	if window != nil && window.Each != nil || !f.selectsMails(sel) {
		return nil
	}
	// Each type of a campaign's events counts by address, and the other types by contact. The filter may need several types to be bound.
	if len(sel.Events) == 1 || !f.fitsEachMailType(sel) {
		return f.absenceOf(sel, window)
	}
	parts := []*term{f.own(&ast.Did{Sel: sel, Window: window}, wanted{})}
	for i, event := range sel.Events {
		if f.isMailType(event.Name, sel.Filter) {
			parts = append(parts, f.absenceOf(&ast.Selector{Events: sel.Events[i : i+1], Filter: sel.Filter}, window))
		}
	}
	parts[0].readsOnlyMails = true
	return joined(true, parts...)
}

func (f termFinder) absenceOf(sel *ast.Selector, window *ast.Window) *term {
	t := &term{kind: absenceTerm, events: []*ast.Selector{sel}}
	did := &ast.Did{Sel: sel, Window: window}
	switch {
	case f.until != nil && window != nil && window.Kind == ast.WinWithin:
		did.Window = &ast.Window{Kind: ast.WinWithinBefore, D: window.D, X: &ast.Paren{X: f.until}, Zone: window.Zone}
	case f.until != nil:
		byThen := &ast.Binary{Op: ast.OpLe, X: &ast.Name{Parts: []ast.Ident{{Name: "time"}}}, Y: &ast.Paren{X: f.until}}
		did.Sel = &ast.Selector{Events: sel.Events, Filter: &ast.Binary{Op: ast.OpAnd, X: &ast.Paren{X: sel.Filter}, Y: byThen}}
	case window == nil && len(sel.Events) == 1 && sel.Events[0].Name == PlanEvent:
		t.plans = listedCampaigns(sel.Filter)
	}
	t.condition = print.Expr(did)
	return t
}

// selectsMails says whether a selector asks for the events that certain campaigns have left at an address.
func (f termFinder) selectsMails(sel *ast.Selector) bool {
	return sel != nil && sel.Per == nil && choosesCampaigns(sel.Filter) &&
		slices.ContainsFunc(sel.Events, func(event ast.Ident) bool { return f.isMailType(event.Name, sel.Filter) })
}

func (f termFinder) isMailType(event string, filter ast.Expr) bool {
	if event == PlanEvent {
		return !slices.Contains(namesIn(filter), "duplicate") // which tells the contacts of an address apart
	}
	ev, exists := f.plan.Schema.Event(event)
	return event == f.plan.Record() || exists && ev.Meaning.RoleBy == "" && strings.EqualFold(ev.Meaning.Role, string(schema.RoleSent))
}

// fitsEachMailType says whether the types of a campaign's events have all the properties that the filter of a selector reads.
func (f termFinder) fitsEachMailType(sel *ast.Selector) bool {
	for _, event := range sel.Events {
		ev, exists := f.plan.Schema.Event(event.Name)
		if !exists || !f.isMailType(event.Name, sel.Filter) {
			continue
		}
		for _, name := range namesIn(sel.Filter) {
			if _, has := ev.Prop(name); !has && name != "time" {
				return false
			}
		}
	}
	return true
}

// mailsIn returns the selectors of a condition that reads the events of certain campaigns and nothing else of a contact, or else nil.
func (f termFinder) mailsIn(x ast.Expr) (events []*ast.Selector) {
	readsMore := false
	ast.Walk(x, func(x ast.Expr) bool {
		var sel *ast.Selector
		readsCampaign := false
		switch x := x.(type) {
		case *ast.Literal, *ast.Paren, *ast.Unary, *ast.Binary, *ast.Between, *ast.In, *ast.IsNull, *ast.IsDistinct, *ast.InWindow, *ast.Has,
			*ast.Case, *ast.TryCast:
			return !readsMore
		case *ast.Call:
			readsMore = readsMore || x.Fn.Name == "bucket" // which reads the id
			return !readsMore
		case *ast.Did:
			sel = x.Sel
		case *ast.Aggregate:
			sel = x.Sel
			// last(sent).campaign chooses campaigns without a filter.
			readsCampaign = sel != nil && sel.Per == nil && len(sel.Events) == 1 && f.isMailType(sel.Events[0].Name, sel.Filter) &&
				ast.Dotted(slices.Concat(x.Prop, x.Pick)) == names.MailCampaign
		}
		events = append(events, sel)
		readsMore = readsMore || !readsCampaign && !f.selectsMails(sel)
		return false
	})
	if readsMore {
		return nil
	}
	return events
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

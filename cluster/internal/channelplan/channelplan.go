// Package channelplan binds what the record of choices needs of a channel's definition: a contact's address, and whether the attributes of
// its consent say yes, no, or nothing. It reads no data.
package channelplan

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Address is the address of a contact on a channel.
type Address struct {
	Text plan.Expr
	Env  scalar.Env
	// IsStored says that only a write of the contact's attributes changes it, so that it can be indexed.
	IsStored bool
}

// BindAddress binds the address of a channel, which need not be declared yet.
func BindAddress(ch *schema.Segment, sch *schema.Schema, opt bind.Options) (Address, error) {
	zone, err := bind.Zone(sch)
	env := scalar.Env{Clock: opt.Clock, Zone: zone}
	if attr, ok := sch.Attr(ch.Address); err != nil || ok && attr.Type.Kind == schema.KindText {
		return Address{&plan.Attr{ID: attr.ID, T: plan.Of(schema.KindText)}, env, true}, err
	}
	now, later, err := bindTwice(bind.ChannelAddress(ch), sch, opt)
	if err != nil {
		return Address{}, err
	}
	return Address{orNull(now), env, isStored(now, later)}, nil
}

// Consent is what the data of a contact says. If both conditions are false, the contact was never asked. Neither is ever null.
type Consent struct {
	Yes, No plan.Expr
	// IsOneTerm says that No cannot come of a further requirement, such as an age or a confirmation that is still missing.
	IsOneTerm bool
	// IsConfirmation says that the only term equates the address with a confirmed one, as a double opt-in does.
	IsConfirmation bool
}

// Dropped is the data that a merge does not give to its target.
type Dropped struct {
	Attrs   []schema.AttrID
	Objects []schema.EventID
}

// BindConsent binds the terms of a channel's consent that only a write of attributes changes. The others, such as DID subscribe or an
// expiry, become true and false without anybody saying so.
func BindConsent(ch *schema.Segment, address Address, sch *schema.Schema, opt bind.Options) (Consent, error) {
	now, later, err := bindTerms(ch, sch, opt)
	var yes, no []plan.Expr
	for _, term := range now {
		// A node must not stand twice in a plan, so the two conditions take their terms from the two bindings.
		i := slices.IndexFunc(later, func(other plan.Expr) bool { return isStored(term, other) })
		answers := answersIn(term, address)
		if i >= 0 && len(answers) > 0 {
			yes = append(yes, later[i])
			later = slices.Delete(later, i, i+1)
			no = append(no, allOf(&plan.Not{X: term}, anyAnswered(answers)))
		}
	}
	consent := Consent{Yes: isTrue(allOf(yes...)), No: isTrue(anyOf(no...))}
	if len(yes) == 1 {
		consent.IsConfirmation = isConfirmation(yes[0], address)
		consent.IsOneTerm = !consent.IsConfirmation
	}
	return consent, err
}

func isConfirmation(term plan.Expr, address Address) bool {
	isAddress := func(x plan.Expr) bool { return slices.Equal(Attributes(x), Attributes(address.Text)) }
	equation, ok := term.(*plan.Cmp)
	return ok && equation.Op == plan.Eq && address.IsStored && (isAddress(equation.X) || isAddress(equation.Y))
}

// BindDroppedConsent is BindConsent for a merge. Yes is the whole consent. No says that a term is false which reads something dropped.
func BindDroppedConsent(ch *schema.Segment, address Address, dropped Dropped, sch *schema.Schema, opt bind.Options) (Consent, error) {
	yes, _, err := bindTerms(ch, sch, opt)
	if err != nil {
		return Consent{}, err
	}
	terms, _, err := bindTerms(ch, sch, opt)
	var no []plan.Expr
	for _, term := range terms {
		answers := slices.DeleteFunc(answersIn(term, address), func(a plan.Attr) bool { return !slices.Contains(dropped.Attrs, a.ID) })
		no = append(no, allOf(&plan.Not{X: term}, anyOf(anyAnswered(answers), truth(readsObjects(term, dropped.Objects)))))
	}
	return Consent{Yes: isTrue(allOf(yes...)), No: isTrue(anyOf(no...))}, err
}

// BindWholeConsent binds all terms of a channel's consent as Yes. No is never true.
func BindWholeConsent(ch *schema.Segment, sch *schema.Schema, opt bind.Options) (Consent, error) {
	terms, _, err := bindTerms(ch, sch, opt)
	return Consent{Yes: isTrue(allOf(terms...)), No: isTrue(truth(false))}, err
}

// UnwatchedTerm is a term of a consent that can become false without a write of attributes: by an event, an object or a list.
type UnwatchedTerm struct {
	Consent      // Yes is never true
	ReadsAddress bool
}

// BindUnwatchedTerms binds the terms that BindConsent leaves out, if they can say no.
func BindUnwatchedTerms(ch *schema.Segment, address Address, sch *schema.Schema, opt bind.Options) (terms []UnwatchedTerm, _ error) {
	now, later, err := bindTerms(ch, sch, opt)
	ofAddress := Attributes(address.Text)
	for _, term := range now {
		isWatched := slices.ContainsFunc(later, func(other plan.Expr) bool { return isStored(term, other) })
		if isWatched || onlyAwaitsEvents(term, sch) || onlyChecksRefusals(term) {
			continue
		}
		terms = append(terms, UnwatchedTerm{
			Consent:      Consent{Yes: isTrue(truth(false)), No: isTrue(&plan.Not{X: term})},
			ReadsAddress: slices.ContainsFunc(Attributes(term), func(a plan.Attr) bool { return slices.Contains(ofAddress, a) }),
		})
	}
	return terms, err
}

// onlyAwaitsEvents says whether a term is like DID subscribe. No event makes that false, so it then means "never asked".
func onlyAwaitsEvents(term plan.Expr, sch *schema.Schema) bool {
	did, ok := term.(*plan.Did)
	if !ok || did.Max != math.MaxUint64 || did.Without != nil || did.Window.Own != nil {
		return false
	}
	return !slices.ContainsFunc(sch.Events, func(ev schema.EventType) bool { return ev.Object && ev.ID == did.Sel.Events[0] })
}

// onlyChecksRefusals says whether a term is the part of REACHABLE BY that reads the record of another channel.
func onlyChecksRefusals(term plan.Expr) bool {
	not, ok := term.(*plan.Not)
	if !ok {
		return false
	}
	look, ok := not.X.(*plan.Look)
	return ok && schema.IsRefusedColumn(look.Column)
}

// neverAsked are the texts that are no answer, besides null. The words are those that the preset for Shopify stores.
var neverAsked = []string{"", "not_subscribed", "pending"}

func anyAnswered(attrs []plan.Attr) plan.Expr {
	var terms []plan.Expr
	for _, attr := range attrs {
		var unanswered plan.Expr = &plan.IsNull{X: &attr}
		if attr.T.Kind == schema.KindText {
			among := &plan.In{X: &plan.Call{Fn: plan.FnLower, Args: []plan.Expr{&attr}, T: attr.T}}
			for _, text := range neverAsked {
				among.Values = append(among.Values, plan.TextConst(text).Value)
			}
			unanswered = among
		}
		terms = append(terms, &plan.Not{X: unanswered})
	}
	return anyOf(terms...)
}

// answersIn returns the attributes of a term that can hold an answer. Another address is not a no.
func answersIn(term plan.Expr, address Address) []plan.Attr {
	ofAddress := Attributes(address.Text)
	return slices.DeleteFunc(Attributes(term), func(a plan.Attr) bool {
		return a.ID == schema.AttrIDOf || a.ID == schema.AttrCreatedAt || slices.Contains(ofAddress, a)
	})
}

// Attributes returns those that an expression reads.
func Attributes(x plan.Expr) (attrs []plan.Attr) {
	plan.Walk(x, func(part plan.Expr) {
		if attr, ok := part.(*plan.Attr); ok && !slices.Contains(attrs, *attr) {
			attrs = append(attrs, *attr)
		}
	})
	return attrs
}

func readsObjects(x plan.Expr, objects []schema.EventID) (reads bool) {
	plan.Walk(x, func(part plan.Expr) {
		plan.Selections(part, func(s *plan.Selector, _ *plan.Window) { reads = reads || slices.Contains(objects, s.Events[0]) })
	})
	return reads
}

func bindTerms(ch *schema.Segment, sch *schema.Schema, opt bind.Options) (now, later []plan.Expr, _ error) {
	condition, err := parse.Condition(ch.Text)
	if err != nil {
		return nil, nil, err
	}
	first, second, err := bindTwice(condition, sch, opt)
	return appendTerms(nil, first), appendTerms(nil, second), err
}

// appendTerms appends the terms of a conjunction, and those of the segments in it.
func appendTerms(terms []plan.Expr, x plan.Expr) []plan.Expr {
	switch x := x.(type) {
	case nil:
		return terms
	case *plan.IsTrue:
		return appendTerms(terms, x.X)
	case *plan.And:
		for _, term := range x.Terms {
			terms = appendTerms(terms, term)
		}
		return terms
	}
	return append(terms, x)
}

// bindTwice binds an expression now, and at a clock of which every field differs. The binder folds the clock into constants.
func bindTwice(x ast.Expr, sch *schema.Schema, opt bind.Options) (now, later plan.Expr, _ error) {
	first, err := bind.Fields([]ast.Item{{X: x}}, sch, opt)
	if err != nil {
		return nil, nil, err
	}
	opt.Clock += 500*calendar.Day + calendar.Day/7
	second, err := bind.Fields([]ast.Item{{X: x}}, sch, opt)
	if err != nil {
		return nil, nil, err
	}
	return first.Items[0].X, second.Items[0].X, nil
}

// isStored says whether the two results of bindTwice depend on a contact's attributes alone.
func isStored(now, later plan.Expr) bool {
	stored := true
	plan.Walk(now, func(part plan.Expr) { stored = stored && isOfAttributes(part) })
	return stored && plan.String(now) == plan.String(later)
}

// isOfAttributes says whether one node of a plan reads nothing but an attribute, or its operands.
func isOfAttributes(node plan.Expr) bool {
	switch node := node.(type) {
	case *plan.Attr, *plan.Const, *plan.And, *plan.Or, *plan.Not, *plan.Cmp, *plan.IsNull, *plan.IsTrue, *plan.IsDistinct, *plan.Case,
		*plan.Cast, *plan.Arith, *plan.Neg, *plan.Match, *plan.SetHas, *plan.SetCmp, *plan.SetHolds:
		return true
	case *plan.In:
		return node.List == 0
	case *plan.Call:
		return node.Fn != plan.FnYearsSince && node.Fn != plan.FnLocalHour
	}
	return false
}

// orNull keeps one contact's values from failing a read of many.
func orNull(x plan.Expr) plan.Expr {
	mayFail := false
	plan.Walk(x, func(part plan.Expr) {
		switch part.(type) {
		case *plan.Cast, *plan.Arith, *plan.Neg, *plan.Agg:
			mayFail = true
		}
	})
	if mayFail {
		return plan.NamedTry.Call(x.Type(), x)
	}
	return x
}

func isTrue(x plan.Expr) plan.Expr { return &plan.IsTrue{X: orNull(x)} }

func truth(holds bool) plan.Expr {
	if holds {
		return plan.IntConst(schema.KindBool, 1)
	}
	return plan.IntConst(schema.KindBool, 0)
}

func allOf(terms ...plan.Expr) plan.Expr {
	if len(terms) < 2 {
		return append(terms, truth(true))[0]
	}
	return &plan.And{Terms: terms}
}

func anyOf(terms ...plan.Expr) plan.Expr {
	if len(terms) < 2 {
		return append(terms, truth(false))[0]
	}
	return &plan.Or{Terms: terms}
}

package channelplan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Answer is what some data of a contact says to a channel.
type Answer uint8

// The answers. The values are stored.
const (
	NeverAsked Answer = iota
	Yes
	No
)

// AnswerOf takes the two conditions of a Consent.
func AnswerOf(isYes, isNo bool) Answer {
	switch {
	case isNo:
		return No
	case isYes:
		return Yes
	}
	return NeverAsked
}

// RowPart is the terms of one sort in Rows. Each part has its own answer, because a contact can lose the rows of one without a word, as in
// a reload without its events. A yes of another part then says nothing about the no that they held.
type RowPart uint8

// The parts. The values are stored.
const (
	Requirements RowPart = iota // a contact without data does not meet them, as IN SEGMENT readers
	OptOuts                     // a contact without data meets them, as NOT DID optout
	LastEvents                  // they have the date of an event, as last(consent).given
	RowParts                    // their number
)

// RowAnswers has an answer for each RowPart.
type RowAnswers [RowParts]Answer

// SaysNo says whether any part does.
func (a RowAnswers) SaysNo() bool { return slices.Contains(a[:], No) }

// Conditions are true where some terms give the answers Yes and No. Both are nil if there are no such terms.
type Conditions struct{ Yes, No plan.Expr }

// Rows is what the terms of a consent say that read events, objects, static segments or lists. A term that the clock changes says
// nothing, since an expiry is no answer. An event counts from when it is stored, even if its time lies ahead.
//
// Each condition is nil if the consent has no such term. No two share a node.
type Rows struct {
	// Parts leave out the lists, which a shard does not have. No says that any part says no.
	Parts [RowParts]Conditions
	No    plan.Expr
	// Topic identifies the definition of No. It stays the same when a static segment gets other members by a replacement.
	Topic string
	// Declines says that a term without a date is false, although a contact without data meets it, as NOT DID optout.
	Declines plan.Expr
	// Latest has the terms that read last events, and is null if there are none. Times are those of these events.
	Latest plan.Expr
	Times  []plan.Expr

	ReadsAddress bool
	// Lists identifies the states of the lists in Declines. Listed has the terms that read them.
	Lists  string
	Listed []plan.Expr
}

// Channel is all that a channel's definition says about a contact.
type Channel struct {
	Address Address
	Consent Consent
	Rows    Rows
}

// Bind binds a channel, which need not be declared yet.
func Bind(definition *schema.Segment, sch *schema.Schema, opt bind.Options) (ch Channel, err error) {
	if ch.Address, err = BindAddress(definition, sch, opt); err != nil {
		return ch, err
	}
	if ch.Consent, err = BindConsent(definition, ch.Address, sch, opt); err != nil {
		return ch, err
	}
	ch.Rows, err = bindRows(definition, ch.Address, sch, opt)
	return ch, err
}

// Topic identifies the definition of a No, which may be nil.
func Topic(no plan.Expr) string {
	if no == nil {
		return ""
	}
	return strconv.FormatUint(xxh3.HashString(plan.String(no))>>32, 36)
}

// topicBySegmentNames is Topic without the hidden attributes of static segments, which each replacement changes. It spoils the plan.
func topicBySegmentNames(terms plan.Expr, sch *schema.Schema) string {
	named := &plan.And{Terms: []plan.Expr{terms}}
	plan.Walk(terms, func(part plan.Expr) {
		member, isMember := part.(*plan.Member)
		if !isMember {
			return
		}
		if i := slices.IndexFunc(sch.Segments, func(s schema.Segment) bool { return s.Attr == member.Attr }); i >= 0 {
			named.Terms = append(named.Terms, plan.TextConst(sch.Segments[i].Name))
			member.Attr = 0
		}
	})
	return Topic(named)
}

// termKind is what a term means to Rows.
type termKind uint8

const (
	silentTerm      termKind = iota
	requirementTerm          // a contact without data fails it, so its false is a no only after a yes
	optOutTerm               // a contact without data meets it
	unaskedTerm              // it is null for a contact without data
	latestTerm
	listTerm
)

var kindsOfPart = [RowParts][]termKind{Requirements: {requirementTerm, unaskedTerm}, OptOuts: {optOutTerm}, LastEvents: {latestTerm}}

func bindRows(definition *schema.Segment, address Address, sch *schema.Schema, opt bind.Options) (rows Rows, _ error) {
	now, later, err := bindTerms(definition, sch, opt)
	kinds := make([]termKind, len(now))
	for _, term := range later {
		withoutEnd(term, opt.Clock)
	}
	for i, term := range now {
		kinds[i] = kindOfTerm(term, later, address, sch, opt.Clock)
		rows.ReadsAddress = rows.ReadsAddress || kinds[i] != silentTerm && kinds[i] != listTerm && readsAny(term, address)
	}
	// A node must not stand twice in a plan, so each use has its own binding.
	terms := func(wanted ...termKind) (some []plan.Expr) {
		if err != nil || !slices.ContainsFunc(kinds, func(kind termKind) bool { return slices.Contains(wanted, kind) }) {
			return nil
		}
		all, _, failure := bindTerms(definition, sch, opt)
		err = cmp.Or(err, failure)
		for i, term := range all {
			if slices.Contains(wanted, kinds[i]) {
				some = append(some, withoutEnd(term, opt.Clock))
			}
		}
		return some
	}
	for part, wanted := range kindsOfPart {
		if some := terms(wanted...); some != nil {
			rows.Parts[part] = Conditions{Yes: isTrue(allOf(some...)), No: isTrue(&plan.Not{X: allOf(terms(wanted...)...)})}
		}
	}
	answering := slices.Concat(kindsOfPart[:]...)
	if all := terms(answering...); all != nil {
		rows.No = isTrue(&plan.Not{X: allOf(all...)})
		rows.Topic = topicBySegmentNames(allOf(terms(answering...)...), sch)
	}
	if optOuts := terms(optOutTerm, unaskedTerm, listTerm); optOuts != nil {
		rows.Declines = isTrue(&plan.Not{X: allOf(optOuts...)})
	}
	if latest := terms(latestTerm); latest != nil {
		rows.Latest = orNull(allOf(latest...))
		for _, pick := range lastEventsIn(allOf(terms(latestTerm)...), sch) {
			rows.Times = append(rows.Times, pick.LastTime())
		}
	}
	rows.Listed = terms(listTerm)
	for _, term := range rows.Listed {
		rows.Lists += fmt.Sprint(excludedList(term).List, "@", excludedList(term).Version, " ")
	}
	return rows, err
}

func readsAny(term plan.Expr, address Address) bool {
	ofAddress := Attributes(address.Text)
	return slices.ContainsFunc(Attributes(term), func(a plan.Attr) bool { return slices.Contains(ofAddress, a) })
}

// kindOfTerm changes the term by withoutEnd. later has all terms at another clock, changed likewise.
func kindOfTerm(term plan.Expr, later []plan.Expr, address Address, sch *schema.Schema, clock int64) termKind {
	if list := excludedList(term); list != nil {
		// A list of addresses says the same of all contacts that share one.
		if isStored(list.X, list.X) && !readsAny(list.X, address) {
			return listTerm
		}
		return silentTerm
	}
	if !readsOnlyOwnRows(term) || onlyAwaitsEvents(term, sch) {
		return silentTerm
	}
	text := plan.String(withoutEnd(term, clock))
	switch {
	case !slices.ContainsFunc(later, func(other plan.Expr) bool { return plan.String(other) == text }):
		return silentTerm
	case readsAny(term, address): // another address is not a no
		return requirementTerm
	case lastEventsIn(term, sch) != nil:
		return latestTerm
	}
	compiled, err := scalar.Compile(term, address.Env)
	if err != nil {
		return requirementTerm
	}
	switch truth, err := compiled.Test(withoutRows{}); {
	case err != nil, truth == scalar.False:
		return requirementTerm
	case truth == scalar.True:
		return optOutTerm
	}
	return unaskedTerm
}

// excludedList returns the test of a term such as id NOT IN LIST gone, or nil.
func excludedList(term plan.Expr) *plan.In {
	if not, isNot := term.(*plan.Not); isNot {
		if in, isIn := not.X.(*plan.In); isIn && in.List != 0 {
			return in
		}
	}
	return nil
}

// readsOnlyOwnRows says whether a term reads a contact's whole history or its static segments, and besides these only attributes.
func readsOnlyOwnRows(term plan.Expr) bool {
	readsRows, readsMore := false, false
	plan.Walk(term, func(part plan.Expr) {
		plan.Selections(part, func(_ *plan.Selector, w *plan.Window) {
			readsRows = true
			readsMore = readsMore || !w.Whole()
		})
		switch part := part.(type) {
		case *plan.Prop, *plan.Did, *plan.Nth, *plan.LastOf:
		case *plan.Agg:
			readsMore = readsMore || part.Fn == plan.AggRecency
		case *plan.Member:
			readsRows = true
			readsMore = readsMore || part.Until != 0
		default:
			readsMore = readsMore || !isOfAttributes(part)
		}
	})
	return readsRows && !readsMore
}

// withoutEnd has a term read all stored events, whatever its clock and their retention. It returns the term.
func withoutEnd(term plan.Expr, clock int64) plan.Expr {
	plan.Walk(term, func(part plan.Expr) {
		plan.Selections(part, func(s *plan.Selector, w *plan.Window) {
			s.Keep = nil
			if w.To >= clock {
				w.To = tile.MaxTime
			}
		})
	})
	return term
}

// withoutRows is a contact that has no data.
type withoutRows struct{ scalar.NoRow }

func (withoutRows) Did(d *plan.Did) (bool, error) { return d.Min == 0, nil }

func (withoutRows) Agg(a *plan.Agg) (scalar.Value, error) {
	if a.Fn == plan.AggCount || a.Fn == plan.AggDistinct || a.Fn == plan.AggDays {
		return scalar.Of(schema.Value{Kind: schema.KindInt}), nil
	}
	return scalar.Value{}, nil
}

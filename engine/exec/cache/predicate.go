package cache

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// keyBuilder writes what a condition over contacts asks as a Predicate: a key that two conditions have in common
// only if they are the same but for instants, what it reads, and the instants.
//
// An instant that lies a whole number of seconds before the clock, or a ms more, is taken for one that moves with it, any
// other for one that stands. A wrong guess costs an entry that is not found, never a wrong answer: what an entry holds for is
// decided by the instants themselves.
type keyBuilder struct {
	env     PredicateEnv
	key     []byte
	q       Predicate
	rolling bool // an instant moves with the clock
	no      bool // the condition cannot be kept
}

// PredicateEnv is what a condition asks of besides the contacts.
type PredicateEnv struct {
	Clock int64 // ms since 1970
	Day   int64 // of the clock, in the base's zone
	Zone  string
}

const (
	// longestKey keeps statements with thousands of values from being kept, and compared, by them.
	longestKey = 4 << 10

	// era is the log2 of the ms (18 hours) in which clocks have entries in common: a statement about last month gets entries
	// of its own.
	era = 26
)

// PredicateOf returns what x, or NOT x if neg, asks; false if it cannot be kept.
func PredicateOf(x plan.Expr, neg bool, env PredicateEnv) (*Predicate, bool) {
	b := &keyBuilder{env: env, key: make([]byte, 0, 256)}
	b.flag(neg)
	b.text(env.Zone)
	b.expr(x)
	if b.rolling {
		b.int(env.Clock >> era)
	}
	if b.no || len(b.key) > longestKey {
		return nil, false
	}
	b.q.Key = string(b.key)
	return &b.q, true
}

// Every kind of expression starts with a byte of its own, and everything of varying length with its length, so that no
// two write the same.
const (
	tagConst byte = iota
	tagAttr
	tagProp
	tagArith
	tagAddCalendar
	tagNeg
	tagCall
	tagCase
	tagCast
	tagAnd
	tagOr
	tagNot
	tagCmp
	tagIn
	tagIsNull
	tagIsDistinct
	tagMatch
	tagSetHas
	tagSetCmp
	tagDid
	tagNth
	tagAgg
	tagIsTrue
	tagMember
	tagLook
	tagLeads
	tagKey
	tagTotal
	tagSetHolds
	tagStands // of an instant
	tagMoves
)

func (b *keyBuilder) tag(t byte) { b.key = append(b.key, t) }

func (b *keyBuilder) int(v int64) { b.key = binary.AppendVarint(b.key, v) }

func (b *keyBuilder) uint(v uint64) { b.key = binary.AppendUvarint(b.key, v) }

func (b *keyBuilder) flag(v bool) {
	if v {
		b.tag(1)
	} else {
		b.tag(0)
	}
}

func (b *keyBuilder) text(s string) {
	b.uint(uint64(len(s)))
	b.key = append(b.key, s...)
}

func (b *keyBuilder) typ(t plan.Type) {
	b.tag(byte(t.Kind))
	b.tag(t.Scale)
	b.flag(t.Quotient)
	b.flag(t.Aggregated)
}

func (b *keyBuilder) value(v schema.Value) {
	b.tag(byte(v.Kind))
	b.tag(v.Scale)
	b.int(v.I)
	b.uint(math.Float64bits(v.F))
	b.text(v.S)
	b.texts(v.Set)
}

func (b *keyBuilder) texts(list []string) {
	b.uint(uint64(len(list)))
	for _, s := range list {
		b.text(s)
	}
}

func (b *keyBuilder) list(tag byte, list ...plan.Expr) {
	b.tag(tag)
	b.uint(uint64(len(list)))
	for _, x := range list {
		b.expr(x)
	}
}

func (b *keyBuilder) attr(id schema.AttrID) {
	b.uint(uint64(id))
	if !slices.Contains(b.q.Attrs, id) {
		b.q.Attrs = append(b.q.Attrs, id)
	}
}

// edge writes an instant at which time is divided: for events of types, or for an attribute.
func (b *keyBuilder) edge(at int64, attr schema.AttrID, events []schema.EventID) {
	b.q.Edges = append(b.q.Edges, Edge{At: at, Attr: attr, Events: events})
	if by := b.env.Clock - at; moves(by) && by < b.env.Clock {
		b.rolling = true
		b.tag(tagMoves)
		b.int(by)
		return
	}
	b.tag(tagStands)
	b.int(at)
}

// moves says whether an instant so long before the clock, or the last ms before such a one, is taken to move with it.
func moves(by int64) bool { return by%1000 == 0 || (by-1)%1000 == 0 }

func (b *keyBuilder) expr(x plan.Expr) {
	if b.no = b.no || len(b.key) > longestKey; b.no {
		return
	}
	switch x := x.(type) {
	case *plan.Const:
		b.tag(tagConst)
		b.value(x.Value)
		b.typ(x.T)
	case *plan.Attr:
		b.tag(tagAttr)
		b.attr(x.ID)
		b.typ(x.T)
	case *plan.Prop:
		b.prop(x)
	case *plan.Arith:
		b.list(tagArith, x.X, x.Y)
		b.tag(byte(x.Op))
		b.flag(x.MayRound)
		b.typ(x.T)
	case *plan.AddCalendar:
		b.list(tagAddCalendar, x.X)
		b.int(int64(x.Months))
		b.typ(x.T)
	case *plan.Neg:
		b.list(tagNeg, x.X)
		b.typ(x.T)
	case *plan.Call:
		b.call(x)
	case *plan.Case:
		b.caseOf(x)
	case *plan.Cast:
		b.list(tagCast, x.X)
		b.typ(x.T)
		b.flag(x.Must)
		b.flag(x.Strict)
	case *plan.Look:
		b.list(tagLook, x.Key)
		b.uint(uint64(x.Lookup))
		b.uint(uint64(x.Column))
		b.uint(x.Rows.Version())
		b.typ(x.T)
	default:
		b.condition(x)
	}
}

func (b *keyBuilder) condition(x plan.Expr) {
	switch x := x.(type) {
	case *plan.And:
		b.list(tagAnd, x.Terms...)
	case *plan.Or:
		b.list(tagOr, x.Terms...)
	case *plan.Not:
		b.list(tagNot, x.X)
	case *plan.Cmp:
		b.compare(x)
	case *plan.In:
		b.in(x)
	case *plan.IsNull:
		b.list(tagIsNull, x.X)
	case *plan.IsDistinct:
		b.list(tagIsDistinct, x.X, x.Y)
	case *plan.Match:
		b.list(tagMatch, x.X)
		b.tag(byte(x.Op))
		b.text(x.Pattern)
	case *plan.SetHas:
		b.list(tagSetHas, x.X)
		b.tag(byte(x.Mode))
		b.texts(x.Values)
	case *plan.SetCmp:
		b.list(tagSetCmp, x.X, x.Y)
		b.tag(byte(x.Mode))
		b.flag(x.Subset)
	case *plan.IsTrue:
		b.list(tagIsTrue, x.X)
	case *plan.Member:
		b.tag(tagMember)
		b.attr(x.Attr)
		if b.flag(x.Until != 0); x.Until != 0 {
			b.edge(x.Until, x.Attr, nil)
		}
	default:
		b.behaviour(x)
	}
}

// behaviour writes what is asked of the contact's events. Sequences, WITHOUT and the last n are not kept, nor are windows
// that differ from contact to contact, nor what needs to know other contacts.
func (b *keyBuilder) behaviour(x plan.Expr) {
	switch x := x.(type) {
	case *plan.Did:
		b.no = b.no || x.Without != nil
		b.tag(tagDid)
		b.selector(x.Sel, x.Window)
		b.uint(x.Min)
		b.uint(x.Max)
		b.flag(x.Days)
		b.text(x.Zone)
	case *plan.Nth:
		b.tag(tagNth)
		b.selector(x.Sel, x.Window)
		b.uint(x.N)
		b.edge(b.env.Clock, 0, x.Sel.Events)
	case *plan.Agg:
		b.no = b.no || x.Fn == plan.AggRecency // is of the clock
		b.tag(tagAgg)
		b.tag(byte(x.Fn))
		b.selector(x.Sel, x.Window)
		if b.flag(x.Value() != nil); x.Value() != nil {
			b.expr(x.Value())
		}
		if b.flag(x.Rank != nil); x.Rank != nil {
			b.uint(x.Rank.N)
			b.summary(x.Rank.By)
		}
		b.uint(x.N)
		b.flag(x.Strict)
		b.text(x.Zone)
		b.typ(x.T)
	case *plan.Leads:
		b.list(tagLeads, x.Key)
		b.selector(x.Sel, x.Window)
		b.summary(x.Having)
	case *plan.GroupRef:
		b.tag(tagKey)
	case *plan.TotalRef:
		b.tag(tagTotal)
		b.uint(uint64(x.Index))
	case *plan.SetHolds:
		b.list(tagSetHolds, x.Set, x.Value)
	default:
		b.no = true
	}
}

func (b *keyBuilder) summary(s plan.Summary) {
	b.uint(uint64(len(s.Totals)))
	for _, t := range s.Totals {
		b.tag(byte(t.Fn))
		if b.flag(t.X != nil); t.X != nil {
			b.expr(t.X)
		}
	}
	if b.flag(s.X != nil); s.X != nil {
		b.expr(s.X)
	}
}

func (b *keyBuilder) selector(s *plan.Selector, w plan.Window) {
	b.no = b.no || w.Own != nil
	b.uint(uint64(len(s.Events)))
	for _, e := range s.Events {
		b.uint(uint64(e))
		if !slices.Contains(b.q.Events, e) {
			b.q.Events = append(b.q.Events, e)
		}
		keep, ok := s.Keep[e]
		if b.flag(ok); ok {
			b.edge(keep-1, 0, s.Events)
		}
	}
	if b.flag(w.From != plan.MinTime); w.From != plan.MinTime {
		b.edge(w.From-1, 0, s.Events)
	}
	b.edge(w.To, 0, s.Events)
	if b.flag(s.Filter != nil); s.Filter != nil {
		b.expr(s.Filter)
	}
}

func (b *keyBuilder) prop(x *plan.Prop) {
	events := make([]schema.EventID, 0, 8)
	for e := range x.ByEvent {
		events = append(events, e)
	}
	slices.Sort(events)
	b.tag(tagProp)
	b.uint(uint64(len(events)))
	for _, e := range events {
		b.uint(uint64(e))
		b.uint(uint64(x.ByEvent[e]))
	}
	b.typ(x.T)
}

// compare writes a comparison. Where a TIMESTAMP attribute is compared with an instant, that is an edge.
func (b *keyBuilder) compare(x *plan.Cmp) {
	b.tag(tagCmp)
	b.tag(byte(x.Op))
	b.flag(x.Version)
	a, isAttr := x.X.(*plan.Attr)
	k, isConst := x.Y.(*plan.Const)
	if !isAttr || !isConst || a.T.Kind != schema.KindTimestamp || k.Value.Kind != schema.KindTimestamp || x.Op == plan.Eq || x.Op == plan.Ne {
		b.flag(false)
		b.expr(x.X)
		b.expr(x.Y)
		return
	}
	b.flag(true)
	b.attr(a.ID)
	at := k.Value.I
	if x.Op == plan.Lt || x.Op == plan.Ge {
		at--
	}
	b.edge(at, a.ID, nil)
}

func (b *keyBuilder) in(x *plan.In) {
	b.list(tagIn, x.X)
	b.flag(x.HasNull)
	b.uint(uint64(x.List))
	b.uint(x.Version)
	if x.List != 0 {
		return
	}
	b.uint(uint64(len(x.Values)))
	for _, v := range x.Values {
		if b.no = b.no || len(b.key) > longestKey; b.no {
			return
		}
		b.value(v)
	}
}

// call writes a function. That of the clock's day is given the day, that of the hour elsewhere is not kept.
func (b *keyBuilder) call(x *plan.Call) {
	b.list(tagCall, x.Args...)
	b.tag(byte(x.Fn))
	b.typ(x.T)
	switch x.Fn {
	case plan.FnYearsSince:
		b.int(b.env.Day)
	case plan.FnLocalHour:
		b.no = b.no || len(x.Args) < 2
	}
}

func (b *keyBuilder) caseOf(x *plan.Case) {
	b.tag(tagCase)
	b.uint(uint64(len(x.Whens)))
	for _, w := range x.Whens {
		b.expr(w.Cond)
		b.expr(w.Then)
	}
	b.flag(x.Else != nil)
	if x.Else != nil {
		b.expr(x.Else)
	}
	b.typ(x.T)
}

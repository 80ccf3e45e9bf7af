package ast

// Step is one step of a sequence. The first is neither Not nor Next.
type Step struct {
	Not    bool // THEN NOT
	Next   bool // THEN NEXT: the next event among the types that the sequence names
	Sel    *Selector
	Window *Window `ast:"optional"` // WITHIN d counts from the previous positive step
	As     *Ident  `ast:"optional"` // the name under which later steps see it; the event's own name is its implicit one
	At     Span
}

// Sequence is DID [NOT] | NEVER DID SEQUENCE (step THEN …) [SPANNING duration] [window].
type Sequence struct {
	Not, Never bool
	Steps      []Step
	Spanning   *Literal `ast:"optional"`
	Window     *Window  `ast:"optional"`
	At         Span
}

// LastMode says how many of the last n must have a match.
type LastMode uint8

// The modes of FOR … OF LAST.
const (
	LastAny LastMode = iota
	LastNone
	LastAll
	LastAtLeast // LastOf.N of them
)

// LastOf is DID [NOT] | NEVER DID sel FOR mode OF LAST n sel ON property.
type LastOf struct {
	Not, Never bool
	Sel        *Selector
	Mode       LastMode
	N          uint64 // of AT LEAST
	Last       uint64
	Of         *Selector
	On         Ident
	At         Span
}

// InTop is IN TOP|BOTTOM n [PERCENT] BY expression [AMONG condition].
type InTop struct {
	Bottom  bool
	N       *Literal
	Percent bool
	By      Expr
	Among   Expr `ast:"optional"` // nil: everybody
	At      Span
}

// OpenRank returns the rank that ends directly before an AND or OR, if the condition of its AMONG is not in parentheses.
func (x *Binary) OpenRank() *InTop {
	if x.Op != OpAnd && x.Op != OpOr {
		return nil
	}
	last := x.X
	if chain, ok := last.(*Binary); ok && chain.Op == x.Op {
		last = chain.Y
	}
	for not, ok := last.(*Unary); ok && not.Op == OpNot; not, ok = last.(*Unary) {
		last = not.X
	}
	rank, ok := last.(*InTop)
	if !ok || rank.Among == nil {
		return nil
	}
	if _, isClosed := rank.Among.(*Paren); isClosed {
		return nil
	}
	return rank
}

// Ntile is ntile(n, expression [ASC|DESC] [AMONG condition]).
type Ntile struct {
	N     uint64
	X     Expr
	Desc  bool
	Among Expr `ast:"optional"`
	At    Span
}

// Population is POPULATION(fn, expression [AMONG condition]): avg, sum, median, p75, stddev, count, min, max.
type Population struct {
	Fn    Ident
	X     Expr
	Among Expr `ast:"optional"`
	At    Span
}

// SameMode says what is asked of the contacts that share a value.
type SameMode uint8

// The modes of OF SAME. SameCount is a number, the others are conditions.
const (
	SameAny SameMode = iota
	SameNone
	SameAll
	SameCount
)

// Same is ANY|NONE|ALL|COUNT OF SAME attribute (condition).
type Same struct {
	Mode SameMode
	Attr Name
	Cond Expr
	At   Span
}

// HasObject is HAS [NO] object[condition]. Sel names object types only.
type HasObject struct {
	No  bool
	Sel *Selector
	At  Span
}

// Transition is ENTERED|LEFT SEGMENT name window.
type Transition struct {
	Left    bool
	Segment SegmentName
	Window  *Window
	At      Span
}

func (*Sequence) expr()   {}
func (*LastOf) expr()     {}
func (*InTop) expr()      {}
func (*Ntile) expr()      {}
func (*Population) expr() {}
func (*Same) expr()       {}
func (*HasObject) expr()  {}
func (*Transition) expr() {}

// Span returns where the node stands.
func (x *Sequence) Span() Span { return x.At }

// Span returns where the node stands.
func (x *LastOf) Span() Span { return x.At }

// Span returns where the node stands.
func (x *InTop) Span() Span { return x.At }

// Span returns where the node stands.
func (x *Ntile) Span() Span { return x.At }

// Span returns where the node stands.
func (x *Population) Span() Span { return x.At }

// Span returns where the node stands.
func (x *Same) Span() Span { return x.At }

// Span returns where the node stands.
func (x *HasObject) Span() Span { return x.At }

// Span returns where the node stands.
func (x *Transition) Span() Span { return x.At }

// GroupSets is a term of GROUP BY: SEGMENT (a, b, …), by which a contact counts in each segment that it is in,
// or WATERFALL w, by which it counts in the one part that it is in. It stands nowhere else.
type GroupSets struct {
	Segments  []SegmentName `ast:"optional"`
	Waterfall *Ident        `ast:"optional"`
	Alias     *Ident        `ast:"optional"` // AS name: what the statement calls the name of the group; nil: segment, or w
	At        Span
}

func (*GroupSets) expr() {}

// Span returns where the node stands.
func (x *GroupSets) Span() Span { return x.At }

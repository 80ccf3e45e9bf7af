package ast

// Funnel is FUNNEL [FIRST | FURTHEST] (step THEN …) [SPANNING duration] [window] [AMONG condition] [GROUP BY terms] [AS OF x]: how many
// contacts come how far, and how long each step takes.
type Funnel struct {
	Sequence *Sequence // neither Not nor Never
	Among    Expr      `ast:"optional"` // nil: everybody
	Group    []Expr    `ast:"optional"`
	AsOf     Expr      `ast:"optional"`
	First    bool      // only the earliest events are tried, and not every choice of them
	Furthest bool      // the default was spelled out
}

// Affinity is AFFINITY selector.property [PER property] [window] [AMONG condition] [LIMIT n] [AS OF x]: for each value
// of a property, the others that most units have with it.
type Affinity struct {
	Sel    *Selector
	Item   Name     // a property, or a column of a look-up
	Per    *Name    `ast:"optional"` // nil: a unit is a contact
	Window *Window  `ast:"optional"`
	Among  Expr     `ast:"optional"` // nil: everybody
	Limit  *Literal `ast:"optional"` // of the partners of each value
	AsOf   Expr     `ast:"optional"`
}

func (*Funnel) stmt()   {}
func (*Affinity) stmt() {}

func (e *expressions) funnel(s *Funnel) {
	if s.Sequence != nil {
		e.add(s.Sequence)
	}
	e.add(s.Among)
	e.add(s.Group...)
	e.add(s.AsOf)
}

// affinity gives the selector and its window as a DID clause, so that whoever walks them knows that they are about events.
func (e *expressions) affinity(s *Affinity) {
	if s == nil || s.Sel == nil {
		return
	}
	e.add(&Did{Sel: s.Sel, Window: s.Window, At: s.Sel.At}, s.Among, ifParam(s.Limit), s.AsOf)
}

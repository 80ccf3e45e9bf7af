package tabular

import (
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// Survey collects the evidence of all columns of a file. The zero Survey knows neither options nor a clock.
type Survey struct {
	Dialect   Dialect        // for columns that have types; the others bring their Form
	Delimiter byte           // between the fields of a CSV
	Now       int64          // ms; it tells which years of two digits lie ahead
	Zone      *calendar.Zone // of the base; may be nil

	columns  []*Evidence
	rejected []bool // by the rows of the last batch
}

// Use describes the targets that a column is loaded into. The zero Use requests a type for a new name.
type Use struct {
	Known    schema.Form // what is remembered of the names that it goes to
	New      bool        // one of these is made for the column, whose null words are then null
	Inferred bool        // the type of one of them widens
	Keeps    schema.Type // an inferred type that may not become TEXT: a number that would lose its spelling is refused
	Required bool        // a row is rejected if its cell is empty, or no time where one is read: its other cells say nothing
	Declared bool        // no type is asked of the column, only its form
	Computed bool        // an expression reads it, and needs its type even if it is Declared

	GivesType     bool // it is copied to a name that gets its type from it, and the caller can answer a question about that
	Identifies    bool // its cells say which contact, event or row is meant
	JoinsIntegers bool // they are the keys of a look-up, to which an INT may point

	DeclaredNumber bool // it is copied to a declared number, and the mapping does not ask for that conversion
	AnyCurrency    bool // prices in several currencies raise no question

	stored     bool        // it is read as a number for a field
	fractional bool        // it is read as a type with decimals
	reads      family      // all that it is read as
	typed      family      // those of them that are the type of a value, and not only its former type
	former     schema.Type // of a TEXT that it goes to, before that widened by itself
	fine       bool        // it is read as a type with three decimals or more
	birth      bool
}

// As adds that the column is read as a type for a name.
func (u *Use) As(t schema.Type, name string) {
	u.typed |= familyOf(t)
	u.stored = u.stored || name != "" && t.Numeric()
	u.fractional = u.fractional || t.Kind == schema.KindFloat || t.Scale > 0
	u.read(t, name)
}

// AsFormer adds that the column goes to a TEXT that had another type before it widened; was is the zero Type if it had none.
func (u *Use) AsFormer(was schema.Type, name string) {
	if was.Storable() {
		u.former = was
	}
	u.read(was, name)
}

func (u *Use) read(t schema.Type, name string) {
	u.reads |= familyOf(t)
	u.fine = u.fine || t.Kind == schema.KindFloat || t.Scale >= 3
	u.birth = u.birth || namesBirth(name)
}

// Expect sets the columns' uses, by position. Call it before Add, so that evidence for a target type is still collected after a
// cell that does not fit.
func (s *Survey) Expect(uses []Use) {
	for i, u := range uses {
		s.column(i).use = u
	}
}

func (s *Survey) column(i int) *Evidence {
	for len(s.columns) <= i {
		e := &Evidence{now: s.Now, base: s.Zone}
		if f := s.Dialect.form(); f != nil {
			e.form = *f
		}
		s.columns = append(s.columns, e)
	}
	return s.columns[i]
}

// Add observes a batch.
func (s *Survey) Add(b *Batch) {
	s.rejected = append(s.rejected[:0], make([]bool, b.Rows)...)
	// Required columns go first, so that the rows that they reject do not affect the other columns' types.
	for _, required := range []bool{true, false} {
		for i := range b.Columns {
			if e := s.column(i); e.use.Required == required {
				e.add(&b.Columns[i], b.Rows, b.Line, s.rejected)
			}
		}
	}
}

// Findings returns what the columns show, in their order in the file.
func (s *Survey) Findings() []Finding {
	out := make([]Finding, 0, len(s.columns))
	for _, e := range s.columns {
		if e.begun {
			out = append(out, e.findingIn(s.Delimiter))
		}
	}
	shareNulls(out)
	return out
}

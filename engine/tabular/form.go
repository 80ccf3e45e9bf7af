package tabular

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
)

// Form describes the notation of a column's texts, as its Dialect or Evidence determines it. With a nil Form each text is parsed
// on its own, and an ambiguous one is an error.
type Form struct {
	Dates *calendar.Pattern // nil: by Order
	Order calendar.Order    // of dates; 0: any, if it leaves one day only
	Mark  scalar.Mark       // of decimals; 0: any, if it leaves one number only
	Zone  *calendar.Zone    // of times without a zone; nil: the base's
	Sets  byte              // between the values of a SET; 0: what the cells show

	Canonical bool // numbers have a decimal point, whatever else could be made of 1.234

	decided     bool      // by Evidence; else Convert looks at the column first
	nulls       wordList  // texts that stand for null in all but a TEXT
	nullsInText bool      // they do so in a TEXT too
	file        fileNulls // what the file's columns read as null
	nullsKnown  bool      // Dialect.NullsKnown
	percent     bool      // the column's name has the unit, so 12% is 12
	latest      int64     // ms; a year of two digits that would name a later day is of the century before. 0: no such rule
	fractions   bool      // some cells are numbers such as 1.5
	inferred    bool      // of a type that widens: an empty array of JSON is not a text
	faithful    bool      // of a type that cannot widen any more: 00501 is refused and not read as 501
}

// wholeCell is the separator of sets whose cells hold one value each.
const wholeCell = 0xff

// of returns the form of a column of that name.
func (f *Form) of(name string) *Form {
	zone := ZoneInName(name)
	if zone == nil || f != nil && f.Zone != nil {
		return f
	}
	out := Form{}
	if f != nil {
		out = *f
	}
	out.Zone = zone
	return &out
}

// form returns the form that the dialect gives to all columns, nil if it says nothing of it.
func (d *Dialect) form() *Form {
	f := Form{Dates: d.Dates, Zone: d.Zone, Sets: d.Sets, nullsKnown: d.NullsKnown}
	switch d.Decimal {
	case '.':
		f.Mark = scalar.Point
	case ',':
		f.Mark = scalar.Comma
	}
	f.addNulls(d.Nulls)
	if f == (Form{}) {
		return nil
	}
	return new(f)
}

func (f *Form) addNulls(words []string) { f.nulls = f.nulls.with(words...) }

// IsNull says whether a text stands for null.
func (f *Form) IsNull(text string) bool { return f != nil && f.nulls != "" && f.nulls.has(text) }

// HasFractions says whether the column has numbers such as 1.5, beside which 1.0 is no whole number that pandas has written.
func (f *Form) HasFractions() bool { return f != nil && f.fractions }

// Joined returns the form of a text that is made of the cells of several columns: what they agree on. Rewritten says that
// the text may have other marks than they have.
func Joined(forms []*Form, rewritten bool) *Form {
	out := &Form{decided: true}
	var zones, separators int
	for _, f := range forms {
		if f == nil {
			continue
		}
		out.Mark, out.Order, out.latest = out.Mark|f.Mark, out.Order|f.Order, max(out.latest, f.latest)
		out.percent, out.Canonical = out.percent || f.percent, out.Canonical || f.Canonical
		if f.Dates != nil {
			out.Dates = f.Dates
		}
		if f.Zone != nil && (out.Zone == nil || out.Zone.Name() != f.Zone.Name()) {
			out.Zone, zones = f.Zone, zones+1
		}
		if f.Sets != 0 && f.Sets != out.Sets {
			out.Sets, separators = f.Sets, separators+1
		}
	}
	if out.Mark == scalar.AnyMark {
		out.Mark = 0
	}
	if zones > 1 {
		out.Zone = nil
	}
	if separators > 1 {
		out.Sets = 0
	}
	if rewritten {
		out.Mark, out.Canonical = 0, true
	}
	return out
}

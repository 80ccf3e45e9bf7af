package tabular

import (
	"cmp"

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
	fractions   bool      // some cells are numbers such as 1.5
	inferred    bool      // of a type that widens: an empty array of JSON is not a text

	percentPoints bool   // 12% is 12
	separator     string // between the values of a SET, if Sets is longSeparator
	declared      declared
	columns       *[]columnOption // for of to apply

	// A year of two digits that would name a day after latest (ms; 0: no such rule) is of the century before, unless that is in doubt.
	latest        int64
	century, zone *Doubt // the cells that they concern are refused
	numbers       numberGuard
}

// The values of Form.Sets that are no character.
const (
	wholeCell     = 0xff // each cell holds one value
	longSeparator = 0xfe // Form.separator has several characters
)

// of returns the form of a column of that name: with the options that name the column, and the zone that its name gives.
func (f *Form) of(name string) *Form {
	zone := ZoneInName(name)
	if zone == nil && (f == nil || f.columns == nil) {
		return f
	}
	out := Form{}
	if f != nil {
		out = *f
	}
	if out.columns != nil {
		for _, o := range *out.columns {
			if o.isFor(name) {
				_ = out.set(o.option, o.value) // Dialect.Set has checked it
			}
		}
	}
	out.Zone = cmp.Or(out.Zone, zone)
	return &out
}

// form returns the form that the dialect gives to all columns, nil if it says nothing of it.
func (d *Dialect) form() *Form {
	f := Form{Dates: d.Dates, Mark: markOf(d.Decimal), Zone: d.Zone, Sets: d.Sets, separator: d.separator, declared: d.declared, nullsKnown: d.NullsKnown}
	if d.columns != nil {
		f.columns = new(d.columns)
	}
	f.addNulls(d.Nulls)
	if f == (Form{}) {
		return nil
	}
	return new(f)
}

func markOf(character byte) scalar.Mark {
	switch character {
	case '.':
		return scalar.Point
	case ',':
		return scalar.Comma
	}
	return 0
}

func (f *Form) addNulls(words []string) { f.nulls = f.nulls.with(words...) }

// readAsNull makes a word null in the column, whatever type that is read as.
func (f *Form) readAsNull(word string) {
	f.addNulls([]string{word})
	f.nullsInText = true
}

// IsNull says whether a text stands for null.
func (f *Form) IsNull(text string) bool { return f != nil && f.nulls != "" && f.nulls.has(text) }

// HasPadding says whether the leading zeros of the column are declared to mean nothing.
func (f *Form) HasPadding() bool { return f != nil && f.declared.zeros == zerosArePadding }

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
		out.percentPoints, out.Canonical = out.percentPoints || f.percentPoints, out.Canonical || f.Canonical
		out.century, out.zone, out.numbers = cmp.Or(out.century, f.century), cmp.Or(out.zone, f.zone), cmp.Or(out.numbers, f.numbers.ofExpression())
		if f.Dates != nil {
			out.Dates = f.Dates
		}
		if f.Zone != nil && (out.Zone == nil || out.Zone.Name() != f.Zone.Name()) {
			out.Zone, zones = f.Zone, zones+1
		}
		if f.Sets != 0 && f.Sets != out.Sets {
			out.Sets, out.separator, separators = f.Sets, f.separator, separators+1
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

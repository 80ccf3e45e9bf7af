package tabular

import (
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
)

// Form says how the texts of one column are written: what its dialect or its Evidence says. Nil stands for texts that are
// read each for itself, where one that can be read in two ways is an error.
type Form struct {
	Dates *calendar.Pattern // nil: by Order
	Order calendar.Order    // of dates; 0: any, if it leaves one day only
	Mark  scalar.Mark       // of decimals; 0: any, if it leaves one number only
	Zone  *calendar.Zone    // of times without a zone; nil: the base's
	Sets  byte              // between the values of a SET; 0: what the cells show

	Canonical bool // numbers have a decimal point, whatever else could be made of 1.234: so a workbook's cells are read
}

// of returns the form of a column of that name: "Created date (UTC)" says of which zone its times are.
func (f *Form) of(name string) *Form {
	if f != nil && f.Zone != nil {
		return f
	}
	name = strings.ToLower(name)
	for _, end := range []string{"(utc)", " utc", "_utc", "(gmt)"} {
		if strings.HasSuffix(name, end) {
			out := Form{}
			if f != nil {
				out = *f
			}
			out.Zone = calendar.UTC
			return &out
		}
	}
	return f
}

// form returns the form that the dialect gives to all columns, nil if it says nothing of it.
func (d *Dialect) form() *Form {
	f := Form{Dates: d.Dates, Zone: d.Zone, Sets: d.Sets}
	switch d.Decimal {
	case '.':
		f.Mark = scalar.Point
	case ',':
		f.Mark = scalar.Comma
	}
	if f == (Form{}) {
		return nil
	}
	return &f
}

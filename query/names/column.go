package names

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Column is a column of a file. Text marks one whose values are texts of any type, as in CSV: where a
// number, a date and so on is needed they are read as one, and a row in which that fails is rejected. Infer
// is what open schema makes of such a column where nothing is declared, as of JSON, whose values show it;
// the zero Type makes it TEXT. Unreadable is what the file holds there if no type of Muster does, such as "list of
// structs"; a statement that names such a column is refused, so that nothing is cleared by it. Empty marks a column
// of texts that has had nothing but null: it clears what there is and makes nothing. Keyed marks a key of JSON: if
// nothing can have its name, or Refused says why nothing is made for it, only the rows that have it are rejected.
type Column struct {
	Name       string
	Type       schema.Type
	Text       bool
	Infer      schema.Type
	Unreadable string
	Empty      bool
	Keyed      bool
	Refused    string

	OnlyObjects bool // every value so far is an array of JSON objects
	OnlyNamed   bool // * does not take it

	// Reads is the type of the values that a column of texts stands for: that of the name that it is stored under, or else Infer.
	// Comparisons use it. The zero Type leaves them texts.
	Reads schema.Type
	Zone  *calendar.Zone // of its times that name none; nil: that of the base

	Declared      bool // Reads is a declared type
	HasTimesOfDay bool // some cell has a time other than midnight
	StaysDate     bool // date_trunc reads its dates as such, and not as timestamps
	// MayBeDays says that no value of a TIMESTAMP is known to have a time of day, so that a DATE takes the column.
	MayBeDays bool
}

// column binds a name of a file's header. The plan's property id is the column's index.
func (s Scope) column(x *ast.Name) (plan.Expr, error) {
	name := ast.Dotted(x.Parts)
	for i, c := range s.Columns {
		if c.Name == name && c.Unreadable != "" {
			return nil, s.unreadable(x, c)
		}
		if c.Name == name {
			return fileColumn(i, c), nil
		}
	}
	var names []string
	for _, c := range s.Columns {
		names = append(names, c.Name)
	}
	e := diag.New(diag.Name, x.Span(), "the file has no column %s", phrase.Name(name))
	if near, ok := diag.Suggest(name, names); ok {
		return nil, e.WithHint("did you mean %s?%s", phrase.Name(near), phrase.TextInstead(x))
	}
	if len(names) == 0 {
		return nil, e
	}
	return nil, e.WithHint("its columns are %s", phrase.List(names))
}

// unreadable is the error of a column whose values no type holds. Its hint names the columns that can be taken.
func (s Scope) unreadable(x *ast.Name, c Column) error {
	var others []string
	for _, o := range s.Columns {
		if o.Unreadable == "" {
			others = append(others, o.Name)
		}
	}
	e := diag.New(diag.Type, x.Span(), "column %s of the file holds %s, which no type of Muster does", phrase.Name(c.Name), c.Unreadable)
	if len(others) == 0 {
		return e.WithHint("write the file with columns of texts, numbers or times, or lists of them")
	}
	return e.WithHint("leave the column out of the file, or say in COPY which to take, of %s", phrase.List(others))
}

func fileColumn(i int, c Column) plan.Expr {
	t := c.Type
	if c.Text {
		t = schema.Type{Kind: schema.KindText}
	}
	return &plan.Prop{Name: c.Name, ByEvent: map[schema.EventID]schema.PropID{0: schema.PropID(i)}, T: plan.Type{Type: t}}
}

package campaign

import (
	"cmp"
	"fmt"
	"math"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Options reads the constants among the options of a statement. It keeps the first mistake, and returns zero values for what is wrong
// or not given.
type Options struct {
	Err    error
	given  map[string]ast.CampaignOption
	params map[string]schema.Value
}

// ReadOptions begins to read a list.
func ReadOptions(list []ast.CampaignOption, params map[string]schema.Value) *Options {
	o := &Options{given: map[string]ast.CampaignOption{}, params: params}
	for _, one := range list {
		twice := o.Has(one.Name.Name)
		o.given[one.Name.Name] = one
		if twice {
			o.Refuse(one.Name.Name, "is there twice", "leave one of them out")
		}
	}
	return o
}

// Has says whether an option is given.
func (o *Options) Has(name string) bool {
	_, given := o.given[name]
	return given
}

// Refuse notes a mistake in an option.
func (o *Options) Refuse(name, why, hint string) {
	o.note(diag.New(diag.Invalid, o.given[name].Name.At, "the option %s %s", name, why).WithHint("%s", hint))
}

func (o *Options) note(err error) { o.Err = cmp.Or(o.Err, err) }

// Expr returns the value of an option, or nil.
func (o *Options) Expr(name string) ast.Expr {
	if o.Has(name) && o.given[name].X == nil {
		o.Refuse(name, "needs a value", "write "+name+" = …")
	}
	return o.given[name].X
}

// Word returns a name, a literal or a parameter as a text.
func (o *Options) Word(name string) string { return o.constant(name, o.Expr(name)) }

func (o *Options) constant(name string, x ast.Expr) string {
	if x == nil {
		return ""
	}
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		return x.Text
	case *ast.Name:
		return ast.Dotted(x.Parts)
	case *ast.Param:
		if value := o.params[x.Name]; !value.Null() {
			return bind.ValueText(value)
		}
	}
	o.Refuse(name, "cannot be "+phrase.Expr(x), "write a name, a text, a number from 0 on, or a parameter that has such a value")
	return ""
}

// Switch returns TRUE or FALSE.
func (o *Options) Switch(name string) bool {
	if o.given[name].X == nil {
		return o.Has(name)
	}
	on, err := strconv.ParseBool(o.Word(name))
	if err != nil {
		o.Refuse(name, "is TRUE or FALSE", "write "+name+" = TRUE, or leave it out")
	}
	return on
}

// Whole returns a whole number within bounds.
func (o *Options) Whole(name string, least, most int64) int64 {
	if !o.Has(name) {
		return 0
	}
	n, err := strconv.ParseInt(o.Word(name), 10, 64)
	if err != nil || n < least || n > most {
		o.Refuse(name, fmt.Sprintf("is a whole number from %d to %d", least, most), "write such a number")
		return 0
	}
	return n
}

// allBuckets is the number of values of bucket().
const allBuckets = 10_000

// Buckets returns a percentage as a number of values of bucket().
func (o *Options) Buckets(name string) int64 { return o.buckets(name, o.Expr(name)) }

func (o *Options) buckets(name string, x ast.Expr) int64 {
	if x == nil {
		return 0
	}
	percent, err := strconv.ParseFloat(o.constant(name, x), 64)
	buckets := math.Round(percent * 100)
	if err != nil || buckets < 0 || buckets > allBuckets || buckets/100 != percent {
		o.Refuse(name, "takes a percentage from 0 to 100, with two decimals at most", "write 10 for a tenth")
		return 0
	}
	return int64(buckets)
}

func percentText(buckets int64) string { return strconv.FormatFloat(float64(buckets)/100, 'f', -1, 64) }

// Duration returns a duration in ms.
func (o *Options) Duration(name string) int64 {
	if !o.Has(name) {
		return 0
	}
	d, err := calendar.ParseDuration(o.Word(name))
	if err != nil || d.Months != 0 || d.MS <= 0 || d.MS > 3650*calendar.Day {
		o.Refuse(name, "is a duration above 0 and up to 3650d", "write it like 30m, 6h or 2d")
		return 0
	}
	return d.MS
}

// Instant returns an instant in ms that is the same for all contacts.
func (o *Options) Instant(name string, b Base) int64 {
	x := o.Expr(name)
	if x == nil {
		return 0
	}
	constants, err := bind.Constants(b.Schema, b.Options)
	if err != nil {
		o.note(err)
		return 0
	}
	instant, err := constants.Instant(x, name)
	o.note(err)
	return instant
}

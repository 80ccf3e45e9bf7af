package tabular

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// The options of ast.CellOptions, which say how cells are written. Each holds for all columns, or for one, as in decimal = 'amount=,'.
const (
	optionDates      = "dates"
	optionDecimal    = "decimal"
	optionTimezone   = "timezone"
	optionSets       = "sets"
	optionShortYears = "short_years"
	optionPercent    = "percent"
	optionZeros      = "zeros"
	optionCurrencies = "currencies"
	optionTypes      = "types"
)

// optionNull may name a column as these do.
const optionNull = "null"

// The values of the options in declared.
const (
	yearsArePast       = "past"
	yearsMayBeFuture   = "future"
	percentAsFraction  = "fraction"
	percentAsPoints    = "points"
	zerosArePadding    = "padding"
	currenciesAreMixed = "mixed"
)

// declared has the values of the options that only answer a Doubt, or "".
type declared struct{ shortYears, percent, zeros, currencies, types string }

// columnOption is one of these options for a single column.
type columnOption struct{ column, option, value string }

func (o columnOption) isFor(column string) bool {
	return normalisedName(o.column) == normalisedName(column)
}

// setCellOption is Set for one of these options.
func (d *Dialect) setCellOption(option, value string) error {
	var f Form
	if i := endOfColumn(value); i > 0 {
		o := columnOption{strings.TrimSpace(value[:i]), option, value[i+1:]}
		if option != optionSets { // a blank may separate values
			o.value = strings.TrimSpace(o.value)
		}
		d.columns = append(slices.Clip(d.columns), o)
		return f.set(option, o.value)
	}
	if all := d.form(); all != nil {
		f = *all
	}
	if err := f.set(option, value); err != nil {
		return err
	}
	d.Dates, d.Zone, d.Sets, d.separator, d.declared = f.Dates, f.Zone, f.Sets, f.separator, f.declared
	if option == optionDecimal {
		d.Decimal = value[0]
	}
	return nil
}

// endOfColumn returns where the name of a column ends in the value of an option, or 0 if it names none.
func endOfColumn(value string) int {
	if i := strings.LastIndexByte(value, '='); i > 0 && i < len(value)-1 && strings.ContainsFunc(value[:i], isLetterOrDigit) {
		return i
	}
	return 0
}

func isLetterOrDigit(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// set applies one of these options.
func (f *Form) set(option, value string) (err error) {
	switch option {
	case optionDates:
		f.Dates, err = calendar.ParsePattern(value)
		if err == nil {
			f.Dates = f.Dates.OfFile()
		}
	case optionDecimal:
		if value != "." && value != "," {
			return fmt.Errorf("the decimal mark is '.' or ',', not %q", value)
		}
		f.Mark = markOf(value[0])
	case optionNull:
		f.readAsNull(value)
	case optionTimezone:
		f.Zone, err = calendar.Load(value)
	case optionSets:
		err = f.setSeparator(value)
	case optionShortYears:
		f.declared.shortYears, err = oneOf(option, value, yearsArePast, yearsMayBeFuture)
	case optionPercent:
		f.declared.percent, err = oneOf(option, value, percentAsFraction, percentAsPoints)
	case optionZeros:
		f.declared.zeros, err = oneOf(option, value, zerosArePadding)
	case optionCurrencies:
		f.declared.currencies, err = oneOf(option, value, currenciesAreMixed)
	case optionTypes:
		f.declared.types, err = oneOf(option, value, "text", "set")
	}
	return err
}

func (f *Form) setSeparator(value string) (err error) {
	switch {
	case value == "whole":
		f.Sets = wholeCell
	case value == `\n`, value == "\n":
		f.Sets = '\n'
	case len(value) > 1 && value != `\t` && !strings.ContainsFunc(value, isLetterOrDigit):
		f.Sets, f.separator = longSeparator, value
	default:
		f.Sets, err = separatorByte("what separates the values of a set", value)
	}
	return err
}

// oneOf returns the value of an option in small letters, if it is among the allowed ones.
func oneOf(option, value string, allowed ...string) (string, error) {
	if small := strings.ToLower(value); slices.Contains(allowed, small) {
		return small, nil
	}
	return "", fmt.Errorf("%s is '%s', not %q", option, strings.Join(allowed, "' or '"), value)
}

// CheckColumns returns an error if an option names a column that is not among those of a file.
func (d *Dialect) CheckColumns(columns []Column) error {
	for _, o := range d.columns {
		if !slices.ContainsFunc(columns, func(c Column) bool { return c.Kinds != nil || o.isFor(c.Name) }) { // later rows of JSON may have any key
			return fmt.Errorf("the option %s names the column %q, which the file does not have", o.option, o.column)
		}
	}
	return nil
}

// DeclaredType returns the type that the option types gives a column, or the zero Type. It serves look-ups, which no statement alters.
func (f *Finding) DeclaredType() schema.Type {
	switch f.Form.declared.types {
	case "text":
		return textType
	case "set":
		return schema.Type{Kind: schema.KindSet}
	}
	return schema.Type{}
}

// TypeOption writes the option that gives a column the type TEXT or SET.
func TypeOption(column string, t schema.Type) string {
	return Answer{Option: optionTypes, Value: strings.ToLower(t.String())}.For(column)
}

func isCellOption(name string) bool { return slices.Contains(ast.CellOptions, name) }

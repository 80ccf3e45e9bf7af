package formula

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
)

func (f builder) ofTwoWithTime(name string, x, y ast.Expr) ast.Expr {
	switch name {
	case "to_date":
		return f.date(f.call("parse_date", x, y))
	case "date_add":
		return f.moved(x, ast.OpAdd, y)
	case "date_sub":
		return f.moved(x, ast.OpSub, y)
	case "datediff":
		return f.boundaries("day", y, x)
	case "extract", "date_part":
		if literalOf(x, ast.LitText) != nil {
			return f.extract(Unit(x), y)
		}
	case "to_timestamp":
		if literalOf(x, ast.LitText) != nil && isInstantPattern(y) {
			return f.cast(x, "TIMESTAMP")
		}
	case "to_char", "strftime", "date_format":
		// Databases differ in which argument is the pattern.
		if text := f.timeText(name, y, x); text != nil {
			return text
		}
		return f.timeText(name, x, y)
	}
	return nil
}

// Unit returns the unit or the part of a time that a text names, in lower case and singular. It is empty for any other expression.
func Unit(x ast.Expr) string {
	l := literalOf(x, ast.LitText)
	if l == nil {
		return ""
	}
	return strings.TrimSuffix(strings.ToLower(l.Text), "s")
}

func (f builder) date(x ast.Expr) ast.Expr { return f.cast(x, "DATE") }

func (f builder) truncated(unit string, x ast.Expr) ast.Expr {
	return f.call("date_trunc", f.text(unit), x)
}

// wholeUnits is how many whole units lie between two times.
func (f builder) wholeUnits(from, to ast.Expr, unit string) ast.Expr {
	return f.call("floor", f.over(f.minus(to, from), f.duration(unit)))
}

// moved is a time plus or minus a duration. Months are no value that could be negative, so their sign goes to the operator.
func (f builder) moved(x ast.Expr, op ast.Op, by ast.Expr) ast.Expr {
	if minus, ok := ast.Bare(by).(*ast.Unary); ok && minus.Op == ast.OpNeg && literalOf(minus.X, ast.LitDuration) != nil {
		if d, err := calendar.ParseDuration(literalOf(minus.X, ast.LitDuration).Text); err == nil && d.Months != 0 {
			return f.binary(x, ast.OpAdd+ast.OpSub-op, minus.X)
		}
	}
	return f.binary(x, op, by)
}

// OwnFunctions are the parts of a time that are functions of their own, by their names in extract.
var OwnFunctions = map[string]string{"year": "year", "month": "month", "day": "day", "hour": "hour", "isodow": "weekday", "epoch": "epoch"}

func (f builder) extract(part string, x ast.Expr) ast.Expr {
	age := ageOf(x)
	switch {
	case part == "year" && len(age) == 1:
		return f.wholeYears(age[0], f.call("today"))
	case part == "year" && len(age) == 2:
		return f.wholeYears(age[1], age[0])
	case age != nil:
		return nil
	case part == "day" && IsDifference(x): // its whole days, towards zero
		ms := f.duration("1ms")
		withinDay := f.times(f.call("mod", f.over(x, ms), f.number(int(calendar.Day))), ms)
		return f.wholeUnits(withinDay, x, "1d")
	}
	return f.timePart(part, x)
}

// ageOf returns the arguments of age(…), which is no value by itself, and nil for any other expression.
func ageOf(x ast.Expr) []ast.Expr {
	if age, ok := ast.Bare(x).(*ast.Call); ok && age.Fn.Name == "age" {
		return age.Args
	}
	return nil
}

// IsDifference says whether an expression is written as one time minus another, and not as a time minus a duration or some days.
func IsDifference(x ast.Expr) bool {
	between, ok := ast.Bare(x).(*ast.Binary)
	if !ok || between.Op != ast.OpSub || literalOf(ast.Bare(between.Y), ast.LitInt) != nil {
		return false
	}
	hasDuration := false
	ast.Walk(between.Y, func(x ast.Expr) bool {
		hasDuration = hasDuration || literalOf(x, ast.LitDuration) != nil
		return !hasDuration
	})
	return !hasDuration
}

// timePart is a part of a time by its name in extract, or nil.
func (f builder) timePart(part string, x ast.Expr) ast.Expr {
	switch part {
	case "quarter":
		return f.call("ceil", f.over(f.call("month", x), f.number(3)))
	case "week": // the Thursday of a week decides its year
		thursday := f.plus(f.truncated("week", f.date(x)), f.duration("3d"))
		return f.plus(f.wholeUnits(f.truncated("year", thursday), thursday, "7d"), f.number(1))
	case "doy":
		return f.plus(f.wholeUnits(f.truncated("year", f.date(x)), f.date(x), "1d"), f.number(1))
	case "dow":
		return f.call("mod", f.call("weekday", x), f.number(7))
	case "minute":
		return f.wholeUnits(f.truncated("hour", x), x, "1m")
	case "second":
		return f.over(f.minus(x, f.truncated("minute", x)), f.duration("1s"))
	}
	if own := OwnFunctions[part]; own != "" {
		return f.call(own, x)
	}
	return nil
}

// wholeYears is the whole years between two times, by the wall clock and towards zero.
func (f builder) wholeYears(from, to ast.Expr) ast.Expr {
	withinYear := func(t ast.Expr) ast.Expr {
		days := f.plus(f.times(f.call("month", t), f.number(32)), f.call("day", t))
		hours := f.plus(f.times(days, f.number(24)), f.call("hour", t))
		return f.plus(f.times(hours, f.duration("1h")), f.minus(t, f.truncated("hour", t)))
	}
	from = f.cast(from, "TIMESTAMP")
	to = f.cast(to, "TIMESTAMP")
	firstYear, lastYear := f.call("year", from), f.call("year", to)
	fallsShort := func(years, rest ast.Op) ast.Expr {
		return f.binary(f.binary(firstYear, years, lastYear), ast.OpAnd, f.binary(withinYear(from), rest, withinYear(to)))
	}
	correction := f.choice(fallsShort(ast.OpLt, ast.OpGt), f.number(-1), fallsShort(ast.OpGt, ast.OpLt), f.number(1), f.number(0))
	return f.plus(f.minus(lastYear, firstYear), correction)
}

// boundaries is how often a unit begins between two times, or nil if there is no such unit.
func (f builder) boundaries(unit string, from, to ast.Expr) ast.Expr {
	years := f.minus(f.call("year", to), f.call("year", from))
	partsOfYears := func(perYear int) ast.Expr {
		return f.minus(f.plus(f.times(years, f.number(perYear)), f.timePart(unit, to)), f.timePart(unit, from))
	}
	switch unit {
	case "year":
		return years
	case "quarter":
		return partsOfYears(4)
	case "month":
		return partsOfYears(12)
	case "week":
		return f.wholeUnits(f.truncated(unit, f.date(from)), f.truncated(unit, f.date(to)), "1w")
	case "day":
		return f.wholeUnits(f.date(from), f.date(to), "1d")
	case "hour", "minute":
		return f.wholeUnits(f.truncated(unit, from), f.truncated(unit, to), "1"+unit[:1])
	}
	return nil
}

func (f builder) dayName(x ast.Expr) ast.Expr {
	return f.call("split_part", f.text("Monday Tuesday Wednesday Thursday Friday Saturday Sunday"), f.text(" "), f.call("weekday", x))
}

func (f builder) monthName(x ast.Expr) ast.Expr {
	const names = "January February March April May June July August September October November December"
	return f.call("split_part", f.text(names), f.text(" "), f.call("month", x))
}

// isInstantPattern says whether a pattern of PostgreSQL is the form in which Muster reads instants anyway. Superset writes its time ranges so.
func isInstantPattern(x ast.Expr) bool {
	l := literalOf(x, ast.LitText)
	return l != nil && (l.Text == "YYYY-MM-DD HH24:MI:SS" || l.Text == "YYYY-MM-DD HH24:MI:SS.MS" || l.Text == "YYYY-MM-DD HH24:MI:SS.US")
}

// datePatterns are the patterns that are the beginning of a DATE's text, with its length.
var datePatterns = map[string]int{"YYYY": 4, "YYYY-MM": 7, "YYYY-MM-DD": 10, "%Y": 4, "%Y-%m": 7, "%Y-%m-%d": 10}

// patternField is a field of a pattern, by its names in to_char and in strftime.
type patternField struct{ toChar, strftime string }

// patternFields has a name before those that begin it.
var patternFields = []patternField{
	{"YYYY", "%Y"}, {"MM", "%m"}, {"DD", "%d"}, {"HH24", "%H"}, {"MI", "%M"}, {"IW", "%V"}, {"Q", ""}, {"", "%w"},
	{"FMDay", "%A"}, {"Day", ""}, {"Dy", "%a"}, {"FMMonth", "%B"}, {"Month", ""}, {"Mon", "%b"},
}

// timeText writes a time by the pattern of a function. It is nil unless the pattern is a fixed text of known fields.
func (f builder) timeText(function string, x, pattern ast.Expr) ast.Expr {
	const longest = 40
	l := literalOf(pattern, ast.LitText)
	switch {
	case l == nil:
		return nil
	case datePatterns[l.Text] > 0:
		return f.call("substring", f.cast(f.date(x), "TEXT"), f.number(1), f.number(datePatterns[l.Text]))
	case l.Text == "", len(l.Text) > longest, function == "date_format": // whose % mean other things
		return nil
	}
	var parts []ast.Expr
	for rest := l.Text; rest != ""; {
		part, length := f.firstField(rest, function == "strftime", x)
		if part == nil {
			return nil
		}
		parts = append(parts, part)
		rest = rest[length:]
	}
	return f.choice(f.isKnown(x), f.call("concat", parts...))
}

// firstField returns what the beginning of a pattern writes of a time, and how long it is; nil if it is not known.
func (f builder) firstField(pattern string, strftime bool, x ast.Expr) (_ ast.Expr, length int) {
	if strings.IndexByte(" -/.:,", pattern[0]) >= 0 {
		return f.text(pattern[:1]), 1
	}
	if strings.HasPrefix(pattern, "DDD") { // which is the day of the year
		return nil, 0
	}
	for _, field := range patternFields {
		name := field.toChar
		if strftime {
			name = field.strftime
		}
		if name != "" && strings.HasPrefix(pattern, name) {
			return f.field(field, x), len(name)
		}
	}
	return nil, 0
}

func (f builder) field(field patternField, x ast.Expr) ast.Expr {
	if part, ok := map[string]string{"YYYY": "year", "Q": "quarter", "": "dow"}[field.toChar]; ok {
		return f.timePart(part, x)
	}
	if part, ok := map[string]string{"MM": "month", "DD": "day", "HH24": "hour", "MI": "minute", "IW": "week"}[field.toChar]; ok {
		return f.call("substring", f.call("concat", f.plus(f.number(100), f.timePart(part, x))), f.number(2)) // two digits
	}
	name := f.dayName(x)
	if strings.Contains(field.toChar, "Mon") {
		name = f.monthName(x)
	}
	switch field.toChar {
	case "Dy", "Mon":
		return f.call("substring", name, f.number(1), f.number(3))
	case "Day", "Month": // filled with blanks to the length of the longest, as PostgreSQL does
		return f.call("substring", f.call("concat", name, f.text("      ")), f.number(1), f.number(9))
	}
	return name
}

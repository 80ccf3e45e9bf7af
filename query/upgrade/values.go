package upgrade

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/formula"
	"github.com/musterdb/muster/query/lex"
)

// This file keeps the meaning of casts, of trim, of substring and of AT TIME ZONE. A reader of the log has no schema, so each rewrite must be right
// for an operand of any type. It is left out where the text shows that the operand's type has not been affected.

// conversion notes the edits of a node that makes a text or an exact number. It returns false if there are some.
func (e *editor) conversion(x ast.Expr) bool {
	before := len(e.insertions)
	if cast, ok := x.(*ast.TryCast); ok && cast.Strict && !hasUnchangedType(cast.X) {
		switch cast.Type.Name {
		case "TEXT", ast.TypeVarchar:
			e.insert(cast.At.Start, "TRY_")
		case "INT":
			e.wrap(cast.X, "CAST(", " AS DECIMAL(0))")
		}
	}
	if cast, ok := x.(*ast.TryCast); ok && cast.Type.Name == ast.TypeInterval {
		e.guarded[ast.Bare(cast.X)] = true // in concat(n, ' days'), n is a factor and never becomes a text
	}
	if call := ast.CallOf(x, "concat", "concat_ws"); call != nil && !e.guarded[call] {
		for _, arg := range call.Args {
			if !hasUnchangedType(arg) {
				e.wrap(arg, "TRY_CAST(", " AS TEXT)")
			}
		}
	}
	if cast := bind.RoundedCast(x); cast != nil {
		e.insert(cast.At.End, " * 1")
	}
	if call := ast.CallOf(x, "trim"); call != nil && len(call.Args) == 1 {
		e.insertions = append(e.insertions, insertion{at: call.At.Start, text: "regexp_replace", replaces: len("trim")})
		e.insert(call.At.End-len(")"), ", "+lex.Quote(bind.OuterWhiteSpace, '\'')+", '', 'g'")
	}
	return len(e.insertions) == before
}

// substring keeps a negative start from lying before the text, where it was moved to the first character. It returns false if it edits.
func (e *editor) substring(x ast.Expr) bool {
	call := ast.CallOf(x, "substring")
	if call == nil || len(call.Args) != 3 {
		return true
	}
	start := call.Args[1]
	first := "-length(" + e.spelling(call.Args[0].Span()) + ")"
	guard := "CASE WHEN " + first + " > "
	if _, isLiteral := start.(*ast.Literal); isLiteral || strings.HasPrefix(e.spelling(start.Span()), guard) {
		return true
	}
	e.wrap(start, guard+e.spelling(start.Span())+" THEN "+first+" ELSE ", " END")
	return false
}

func (e *editor) wrap(x ast.Expr, before, after string) {
	e.insert(x.Span().Start, before)
	e.insert(x.Span().End, after)
}

// unchangedResults are the frequent functions that return a text or a whole number.
var unchangedResults = []string{
	"concat", "concat_ws", "textcat", "lower", "upper", "trim", "substring", "replace", "regexp_replace", "split", "split_part", "domain",
	"left", "right", "md5", "sha256", "to_char", "strftime", "length", "year", "month", "day", "hour", "years_since", "bucket",
}

// hasUnchangedType reports whether the text of a value shows that it is neither a FLOAT, a TIMESTAMP nor a duration.
func hasUnchangedType(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		return x.Kind != ast.LitFloat && x.Kind != ast.LitDuration
	case *ast.TryCast:
		return slices.Contains([]string{"TEXT", ast.TypeVarchar, "INT", "DATE", "BOOL"}, x.Type.Name) || x.Type.Name == "DECIMAL" && len(x.Type.Args) > 0
	case *ast.Call:
		return slices.Contains(unchangedResults, x.Fn.Name)
	}
	return false
}

// isReading reports whether data format 18 took a value for a timestamp without time zone. It held that as an instant, and most
// operators forgot that it had no zone.
func isReading(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Call:
		if x.Fn.Name == "timezone" && len(x.Args) == 2 {
			return !isReading(x.Args[1])
		}
		return x.Fn.Name == "date_trunc" && len(x.Args) == 2 && convertsZone(x) && isReading(x.Args[1])
	case *ast.TryCast:
		return x.MayMeanReading() && isReading(x.X)
	case *ast.Binary:
		return (x.Op == ast.OpAdd || x.Op == ast.OpSub) && (bind.IsWrittenInterval(x.Y) && isReading(x.X) || bind.IsWrittenInterval(x.X) && isReading(x.Y))
	}
	return false
}

// mayBeReading is isReading, and also holds for any time plus make_interval, which was a reading if the time was a DATE.
func mayBeReading(x ast.Expr) bool {
	sum, ok := ast.Bare(x).(*ast.Binary)
	if !ok || sum.Op != ast.OpAdd && sum.Op != ast.OpSub {
		return isReading(x)
	}
	return bind.IsWrittenInterval(sum.Y) && mayBeDay(sum.X) || bind.IsWrittenInterval(sum.X) && mayBeDay(sum.Y) || isReading(x)
}

// mayBeDay is false where the text shows that a value is a duration or the current instant.
func mayBeDay(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Name:
		return true
	case *ast.Aggregate:
		return x.Fn.Name != "recency" && x.Fn.Name != "gap"
	case *ast.TryCast:
		return x.Type.Name == "DATE"
	case *ast.Binary:
		return mayBeReading(x) || (x.Op == ast.OpAdd || x.Op == ast.OpSub) && !formula.IsDifference(x) && mayBeDay(x.X)
	case *ast.Call:
		return ast.CallOf(x, "today", "date", "make_date", "to_date", "parse_date", "date_trunc") != nil ||
			ast.CallOf(x, "coalesce", "least", "greatest") != nil && len(x.Args) > 0 && mayBeDay(x.Args[0])
	}
	return false
}

func convertsZone(call *ast.Call) bool {
	return slices.ContainsFunc(call.Args, func(arg ast.Expr) bool { return ast.CallOf(ast.Bare(arg), "timezone") != nil })
}

// clockFunctions gave for a reading what they give today.
var clockFunctions = []string{
	"timezone", "year", "quarter", "month", "week", "day", "hour", "minute", "weekday", "dayofyear", "dayname", "monthname", "date",
	"to_char", "strftime", "date_format", "textcat", "format", "json_build_object",
}

// readingsAgree reports whether a node makes of the readings among its operands what it made of them in data format 18.
func readingsAgree(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Call:
		takesPart := x.Fn.Name == "extract" || x.Fn.Name == "date_part" || x.Fn.Name == "date_trunc"
		return slices.Contains(clockFunctions, x.Fn.Name) || takesPart && convertsZone(x)
	case *ast.TryCast:
		return x.Type.Name == "DATE" || x.Type.Name == "TIMESTAMP"
	case *ast.Binary:
		return ast.OpEq <= x.Op && x.Op <= ast.OpGe || mayBeReading(x)
	case *ast.Between, *ast.In, *ast.IsNull, *ast.IsDistinct, *ast.InWindow:
		return true
	}
	return false
}

// zone notes the edits of a node that converts between zones, and which of its operands need none. It returns false if there are some.
func (e *editor) zone(x ast.Expr) bool {
	if _, isParen := x.(*ast.Paren); !isParen && mayBeReading(x) && !e.agreeing[x] {
		if x == e.value { // it may be a named value, which AT TIME ZONE still took for a reading
			e.wrap(x, "CAST(CAST(", " AS TIMESTAMPTZ) AS TIMESTAMP)")
		} else {
			e.wrap(x, "CAST(", " AS TIMESTAMPTZ)")
		}
		return false
	}
	before := len(e.insertions)
	for _, cast := range ast.CastsBeforeZone(x) {
		suffix := "TZ"
		if cast == ast.Bare(x.(*ast.Call).Args[1]) && isReading(cast.X) {
			suffix = " WITHOUT TIME ZONE"
		}
		if strings.HasSuffix(e.spelling(cast.At), " AS TIMESTAMP)") {
			e.insert(cast.At.End-len(")"), suffix)
		}
	}
	if len(e.insertions) > before {
		return false
	}
	if readingsAgree(x) {
		ast.Walk(x, func(part ast.Expr) bool {
			e.agreeing[part] = true
			_, isParen := part.(*ast.Paren)
			return part == x || isParen
		})
	}
	return true
}

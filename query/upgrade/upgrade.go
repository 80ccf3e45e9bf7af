// Package upgrade rewrites the stored texts of data format 18 and earlier, so that they keep their meaning:
//
//	greatest(a, b)                      CASE WHEN a IS NOT NULL AND b IS NOT NULL THEN greatest(a, b) END, and so for least
//	regexp_replace(x, a, b)             regexp_replace(x, a, b, 'g')
//	e PER k [test] WITHIN 30d           e[time <= now()] PER k [test] WITHIN 30d
//	IN TOP 1 BY x AMONG a AND b         IN TOP 1 BY x AMONG (a) AND b
//	CAST(x AS TEXT), concat(x, '!')     TRY_CAST(x AS TEXT), concat(TRY_CAST(x AS TEXT), '!')
//	CAST(x AS INT)                      CAST(CAST(x AS DECIMAL(0)) AS INT)
//	round(CAST(x AS DECIMAL), 2)        round(CAST(x AS DECIMAL) * 1, 2)
//	trim(x)                             regexp_replace(x, bind.OuterWhiteSpace, '', 'g')
//	substring(x, n, 2)                  substring(x, CASE WHEN -length(x) > n THEN -length(x) ELSE n END, 2)
//	timezone(z, x) + 1h                 CAST(timezone(z, x) AS TIMESTAMPTZ) + 1h
//	timezone(z, CAST(x AS TIMESTAMP))   timezone(z, CAST(x AS TIMESTAMPTZ))
//
// Stored texts are canonical, so they have no ||, INTERVAL or SELECT, whose meanings have changed too.
//
// Invariants:
//  1. A result means the same to both releases, so the nodes of a rolling upgrade may exchange it.
//  2. A result is not rewritten again, so a text may be upgraded whenever it is read.
//  3. A result has the values that the old text had, so a live segment goes on without a transition.
//  4. All other bytes of a text stay.
package upgrade

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// Form says what a stored text is, by the statement around it.
type Form struct{ before, after string }

// The forms of stored texts.
var (
	Expression = Form{"COUNT (", "\n)"}                               // a condition or a value
	Fields     = Form{"WATCH SEGMENT s WITH (fields = (", "\n))"}     // a select list without its parentheses
	Mapping    = Form{"CREATE SOURCE s WEBHOOK INTO contacts ", "\n"} // the list of a source, with its parentheses
)

// CampaignOption returns the form of the value of a campaign's option.
func CampaignOption(name string) Form {
	return Form{"CREATE CAMPAIGN c FOR TRUE WITH (" + name + " = ", "\n)"}
}

var changedWords = regexp.MustCompile(`\b(least|greatest|regexp_replace|concat|concat_ws|trim|substring|timezone|make_interval)\(| PER | AMONG | AS (INT|INTERVAL|TEXT|VARCHAR)\b| AS DECIMAL\)`)

// MayChange is a cheap test that holds for all texts that Text rewrites, and for its results.
func MayChange(text string) bool { return changedWords.MatchString(text) }

// Text returns a text with the meaning that it had in data format 18. One that cannot be parsed stays as it is.
func (f Form) Text(text string) string {
	if !MayChange(text) {
		return text
	}
	whole := f.before + text + f.after
	// A guard repeats its operands, in which the next round finds the inner calls.
	for isFirst := true; ; isFirst = false {
		stmt, err := parse.OlderStatement(whole)
		if err != nil { // a rewrite has passed a limit of the parser, so binding reports it and gives no other result
			break
		}
		e := editor{text: whole, isMapping: f == Mapping}
		e.statement(stmt)
		if len(e.insertions) == 0 {
			break
		}
		if isFirst {
			e.keepNames(fieldsOf(stmt))
		}
		whole = e.apply()
	}
	return whole[len(f.before) : len(whole)-len(f.after)]
}

var newWords = regexp.MustCompile(`INTERVAL '|regexp_extract\(|WITHOUT TIME ZONE|postgresql\(|exact_text\(|_of_events,`)

// IsNew says whether a text that was written today is one that data format 18 refuses, or reads with another meaning.
func (f Form) IsNew(text string) (isNew bool) {
	if f.Text(text) != text {
		return true
	}
	if !newWords.MatchString(text) {
		return false
	}
	stmt, err := parse.Statement(f.before + text + f.after)
	if err != nil {
		return false
	}
	for _, root := range ast.Expressions(stmt) {
		ast.Walk(root, func(x ast.Expr) bool {
			l, isLiteral := x.(*ast.Literal)
			cast, isCast := x.(*ast.TryCast)
			isNew = isNew || isLiteral && l.Interval || isCast && cast.Type.Name == ast.TypeLocalTimestamp || ast.CallOf(x, "regexp_extract") != nil ||
				ast.IsStoredForm(x)
			return !isNew
		})
	}
	return isNew
}

// Rewriter returns the text that takes the place of a stored one. Form.Text is one.
type Rewriter func(form Form, text string) string

// Field rewrites a text in place. It does not write to a field that stays, so a Rewriter that only looks may be given shared data.
func (r Rewriter) Field(form Form, text *string) {
	if next := r(form, *text); next != *text {
		*text = next
	}
}

// Segment rewrites the texts of a segment, a waterfall, a named value or a channel in place. seg may be nil.
func (r Rewriter) Segment(seg *schema.Segment) {
	if seg == nil {
		return
	}
	r.Field(Expression, &seg.Text)
	for i := range seg.Parts {
		r.Field(Expression, &seg.Parts[i].Text)
	}
}

// HasNew says whether a walk over stored texts meets one that IsNew.
func HasNew(walk func(Rewriter)) (found bool) {
	walk(func(form Form, text string) string {
		found = found || form.IsNew(text)
		return text
	})
	return found
}

// editor collects what one round inserts into a text.
type editor struct {
	text       string
	isMapping  bool     // whose casts and trim have not changed
	value      ast.Expr // the whole of an Expression
	insertions []insertion
	agreeing   map[ast.Expr]bool // the operands of nodes of which readingsAgree holds
	guarded    map[ast.Expr]bool // the calls of least, greatest and concat that need no rewriting
}

type insertion struct {
	at       int
	text     string
	replaces int // bytes
}

func (e *editor) insert(at int, text string) {
	e.insertions = append(e.insertions, insertion{at: at, text: text})
}

func (e *editor) spelling(at ast.Span) string { return e.text[at.Start:at.End] }

// apply keeps the order of the insertions at one place.
func (e *editor) apply() string {
	slices.SortStableFunc(e.insertions, func(a, b insertion) int { return cmp.Compare(a.at, b.at) })
	var out strings.Builder
	done := 0
	for _, in := range e.insertions {
		out.WriteString(e.text[done:in.at])
		out.WriteString(in.text)
		done = in.at + in.replaces
	}
	return out.String() + e.text[done:]
}

func (e *editor) statement(stmt ast.Stmt) {
	e.guarded = map[ast.Expr]bool{}
	e.agreeing = map[ast.Expr]bool{}
	for _, field := range fieldsOf(stmt) {
		e.agreeing[ast.Bare(field.X)] = unnest.TruncatesToDays(field.X) // such a field is a DATE
	}
	if count, ok := stmt.(*ast.Count); ok {
		e.value = ast.Bare(count.Where)
	}
	for _, root := range ast.Expressions(stmt) {
		ast.Walk(root, e.expression)
	}
}

// expression notes the edits of one node. It returns false if the nodes inside must wait for the next round.
func (e *editor) expression(x ast.Expr) bool {
	if ast.CallOf(x, ast.InPostgreSQL) != nil { // no old text has it
		return false
	}
	if !e.zone(x) || !e.substring(x) || !e.isMapping && !e.conversion(x) {
		return false
	}
	switch x := x.(type) {
	case *ast.Case:
		if call := bind.GuardedExtreme(x); call != nil {
			e.guarded[call] = true
		}
	case *ast.Call:
		return e.call(x)
	case *ast.Binary:
		if rank := x.OpenRank(); rank != nil {
			e.insert(rank.Among.Span().Start, "(")
			e.insert(rank.At.End, ")")
			return false
		}
	case *ast.Did:
		e.groups(x.Sel, x.Window)
		if x.Without != nil {
			e.groups(x.Without.Sel, x.Without.Window)
		}
	case *ast.Sequence:
		for _, step := range x.Steps {
			e.groups(step.Sel, x.Window)
		}
	case *ast.Aggregate:
		e.groups(x.Sel, x.Window)
		ast.Walk(x.Arg, func(part ast.Expr) bool {
			if prop, ok := part.(*ast.EventProp); ok {
				e.groups(prop.Sel, x.Window)
			}
			_, isInner := part.(*ast.Aggregate)
			return !isInner
		})
	}
	return true
}

func (e *editor) call(x *ast.Call) bool {
	if bind.LacksFlags(x) {
		e.insert(x.At.End-len(")"), ", 'g'")
		return false
	}
	if !bind.IsExtreme(x) {
		return true
	}
	operands := bind.NullableOperands(x)
	if e.guarded[x] || len(operands) == 0 {
		for _, arg := range x.Args {
			e.guarded[ast.Bare(arg)] = bind.IsExtreme(ast.Bare(arg))
		}
		return true
	}
	var tests []string
	for _, operand := range operands {
		tests = append(tests, e.spelling(operand.Span())+" IS NOT NULL")
	}
	e.insert(x.At.Start, "CASE WHEN "+strings.Join(tests, " AND ")+" THEN ")
	e.insert(x.At.End, " END")
	return false
}

// groups lets PER group all events, as it did whatever its window was.
func (e *editor) groups(sel *ast.Selector, window *ast.Window) {
	if window == nil || !sel.LeavesGroupsOpen() {
		return
	}
	end := len(strings.TrimRight(e.text[:sel.Per.At.Start], " "))
	if sel.Filter == nil {
		e.insert(end, "["+bind.UpToNow+"]")
		return
	}
	closing := ""
	if or, ok := sel.Filter.(*ast.Binary); ok && or.Op == ast.OpOr {
		e.insert(or.Span().Start, "(")
		closing = ")"
	}
	e.insert(end-len("]"), closing+" AND "+bind.UpToNow)
}

func fieldsOf(stmt ast.Stmt) (fields []ast.Item) {
	switch s := stmt.(type) {
	case *ast.Watch:
		return s.Items
	case *ast.CreateCampaign:
		for _, o := range s.Options {
			fields = append(fields, o.Items...)
		}
	}
	return fields
}

// keepNames gives an alias to each edited field without one, since receivers know such a field by its text.
func (e *editor) keepNames(fields []ast.Item) {
	for _, field := range fields {
		at := field.At
		isEdited := slices.ContainsFunc(e.insertions, func(in insertion) bool { return at.Start <= in.at && in.at <= at.End })
		if field.Alias == nil && isEdited && at.End-at.Start <= lex.MaxIdent {
			e.insert(at.End, " AS "+lex.Quote(e.spelling(at), '"'))
		}
	}
}

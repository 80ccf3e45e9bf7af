package bind

import (
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds PostgreSQL's casts to text, its patterns, and the text functions that need more than an entry in
// postgresFunctions.

var textType = plan.Of(schema.KindText)

// postgresText returns the text that a cast makes of a value.
func (b *binder) postgresText(o operand) (plan.Expr, error) {
	if isQuotientOfScan(b, o.E) {
		o.E = typing.Rounded(o.E)
	}
	switch t := o.E.Type(); {
	case t.Kind == schema.KindText:
		return o.E, nil
	case b.isReal(o.E):
		return plan.NamedRealText.Call(textType, o.E), nil
	case t.Kind == schema.KindFloat:
		return plan.NamedFloatText.Call(textType, o.E), nil
	case b.isReading(o.E):
		return textOfClock(b.held(o.E)), nil
	case t.Kind == schema.KindTimestamp:
		return plan.NamedInstantText.Call(textType, o.E, boolConst(true)), nil
	case t.Kind == schema.KindDecimal && (t.Quotient || b.sqlType(o.E) == mixedScale):
		return nil, notInDialect(o.X.Span(), "the text of a numeric whose number of decimals varies").WithHint("round it first, as in round(x, 2)")
	case t.Kind == schema.KindDecimal: // the inner cast gives each value all the decimals of its type
		return &plan.Cast{X: &plan.Cast{X: o.E, T: t, Strict: true}, T: textType}, nil
	case t.Kind == schema.KindSet, t.Kind == schema.KindDuration, t.Kind == schema.KindKey:
		return nil, notInDialect(o.X.Span(), "the text of this value: %s", o.Describe())
	}
	return &plan.Cast{X: o.E, T: textType}, nil
}

// isQuotientOfScan reports whether a quotient above a join is computed from one of a table, such as a named average. Its text has the
// decimals that Muster's dialect prints.
func isQuotientOfScan(b *binder, x plan.Expr) bool {
	scans, ok := b.relation.(ScanResolver)
	if !ok || !x.Type().IsFraction() {
		return false
	}
	switch x := x.(type) {
	case *plan.GroupRef:
		return isQuotientOfScan(b, b.scope.group.q.Group[x.Index])
	case *plan.TotalRef:
		return isQuotientOfScan(b, b.scope.group.q.Totals[x.Index].X)
	}
	return scans.Definition(x) != nil || slices.ContainsFunc(plan.Operands(x), func(part plan.Expr) bool { return isQuotientOfScan(b, part) })
}

// postgresConcat binds concat, which leaves out nulls, and ||, which is null if an argument is.
func (b *binder) postgresConcat(x *ast.Call, args []operand) (plan.Expr, error) {
	out := callOf(plan.FnConcat, textType)
	var known []plan.Expr
	var constant strings.Builder
	constants := 0
	for _, o := range args {
		if b.isWrittenNow() {
			b.toDayCount(&o)
		}
		o.E = b.withRoundedDecimals(o.E)
		if err := b.refuseMidnightDay(o); err != nil {
			return nil, err
		}
		e, err := b.postgresText(o)
		if err != nil && !b.postgres() && b.countsDays(o.E) { // of a stored text
			e, err = b.asText(o.E), nil
		}
		if err != nil && !b.postgres() { // Muster has texts for more values, such as quotients
			err = b.concatArgument(x, &o)
			e = o.E
		}
		if err != nil {
			return nil, err
		}
		if x.Fn.Name == "concat" && o.E.Type().Kind == schema.KindBool { // t and f
			e = callOf(plan.FnSubstring, textType, e, intConst(1), intConst(1))
		}
		out.Args = append(out.Args, e)
		if typing.IsText(e) && constant.Len() <= maxPattern {
			constant.WriteString(e.(*plan.Const).Value.S)
			constants++
		} else if x.Fn.Name != "concat" && !b.neverNull(o.E) {
			known = append(known, &plan.Not{X: &plan.IsNull{X: o.E}})
		}
	}
	switch {
	case constants == len(args): // so that '%' || $1 || '%' is a fixed pattern
		return b.typed(plan.TextConst(constant.String()), plainType), nil
	case len(known) == 0:
		return out, nil
	case len(known) == 1:
		return nullUnless(known[0], out), nil
	}
	return nullUnless(&plan.And{Terms: known}, out), nil
}

// postgresMatch translates a pattern to PostgreSQL's semantics. In Muster's dialect it warns where these differ.
func (b *binder) postgresMatch(test *plan.Match, pattern ast.Expr) (err error) {
	at := pattern.Span()
	switch {
	case test.Op == plan.Matches && b.postgres():
		test.Pattern, err = postgresRegexp(test.Pattern, at)
	case test.Op <= plan.ILike && strings.Contains(test.Pattern, `\`) && backslashEscapes(b, pattern):
		expression, ok := lex.LikeAsRegexp(test.Pattern, '\\', test.Op == plan.ILike)
		if !ok {
			return diag.New(diag.Invalid, at, "the pattern ends with its escape character").WithHint(`write \\ for a backslash`)
		}
		test.Op = plan.Matches
		test.Pattern = expression
	}
	return err
}

func isLike(x *ast.Binary) bool { return x.Op == ast.OpLike || x.Op == ast.OpILike }

// backslashEscapes reports whether the backslash is the escape character of a pattern of LIKE.
func backslashEscapes(b *binder, pattern ast.Expr) bool {
	if ast.CallOf(ast.Bare(pattern), "like_escape") != nil {
		return true
	}
	return b.likePostgres(pattern.Span(), likeBackslash)
}

// postgresLikeEscape binds like_escape(pattern, character), which returns the pattern with the backslash as its escape character.
func (b *binder) postgresLikeEscape(x *ast.Call, args []operand) (plan.Expr, error) {
	pattern := args[0]
	escape, err := fixedText(x, args[1])
	switch {
	case err != nil:
		return nil, err
	case len([]rune(escape)) > 1:
		return nil, diag.New(diag.Invalid, x.At, "ESCAPE takes one character").WithHint("write LIKE '100!%%' ESCAPE '!'")
	case escape == `\` || pattern.E.Type().Kind != schema.KindText: // LIKE deals with a null, and refuses other types
		return pattern.E, nil
	}
	// An escape character at the end becomes a lone backslash, which LIKE refuses.
	needsBackslash := `()(\\)`
	if escape != "" {
		needsBackslash = "(?s)" + regexp.QuoteMeta(escape) + `(.?)|(\\)`
	}
	if typing.IsText(pattern.E) {
		written := pattern.E.(*plan.Const).Value.S
		if len(written) <= maxPattern { // nested calls could double it without end
			return b.typed(plan.TextConst(regexp.MustCompile(needsBackslash).ReplaceAllString(written, `\$1$2`)), plainType), nil
		}
	}
	return plan.NamedRegexpReplace.Call(textType, pattern.E, plan.TextConst(needsBackslash), plan.TextConst(`\\\1\2`), boolConst(true)), nil
}

// unicodeClasses are the classes of characters that go beyond ASCII in PostgreSQL, and not in RE2.
var unicodeClasses = map[string]string{`\w`: `\pL\p{Nd}_`, "[:alpha:]": `\pL`, "[:alnum:]": `\pL\p{Nd}`, "[:upper:]": `\p{Lu}`, "[:lower:]": `\p{Ll}`}

// regexpToken is an escape, a named class, the opening of brackets, or any other character.
var regexpToken = regexp.MustCompile(`(?s)\\.|\[:[a-z]+:\]|\[\^?\]?|.`)

const dotMatchesNewline = "(?s)"

// postgresRegexp translates a PostgreSQL regular expression to RE2.
func postgresRegexp(pattern string, at ast.Span) (string, error) {
	if len(pattern) > maxPattern {
		return "", checkPattern(at, pattern)
	}
	var out strings.Builder
	out.WriteString(dotMatchesNewline)
	inBrackets := false
	for _, token := range regexpToken.FindAllString(pattern, -1) {
		class := unicodeClasses[token]
		switch {
		case class != "" && inBrackets:
			token = class
		case token == `\w`:
			token = "[" + class + "]"
		case token == `\W` && !inBrackets:
			token = "[^" + unicodeClasses[`\w`] + "]"
		case len(token) == 2 && token[0] == '\\' && isAlphanumeric(token[1]) && !strings.Contains("dDsSnrtfvA", token[1:]):
			return "", notInDialect(at, "%s in a regular expression", token).WithHint(`the escapes are \d, \s, \w and their capitals, \A, \n, \r and \t`)
		case strings.HasPrefix(token, "[:"):
		case inBrackets:
			inBrackets = !strings.HasSuffix(token, "]") || token == `\]`
		default:
			inBrackets = token[0] == '['
		}
		out.WriteString(token)
	}
	return out.String(), nil
}

func isAlphanumeric(c byte) bool { return '0' <= c && c <= '9' || (c|0x20)-'a' < 26 }

// notGreedy finds a quantifier such as *?, which in PostgreSQL changes what the whole expression prefers.
var notGreedy = regexp.MustCompile(`[*+?}]\?`)

// postgresRegexpReplace binds regexp_replace(text, expression, replacement [, flags]).
func (b *binder) postgresRegexpReplace(x *ast.Call, args []operand) (_ plan.Expr, err error) {
	flags := ""
	if len(args) == 4 {
		flags, err = fixedText(x, args[3])
	}
	if err == nil {
		_, err = b.musterCall(x, args[:3])
	}
	if err != nil {
		return nil, err
	}
	written := args[1].E.(*plan.Const).Value.S
	replacement := args[2].E.(*plan.Const).Value.S
	expression, err := postgresRegexp(written, args[1].X.Span())
	if strings.Contains(flags, "i") {
		expression = "(?i)" + expression
	}
	if err == nil {
		err = checkPattern(args[1].X.Span(), expression)
	}
	if err != nil {
		return nil, err
	}
	all := strings.Contains(flags, "g")
	// The two differ in whether an empty match counts directly after another match.
	matchesNothing := all && regexp.MustCompile(expression).MatchString("")
	if strings.Trim(flags, "gi") != "" || notGreedy.MatchString(written) || matchesNothing {
		return nil, notInDialect(x.At, "regexp_replace with other flags than g and i, with a quantifier that is not greedy, or of all empty matches")
	}
	replacement = strings.NewReplacer(`\\`, `\\`, `\&`, `\0`, `\0`, `\\0`).Replace(replacement)
	return plan.NamedRegexpReplace.Call(textType, args[0].E, plan.TextConst(expression), plan.TextConst(replacement), boolConst(all)), nil
}

// postgresSubstring binds substring by positions, or by a regular expression.
func (b *binder) postgresSubstring(x *ast.Call, args []operand) (plan.Expr, error) {
	const text, number = schema.KindText, schema.KindInt
	isSubstr := width(x.Fn.At) == len("substr") // which takes '2' for a position
	if len(args) != 2 || !typing.IsText(args[1].E) || isSubstr {
		return namedFunction(plan.NamedSubstring, text, nil, text, number, number).bind(b, x, args)
	}
	if err := b.textOrIntArgument(x, &args[0], false); err != nil {
		return nil, err
	}
	written := args[1].E.(*plan.Const).Value.S
	at := args[1].X.Span()
	if notGreedy.MatchString(written) {
		return nil, notInDialect(at, "substring with a quantifier that is not greedy").WithHint("write a class such as [^@]* in its place")
	}
	expression, err := postgresRegexp(written, at)
	if err == nil {
		err = checkPattern(at, expression)
	}
	return plan.NamedRegexpSubstring.Call(textType, args[0].E, plan.TextConst(expression)), err
}

// sameInMuster returns Muster's own vectorised function if constant arguments make it equivalent to the named one, and
// otherwise nil.
func sameInMuster(name plan.Named, args []plan.Expr) plan.Expr {
	atLeast := func(i int, least int64) bool {
		c, ok := plan.AsConst(args[i])
		return ok && c.Value.Kind == schema.KindInt && c.Value.I >= least
	}
	switch {
	case name == plan.NamedSubstring && atLeast(1, 1) && atLeast(len(args)-1, 0):
		return callOf(plan.FnSubstring, textType, args...)
	case name == plan.NamedLeft && atLeast(1, 0):
		return callOf(plan.FnSubstring, textType, args[0], intConst(1), args[1])
	case name == plan.NamedSplitPart && atLeast(2, 1):
		return callOf(plan.FnSplitPart, textType, args...)
	}
	return nil
}

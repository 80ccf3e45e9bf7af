package pgcatalog

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// function is null if one of its arguments is, unless it has defaults for them.
type function struct {
	result   pgvalue.OID
	takes    []pgvalue.OID // nil: any arguments, which it does not look at
	defaults []any         // of the last arguments, where these are left out or null
	compute  func(e *evaluation, v []any) any
}

func takes(types ...pgvalue.OID) []pgvalue.OID { return types }

func always(t pgvalue.OID, v any) function {
	return function{result: t, compute: func(*evaluation, []any) any { return v }}
}

func ofSession(t pgvalue.OID, get func(*evaluation) any) function {
	return function{result: t, compute: func(e *evaluation, _ []any) any { return get(e) }}
}

func ofText(change func(string) string) function {
	return function{text, takes(text), nil, func(e *evaluation, v []any) any {
		e.allocate(2 * len(v[0].(string)))
		return change(v[0].(string))
	}}
}

func trimming(trim func(s, cutset string) string) function {
	return function{text, takes(text, text), []any{" "}, func(e *evaluation, v []any) any {
		e.spend(len(v[0].(string)) * (1 + len(v[1].(string))/16))
		return trim(v[0].(string), v[1].(string))
	}}
}

func lookUp(kind pgvalue.OID) function {
	return function{kind, takes(text), nil, func(e *evaluation, v []any) any { return e.objectNamed(v[0].(string), kind) }}
}

// functions is filled by init, as some of them convert values, which may call functions. A key has the names of one function.
var functions = map[string]function{}

func init() {
	for _, group := range []map[string]function{sessionFunctions(), catalogFunctions(), keyFunctions(), valueFunctions()} {
		for names, f := range group {
			for name := range strings.FieldsSeq(names) {
				functions[name] = f
			}
		}
	}
}

func sessionFunctions() map[string]function {
	return map[string]function{
		"version": ofSession(text, func(e *evaluation) any { return "PostgreSQL " + e.Settings()["server_version"] }),
		"user current_user session_user current_role pg_get_userbyid": ofSession(text, func(e *evaluation) any { return e.User }),
		"current_database current_catalog":                            ofSession(text, func(e *evaluation) any { return e.Base }),

		"pg_backend_pid":        ofSession(integer, func(e *evaluation) any { return int64(e.ProcessID) }),
		"now current_timestamp": ofSession(instant, func(*evaluation) any { return time.Now().UnixMilli() }),
		"current_date":          ofSession(date, func(e *evaluation) any { return e.Zone.DayOf(time.Now().UnixMilli()) }),
		"current_schema":        always(text, publicSchema),
		"pg_is_in_recovery":     always(boolean, false),

		"pg_encoding_to_char pg_client_encoding getdatabaseencoding": always(text, "UTF8"),
		"pg_advisory_unlock_all": always(text, ""), // no lock can be taken
		"current_schemas": {texts, takes(boolean), nil, func(_ *evaluation, v []any) any {
			return map[any][]any{true: {systemSchema, publicSchema}, false: {publicSchema}}[v[0]]
		}},
		"current_setting": {text, takes(text, boolean), []any{false}, (*evaluation).setting},
		"set_config": {text, takes(text, text, boolean), nil, func(e *evaluation, v []any) any {
			e.spend(10_000)
			must(e.Set(v[0].(string), v[1].(string), v[2].(bool)))
			return e.setting([]any{v[0], true})
		}},
	}
}

func catalogFunctions() map[string]function {
	return map[string]function{
		"pg_type_is_visible pg_function_is_visible pg_has_role": always(boolean, true),
		"pg_table_is_visible": {boolean, takes(oid), nil, func(e *evaluation, v []any) any {
			r := e.relationWith(v[0].(int64))
			return r != nil && r.namespace == publicSchema || e.ofKey(v[0].(int64), key.ownName) != nil
		}},
		"pg_get_viewdef": {text, takes(pgvalue.Regclass, text), []any{""}, func(e *evaluation, v []any) any { return e.relationWith(v[0].(int64)).definition() }},
		"obj_description col_description shobj_description pg_get_expr pg_get_serial_sequence pg_size_pretty": always(text, nil),
		"pg_table_size pg_relation_size pg_total_relation_size pg_database_size":                              always(bigint, nil),

		"format_type":     {text, takes(oid, integer), []any{int64(-1)}, func(_ *evaluation, v []any) any { return formatType(v[0].(int64), v[1].(int64)) }},
		"pg_get_keywords": ofSession(texts, func(e *evaluation) any { return e.split(strings.ToLower(strings.Join(lex.Words(), " ")), " ") }),
		"to_regclass":     lookUp(pgvalue.Regclass),
		"to_regtype":      lookUp(pgvalue.Regtype),
		"parse_ident": {texts, takes(text), nil, func(e *evaluation, v []any) any {
			parts := e.newValues(len(v[0].(string)))[:0]
			for s := pglex.New(v[0].(string)); s.Token.IsName(); s.Take(".") {
				parts = append(parts, s.Next().Text)
			}
			return parts
		}},
	}
}

func valueFunctions() map[string]function {
	return map[string]function{
		"lower": ofText(strings.ToLower), "upper": ofText(strings.ToUpper), "quote_ident": ofText(quoteName), "quote_literal": ofText(quoteText),
		"btrim": trimming(strings.Trim), "ltrim": trimming(strings.TrimLeft), "rtrim": trimming(strings.TrimRight),
		"length char_length": {integer, takes(text), nil, func(e *evaluation, v []any) any {
			e.spend(len(v[0].(string)) / 16)
			return int64(utf8.RuneCountInString(v[0].(string)))
		}},
		"substring substr": {text, takes(text, bigint, bigint), []any{int64(maxMemory)}, (*evaluation).substring},
		"replace": {text, takes(text, text, text), nil, func(e *evaluation, v []any) any {
			return e.join(e.split(v[0].(string), v[1].(string)), v[2].(string))
		}},
		"split_part": {text, takes(text, text, bigint), nil, func(e *evaluation, v []any) any {
			part, _ := elementAt(e.split(v[0].(string), v[1].(string)), v[2].(int64)).(string)
			return part
		}},
		"string_to_array": {texts, takes(text, text), nil, func(e *evaluation, v []any) any { return e.split(v[0].(string), v[1].(string)) }},
		"array_to_string": {text, takes(texts, text), nil, func(e *evaluation, v []any) any { return e.join(v[0].([]any), v[1].(string)) }},
		"array_length array_upper": {integer, takes(texts, integer), nil, func(_ *evaluation, v []any) any {
			return map[bool]any{true: int64(len(v[0].([]any)))}[len(v[0].([]any)) > 0]
		}},
		"array_lower":         {integer, takes(texts, integer), nil, func(_ *evaluation, v []any) any { return map[bool]any{true: int64(1)}[len(v[0].([]any)) > 0] }},
		"generate_series":     {arrayOf(integer), takes(integer, integer), nil, func(e *evaluation, v []any) any { return e.series(v[0].(int64), v[1].(int64)) }},
		"generate_subscripts": {arrayOf(integer), takes(texts, integer), nil, func(e *evaluation, v []any) any { return e.series(1, int64(len(v[0].([]any)))) }},
	}
}

// givesRows says whether a call is one whose array a select list or a FROM spreads over rows.
func givesRows(n *node) bool {
	return n.kind == callNode && slices.Contains([]string{"unnest", "generate_series", "generate_subscripts", "pg_get_keywords", "_pg_expandarray"}, n.name)
}

var grantsReading = regexp.MustCompile(`(?i)select|usage|connect`)

func (e *evaluation) function(n *node, args []expr) expr {
	f, known := functions[n.name]
	switch {
	case n.name == "concat" || n.name == "format" && len(args) > 0:
		return e.formatted(n, args)
	case strings.HasPrefix(n.name, "has_") && strings.HasSuffix(n.name, "_privilege") && len(args) > 0: // the catalog does not know who may write
		return e.strict(boolean, []expr{e.as(args[len(args)-1], text)}, func(v []any) any {
			e.spend(len(v[0].(string)))
			return grantsReading.MatchString(v[0].(string))
		})
	case n.name == "generate_subscripts" && len(args) == 2 && countsFromZero(n.args[0]):
		return e.strict(f.result, []expr{e.as(args[0], texts)}, func(v []any) any { return e.series(0, int64(len(v[0].([]any)))-1) })
	case known && f.takes == nil:
		return e.computed(f.result, nil, func([]any) any { return f.compute(e, nil) })
	case !known || len(args) > len(f.takes) || len(args) < len(f.takes)-len(f.defaults):
		return e.lack(n, "function", fmt.Sprintf("%s of %d arguments", n.name, len(args)))
	}
	for i, t := range f.takes {
		if i == len(args) {
			args = append(args, e.constant(0, nil))
		}
		args[i] = e.as(args[i], t)
		if required := len(f.takes) - len(f.defaults); i >= required {
			args[i] = e.orElse(args[i], f.defaults[i-required])
		}
	}
	return e.strict(f.result, args, func(v []any) any { return f.compute(e, v) })
}

// orElse returns an expression with a value in the place of null.
func (e *evaluation) orElse(x expr, otherwise any) expr {
	return e.computed(x.typ, []expr{x}, func(v []any) any { return choose(v[0] == nil, otherwise, v[0]) })
}

var placeholder = regexp.MustCompile(`%[sIL%]`)

// formatted compiles concat and format, in which null is the empty text.
func (e *evaluation) formatted(n *node, args []expr) expr {
	for i, x := range args {
		args[i] = e.orElse(e.as(x, text), "")
	}
	return e.strict(text, args, func(v []any) any {
		if n.name == "concat" {
			return e.join(v, "")
		}
		next := int64(1)
		e.allocate(8 * len(v[0].(string)))
		return placeholder.ReplaceAllStringFunc(v[0].(string), func(mark string) string {
			if mark == "%%" {
				return "%"
			}
			next++
			value, _ := elementAt(v, next).(string)
			e.allocate(2 * len(value))
			return map[string]string{"%s": value, "%I": quoteName(value), "%L": quoteText(value)}[mark]
		})
	})
}

func (e *evaluation) setting(v []any) any {
	e.spend(100 + len(v[0].(string)))
	value, known := e.Settings()[strings.ToLower(v[0].(string))]
	if known {
		return value
	}
	if v[1] == false && !e.tolerant {
		fail(diag.New(diag.Name, diag.Span{}, "there is no setting %.64q", v[0]).WithHint("SHOW ALL lists those there are"))
	}
	return nil
}

var plainName = regexp.MustCompile(`^[a-z_][a-z0-9_]*$`)

func quoteName(name string) string {
	if plainName.MatchString(name) {
		return name
	}
	return lex.Quote(name, '"')
}

func quoteText(value string) string { return lex.Quote(value, '\'') }

func formatType(number, modifier int64) string {
	t := pgvalue.OID(number).Type()
	if precision, scale := pgvalue.Digits(int32(modifier)); t.OID == pgvalue.Numeric && modifier > 0 {
		return fmt.Sprintf("numeric(%d,%d)", precision, scale)
	}
	if t.OID == 0 {
		return "-"
	}
	return t.SQLName
}

func (e *evaluation) substring(v []any) any {
	e.allocate(5 * len(v[0].(string)))
	within := func(n, most int64) int64 { return min(max(n, -most), most) }
	letters, from := []rune(v[0].(string)), within(v[1].(int64), maxMemory)-1
	to := from + max(within(v[2].(int64), 2*maxMemory), 0)
	return string(letters[max(within(from, int64(len(letters))), 0):max(within(to, int64(len(letters))), 0)])
}

func (e *evaluation) split(whole, separator string) []any {
	if e.spend(len(whole) / 16); separator == "" {
		return []any{whole}
	}
	parts := e.newValues(2 * (strings.Count(whole, separator) + 1))[:0] // twice, for the headers of the texts
	for part := range strings.SplitSeq(whole, separator) {
		parts = append(parts, part)
	}
	return parts
}

func (e *evaluation) series(first, last int64) []any {
	if first > last {
		return []any{}
	}
	all := e.newValues(int(min(uint64(last-first), maxMemory)) + 1)
	for i := range all {
		all[i] = first + int64(i)
	}
	return all
}

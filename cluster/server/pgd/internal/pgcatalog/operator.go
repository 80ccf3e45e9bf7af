package pgcatalog

import (
	"math/big"
	"reflect"
	"regexp"
	"regexp/syntax"
	"strings"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

var comparisons = map[string]plan.CmpOp{"=": plan.Eq, "<>": plan.Ne, "!=": plan.Ne, "<": plan.Lt, "<=": plan.Le, ">": plan.Gt, ">=": plan.Ge}

// operator compiles the calls whose types follow from those of their operands, or that do not evaluate all of them.
func (e *evaluation) operator(n *node, args []expr) (_ expr, known bool) {
	switch name, count := n.name, len(args); {
	case name == "array":
		return e.array(args), true
	case name == "coalesce" && count > 0:
		return e.coalesce(args), true
	case name == "case" && count%2 == 1:
		return e.choice(args), true
	case name == "not" && count == 1:
		return expr{typ: boolean, plan: &plan.Not{X: e.as(args[0], boolean).plan}}, true
	case name == "unnest" && count == 1: // a select list or a FROM spreads the array over rows
		return e.asArray(args[0]), true
	case strings.Trim(name, "!~*") == "" && strings.Contains(name, "~") && count >= 2:
		return e.match(n, args), true
	case count == 2:
		return e.binary(n, args)
	}
	return expr{}, false
}

func (e *evaluation) binary(n *node, args []expr) (_ expr, known bool) {
	if op, ok := comparisons[n.name]; ok {
		return e.comparison(op, args), true
	}
	switch n.name {
	case "and", "or":
		return e.connective(n.name, args), true
	case "is":
		e.unify(args)
		return expr{typ: boolean, plan: &plan.Not{X: &plan.IsDistinct{X: args[0].plan, Y: args[1].plan}}}, true
	case "nullif":
		return e.computed(e.unify(args), args, func(v []any) any { return choose(reflect.DeepEqual(v[0], v[1]), nil, v[0]) }), true
	case "subscript":
		array := e.asArray(args[0])
		return e.strict(elementOf(array.typ), []expr{array, e.as(args[1], bigint)}, func(v []any) any { return elementAt(v[0].([]any), v[1].(int64)) }), true
	case "||":
		return e.concatenation(args), true
	case "+", "-", "*", "/", "%", "&", "|", "<<", ">>":
		return e.arithmetic(n, args), true
	}
	return expr{}, false
}

func elementAt(array []any, position int64) any {
	if position < 1 || position > int64(len(array)) {
		return nil
	}
	return array[position-1]
}

func (e *evaluation) asArray(x expr) expr {
	if elementOf(x.typ) == 0 {
		return e.as(x, texts)
	}
	return x
}

func (e *evaluation) array(elements []expr) expr {
	for i, x := range elements {
		if elementOf(x.typ) != 0 {
			elements[i] = e.asElement(x)
		}
	}
	return e.computed(arrayOf(e.unify(elements)), elements, func(v []any) any { return v })
}

func (e *evaluation) comparison(op plan.CmpOp, sides []expr) expr {
	e.unify(sides)
	return expr{typ: boolean, plan: &plan.Cmp{Op: op, X: sides[0].plan, Y: sides[1].plan}}
}

func (e *evaluation) coalesce(args []expr) expr {
	t := e.unify(args)
	return expr{typ: t, plan: &plan.Call{Fn: plan.FnCoalesce, Args: plansOf(args), T: planType(t)}}
}

// choice compiles CASE.
func (e *evaluation) choice(args []expr) expr {
	var conditions, results []expr
	for ; len(args) > 1; args = args[2:] {
		conditions = append(conditions, e.as(args[0], boolean))
		results = append(results, args[1])
	}
	results = append(results, args[0])
	t := e.unify(results)
	choice := &plan.Case{Else: results[len(conditions)].plan, T: planType(t)}
	for i, condition := range conditions {
		choice.Whens = append(choice.Whens, plan.When{Cond: condition.plan, Then: results[i].plan})
	}
	return expr{typ: t, plan: choice}
}

// connective compiles AND and OR.
func (e *evaluation) connective(name string, args []expr) expr {
	terms := []plan.Expr{e.as(args[0], boolean).plan, e.as(args[1], boolean).plan}
	if name == "or" {
		return expr{typ: boolean, plan: &plan.Or{Terms: terms}}
	}
	return expr{typ: boolean, plan: &plan.And{Terms: terms}}
}

func (e *evaluation) concatenation(args []expr) expr {
	if elementOf(args[0].typ) == 0 && elementOf(args[1].typ) == 0 {
		return e.strict(text, []expr{e.as(args[0], text), e.as(args[1], text)}, func(v []any) any { return e.join(v, "") })
	}
	for i, x := range args {
		if x.typ.Type().Array != 0 {
			args[i] = e.array([]expr{x})
		}
	}
	return e.computed(e.unify(args), args, func(v []any) any {
		a, _ := v[0].([]any)
		b, _ := v[1].([]any)
		return append(append(e.newValues(len(a) + len(b))[:0], a...), b...)
	})
}

// join leaves out nulls.
func (e *evaluation) join(values []any, separator string) string {
	var parts []string
	for _, v := range values {
		if s, ok := v.(string); ok {
			e.allocate(len(s) + len(separator) + 16)
			parts = append(parts, s)
		}
	}
	return strings.Join(parts, separator)
}

var wholeOperations = map[string]func(z, x, y *big.Int) *big.Int{
	"+": (*big.Int).Add, "-": (*big.Int).Sub, "*": (*big.Int).Mul, "/": (*big.Int).Quo, "%": (*big.Int).Rem, "&": (*big.Int).And, "|": (*big.Int).Or,
	"<<": func(z, x, y *big.Int) *big.Int { return z.Lsh(x, uint(y.Int64()&63)) },
	">>": func(z, x, y *big.Int) *big.Int { return z.Rsh(x, uint(y.Int64()&63)) },
}

// arithmetic takes whole numbers only. PostgreSQL computes exactly with decimals, which are floats here.
func (e *evaluation) arithmetic(n *node, args []expr) expr {
	t, operate := e.unify(args), wholeOperations[n.name]
	if t != 0 && !isWhole(t) {
		return e.lack(n, "operator", n.name+" for other values than whole numbers")
	}
	return e.strict(t, args, func(v []any) any {
		if (n.name == "/" || n.name == "%") && v[1] == int64(0) {
			fail(diag.New(diag.Invalid, n.at, "division by zero"))
		}
		e.spend(4)
		result := operate(new(big.Int), big.NewInt(v[0].(int64)), big.NewInt(v[1].(int64)))
		if !result.IsInt64() {
			fail(diag.New(diag.Overflow, n.at, "the result does not fit into 64 bits"))
		}
		return result.Int64()
	})
}

// match compiles ~, which takes a regular expression, and ~~, which is LIKE. A ! before either negates it, and a * ignores case.
func (e *evaluation) match(n *node, args []expr) expr {
	if len(args) == 2 {
		args = append(args, e.constant(text, `\`))
	}
	for i, x := range args {
		args[i] = e.as(x, text)
	}
	var compiledFrom [2]any
	var compiled *regexp.Regexp
	var size int
	return e.strict(boolean, args, func(v []any) any {
		if from := [2]any{v[1], v[2]}; from != compiledFrom {
			compiledFrom = from
			compiled, size = e.pattern(n, v[1].(string), v[2].(string))
		}
		e.spend(size * len(v[0].(string)) / 8)
		return compiled.MatchString(v[0].(string)) != strings.HasPrefix(n.name, "!")
	})
}

// pattern also returns the number of instructions, which bounds the work for each byte of a text.
func (e *evaluation) pattern(n *node, written, escape string) (*regexp.Regexp, int) {
	const longest, instructionBytes = 1024, 256
	if len(written) > longest {
		fail(diag.New(diag.Limit, n.at, "a pattern has at most %d bytes", longest))
	}
	if strings.Contains(n.name, "~~") {
		written = likeExpression(written, escape)
	}
	if strings.HasSuffix(n.name, "*") {
		written = "(?i)" + written
	}
	tree, err := syntax.Parse(written, syntax.Perl)
	if err != nil {
		fail(diag.New(diag.Invalid, n.at, "the pattern cannot be read: %v", err))
	}
	program, err := syntax.Compile(tree.Simplify())
	must(err)
	e.allocate(instructionBytes * len(program.Inst))
	compiled, err := regexp.Compile("(?s)" + written)
	must(err)
	return compiled, len(program.Inst)
}

func likeExpression(pattern, escape string) string {
	var out strings.Builder
	escaped := false
	for _, r := range pattern {
		switch c := string(r); {
		case !escaped && c == escape:
			escaped = true
			continue
		case !escaped && c == "%":
			out.WriteString(".*")
		case !escaped && c == "_":
			out.WriteString(".")
		default:
			out.WriteString(regexp.QuoteMeta(c))
		}
		escaped = false
	}
	return "^" + out.String() + "$"
}

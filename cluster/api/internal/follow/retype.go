package follow

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// A change of type converts the stored values, and here the literals that stand beside them. A text is bound under both types, which shows
// the expressions that the change reaches, also through named values. Each must stand where its type makes no difference.

// retyping is a change of type.
type retyping struct {
	name     string
	from, to schema.Type
	zone     *calendar.Zone
}

// retypingOf returns the change of type that is begun in a schema, or nil.
func retypingOf(sch *schema.Schema) *retyping {
	if !sch.Converting() {
		return nil
	}
	// Those of an attribute's history follow its own.
	c := sch.Conversions[slices.IndexFunc(sch.Conversions, func(c schema.Conversion) bool { return c.Pending })]
	r := &retyping{to: c.Type, zone: calendar.UTC}
	if zone, err := bind.Zone(sch); err == nil {
		r.zone = zone
	}
	if ev, isProperty := sch.EventByID(c.Event); isProperty {
		p, _ := ev.PropByID(schema.PropID(c.From))
		r.name, r.from = p.Name, p.Type
	} else {
		a, _ := sch.AttrByID(schema.AttrID(c.From))
		r.name, r.from = a.Name, a.Type
	}
	return r
}

// family returns one kind for all types whose values compare with each other.
func family(t schema.Type) schema.Kind {
	switch {
	case t.Numeric():
		return schema.KindInt
	case t.Kind == schema.KindTimestamp:
		return schema.KindDate
	}
	return t.Kind
}

// keepsOrder says whether values sort alike in both types. The text of a DATE does.
func (r *retyping) keepsOrder() bool {
	kinds := []schema.Kind{r.from.Kind, r.to.Kind}
	return family(r.from) == family(r.to) || slices.Contains(kinds, schema.KindDate) && slices.Contains(kinds, schema.KindText)
}

// retyped returns a text that has the same meaning after the change of type.
func (e *editor) retyped(f form, text string) (string, error) {
	was, err := e.bind(e.before, f, text)
	if err != nil {
		return text, nil //nolint:nilerr // what is not valid is not made worse
	}
	literals, err := e.convertedLiterals(was)
	if err != nil {
		return "", err
	}
	is, err := e.bindTree(e.after, was.with(literals))
	if err != nil {
		return "", e.invalidInNewType(err)
	}
	if part := (comparison{e.retyping, was, is}).changedPart(); part != nil {
		return "", e.otherMeaning(part)
	}
	var edits []edit
	for old, converted := range literals {
		if written := print.Expr(converted); written != print.Expr(old) {
			edits = append(edits, edit{old.Span(), written})
		}
	}
	if len(edits) == 0 {
		return text, nil
	}
	literalEdits := slices.Clip(edits)
	for _, c := range was.items() {
		if !hasAlias(c.Item) && c.name != "" && slices.ContainsFunc(literalEdits, func(one edit) bool { return overlap(one.at, c.At) }) {
			edits = append(edits, c.keepName(was.dialect))
		}
	}
	// An alias or a quote may take a text beyond the limits of the parser.
	rewritten := was.edited(edits)
	if _, err := e.bind(e.after, f, rewritten); err != nil {
		return "", e.invalid(err)
	}
	return rewritten, nil
}

func (e *editor) otherMeaning(part ast.Expr) error {
	err := diag.New(diag.Conflict, diag.Span{}, "%s would have another meaning%s", e.owner, e.circumstance())
	if !e.isHidden {
		err.Msg += ", in " + phrase.Expr(part)
	}
	return err.WithHint("%s", e.howToKeepMeaning())
}

func (e *editor) invalidInNewType(why error) error {
	return e.invalid(why).WithHint("%s", e.howToKeepMeaning())
}

func (e *editor) howToKeepMeaning() string {
	name := phrase.Name(e.retyping.name)
	return "to keep its meaning, first write TRY_CAST(" + name + " AS " + e.retyping.from.String() + ") in the place of " + name + ", with " + e.statement
}

// with returns the query with other expressions in the place of some. All spans stay.
func (b bound) with(replacements map[ast.Expr]ast.Expr) bound {
	b.tree = ast.Rewrite(b.tree, func(x ast.Expr) ast.Expr { return replacements[x] })
	return b
}

// alternatives returns the operands of a node that must be of one type.
func alternatives(x ast.Expr) []ast.Expr {
	switch x := x.(type) {
	case *ast.Binary:
		if ast.OpEq <= x.Op && x.Op <= ast.OpGe {
			return []ast.Expr{x.X, x.Y}
		}
	case *ast.IsDistinct:
		return []ast.Expr{x.X, x.Y}
	case *ast.Between:
		return []ast.Expr{x.X, x.Lo, x.Hi}
	case *ast.In:
		return append([]ast.Expr{x.X}, x.Values...)
	case *ast.Call:
		if ast.CallOf(x, "coalesce", "nullif") != nil {
			return x.Args
		}
	case *ast.Case:
		var results []ast.Expr
		for _, when := range x.Whens {
			results = append(results, when.Then)
		}
		if x.Else != nil {
			results = append(results, x.Else)
		}
		return results
	}
	return nil
}

// literalText returns the value of a literal as a text. It returns false for NULL, a duration and any other expression.
func literalText(x ast.Expr) (string, bool) {
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		return x.Text, ast.LitBool <= x.Kind && x.Kind <= ast.LitText
	case *ast.Unary:
		if l, ok := x.X.(*ast.Literal); ok && x.Op == ast.OpNeg {
			return "-" + l.Text, ast.LitInt <= l.Kind && l.Kind <= ast.LitFloat
		}
	}
	return "", false
}

// convertedLiterals returns the replacements of the literals that stand beside a value of the new type.
func (e *editor) convertedLiterals(was bound) (map[ast.Expr]ast.Expr, error) {
	r := e.retyping
	if family(r.from) == family(r.to) {
		return nil, nil
	}
	hasOldType := func(x ast.Expr) bool {
		_, isLiteral := literalText(x)
		return !isLiteral && family(was.types[x.Span()].Type) == family(r.from)
	}
	// The text cannot be bound with its old literals. With NULL in their place it can, and then it shows what has the new type.
	var nodes []ast.Expr
	nulls := map[ast.Expr]ast.Expr{}
	was.walk(func(x ast.Expr) {
		operands := alternatives(x)
		if !slices.ContainsFunc(operands, hasOldType) {
			return
		}
		nodes = append(nodes, x)
		for _, operand := range operands {
			if _, isLiteral := literalText(operand); isLiteral {
				nulls[operand] = &ast.Literal{Kind: ast.LitNull, At: operand.Span()}
			}
		}
	})
	if len(nulls) == 0 {
		return nil, nil
	}
	probe, err := e.bindTree(e.after, was.with(nulls))
	if err != nil {
		return nil, e.invalidInNewType(err)
	}
	hasNewType := func(x ast.Expr) bool { return hasOldType(x) && family(probe.types[x.Span()].Type) == family(r.to) }
	converted := map[ast.Expr]ast.Expr{}
	for _, x := range nodes {
		operands := alternatives(x)
		if !slices.ContainsFunc(operands, hasNewType) {
			continue
		}
		for _, operand := range operands {
			text, isLiteral := literalText(operand)
			if !isLiteral {
				continue
			}
			converted[operand] = r.literal(text, operand.Span())
			if converted[operand] == nil {
				return nil, e.otherMeaning(x)
			}
		}
	}
	return converted, nil
}

func (b bound) walk(visit func(ast.Expr)) {
	for _, root := range ast.Expressions(b.tree) {
		ast.Walk(root, func(x ast.Expr) bool {
			visit(x)
			return true
		})
	}
}

// convert returns what the change makes of a value, and false if that does not fit. A KEY is written as its text.
func (r *retyping) convert(v schema.Value) (schema.Value, bool) {
	to := r.to
	if to.Kind == schema.KindKey {
		to = schema.Type{Kind: schema.KindText}
	}
	old, fitsOld := scalar.Convert(v, r.from, r.zone, false)
	converted, fitsNew := scalar.Convert(old, to, r.zone, false)
	return converted, fitsOld && fitsNew && !converted.Null() && to.Kind != schema.KindSet
}

// literal returns the literal that a stored value of some text becomes, or nil if it does not fit.
func (r *retyping) literal(text string, at ast.Span) ast.Expr {
	v, fits := r.convert(schema.Value{Kind: schema.KindText, S: text})
	if !fits {
		return nil
	}
	l := &ast.Literal{Kind: ast.LitText, Text: string(scalar.AppendText(nil, v)), At: at}
	switch {
	case r.from.Kind == schema.KindText && v.Type().Numeric() && l.Text != text: // '030' is not every text that becomes 30
		return nil
	case v.Kind == schema.KindBool:
		l.Kind, l.Text = ast.LitBool, strings.ToUpper(l.Text)
	case !v.Type().Numeric():
	case strings.ContainsAny(l.Text, "eE"):
		l.Kind = ast.LitFloat
	case strings.Contains(l.Text, "."):
		l.Kind = ast.LitDecimal
	default:
		l.Kind = ast.LitInt
	}
	if digits, isNegative := strings.CutPrefix(l.Text, "-"); isNegative && l.Kind != ast.LitText {
		l.Text = digits
		return &ast.Unary{Op: ast.OpNeg, X: l, At: at}
	}
	return l
}

// comparison has one text under both types.
type comparison struct {
	*retyping
	was, is bound
}

// isReached says whether an expression has another type afterwards.
func (c comparison) isReached(x ast.Expr) bool {
	before, wasBound := c.was.types[x.Span()]
	after, isBound := c.is.types[x.Span()]
	return wasBound && isBound && before.Type != after.Type
}

// changedPart returns an expression whose meaning depends on the type, or nil.
func (c comparison) changedPart() (part ast.Expr) {
	c.was.walk(func(x ast.Expr) {
		if part == nil && c.dependsOnType(x) {
			part = x
		}
	})
	if part != nil || c.keepsOrder() {
		return part
	}
	visitFields(reflect.ValueOf(c.was.tree), func(node any) bool {
		if s, isSelect := node.(ast.Select); isSelect {
			for _, by := range s.Order {
				if sorted := sortedBy(&s, by.X); c.isReached(sorted) {
					part = sorted
				}
			}
		}
		return part == nil
	})
	return part
}

// sortedBy returns the item that a term of ORDER BY names by its number or alias, or else the term.
func sortedBy(s *ast.Select, term ast.Expr) ast.Expr {
	number, _ := literalText(term)
	for i, name := range bind.FieldNames(s.Items) {
		if !s.Items[i].Star && (print.Expr(term) == name || number == strconv.Itoa(i+1)) {
			return s.Items[i].X
		}
	}
	return term
}

func (c comparison) dependsOnType(x ast.Expr) bool {
	hasReachedOperand := false
	ast.Walk(x, func(operand ast.Expr) bool {
		hasReachedOperand = hasReachedOperand || operand != x && c.isReached(operand)
		return operand == x
	})
	// The property of an aggregate is no expression of its own.
	if _, isAggregate := x.(*ast.Aggregate); !hasReachedOperand && (!isAggregate || !c.isReached(x)) {
		return false
	}
	if family(c.from) != family(c.to) {
		return !c.ignoresType(x)
	}
	// Numbers and times compare by their values. But they are printed by their types, and PostgreSQL drops the fraction of two integers.
	before := c.was.types[x.Span()]
	switch x := x.(type) {
	case *ast.Binary:
		return x.Op == ast.OpDiv && before.Kind == schema.KindInt
	case *ast.TryCast:
		return before.Kind == schema.KindText || before.Kind == schema.KindKey || before.Kind == schema.KindSet
	}
	return ast.CallOf(x, "concat", "concat_ws") != nil
}

// ignoresType says whether a node does no more with its operands than to tell them apart, pass them on or convert them.
func (c comparison) ignoresType(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Paren, *ast.IsNull, *ast.IsDistinct, *ast.Case, *ast.TryCast, *ast.LookupValue, *ast.Filtered, *ast.Subquery, *ast.Exists, *ast.InSubquery:
		return true
	case *ast.Binary:
		return x.Op == ast.OpEq || x.Op == ast.OpNe || c.keepsOrder() && alternatives(x) != nil
	case *ast.Between:
		return c.keepsOrder()
	case *ast.In:
		return x.List == nil || c.keepsLists()
	case *ast.Call:
		return ast.CallOf(x, "coalesce", "nullif", "concat", "concat_ws", ast.InPostgreSQL) != nil
	case *ast.Aggregate:
		return slices.Contains([]string{"count", "distinct", "first", "last"}, x.Fn.Name) || c.keepsOrder() && slices.Contains([]string{"min", "max"}, x.Fn.Name)
	case *ast.Over:
		return c.keepsOrder() || !slices.ContainsFunc(x.Order, func(by ast.OrderItem) bool { return c.isReached(by.X) }) && !c.isReached(x)
	}
	return false
}

// keepsLists says whether IN LIST goes on finding the values that it finds now. A list with 007 has the INT 7, but not the TEXT 7.
func (c comparison) keepsLists() bool {
	before, after := c.was.lists(), c.is.lists()
	for i := range min(len(before), len(after)) {
		if before[i].X.Type() == after[i].X.Type() || c.to.Kind == schema.KindKey {
			continue
		}
		found := make(map[string]bool, len(after[i].Values))
		for _, v := range after[i].Values {
			found[string(scalar.AppendText(nil, v))] = true
		}
		for _, v := range before[i].Values {
			if converted, fits := c.convert(v); fits && !found[string(scalar.AppendText(nil, converted))] {
				return false
			}
		}
	}
	return len(before) == len(after)
}

// lists returns the tests of IN LIST in the plans of the shards.
func (b bound) lists() (all []*plan.In) {
	queries := []*plan.Query{b.plan.Query}
	if b.plan.Tree != nil {
		queries = nil
		for _, scan := range b.plan.Tree.Pieces {
			queries = append(queries, scan.Query)
		}
	}
	for _, q := range queries {
		plan.Visit(q, func(x plan.Expr) {
			if in, ok := x.(*plan.In); ok && in.List != 0 {
				all = append(all, in)
			}
		})
	}
	return all
}

package bind

import (
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// textFunctionArguments checks and coerces the arguments of a text function, and returns its result type.
func (b *binder) textFunctionArguments(x *ast.Call, f typing.Function, args []operand) (plan.Type, error) {
	text := plan.Of(schema.KindText)
	if f.Fn == plan.FnConcat {
		for i := range args {
			if err := b.concatArgument(x, &args[i]); err != nil {
				return text, err
			}
		}
		return text, nil
	}
	if f.Fn == plan.FnSet {
		return plan.Of(schema.KindSet), b.setValues(args)
	}
	for i := range args {
		number := i > 0 && f.Fn == plan.FnSubstring || i == 2 && (f.Fn == plan.FnSplit || f.Fn == plan.FnSplitPart)
		if err := b.textOrIntArgument(x, &args[i], number); err != nil {
			return text, err
		}
	}
	switch f.Fn {
	case plan.FnRegexpReplace:
		return text, checkRegexpReplace(x, f, args)
	case plan.FnSplit:
		if len(args) == 2 {
			return plan.Of(schema.KindSet), nil
		}
	case plan.FnParseDate:
		return parseDateType(f, args[1])
	case plan.FnParseNumber:
		return b.parseNumberType(f, args)
	}
	return text, nil
}

// concatArgument turns an argument of concat into a text.
func (b *binder) concatArgument(x *ast.Call, o *operand) (err error) {
	switch t := o.E.Type(); {
	case t.Kind == schema.KindText, t.Kind == schema.KindNull:
		return nil
	case !typing.Castable(t.Kind, schema.KindText):
		return diag.New(diag.Type, o.X.Span(), "concat joins texts; %s", o.Describe())
	}
	o.E, err = b.sqlText(*o)
	return err
}

// textOrIntArgument checks that an argument is an INT if number is set, and otherwise a TEXT.
func (b *binder) textOrIntArgument(x *ast.Call, o *operand, number bool) error {
	want := schema.KindText
	if number {
		b.coerceToNumber(o)
		b.toDayCount(o)
		want = schema.KindInt
	} else {
		b.keys.toText(o)
	}
	t := o.E.Type()
	if t.Kind == want || t.Kind == schema.KindNull || number && t == typing.AnyNumber {
		return nil
	}
	e := diag.New(diag.Type, o.X.Span(), "%s takes %s here; %s", x.Fn.Name, want, o.Describe())
	if !number && typing.Castable(o.E.Type().Kind, schema.KindText) {
		return e.WithHint("write TRY_CAST(%s AS TEXT)", phrase.Expr(o.X))
	}
	return e
}

// checkRegexpReplace requires a constant pattern and replacement, whose back-references name existing groups.
func checkRegexpReplace(x *ast.Call, f typing.Function, args []operand) error {
	for _, o := range args[1:] {
		if !typing.IsText(o.E) {
			return diag.New(diag.Type, o.X.Span(), "%s takes a fixed text here", x.Fn.Name).WithHint("write %s", f.Usage)
		}
	}
	pattern := args[1].E.(*plan.Const).Value.S
	with := args[2].E.(*plan.Const).Value.S
	if err := checkPattern(args[1].X.Span(), pattern); err != nil {
		return err
	}
	groups := regexp.MustCompile(pattern).NumSubexp()
	for i := 0; i+1 < len(with); i++ {
		if with[i] != '\\' {
			continue
		}
		i++
		if with[i] >= '0' && with[i] <= '9' && int(with[i]-'0') > groups {
			return diag.New(diag.Invalid, args[2].X.Span(), "the expression has %d groups in brackets, and the text names number %c", groups, with[i])
		}
	}
	return nil
}

// parseDateType returns the type of parse_date: TIMESTAMP if the pattern has a time of day, and otherwise DATE.
func parseDateType(f typing.Function, o operand) (plan.Type, error) {
	if !typing.IsText(o.E) {
		return plan.Type{}, diag.New(diag.Type, o.X.Span(), "parse_date takes a fixed pattern").WithHint("write %s", f.Usage)
	}
	p, err := calendar.ParsePattern(o.E.(*plan.Const).Value.S)
	switch {
	case err != nil:
		return plan.Type{}, diag.New(diag.Invalid, o.X.Span(), "%v", err)
	case p.Timed():
		return plan.Of(schema.KindTimestamp), nil
	}
	return plan.Of(schema.KindDate), nil
}

// parseNumberType returns the type of parse_number: an exact number shown with six decimals, or in a file's mapping the
// target's type.
func (b *binder) parseNumberType(f typing.Function, args []operand) (plan.Type, error) {
	if len(args) == 2 {
		c, ok := plan.AsConst(args[1].E)
		if !ok || c.Value.S != "." && c.Value.S != "," {
			return plan.Type{}, diag.New(diag.Type, args[1].X.Span(), "the decimal mark is '.' or ','").WithHint("write %s", f.Usage)
		}
	}
	if b.scope.Kind == names.OfFile {
		return typing.AnyNumber, nil
	}
	return typing.Quotient(typing.QuotientDecimals), nil
}

// addParseDefaults appends the implicit arguments of parse_date and parse_number. In COPY an invalid text rejects its row.
func (b *binder) addParseDefaults(x *plan.Call) {
	if x.Fn == plan.FnParseNumber && len(x.Args) == 1 {
		x.Args = append(x.Args, plan.TextConst("."))
	}
	if b.scope.Kind == names.OfFile {
		x.Args = append(x.Args, plan.IntConst(schema.KindBool, 1))
	}
}

// setValues checks the values of a set.
func (b *binder) setValues(args []operand) error {
	for i := range args {
		o := &args[i]
		b.keys.toText(o)
		if k := o.E.Type().Kind; k != schema.KindText && k != schema.KindNull {
			return diag.New(diag.Type, o.X.Span(), "a set holds texts; %s", o.Describe()).WithHint("%s", phrase.AsText(o.X))
		}
	}
	return nil
}

// constantSet folds a set of constants. It returns nil if an element is not constant.
func constantSet(x *plan.Call) (*plan.Const, error) {
	set := make([]string, 0, len(x.Args))
	for _, a := range x.Args {
		c, ok := plan.AsConst(a)
		if !ok {
			return nil, nil
		}
		if !c.Value.Null() {
			set = append(set, c.Value.S)
		}
	}
	return setConst(set), nil
}

func setConst(set []string) *plan.Const {
	slices.Sort(set)
	return &plan.Const{Value: schema.Value{Kind: schema.KindSet, Set: slices.Compact(set)}, T: plan.Of(schema.KindSet)}
}

// expandListParams replaces each list parameter among the values of IN or HAS by its elements.
func (b *binder) expandListParams(values []ast.Expr, of plan.Type) ([]ast.Expr, error) {
	if len(b.params) == 0 || of.Kind == schema.KindSet || b.scope.Needs != nil || len(b.refs.path) > 0 {
		return values, nil
	}
	lists := map[string]schema.Value{}
	for _, x := range values {
		if p, ok := ast.Bare(x).(*ast.Param); ok && b.params[p.Name].Kind == schema.KindSet {
			b.rewrites.noteList(p, of)
			if err := b.size.countParamBytes(b.params[p.Name], p.At); err != nil {
				return nil, err
			}
			lists[p.Name] = listAsCells(b, p, of.Type)
		}
	}
	all, err := Listed(values, of, lists)
	b.size.listValues += len(all) - len(values)
	if b.size.listValues > maxListedValues {
		return nil, diag.New(diag.Limit, values[0].Span(), "the lists of a statement have at most %d values together", maxListedValues)
	}
	return all, err
}

// maxListedValues limits the expansion of a statement that uses a long list repeatedly.
const maxListedValues = 10 * schema.MaxListValues

// Listed returns values with constants instead of each parameter that is a list. of is the type that they are compared with.
func Listed(values []ast.Expr, of plan.Type, params map[string]schema.Value) ([]ast.Expr, error) {
	out := make([]ast.Expr, 0, len(values))
	for _, v := range values {
		p, ok := ast.Bare(v).(*ast.Param)
		if !ok || params[p.Name].Kind != schema.KindSet {
			out = append(out, v)
			continue
		}
		if len(out)+len(params[p.Name].Set) > schema.MaxListValues {
			return nil, diag.New(diag.Limit, p.At, "with $%s the list has more than %d values", phrase.Short(p.Name), schema.MaxListValues)
		}
		for _, s := range params[p.Name].Set {
			out = append(out, listedValue(p, s, ElementKind(params[p.Name]), of))
		}
	}
	return out, nil
}

// lexableNumber rewrites the spellings +5, .5 and 5., which a stored text cannot have.
func lexableNumber(s string) string {
	s = strings.TrimPrefix(s, "+")
	whole, rest, hasPoint := strings.Cut(s, ".")
	if !hasPoint {
		return s
	}
	if whole == "" || whole == "-" {
		whole += "0"
	}
	if rest == "" || rest[0] == 'e' || rest[0] == 'E' {
		return whole + rest
	}
	return whole + "." + rest
}

func numberKind(s string) ast.LitKind {
	switch {
	case strings.ContainsAny(s, "eE"):
		return ast.LitFloat
	case strings.Contains(s, "."):
		return ast.LitDecimal
	}
	return ast.LitInt
}

// signed turns a negative number literal into a unary minus, as the parser does.
func signed(l *ast.Literal) ast.Expr {
	digits, minus := strings.CutPrefix(l.Text, "-")
	if l.Kind == ast.LitText || !minus {
		return l
	}
	l.Text = digits
	return &ast.Unary{Op: ast.OpNeg, X: l, At: l.At}
}

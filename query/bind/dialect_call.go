package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// postgresFunction describes a PostgreSQL function that Muster lacks, or defines with other semantics or types.
type postgresFunction struct {
	min, max int // arguments
	repeats  int // the extra copies of an argument that its plan may contain
	bind     func(*binder, *ast.Call, []operand) (plan.Expr, error)
}

// postgresFunctions is filled by init, to avoid an initialisation cycle.
var postgresFunctions map[string]postgresFunction

func init() {
	const text, number = schema.KindText, schema.KindInt
	blank := plan.TextConst(" ")
	postgresFunctions = map[string]postgresFunction{
		"mod":   {2, 2, 2, (*binder).postgresMod},
		"round": {1, 2, 0, (*binder).postgresRound},
		"floor": {1, 1, 0, (*binder).postgresRound},
		"ceil":  {1, 1, 0, (*binder).postgresRound},
		"trunc": {1, 2, 2, (*binder).postgresTrunc},
		"sign":  {1, 1, 2, (*binder).postgresSign},
		"sqrt":  {1, 1, 1, (*binder).postgresMath},
		"ln":    {1, 1, 1, (*binder).postgresMath},
		"log":   {1, 2, 1, (*binder).postgresLog},
		"log10": {1, 1, 1, (*binder).postgresMath},
		"exp":   {1, 1, 1, (*binder).postgresMath},
		"power": {2, 2, 1, (*binder).postgresMath},
		"div":   {2, 2, 3, (*binder).postgresDiv},
		"pi":    {0, 0, 0, (*binder).postgresPi},

		"width_bucket": {4, 4, 0, (*binder).postgresWidthBucket},

		"nullif": {2, 2, 0, (*binder).postgresNullIf},

		"extract":    {2, 2, 0, nil}, // see postgresCall
		"date_part":  {2, 2, 0, nil},
		"date_trunc": {2, 3, 0, (*binder).postgresDateTrunc},
		"timezone":   {2, 2, 0, (*binder).atTimeZone},
		"to_char":    {2, 2, 0, (*binder).postgresToChar},
		"to_date":    {2, 2, 1, (*binder).postgresToDate},
		"date_bin":   {3, 3, 1, (*binder).postgresDateBin},
		"make_date":  namedFunction(plan.NamedMakeDate, schema.KindDate, nil, number, number, number),

		"json_build_object": {0, plan.ManyArguments, 0, (*binder).jsonBuildObject},

		"concat":         {1, plan.ManyArguments, 0, (*binder).postgresConcat},
		"format":         {1, plan.ManyArguments, 0, (*binder).postgresFormat},
		"textcat":        {2, plan.ManyArguments, 1, (*binder).postgresConcat},
		"regexp_replace": {3, 4, 0, (*binder).postgresRegexpReplace},
		"like_escape":    {2, 2, 0, (*binder).postgresLikeEscape},
		"trim":           {1, 2, 0, (*binder).postgresTrim},
		"substring":      {2, 3, 0, (*binder).postgresSubstring},
		"left":           namedFunction(plan.NamedLeft, text, nil, text, number),
		"right":          namedFunction(plan.NamedRight, text, nil, text, number),
		"lpad":           namedFunction(plan.NamedLpad, text, blank, text, number, text),
		"rpad":           namedFunction(plan.NamedRpad, text, blank, text, number, text),
		"ltrim":          namedFunction(plan.NamedLtrim, text, blank, text, text),
		"rtrim":          namedFunction(plan.NamedRtrim, text, blank, text, text),
		"initcap":        namedFunction(plan.NamedInitcap, text, nil, text),
		"reverse":        namedFunction(plan.NamedReverse, text, nil, text),
		"repeat":         namedFunction(plan.NamedRepeat, text, nil, text, number),
		"translate":      namedFunction(plan.NamedTranslate, text, nil, text, text, text),
		"strpos":         namedFunction(plan.NamedStrpos, number, nil, text, text),
		"instr":          namedFunction(plan.NamedStrpos, number, nil, text, text),
		"split_part":     namedFunction(plan.NamedSplitPart, text, nil, text, text, number),
		"ascii":          namedFunction(plan.NamedASCII, number, nil, text),
		"chr":            namedFunction(plan.NamedChr, text, nil, number),
		"octet_length":   namedFunction(plan.NamedOctetLength, number, nil, text),
	}
}

// namedFunction describes a function that maps directly to a plan.Named. defaultLast, if not nil, replaces an omitted last
// argument.
func namedFunction(name plan.Named, result schema.Kind, defaultLast plan.Expr, takes ...schema.Kind) postgresFunction {
	f := postgresFunction{min: len(takes), max: len(takes)}
	if defaultLast != nil {
		f.min--
	}
	f.bind = func(b *binder, x *ast.Call, args []operand) (plan.Expr, error) {
		for i := range args {
			if err := b.textOrIntArgument(x, &args[i], takes[i] == schema.KindInt); err != nil {
				return nil, err
			}
		}
		values := expressionsOf(args)
		if len(values) < len(takes) && defaultLast != nil {
			values = append(values, defaultLast)
		}
		if e := sameInMuster(name, values); e != nil {
			return e, nil
		}
		e := name.Call(plan.Of(result), values...)
		if result == schema.KindInt {
			b.noteType(e, plan.SQLInt4)
		}
		return e, nil
	}
	return f
}

func expressionsOf(args []operand) []plan.Expr {
	out := make([]plan.Expr, len(args))
	for i, o := range args {
		out[i] = o.E
	}
	return out
}

func renamed(x *ast.Call, name string) *ast.Call {
	out := *x
	out.Fn.Name = name
	return &out
}

// postgresCall binds a call of one of postgresFunctions.
func (b *binder) postgresCall(x *ast.Call, f postgresFunction) (plan.Expr, error) {
	if n := len(x.Args); n < f.min || n > f.max {
		return nil, notInDialect(x.At, "%s with %d arguments", x.Fn.Name, n)
	}
	if f.bind == nil { // its argument may be age(…), which is no value by itself
		e, err := b.postgresExtract(x)
		if err != nil {
			return nil, err
		}
		return b.withoutPlaceholderAge(x, e)
	}
	args, err := b.operands(x.Args)
	if err == nil {
		err = b.size.countCopies(x.At, f.repeats, expressionsOf(args)...)
	}
	if err != nil {
		return nil, err
	}
	return f.bind(b, x, args)
}

// postgresNullIf binds nullif, whose result has the type in which its arguments are compared.
func (b *binder) postgresNullIf(x *ast.Call, args []operand) (plan.Expr, error) {
	first := args[0].E
	second := args[1].E
	switch {
	case first.Type().Numeric() && second.Type().Kind == schema.KindFloat:
		args[0].E = asFloat(first)
	case b.isInteger(first) && b.isNumeric(second):
		args[0].E = b.typed(first, plan.SQLNumeric)
	case first.Type().Kind == schema.KindText:
		args[0].E = b.typed(first, plainType)
	}
	return b.nullIf(x, args)
}

// postgresTrim binds trim, which without a second argument takes only spaces.
func (b *binder) postgresTrim(x *ast.Call, args []operand) (plan.Expr, error) {
	if len(args) == 1 {
		args = append(args, operand{X: x, E: plan.TextConst(" ")})
	}
	return b.musterCall(x, args)
}

// castAs returns a copy of the cast x with another target type.
func castAs(x *ast.TryCast, name string) *ast.TryCast {
	out := *x
	out.Type = ast.TypeName{Name: name, At: x.Type.At}
	return &out
}

// postgresCast binds CAST.
func (b *binder) postgresCast(x *ast.TryCast, o operand) (e plan.Expr, err error) {
	own := plainType
	switch x.Type.Name {
	case ast.TypeInterval:
		return b.asInterval(x, o)
	case ast.TypeUUID:
		e, err = castToTextType(x, o)
	case ast.TypeJSON, ast.TypeJSONB:
		own = plan.SQLJSON
		e, err = castToTextType(x, o)
	case ast.TypeLocalTimestamp:
		return b.castToReading(x, o)
	case "TEXT":
		e, err = b.postgresText(o)
	case ast.TypeVarchar:
		own = plan.SQLVarchar
		e, err = b.postgresText(o)
		if err == nil && len(x.Type.Args) > 0 {
			e = callOf(plan.FnSubstring, textType, e, intConst(1), intConst(int64(x.Type.Args[0])))
		}
	case ast.TypeInt2, ast.TypeInt4, "INT":
		own = map[string]plan.SQLType{ast.TypeInt2: plan.SQLInt2, ast.TypeInt4: plan.SQLInt4}[x.Type.Name]
		e, err = b.strictCast(castAs(x, "INT"), unquoted(o))
	case "DECIMAL":
		if b.isReal(o.E) {
			o.E = plan.NamedRealNumeric.Call(typing.Quotient(typing.QuotientDecimals), o.E)
		}
		e, own, err = b.asDecimal(x, unquoted(o))
	case ast.TypeReal:
		return b.castToReal(x, o)
	case "FLOAT":
		if number := unquoted(o).E; number.Type().Numeric() {
			return b.typed(asFloat(number), plainType), nil
		}
		e, err = b.strictCast(x, o)
	default:
		e, err = b.strictCast(x, o)
	}
	if err != nil {
		return nil, err
	}
	return b.typed(e, own), nil
}

// unquoted returns a constant text that spells a number as that number, and anything else as it is.
func unquoted(o operand) operand {
	if typing.IsText(o.E) {
		if e, err := constantAs(o, o.E.(*plan.Const).Value.S, typing.AnyNumber); err == nil {
			o.E = e
		}
	}
	return o
}

func (b *binder) asDecimal(x *ast.TryCast, o operand) (plan.Expr, plan.SQLType, error) {
	if o.E.Type().Kind == schema.KindFloat {
		o.E = asNumeric(o.E)
	}
	if plan.Nothing(o.E) && len(x.Type.Args) == 0 {
		x = castAs(x, "INT")
	}
	e, err := b.strictCast(x, o)
	switch {
	case err != nil:
		return nil, plainType, err
	case e.Type().Kind == schema.KindInt:
		return e, plan.SQLNumeric, nil
	case len(x.Type.Args) == 0:
		return e, b.sqlType(e), nil
	}
	return e, plainType, nil
}

func (b *binder) asInterval(x *ast.TryCast, o operand) (plan.Expr, error) {
	switch {
	case typing.IsText(o.E):
		return b.intervalAsDuration(o.E.(*plan.Const).Value.S, x.At)
	case o.E.Type().Kind == schema.KindDuration:
		return o.E, nil
	case plan.Nothing(o.E):
		return &plan.Const{T: plan.Of(schema.KindDuration)}, nil
	}
	if multiple := asMultiple(x); multiple != nil {
		return b.expr(multiple)
	}
	return nil, diag.New(diag.Type, x.At, "only a fixed text can be cast to an interval; %s", o.Describe()).WithHint("write n * INTERVAL '1 day'")
}

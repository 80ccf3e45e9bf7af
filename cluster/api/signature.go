package api

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Outline is what the text of a statement tells by itself.
type Outline struct {
	// Params are the names of the parameters by position: $1, $2 by their numbers, then the named ones by their first use.
	Params []string
	// Rows says that the answer has rows, Secret that it is a message which cannot be had a second time.
	Rows, Secret bool
	// Returning says that the rows are those of a write.
	Returning bool
	// ChangesViews says that it can be among Request.EarlierViews.
	ChangesViews bool
	// Unnested are the parameters that are only a column of an INSERT's rows. Such an array keeps its order, and may have nulls.
	Unnested []string
}

// Outline parses a statement.
func (s *Service) Outline(text string) (Outline, error) { return s.OutlineIn(text, ast.Muster) }

// OutlineIn is Outline in a dialect.
func (s *Service) OutlineIn(text string, dialect ast.Dialect) (Outline, error) {
	release, err := s.ReserveForParsing(context.Background(), text)
	if err != nil {
		return Outline{}, err
	}
	defer release()
	t, err := s.parseCache.parse(text, dialect)
	if err != nil {
		return Outline{}, err
	}
	names := bind.Parameters(t.stmt)
	position := func(name string) int {
		if n, err := strconv.Atoi(name); err == nil {
			return n
		}
		return math.MaxInt
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(position(a), position(b)) })
	returning := ast.ReturningOf(t.stmt) != nil
	return Outline{
		Params: names, Rows: returning || !ast.TraitsOf(t.stmt).Changes(), Returning: returning, Secret: answersSecret(t.stmt),
		Unnested: unnestedParameters(t.stmt), ChangesViews: ast.ChangesViews(t.stmt),
	}, nil
}

func unnestedParameters(stmt ast.Stmt) (unnested []string) {
	insert, ok := stmt.(*ast.Insert)
	if !ok || len(insert.Rows) != 1 {
		return nil
	}
	rest := *insert
	rest.Rows = nil
	elsewhere := bind.Parameters(&rest)
	for _, x := range insert.Rows[0].Values {
		call := ast.CallOf(x, "unnest")
		if call == nil || len(call.Args) != 1 {
			return nil
		}
		if name, isParam := ast.ParamName(call.Args[0]); isParam && !slices.Contains(elsewhere, name) {
			unnested = append(unnested, name)
		}
	}
	return unnested
}

// OutlineOf is OutlineIn for the statement of a client. One that writes waits for its turn among the writes of its base: drivers have
// a statement parsed before they run it, so a flood of writes is one of these steps too.
func (s *Session) OutlineOf(ctx context.Context, req Request) (Outline, error) {
	ctx, cancel := context.WithTimeout(ctx, s.statementTime())
	defer cancel()
	place, err := enterStatement(ctx, s, &req)
	if err != nil {
		return Outline{}, err
	}
	defer place.Leave()
	return s.OutlineIn(req.Text, req.Dialect)
}

func answersSecret(stmt ast.Stmt) bool {
	switch s := stmt.(type) {
	case *ast.CreatePrincipal:
		return s.Kind == ast.Token
	case *ast.CreateSource:
		return s.Kind != ast.SourceKafka
	case *ast.ControlSource:
		return s.Action == ast.RotateKey
	case *ast.ControlTrigger:
		return s.Action == ast.RotateSecret && s.Secret == nil
	}
	return false
}

// KeyType returns the type that the key of a look-up has in SELECT *.
func (s *Service) KeyType(sch *schema.Schema, lookup *schema.Table) schema.Type {
	return bind.KeyType(lookup, sch, s.node.Tables(sch))
}

// TableColumns returns the columns of SELECT * FROM a table.
func (s *Service) TableColumns(sch *schema.Schema, table names.Relation) []schema.Column {
	return bind.RelationColumns(table, sch, s.node.Tables(sch))
}

// Signature is what SQL drivers want to know of a statement before it runs.
type Signature struct {
	Columns *arrow.Schema // of the answer; nil if it has none, or if they are not known yet
	Watched *bind.Watched // of a WATCH, whose columns the frontend chooses
	// ParamTypes has the parameters whose places show a type. It is advice: a value of any type that binds is taken.
	ParamTypes map[string]schema.Type
	// ElementTypes has, for each parameter that is a list after IN, the type of the value that is looked for in it.
	ElementTypes map[string]schema.Type
	// Durations are the parameters that stand for one, as in WITHIN $1. ParamTypes has them as texts, which can also say months.
	Durations []string
	// Partial says that the statement did not bind with the values that were assumed, so the types of some places may be missing.
	Partial bool
}

// Signature binds a request with its values, and runs nothing.
func (s *Session) Signature(ctx context.Context, req Request) (Signature, error) {
	place, err := enterStatement(ctx, s, &req)
	if err != nil {
		return Signature{}, err
	}
	defer place.Leave()
	ctx, memory, err := s.reserveForPlan(ctx, req.Base, req.Text, parsedTokenBytes)
	defer memory.close()
	if err != nil {
		return Signature{}, err
	}
	t, err := s.parseCache.parse(req.Text, req.Dialect)
	if err != nil {
		return Signature{}, err
	}
	req.WarnOfDifferences = false
	x := &execution{Session: s, planning: ctx, req: req, tree: t}
	if err := insertTrees(x, memory); err != nil {
		return Signature{}, s.userError(ctx, req, err)
	}
	if err := insertLiterals(x); err != nil {
		return Signature{}, s.userError(ctx, req, err)
	}
	sig, err := x.admittedSignature(ctx, x.tree.stmt, nil)
	return sig, s.userError(ctx, req, err)
}

// admittedSignature authorises a statement and returns its signature.
func (x *execution) admittedSignature(ctx context.Context, stmt ast.Stmt, types map[ast.Span]plan.Type) (sig Signature, err error) {
	if err := x.syncCatalog(ctx, stmt); err != nil {
		return sig, err
	}
	err = x.admit(stmt)
	if err == nil {
		sig, err = x.signature(stmt, types)
	}
	// A driver that is refused here never runs the statement, so the refusal is audited now.
	if accessRefused(err) {
		x.recordAudit(x.auditEvent(x.rule, x.req.Base), 0, 0, err)
	}
	return sig, err
}

func accessRefused(err error) bool {
	return hasCode(err, diag.Forbidden) || hasCode(err, diag.Unauthenticated)
}

// signature binds a query or a WATCH, and returns its columns. It records the types of expressions in types, unless that is nil.
func (x *execution) signature(stmt ast.Stmt, types map[ast.Span]plan.Type) (sig Signature, err error) {
	if ast.ReturningOf(stmt) != nil {
		sig.Columns, err = x.returnedColumns(stmt)
		return sig, err
	}
	watch, watches := stmt.(*ast.Watch)
	if !watches && !ast.TraitsOf(stmt).Query {
		return Signature{Columns: describe.Columns(stmt)}, nil
	}
	sch, err := x.schema()
	if err != nil {
		return sig, err
	}
	if watches {
		sig.Watched, err = x.bindWatch(watch, sch, x.bindOptions(sch))
		return sig, err
	}
	opt := x.bindOptions(sch)
	opt.Types = types
	sig.Columns, err = x.columnsOf(x.planning, stmt, sch, opt)
	return sig, err
}

// SignatureUnbound is Signature before the values of the parameters are known. Errors that may come of the missing values are left
// to the execution. It runs a SHOW or DESCRIBE whose columns cannot be learnt otherwise.
func (s *Session) SignatureUnbound(ctx context.Context, base, text string) (Signature, error) {
	return s.SignatureAssuming(ctx, Request{Base: base, Text: text}, nil)
}

// SignatureAssuming is SignatureUnbound where more is known of some parameters: their values, or examples of their types. An example
// stands in only where the place itself suggests no value.
func (s *Session) SignatureAssuming(ctx context.Context, req Request, examples map[string]schema.Value) (Signature, error) {
	place, err := enterStatement(ctx, s, &req)
	if err != nil {
		return Signature{}, err
	}
	defer place.Leave()
	ctx, memory, err := s.reserveForPlan(ctx, req.Base, req.Text, parsedTokenBytes)
	defer memory.close()
	if err != nil {
		return Signature{}, err
	}
	t, err := s.parseCache.parse(req.Text, req.Dialect)
	if err != nil {
		return Signature{}, err
	}
	// Each parameter gets its real value if there is one, else the sample that its place suggests, else the caller's example.
	samples := bind.Samples(t.stmt, time.Now().UnixMilli())
	x := &execution{Session: s, planning: ctx, tree: t, req: Request{Base: req.Base, Text: req.Text, Dialect: req.Dialect, Params: maps.Clone(samples)}}
	for name, sample := range samples {
		if sample.Null() {
			x.req.Params[name] = examples[name]
		}
	}
	maps.Copy(x.req.Params, req.Params)
	for _, tree := range ast.TreeParams(t.stmt) { // it is described as any condition
		x.req.Params[tree.Name] = schema.Value{}
	}
	types := map[ast.Span]plan.Type{}
	sig, err := x.admittedSignature(ctx, t.stmt, types)
	// The columns of some SHOWs depend on the base and the caller. Running one changes nothing, so that is how they are learnt.
	if err == nil && sig.Columns == nil && ast.TraitsOf(t.stmt).Kind == ast.StmtShow {
		_, err = s.Query(ctx, x.req, columnsSink{&sig.Columns})
	}
	// These errors hold whatever the values are. Any other may be caused by a sample, and only makes the signature partial.
	if len(x.req.Params) == 0 || err != nil && ctx.Err() != nil || hasCode(err, diag.Name) || hasCode(err, diag.Unavailable) || accessRefused(err) {
		return sig, s.userError(ctx, x.req, err)
	}
	sig.Partial = err != nil
	sig.ParamTypes, sig.ElementTypes = x.parameterTypes(x.flat(t), types)
	hasCondition := ast.TraitsOf(t.stmt).Query || queryIn(t.stmt) != nil
	for name, sample := range samples {
		if !sample.Null() {
			sig.ParamTypes[name] = sample.Type()
		}
		// In a condition, only a duration gets a text as its sample.
		if hasCondition && sample.Kind == schema.KindText {
			sig.Durations = append(sig.Durations, name)
		}
	}
	if _, ok := t.stmt.(*ast.Count); ok {
		sig.Columns = countAnswers.Schema()
	}
	if sel, ok := x.flat(t).(*ast.Select); ok {
		sig.Columns = cmp.Or(x.selectedColumns(sel, sig.ParamTypes), sig.Columns)
	}
	return sig, nil
}

// parameterTypes infers the types of a statement's parameters. types has what binding the statement has recorded.
func (x *execution) parameterTypes(stmt ast.Stmt, types map[ast.Span]plan.Type) (params, elements map[string]schema.Type) {
	sch, err := x.schema()
	if err != nil {
		return map[string]schema.Type{}, nil
	}
	if inner := queryIn(stmt); inner != nil {
		opt := x.optionsFor(sch, inner)
		opt.Types = types
		// Only the types are wanted, and those that were recorded before an error are valid.
		_, _ = x.columnsOf(x.planning, inner, sch, opt)
	}
	if update, ok := stmt.(*ast.Update); ok {
		x.typeAssignedNumbers(update, sch, types)
	}
	typeQualified(stmt, types)
	return bind.ParameterTypes(stmt, sch, types), elementTypes(stmt, types)
}

// typeAssignedNumbers adds the types of the numbers with which an UPDATE computes. Times are left out, since drivers send texts for them.
func (x *execution) typeAssignedNumbers(update *ast.Update, sch *schema.Schema, types map[ast.Span]plan.Type) {
	values := &ast.Select{From: update.Table, As: update.As}
	for i, a := range update.Set {
		_, isParam := ast.Bare(a.X).(*ast.Param)
		column, _ := sch.TypeOf(update.Table.Name, ast.Dotted(a.Name.Parts))
		// The edits of a SET are no expressions of a query.
		if !isParam && column.Kind != schema.KindSet && len(bind.Parameters(&ast.Count{Where: a.X})) > 0 {
			values.Items = append(values.Items, ast.Item{X: a.X, Alias: &ast.Ident{Name: "value " + strconv.Itoa(i)}})
		}
	}
	if len(values.Items) == 0 {
		return
	}
	write.Join(values, update.From)
	opt := x.optionsFor(sch, values)
	opt.Types = map[ast.Span]plan.Type{}
	_, _ = x.columnsOf(x.planning, values, sch, opt) // the types that were recorded before an error are valid
	for at, t := range opt.Types {
		if t.Numeric() {
			types[at] = t
		}
	}
}

// typeQualified gives contacts.age the type of age. The binder records it only at the position of the unqualified name.
func typeQualified(stmt ast.Stmt, types map[ast.Span]plan.Type) {
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			n, isName := x.(*ast.Name)
			for i := 1; isName && i < len(n.Parts); i++ {
				if t, bound := types[n.Parts[i].At.To(n.Span())]; bound {
					types[n.Span()] = t
				}
			}
			return true
		})
	}
}

func elementTypes(stmt ast.Stmt, types map[ast.Span]plan.Type) map[string]schema.Type {
	out := map[string]schema.Type{}
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			if in, ok := x.(*ast.In); ok && len(in.Values) == 1 {
				if name, ok := ast.ParamName(in.Values[0]); ok {
					out[name] = types[in.X.Span()].Type
				}
			}
			return true
		})
	}
	return out
}

// queryIn returns a query with the condition of a statement that is not a query itself, or nil.
func queryIn(stmt ast.Stmt) ast.Stmt {
	switch s := stmt.(type) {
	case *ast.Explain:
		return s.Stmt
	case *ast.ExplainContact:
		return &ast.Count{Where: s.Where}
	case *ast.CreateSegment:
		return &ast.Count{Where: s.Where}
	case *ast.TrackContacts:
		return &ast.Count{Where: s.Where}
	case *ast.Update, *ast.DeleteContacts, *ast.DeleteEvents:
		rows := write.ChangedRows(stmt)
		rows.Items = []ast.Item{{X: &ast.Literal{Kind: ast.LitInt, Text: "1"}}}
		write.Join(rows, ast.JoinedTo(stmt))
		return rows
	case *ast.Insert:
		if s.Query != nil {
			return s.Query
		}
	}
	return nil
}

// selectedColumns returns the columns that a select list has if its parameters have the advised types, or nil.
func (x *execution) selectedColumns(sel *ast.Select, types map[string]schema.Type) *arrow.Schema {
	bare := &ast.Select{Items: sel.Items, From: sel.From, As: sel.As, Distinct: sel.Distinct, Group: sel.Group, With: sel.With, Source: sel.Source, Compound: sel.Compound}
	x.req.Params = bind.UsedParameters(bare, x.req.Params)
	for name, sample := range x.req.Params {
		if t := types[name]; sample.Null() {
			x.req.Params[name] = schema.Value{Kind: cmp.Or(t.Kind, schema.KindText), Scale: t.Scale}
		}
	}
	sig, _ := x.signature(bare, nil) // real values may bind where these do not
	return sig.Columns
}

// columnsSink discards an answer, and keeps only its schema.
type columnsSink struct{ columns **arrow.Schema }

// Begin notes the schema.
func (c columnsSink) Begin(s *arrow.Schema) error {
	*c.columns = s
	return nil
}

// Record drops rows.
func (columnsSink) Record(arrow.Record) error { return nil }

// Message drops a message.
func (columnsSink) Message(string) error { return nil }

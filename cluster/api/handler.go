package api

import (
	"context"
	"fmt"
	"reflect"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// handler is the row of one type of statement in statementTable.
type handler[S ast.Stmt] struct {
	rule   policy.Rule
	ruleBy func(S) policy.Rule // replaces rule where the roles depend on the statement's content

	check checkFunc[S] // nil if nothing can be said without running it
	run   runFunc[S]

	checkAtPrepare bool // Prepare checks it too, with null for each parameter
	readsFirst     bool // it writes only after all its reads, so it can be retried under a later clock
}

// checkFunc says why a statement does not bind under a schema. It reads no data and changes nothing.
type checkFunc[S ast.Stmt] func(*execution, S, *schema.Schema, bind.Options) error

// runFunc runs a statement that admit has authorised.
type runFunc[S ast.Stmt] func(*execution, context.Context, S) error

// tableRow is a handler of any type of statement.
type tableRow interface {
	untyped() (reflect.Type, *handler[ast.Stmt])
}

// untyped wraps the handler's functions, so that handlers of all types fit into one map.
func (h handler[S]) untyped() (reflect.Type, *handler[ast.Stmt]) {
	u := &handler[ast.Stmt]{rule: h.rule, checkAtPrepare: h.checkAtPrepare, readsFirst: h.readsFirst}
	if h.ruleBy != nil {
		u.ruleBy = func(stmt ast.Stmt) policy.Rule { return h.ruleBy(stmt.(S)) }
	}
	if h.check != nil {
		u.check = func(x *execution, stmt ast.Stmt, sch *schema.Schema, opt bind.Options) error {
			return h.check(x, stmt.(S), sch, opt)
		}
	}
	if h.run != nil {
		u.run = func(x *execution, ctx context.Context, stmt ast.Stmt) error { return h.run(x, ctx, stmt.(S)) }
	}
	return reflect.TypeFor[S](), u
}

// handlers is filled by init, because the handler of EXPLAIN looks up the handler of its statement.
var handlers = map[reflect.Type]*handler[ast.Stmt]{}

func init() {
	for _, row := range statementTable() {
		typ, h := row.untyped()
		handlers[typ] = h
	}
}

// noHandler stands in for a missing row. Its zero rule leaves the statement to administrators of the server.
var noHandler = &handler[ast.Stmt]{run: func(_ *execution, _ context.Context, stmt ast.Stmt) error {
	return fmt.Errorf("the service does not know the statement %T", stmt)
}}

func handlerOf(stmt ast.Stmt) *handler[ast.Stmt] {
	if h, ok := handlers[reflect.TypeOf(stmt)]; ok {
		return h
	}
	return noHandler
}

// ruleOf returns the access rule of a statement.
func ruleOf(stmt ast.Stmt) policy.Rule {
	h := handlerOf(stmt)
	if h.ruleBy != nil {
		return h.ruleBy(stmt)
	}
	return h.rule
}

func ruleOfExplain(stmt *ast.Explain) policy.Rule { return policy.OfExplain(stmt, ruleOf(stmt.Stmt)) }

// dispatch passes a statement to its handler.
func (x *execution) dispatch(ctx context.Context, stmt ast.Stmt) error {
	run := handlerOf(stmt).run
	if ast.TraitsOf(stmt).Kind != ast.StmtDefine {
		return run(x, ctx, stmt)
	}
	stmt, err := write.WithOptionValues(stmt, x.req.Params)
	if err != nil {
		return err
	}
	return x.unlessSatisfied(ctx, stmt, run)
}

// queryHandler is the handler of a statement that bind.Query makes a plan of.
func queryHandler[S ast.Stmt](rule policy.Rule) handler[S] {
	return handler[S]{
		rule: rule,
		check: func(x *execution, stmt S, sch *schema.Schema, opt bind.Options) error {
			_, err := x.columnsOf(x.planning, stmt, sch, opt)
			return err
		},
		run: func(x *execution, ctx context.Context, _ S) error { return x.runQuery(ctx) },
	}
}

// writeHandler is the handler of a statement that writes values, which are often parameters.
func writeHandler[S ast.Stmt, Plan any](rule policy.Rule, binder func(S, *schema.Schema, bind.Options) (Plan, error), run runFunc[S]) handler[S] {
	return handler[S]{rule: rule, check: binds(binder), run: run, checkAtPrepare: true}
}

// editHandler is the handler of a statement that only edits the schema. done returns its message.
func editHandler[S ast.Stmt](rule policy.Rule, edit func(S, *schema.Schema) (*schema.Schema, error), done func(S) string) handler[S] {
	return handler[S]{
		rule:  rule,
		check: bindsUnder(edit),
		run: func(x *execution, ctx context.Context, stmt S) error {
			return editSchema(ctx, x, stmt, edit, done(stmt))
		},
	}
}

// binds turns a binder into a check by dropping its result.
func binds[S ast.Stmt, Plan any](binder func(S, *schema.Schema, bind.Options) (Plan, error)) checkFunc[S] {
	return func(_ *execution, stmt S, sch *schema.Schema, opt bind.Options) error {
		_, err := binder(stmt, sch, opt)
		return err
	}
}

// permits is binds for a binder that also checks the caller's access.
func permits[S ast.Stmt, Plan any](binder func(*execution, S, *schema.Schema, bind.Options) (Plan, error)) checkFunc[S] {
	return func(x *execution, stmt S, sch *schema.Schema, opt bind.Options) error {
		_, err := binder(x, stmt, sch, opt)
		return err
	}
}

// bindsUnder is binds for a binder that needs the schema alone.
func bindsUnder[S ast.Stmt, Plan any](binder func(S, *schema.Schema) (Plan, error)) checkFunc[S] {
	return binds(func(stmt S, sch *schema.Schema, _ bind.Options) (Plan, error) { return binder(stmt, sch) })
}

func describes[S ast.Stmt](x *execution, ctx context.Context, stmt S) error {
	ctx, leave := x.node.QueueInspections(ctx)
	defer leave()
	return x.describe(ctx, stmt)
}

func refuseCopyFrom(*execution, context.Context, *ast.CopyFrom) error {
	return diag.New(diag.Invalid, diag.Span{Start: 0, End: 4}, "the server reads no files").
		WithHint("send the file with the statement: copy(statement, file) of the client libraries, POST /v1/bases/NAME/copy, or muster query -c \"COPY …\"")
}

func refuseCopyTo(*execution, context.Context, *ast.CopyTo) error {
	return diag.New(diag.Invalid, diag.Span{Start: 0, End: 4}, "the server writes no files").
		WithHint("run COPY in muster query, or send the SELECT with format=csv, ndjson or arrow and keep the answer")
}

func refuseUse(_ *execution, _ context.Context, stmt *ast.Use) error {
	return diag.New(diag.Invalid, diag.Span{Start: 0, End: 3}, "USE belongs to the client: requests are independent of each other").
		WithHint("name the base in the request: /v1/query?base=%s", stmt.Base.Name)
}

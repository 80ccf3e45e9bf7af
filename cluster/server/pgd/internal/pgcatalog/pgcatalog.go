// Package pgcatalog answers what tools ask of PostgreSQL's catalog. It has what only PostgreSQL has: the system tables, which it derives
// from a schema, their types (arrays, oid, regclass), their functions, and a parser that reads these. It translates a query into the
// operators of package relational, which plans it as any other, and engine/exec/operator runs it. It reads no data of a base, and
// decides no rights: it shows the schema that it is given. A SELECT without a table comes here too (plain.go).
//
// One rule keeps it small: a system table that it lacks is empty, and a column or function that it lacks is null. Most of what tools ask
// is about things that Muster does not have, such as indexes, and the right answer to that is no rows under the right names.
package pgcatalog

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of one query.
const (
	maxText    = 64 << 10
	maxDepth   = 100        // of brackets and subselects
	maxSteps   = 50_000_000 // a step is about one row that is looked at, or one value that is computed
	maxMemory  = 256 << 20  // what operators hold, and all that is ever allocated for arrays, texts and the answer
	maxColumns = 1664       // as in PostgreSQL
)

// Session is who asks. Its functions are called only if the query needs them.
type Session struct {
	Base, User string
	ProcessID  uint32
	Zone       *calendar.Zone
	Logger     *slog.Logger

	Schema      func(context.Context) (*schema.Schema, error)   // nil without a base
	KeyType     func(*schema.Schema, *schema.Table) schema.Type // of a look-up
	ViewColumns func(ctx context.Context, sch *schema.Schema, view string) []pgvalue.Column
	Bases       func(context.Context) ([]string, error)
	Settings    func() map[string]string // by their names in lower case
	Set         func(name, value string, local bool) error
	Memory      *reserve.Lease // the caller releases it when it has sent the answer
	// MaxMemory, unless it is 0, is the bytes that the account of Memory could grant if nothing else drew on it.
	MaxMemory int64
}

// Query is a text that can be parsed. It does not keep its tree, which is a hundred times as large, for a client may keep the query.
type Query struct {
	text    string
	dialect ast.Dialect
	plain   bool // Muster's own binder takes it; see plain.go
	// Params is the highest number of a parameter.
	Params int
}

// Claims says whether a SELECT is one for this package: it names a system table, or no table at all.
func Claims(text string) bool {
	system, none := tablesOf(text)
	return system || none
}

// tablesOf says whether a SELECT names a system table, and else whether it names no table.
func tablesOf(text string) (system, none bool) {
	var (
		s           = pglex.New(text)
		before      pglex.Token
		inFunction  []bool // for each open bracket: FROM is a part of a function's syntax there
		ofBase      bool
		inFrom      = map[int]bool{} // by the number of brackets around it: a comma parts tables
		firstIsWith = s.Token.Is("with")
		named       []string    // by WITH
		withColumns pglex.Token // before the last outermost bracket, as in WITH name(a, b) AS
		recursive   bool
		defining    = map[int]string{} // the names of WITH whose queries are being read, by the number of brackets around them
	)
	for ; s.Token.Kind != pglex.End && len(inFunction) <= schema.MaxNesting; before = s.Next() {
		switch t, ahead := s.Token, s; {
		case t.Is("("):
			if len(inFunction) == 0 {
				withColumns = before
			}
			inFunction = append(inFunction, slices.ContainsFunc([]string{"extract", "substring", "trim", "overlay"}, before.Is))
		case t.Is(")") && len(inFunction) > 0:
			delete(inFrom, len(inFunction))
			inFunction = inFunction[:len(inFunction)-1]
			if name, ok := defining[len(inFunction)]; ok {
				named = append(named, name)
				delete(defining, len(inFunction))
			}
		case before.Is("with") && t.Is("recursive"):
			recursive = true
		case firstIsWith && len(named) < maxDepth && ahead.Take("as", "("):
			if before.Is(")") {
				before = withColumns
			}
			// Without RECURSIVE a name is not known in its own query, where it means the table that it is going to hide.
			if recursive {
				named = append(named, before.Text)
			} else {
				defining[len(inFunction)] = before.Text
			}
		case slices.ContainsFunc([]string{"select", "values", "where", "group", "order", "window", "["}, t.Is):
			delete(inFrom, len(inFunction))
		case t.Is("join"), t.Is(",") && inFrom[len(inFunction)], t.Is("from") && !before.Is("distinct") && (len(inFunction) == 0 || !inFunction[len(inFunction)-1]):
			inFrom[len(inFunction)] = true
			for ahead.Next(); ahead.Take("("); {
			}
			name := ahead.Next()
			if isSystem(withoutBase(name, ahead).Text) {
				return true, false
			}
			ofBase = ofBase || !ahead.Token.Is("(") && !name.Is("select") && !name.Is("lateral") && !slices.Contains(named, name.Text)
		}
	}
	return false, !ofBase && s.Token.Kind == pglex.End
}

// withoutBase returns the first part of a table's name, or the second of base.schema.table.
func withoutBase(first pglex.Token, rest pglex.Scanner) pglex.Token {
	if !rest.Take(".") {
		return first
	}
	second := rest.Next()
	if rest.Token.Is(".") {
		return second
	}
	return first
}

func isSystem(name string) bool { return strings.HasPrefix(name, "pg_") || name == informationSchema }

// Parse reads a query that comes over a connection with a dialect.
func Parse(text string, dialect ast.Dialect) (*Query, error) {
	if len(text) > maxText {
		return nil, diag.New(diag.Limit, diag.Span{}, "a catalog query, or a SELECT without a table, has at most %d KiB", maxText>>10)
	}
	q := &Query{text: text, dialect: dialect}
	err := q.countParams()
	if _, noTable := tablesOf(text); noTable {
		err = q.chooseBinder(dialect, err)
	}
	if err != nil {
		return nil, err
	}
	return q, nil
}

func (q *Query) countParams() (err error) {
	defer locate(&err, q.text)
	defer catch(&err)
	_, q.Params = parse(q.text)
	return nil
}

func parse(text string) (_ *query, params int) {
	p := &parser{Scanner: pglex.New(text)}
	tree := p.query()
	if p.Token.Kind != pglex.End {
		p.expected("the end of the statement")
	}
	first := tree
	for first.left != nil {
		first = first.left
	}
	if first.selection != nil && len(first.selection.items) == 0 {
		fail(diag.New(diag.Syntax, diag.Span{}, "only a subquery may select no columns").WithHint("name one after SELECT"))
	}
	return tree, p.params
}

// Describe returns the columns of the answer, and reads no table. It fills in the types of parameters that are 0, as far as their
// places show them.
func (q *Query) Describe(ctx context.Context, s Session, types []pgvalue.OID) (*arrow.Schema, error) {
	return (&evaluation{Session: s, ctx: ctx, paramTypes: types}).describe(q)
}

func (e *evaluation) describe(q *Query) (_ *arrow.Schema, err error) {
	defer locate(&err, q.text)
	defer catch(&err)
	if q.plain {
		return operator.AnswerSchema(e.compilePlain(q)), nil
	}
	return e.answerSchema(e.compile(q)), nil
}

// Answer is the answer to a query.
type Answer struct {
	Schema   *arrow.Schema
	Records  []arrow.Record
	Warnings []diag.Warning
}

// Run returns the answer.
func (q *Query) Run(ctx context.Context, s Session, types []pgvalue.OID, values []pgvalue.Value) (_ Answer, err error) {
	if len(values) < q.Params {
		return Answer{}, diag.New(diag.Name, diag.Span{}, "there is no value for the parameter $%d", q.Params).WithHint("send it with the statement")
	}
	defer locate(&err, q.text)
	defer catch(&err)
	e := &evaluation{Session: s, ctx: ctx, paramTypes: slices.Clone(types), params: values}
	if q.plain {
		return e.answerPlain(q), nil
	}
	rec := e.record(e.compile(q))
	return Answer{rec.Schema(), []arrow.Record{rec}, e.warnings}, nil
}

// evaluation is one run of a query. The tree is first translated into operators and typed expressions, and these are then run.
type evaluation struct {
	Session
	ctx        context.Context
	dialect    ast.Dialect
	builder    relational.Builder
	paramTypes []pgvalue.OID
	params     []pgvalue.Value
	hasArrays  bool // an array was written, beside the lists of IN and generate_series
	tolerant   bool // a system table is read, so what is not known is null

	steps, nextCheck int
	memory           int64
	warnings         []diag.Warning

	catalog
}

func (e *evaluation) compile(q *Query) rowSet {
	tree, _ := parse(q.text)
	e.dialect = q.dialect
	e.builder = relational.NewBuilder(e.ctx)
	return e.query(tree, nil)
}

// failure carries an error up through the recursion of the parser and the translation, or out of a function, to catch. It never
// passes through an operator.
type failure struct{ err error }

func fail(err error) { panic(failure{err}) }

func must(err error) {
	if err != nil {
		fail(err)
	}
}

func catch(err *error) {
	switch cause := recover().(type) {
	case nil:
	case failure:
		*err = cause.err
	default:
		panic(cause)
	}
}

// locate gives an error the text that its span is in.
func locate(err *error, text string) {
	if known, ok := (*err).(*diag.Error); ok && known.Text == "" && known.Span != (diag.Span{}) { //nolint:errorlint // it is replaced by a copy
		*err = new(*known).In(text)
	}
}

const hintOfTable = "Muster's own types and functions cannot stand in one statement with those of the catalog; a column needs FROM and its table"

func unsupported(at diag.Span, what string) {
	fail(diag.New(diag.NotYet, at, "%s is not supported in a catalog query or in a SELECT without a table", what).WithHint(hintOfTable))
}

func (e *evaluation) tooMuch(what string) error {
	if !e.tolerant {
		return diag.New(diag.Limit, diag.Span{}, "the SELECT without a table takes too much %s", what).
			WithHint("make fewer rows: shorten generate_series, or end WITH RECURSIVE by a condition")
	}
	return diag.New(diag.Limit, diag.Span{}, "the catalog query takes too much %s", what).WithHint("ask for one schema or one table at a time")
}

// trySpend counts steps before they are taken. It fails at the limit, and when the query is cancelled.
func (e *evaluation) trySpend(steps int) error {
	const checkEvery = 10_000
	e.steps += steps
	if e.steps < e.nextCheck {
		return nil
	}
	if e.steps > maxSteps {
		return e.tooMuch("work")
	}
	e.nextCheck = e.steps + checkEvery
	return context.Cause(e.ctx)
}

func (e *evaluation) spend(steps int) { must(e.trySpend(steps)) }

// Reserve counts bytes before they are allocated. With Release it makes an evaluation the account of its operators.
func (e *evaluation) Reserve(bytes int64) error {
	// A query that is too large by itself must fail here, for the account would tell its caller to try again.
	limit := int64(maxMemory)
	if e.MaxMemory > 0 {
		limit = min(limit, e.MaxMemory-e.MaxMemory/8) // a lease reserves ahead of its use
	}
	if e.memory+bytes > limit {
		return e.tooMuch("memory")
	}
	if err := e.Memory.Cover(e.memory + bytes); err != nil {
		return err
	}
	e.memory += bytes
	return nil
}

// Release takes back bytes that an operator no longer holds.
func (e *evaluation) Release(bytes int64) { e.memory -= bytes }

// allocate is Reserve for bytes that are never released, and counts the work of filling them.
func (e *evaluation) allocate(bytes int) {
	must(e.Reserve(int64(bytes)))
	e.spend(1 + bytes/64)
}

// lack notes a name that the catalog does not have. Outside the catalog that is a mistake, such as a forgotten FROM.
func (e *evaluation) lack(n *node, what, name string) expr {
	if !e.tolerant {
		fail(diag.New(diag.Name, n.at, "there is no %s %.64s in a SELECT without a table", what, name).WithHint(hintOfTable))
	}
	e.Logger.Debug("a catalog query names what the catalog lacks", "what", what, "name", name[:min(len(name), 64)])
	if what == "column" || what == "table" || isSystem(strings.TrimPrefix(name, "_")) || strings.HasPrefix(name, ".") {
		return e.constant(0, nil) // these tell of what Muster does not have
	}
	return e.computed(0, nil, func([]any) any { // PostgreSQL would have computed something
		e.warn(diag.Warning{Span: n.at, Msg: "a catalog query has no " + what + " " + name[:min(len(name), 64)] + ", so it is null"})
		return nil
	})
}

// warn keeps the first warning of a query.
func (e *evaluation) warn(w diag.Warning) {
	if e.warnings == nil {
		e.warnings = []diag.Warning{w}
	}
}

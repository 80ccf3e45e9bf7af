// Package pgcatalog owns the answers to what tools ask of PostgreSQL's catalog, and to a SELECT without a table. It is a small evaluator of
// SQL over tables that it derives from a schema. It reads no data of a base, and decides no rights: it shows the schema that it is given.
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

	"github.com/musterdb/muster/cluster/pgd/internal/pglex"
	"github.com/musterdb/muster/cluster/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of one query.
const (
	maxText    = 64 << 10
	maxDepth   = 100        // of brackets and subselects
	maxSteps   = 50_000_000 // a step is about one row that is looked at, or one value that is computed
	maxMemory  = 256 << 20  // all that is ever allocated for rows and texts
	maxColumns = 1664       // as in PostgreSQL
)

// Session is who asks. Its functions are called only if the query needs them.
type Session struct {
	Base, User string
	ProcessID  uint32
	Zone       *calendar.Zone
	Logger     *slog.Logger

	Schema   func(context.Context) (*schema.Schema, error) // nil without a base
	Bases    func(context.Context) ([]string, error)
	Settings func() map[string]string // by their names in lower case
	Set      func(name, value string, local bool) error
	Memory   *reserve.Lease // the caller releases it when it has sent the answer
}

// Query is a text that can be parsed. It does not keep its tree, which is a hundred times as large, for a client may keep the query.
type Query struct {
	text string
	// Params is the highest number of a parameter.
	Params int
}

// Claims says whether a SELECT is one for this package: it names a system table, or no table at all.
func Claims(text string) bool {
	var (
		s           = pglex.New(text)
		before      pglex.Token
		inFunction  []bool // for each open bracket: FROM is a part of a function's syntax there
		ofBase      bool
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
		case t.Is("join"), t.Is("from") && !before.Is("distinct") && (len(inFunction) == 0 || !inFunction[len(inFunction)-1]):
			for ahead.Next(); ahead.Take("("); {
			}
			name := ahead.Next()
			if isSystem(name.Text) {
				return true
			}
			ofBase = ofBase || !ahead.Token.Is("(") && !name.Is("select") && !name.Is("lateral") && !slices.Contains(named, name.Text)
		}
	}
	return !ofBase && s.Token.Kind == pglex.End
}

func isSystem(name string) bool { return strings.HasPrefix(name, "pg_") || name == informationSchema }

// Parse reads a query.
func Parse(text string) (_ *Query, err error) {
	if len(text) > maxText {
		return nil, diag.New(diag.Limit, diag.Span{}, "a catalog query, or a SELECT without a table, has at most %d KiB", maxText>>10)
	}
	defer catch(&err, text)
	_, params := parse(text)
	return &Query{text: text, Params: params}, nil
}

func parse(text string) (_ *query, params int) {
	p := &parser{Scanner: pglex.New(text)}
	tree := p.query()
	if p.Token.Kind != pglex.End {
		p.expected("the end of the statement")
	}
	return tree, p.params
}

// Describe returns the columns of the answer, and reads no table. It fills in the types of parameters that are 0, as far as their
// places show them.
func (q *Query) Describe(ctx context.Context, s Session, types []pgvalue.OID) (_ *arrow.Schema, err error) {
	defer catch(&err, q.text)
	e := &evaluation{Session: s, ctx: ctx, paramTypes: types}
	return answerSchema(e.compile(q)), nil
}

// Run returns the answer.
func (q *Query) Run(ctx context.Context, s Session, types []pgvalue.OID, values []pgvalue.Value) (_ arrow.Record, _ []diag.Warning, err error) {
	if len(values) < q.Params {
		return nil, nil, diag.New(diag.Name, diag.Span{}, "there is no value for the parameter $%d", q.Params).WithHint("send it with the statement")
	}
	defer catch(&err, q.text)
	e := &evaluation{Session: s, ctx: ctx, paramTypes: slices.Clone(types), params: values}
	rec := e.record(e.compile(q))
	return rec, e.warnings, nil
}

// evaluation is one run of a query. The tree is first compiled into closures, with the type of each, and these are then called.
type evaluation struct {
	Session
	ctx        context.Context
	paramTypes []pgvalue.OID
	params     []pgvalue.Value
	tolerant   bool // a system table is read, so what is not known is null

	steps, nextCheck int
	memory           int64
	warnings         []diag.Warning

	catalog
}

func (e *evaluation) compile(q *Query) *plan {
	tree, _ := parse(q.text)
	return e.query(tree, nil)
}

// failure carries an error up through the recursion of the parser and through the closures, to catch.
type failure struct{ err error }

func fail(err error) { panic(failure{err}) }

func must(err error) {
	if err != nil {
		fail(err)
	}
}

func catch(err *error, text string) {
	switch cause := recover().(type) {
	case nil:
	case failure:
		*err = cause.err
		if known, ok := cause.err.(*diag.Error); ok && known.Text == "" && known.Span != (diag.Span{}) { //nolint:errorlint // it is replaced by a copy
			*err = new(*known).In(text)
		}
	default:
		panic(cause)
	}
}

const hintOfTable = "a SELECT with FROM and a table of the base has Muster's own types and functions; for a constant, add FROM contacts LIMIT 1"

func unsupported(at diag.Span, what string) {
	fail(diag.New(diag.NotYet, at, "%s is not supported in a catalog query or in a SELECT without a table", what).WithHint(hintOfTable))
}

func tooMuch(what string) {
	fail(diag.New(diag.Limit, diag.Span{}, "the catalog query takes too much %s", what).WithHint("ask for one schema or one table at a time"))
}

// spend counts steps before they are taken, and ends the query at its limit or when it is cancelled.
func (e *evaluation) spend(steps int) {
	if e.steps += steps; e.steps < e.nextCheck {
		return
	}
	if e.nextCheck = e.steps + 10_000; e.steps > maxSteps {
		tooMuch("work")
	}
	must(context.Cause(e.ctx))
}

// allocate counts bytes before they are allocated.
func (e *evaluation) allocate(bytes int) {
	if e.memory += int64(bytes); e.memory > maxMemory {
		tooMuch("memory")
	}
	must(e.Memory.Cover(e.memory))
	e.spend(1 + bytes/64)
}

// lack notes a name that the catalog does not have. Outside the catalog that is a mistake, such as a forgotten FROM.
func (e *evaluation) lack(n *node, what, name string) expr {
	if !e.tolerant {
		fail(diag.New(diag.Name, n.at, "there is no %s %.64s in a SELECT without a table", what, name).WithHint(hintOfTable))
	}
	e.Logger.Debug("a catalog query names what the catalog lacks", "what", what, "name", name[:min(len(name), 64)])
	if what == "column" || what == "table" || isSystem(strings.TrimPrefix(name, "_")) || strings.HasPrefix(name, ".") {
		return constant(0, nil) // these tell of what Muster does not have
	}
	return expr{eval: func() any { // PostgreSQL would have computed something
		e.warn(diag.Warning{Span: n.at, Msg: "a catalog query has no " + what + " " + name[:min(len(name), 64)] + ", so it is null"})
		return nil
	}}
}

// warn keeps the first warning of a query.
func (e *evaluation) warn(w diag.Warning) {
	if e.warnings == nil {
		e.warnings = []diag.Warning{w}
	}
}

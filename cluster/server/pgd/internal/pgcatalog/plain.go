package pgcatalog

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/engine/exec/operator"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	musterparse "github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// A SELECT without a table is plain if Muster's own parser and binder take it, in the dialect postgresql. It then has their functions
// and exact numbers. It is bound to a schema that has nothing, so that SELECT 1, with which pools test their connections, needs no base,
// no role and no quorum. Only what has PostgreSQL's own functions and types, such as version() or an array, is translated as a query of
// the catalog is.

// ErrNeedsService is the error of Parse for a plain SELECT that has parameters. The service knows how to find their types.
var ErrNeedsService = errors.New("the statement is for the service")

// chooseBinder decides whether a query is plain. refusal is the error of this package's parser, or nil.
func (q *Query) chooseBinder(dialect ast.Dialect, refusal error) error {
	var ownColumns *arrow.Schema
	ownErr := refusal
	if refusal == nil {
		e := &evaluation{Session: noSession(), ctx: context.Background(), paramTypes: make([]pgvalue.OID, q.Params)}
		ownColumns, ownErr = e.describe(q)
		// The binder would take an array for a SET, which has no order and no value twice.
		if e.hasArrays || hasCode(ownErr, diag.Limit) {
			return nil
		}
	}
	sel, err := parsePlain(q.text)
	if err != nil {
		return refusal
	}
	if len(bind.Parameters(sel)) > 0 {
		if ownErr != nil {
			return ErrNeedsService
		}
		return nil
	}
	tree, err := planPlain(context.Background(), sel, calendar.UTC)
	switch {
	case err == nil:
		// Programs that have not chosen the dialect keep the columns that they know, such as a float8 for 1.5.
		q.plain = ownErr != nil || dialect == ast.PostgreSQL || slices.Equal(pgvalue.Columns(ownColumns), pgvalue.Columns(operator.AnswerSchema(tree)))
		return nil
	case hasCode(ownErr, diag.Syntax, diag.Name, diag.NotYet) && hasCode(err, diag.Type, diag.Invalid, diag.Overflow):
		// The binder has understood more of it.
		locate(&err, q.text)
		return err
	}
	return refusal
}

func hasCode(err error, codes ...diag.Code) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && slices.Contains(codes, known.Code)
}

// noSession returns a session that has nothing and changes nothing.
func noSession() Session {
	return Session{
		Zone: calendar.UTC, Logger: slog.New(slog.DiscardHandler), Memory: &reserve.Lease{},
		Schema:   func(context.Context) (*schema.Schema, error) { return nil, nil },
		Settings: func() map[string]string { return nil },
		Set:      func(string, string, bool) error { return nil },
	}
}

var errNotPlain = errors.New("the statement is no SELECT of constants")

func parsePlain(text string) (*ast.Select, error) {
	stmt, _, err := musterparse.StatementIn(text, ast.PostgreSQL)
	if err != nil {
		return nil, err
	}
	sel, ok := stmt.(*ast.Select)
	if !ok {
		return nil, errNotPlain
	}
	return sel, nil
}

func planPlain(ctx context.Context, sel *ast.Select, zone *calendar.Zone) (*relational.Plan, error) {
	empty := schema.New(0, "", schema.BaseOptions{TimeZone: zone.Name()})
	tree, err := relational.PlanSelect(ctx, sel, empty, bind.Options{Clock: time.Now().UnixMilli(), Dialect: ast.PostgreSQL})
	if err == nil && len(tree.Pieces) > 0 {
		return nil, errNotPlain
	}
	return tree, err
}

// compilePlain plans a query that is plain.
func (e *evaluation) compilePlain(q *Query) *relational.Plan {
	sel, err := parsePlain(q.text)
	must(err)
	tree, err := planPlain(e.ctx, sel, e.Zone)
	must(err)
	return tree
}

func (e *evaluation) answerPlain(q *Query) Answer {
	tree := e.compilePlain(q)
	answer := Answer{Schema: operator.AnswerSchema(tree)}
	e.run(tree, func(rec arrow.Record) {
		for _, column := range rec.Columns() {
			e.allocate(int(column.Data().SizeInBytes()))
		}
		rec.Retain()
		answer.Records = append(answer.Records, rec)
	})
	return answer
}

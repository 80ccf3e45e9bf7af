package api

import (
	"context"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/api/internal/objects"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

func checkCreateLookup(x *execution, stmt *ast.CreateLookup, sch *schema.Schema, opt bind.Options) (err error) {
	if stmt.Affinity == nil {
		_, err = write.CreateLookup(stmt, sch, opt)
	} else {
		_, err = x.affinityOfLookup(stmt, sch, opt)
	}
	return err
}

// affinityOfLookup checks CREATE LOOKUP … AS AFFINITY, and returns the plan that fills it.
func (x *execution) affinityOfLookup(stmt *ast.CreateLookup, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	q, err := x.plan(stmt.Affinity, sch, opt)
	if err == nil {
		_, err = write.AffinityLookup(stmt, q.Affinity, sch, opt)
	}
	return q, err
}

// createAffinityLookup runs CREATE LOOKUP … AS AFFINITY.
func (x *execution) createAffinityLookup(ctx context.Context, b objects.Base, stmt *ast.CreateLookup) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	q, err := x.affinityOfLookup(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	// The whole result is computed before anything is written, so a query that fails leaves the old look-up as it was.
	var rows []tables.Row
	err = x.node.Select(ctx, q, sch, func(rec arrow.Record) error {
		rows = appendPartners(rows, rec)
		return nil
	})
	if err != nil {
		return err
	}
	replaced, err := x.objects.FillLookup(ctx, b, stmt, q.Affinity, rows)
	did := map[bool]string{false: "created", true: "replaced"}[replaced]
	return x.confirm(err, "look-up %s %s with %s", stmt.Name.Name, did, phrase.Counted(uint64(len(rows)), "row"))
}

// appendPartners converts a batch of AFFINITY's result, which has a row for each item and partner, into rows of a look-up, which has one
// row for each item and one column for each partner.
func appendPartners(rows []tables.Row, rec arrow.Record) []tables.Row {
	valueAt := func(column, i int) schema.Value {
		if texts, ok := rec.Column(column).(*array.String); ok {
			return schema.Value{Kind: schema.KindText, S: strings.Clone(texts.Value(i))} // a copy: the record's memory is not ours
		}
		return schema.Value{Kind: schema.KindInt, I: rec.Column(column).(*array.Int64).Value(i)}
	}
	for i := range int(rec.NumRows()) {
		rank := valueAt(plan.AffinityRank, i).I
		// The partners of an item come together, ordered by rank, so rank 1 begins a new row.
		if rank == 1 {
			key := valueAt(plan.AffinityItem, i)
			if key.Kind == schema.KindInt {
				key.S = strconv.FormatInt(key.I, 10)
			}
			rows = append(rows, tables.Row{Key: key.S})
		}
		last := &rows[len(rows)-1]
		last.Cells = append(last.Cells, tables.Cell{Column: int(rank) - 1, Value: valueAt(plan.AffinityPartner, i)})
	}
	return rows
}

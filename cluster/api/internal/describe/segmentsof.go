package describe

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/live/contactsets"
	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// showSegmentsOf runs SHOW SEGMENTS OF CONTACT and OF CONTACTS.
func (x *Statement) showSegmentsOf(ctx context.Context, stmt *ast.ShowSegmentsOf) error {
	sch, err := x.Schema()
	if err != nil {
		return err
	}
	ids, refresh, err := write.SegmentsOf(stmt, x.options(sch))
	if err != nil {
		return err
	}
	sets := contactsets.Sets(sch)
	contacts, err := x.segmentsOf(ctx, sch, sets, ids, refresh)
	switch {
	case err != nil:
		return err
	case stmt.ID == nil:
		return x.membershipsOfBatch(sets, ids, contacts)
	case !contacts[0].Found:
		return noContact(stmt.ID, ids[0])
	}
	rows := make([][]any, len(contacts[0].In))
	for i, m := range contacts[0].In {
		rows[i] = []any{setName(sets[m.Set]), segmentKind(sets[m.Set].Segment), since(m)}
	}
	return x.table(membershipColumns, rows...)
}

// batchRows is the number of rows at which the answer for a batch of contacts sends a record.
const batchRows = 4096

// membershipsOfBatch answers a row of nulls for a contact who is in no segment, and none for an id that no contact has.
func (x *Statement) membershipsOfBatch(sets []contactsets.Set, ids []string, contacts []contactsets.Contact) error {
	sch := schemaOf(batchMembershipColumns)
	if err := x.To.Begin(sch); err != nil {
		return err
	}
	var rows [][]any
	for i, c := range contacts {
		if len(rows) >= batchRows {
			if err := x.record(sch, rows); err != nil {
				return err
			}
			rows = rows[:0]
		}
		if c.Found && len(c.In) == 0 {
			rows = append(rows, []any{ids[i], nil, nil, nil})
		}
		for _, m := range c.In {
			rows = append(rows, []any{ids[i], setName(sets[m.Set]), segmentKind(sets[m.Set].Segment), since(m)})
		}
	}
	return x.record(sch, rows)
}

func setName(s contactsets.Set) string {
	if s.Part != nil {
		return partName(s.Segment, *s.Part)
	}
	return s.Segment.Name
}

// since returns an arrow.Timestamp or nil.
func since(m contactsets.Member) any {
	if m.Since == 0 {
		return nil
	}
	return arrow.Timestamp(m.Since)
}

// segmentsOf returns the segments and parts of waterfalls that some contacts are in, as far as the caller may see them.
func (x *Statement) segmentsOf(ctx context.Context, sch *schema.Schema, sets []contactsets.Set, ids []string, refresh int64) ([]contactsets.Contact, error) {
	// The contacts' own nodes decide what they can. A condition that they cannot evaluate alone is returned as Open.
	contacts, err := x.Node.ContactSets(ctx, sch, ids, x.Clock, refresh)
	if err != nil {
		return nil, err
	}
	open := openConditions{Statement: x, schema: sch, sets: sets, holds: map[string][]int32{}}
	mask := x.Policy(sch).Mask
	undecided := map[int32]bool{}
	for i := range contacts {
		c := &contacts[i]
		// Hidden segments are removed first, so that their conditions are never evaluated for this caller.
		c.In = slices.DeleteFunc(c.In, func(m contactsets.Member) bool {
			return !sets[m.Set].Segment.Static() && mask.Segment(sets[m.Set].Segment.ID)
		})
		some := false
		for _, m := range c.In {
			if m.Open {
				undecided[m.Set] = true
				some = true
			}
		}
		if some {
			open.ids = append(open.ids, &ast.Literal{Kind: ast.LitText, Text: ids[i]})
		}
	}
	// Evaluate each open condition once, for all contacts that have any.
	for some := range slices.Chunk(slices.Sorted(maps.Keys(undecided)), conditionsPerQuery) {
		if err := open.evaluateAll(ctx, some); err != nil {
			return nil, err
		}
	}
	// Keep an open membership only if its condition has turned out true.
	for i := 0; i < len(contacts) && len(undecided) > 0; i++ {
		contacts[i].In = slices.DeleteFunc(contacts[i].In, func(m contactsets.Member) bool {
			_, holds := slices.BinarySearch(open.holds[ids[i]], m.Set)
			return m.Open && !holds
		})
	}
	return contacts, nil
}

// conditionsPerQuery is how many conditions one query evaluates. Each is a column.
const conditionsPerQuery = 64

// openConditions evaluates the conditions of sets for some contacts.
type openConditions struct {
	*Statement
	schema *schema.Schema
	sets   []contactsets.Set
	ids    []ast.Expr
	holds  map[string][]int32 // by id: the sets whose conditions are true, ascending
}

// evaluateAll evaluates the conditions of some sets in one query. If that exceeds a limit, it evaluates each half by itself.
func (o *openConditions) evaluateAll(ctx context.Context, sets []int32) error {
	err := o.evaluate(ctx, sets)
	// A segment whose history has expired is left out, so that it does not hide the contact's other segments.
	if len(sets) == 1 && errors.As(err, new(history.DroppedError)) {
		return nil
	}
	var d *diag.Error
	if len(sets) == 1 || !errors.As(err, &d) || d.Code != diag.Limit {
		return err
	}
	half := len(sets) / 2
	if err := o.evaluateAll(ctx, sets[:half]); err != nil {
		return err
	}
	return o.evaluateAll(ctx, sets[half:])
}

// evaluate runs SELECT id, (condition), … FROM contacts WHERE id IN (…), and records which conditions are true.
func (o *openConditions) evaluate(ctx context.Context, sets []int32) error {
	stmt := &ast.Select{
		Items: []ast.Item{{X: nameExpr("id")}},
		From:  ast.Ident{Name: bind.ContactsTable},
		Where: &ast.In{X: nameExpr("id"), Values: o.ids},
	}
	for _, set := range sets {
		stmt.Items = append(stmt.Items, ast.Item{X: &ast.Paren{X: o.sets[set].Condition()}})
	}
	// The results are merged only on success, since a query may fail after some rows and be repeated in halves.
	holds := map[string][]int32{}
	err := o.runInternal(ctx, o.schema, stmt, func(rec arrow.Record) error {
		for row := range int(rec.NumRows()) {
			id := strings.Clone(rec.Column(0).ValueStr(row))
			for i, set := range sets {
				if b, ok := rec.Column(1 + i).(*array.Boolean); ok && b.Value(row) {
					holds[id] = append(holds[id], set)
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	for id, sets := range holds {
		o.holds[id] = append(o.holds[id], sets...)
	}
	return nil
}

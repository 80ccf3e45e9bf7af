package source

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
)

// An expression outside of the list is computed as the id or the created_at of a COPY into contacts that is never written. So a key
// has the same value in WHERE as in the list.

// outcome is what an expression is for one row.
type outcome struct {
	text       string
	instant    int64  // ms; 0 for null
	reason     string // why it has no value
	missingKey bool   // one of the keys that it names is null or missing

	lookupValue string // under BY: the value of which text is the contact
	several     bool   // text is only one of those that have it
}

func textLiteral(text string) *ast.Literal { return &ast.Literal{Kind: ast.LitText, Text: text} }

// asText returns the COPY that computes a text.
func asText(x ast.Expr) *ast.CopyFrom {
	return &ast.CopyFrom{Target: ast.Ident{Name: bind.ContactsTable}, Map: []ast.Assign{{Name: nameOf("id"), X: x}}}
}

// asInstant returns the COPY that computes an instant.
func asInstant(x ast.Expr) *ast.CopyFrom {
	stmt := asText(textLiteral("any"))
	stmt.Map = append(stmt.Map, ast.Assign{Name: nameOf("created_at"), X: x})
	return stmt
}

// holds is the text that asCondition computes where its condition is true.
const conditionTrue = "yes"

func asCondition(x ast.Expr) *ast.CopyFrom {
	return asText(&ast.Case{Whens: []ast.When{{Cond: x, Then: textLiteral(conditionTrue)}}, Else: textLiteral("no")})
}

// evaluate computes one of these statements for each row. An error is the server's.
func (m *mapping) evaluate(ctx context.Context, stmt *ast.CopyFrom, rows []row) ([]outcome, error) {
	outcomes := make([]outcome, 0, len(rows))
	attempt := func(subset []row) error {
		found, err := m.evaluateBatch(ctx, stmt, subset)
		outcomes = append(outcomes, found...)
		return err
	}
	err := m.inBatches(rows, attempt, func(_ row, reason string) { outcomes = append(outcomes, outcome{reason: reason}) })
	return outcomes, err
}

func (m *mapping) evaluateBatch(ctx context.Context, stmt *ast.CopyFrom, rows []row) ([]outcome, error) {
	batch, done, err := m.read(stmt, rows)
	if err != nil {
		return nil, err
	}
	defer done()
	outcomes := make([]outcome, len(rows))
	res, err := m.importOf(stmt, m.recordingFinder(outcomes, batch)).Draft(ctx, batch)
	if err != nil {
		return nil, err
	}
	for _, r := range res.Rejected {
		outcomes[r.Row-1].reason = r.Reason
	}
	for _, key := range keysOf(stmt) {
		column, known := batch.Column(key)
		for i, number := range batch.Row {
			if !known || column.Null(i) {
				outcomes[number-1].missingKey = true
			}
		}
	}
	part, _ := res.Part.(*change.Upsert)
	for k, i := range acceptedRows(batch, res.Rejected) {
		o := &outcomes[batch.Row[i]-1]
		o.text = string(part.IDs.At(k))
		if len(part.Cols) > 0 {
			o.instant = part.Cols[0].Stored(k).I
		}
	}
	for i, reason := range misreadKeys(stmt.Map[len(stmt.Map)-1].X, batch) {
		outcomes[batch.Row[i]-1].reason = reason
	}
	return outcomes, nil
}

// acceptedRows returns the index in a batch of each row of the part that was made of it.
func acceptedRows(batch *tabular.Batch, rejected []tabular.RowError) []int {
	accepted := make([]int, 0, batch.Rows)
	for i, number := range batch.Row {
		_, isRejected := slices.BinarySearchFunc(rejected, number, func(r tabular.RowError, n int64) int { return int(r.Row - n) })
		if !isRejected {
			accepted = append(accepted, i)
		}
	}
	return accepted
}

// filter returns the rows for which a condition is true. It comes before the list, so that the others add no names to the schema.
func (m *mapping) filter(ctx context.Context, condition ast.Expr, rows []row) (kept []row, _ error) {
	outcomes, err := m.evaluate(ctx, asCondition(condition), rows)
	if err != nil {
		return nil, err
	}
	for i, o := range outcomes {
		switch {
		case o.reason != "":
			m.reject(rows[i], "WHERE has no value: "+o.reason)
		case o.text == conditionTrue:
			kept = append(kept, rows[i])
		default:
			m.counts.Skipped++
		}
	}
	return kept, nil
}

// stamp gives rows the time that the option time computes. Where that is null, a row keeps the time of its record.
func (m *mapping) applyTimeOption(ctx context.Context, rows []row) (stamped []row, _ error) {
	outcomes, err := m.evaluate(ctx, asInstant(m.spec.time), rows)
	if err != nil {
		return nil, err
	}
	for i, r := range rows {
		if outcomes[i].reason != "" {
			m.reject(r, "the option time has no value: "+outcomes[i].reason)
			continue
		}
		if outcomes[i].instant > 0 {
			r.time = outcomes[i].instant
		}
		stamped = append(stamped, r)
	}
	return stamped, nil
}

// contactsOf returns the contact of each row, or an empty text.
func (m *mapping) contactsOf(ctx context.Context, rows []row) ([]string, error) {
	outcomes, err := m.evaluate(ctx, m.spec.contactCopy(), rows)
	contacts := make([]string, len(outcomes))
	for i, o := range outcomes {
		contacts[i] = o.text
	}
	return contacts, err
}

// over returns the mapping of some other records than those of the block, and a row for each.
func (m *mapping) forRecords(records [][]byte) (*mapping, []row) {
	other := &mapping{Writer: m.Writer, src: m.src, spec: m.spec, block: &Block{Records: records, Clock: m.block.Clock}, sch: m.sch}
	rows := make([]row, len(records))
	for i := range rows {
		rows[i].record = i
	}
	return other, rows
}

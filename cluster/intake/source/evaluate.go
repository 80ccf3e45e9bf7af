package source

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// This file evaluates the expressions of a source outside its mapping: WHERE, the option time, and the contact alone. Each is wrapped in a
// COPY into contacts, as its id or its created_at, and that COPY is run without being written. So a key of a record is read and typed in
// WHERE exactly as in the mapping.

// outcome is the result of an expression for one row.
type outcome struct {
	text       string
	instant    int64        // ms; 0 for null
	value      schema.Value // of asAttribute and asProperty
	object     string       // of asProperty for objects
	reason     string       // why the evaluation failed; empty if it did not
	missingKey bool         // one of the keys that the expression reads is null or missing

	lookupValue string // under BY: the value that was looked up; text is then the contact that has it
	several     bool   // under BY: several contacts have the value
}

// isUnknown says whether a value was looked up that no contact has.
func (o outcome) isUnknown() bool { return o.lookupValue != "" && o.text == "" && !o.several }

func textLiteral(text string) *ast.Literal { return &ast.Literal{Kind: ast.LitText, Text: text} }

// asText returns the COPY that computes a text.
func asText(x ast.Expr) *ast.CopyFrom {
	return &ast.CopyFrom{Target: ast.Ident{Name: bind.ContactsTable}, Map: []ast.Assign{{Name: nameOf("id"), X: x}}}
}

// asInstant returns the COPY that computes an instant.
func asInstant(x ast.Expr) *ast.CopyFrom { return asAttribute("created_at", x) }

// asAttribute returns the COPY that computes a value for an attribute.
func asAttribute(name string, x ast.Expr) *ast.CopyFrom {
	stmt := asText(textLiteral("any"))
	stmt.Map = append(stmt.Map, ast.Assign{Name: nameOf(name), X: x})
	return stmt
}

// asProperty returns the COPY that computes a value for a property, or none if name is empty. For objects it also computes their id.
func (s *Spec) asProperty(typ *schema.EventType, name string) *ast.CopyFrom {
	key := ast.Assign{Name: nameOf("time"), X: &ast.Call{Fn: ast.Ident{Name: "now"}}}
	if typ.Object {
		key = ast.Assign{Name: nameOf(schema.ObjectID), X: s.assigned(schema.ObjectID)}
	}
	stmt := &ast.CopyFrom{Target: ast.Ident{Name: typ.Name}, Map: []ast.Assign{{Name: nameOf("contact"), X: textLiteral("any")}, key}}
	if name != "" {
		stmt.Map = append(stmt.Map, ast.Assign{Name: nameOf(name), X: s.assigned(name)})
	}
	return stmt
}

// conditionTrue is the text that asCondition computes where its condition is true.
const conditionTrue = "yes"

func asCondition(x ast.Expr) *ast.CopyFrom {
	return asText(&ast.Case{Whens: []ast.When{{Cond: x, Then: textLiteral(conditionTrue)}}, Else: textLiteral("no")})
}

// evaluate runs a statement made by one of the functions above, and returns one outcome for each row. A fault of a row is in its
// outcome; an error is a failure of the server.
func (m *mapping) evaluate(ctx context.Context, stmt *ast.CopyFrom, rows []row) ([]outcome, error) {
	outcomes := make([]outcome, 0, len(rows))
	attempt := func(subset []row) error {
		found, err := m.evaluateBatch(ctx, stmt, subset)
		outcomes = append(outcomes, found...)
		return err
	}
	err := m.inBatches(rows, attempt, func(r rejection) { outcomes = append(outcomes, outcome{reason: r.reason}) })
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
	// The importer numbers rows from 1.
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
	// The part has only the accepted rows. The id holds a text result, and the one column, if any, an instant.
	columns := change.Columns(res.Part)
	for k, i := range acceptedRows(batch, res.Rejected) {
		o := &outcomes[batch.Row[i]-1]
		switch part := res.Part.(type) {
		case *change.Upsert:
			o.text = string(part.IDs.At(k))
		case *change.Objects:
			o.object = string(part.Objects.At(k))
		}
		if len(columns) > 0 {
			o.value = columns[0].Stored(k)
			o.value.S = strings.Clone(o.value.S) // the batch is released
			o.instant = o.value.I
		}
	}
	// A result that was computed from a misread key is wrong, so this overrides it.
	for i, reason := range misreadKeys(stmt.Map[len(stmt.Map)-1].X, batch) {
		outcomes[batch.Row[i]-1].reason = reason
	}
	return outcomes, nil
}

// acceptedRows maps each row of an imported part to its index in the batch. rejected must be sorted by row.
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

// filter returns the rows for which a condition is true. It skips those for which it is false or null, and rejects those for which it
// fails.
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

// applyTimeOption gives each row the time that the option time computes. Where that is null, the row keeps the time of its record.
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
	return contactsIn(outcomes, rows), err
}

func contactsIn(outcomes []outcome, rows []row) []string {
	contacts := make([]string, len(outcomes))
	for i, o := range outcomes {
		contacts[i] = cmp.Or(o.text, rows[i].contact) // BY does not find one that is about to be made
	}
	return contacts
}

// forRecords returns a mapping like m for other records, and a row for each. It serves to evaluate expressions on them.
func (m *mapping) forRecords(records [][]byte) (*mapping, []row) {
	other := &mapping{Writer: m.Writer, src: m.src, spec: m.spec, block: &Block{Records: records, Clock: m.block.Clock}, sch: m.sch}
	rows := make([]row, len(records))
	for i := range rows {
		rows[i].record = i
	}
	return other, rows
}

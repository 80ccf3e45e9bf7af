package load

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Hints for a file that may have no header, or one in another line.
const (
	orRow       = "if it is a row write WITH (header = false)"
	onlyLine    = "the file has one line, which was taken for the names of the columns"
	onlyTop     = onlyLine + "; " + orRow
	topTaken    = "the first line was taken for the names of the columns"
	orOtherLine = "If another line names the columns, give its number: WITH (header = N)"
)

// withOrRow adds to a notice about the header how to read that line as a row.
func withOrRow(n tabular.Notice) tabular.Notice {
	n.Advice = orRow
	return n
}

// keyFields returns the fields that each row of a target must have.
func keyFields(sch *schema.Schema, target string) []string {
	event, isEvent := sch.Event(target)
	lookup, isLookup := sch.Table(target, false)
	switch {
	case target == bind.ContactsTable:
		return []string{"id"}
	case isEvent && event.Object:
		return []string{"contact", "id"}
	case isLookup && !isEvent:
		return []string{lookup.Key}
	}
	return []string{"contact", "time"}
}

// neededColumns returns the columns that the statement reads by name, and those from which * must fill the target's keys.
func (l *loader) neededColumns(sch *schema.Schema) []string {
	names := slices.DeleteFunc(columnsRead(l.Stmt), namesClock)
	for _, key := range keyFields(sch, l.Stmt.Target.Name) {
		if l.takesAllColumns() && len(assigned(key, l.Stmt)) == 0 {
			names = append(names, key)
		}
	}
	return slices.DeleteFunc(names, l.file.hasPartition)
}

// withHeaderHint extends the hint of an error in mapping the first batch, if the wrong line may have been taken for the header.
func (m *mapping) withHeaderHint(err error, first *tabular.Batch) error {
	known, ok := errors.AsType[*diag.Error](err)
	if !ok || known.Hint == "" {
		return err
	}
	if file, isOne := m.reader.(*tabular.Reader); isOne && file.HeaderIsRow() {
		known.Hint += "; they are from the first line: " + orRow
		m.file.proposed = []tabular.Choice{{Name: "header", Value: "false"}}
	}
	if m.options.Dialect.Header == tabular.HeaderFirst && lacksAllOf(m.options.Needs, first) {
		known.Hint += ". " + orOtherLine
	}
	return err
}

// lacksAllOf says whether a batch has its columns from a header line, and none of them has or resembles one of the names.
func lacksAllOf(names []string, b *tabular.Batch) bool {
	var columns []string
	for i := range b.Columns {
		if c := &b.Columns[i]; c.Untyped && c.Kinds == nil {
			columns = append(columns, c.Name)
		}
	}
	isThere := func(name string) bool {
		_, isNear := diag.Suggest(name, columns)
		return isNear || write.FieldFor(name, columns) != ""
	}
	return len(names) > 0 && len(columns) > 0 && !slices.ContainsFunc(names, isThere)
}

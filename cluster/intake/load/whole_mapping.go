package load

import (
	"cmp"
	"errors"
	"slices"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// No load remembers the columns of the one before, so only a mapping that names a column makes a job notice that it is gone. The
// advised mapping keeps its *, without which the job would ignore a column that is added.

// wholeMapping returns the advice to name the columns that a dry run has taken by *, or nil if there are none. A key that some
// row lacks is optional, and stays with *.
func (l *loader) wholeMapping() []strictPoint {
	plan := l.mapping.rows.Plan()
	if plan == nil || !l.takesAllColumns() {
		return nil
	}
	stmt := *l.Stmt
	stmt.Star = true
	stmt.Map = slices.Clone(stmt.Map)
	read := columnsIn(l.Stmt.Map)
	for _, column := range l.report.fileColumns {
		// A folder is left to *, through which a range learns of the partitions that have no rows.
		isFolder := slices.ContainsFunc(l.file.onlyInPaths, func(p tabular.Partition) bool { return p.Name == column })
		field := cmp.Or(renamedTo(plan, column), column)
		isNamed := slices.Contains(read, column) || assigns(l.Stmt, field)
		if !isFolder && !isNamed && l.presence.isInEveryRow(column) && fills(plan, field) {
			stmt.Map = append(stmt.Map, ast.Assign{Name: exactName(field), X: new(exactName(column))})
		}
	}
	if len(stmt.Map) == len(l.Stmt.Map) {
		return nil
	}
	const text = "name the columns, so that the job stops if a later file lacks one"
	return []strictPoint{{text, l.asAdvice(&stmt) + ";"}}
}

// withAdviceOnLostColumn says how a job goes on after its mapping has stopped it.
func withAdviceOnLostColumn(err error, stmt *ast.CopyFrom) error {
	known, isKnown := errors.AsType[*diag.Error](err)
	if !isKnown || known.Code != diag.Name || !readsColumnAt(stmt, known.Span) {
		return err
	}
	return known.WithHint(`%s
    if the column was renamed, write its new name after the = in the mapping
    if it is gone for good, take it out of the mapping
    if it is an optional key of JSON, leave it to *, or add accept = 'empty_columns', which lets any key be absent`, known.Hint)
}

// readsColumnAt says whether a place in a statement has the name of a column that it reads.
func readsColumnAt(stmt *ast.CopyFrom, at diag.Span) bool {
	return slices.ContainsFunc(namesIn(expressionsOf(stmt)), func(n *ast.Name) bool { return n.Span() == at })
}

func exactName(name string) ast.Name { return ast.Name{Parts: []ast.Ident{{Name: name, Quoted: true}}} }

// assigns differs from assigned in that it tells capitals apart, as the fields do.
func assigns(stmt *ast.CopyFrom, field string) bool {
	return slices.ContainsFunc(stmt.Map, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == field })
}

func renamedTo(plan *write.MappingPlan, column string) string {
	for _, to := range plan.Renamed {
		if to.Column == column {
			return to.Name
		}
	}
	return ""
}

// fills is ingest.Sets, also for the built-in fields.
func fills(plan *write.MappingPlan, field string) bool {
	var builtIn []string
	switch event := plan.Event; {
	case plan.Table != nil:
		builtIn = []string{plan.Table.Key}
	case event == nil:
		builtIn = []string{"id", "created_at"}
	case event.Object:
		builtIn = []string{names.Contact, schema.ObjectID}
	case event.HasID && event.IDProp == 0:
		builtIn = []string{names.Contact, "time", "event_id"}
	default: // event_id in the mapping would override the type's ID
		builtIn = []string{names.Contact, "time"}
	}
	return slices.Contains(builtIn, field) || ingest.Sets(plan, field)
}

// keepsAllNames says whether a statement stores each column under its own name, as one without a mapping does.
func keepsAllNames(stmt *ast.CopyFrom) bool {
	changesName := func(a ast.Assign) bool {
		column, isColumn := a.X.(*ast.Name)
		return !isColumn || write.FieldFor(ast.Dotted(column.Parts), []string{ast.Dotted(a.Name.Parts)}) == ""
	}
	return len(stmt.Map) == 0 || stmt.Star && !slices.ContainsFunc(stmt.Map, changesName)
}

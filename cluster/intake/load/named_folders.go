package load

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// A folder below the path of a statement is always a column. One in the path itself may be a partition that is loaded alone, or just a
// place, such as /srv/region=eu, which must overwrite nothing. It is a column if:
//
//   - the mapping or WHERE reads it;
//   - the events have such a property, or folders have filled such a field of other rows; or
//   - the rows are events, so that another folder's equal rows are not taken for these. That holds for a mapping without * too.

// addNamedFolders makes partitions of those folders.
func (l *loader) addNamedFolders(sch *schema.Schema) {
	in := l.file
	if !in.hasFolders() || !slices.ContainsFunc(in.paths(), func(part string) bool { return strings.Contains(path.Dir(part), "=") }) {
		return
	}
	var fields []string
	for name, form := range formsOf(sch, l.Stmt.Target.Name) {
		if l.hasEvents || form.FromFolder {
			fields = append(fields, name)
		}
	}
	read := columnsRead(l.Stmt)
	for _, part := range in.paths() {
		for name, value := range partitionsIn(path.Dir(part)) {
			field := write.FieldFor(name, fields)
			isBuiltIn := write.FieldFor(name, []string{"contact", "time", "event_id"}) != ""
			switch {
			case slices.Contains(read, name), field != "" && in.hasPartition(name):
			case field != "":
				name = field
			case !l.hasEvents || isBuiltIn || !endsInPartition(part, name):
				continue
			}
			in.partition(name).Values[part] = value
			in.parts = in.paths() // only a chain adds columns, even to a single file
		}
	}
}

func (l *loader) takesAllColumns() bool { return len(l.Stmt.Map) == 0 || l.Stmt.Star }

// endsInPartition says whether only partitions lie between a file and its folder of some name.
func endsInPartition(file, name string) bool {
	for dir := path.Dir(file); strings.Contains(path.Base(dir), "="); dir = path.Dir(dir) {
		if written, _, _ := strings.Cut(path.Base(dir), "="); unescaped(written) == name {
			return true
		}
	}
	return false
}

// formsOf returns the fields of a target, each with its form.
func formsOf(sch *schema.Schema, target string) map[string]schema.Form {
	return maps.Collect(ingest.FormsOf(sch, target))
}

// folderFields names the fields that take a folder's value under its name, by * or by the mapping.
func (l *loader) folderFields() (names []string) {
	for _, p := range l.partitions {
		names = append(names, p.Name)
	}
	for _, a := range l.Stmt.Map {
		field := ast.Dotted(a.Name.Parts)
		column, isColumn := a.X.(*ast.Name)
		for _, p := range l.file.onlyInPaths {
			if isColumn && ast.Dotted(column.Parts) == p.Name && write.FieldFor(p.Name, []string{field}) != "" {
				names = append(names, field)
			}
		}
	}
	return names
}

// rememberFolders marks the fields that folders have filled. The rows are in by then, so a failure is left to noteNamedFolders of a
// later load.
func (l *loader) rememberFolders(ctx context.Context) {
	if l.hasEvents {
		return
	}
	var fields []write.Field
	for _, name := range l.folderFields() {
		if form, exists := formsOf(l.mapping.rows.Schema(), l.Stmt.Target.Name)[name]; exists && !form.FromFolder {
			fields = append(fields, write.Field{Name: name, Form: schema.Form{FromFolder: true}})
		}
	}
	if len(fields) > 0 {
		_, _ = l.Client.Fit(ctx, l.Base, l.Stmt.Target.Name, fields)
	}
}

func (l *loader) noticeOfFolder(name, field string) tabular.Notice {
	n := tabular.Notice{Text: "left out: " + phrase.Name(name) + " of the path, because the statement names that folder"}
	n.Advice = fmt.Sprintf("to store it, load the folder above, or write (*, %s = %s)", quotedName(field), quotedName(name))
	if l.hasEvents {
		n.Advice = "to store it, add that property, and declare it in sources or batch_labels"
	}
	return n
}

// noteNamedFolders reports the folders that may be partitions, and were no columns.
func (l *loader) noteNamedFolders() {
	plan := l.mapping.rows.Plan()
	if plan == nil || !l.file.hasFolders() || !l.takesAllColumns() {
		return
	}
	fields := slices.Collect(maps.Keys(formsOf(l.mapping.rows.Schema(), l.Stmt.Target.Name)))
	settled := slices.Clone(l.report.fileColumns)
	for _, part := range l.file.paths() {
		for name := range partitionsIn(path.Dir(part)) {
			field := write.FieldFor(name, fields)
			if field == "" && !endsInPartition(part, name) {
				continue
			}
			field = cmp.Or(field, name)
			if write.FieldFor(name, settled) != "" || ingest.Sets(plan, field) || assigned(field, l.Stmt) != nil {
				continue
			}
			settled = append(settled, name)
			l.report.notes = append(l.report.notes, l.noticeOfFolder(name, field))
		}
	}
}

package source

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// The mapping of a source is the column list of a COPY without a file. This file checks it when the source is created, and prepares its
// target.

// keysOf returns the keys of a record that a mapping reads. A key that a record lacks is null.
func keysOf(stmt *ast.CopyFrom) []string {
	values := make([]ast.Expr, len(stmt.Map))
	for i, a := range stmt.Map {
		values[i] = a.X
	}
	return keysIn(values...)
}

// takesAll says whether a mapping also writes the keys that it does not mention, to columns of the same names.
func takesAll(stmt *ast.CopyFrom) bool { return stmt.Star || len(stmt.Map) == 0 }

// givesIDs says whether the events of a mapping may have ids.
func givesIDs(stmt *ast.CopyFrom) bool { return takesAll(stmt) || assigns(stmt, "event_id") }

func assigns(stmt *ast.CopyFrom, name string) bool {
	return slices.ContainsFunc(stmt.Map, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == name })
}

// check refuses a definition that no record could pass.
func (s *Spec) check(sch *schema.Schema, opt bind.Options) error {
	if s.provider != nil {
		return s.provider.check(sch, opt)
	}
	err := checkMapping(s.stmt, sch, opt)
	if err == nil && s.where != nil {
		err = checkMapping(asCondition(s.where), sch, opt)
	}
	if err == nil && s.time != nil {
		err = checkMapping(asInstant(s.time), sch, opt)
	}
	return err
}

// checkMapping binds a mapping as if a record had all the keys that it reads, and returns the error that every record would get.
func checkMapping(stmt *ast.CopyFrom, sch *schema.Schema, opt bind.Options) error {
	keys := keysOf(stmt)
	// Such a mapping takes the required columns from keys of the same names, so assume that those are there too.
	if takesAll(stmt) {
		wanted := []string{stmt.ContactField()}
		if ev, ok := sch.Event(stmt.Target.Name); ok && ev.Object {
			wanted = append(wanted, schema.ObjectID)
		} else if stmt.Target.Name != bind.ContactsTable {
			wanted = append(wanted, "time")
		}
		for _, key := range wanted {
			if !assigns(stmt, key) && !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}
	columns := make([]names.Column, len(keys))
	for i, key := range keys {
		columns[i] = names.Column{Name: key, Text: true, Keyed: true}
	}
	opt.Params = nil
	_, err := write.Outline(stmt, columns, sch, opt)
	return err
}

// Prepare creates the event type that a new source writes into, unless it exists. It returns a warning if retried events would be stored
// twice.
func (w *Writer) Prepare(ctx context.Context, stmt *ast.CreateSource, d *catalog.SourceDefinition, sch *schema.Schema) (warning string, err error) {
	if stmt.Into == nil || stmt.Into.Name == bind.ContactsTable {
		return "", nil
	}
	if d.Options[optionPreset] != "" {
		return "", w.prepareTargets(ctx, stmt, d, sch)
	}
	sch, err = w.fit(ctx, nil, sch, stmt.Into.Name, nil, givesIDs(stmt.Copy()))
	if err != nil {
		return "", err
	}
	ev, ok := sch.Event(stmt.Into.Name)
	switch {
	case !ok || ev.Object || stmt.Kind != ast.SourceWebhook: // objects are overwritten, and Kafka is deduplicated by offsets
		return "", nil
	case !givesIDs(stmt.Copy()) && ev.IDProp == 0:
		return "the list has no event_id, so an event that its sender repeats is stored twice, unless its record has a key of that name", nil
	}
	return "", nil
}

package api

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/describe"
	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// editSchema runs a statement that edits the newest schema of its base, and answers with a message.
func editSchema[S ast.Stmt](ctx context.Context, x *execution, stmt S, edit func(S, *schema.Schema) (*schema.Schema, error), message string) error {
	_, err := changeSchema(ctx, x, stmt, edit)
	return x.confirm(err, "%s", message)
}

// changeSchema is editSchema without an answer. It returns the schema after the edit.
func changeSchema[S ast.Stmt](ctx context.Context, x *execution, stmt S, edit func(S, *schema.Schema) (*schema.Schema, error)) (*schema.Schema, error) {
	sch, err := x.schema()
	if err != nil {
		return nil, err
	}
	// ChangeSchema repeats the edit if another statement changes the schema first, so it must use now and not sch.
	next, err := x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		x.clock = x.node.Clock(now)
		edited, err := edit(stmt, now)
		if edited != nil && !x.tracksPersonalValues() {
			forgetPersonalTracks(edited)
		}
		return edited, err
	})
	if err == nil {
		x.warnOfInheritedNames(sch, next)
		warnOfPaddedKeys(x, sch)
	}
	return next, err
}

// warnOfPaddedKeys warns if a property that is newer than a schema cannot find some rows of a look-up.
func warnOfPaddedKeys(x *execution, before *schema.Schema) {
	now, exists := x.node.FindSchema(before.Name)
	if !exists || now.NextProp == before.NextProp {
		return
	}
	for i := range now.Events {
		event := &now.Events[i]
		if !slices.ContainsFunc(event.Props, func(p schema.Property) bool { return p.ID >= before.NextProp }) {
			continue
		}
		isNew := func(name string) bool {
			prop, _ := event.Prop(name)
			return prop.ID >= before.NextProp
		}
		for _, warning := range x.node.Tables(now).PaddedKeyWarnings(event.Name, isNew) {
			x.warnOf(warning)
		}
	}
}

func (x *execution) markPersonal(ctx context.Context, stmt *ast.MarkPersonal) error {
	return editSchema(ctx, x, stmt, write.MarkPersonal, "attribute "+stmt.Name.Name+" changed"+x.markedTriggersNote(stmt))
}

// markedTriggersNote is the hiddenTriggersNote of marking an attribute.
func (x *execution) markedTriggersNote(stmt *ast.MarkPersonal) string {
	sch, err := x.schema()
	if err != nil {
		return ""
	}
	marked, err := write.MarkPersonal(stmt, sch)
	if err != nil || marked == nil {
		return ""
	}
	return x.hiddenTriggersNote(sch, marked)
}

// personalDefinitionNote is the hiddenTriggersNote of replacing a segment or a named value.
func (x *execution) personalDefinitionNote(before, after *schema.Schema) string {
	note := x.hiddenTriggersNote(before, after)
	if note == "" {
		return ""
	}
	return "; the new definition reads PERSONAL data" + note
}

// hiddenTriggersNote names the triggers that a change of the schema makes depend on PERSONAL data. They go on sending, and only a caller
// with the role personal can see and stop them.
func (x *execution) hiddenTriggersNote(before, after *schema.Schema) string {
	shown := describe.TriggerNames(x.node.Catalog(), after, policy.MaskOf(after))
	hidden := slices.DeleteFunc(describe.TriggerNames(x.node.Catalog(), before, policy.MaskOf(before)), func(name string) bool { return slices.Contains(shown, name) })
	if len(hidden) == 0 {
		return ""
	}
	return "; triggers that depend on it go on sending until PAUSE or DROP TRIGGER: " + strings.Join(hidden, ", ")
}

func (x *execution) alterAttribute(ctx context.Context, stmt *ast.AlterAttribute) error {
	return retype(ctx, x, stmt, stmt.Name, write.RetypeAttribute)
}

// alterEvent runs ALTER EVENT and ALTER OBJECT.
func (x *execution) alterEvent(ctx context.Context, stmt *ast.AlterEvent) error {
	if stmt.Retype != nil {
		return retype(ctx, x, stmt, stmt.Retype.Name, write.RetypeProperty)
	}
	if stmt.Keep != nil {
		return changeKeep(ctx, x, stmt)
	}
	if stmt.ID != nil {
		return x.addEventID(ctx, stmt)
	}
	if stmt.DropID != nil {
		return editSchema(ctx, x, stmt, write.AlterEvent, "event "+stmt.Name.Name+" has no ID now, and keeps every event that comes")
	}
	what := "event "
	if stmt.Object {
		what = "object "
	}
	return editSchema(ctx, x, stmt, write.AlterEvent, what+stmt.Name.Name+" changed")
}

// checkAlterEvent checks ALTER EVENT and ALTER OBJECT.
func checkAlterEvent(x *execution, stmt *ast.AlterEvent, sch *schema.Schema, opt bind.Options) (err error) {
	switch {
	case stmt.Retype != nil:
		err = checksRetype(write.RetypeProperty)(x, stmt, sch, opt)
	case stmt.Keep != nil:
		_, err = schemaWithKeep(x.node.Catalog(), stmt, sch, opt)
	default:
		_, err = write.AlterEvent(stmt, sch)
	}
	return err
}

func (x *execution) drop(ctx context.Context, stmt *ast.Drop) error {
	switch stmt.Kind {
	case ast.KindBase:
		if stmt.Now {
			return x.eraseBase(ctx, stmt)
		}
		return x.confirm(x.node.DropBase(ctx, stmt.Name.Name), "%s", droppedMessage(stmt))
	case ast.KindSegment, ast.KindWaterfall:
		return x.dropSegment(ctx, stmt)
	case ast.KindLookup, ast.KindList:
		return withBase((*execution).dropTable)(x, ctx, stmt)
	}
	return editSchema(ctx, x, stmt, write.Drop, droppedMessage(stmt))
}

// confirm returns err, or if that is nil answers with a message.
func (x *execution) confirm(err error, format string, args ...any) error {
	if err != nil {
		return err
	}
	return x.to.Message(fmt.Sprintf(format, args...))
}

func (x *execution) createBase(ctx context.Context, stmt *ast.CreateBase) error {
	opt, err := write.CreateBase(stmt)
	if err != nil {
		return err
	}
	// Changes are turned on as by ALTER BASE, which tells all groups.
	keepChanges := opt.Changes.Keep
	opt.Changes = schema.Changes{}
	if err := x.node.NeedVersion(catalog.VersionOfSafeDefaults); keepChanges != 0 && err != nil {
		return err
	}
	_, err = x.node.CreateBase(ctx, stmt.Name.Name, opt)
	if err == nil && keepChanges != 0 {
		_, err = x.node.ChangeSchema(ctx, stmt.Name.Name, func(now *schema.Schema) (*schema.Schema, error) {
			next := now.Clone()
			next.Options.Changes.Keep = keepChanges
			x.beginRecording(now, next)
			return next, nil
		})
	}
	return x.confirm(err, "base %s created", stmt.Name.Name)
}

func (x *execution) renameBase(ctx context.Context, stmt *ast.Rename) error {
	if err := write.BaseName(stmt.To); err != nil {
		return err
	}
	return x.confirm(x.node.RenameBase(ctx, stmt.Name.Name, stmt.To.Name), "%s", renamedMessage(stmt))
}

func droppedMessage(stmt *ast.Drop) string {
	return kindName(stmt.Kind) + " " + stmt.Name.Name + " dropped"
}

func kindName(k ast.ObjectKind) string {
	if k == ast.KindLookup {
		return "look-up"
	}
	return strings.ToLower(k.String())
}

// addAttributes adds attributes that were inferred under an open schema. It skips those that another writer has just added.
func (s *Session) addAttributes(ctx context.Context, base string, attrs []schema.Attribute) error {
	_, err := s.node.ChangeSchema(ctx, base, func(now *schema.Schema) (*schema.Schema, error) { return write.AddAttributes(now, attrs) })
	return err
}

// addEvent is addAttributes for an event type and its properties.
func (s *Session) addEvent(ctx context.Context, base, event string, props []schema.Property) error {
	_, err := s.node.ChangeSchema(ctx, base, func(now *schema.Schema) (*schema.Schema, error) { return write.AddEvent(now, event, props) })
	return err
}

// summary returns the message for what a write did.
func summary(r change.Result) string {
	var parts []string
	add := func(n uint64, one, many string) {
		switch {
		case n == 1:
			parts = append(parts, "1 "+one)
		case n > 1:
			parts = append(parts, fmt.Sprintf("%d %s", n, many))
		}
	}
	add(r.Created, "contact created", "contacts created")
	add(r.Updated, "contact updated", "contacts updated")
	add(r.Events, "event stored", "events stored")
	add(r.Duplicates, "duplicate dropped", "duplicates dropped")
	add(r.Objects, "object stored", "objects stored")
	add(r.Removed, "object deleted", "objects deleted")
	add(r.Deleted, "contact deleted", "contacts deleted")
	add(r.Missing, "id did not exist", "ids did not exist")
	if len(parts) == 0 {
		return "nothing changed"
	}
	return strings.Join(parts, ", ")
}

// rejectionError is the error for a single row that a shard has rejected.
func rejectionError(r change.Rejection) error {
	return diag.New(diag.Overflow, diag.Span{}, "%s", r.Reason).WithHint("nothing was changed")
}

func (x *execution) alterBase(ctx context.Context, stmt *ast.AlterBase) error {
	message := "base " + stmt.Name.Name + " changed"
	alter := func(stmt *ast.AlterBase, now *schema.Schema) (*schema.Schema, error) {
		next, err := write.AlterBase(stmt, now)
		if err == nil {
			x.beginRecording(now, next)
		}
		return next, err
	}
	if !stmt.Sets("frozen") {
		return editSchema(ctx, x, stmt, alter, message)
	}
	err := x.node.ChangeFrozen(ctx, stmt.Name.Name, func(now *schema.Schema) (*schema.Schema, error) { return alter(stmt, now) })
	return x.confirm(err, "%s", message)
}

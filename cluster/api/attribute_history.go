package api

import (
	"context"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// createAttribute runs CREATE ATTRIBUTE.
func createAttribute(x *execution, ctx context.Context, stmt *ast.CreateAttribute) error {
	edit := func(stmt *ast.CreateAttribute, now *schema.Schema) (*schema.Schema, error) {
		return write.CreateAttributeAt(stmt, now, x.bindOptions(now))
	}
	return editSchema(ctx, x, stmt, edit, "attribute "+stmt.Name.Name+" created")
}

// shortenHistoryRule has the roles of ALTER EVENT … KEEP. Only the schema tells whether a statement needs them.
var shortenHistoryRule = policy.Base("shortening a history", auth.Define|auth.Erase)

// schemaWithOptions is write.AlterOptions, with the checks of a shorter history that need the caller and the catalog.
func schemaWithOptions(x *execution, stmt *ast.AlterOptions, now *schema.Schema, opt bind.Options) (*schema.Schema, error) {
	next, err := write.AlterOptions(stmt, now, opt)
	if err != nil || !write.ShortensHistory(now, next) {
		return next, err
	}
	if err := x.authorise(shortenHistoryRule, now.Name); err != nil {
		return nil, err
	}
	if history, isKept := next.Event(schema.HistoryName(stmt.Name.Name)); isKept {
		length := &ast.Literal{Kind: ast.LitDuration, Text: calendar.FormatDuration(history.Keep.Milliseconds()), At: stmt.Name.At}
		_, err = schemaWithKeep(x.node.Catalog(), &ast.AlterEvent{Name: ast.Ident{Name: history.Name}, Keep: length}, now, opt)
	}
	return next, err
}

// readsPast is bind.Options.ReadsPast. It holds for the statements that evaluate their conditions once, and store none.
func readsPast(stmt ast.Stmt) bool {
	switch stmt.(type) {
	case *ast.ExplainContact, *ast.CopyTo, *ast.TrackContacts, *ast.Subscription:
		return true
	}
	return takesDialect(stmt) && !ast.ChangesViews(stmt)
}

// checkRecordedHistory refuses a trigger whose recorded mails would inherit the values in the history of a PERSONAL attribute.
func checkRecordedHistory(x *execution, d *catalog.TriggerDefinition, sch *schema.Schema) error {
	record, records := sch.Event(d.Rules().Record)
	if d.OnEvent == nil || !records || policy.MaskOf(sch).CheckHistory(d.OnEvent.Event) == nil {
		return nil
	}
	for _, name := range []string{schema.HistoryOld, schema.HistoryNew} {
		if _, inherits := record.Prop(name); inherits {
			return x.refuseUnmasked(phrase.Name(record.Name) + "." + name)
		}
	}
	return nil
}

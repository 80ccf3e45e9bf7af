package api

import (
	"context"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// changeKeep runs ALTER EVENT … KEEP. It may move the contacts of live segments, so it is an operation as the replacement of one is.
func changeKeep(ctx context.Context, x *execution, stmt *ast.AlterEvent) error {
	op, err := x.beginDefinition(stmt.Options)
	if err != nil {
		return err
	}
	next, err := op.store.ChangeSchema(op.countingContext(ctx), op.sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		return schemaWithKeep(x.node.Catalog(), stmt, now, x.bindOptions(now))
	})
	got, err := op.end(ctx, err)
	if err != nil {
		return err
	}
	name := stmt.Name.Name
	if !op.effects.DryRun {
		return x.confirm(nil, "event %s is kept for %s%s", name, stmt.Keep.Text, got.Text(false))
	}
	event, _ := next.Event(name)
	cutoff := time.UnixMilli(x.bindOptions(op.sch).Clock).Add(-event.Keep).UTC().Format(time.RFC3339Nano)
	expired, err := x.sumCounts(ctx, op.sch, fmt.Sprintf("SELECT count(*) FROM %s WHERE time <= '%s'", lex.Quote(name, '"'), cutoff))
	return x.confirm(err, "event %s would be kept for %s, which would remove %s%s", name, stmt.Keep.Text, phrase.Counted(expired, "event"), got.Text(true))
}

// schemaWithKeep is write.ChangeKeep, with the checks that need the catalog.
func schemaWithKeep(cat *catalog.Catalog, stmt *ast.AlterEvent, now *schema.Schema, opt bind.Options) (*schema.Schema, error) {
	next, err := write.ChangeKeep(stmt, now, opt)
	if err != nil {
		return nil, err
	}
	before, _ := now.Event(stmt.Name.Name)
	after, _ := next.Event(stmt.Name.Name)
	if before.Keep != 0 && after.Keep >= before.Keep {
		return next, nil
	}
	for _, t := range cat.Triggers(now.Base) {
		switch {
		case t.Campaign != nil && t.ReadsEvent(now, after.ID):
			return nil, diag.New(diag.Conflict, stmt.Keep.At, "the campaign %s is under way, and needs the events of %s", phrase.Name(t.Campaign.Name), phrase.Name(after.Name)).
				WithHint("repeat the statement when the campaign is done or cancelled")
		case t.Outlasts(after):
			return nil, diag.New(diag.Conflict, stmt.Keep.At, "the trigger %s needs events of %s for longer than %s", phrase.Name(t.Name), phrase.Name(after.Name), stmt.Keep.Text).
				WithHint("keep them longer, or shorten its cap and waits first")
		}
	}
	return next, nil
}

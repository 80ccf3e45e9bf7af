package api

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/campaign"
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
	warnOfComputedDelays(x, op.sch.Base, stmt)
	if !op.effects.DryRun {
		return x.confirm(nil, "event %s is kept for %s%s", name, stmt.Keep.Text, got.Text(false))
	}
	event, _ := next.Event(name)
	cutoff := time.UnixMilli(x.bindOptions(op.sch).Clock).Add(-event.Keep).UTC().Format(time.RFC3339Nano)
	expired, err := x.sumCounts(ctx, op.sch, fmt.Sprintf("SELECT count(*) FROM %s WHERE time <= '%s'", lex.Quote(name, '"'), cutoff))
	return x.confirm(err, "event %s would be kept for %s, which would remove %s%s", name, stmt.Keep.Text, phrase.Counted(expired, "event"), got.Text(true))
}

// createEvent runs CREATE EVENT.
func createEvent(x *execution, ctx context.Context, stmt *ast.CreateEvent) error {
	_, err := changeSchema(ctx, x, stmt, func(stmt *ast.CreateEvent, now *schema.Schema) (*schema.Schema, error) {
		next, err := write.CreateEvent(stmt, now)
		if err == nil && stmt.Keep != nil {
			err = checkNewKeep(x, stmt, next)
		}
		return next, err
	})
	return x.confirm(err, "event %s created", stmt.Name.Name)
}

// checkNewKeep makes the checks of ALTER EVENT … KEEP for a new type, which ANY EVENT reads at once.
func checkNewKeep(x *execution, stmt *ast.CreateEvent, created *schema.Schema) error {
	unlimited := created.Clone()
	for i := range unlimited.Events {
		if unlimited.Events[i].Name == stmt.Name.Name {
			unlimited.Events[i].Keep = 0
		}
	}
	_, err := schemaWithKeep(x.node.Catalog(), &ast.AlterEvent{Name: stmt.Name, Keep: stmt.Keep}, unlimited, x.bindOptions(created))
	if conflict, ok := errors.AsType[*diag.Error](err); ok {
		return conflict.WithHint("keep the events longer, or first name the event types in place of ANY EVENT")
	}
	return err
}

// warnOfComputedDelays names the triggers whose waits depend on each event, and so cannot be compared with KEEP.
func warnOfComputedDelays(x *execution, base schema.BaseID, stmt *ast.AlterEvent) {
	for _, t := range x.node.Catalog().Triggers(base) {
		if t.OnEvent == nil || t.OnEvent.Event != stmt.Name.Name {
			continue
		}
		if _, isFixed := t.OnEvent.FixedDelay(); !isFixed {
			x.warnOf(fmt.Sprintf("the trigger %s computes its delay, and sends nothing for an event that is older than %s when it is due", phrase.Name(t.Name), stmt.Keep.Text))
		}
	}
}

// schemaWithKeep is write.ChangeKeep, with the checks that need the catalog. These come first, so that an error names a campaign and not
// its trigger.
func schemaWithKeep(cat *catalog.Catalog, stmt *ast.AlterEvent, now *schema.Schema, opt bind.Options) (*schema.Schema, error) {
	next, err := write.AlterEvent(stmt, now)
	if err != nil {
		return nil, err
	}
	before, _ := now.Event(stmt.Name.Name)
	after, _ := next.Event(stmt.Name.Name)
	if before.Keep != 0 && after.Keep >= before.Keep {
		return write.ChangeKeep(stmt, now, opt)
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
	check := write.NewKeepCheck(next, after.ID, opt)
	for _, c := range cat.Campaigns(now.Base) {
		bindCampaign := func(sch *schema.Schema, opt bind.Options) error { return campaign.Valid(c, sch, opt) }
		if !c.Ended() && check.Try(bindCampaign) != nil {
			return nil, diag.New(diag.Conflict, stmt.Keep.At, "the campaign %s needs events of %s for longer than %s", phrase.Name(c.Name), phrase.Name(after.Name), stmt.Keep.Text).
				WithHint("keep them longer, shorten its windows, or wait until it is done or cancelled")
		}
	}
	return write.ChangeKeep(stmt, now, opt)
}

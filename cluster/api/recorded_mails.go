package api

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// withMailProperties returns the schema as addMailProperties will leave it, so that a trigger's conditions and fields can read its own
// recorded mails. Nothing is stored. Errors are left to the binding and to addMailProperties, which meet them again.
func withMailProperties(stmt *ast.CreateTrigger, sch *schema.Schema) *schema.Schema {
	rules, err := guard.Bind(stmt, sch)
	if err != nil || rules == nil || rules.Record == "" {
		return sch
	}
	next, err := campaign.WithMailProperties(sch, rules)
	if err != nil {
		return sch
	}
	return next
}

// addMailProperties prepares the event types that a trigger records. The trigger works without that, so a failure is only a warning.
func addMailProperties(ctx context.Context, x *execution, sch *schema.Schema, d *catalog.TriggerDefinition) *schema.Schema {
	if d.Rules().Record == "" {
		return sch
	}
	next, err := x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		if now.Base != sch.Base {
			return nil, diag.New(diag.Name, diag.Span{}, "the base was dropped while the statement ran")
		}
		return campaign.WithMailProperties(now, d.Guards)
	})
	if err != nil {
		x.warnOf("the recorded mails may lack their trigger, step or channel, which REPORT needs: " + err.Error())
		return sch
	}
	return next
}

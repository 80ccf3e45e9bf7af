package api

import (
	"cmp"
	"fmt"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// bindStepConditions puts the conditions of a flow's later steps into its definition.
func (x *execution) bindStepConditions(stmt *ast.CreateTrigger, d *catalog.TriggerDefinition, sch *schema.Schema) error {
	for _, step := range stmt.Steps {
		var condition *catalog.SelectList
		if step.Where != nil {
			text, needs, err := write.StepCondition(stmt, step.Where, sch, x.bindOptions(sch))
			if err != nil {
				return err
			}
			condition = catalog.NewSelectList(text, needs, sch)
		}
		d.StepConditions = append(d.StepConditions, condition)
	}
	return nil
}

// checkStepChannels refuses the channel of a step before anything is prepared for the trigger, and so also in a dry run.
func (x *execution) checkStepChannels(stmt *ast.CreateTrigger, sch *schema.Schema) error {
	for _, step := range stmt.Steps {
		if step.Channel == nil {
			continue
		}
		if err := cmp.Or(x.node.NeedVersion(catalog.VersionOfSafeDefaults), x.checkChannelHasReceiver(*step.Channel, sch)); err != nil {
			return err
		}
	}
	return nil
}

// bindStatementOptions puts paused and if_version into a change. old is the trigger that it replaces, or nil.
func (x *execution) bindStatementOptions(stmt *ast.CreateTrigger, ch *catalog.TriggerChange, old *catalog.Trigger, sch *schema.Schema) error {
	ch.Paused = stmt.Paused != nil && stmt.Paused.Text == "TRUE"
	if stmt.Paused != nil && !ch.Paused && old != nil && old.Paused {
		return diag.New(diag.Invalid, stmt.Paused.At, "a change of a trigger does not end its pause").WithHint("leave the option out; RESUME TRIGGER ends it")
	}
	if stmt.IfVersion == nil {
		return nil
	}
	expected, err := write.ExpectedTriggerVersion(stmt, x.bindOptions(sch))
	if err != nil {
		return err
	}
	if old == nil || old.Version() != expected {
		return diag.New(diag.Conflict, stmt.IfVersion.Span(), "the trigger %s was changed or dropped since that version", phrase.Name(ch.Name)).
			WithHint("look at it with SHOW TRIGGERS, and make your change again")
	}
	ch.Expected = &catalog.TriggerRevision{ID: old.ID, Revision: old.Revision}
	return nil
}

// warnOfLostSteps says that a change ends a flow for those who wait for its last steps. old may be nil.
func (x *execution) warnOfLostSteps(old *catalog.Trigger, next *catalog.TriggerDefinition) {
	if kept := len(next.Rules().Steps); old != nil && kept < len(old.Rules().Steps) {
		x.warnOf(fmt.Sprintf("the flow ends with step %d, and what waits for a later one is given up", kept+1))
	}
}

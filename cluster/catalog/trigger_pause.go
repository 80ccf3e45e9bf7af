package catalog

import (
	"context"
	"fmt"

	"github.com/musterdb/muster/storage/schema"
)

// PauseTriggers stops all that the triggers of a base send, including the resending of what is parked, and returns those that were running.
// These get the reason.
func (c *Catalog) PauseTriggers(ctx context.Context, sch *schema.Schema, reason string, propose func(context.Context, *Command) error) (ran []*Trigger, _ error) {
	for _, t := range c.Triggers(sch.Base) {
		if t.Paused && !t.Resend {
			continue
		}
		change := &TriggerChange{Name: t.Name}
		if !t.Paused {
			change.Reason = reason
		}
		if err := propose(ctx, &Command{Op: OpPauseTrigger, Name: sch.Name, Base: sch.Base, Trigger: change}); err != nil {
			return nil, fmt.Errorf("the trigger %s of the base %s could not be paused: %w", t.Name, sch.Name, err)
		}
		if !t.Paused {
			ran = append(ran, t)
		}
	}
	return ran, nil
}

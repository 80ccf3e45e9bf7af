package catalog

import (
	"fmt"
	"strings"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
)

// StepCondition returns the WHERE of the step of a flow that has so many before it, or "" if there is none.
func (d *TriggerDefinition) StepCondition(step int) string {
	if step == 0 || step > len(d.StepConditions) || d.StepConditions[step-1] == nil {
		return ""
	}
	return d.StepConditions[step-1].Text
}

// StepsText returns the later steps as CREATE TRIGGER writes them.
func (d *TriggerDefinition) StepsText() string {
	var words []string
	for i, wait := range d.Rules().Steps {
		words = append(words, "THEN AFTER", calendar.FormatDuration(wait))
		if condition := d.StepCondition(i + 1); condition != "" {
			words = append(words, "WHERE ("+condition+")")
		}
	}
	return strings.Join(words, " ")
}

// namedStepConditions yields the conditions of the later steps, each under a name for messages.
func (t *Trigger) namedStepConditions(yield func(name, condition string) bool) {
	for i, condition := range t.StepConditions {
		if condition != nil && !yield(fmt.Sprintf("%s, step %d", t.Name, i+2), condition.Text) {
			return
		}
	}
}

// WithCondition returns the same events under another WHERE.
func (on *OnEvent) WithCondition(where string) *bind.EventTrigger {
	return &bind.EventTrigger{Event: on.Event, As: on.As, Where: where}
}

// Version identifies the trigger's definition, for if_version. Pauses and changes of its channel leave it as it is.
// RESUME … FROM changes it, so that a client whose answer was lost can tell whether that has happened.
func (t *Trigger) Version() string { return fmt.Sprintf("%d.%d", t.ID, t.Replacements+t.Rewound) }

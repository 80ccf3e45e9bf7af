package catalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
)

// StepCondition returns the WHERE of the step of a flow that has so many before it, or "" if there is none.
func (d *TriggerDefinition) StepCondition(step uint8) string {
	if step == 0 || int(step) > len(d.StepConditions) || d.StepConditions[step-1] == nil {
		return ""
	}
	return d.StepConditions[step-1].Text
}

// StepsText returns the later steps as CREATE TRIGGER writes them.
func (d *TriggerDefinition) StepsText() string {
	var words []string
	for i, wait := range d.Rules().Steps {
		words = append(words, "THEN AFTER", calendar.FormatDuration(wait))
		if condition := d.StepCondition(uint8(i + 1)); condition != "" {
			words = append(words, "WHERE ("+condition+")")
		}
		if channel := d.Guards.ChannelOfStep(uint8(i + 1)); channel != "" {
			words = append(words, "WITH (channel = "+print.Name(ast.Ident{Name: channel})+")")
		}
	}
	return strings.Join(words, " ")
}

// HasStepChannels says whether a later step has a channel of its own.
func (d *TriggerDefinition) HasStepChannels() bool { return len(d.Rules().StepChannels) > 0 }

// DeclaredChannels returns the declared channels on which the trigger sends, its own first.
func (t *Trigger) DeclaredChannels() []string {
	ofSteps := t.Rules().ChannelsOfSteps()
	if !t.OnDeclaredChannel() {
		return ofSteps
	}
	own := t.Guards.Channel
	return append([]string{own}, slices.DeleteFunc(ofSteps, func(name string) bool { return name == own })...)
}

// DeclaredChannelAt returns the channel against which the mails of a step are checked, or "". The first step is 0.
func (t *Trigger) DeclaredChannelAt(step uint8) string {
	if t.OwnGuards == nil {
		return ""
	}
	if channel := t.Guards.ChannelOfStep(step); channel != "" || t.OnlyStepsOnChannels {
		return channel
	}
	return t.Guards.Channel
}

// checkStepChannels refuses a step whose channel could not deliver it.
func (t *Trigger) checkStepChannels(all Channels) error {
	for i, name := range t.Rules().StepChannels {
		if ch := all[name]; name != "" && (ch == nil || ch.URL == "") {
			return diag.New(diag.Invalid, diag.Span{}, "step %d of %q would have no receiver on the channel %s", i+2, t.Name, name).
				WithHint("give the channel one with POST 'url'")
		}
	}
	return nil
}

// TriggerOnStepChannel returns a trigger as it makes the requests of the steps on one of their own channels: to that channel's receiver,
// and without the template, which was written for another. It must not be stored. It returns ErrRevised if the channel is gone.
func (c *Catalog) TriggerOnStepChannel(t *Trigger, channel string) (*Trigger, error) {
	ch := c.Channel(t.Base, channel)
	if ch == nil || ch.URL == "" {
		return nil, ErrRevised
	}
	on := *t
	on.Guards = new(*t.Guards)
	on.Guards.Channel = channel
	on.setReceiver(&ch.TriggerDefinition)
	on.SharesReceiver = true
	on.OldSecrets = nil
	on.Request = nil
	return &on, nil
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

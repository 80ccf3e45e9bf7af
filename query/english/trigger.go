package english

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
)

// trigger leaves out the URL and the secret.
func trigger(s *ast.CreateTrigger) string {
	verb := [...]string{ast.BothDirections: "enters or leaves", ast.OnlyEntered: "enters", ast.OnlyLeft: "leaves"}[s.Direction]
	what := fmt.Sprintf("each contact who %s the segment %s", verb, s.Segment.Name)
	if s.Event != nil {
		what = fmt.Sprintf("each new event %s", s.Event.Name.Name)
	}
	text := fmt.Sprintf("the trigger %s posts %s to its URL", s.Name.Name, what)
	if s.URL == nil {
		text = fmt.Sprintf("the trigger %s sends %s by its channel", s.Name.Name, what)
	}
	if s.Produce {
		text = fmt.Sprintf("the trigger %s produces %s to its topic", s.Name.Name, what)
	}
	text += whenDue(s.Event) + withFields(s.Columns())
	if s.Guards != nil {
		text += ", as far as its guards allow"
	}
	if s.Guards != nil && s.Guards.Record != nil {
		text += ", and records each mail as an event " + s.Guards.Record.Name
	}
	for _, step := range s.Steps {
		text += "; then it sends again"
		if step.Channel != nil {
			text += " by the channel " + step.Channel.Name
		}
		text += whenDue(&ast.TriggerEvent{After: step.After, Where: step.Where})
	}
	return sentence(text)
}

// whenDue says when a trigger on events sends, and on what condition. on may be nil.
func whenDue(on *ast.TriggerEvent) (text string) {
	if on != nil && on.After != nil {
		text = " after " + value(on.After)
	}
	if on != nil && on.Where != nil {
		text += ", if at that time " + clause(on.Where)
	}
	return text
}

// alterTrigger names the options, and leaves out their values, which may be secrets.
func alterTrigger(s *ast.AlterTrigger) string {
	var changed []string
	if s.On != nil {
		changed = append(changed, "what fires it")
	}
	if len(s.Steps) > 0 || slices.ContainsFunc(s.Unset, func(u ast.UnsetOption) bool { return u.Option.Name == ast.UnsetSteps }) {
		changed = append(changed, "steps")
	}
	if s.URL != nil {
		changed = append(changed, "receiver")
	}
	for _, option := range ast.TriggerOptions {
		unsets := slices.ContainsFunc(s.Unset, func(u ast.UnsetOption) bool { return u.Option.Name == option })
		if unsets || s.Set.Trigger().HasOption(option) || s.Add.Trigger().HasOption(option) {
			changed = append(changed, option)
		}
	}
	return sentence(fmt.Sprintf("the trigger %s stays as it is, but for: %s", s.Name.Name, cmp.Or(strings.Join(changed, ", "), "nothing")))
}

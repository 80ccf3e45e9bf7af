package describe

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// TriggerText returns a CREATE OR REPLACE TRIGGER that makes a trigger again, but for its signing secret, which a replacement keeps.
// secret writes each value that no SHOW has, as a literal or a parameter. Its name is url, password, or header_ and the header's name.
func TriggerText(t *catalog.Trigger, sch *schema.Schema, secret func(name, value string) string) string {
	isGoverned := t.OnDeclaredChannel()
	t = t.Written()
	options := triggerOptions(t)
	guards := t.Guards.Written()
	if isGoverned { // it must stay on its channel if the cap that implies it goes
		guards = t.Guards.String()
	}
	if guards != "" {
		options += ", " + guards
	}
	receiver, login := receiverText(&t.TriggerDefinition, secret)
	text := fmt.Sprintf("CREATE OR REPLACE TRIGGER %s ON %s%s WITH (%s)", lex.Quote(t.Name, '"'), triggerSource(t, sch), receiver, options+login)
	return strings.TrimSpace(text + " " + t.StepsText())
}

// receiverText returns the clause of a receiver after a space, and its options, each after a comma.
func receiverText(t *catalog.TriggerDefinition, secret func(name, value string) string) (receiver, options string) {
	if t.URL == "" {
		return "", ""
	}
	receiver = " PRODUCE " + lex.Quote(t.URL, '\'')
	if !t.Produces() {
		receiver = " POST " + secret("url", t.URL)
	}
	if len(t.Options) > 0 {
		options += ", " + source.ShownOptions(&catalog.Source{SourceDefinition: catalog.SourceDefinition{Options: t.Options}})
	}
	for _, name := range slices.Sorted(maps.Keys(t.Secrets)) {
		options += ", " + name + " = " + secret(name, t.Secrets[name])
	}
	var headers []string
	for _, name := range slices.Sorted(maps.Keys(t.Headers)) {
		headers = append(headers, lex.Quote(name, '\'')+" = "+secret("header_"+name, t.Headers[name]))
	}
	if len(headers) > 0 {
		options += ", headers = (" + strings.Join(headers, ", ") + ")"
	}
	return receiver, options
}

// triggerSource returns what follows ON.
func triggerSource(t *catalog.Trigger, sch *schema.Schema) string {
	if t.OnEvent != nil {
		return strings.TrimPrefix(t.OnEvent.String(), "ON ")
	}
	text := "SEGMENT " + lex.Quote(t.SegmentName(sch), '"')
	switch {
	case !t.Left:
		text += " " + ast.OnlyEntered.String()
	case !t.Entered:
		text += " " + ast.OnlyLeft.String()
	}
	return text
}

// triggerRequest returns the options of a trigger's form, each after a comma.
func triggerRequest(t *catalog.Trigger) (text string) {
	for _, option := range ast.RequestOptions {
		value, given := t.Request[option]
		switch {
		case !given:
		case strings.HasSuffix(option, "accept"):
			text += ", " + option + " = (" + value + ")"
		default:
			text += ", " + option + " = " + lex.Quote(value, '\'')
		}
	}
	return text
}

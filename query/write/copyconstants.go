package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds the options batch_labels and sources, by which an event type says what the constants and folders of its loads mean.

func declaresConstants(o ast.Option) bool {
	return o.Key.Name == ast.OptionBatchLabels || o.Key.Name == ast.OptionSources
}

// declareConstants replaces each list that the options have. A property that joins one list leaves the other.
func declareConstants(ev *schema.EventType, options []ast.Option) error {
	var named []string
	for _, o := range options {
		if !declaresConstants(o) {
			continue
		}
		properties, err := listedProperties(o, ev)
		if err != nil {
			return err
		}
		for _, name := range properties {
			if slices.Contains(named, name) {
				return diag.New(diag.Invalid, o.At, "%s cannot be both a batch label and a source", phrase.Name(name)).
					WithHint("leave it out of one list")
			}
			named = append(named, name)
			undeclareConstant(ev, name)
		}
		if o.Key.Name == ast.OptionSources {
			ev.Copy.Sources = properties
		} else {
			ev.Copy.BatchLabels = properties
		}
	}
	return checkNoLabelInKey(ev, options)
}

// listedProperties returns the properties of batch_labels or sources, each once.
func listedProperties(o ast.Option, ev *schema.EventType) (properties []string, _ error) {
	if ev.Object {
		return nil, notForObjects(o)
	}
	wrong := diag.New(diag.Invalid, o.At, "%s lists properties other than contact, time and event_id", o.Key.Name).
		WithHint("write it like %s = (name, …), or %[1]s = () for none", o.Key.Name)
	if o.List == nil {
		return nil, wrong
	}
	for _, value := range o.List.Values {
		name, isText := value.(*ast.Literal)
		if !isText || slices.Contains(reservedProps, name.Text) {
			return nil, wrong
		}
		if _, exists := ev.Prop(name.Text); !exists {
			return nil, noField(o.At, ev, name.Text)
		}
		if !slices.Contains(properties, name.Text) {
			properties = append(properties, name.Text)
		}
	}
	return properties, nil
}

// checkNoLabelInKey refuses options after which a property would both tell events apart and not do so.
func checkNoLabelInKey(ev *schema.EventType, options []ast.Option) error {
	i := slices.IndexFunc(options, func(o ast.Option) bool { return ast.ListsProperties(o.Key.Name) })
	if i < 0 {
		return nil
	}
	for _, name := range ev.Copy.BatchLabels {
		if slices.Contains(ev.Copy.Key, name) {
			return diag.New(diag.Invalid, options[i].At, "%s cannot be both a batch label and a part of the key of %s", phrase.Name(name), phrase.Name(ev.Name)).
				WithHint("write key = (…) or batch_labels = (…) without it")
		}
	}
	return nil
}

// undeclareConstant forgets what a property means, whether that was declared or found by a load.
func undeclareConstant(ev *schema.EventType, name string) {
	ev.Copy.BatchLabels = namesWithout(ev.Copy.BatchLabels, name)
	ev.Copy.Sources = namesWithout(ev.Copy.Sources, name)
	for i := range ev.Props {
		if ev.Props[i].Name == name {
			ev.Props[i].Form.BatchLabel = false
		}
	}
}

// namesWithout returns a new list, because earlier versions of the schema share the old one.
func namesWithout(list []string, dropped string) (rest []string) {
	for _, name := range list {
		if name != dropped {
			rest = append(rest, name)
		}
	}
	return rest
}

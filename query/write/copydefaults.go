package write

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds the options rows and key, which a COPY may have and an event type may remember.

// DeclaresRows says whether an option is rows or key.
func DeclaresRows(o ast.Option) bool {
	return o.Key.Name == ast.OptionRows || o.Key.Name == ast.OptionKey
}

// Declared returns what an event type remembers of rows and key, overridden by the options of a statement.
func Declared(ev *schema.EventType, options []ast.Option) (declared schema.CopyDefaults, err error) {
	declared = ev.Copy
	for _, o := range options {
		switch o.Key.Name {
		case ast.OptionRows:
			declared.Rows, err = rowsOf(o)
		case ast.OptionKey:
			declared.Key, err = keyColumnsOf(o, ev)
		}
		if err != nil {
			return declared, err
		}
	}
	return declared, nil
}

func rowsOf(o ast.Option) (string, error) {
	rows := strings.ToLower(o.Value)
	if !slices.Contains(ast.RowsValues, rows) {
		return "", diag.New(diag.Invalid, o.At, "rows cannot be %s", phrase.Text(o.Value)).
			WithHint("write one of '%s'", strings.Join(ast.RowsValues, "', '"))
	}
	if rows == ast.RowsAuto {
		return "", nil
	}
	return rows, nil
}

const maxKeyColumns = 32

// keyColumnsOf returns the names of a key without contact, which is a part of every key.
func keyColumnsOf(o ast.Option, ev *schema.EventType) (key []string, _ error) {
	wrong := diag.New(diag.Invalid, o.At, "a key names 1 to %d properties, of which time may be one", maxKeyColumns).
		WithHint("write it like key = (order_no, line); the contact is always a part of it")
	if o.List == nil || len(o.List.Values) > maxKeyColumns {
		return nil, wrong
	}
	for _, value := range o.List.Values {
		name, isText := value.(*ast.Literal)
		if !isText {
			return nil, wrong
		}
		if name.Text == "event_id" {
			return nil, diag.New(diag.Invalid, o.At, "event_id cannot be in a key").
				WithHint("make it the ID: ALTER EVENT %s ID event_id", phrase.Name(ev.Name))
		}
		if name.Text != names.Contact && !slices.Contains(key, name.Text) {
			key = append(key, name.Text)
		}
	}
	if len(key) == 0 && len(o.List.Values) > 0 {
		return nil, wrong
	}
	if len(key) > 0 && ev.HasID {
		if slices.Equal(key, []string{idName(ev)}) {
			return nil, nil
		}
		return nil, diag.New(diag.Invalid, o.At, "%s has the ID %s, which identifies its events", phrase.Name(ev.Name), phrase.Name(idName(ev))).
			WithHint("leave the key out, or take the ID away first: %s", dropIDStatement(ev))
	}
	return key, nil
}

func rememberCopyDefaults(ev *schema.EventType, options []ast.Option) (err error) {
	i := slices.IndexFunc(options, DeclaresRows)
	if i < 0 {
		return nil
	}
	if ev.Object {
		return notForObjects(options[i])
	}
	ev.Copy, err = Declared(ev, options)
	if err != nil {
		return err
	}
	for _, name := range ev.Copy.Key {
		if _, exists := ev.Prop(name); !exists && name != "time" {
			return noField(options[i].At, ev, name)
		}
	}
	return nil
}

func notForObjects(o ast.Option) error {
	return diag.New(diag.Invalid, o.At, "%s is an option for events", o.Key.Name).
		WithHint("leave it out: a row overwrites the object that has its id")
}

// keyInTheWay refuses a change of an event type that its remembered key would not survive.
func keyInTheWay(at diag.Span, ev *schema.EventType) error {
	return diag.New(diag.Invalid, at, "COPY identifies the events of %s by the key %s", phrase.Name(ev.Name), phrase.List(ev.Copy.Key)).
		WithHint("take the key away first: ALTER EVENT %s WITH (key = ())", phrase.Name(ev.Name))
}

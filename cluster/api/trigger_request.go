package api

import (
	"errors"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/trigger/requestform"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// withFieldsOfForm returns a trigger on events with its properties as fields, if it has none and its form names one. As fields they
// cannot be dropped under the form. Mistakes in the form are left to bindRequest.
func withFieldsOfForm(stmt *ast.CreateTrigger, sch *schema.Schema, opt bind.Options) *ast.CreateTrigger {
	if stmt.Event == nil || len(stmt.Columns()) > 0 {
		return stmt
	}
	settings, _ := requestSettings(stmt, opt)
	options := map[string]string{}
	for _, s := range settings {
		options[s.Name] = strings.Join(s.Values, ", ")
	}
	form, err := requestform.Parse(options)
	if err != nil || len(options) == 0 {
		return stmt
	}
	// A name such as {key} means the transition's own value, even if the event has such a property.
	own := slices.Concat(requestform.TransitionNames, extraNames(stmt))
	named := *stmt
	write.ListDefaultFields(&named, sch, func(name string) bool { return form.Names(name) && !slices.Contains(own, name) })
	if _, ownBody := options["body"]; ownBody || len(named.Fields) == 0 {
		return &named
	}
	// The usual body goes on having the other properties.
	all := *stmt
	write.ListDefaultFields(&all, sch, func(name string) bool { return !form.Names(name) || !slices.Contains(own, name) })
	return &all
}

// extraNames returns what the form of a trigger can name besides its fields and requestform.TransitionNames.
func extraNames(stmt *ast.CreateTrigger) (names []string) {
	if stmt.Event != nil {
		names = append(names, requestform.EventNames...)
	}
	if len(stmt.Steps) > 0 {
		names = append(names, "step")
	}
	if stmt.URL == nil {
		names = append(names, "address")
	}
	return names
}

func requestSettings(stmt *ast.CreateTrigger, opt bind.Options) ([]write.Setting, error) {
	return write.Settings(stmt, stmt.Request, ast.RequestOptions, []string{"accept", "left_accept"}, opt)
}

// bindRequest checks the options that give a trigger's requests a form of their own, and puts them into its definition.
func bindRequest(stmt *ast.CreateTrigger, d *catalog.TriggerDefinition, opt bind.Options) error {
	settings, err := requestSettings(stmt, opt)
	if err != nil || len(settings) == 0 {
		return err
	}
	d.Request = map[string]string{}
	for _, s := range settings {
		switch {
		case stmt.Produce:
			return diag.New(diag.Invalid, s.At, "the option %s is for a trigger that posts", s.Name).WithHint("a record has the transition and its fields")
		case strings.HasPrefix(s.Name, "left_") && !d.Left:
			return diag.New(diag.Invalid, s.At, "the option %s is for who leaves, and the trigger does not send that", s.Name).WithHint("leave it out, or leave ENTERED out")
		}
		d.Request[s.Name] = strings.Join(s.Values, ", ")
	}
	form, err := requestform.Parse(d.Request)
	if err == nil {
		err = form.CheckNames(bind.EventFieldNames(stmt.Event, stmt.Columns()), extraNames(stmt)...)
	}
	wrong, ok := errors.AsType[*requestform.OptionError](err)
	if !ok {
		return err
	}
	at := slices.IndexFunc(settings, func(s write.Setting) bool { return s.Name == wrong.Option })
	return diag.New(diag.Invalid, settings[at].At, "in the option %v", wrong).WithHint("%s", wrong.Hint)
}

package source

import (
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source/signature"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// A preset (package preset) translates the webhooks of one provider, such as Stripe, into flat records for several targets. This file
// generates a mapping for each target, which assigns the keys of those records to columns of the same names. The source's own mapping
// overrides assignments of the first target, or of the customers (preset_attributes.go). The contacts are found before,
// once for each message (preset_contact.go).

// provider is a preset with the mappings that were generated for it.
type provider struct {
	*preset.Preset
	options preset.Options
	names   []string // by target
	specs   []*Spec  // by target

	listed      []ast.Assign // the attributes in the list of a source with customers
	contactKeys []string     // that the source's expression for the contact reads
	hasFallback bool         // that expression provides for missing keys itself, as coalesce(contact, 'guest') does
}

// applyPreset generates the mappings of a preset from a spec that has only the source's own.
func (s *Spec) applyPreset(p *preset.Preset, contactKey string) {
	own, contact := s.stmt, s.contact()
	s.dialect.Decimal = '.'
	s.provider = &provider{Preset: p, contactKeys: keysIn(contact), hasFallback: isFallback(contact)}
	s.provider.options = preset.Options{ContactKey: contactKey, ByEmail: slices.Contains(keysIn(contact), preset.KeyEmail)}
	if p.HasCustomers() {
		s.provider.listed = listedAttributes(own)
	}
	for _, target := range p.Targets {
		stmt := &ast.CopyFrom{Target: ast.Ident{Name: target.NameBeside(own.Target.Name)}, By: own.By}
		if !p.HasCustomers() {
			stmt.Map = slices.Clone(own.Map)
		}
		assign := func(name string, x ast.Expr) {
			if !assigns(stmt, name) {
				stmt.Map = append(stmt.Map, ast.Assign{Name: nameOf(name), X: x})
			}
		}
		assign(stmt.ContactField(), contact)
		for _, name := range keysOfTarget(&target) {
			assign(name, new(nameOf(name)))
		}
		s.provider.names = append(s.provider.names, stmt.Target.Name)
		s.provider.specs = append(s.provider.specs, &Spec{stmt: stmt, where: s.where, dialect: s.dialect})
	}
	s.stmt = s.provider.specs[0].stmt
	for _, header := range p.Headers {
		s.origin = append(s.origin, originHeaders+header)
	}
}

// isFallback is hasFallback for an expression that is not bound.
func isFallback(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Case:
		return true
	case *ast.Call:
		return strings.EqualFold(x.Fn.Name, "coalesce")
	}
	return false
}

// specOf returns the mapping for the rows of a target. Its contact is a placeholder.
func (p *provider) specOf(target int, sch *schema.Schema, mayAdd bool) *Spec {
	whole := p.specs[target]
	if p.Targets[target].Kind == preset.Contacts {
		stmt := asText(textLiteral("any"))
		for _, a := range p.attributes(sch) {
			stmt.Map = append(stmt.Map, ast.Assign{Name: nameOf(a.name), X: a.value})
		}
		return &Spec{stmt: stmt, dialect: whole.dialect}
	}
	stmt := &ast.CopyFrom{Target: whole.stmt.Target, Map: slices.Clone(whole.stmt.Map)}
	stmt.Map[stmt.ContactAt()].X = textLiteral("any")
	for _, f := range p.Targets[target].Fields {
		if !takesField(sch, p.names[target], f, mayAdd) {
			stmt.Map = slices.DeleteFunc(stmt.Map, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == f.Name })
		}
	}
	return &Spec{stmt: stmt, dialect: whole.dialect}
}

// takesField is false for an optional field that a target cannot get, or has with another meaning.
func takesField(sch *schema.Schema, target string, f preset.Field, mayAdd bool) bool {
	if ev, exists := sch.Event(target); exists && f.Optional {
		if prop, has := ev.Prop(f.Name); has {
			return prop.Type == f.Type
		}
		return mayAdd && sch.Options.Mode != schema.Strict
	}
	return true
}

// keysOfTarget returns the keys of a target's records, except those that name the contact.
func keysOfTarget(target *preset.Target) (keys []string) {
	switch target.Kind {
	case preset.Events:
		keys = []string{"time", "event_id"}
	case preset.Objects:
		keys = []string{schema.ObjectID}
	}
	for _, f := range target.Fields {
		keys = append(keys, f.Name)
	}
	return keys
}

// checkProvider validates the options preset, contact_key, signature and secret, and adds the options that they imply to d.
func checkProvider(stmt *ast.CreateSource, d *catalog.SourceDefinition) error {
	name := d.Options[optionPreset]
	p := preset.Named(name)
	for _, s := range stmt.Settings {
		option := s.Name.Name
		readsRecords := slices.Contains(dialectOptions, option) || slices.Contains([]string{optionEach, optionNull, ast.SettingTime}, option)
		switch {
		case option == optionContactKey && (p == nil || !p.HasMetadata):
			return diag.New(diag.Invalid, s.Name.At, "contact_key is for the preset of a provider that passes metadata on").WithHint("write contact = … in the list")
		case p != nil && (readsRecords || option == OptionEnvelope && p.Envelope == ""):
			return diag.New(diag.Invalid, s.Name.At, "the preset knows how records of %s are read", name).WithHint("leave the option %s out", option)
		}
	}
	if p != nil && p.Envelope != "" {
		d.Options[OptionEnvelope] = p.Envelope
	}
	if p != nil {
		if err := checkListOfPreset(stmt, p); err != nil {
			return err
		}
	}
	secret, hasSecret := d.Secrets[optionSecret]
	if hasSecret && d.Options[optionSignature] == "" && signature.Named(name) != nil {
		d.Options[optionSignature] = name
	}
	scheme := signature.Named(d.Options[optionSignature])
	switch {
	case scheme == nil && hasSecret:
		return diag.New(diag.Invalid, stmt.Name.At, "the source has a secret, and no signature to check with it").
			WithHint("signatures are checked for %s; add signature = …, or leave the secret out", phrase.List(signature.Names()))
	case scheme == nil:
		return nil
	}
	if err := scheme.CheckSecret(secret); err != nil {
		return diag.New(diag.Invalid, stmt.Name.At, "%v", err).WithHint("write secret = '…' with what the provider shows for this webhook")
	}
	return nil
}

// checkListOfPreset refuses a mapping or a WHERE that reads keys which the preset's records do not have.
func checkListOfPreset(stmt *ast.CreateSource, p *preset.Preset) error {
	list := stmt.Copy()
	if list.Target.Name == bind.ContactsTable {
		return diag.New(diag.Invalid, list.Target.At, "the target of a preset is an event type").WithHint("write INTO mail, INTO purchase or another name")
	}
	known := []string{preset.KeyContact, preset.KeyEmail}
	filtersRows := slices.ContainsFunc(keysIn(stmt.Where), func(key string) bool { return key != preset.KeyTest })
	keys := keysOf(list)
	switch {
	case !p.HasCustomers():
		keys = append(keys, keysIn(stmt.Where)...)
		known = append(known, keysOfTarget(&p.Targets[0])...)
	case filtersRows:
		return diag.New(diag.Invalid, list.Target.At, "this preset writes into several targets, so it has no WHERE except on test").
			WithHint("leave it out, or write a source without a preset")
	default:
		if err := checkListedAttributes(list, p.Customers()); err != nil {
			return err
		}
		keys = keysIn((&Spec{stmt: list}).contact())
	}
	for _, key := range keys {
		if !slices.Contains(known, key) {
			return diag.New(diag.Name, list.Target.At, "the records of this preset have no key %s", phrase.Name(key)).WithHint("they have %s", phrase.List(known))
		}
	}
	return nil
}

func presetWritesAttributes(d *catalog.SourceDefinition) bool {
	p := preset.Named(d.Options[optionPreset])
	return p != nil && p.HasCustomers()
}

// TakesForms says whether the body of a request to a source is read as a form. isForm says that it looks like one.
func TakesForms(src *catalog.Source, isForm bool) bool {
	if p := preset.Named(src.Options[optionPreset]); p != nil {
		return p.PostsForms
	}
	return isForm && src.Options[OptionEnvelope] == ""
}

// SignatureOf returns how the requests to a source must be signed, or nil.
func SignatureOf(src *catalog.Source) (scheme *signature.Scheme, secret string) {
	return signature.Named(src.Options[optionSignature]), src.Secrets[optionSecret]
}

// withTargets returns a schema that has the preset's targets and their columns. They are created in advance, so that no type is inferred
// from a first value.
func (p *provider) withTargets(sch *schema.Schema) (_ *schema.Schema, err error) {
	for i, target := range p.Targets {
		name := p.names[i]
		ev, exists := sch.Event(name)
		switch {
		case p.leavesOut(i, sch):
			continue
		case exists && ev.Object && target.Kind == preset.Events:
			return nil, diag.New(diag.Invalid, diag.Span{}, "the preset writes events into %s, which is a type of objects", phrase.Name(name)).WithHint("name another target")
		case exists && !ev.Object && target.Kind == preset.Objects:
			return nil, diag.New(diag.Invalid, diag.Span{}, "the preset writes objects into %s, which is an event type", phrase.Name(name)).WithHint("rename that")
		case !exists && target.Kind == preset.Objects && sch.Options.Mode == schema.Strict:
			return nil, diag.New(diag.Name, diag.Span{}, "there is no type of objects %s; the base is strict", phrase.Name(name)).WithHint("create it first")
		case !exists && target.Kind == preset.Objects:
			sch, err = write.AddObject(sch, name, nil)
			if err != nil {
				return nil, err
			}
		}
		sch, err = write.Fit(sch, name, p.fieldsToCreate(i, sch))
		if err != nil {
			return nil, err
		}
		// Providers retry, so a new event type deduplicates by id.
		if made, ok := sch.Event(name); ok && !exists && !made.Object {
			made.HasID = true // Fit has returned a copy
		}
	}
	return sch, nil
}

// fieldsToCreate leaves out the columns that the source's own mapping computes, since their values may have other types.
func (p *provider) fieldsToCreate(target int, sch *schema.Schema) (fields []write.Field) {
	if p.Targets[target].Kind == preset.Contacts {
		for _, a := range p.attributes(sch) {
			if _, direct := a.value.(*ast.Name); direct {
				fields = append(fields, write.Field{Name: a.name, Type: textType})
			}
		}
		return fields
	}
	for _, f := range p.Targets[target].Fields {
		key, direct := p.specs[target].assigned(f.Name).(*ast.Name)
		if direct && ast.Dotted(key.Parts) == f.Name && takesField(sch, p.names[target], f, true) {
			fields = append(fields, write.Field{Name: f.Name, Type: f.Type})
		}
	}
	return fields
}

// check fails if the generated mappings would not fit the base, which has the targets.
func (p *provider) check(sch *schema.Schema, opt bind.Options) error {
	err := p.specs[0].check(sch, opt) // with the source's contact and WHERE
	for i := 1; err == nil && i < len(p.specs); i++ {
		if !p.leavesOut(i, sch) {
			err = p.specOf(i, sch, true).check(sch, opt)
		}
	}
	return err
}

// leavesOut says whether a target is optional, and a base neither has nor can get it.
func (p *provider) leavesOut(target int, sch *schema.Schema) bool {
	_, exists := sch.Event(p.specs[target].stmt.Target.Name)
	return p.Targets[target].Optional && !exists && sch.Options.Mode == schema.Strict
}

// otherTargets returns the names of the event types and types of objects beside the source's own.
func (p *provider) otherTargets(sch *schema.Schema) (names []string) {
	for i, spec := range p.specs {
		if name := spec.stmt.Target.Name; i > 0 && name != bind.ContactsTable && !p.leavesOut(i, sch) {
			names = append(names, name)
		}
	}
	return names
}

// prepareTargets is Prepare for a source with a preset.
func (w *Writer) prepareTargets(ctx context.Context, stmt *ast.CreateSource, d *catalog.SourceDefinition, sch *schema.Schema) error {
	spec, err := newSpec(stmt, d)
	if err != nil {
		return err
	}
	_, err = w.node.ChangeSchema(ctx, sch.Name, spec.provider.withTargets)
	return err
}

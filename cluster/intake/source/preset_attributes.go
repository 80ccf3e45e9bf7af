package source

import (
	"slices"

	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Each field of a provider's customer goes into the attribute of its name. The address also goes into the attribute of BY, and the
// source's list may name further ones. An attribute follows exactly one field, and is written only when that field is.

// customerAttribute is an attribute that a source writes.
type customerAttribute struct {
	name  string
	field string
	value ast.Expr // reads only the field
}

func isNull(x ast.Expr) bool {
	literal, ok := x.(*ast.Literal)
	return ok && literal.Kind == ast.LitNull
}

// listedAttributes returns a list without its contact.
func listedAttributes(list *ast.CopyFrom) []ast.Assign {
	return slices.DeleteFunc(slices.Clone(list.Map), func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == list.ContactField() })
}

func checkListedAttributes(list *ast.CopyFrom, customers *preset.Target) error {
	fields := keysOfTarget(customers)
	var names []string
	for _, a := range listedAttributes(list) {
		name, keys := ast.Dotted(a.Name.Parts), keysIn(a.X)
		if slices.Contains(names, name) {
			return diag.New(diag.Invalid, a.Name.Span(), "%s is in the list twice", phrase.Name(name)).WithHint("leave one of them out")
		}
		names = append(names, name)
		isWritten := slices.Contains(fields, name) || list.By != nil && ast.Dotted(list.By.Parts) == name
		followsField := len(keys) == 1 && slices.Contains(fields, keys[0])
		if followsField || isWritten && isNull(a.X) {
			continue
		}
		return diag.New(diag.Invalid, a.Name.Span(), "this preset writes into several targets, so its list has only the contact, and attributes that follow one field of the customer").
			WithHint("the fields are %s", phrase.List(fields))
	}
	return nil
}

// attributes returns those that the source writes in a base.
func (p *provider) attributes(sch *schema.Schema) (all []customerAttribute) {
	if !p.HasCustomers() {
		return nil
	}
	var decided []string
	add := func(name string, value ast.Expr) {
		if !slices.Contains(decided, name) && !isNull(value) {
			all = append(all, customerAttribute{name, keysIn(value)[0], value})
		}
		decided = append(decided, name)
	}
	for _, a := range p.listed {
		add(ast.Dotted(a.Name.Parts), a.X)
	}
	if by := p.otherAddress(sch); by != "" {
		add(by, p.specs[0].contact())
		// No second attribute is made for the address. One that exists is kept current, since a channel may read it.
		if _, exists := sch.Attr(preset.KeyEmail); !exists {
			decided = append(decided, preset.KeyEmail)
		}
	}
	for _, f := range p.Customers().Fields {
		if !f.OnlyListed {
			add(f.Name, new(nameOf(f.Name)))
		}
	}
	return all
}

// otherAddress returns the attribute of BY, if that holds the customer's address under a name of its own.
func (p *provider) otherAddress(sch *schema.Schema) string {
	by := p.specs[0].stmt.By
	if by == nil || p.hasFallback || !slices.Equal(p.contactKeys, []string{preset.KeyEmail}) {
		return ""
	}
	attr, _ := sch.Attr(ast.Dotted(by.Parts))
	if attr.Name == preset.KeyEmail || attr.ID == schema.AttrIDOf || attr.Type != textType {
		return ""
	}
	return attr.Name
}

// isVerbatim says whether the attribute has the provider's own words.
func (a customerAttribute) isVerbatim(sch *schema.Schema) bool {
	attr, _ := sch.Attr(a.name)
	_, isField := a.value.(*ast.Name)
	return attr.Type == textType && isField
}

// column returns the index of the attribute among the columns of mapped rows, or -1.
func (a customerAttribute) column(sch *schema.Schema, upsert *change.Upsert) int {
	attr, exists := sch.Attr(a.name)
	return slices.IndexFunc(upsert.Cols, func(c change.Column) bool { return exists && c.ID == uint32(attr.ID) })
}

// skipAbsentFields leaves the attributes alone whose field a row lacks. An expression would have taken that for a null.
func (w *presetWrite) skipAbsentFields() {
	for _, p := range w.parts {
		upsert, isContacts := p.Part.(*change.Upsert)
		if !isContacts {
			continue
		}
		attributes := w.attributes(w.sch)
		for i, r := range p.rows {
			var fields []string
			for name := range children(r.provided.JSON, span{0, len(r.provided.JSON)}) {
				fields = append(fields, name)
			}
			for _, a := range attributes {
				if column := a.column(w.sch, upsert); column >= 0 && !slices.Contains(fields, a.field) {
					upsert.SetOp(column, i, change.OpSkip)
				}
			}
		}
	}
}

package source

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Providers and SDKs call a person's addresses email and phone. A base may have them under other names, such as "Email Address". A second
// attribute would make a duplicate of everybody who is known, and let in those who were erased. So these fields go into the base's own.

const fieldPhone = "phone"

// addressFields are those names.
var addressFields = []string{preset.KeyEmail, fieldPhone}

// addressNames is a result of AddressAttributes, with what it depends on.
type addressNames struct {
	version    uint64
	candidates [][]string
	byField    map[string]string
}

// AddressAttributes returns, for each of the fields email and phone that is no attribute, the attribute that takes its place. That is the
// only one with such addresses among those that channels send to, that sources find contacts by, or in which erasures have blocked
// values. If none of these has any, it is the only one whose name is the field's in another spelling.
func (w *Writer) AddressAttributes(ctx context.Context, base schema.BaseID) (map[string]string, error) {
	sch := w.node.Catalog().BaseByID(base)
	if sch == nil {
		return nil, nil
	}
	now := addressNames{version: sch.Version, candidates: w.addressCandidates(sch)}
	if cached, exists := w.addressNames.Load(base); exists {
		if known := cached.(addressNames); known.version == now.version && slices.EqualFunc(known.candidates, now.candidates, slices.Equal) {
			return known.byField, nil
		}
	}
	now.byField = map[string]string{}
	var decided []string
	isFinal := true
	for _, names := range now.candidates {
		byField := map[string][]string{}
		for _, name := range names {
			field, err := w.fieldOfValues(ctx, sch, name)
			if err != nil {
				return nil, err
			}
			field = cmp.Or(field, fieldOfName(name))
			isFinal = isFinal && field != ""
			byField[field] = append(byField[field], name)
		}
		for _, field := range addressFields {
			if _, exists := sch.Attr(field); exists || byField[field] == nil || slices.Contains(decided, field) {
				continue
			}
			decided = append(decided, field)
			if len(byField[field]) == 1 {
				now.byField[field] = byField[field][0]
			}
		}
	}
	if isFinal { // else an attribute has no values yet
		w.addressNames.Store(base, now)
	}
	return now.byField, nil
}

// AddressOption returns the attribute that the option address of a source stands for, or "". byField is from AddressAttributes.
func AddressOption(src *catalog.Source, byField map[string]string) string {
	return cmp.Or(byField[src.Options[OptionAddress]], src.Options[OptionAddress])
}

// addressCandidates returns the TEXT attributes that a channel, a source or a suppression takes for addresses, and then those with the
// name of one. It returns none if the base has both fields.
func (w *Writer) addressCandidates(sch *schema.Schema) [][]string {
	lacksField := slices.ContainsFunc(addressFields, func(field string) bool {
		_, exists := sch.Attr(field)
		return !exists
	})
	if !lacksField {
		return nil
	}
	used := w.creatingAttributes(sch.Base)
	for i := range sch.Channels {
		used = append(used, sch.Channels[i].Address)
	}
	suppressions := w.node.Catalog().Suppressions(sch.Base)
	var declared, named []string
	for i := range sch.Attrs {
		switch a := &sch.Attrs[i]; {
		case a.Type != textType || slices.Contains(addressFields, a.Name):
		case slices.Contains(used, a.Name) || suppressions.Covers(a.Name):
			declared = append(declared, a.Name)
		case fieldOfName(a.Name) != "":
			named = append(named, a.Name)
		}
	}
	return [][]string{declared, named}
}

// fieldOfName returns the field that a name spells, whatever its case and separators, or "".
func fieldOfName(name string) string {
	if first := name[0] | ('a' - 'A'); first != 'e' && first != 'p' { // each request of a tracking source asks about all attributes
		return ""
	}
	switch strings.ToLower(nameSeparators.Replace(name)) {
	case "email", "emailaddress":
		return preset.KeyEmail
	case fieldPhone:
		return fieldPhone
	}
	return ""
}

var nameSeparators = strings.NewReplacer("-", "", "_", "", " ", "")

// fieldOfValues returns the field whose addresses most of the first values of an attribute are, or "".
func (w *Writer) fieldOfValues(ctx context.Context, sch *schema.Schema, attribute string) (string, error) {
	name := phrase.WholeName(attribute)
	rows, err := w.queryBase(ctx, sch, "SELECT "+name+" FROM contacts WHERE "+name+" <> '' LIMIT 100")
	counts := map[string]int{}
	for _, values := range rows {
		if text := values[0].S; strings.Contains(text, "@") {
			counts[preset.KeyEmail]++
		} else if storage.IsRememberedAddress([]byte(text), true) {
			counts[fieldPhone]++
		}
	}
	for field, count := range counts {
		if 2*count > len(rows) {
			return field, err
		}
	}
	return "", err
}

// checkAddressIsClear refuses the option address = email if it would make a second attribute beside one that has e-mail addresses. These
// may be the contacts' own, or those of other people, such as their managers.
func (w *Writer) checkAddressIsClear(ctx context.Context, d *catalog.SourceDefinition, sch *schema.Schema) error {
	if _, exists := sch.Attr(preset.KeyEmail); exists || d.Options[OptionAddress] != preset.KeyEmail {
		return nil
	}
	byField, err := w.AddressAttributes(ctx, sch.Base)
	for i := 0; i < len(sch.Attrs) && err == nil && byField[preset.KeyEmail] == ""; i++ {
		var field string
		if sch.Attrs[i].Type == textType {
			field, err = w.fieldOfValues(ctx, sch, sch.Attrs[i].Name)
		}
		if name := sch.Attrs[i].Name; field == preset.KeyEmail {
			return diag.New(diag.Invalid, diag.Span{}, "the base has no attribute email, and %s has e-mail addresses", phrase.WholeName(name)).
				WithHint("if these are the contacts' own, write address = %s; if not, first run CREATE ATTRIBUTE email TEXT PERSONAL", phrase.Text(name))
		}
	}
	return err
}

// WithAddressAttributes returns the definition of a shop's source with entries in its list that write AddressAttributes. It leaves a
// field alone that the list has decided on, and so any other source. It may refuse a tracking source.
func (w *Writer) WithAddressAttributes(ctx context.Context, stmt *ast.CreateSource, sch *schema.Schema, opt bind.Options) (*ast.CreateSource, error) {
	opt.Differs = nil // the caller binds it again
	d, err := Define(stmt, w.node.Catalog().Source(sch.Base, stmt.Name.Name), sch, opt)
	if err != nil {
		return nil, err
	}
	if stmt.Into == nil {
		return stmt, w.checkAddressIsClear(ctx, d, sch)
	}
	spec, err := newSpec(stmt, d)
	if err != nil || spec.provider == nil || !spec.provider.HasCustomers() {
		return stmt, err
	}
	byField, err := w.AddressAttributes(ctx, sch.Base)
	written := spec.provider.attributes(sch)
	extended := *stmt
	for _, field := range addressFields {
		attribute := byField[field]
		makesSecond := slices.ContainsFunc(written, func(a customerAttribute) bool { return a.name == field })
		isListed := assigns(stmt.Copy(), field) || assigns(stmt.Copy(), attribute) || d.FindsBy == field
		if attribute != "" && makesSecond && !isListed {
			extended.Map = append(slices.Clip(extended.Map),
				ast.Assign{Name: nameOf(attribute), X: new(nameOf(field))}, ast.Assign{Name: nameOf(field), X: &ast.Literal{Kind: ast.LitNull}})
		}
	}
	if len(extended.Map) == len(stmt.Map) {
		return stmt, err
	}
	return &extended, err
}

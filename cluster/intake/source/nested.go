package source

import (
	"context"
	"slices"
	"strconv"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

// Tracking flattens nested traits: {"address": {"city": …}} becomes the attribute address_city. A later {"address": null} must clear
// that attribute, so the catalog records which attributes came from which object.

// NestedTraits returns the nested traits that the sources of a base have recorded.
func (w *Writer) NestedTraits(base schema.BaseID) (all []catalog.NestedTrait) {
	for _, src := range w.node.Catalog().Sources(base) {
		all = append(all, src.Nested...)
	}
	return all
}

// NoteNested records nested traits in the catalog, up to a limit. It skips those whose attribute was not created.
func (w *Writer) NoteNested(ctx context.Context, src *catalog.Source, traits []catalog.NestedTrait) error {
	if len(traits) == 0 || !w.node.KnowsOrder() {
		return nil
	}
	sch, _, err := w.schemasOf(src)
	now := w.node.Catalog().SourceByID(src.Base, src.ID)
	if err != nil || now == nil {
		return err
	}
	traits = slices.DeleteFunc(slices.Clone(traits), func(t catalog.NestedTrait) bool { return !catalog.SchemaName{Field: t.Attribute}.In(sch) })
	traits = traits[:min(len(traits), catalog.MaxNestedTraits-len(now.Nested))]
	if len(traits) == 0 {
		return nil
	}
	return w.node.ChangeSource(ctx, sch, catalog.OpNoteNested, &catalog.SourceChange{Name: src.Name, ID: src.ID, Nested: traits})
}

// Texts reads a TEXT or INT attribute of some contacts, as text by id. Contacts without a value are left out.
func (w *Writer) Texts(ctx context.Context, src *catalog.Source, attribute string, ids []string) (map[string]string, error) {
	sch, _, err := w.schemasOf(src)
	if err != nil {
		return nil, err
	}
	texts := map[string]string{}
	a, _ := sch.Attr(attribute)
	if a.Type != textType && a.Type != intType {
		return texts, nil
	}
	return texts, w.node.Scalars(ctx, sch, ids, []schema.AttrID{a.ID}, func(i int, v []node.Scalar) {
		if v[0].I != 0 {
			texts[ids[i]] = strconv.FormatInt(v[0].I, 10)
		} else if v[0].S != "" {
			texts[ids[i]] = v[0].S
		}
	})
}

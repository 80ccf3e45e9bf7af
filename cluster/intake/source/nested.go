package source

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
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
	if len(traits) == 0 {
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

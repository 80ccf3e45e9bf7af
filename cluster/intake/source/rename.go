package source

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
)

// A source follows a rename by writing the same keys of its records to the new name. What a preset or the tracking protocol names cannot
// follow, and the catalog refuses its rename.

var errRewritten = errors.New("the source has followed a rename meanwhile")

// rewritten returns the newest state of a source if that has followed a rename since, and otherwise nil.
func (w *Writer) rewritten(src *catalog.Source) *catalog.Source {
	if now := w.node.Catalog().SourceByID(src.Base, src.ID); now != nil && now.Rewrites > src.Rewrites {
		return now
	}
	return nil
}

// Renamed returns the definition of a source after an attribute, a property or an event type has got a new name. It is nil if the source
// stays as it is. byName says that a key with the old name would create that name again.
func Renamed(src *catalog.Source, old catalog.SchemaName, to string) (d *catalog.SourceDefinition, byName bool, err error) {
	if src.Kind == catalog.Tracking {
		return nil, slices.Contains(src.Claimed, old), nil
	}
	d = new(src.SourceDefinition)
	provider := preset.Named(d.Options[optionPreset])
	if old.Field == "" {
		// The names of a preset's other targets follow from that of its first.
		if d.Target != old.Event || provider != nil && len(provider.Targets) > 1 {
			return nil, false, nil
		}
		d.Target = to
		return afterRewrite(d, src), false, nil
	}
	stmt, err := parse.Statement("CREATE SOURCE s WEBHOOK INTO " + lex.Quote(d.Target, '"') + " " + d.Mapping)
	if err != nil {
		return nil, false, err
	}
	list := stmt.(*ast.CreateSource).Copy()
	name := ast.Name{Parts: []ast.Ident{{Name: to, Quoted: true}}}
	if old.Event == "" && d.FindsBy == old.Field {
		d.FindsBy, list.By = to, &name
	}
	writes := provider == nil && catalog.NameIn(d.Target, old.Field) == old
	listed := slices.IndexFunc(list.Map, func(a ast.Assign) bool { return ast.Dotted(a.Name.Parts) == old.Field })
	switch byStar := writes && takesAll(list) && !slices.Contains(keysOf(list), old.Field); {
	case listed >= 0 && (writes || old.Event == "" && slices.Contains(d.Attributes, old.Field)):
		list.Map[listed].Name = name
		d.Mapped = withRenamed(d.Mapped, writes, old.Field, to)
		d.Attributes = withRenamed(d.Attributes, !writes, old.Field, to)
	case byStar && slices.Contains(src.Claimed, old) && !assigns(list, to): // it has made the name, so its records have that key
		list.Star = true
		list.Map = append(list.Map, ast.Assign{Name: name, X: &ast.Name{Parts: []ast.Ident{{Name: old.Field, Quoted: true}}}})
		d.Mapped = append(slices.Clip(d.Mapped), to)
	default:
		byName = byStar
		if d.FindsBy == src.FindsBy {
			return nil, byName, nil
		}
	}
	d.Mapping = print.Mapping(list)
	return afterRewrite(d, src), byName, nil
}

func withRenamed(names []string, applies bool, from, to string) []string {
	if i := slices.Index(names, from); applies && i >= 0 {
		names = slices.Clone(names)
		names[i] = to
	}
	return names
}

func afterRewrite(d *catalog.SourceDefinition, before *catalog.Source) *catalog.SourceDefinition {
	d.Rewrites++
	if d.Kind == catalog.Kafka {
		d.MappedAs = HowMapped(&before.SourceDefinition)
	}
	return d
}

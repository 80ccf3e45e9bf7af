package catalog

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// ChannelsOfOptOuts returns the channels for email that get the opt-outs of a shop's source. With the option channel, these are that one
// and those that read the consent which the source writes.
func ChannelsOfOptOuts(src *Source, sch *schema.Schema) (names []string) {
	named, consents := src.Options["channel"], attributesOfField(src, "email_consent")
	for _, ch := range channelsForEmail(src, sch) {
		if named == "" || named == ch.Name || readsOf(sch, ch).hasAny(consents) {
			names = append(names, ch.Name)
		}
	}
	return names
}

// channelsForEmail returns those whose address is the email of a shop's customers, or is computed from it.
func channelsForEmail(src *Source, sch *schema.Schema) (channels []*schema.Segment) {
	addresses := append(attributesOfField(src, "email"), src.FindsBy)
	for i := range sch.Channels {
		ch := &sch.Channels[i]
		value, isComputed := sch.Value(ch.Address)
		if isComputed && readsOf(sch, value).hasAny(addresses) || slices.Contains(addresses, ch.Address) {
			channels = append(channels, ch)
		}
	}
	return channels
}

// attributesOfField returns the attributes that a shop's source may write from one field of its customers.
func attributesOfField(src *Source, field string) []string {
	stmt, err := parse.Statement("CREATE SOURCE s WEBHOOK INTO " + lex.Quote(src.Target, '"') + " " + src.Mapping)
	if err != nil { // such a source writes nothing
		return nil
	}
	attributes := []string{field}
	for _, entry := range stmt.(*ast.CreateSource).Copy().Map {
		ast.Walk(entry.X, func(x ast.Expr) bool {
			if name, ok := x.(*ast.Name); ok && ast.Dotted(name.Parts) == field {
				attributes = append(attributes, ast.Dotted(entry.Name.Parts))
			}
			return true
		})
	}
	return attributes
}

// namesRead has the attributes and the channels that some definitions read, also through others.
type namesRead struct{ attributes, channels map[string]bool }

func (r namesRead) hasAny(attributes []string) bool {
	return slices.ContainsFunc(attributes, func(name string) bool { return r.attributes[name] })
}

func readsOf(sch *schema.Schema, definitions ...*schema.Segment) namesRead {
	reads := namesRead{map[string]bool{}, map[string]bool{}}
	for i := 0; i < len(definitions); i++ {
		d := definitions[i]
		if d.Address != "" {
			reads.channels[d.Name] = true
		}
		for _, id := range d.Attrs {
			if attr, ok := sch.AttrByID(id); ok {
				reads.attributes[attr.Name] = true
			}
		}
		for _, id := range d.Uses {
			if used, ok := sch.Definition(id); ok && !slices.Contains(definitions, used) {
				definitions = append(definitions, used)
			}
		}
	}
	return reads
}

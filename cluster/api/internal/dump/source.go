package dump

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/ast"
)

func (s *script) sources() {
	for _, src := range s.Sources {
		s.source(src)
		if src.Paused && src.Kind != catalog.Kafka {
			s.statement("PAUSE SOURCE ", name(src.Name))
		}
	}
}

func (s *script) source(src *catalog.Source) {
	var kind string
	switch src.Kind {
	case catalog.Tracking:
		kind = " TRACKING"
	case catalog.Webhook:
		kind = " WEBHOOK"
	case catalog.Kafka:
		kind = " FROM " + text(src.URL)
	}
	with := s.sourceOptions(src)
	switch {
	case src.Kind != catalog.Kafka:
		s.comment("The answer has a new key, which its senders need.")
	case src.Paused: // it would read its topic before a PAUSE could follow
		with.add(source.OptionPaused, "true")
	default:
		s.comment("It begins to read its topic at once.")
	}
	s.statement("CREATE SOURCE ", name(src.Name), kind, when(src.Target != "", " INTO "+name(src.Target)),
		when(src.Mapping != "", " "+src.Mapping), when(src.Where != "", " WHERE "+src.Where), with.clause())
}

// sourceOptions returns the options of a source, in the order of their names.
func (s *script) sourceOptions(src *catalog.Source) (with options) {
	for option, value := range source.OptionsToRecreate(&src.SourceDefinition, s.Schema) {
		// The option time is an expression. Every other takes its value as a text.
		if option != ast.SettingTime {
			value = text(value)
		}
		with.add(option, value)
	}
	for option, elements := range src.Lists {
		with.add(option, list(elements, text))
	}
	for _, option := range slices.Sorted(maps.Keys(src.Secrets)) {
		with.add(option, s.parameter(src.Name, option, "the source's "+option+"."))
	}
	slices.Sort(with)
	return with
}

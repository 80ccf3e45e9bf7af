package live

import (
	"maps"

	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// LengthenRetention gives the live segments of a shard that no group has each longer KEEP of a schema, without moving its clock. So no event
// expires by the shorter period when the clock catches up. Whoever enters or leaves by the change fires no trigger.
func (s *Shard) LengthenRetention(of *schema.Schema) error {
	from := s.Definitions()
	if from.names() == nil {
		return nil
	}
	names := from.names().Clone()
	if !names.LengthenRetention(of) {
		return nil
	}
	k := key{kind: namesKind}
	all := maps.Clone(from.items)
	var err error
	all[k], err = itemOf(namesKind, names, nil)
	if err != nil {
		return err
	}
	to, err := s.cfg.Cache.get(all.hash(), from, func() (items, error) { return all, nil })
	if err != nil {
		return err
	}
	silent := Operation{Cause: transition.Definition, Silent: true}
	for _, command := range s.cfg.Cache.NewUpdate(from, to, s.data.OwnView().Schema()).AllCommands() {
		if _, err := s.Command(Under(silent, command), s.Clock()); err != nil {
			return err
		}
	}
	return nil
}

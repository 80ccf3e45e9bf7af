package entity

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/musterdb/muster/cluster/marketing/systembase"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// idsPerSearch is how many entities one query looks for.
const idsPerSearch = 10_000

// place is the events of one contact in one target.
type place struct {
	holder string
	target int
}

func (p place) compare(other place) int {
	return cmp.Or(cmp.Compare(p.target, other.target), cmp.Compare(p.holder, other.holder))
}

// search finds the events of some entities among all contacts, by their property with the entity's id. So it also finds those that
// were loaded, or that a failed request has left elsewhere. A shard whose dictionary lacks the ids reads no events.
func (b *Batch) search(ctx context.Context, states []*state, found func(s *state, at place, eventID uint64)) error {
	byID := b.searchable(states)
	for target, t := range b.Preset.Targets {
		if t.EntityKey == "" {
			continue
		}
		prop, _ := b.typeOf(target).Prop(t.EntityKey)
		for page := range slices.Chunk(idValues(byID, prop.Type.Kind), idsPerSearch) {
			text := fmt.Sprintf("SELECT contact, event_id, %s FROM %s WHERE %[1]s IN %[3]s",
				t.EntityKey, lex.Quote(b.Names[target], '"'), systembase.Placeholders(0, len(page)))
			rows, err := b.Query(ctx, b.Schema, text, page...)
			if err != nil {
				return err
			}
			for _, r := range rows {
				if s := byID[idText(r[2])]; s != nil {
					found(s, place{r[0].S, target}, uint64(r[1].I))
				}
			}
		}
	}
	return nil
}

// searchable returns the entities whose events have their ids, by those.
func (b *Batch) searchable(states []*state) map[string]*state {
	byID := map[string]*state{}
	for _, s := range states {
		if b.Preset.Targets[s.Target].EntityKey != "" {
			byID[s.ID] = s
		}
	}
	return byID
}

// idValues returns the ids that a property of some kind can hold.
func idValues(byID map[string]*state, kind schema.Kind) (values []schema.Value) {
	for id := range byID {
		n, err := strconv.ParseInt(id, 10, 64)
		switch {
		case kind == schema.KindText:
			values = append(values, schema.Value{Kind: kind, S: id})
		case kind == schema.KindInt && err == nil:
			values = append(values, schema.Value{Kind: kind, I: n})
		}
	}
	return values
}

func idText(v schema.Value) string { return cmp.Or(v.S, strconv.FormatInt(v.I, 10)) }

// findOwners gives the entities for which no report names an owner the contact that has their events.
func (b *Batch) findOwners(ctx context.Context) error {
	ownerless := slices.DeleteFunc(slices.Clone(b.states), func(s *state) bool { return s.entry.Owner != "" })
	return b.search(ctx, ownerless, func(s *state, at place, _ uint64) { s.entry.Owner = cmp.Or(s.entry.Owner, at.holder) })
}

// readEvents fills the states with their stored events.
func (b *Batch) readEvents(ctx context.Context) error {
	sought := map[place]map[uint64]*state{}
	seek := func(s *state, at place, eventID uint64) {
		if sought[at] == nil {
			sought[at] = map[uint64]*state{}
		}
		sought[at][eventID] = s
	}
	if err := b.search(ctx, b.states, seek); err != nil {
		return err
	}
	// A query misses checkouts, which have no property with their id, and events that lie ahead of the clock.
	for _, s := range b.states {
		for _, r := range s.reports {
			for i := 0; s.entry.Time != 0 && i < len(r.Events); i++ {
				seek(s, place{s.entry.Owner, r.Events[i].Row.Target}, r.Events[i].ID)
			}
		}
	}
	byID := b.searchable(b.states)
	for _, at := range slices.SortedFunc(maps.Keys(sought), place.compare) {
		found, err := b.Node.EventsByID(ctx, b.Schema, at.holder, b.typeOf(at.target).ID, slices.Collect(maps.Keys(sought[at])))
		if err != nil {
			return err
		}
		for i, e := range found.Events {
			s := sought[at][e.ID]
			if e.ID == 0 {
				s = byID[idText(valueOf(e, b.Preset.Targets[at.target].EntityKey))]
			}
			if s != nil {
				s.addStored(&event{ContactEvent: e, place: at, stored: storedAs{e.ID, e.Time, found.Hashes[i]}})
			}
		}
	}
	return nil
}

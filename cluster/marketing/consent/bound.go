package consent

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage/schema"
)

// baseState is what a node remembers of a base's record.
type baseState struct {
	keeper  keeper
	watched atomic.Pointer[watched]
	// followed is a schema that the caches were seen to follow, and whose consents read no list.
	followed atomic.Pointer[schema.Schema]
	// idle has, by name, a bound *channel that no sender is using.
	idle sync.Map
}

// watched is what the shards follow under a schema.
type watched struct {
	sch    *schema.Schema
	inputs []engine.Inputs
	isTold atomic.Bool // the keeper has told the shards
}

func stateOf(n *node.Node, sch *schema.Schema) *baseState {
	state, exists := node.RecordWriters(n).Load(sch.Base)
	if !exists {
		state, _ = node.RecordWriters(n).LoadOrStore(sch.Base, &baseState{keeper: keeper{Record: Of(n, sch)}})
	}
	return state.(*baseState)
}

// borrowChannel binds a declared channel only if the node has none at hand for the schema. The caller may use it until it calls giveBack.
func (r Record) borrowChannel(definition *schema.Segment) (_ *channel, giveBack func(), err error) {
	idle := &stateOf(r.node, r.base).idle
	found, _ := idle.LoadAndDelete(definition.Name)
	ch, isBound := found.(*channel)
	if !isBound || ch.boundTo != r.base || ch.readsBeyondSchema() {
		ch, err = r.bindChannel(definition, r.base)
	}
	return ch, func() { idle.Store(definition.Name, ch) }, err
}

// boundChannels is all of a schema.
type boundChannels struct {
	sch *schema.Schema
	all []*channel
	// identity changes when the shards must read anything otherwise.
	identity string
}

func (r Record) bindAll() (*boundChannels, error) {
	sch := r.schema()
	all, err := r.channelsIn(sch)
	if err != nil {
		return nil, err
	}
	b := &boundChannels{sch: sch, all: all}
	var parts []any
	for _, ch := range b.all {
		parts = append(parts, ch.built.Definition)
		for _, id := range ch.inputs.Attrs {
			attr, _ := b.sch.AttrByID(id)
			parts = append(parts, id, attr.Type)
		}
		for _, id := range ch.inputs.Events {
			if ev, exists := b.sch.EventByID(id); exists {
				for _, p := range ev.Props {
					parts = append(parts, p.ID, p.Type)
				}
			}
		}
	}
	// The shards have the texts too, and an erasure may have been the reason to change one.
	for _, definition := range b.sch.ReadBy(b.sch.Channels) {
		parts = append(parts, definition.Text)
	}
	if parts != nil {
		b.identity = hashOf(parts...)
	}
	return b, nil
}

func (k *keeper) bindChannels() (err error) {
	if k.bound == nil || k.bound.sch != k.schema() || slices.ContainsFunc(k.bound.all, (*channel).readsBeyondSchema) {
		k.bound, err = k.bindAll()
	}
	return err
}

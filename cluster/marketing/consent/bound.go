package consent

import (
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/internal/consentlog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// baseState is what a node remembers of a base's record.
type baseState struct {
	keeper  keeper
	watched atomic.Pointer[watched]
	// followed is a schema that the caches were seen to follow, and whose consents read no list.
	followed atomic.Pointer[schema.Schema]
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

// wholeChannel is a channel with all terms of its consent.
type wholeChannel struct {
	*channel
	rows   channelplan.Rows
	inputs engine.Inputs
	table  schema.TableID // of its cache
	built  built
}

func (r Record) bindWhole(definition *schema.Segment, sch *schema.Schema) (*wholeChannel, error) {
	whole, err := channelplan.Bind(definition, sch, bind.Options{Clock: r.node.Clock(sch), Tables: r.node.Tables(sch)})
	if err != nil {
		return nil, err
	}
	ch := &wholeChannel{
		channel: &channel{Record: r, definition: definition, boundTo: sch, address: whole.Address, consent: whole.Consent},
		rows:    whole.Rows, inputs: consentlog.InputsOf(&whole), table: sch.Refusals(definition.Name),
	}
	address := definition.Address
	if whole.Address.IsStored {
		address = plan.String(whole.Address.Text)
	}
	ch.built.Definition = hashOf(ch.table, address, ch.consentTopic(), channelplan.Topic(whole.Rows.No), definition.ConsentOfContact)
	ch.built.Lists = whole.Rows.Lists
	if whole.Rows.Listed != nil { // their plans differ with each version of a list
		ch.built.Definition = hashOf(ch.built.Definition, definition.Text)
	}
	return ch, nil
}

func hashOf(parts ...any) string {
	return strconv.FormatUint(xxh3.HashString(fmt.Sprintln(parts...)), 36)
}

// everybody returns a channel by which contacts can be found in a base that has none.
func (r Record) everybody() (*wholeChannel, error) {
	return r.bindWhole(&schema.Segment{Address: "id", Text: "TRUE"}, r.schema())
}

func (ch *wholeChannel) name() string { return ch.definition.Name }

// mayDecline says whether the data of one contact can close an address for others.
func (ch *wholeChannel) mayDecline() bool {
	return !ch.definition.ConsentOfContact && (ch.consent.IsOneTerm || ch.rows.Declines != nil || ch.rows.Latest != nil)
}

// boundChannels is all of a schema.
type boundChannels struct {
	sch *schema.Schema
	all []*wholeChannel
	// identity changes when the shards must read anything otherwise.
	identity string
}

func (r Record) bindAll() (*boundChannels, error) {
	b := &boundChannels{sch: r.schema()}
	var parts []any
	for i := range b.sch.Channels {
		ch, err := r.bindWhole(&b.sch.Channels[i], b.sch)
		if err != nil {
			return nil, err
		}
		b.all = append(b.all, ch)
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
	readsMore := func(ch *wholeChannel) bool { return !ch.isIndexed() || ch.rows.Listed != nil }
	if k.bound == nil || k.bound.sch != k.schema() || slices.ContainsFunc(k.bound.all, readsMore) {
		k.bound, err = k.bindAll()
	}
	return err
}

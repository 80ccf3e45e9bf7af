package consent

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/internal/consentlog"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// channel is the definition of a channel, bound. One goroutine at a time may use it.
type channel struct {
	Record
	definition *schema.Segment
	dropped    *channelplan.Dropped // nil outside of a merge

	boundTo *schema.Schema
	address channelplan.Address
	consent channelplan.Consent
	rows    channelplan.Rows
	inputs  engine.Inputs
	topic   string         // identifies the consent under which a withdrawal in attributes was read
	table   schema.TableID // of its cache
	built   built
}

// bindChannel takes a definition that need not be declared.
func (r Record) bindChannel(definition *schema.Segment, sch *schema.Schema) (*channel, error) {
	ch := &channel{Record: r, definition: definition}
	return ch, ch.bindTo(sch)
}

// declared returns the channel of a table, or nil if that has none.
func (r Record) declared(name string) (*channel, error) {
	sch := r.schema()
	definition, ok := sch.Channel(name)
	if !ok || name == commonTable {
		return nil, nil
	}
	return r.bindChannel(definition, sch)
}

// channels returns the declared channels.
func (r Record) channels() ([]*channel, error) { return r.channelsIn(r.schema()) }

func (r Record) channelsIn(sch *schema.Schema) (all []*channel, _ error) {
	for i := range sch.Channels {
		ch, err := r.bindChannel(&sch.Channels[i], sch)
		if err != nil {
			return nil, err
		}
		all = append(all, ch)
	}
	return all, nil
}

// everybody returns a channel by which contacts can be found in a base that has none.
func (r Record) everybody() (*channel, error) {
	return r.bindChannel(&schema.Segment{Address: "id", Text: "TRUE"}, r.schema())
}

func (ch *channel) bind() error { return ch.bindTo(ch.schema()) }

func (ch *channel) bindTo(sch *schema.Schema) error {
	opt := bind.Options{Clock: ch.node.Clock(sch), Tables: ch.node.Tables(sch)}
	plans, err := channelplan.Bind(ch.definition, sch, opt)
	if err == nil && ch.dropped != nil {
		plans.Consent, err = channelplan.BindDroppedConsent(ch.definition, plans.Address, *ch.dropped, sch, opt)
	}
	if err != nil {
		return err
	}
	ch.boundTo, ch.address, ch.consent, ch.rows = sch, plans.Address, plans.Consent, plans.Rows
	ch.inputs, ch.topic, ch.table = consentlog.InputsOf(&plans), channelplan.Topic(plans.Consent.No), sch.Refusals(ch.name())
	ch.built = ch.toBuild()
	return nil
}

// toBuild identifies what the channel's cache must follow.
func (ch *channel) toBuild() built {
	address := ch.definition.Address
	if ch.address.IsStored {
		address = plan.String(ch.address.Text)
	}
	b := built{Definition: hashOf(ch.table, address, ch.topic, channelplan.Topic(ch.rows.No), ch.definition.ConsentOfContact), Lists: ch.rows.Lists}
	b.IsClosed = ch.definition.Text == schema.NobodyConsents
	if ch.rows.Listed != nil { // their plans differ with each version of a list
		b.Definition = hashOf(b.Definition, ch.definition.Text)
	}
	if !ch.address.IsStored {
		b.Lists += ch.versionOfAddress()
	}
	return b
}

// versionOfAddress changes with all that a named value reads besides the data of its contact. No shard logs such a change.
func (ch *channel) versionOfAddress() string {
	sch := ch.boundTo
	value, isNamed := sch.Value(ch.definition.Address)
	if !isNamed {
		return ""
	}
	var parts []any
	for _, d := range sch.ReadBy([]schema.Segment{*value}) {
		parts = append(parts, d.Text, d.Attr)
		for _, id := range d.Tables {
			// A cache changes with each rebuild, which would then never end.
			if !slices.ContainsFunc(sch.Tables, func(t schema.Table) bool { return t.ID == id && t.Refusals }) {
				parts = append(parts, id, ch.node.Tables(sch).Table(id).Version())
			}
		}
	}
	return hashOf(parts...)
}

func hashOf(parts ...any) string {
	return strconv.FormatUint(xxh3.HashString(fmt.Sprintln(parts...)), 36)
}

func (ch *channel) name() string { return ch.definition.Name }

// refusals returns the channel's own table as it is now.
func (ch *channel) refusals() *tables.Table { return ch.Record.table(ch.name()) }

// isIndexed says whether the shards can read single contacts without a query.
func (ch *channel) isIndexed() bool { return ch.address.IsStored && ch.dropped == nil }

// readsBeyondSchema says whether the plans may be outdated under the same schema, by the clock or by a list.
func (ch *channel) readsBeyondSchema() bool { return !ch.isIndexed() || ch.rows.Listed != nil }

// hasDeclines says whether attributes that have always said no block the other contacts at their address.
func (ch *channel) hasDeclines() bool { return ch.consent.IsOneTerm && !ch.definition.ConsentOfContact }

// mayDecline says whether any data of one contact can close an address for others.
func (ch *channel) mayDecline() bool {
	return !ch.definition.ConsentOfContact && (ch.consent.IsOneTerm || ch.rows.Declines != nil || ch.rows.Latest != nil)
}

func (ch *channel) hasAddressOf(other *channel) bool {
	return plan.String(ch.address.Text) == plan.String(other.address.Text)
}

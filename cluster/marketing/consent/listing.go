package consent

import (
	"context"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The record has only hashes. To list it as names.ChoicesTable, one scan finds the contacts whose ids and addresses these are.

// Estimates of what a listing holds, in bytes.
const (
	listedContactBytes = 160 // on one channel, without its texts
	listedRowBytes     = 120 // the marks of a stored row
)

// Selection narrows a listing. An empty field stands for all.
type Selection struct{ Channel, Contact string }

// Tables returns the names of the tables that a selection reads.
func (s Selection) Tables(sch *schema.Schema) []string {
	return slices.DeleteFunc(tableNames(sch), func(name string) bool { return s.Channel != "" && (name != s.Channel || name == commonTable) })
}

// Listing is the record at one moment.
type Listing []*listedTable

type listedTable struct {
	name       string
	definition *schema.Segment // nil unless its channel is declared
	facts      storedFacts
	rules      *reach.Rules
	cache      *tables.Table
	contacts   []listedContact // those with a row for the person or an address
	isPartial  bool            // other contacts were not looked for
}

type listedContact struct {
	id     string
	person int64
	// addresses has that on the table's channel, unless it is blank. Without a declared channel, it has those on all others.
	addresses []listedAddress
}

type listedAddress struct {
	scalar.Address
	text string
}

// List reads a selection under no mask. reserve is told of the bytes that the listing takes.
func (r Record) List(ctx context.Context, s Selection, reserve func(bytes int64) error) (all Listing, _ error) {
	rows := r.node.Tables(r.schema())
	if err := r.checkExists(); err != nil {
		return nil, err
	}
	facts := factsIn(r.schema(), rows)
	for _, name := range s.Tables(r.base) {
		t := &listedTable{name: name, facts: facts, rules: facts.On(channelOf(name)), cache: rows.Table(r.base.Refusals(name)), isPartial: s.Contact != ""}
		if name != commonTable {
			t.definition, _ = r.base.Channel(name)
		}
		all = append(all, t)
		if t.isPartial {
			continue
		}
		if err := reserve(int64(max(t.cache.Len(), rows.Facts().Len())) * listedRowBytes); err != nil {
			return nil, err
		}
	}
	q, err := r.selectAddresses(s.Contact)
	if err != nil || all == nil {
		return nil, err
	}
	return all, r.node.Select(ctx, q, r.base, func(rec arrow.Record) error {
		var bytes int64
		for _, t := range all {
			bytes += t.addContacts(rec, r.base.Channels)
		}
		return reserve(bytes)
	})
}

// selectAddresses plans the id and the address on each channel, of one contact or of all.
func (r Record) selectAddresses(id string) (*plan.Query, error) {
	opt := bind.Options{Clock: r.node.Clock(r.base), Tables: r.node.Tables(r.base)}
	q, err := bind.Rows(bind.ContactsTable, nil, r.base, opt)
	if err != nil {
		return nil, err
	}
	for i := range r.base.Channels {
		address, err := channelplan.BindAddress(&r.base.Channels[i], r.base, opt)
		if err != nil {
			return nil, err
		}
		q.Items = append(q.Items, plan.Item{X: address.Text})
	}
	q.Visible = len(q.Items)
	if id != "" {
		q.Where = &plan.In{X: idOfContact(), Values: []schema.Value{{Kind: schema.KindText, S: id}}}
	}
	return q, nil
}

// addContacts takes some rows of selectAddresses, and returns the bytes that it keeps of them.
func (t *listedTable) addContacts(rec arrow.Record, channels []schema.Segment) (bytes int64) {
	ids := rec.Column(0).(*array.String)
	var addresses []listedAddress
	for row := range ids.Len() {
		addresses = addresses[:0]
		for i := range channels {
			if t.definition != nil && t.name != channels[i].Name {
				continue
			}
			text := rec.Column(1 + i).(*array.String).Value(row)
			if a := (listedAddress{scalar.AddressOf([]byte(text)), text}); a.Key != 0 && !slices.Contains(addresses, a) {
				addresses = append(addresses, a)
			}
		}
		c := listedContact{person: personKey(ids.Value(row))}
		if !t.facts.has(c.person) && !slices.ContainsFunc(addresses, t.hasRowFor) {
			continue
		}
		c.id = strings.Clone(ids.Value(row))
		bytes += int64(listedContactBytes + len(c.id))
		for _, a := range addresses {
			c.addresses = append(c.addresses, listedAddress{a.Address, strings.Clone(a.text)})
			bytes += int64(len(a.text))
		}
		t.contacts = append(t.contacts, c)
	}
	return bytes
}

func (t *listedTable) hasRowFor(a listedAddress) bool {
	return slices.ContainsFunc(a.keys(), t.facts.has) || slices.ContainsFunc(a.keys(), t.cache.HasChoices)
}

func (a listedAddress) keys() []int64 { return slices.Compact([]int64{a.Key, a.Spelled}) }

// EachRow calls use with the columns of each row of names.ChoicesTable, until it returns false. The slice is valid during the call.
func (l Listing) EachRow(use func([]schema.Value) bool) {
	var values []schema.Value
	for _, t := range l {
		for e := range t.entries {
			if e.isHidden {
				continue
			}
			values = e.appendValues(values[:0], t.name)
			if !use(values) {
				return
			}
		}
	}
}

func (e *listedChoice) appendValues(values []schema.Value, channel string) []schema.Value {
	var origin, topic string
	if e.IsFromProvider() {
		origin, topic = e.Origin, e.Topic
	} else if e.Is(tables.Undated) {
		origin = "undated list"
	}
	recorded := e.Recorded()
	// A condition on the time of one recording must not take back the others.
	if e.SpansRecordings() {
		recorded = 0
	}
	scope := "address"
	if e.isOfPerson {
		scope = "contact"
	}
	for _, text := range []string{channelOf(channel), e.contact, e.address, e.Kind.String(), e.Reason, origin, topic} {
		values = append(values, textOrNull(text))
	}
	return append(values, instantOrNull(e.Time), instantOrNull(recorded), boolValue(e.stands), textOrNull(scope), boolValue(e.Is(tables.Inherited)))
}

func textOrNull(text string) schema.Value {
	if text == "" {
		return schema.Value{}
	}
	return schema.Value{Kind: schema.KindText, S: text}
}

func instantOrNull(ms int64) schema.Value {
	if ms == 0 {
		return schema.Value{}
	}
	return schema.Value{Kind: schema.KindTimestamp, I: ms}
}

func boolValue(holds bool) schema.Value {
	if holds {
		return schema.Value{Kind: schema.KindBool, I: 1}
	}
	return schema.Value{Kind: schema.KindBool}
}

package consent

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
)

// holder is all that a channel sees of a contact.
type holder struct {
	contact
	writtenBy int64 // as in node.ChannelContact
	// These are of channelplan.Rows.
	rowsSayNo, rowsDecline, saysNo bool
	answeredAt                     int64
}

// consents says whether no part of the consent is known to be false or missing.
func (h holder) consents() bool { return h.answer == yes && !h.rowsSayNo && !h.rowsDecline }

// view has the contacts of a channel that were read for one piece of work. A later write reaches the keeper through its shard's log.
type view struct {
	*channel
	byPerson  map[int64]holder // the zero holder if there is no such contact
	byAddress map[int64][]holder
	isCrowded map[int64]bool // byAddress has only some of its holders
	// dirty has the addresses and persons whose verdicts may have changed on this channel alone.
	dirty []int64
}

func newView(ch *channel) *view {
	return &view{channel: ch, byPerson: map[int64]holder{}, byAddress: map[int64][]holder{}, isCrowded: map[int64]bool{}}
}

func (v *view) declines(h holder) bool {
	return !v.definition.ConsentOfContact && (h.answer == no && v.consent.IsOneTerm || h.rowsDecline)
}

// forRules returns some holders as the rules take them.
func (v *view) forRules(holders []holder) []reach.Holder {
	all := make([]reach.Holder, len(holders))
	for i, h := range holders {
		all[i] = reach.Holder{Person: h.Person, Medium: h.Address.Medium, Declines: v.declines(h)}
		if !v.definition.ConsentOfContact {
			all[i].SaysNo, all[i].AnsweredAt = h.saysNo, h.answeredAt
		}
	}
	return all
}

func (v *view) loadIDs(ctx context.Context, ids []string) error {
	var missing []string
	for _, id := range ids {
		person := personKey(id)
		if _, isKnown := v.byPerson[person]; !isKnown {
			v.byPerson[person] = holder{}
			missing = append(missing, id)
		}
	}
	if missing == nil {
		return nil
	}
	return v.find(ctx, node.ContactSearch{IDs: missing}, func(h holder) { v.byPerson[h.Person] = h })
}

func (v *view) loadPersons(ctx context.Context, persons []int64) error {
	var missing []int64
	for _, person := range persons {
		if _, isKnown := v.byPerson[person]; !isKnown && person != 0 {
			v.byPerson[person] = holder{}
			missing = append(missing, person)
		}
	}
	if missing == nil {
		return nil
	}
	slices.Sort(missing)
	return v.find(ctx, node.ContactSearch{Keys: missing}, func(h holder) { v.byPerson[h.Person] = h })
}

func (v *view) loadAddresses(ctx context.Context, addresses []int64) error {
	var missing []int64
	for _, address := range addresses {
		if _, isKnown := v.byAddress[address]; !isKnown && address != 0 {
			v.byAddress[address] = nil
			missing = append(missing, address)
		}
	}
	if missing == nil {
		return nil
	}
	slices.Sort(missing)
	return v.find(ctx, node.ContactSearch{Keys: missing}, func(h holder) {
		v.byPerson[h.Person] = h
		isKnown := slices.ContainsFunc(v.byAddress[h.Address.Key], func(other holder) bool { return other.Person == h.Person })
		if _, isSought := slices.BinarySearch(missing, h.Address.Key); isSought && !isKnown {
			v.byAddress[h.Address.Key] = append(v.byAddress[h.Address.Key], h)
		}
	})
}

// find visits some contacts. The keys of the search are sorted.
func (v *view) find(ctx context.Context, search node.ContactSearch, visit func(holder)) error {
	if !v.isIndexed() {
		return v.findByScan(ctx, search, visit)
	}
	search.WithIDs = v.rows.No != nil || v.rows.Declines != nil
	found, crowded, err := node.FindChannelContacts(ctx, v.node, v.boundTo, v.definition, search)
	if err != nil {
		return err
	}
	for _, address := range crowded {
		v.isCrowded[address] = true
	}
	if !search.WithIDs {
		for _, c := range found {
			visit(holder{contact: contact{c.Recipient, c.Answer}, writtenBy: c.WrittenBy})
		}
		return nil
	}
	ids, writtenBy := make([]string, len(found)), make(map[int64]int64, len(found))
	for i, c := range found {
		ids[i], writtenBy[c.Person] = c.ID, c.WrittenBy
	}
	if len(ids) == 0 {
		return nil
	}
	return v.scanHolders(ctx, amongIDs(ids), func(_ string, h holder) {
		if !h.rowsDecline {
			h.writtenBy = writtenBy[h.Person]
		}
		visit(h)
	})
}

func (v *view) findByScan(ctx context.Context, search node.ContactSearch, visit func(holder)) error {
	if search.IDs != nil {
		return v.scanHolders(ctx, amongIDs(search.IDs), func(_ string, h holder) { visit(h) })
	}
	keys := sortedKeys(search.Keys)
	return v.scanHolders(ctx, nil, func(_ string, h holder) {
		if keys.has(h.Person) || keys.has(h.Address.Key) {
			visit(h)
		}
	})
}

// sortedKeys is a set of persons and addresses, which may have all of a base.
type sortedKeys []int64

func (keys sortedKeys) has(key int64) bool {
	_, found := slices.BinarySearch(keys, key)
	return found
}

// scanHolders visits the contacts that meet a condition, or with nil all. The id is valid during the call.
func (ch *channel) scanHolders(ctx context.Context, where plan.Expr, visit func(id string, h holder)) error {
	const ofRows = 4 // the first column of channelplan.Rows
	q, err := bind.Rows(bind.ContactsTable, nil, ch.boundTo, bind.Options{Clock: ch.node.Clock(ch.boundTo)})
	if err != nil {
		return err
	}
	for _, x := range append([]plan.Expr{ch.address.Text, ch.consent.Yes, ch.consent.No, ch.rows.No, ch.rows.Declines, ch.rows.Latest}, ch.rows.Times...) {
		if x != nil {
			q.Items = append(q.Items, plan.Item{X: x})
		}
	}
	q.Visible, q.Where = len(q.Items), where
	err = ch.node.Select(linearizable(ctx), q, ch.boundTo, func(rec arrow.Record) error {
		row := 0
		visitRows(rec, func(id string, c contact) {
			visit(id, ch.withRows(holder{contact: c}, rec.Columns()[ofRows:], row))
			row++
		})
		return nil
	})
	if node.IsOutdated(ctx, ch.node, ch.boundTo, err) && ch.schema() != ch.boundTo {
		return catalog.ErrStale
	}
	return err
}

func (ch *channel) withRows(h holder, columns []arrow.Array, row int) holder {
	if ch.rows.No != nil {
		h.rowsSayNo = columns[0].(*array.Boolean).Value(row)
		columns = columns[1:]
	}
	if ch.rows.Declines != nil {
		h.rowsDecline = columns[0].(*array.Boolean).Value(row)
		columns = columns[1:]
	}
	if ch.rows.Latest == nil || columns[0].IsNull(row) {
		return h
	}
	for _, times := range columns[1:] {
		if times.IsValid(row) {
			h.answeredAt = max(h.answeredAt, int64(times.(*array.Timestamp).Value(row)))
		}
	}
	h.saysNo = h.answeredAt != 0 && !columns[0].(*array.Boolean).Value(row)
	return h
}

// sharedWithNoes returns the sorted keys of the addresses at which the data of one contact may block another.
func (v *view) sharedWithNoes(ctx context.Context) ([]int64, error) {
	if !v.mayDecline() {
		return nil, nil
	}
	var census addressCensus
	err := v.scanHolders(ctx, nil, func(_ string, h holder) { census.add(h.Address.Key, v.declines(h) || h.saysNo) })
	return census.sharedWithNoes(), err
}

// addressCensus has the address of each contact. A key has 63 bits, which leaves the lowest for a no. Buckets by the highest byte grow and
// are sorted in small pieces.
type addressCensus [256][]uint64

func (c *addressCensus) add(address int64, saysNo bool) {
	entry := uint64(address) << 1
	if saysNo {
		entry |= 1
	}
	if address != 0 {
		c[entry>>56] = append(c[entry>>56], entry)
	}
}

func (c *addressCensus) sharedWithNoes() (shared []int64) {
	for _, entries := range c {
		slices.Sort(entries)
		for i := 1; i < len(entries); i++ {
			// The noes of an address come after its other holders.
			if entries[i] == entries[i-1]|1 {
				shared = append(shared, int64(entries[i]>>1))
			}
		}
	}
	return slices.Compact(shared)
}

// withdrawal returns that of a recipient's attributes, as yet without times.
func (ch *channel) withdrawal(r scalar.Recipient) tables.Fact {
	return tables.Fact{
		Kind: tables.Withdrawal, Reason: tables.ReasonWithdrawn, Topic: ch.topic, Channel: ch.name(),
		Person: r.Person, Address: r.Address.Key, Medium: r.Address.Medium,
	}
}

var traitsOfPart = [channelplan.RowParts]tables.Traits{
	channelplan.Requirements: tables.OfRows,
	channelplan.OptOuts:      tables.OfRows | tables.OfOptOuts,
	channelplan.LastEvents:   tables.OfRows | tables.OfLastEvents,
}

// withdrawalInRows is withdrawal for some terms in events, objects and static segments.
func (ch *channel) withdrawalInRows(r scalar.Recipient, part channelplan.RowPart) tables.Fact {
	f := ch.withdrawal(r)
	f.Topic, f.Traits = ch.rows.Topic, traitsOfPart[part]
	return f
}

// pageSize returns how many of some keys are read at once. Without an index, each page costs a scan.
func (ch *channel) pageSize(ctx context.Context, keys int) int {
	const mostScans = 8
	if ch.isIndexed() {
		return pageSizeOf(ctx)
	}
	return max(pageSizeOf(ctx), keys/mostScans)
}

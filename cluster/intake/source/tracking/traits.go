package tracking

import (
	"context"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/query/bind"
)

// nestedTraits tracks which attributes were flattened from which object of traits, so that a null for the object can clear them.
type nestedTraits struct {
	load     func() []catalog.NestedTrait // reads what the catalog has recorded; it is called on first use
	known    map[catalog.NestedTrait]bool
	byObject map[string][]string
	fresh    []catalog.NestedTrait // the known ones that the catalog does not have yet
}

func (n *nestedTraits) loadOnce() {
	if n.known != nil {
		return
	}
	n.known, n.byObject = map[catalog.NestedTrait]bool{}, map[string][]string{}
	if n.load != nil {
		for _, t := range n.load() {
			n.add(t)
		}
	}
}

// add says whether a trait is new.
func (n *nestedTraits) add(t catalog.NestedTrait) bool {
	if n.known[t] {
		return false
	}
	n.known[t] = true
	n.byObject[t.Object] = append(n.byObject[t.Object], t.Attribute)
	return true
}

// note records that some cells were flattened from an object.
func (n *nestedTraits) note(object string, cells []source.Cell) {
	n.loadOnce()
	for i := range cells {
		cells[i].Objects |= 1 << len(object)
		t := catalog.NestedTrait{Attribute: cells[i].Name, Object: object}
		if cells[i].Kind != source.CellNull && len(n.fresh) < catalog.MaxNestedTraits && n.add(t) {
			n.fresh = append(n.fresh, t)
		}
	}
}

// clear appends a null for each attribute that was flattened from an object.
func (n *nestedTraits) clear(cells []source.Cell, object string) []source.Cell {
	n.loadOnce()
	for _, attribute := range n.byObject[object] {
		cells = append(cells, source.Cell{Name: attribute})
	}
	return cells
}

// identify appends the row with the traits of an identify message, and returns the address among them.
func (m *mapper) identify(when messageTime) (address string) {
	from, traits := len(m.cells), m.top("traits")
	// If the message has no traits of its own, use those in its context.
	if traits == absent || int(m.tree[traits].end) == traits+1 && (m.tree[traits].kind == object || m.tree[traits].kind == null) {
		traits = m.tree.member(m.top("context"), "traits")
	}
	m.members(m.tree, traits, "", ofTraits)
	for i := from; i < len(m.cells); i++ {
		switch c := &m.cells[i]; {
		case c.Name != m.address:
		case c.Kind == source.CellBool, len(c.Set) > 0:
			m.park("the value of %s is left out, because it is no text", c.Name)
			m.cells = slices.Delete(m.cells, i, i+1)
			i--
		default:
			c.Hint |= source.HoldsText // a telephone number may come as a number
			address = c.Text
		}
	}
	m.traitsRow(when, from)
	return address
}

// group appends the row of a group message. It begins with a null for each known trait of groups, so that nothing of the contact's previous
// group remains. keepTraitsOfGroups keeps these nulls from counting if the group is the same.
func (m *mapper) group(when messageTime) {
	id := realID(m.tree.textAt(m.top("groupId")))
	if id == "" {
		m.park("the message has no groupId")
		return
	}
	from := len(m.cells)
	m.cells = m.nested.clear(m.cells, catalog.GroupObject)
	own := len(m.cells)
	m.members(m.tree, m.top("traits"), catalog.GroupObject, ofTraits)
	m.nested.note(catalog.GroupObject, m.cells[own:])
	m.cells = append(m.cells, source.Cell{Name: catalog.GroupID, Kind: source.CellText, Text: id, Hint: source.HoldsText})
	m.traitsRow(when, from)
	m.joins = append(m.joins, groupJoin{row: len(m.rows) - 1, group: id, cells: m.rows[len(m.rows)-1].Cells, nulls: own - from})
}

func (m *mapper) traitsRow(when messageTime, from int) {
	r := source.Row{Target: bind.ContactsTable, Time: when.at, Earliest: when.earliest}
	if m.head.messageID != "" {
		r.ID = xxh3.HashString(m.head.messageID) | 1
	}
	m.row(r, from)
}

// groupJoin is a row that puts its contact into a group.
type groupJoin struct {
	row   int
	group string
	cells []source.Cell
	nulls int // how many of the first cells clear the traits of an earlier group
}

// keepTraitsOfGroups leaves it to the shards whether the leading nulls of a group row count. The rows must have their contacts.
func (b *batch) keepTraitsOfGroups(ctx context.Context, w *source.Writer, src *catalog.Source) error {
	if !w.ShardsDecideGroups() {
		return b.trimNullsByArrival(ctx, w, src)
	}
	for _, j := range b.joins {
		row := &b.rows[j.row]
		row.Cells = j.cells // an earlier attempt may have trimmed them
		row.JoinsGroup = true
		row.KnownTraits = j.nulls
	}
	return nil
}

// trimNullsByArrival removes the leading nulls from each group row whose contact is in that group already. It serves until an upgrade is
// finalized, and is exact only for messages that arrive in order.
func (b *batch) trimNullsByArrival(ctx context.Context, w *source.Writer, src *catalog.Source) error {
	if !slices.ContainsFunc(b.joins, func(j groupJoin) bool { return j.nulls > 0 }) {
		return nil
	}
	contacts := make([]string, len(b.joins))
	for i, j := range b.joins {
		contacts[i] = b.rows[j.row].Contact
	}
	groupOf, err := w.Texts(ctx, src, catalog.GroupID, contacts)
	if err != nil {
		return err
	}
	for _, j := range b.joins {
		row := &b.rows[j.row]
		// Start from all cells, since an earlier attempt may have trimmed them.
		row.Cells = j.cells
		if groupOf[row.Contact] == j.group {
			row.Cells = j.cells[j.nulls:]
		}
		groupOf[row.Contact] = j.group
	}
	return nil
}

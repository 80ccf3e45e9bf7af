package tracking

import (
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
		if own := m.addressAttributes[m.cells[i].Name]; own != "" {
			m.cells[i].Name = own
			m.cells[i].Hint |= source.HoldsText
		}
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
// group remains. The shard keeps these nulls from counting if the group is the same.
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
	row := &m.rows[len(m.rows)-1]
	row.JoinsGroup = true
	row.KnownTraits = own - from
}

func (m *mapper) traitsRow(when messageTime, from int) {
	r := source.Row{Target: bind.ContactsTable, Time: when.at, Earliest: when.earliest}
	if m.head.messageID != "" {
		r.ID = xxh3.HashString(m.head.messageID) | 1
	}
	m.row(r, from)
}

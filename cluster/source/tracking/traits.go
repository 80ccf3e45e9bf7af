package tracking

import (
	"context"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/source"
	"github.com/musterdb/muster/query/bind"
)

// groupObject is the object within which the traits of a group stand, and groupID the attribute that says whose they are.
const (
	groupObject = "group"
	groupID     = "group_id"
)

// nesting knows which attributes come from which objects of traits.
type nestedTraits struct {
	load     func() []catalog.NestedTrait // what the base's sources have noted; it is called when that is first needed
	known    map[catalog.NestedTrait]bool
	byObject map[string][]string
	fresh    []catalog.NestedTrait // are among the known ones, and not noted yet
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

// note says that some cells came from within an object.
func (n *nestedTraits) note(object string, cells []source.Cell) {
	n.loadOnce()
	for i := range cells {
		t := catalog.NestedTrait{Attribute: cells[i].Name, Object: object}
		if cells[i].Kind != source.CellNull && len(n.fresh) < catalog.MaxNestedTraits && n.add(t) {
			n.fresh = append(n.fresh, t)
		}
	}
}

// clear appends a null for each attribute that comes from within an object.
func (n *nestedTraits) clear(cells []source.Cell, object string) []source.Cell {
	n.loadOnce()
	for _, attribute := range n.byObject[object] {
		cells = append(cells, source.Cell{Name: attribute})
	}
	return cells
}

// identify makes the row of the traits, and returns the address among them.
func (m *mapper) identify(when messageTime) (address string) {
	from, traits := len(m.cells), m.top("traits")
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

// group makes a row that begins with a null for each trait of groups. keepTraitsOfGroups takes these away where the contact is
// in the group already.
func (m *mapper) group(when messageTime) {
	id := realID(m.tree.textAt(m.top("groupId")))
	if id == "" {
		m.park("the message has no groupId")
		return
	}
	from := len(m.cells)
	m.cells = m.nested.clear(m.cells, groupObject)
	own := len(m.cells)
	m.members(m.tree, m.top("traits"), groupObject, ofTraits)
	m.nested.note(groupObject, m.cells[own:])
	m.cells = append(m.cells, source.Cell{Name: groupID, Kind: source.CellText, Text: id, Hint: source.HoldsText})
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

// join is a row that puts its contact into a group.
type groupJoin struct {
	row   int
	group string
	cells []source.Cell
	nulls int // how many of the first cells clear the traits of an earlier group
}

// keepTraitsOfGroups has the rows of a batch clear the traits of a group only where the contact comes from another one. The rows
// must have their contacts.
func (b *batch) keepTraitsOfGroups(ctx context.Context, w *source.Writer, src *catalog.Source) error {
	if !slices.ContainsFunc(b.joins, func(j groupJoin) bool { return j.nulls > 0 }) {
		return nil
	}
	contacts := make([]string, len(b.joins))
	for i, j := range b.joins {
		contacts[i] = b.rows[j.row].Contact
	}
	groupOf, err := w.Texts(ctx, src, groupID, contacts)
	if err != nil {
		return err
	}
	for _, j := range b.joins {
		row := &b.rows[j.row]
		row.Cells = j.cells
		if groupOf[row.Contact] == j.group {
			row.Cells = j.cells[j.nulls:]
		}
		groupOf[row.Contact] = j.group
	}
	return nil
}

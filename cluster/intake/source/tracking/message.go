package tracking

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// batch holds mapped messages that are written together. Its maps are keyed by the index of a message.
type batch struct {
	messages []message
	senders  []source.Sender // one for each message; zero if there is no contact to find
	reasons  map[int]string  // why a message is parked
	previous map[int]string  // the previousId of an alias message, if it may be a user's id
	rows     []source.Row    // their contacts are filled in by write
	cells    []source.Cell   // the backing array of the rows' cells
}

// message is what is needed to park one.
type message struct {
	raw      string
	id       string // its messageId, or the one that was generated for it
	contact  string // the user or visitor that it names
	earliest int64  // as source.Row.Earliest; 0 if that is not known
}

// mapper turns the messages of one request into rows.
type mapper struct {
	request *Request
	arrival int64
	paths   []path
	shared  tree // the context of the batch
	// sharedErr says why the batch's context could not be used.
	sharedErr         error
	names             nameCache
	address           string            // the option address: the name of the trait with the e-mail address or telephone number
	addressAttributes map[string]string // as source.Writer.AddressAttributes
	nested            nestedTraits
	batch

	// The state of the message that is being mapped.
	tree     tree
	head     head
	elements []elements
}

// path selects a value in a message's context, which events get as the property name.
type path struct {
	keys []string
	name string
}

// elements is an array of objects among the properties of an event.
type elements struct {
	name string
	at   int
}

// defaultContextPaths are the parts of the context that events get without any option. The IP address is left out, because a property
// cannot be marked PERSONAL.
var defaultContextPaths = []string{"campaign", "locale", "page.path", "device.type"}

func newMapper(r *Request, context []string, arrival int64) *mapper {
	m := &mapper{request: r, arrival: arrival, names: nameCache{}, batch: newBatch(min(len(r.messages), batchRows))}
	for _, dotted := range slices.Concat(defaultContextPaths, context) {
		p := path{keys: strings.Split(dotted, ".")}
		for _, key := range p.keys {
			p.name = m.names.of(p.name, key)
		}
		m.paths = append(m.paths, p)
	}
	if r.context != "" {
		m.sharedErr = m.setSharedContext(r.context)
	}
	return m
}

// setSharedContext parses the context of the batch. It keeps it only if it has values that events get, and not too many bytes of them.
func (m *mapper) setSharedContext(context string) error {
	var t tree
	if err := t.parse(context); err != nil {
		return err
	}
	size := 0
	for _, p := range m.paths {
		if at := t.follow(0, p.keys); at != absent {
			for _, v := range t[at:t[at].end] {
				size += len(v.key) + len(v.text) + len(`"":,`)
			}
		}
	}
	if size > maxSharedBytes {
		return fmt.Errorf("it has more than %d bytes for each event", maxSharedBytes)
	}
	if size > 0 {
		m.shared = t
	}
	return nil
}

// park marks the current message to be parked. A message keeps its first reason.
func (m *mapper) park(format string, args ...any) {
	if i := len(m.messages) - 1; m.reasons[i] == "" {
		m.reasons[i] = fmt.Sprintf(format, args...)
	}
}

func (m *mapper) top(key string) int { return m.tree.member(0, key) }

// head has the top-level members that nearly every message is checked for. Each is empty unless it is a string or a number.
type head struct {
	typ, event, messageID, userID, anonymousID       string
	timestamp, originalTimestamp, sentAt, receivedAt string
}

func headOf(t tree) (h head) {
	for i := 1; i < len(t); i = int(t[i].end) {
		switch text := t.textAt(i); t[i].key {
		case "type":
			h.typ = text
		case "event":
			h.event = text
		case "messageId":
			h.messageID = realID(text)
		case "userId":
			h.userID = realID(text)
		case "anonymousId":
			h.anonymousID = text
		case "timestamp":
			h.timestamp = text
		case "originalTimestamp":
			h.originalTimestamp = text
		case "sentAt":
			h.sentAt = text
		case "receivedAt":
			h.receivedAt = text
		}
	}
	return h
}

// add maps one message.
func (m *mapper) add(raw string) {
	err := m.tree.parse(raw)
	// Even of a malformed message, salvage the ids. It is parked under them, and an erasure could not find it otherwise.
	if err != nil {
		m.tree.pick(raw, "userId", "anonymousId")
	} else if len(raw) > maxMessageBytes {
		err = errTooLong
	}
	m.head = headOf(m.tree)
	sender := source.Sender{User: m.head.userID, Visitor: visitor(m.head.anonymousID)}
	m.messages = append(m.messages, message{raw: raw, id: m.head.messageID, contact: cmp.Or(sender.User, sender.Visitor)})
	m.senders = append(m.senders, source.Sender{})
	switch {
	case err != nil:
		m.park("the message cannot be read: %v", err)
	case sender == source.Sender{}:
		m.park("the message has neither a userId nor an anonymousId")
	case catalog.IsVisitor(sender.User):
		m.park("the userId begins with %s, as only the ids of visitors do", catalog.VisitorPrefix)
	case max(len(sender.User), len(sender.Visitor)) > schema.MaxIDBytes:
		m.park("an id has more than %d bytes", schema.MaxIDBytes)
	default:
		m.addRows(sender)
	}
	// A rejected anonymous message still gets a sender. So it is parked under the device's owner, and is erased with that contact.
	if at := &m.senders[len(m.senders)-1]; *at == (source.Sender{}) && sender.User == "" && source.ValidID(sender.Visitor) {
		*at = source.Sender{Visitor: sender.Visitor, Time: m.arrival}
	}
}

func visitor(anonymousID string) string {
	if realID(anonymousID) == "" {
		return ""
	}
	return catalog.VisitorPrefix + anonymousID
}

// addRows appends the rows of the current message, by its type, and sets its sender.
func (m *mapper) addRows(sender source.Sender) {
	when := m.time()
	sender.Time, sender.Earliest = when.at, when.earliest
	if when.earliest != source.Untimed {
		m.messages[len(m.messages)-1].earliest = when.earliest
	}
	switch typ := cmp.Or(m.head.typ, m.request.typ); strings.ToLower(typ) {
	case "track":
		m.event(m.names.of("", m.head.event), when)
	case "page", "screen":
		m.event(strings.ToLower(typ), when, "category", "name")
	case "identify":
		sender.Address = m.identify(when)
	case "group":
		m.group(when)
	case "alias":
		sender = m.alias(sender)
	default:
		m.park("the type of the message is none of identify, track, page, screen, group and alias")
	}
	m.senders[len(m.senders)-1] = sender
}

// row appends a row with the cells m.cells[from:]. A cell whose name is that of a built-in column gets the prefix own_.
func (m *mapper) row(r source.Row, from int) {
	r.Cells = m.cells[from:len(m.cells):len(m.cells)]
	r.Message = len(m.messages) - 1
	for i := range r.Cells {
		switch name := &r.Cells[i].Name; {
		case r.Target == bind.ContactsTable && *name == "id",
			r.Target != bind.ContactsTable && (*name == "time" || *name == "contact" || *name == "event_id"):
			*name = "own_" + *name
		}
	}
	m.rows = append(m.rows, r)
}

// event appends an event with the message's context, its properties, and the given top-level members, in that order. If two cells have the
// same name, the later wins.
func (m *mapper) event(name string, when messageTime, members ...string) {
	if name == "" || name == bind.ContactsTable {
		m.park("the event has no name of 1 to %d letters and digits, or is called %s", maxNameBytes, bind.ContactsTable)
		return
	}
	if !when.plausible {
		m.park("the event has the time of its arrival, because its own is no instant of ISO 8601 between 1970 and tomorrow")
	}
	msg := &m.messages[len(m.messages)-1]
	// The server retries writes itself, and without an id the event would be stored twice.
	if msg.id == "" {
		msg.id = rand.Text()
	}
	from := len(m.cells)
	m.context()
	m.elements = m.elements[:0]
	m.members(m.tree, m.top("properties"), "", ofEvent)
	for _, key := range members {
		if i := m.top(key); m.tree.textAt(i) != "" {
			m.cell(m.tree, i, key, ofElement)
		}
	}
	m.row(source.Row{Target: name, Time: when.at, Earliest: when.earliest, ID: scalar.HashKey(msg.id)}, from)
	m.elementEvents(m.rows[len(m.rows)-1], msg.id)
}

// context adds the cells of the selected paths. The message's own context takes precedence over that of its batch.
func (m *mapper) context() {
	if m.sharedErr != nil {
		m.park("the context of the batch is left out: %v", m.sharedErr)
	}
	own := m.top("context")
	for _, p := range m.paths {
		t, at := m.tree, m.tree.follow(own, p.keys)
		if at == absent && m.shared != nil {
			t, at = m.shared, m.shared.follow(0, p.keys)
		}
		if at != absent {
			m.cell(t, at, p.name, ofContext)
		}
	}
}

func (t tree) follow(from int, path []string) int {
	for _, key := range path {
		from = t.member(from, key)
	}
	return from
}

// elementEvents appends an event for each element of the parent event's arrays of objects, such as the products of an order. Their ids are
// derived from the message's id and their index, so a retry gives the same ones.
func (m *mapper) elementEvents(parent source.Row, id string) {
	if len(m.elements) == 0 {
		return
	}
	var inherited []source.Cell
	for _, c := range parent.Cells {
		switch {
		case !isInherited(c.Name):
		case c.Kind == source.CellSet || len(c.Text) > maxInheritedBytes:
			m.park("the events of elements lack the %s, because it is an array or has more than %d bytes", c.Name, maxInheritedBytes)
		default: // each name once, however often the message has it
			inherited = slices.DeleteFunc(inherited, func(earlier source.Cell) bool { return earlier.Name == c.Name })
			inherited = append(inherited, c)
		}
	}
	made := 0
	for _, list := range m.elements {
		name := m.names.of(parent.Target, list.name)
		for i, index := list.at+1, 0; i < int(m.tree[list.at].end); i, index = int(m.tree[i].end), index+1 {
			made++
			if name == "" || m.tree[i].kind != object || made > maxElements {
				m.park("elements of %s are left out: they are no objects, more than %d, or the name of their events is too long", list.name, maxElements)
				continue
			}
			from := len(m.cells)
			m.cells = append(m.cells, inherited...)
			m.members(m.tree, i, "", ofElement)
			own := scalar.HashKey(id + "/" + strconv.Itoa(index))
			m.row(source.Row{Target: name, Time: parent.Time, Earliest: parent.Earliest, ID: own, Element: index + 1}, from)
		}
	}
}

// alias returns the link that an alias message asks for, or the zero sender if it is invalid.
func (m *mapper) alias(sender source.Sender) source.Sender {
	previous := realID(m.tree.textAt(m.top("previousId")))
	switch was := cmp.Or(visitor(previous), sender.Visitor); {
	case sender.User == "" || was == "" || len(was) > schema.MaxIDBytes:
		m.park("an alias needs a userId and a previousId of at most %d bytes", schema.MaxIDBytes-len(catalog.VisitorPrefix))
		return source.Sender{}
	case was == sender.Visitor, previous == sender.User:
	default:
		// The previousId is taken for a device id. parkAliasesOfUsers will check that it is not a user's.
		sender.Visitor = was
		m.previous[len(m.messages)-1] = previous
	}
	return sender
}

// valueScope says in which part of a message a value stands. That decides its type hints, and what its arrays become.
type valueScope uint8

const (
	ofEvent valueScope = iota
	ofElement
	ofContext
	ofTraits
)

// members adds a cell for each member of the object at index of, which may be absent or null. within is the prefix of their names.
func (m *mapper) members(t tree, of int, within string, scope valueScope) {
	if of == absent || t[of].kind == null || t[of].kind == array && int(t[of].end) == of+1 { // PHP writes [] for {}
		return
	}
	if t[of].kind != object {
		m.park("the properties or traits are left out, because they are no object")
		return
	}
	for i := of + 1; i < int(t[of].end); i = int(t[i].end) {
		m.cell(t, i, m.names.of(within, t[i].key), scope)
	}
}

var cellKinds = [...]source.CellKind{null: source.CellNull, boolean: source.CellBool, number: source.CellNumber, text: source.CellText}

// cell adds the cells for the value at an index. An object is flattened, and an array of scalars becomes a set. An array of objects is
// allowed only among an event's properties, where it is noted for elementEvents.
func (m *mapper) cell(t tree, at int, name string, scope valueScope) {
	switch v := &t[at]; {
	case name == "":
		m.park("a value is left out, because its key makes no name of 1 to %d letters and digits", maxNameBytes)
	case v.kind == object:
		from := len(m.cells)
		m.members(t, at, name, scope)
		if scope == ofTraits {
			m.nested.note(name, m.cells[from:])
		}
	case v.kind != array:
		m.scalar(source.Cell{Name: name, Kind: cellKinds[v.kind], Text: v.text}, scope)
	case scope == ofEvent && int(v.end) > at+1 && t[at+1].kind == object:
		m.elements = append(m.elements, elements{name, at})
	default:
		m.set(t, at, name)
	}
}

// scalar adds a cell with a single value. A null trait also clears the attributes that were flattened from an object of that name.
func (m *mapper) scalar(c source.Cell, scope valueScope) {
	switch {
	case scope == ofContext:
		c.Hint = contextHint(&c)
	case scope != ofTraits:
		c.Hint = propertyHint(c.Name)
	case c.Kind == source.CellNull && len(m.cells) < maxCells:
		m.cells = m.nested.clear(m.cells, c.Name)
	}
	m.cells = append(m.cells, c)
}

func (m *mapper) set(t tree, at int, name string) {
	c := source.Cell{Name: name, Kind: source.CellSet}
	for _, v := range t[at+1 : t[at].end] {
		if v.kind == object || v.kind == array {
			m.park("the value of %s is left out, because it is an array that holds objects or arrays", name)
			return
		}
		if v.kind != null {
			c.Set = append(c.Set, v.text)
		}
	}
	m.cells = append(m.cells, c)
}

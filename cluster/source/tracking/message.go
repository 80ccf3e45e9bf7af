package tracking

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/source"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// batch is what some messages have become.
type batch struct {
	messages []message
	senders  []source.Sender // of each message; none for one of a user that makes neither rows nor a link
	reasons  map[int]string  // why a message is parked
	previous map[int]string  // of an alias: the id that it gives up, if that may be a user's
	rows     []source.Row    // without their contacts
	cells    []source.Cell
}

// message is what is needed to park one.
type message struct {
	raw     string
	id      string // its own, or the one that its events were given
	contact string // that it names
}

// mapper turns the messages of one request into rows.
type mapper struct {
	request *Request
	arrival int64
	paths   []path
	shared  tree // the context of the batch
	// sharedFault says why the batch has a context that is not used.
	sharedFault error
	names       names
	batch

	// Of the message at hand.
	tree     tree
	head     head
	elements []elements
}

// path is a place in the context whose value events get.
type path struct {
	keys []string
	name string
}

// elements is an array of objects among the properties of an event.
type elements struct {
	name string
	at   int
}

// usualPaths are what events get of the context without an option. The IP address is not among them: a property cannot be PERSONAL.
var usualPaths = []string{"campaign", "locale", "page.path", "device.type"}

func newMapper(r *Request, context []string, arrival int64) *mapper {
	m := &mapper{request: r, arrival: arrival, names: names{}, batch: newBatch(min(len(r.messages), rowsAtOnce))}
	for _, dotted := range slices.Concat(usualPaths, context) {
		p := path{keys: strings.Split(dotted, ".")}
		for _, key := range p.keys {
			p.name = m.names.of(p.name, key)
		}
		m.paths = append(m.paths, p)
	}
	if r.context != "" {
		m.sharedFault = m.share(r.context)
	}
	return m
}

// share takes the context of the batch, unless it has nothing for events.
func (m *mapper) share(context string) error {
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

// park gives the message at hand a reason to be parked. The first stands.
func (m *mapper) park(format string, args ...any) {
	if i := len(m.messages) - 1; m.reasons[i] == "" {
		m.reasons[i] = fmt.Sprintf(format, args...)
	}
}

func (m *mapper) top(key string) int { return m.tree.member(0, key) }

// head is the members that are asked of nearly every message. Each is empty unless it is a text or a number.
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
			h.messageID = idOf(text)
		case "userId":
			h.userID = idOf(text)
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
	if err != nil { // an erasure finds the parked message only by these
		m.tree.pick(raw, "userId", "anonymousId")
	} else if len(raw) > maxMessageBytes {
		err = errTooLong
	}
	m.head = headOf(m.tree)
	sender := source.Sender{User: m.head.userID, Visitor: visitor(m.head.anonymousID)}
	m.messages = append(m.messages, message{raw, m.head.messageID, cmp.Or(sender.User, sender.Visitor)})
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
		m.store(sender)
	}
	if at := &m.senders[len(m.senders)-1]; *at == (source.Sender{}) && sender.User == "" && source.ValidID(sender.Visitor) {
		*at = source.Sender{Visitor: sender.Visitor, Time: m.arrival} // it is parked where the device's other messages go
	}
}

func visitor(anonymousID string) string {
	if idOf(anonymousID) == "" {
		return ""
	}
	return catalog.VisitorPrefix + anonymousID
}

// store makes the rows of a message that has a sender.
func (m *mapper) store(sender source.Sender) {
	var timely bool
	sender.Time, timely = m.time()
	switch typ := cmp.Or(m.head.typ, m.request.typ); strings.ToLower(typ) {
	case "track":
		m.event(m.names.of("", m.head.event), sender.Time, timely)
	case "page", "screen":
		m.event(strings.ToLower(typ), sender.Time, timely, "category", "name")
	case "identify":
		m.identify()
	case "group":
		m.group()
	case "alias":
		sender = m.alias(sender)
	default:
		m.park("the type of the message is none of identify, track, page, screen, group and alias")
	}
	m.senders[len(m.senders)-1] = sender
}

// clockSlack is how far a device's clock may seem to be off before its times are corrected. Some SDKs keep the first sentAt through
// minutes of retries, which would move their events.
const clockSlack = 5 * time.Minute

// time returns when the message happened. If it has a time that cannot be, that is its arrival, and not timely.
func (m *mapper) time() (ms int64, timely bool) {
	arrival := m.arrival
	if first, ok := instant(m.head.receivedAt); ok && first >= 0 { // it was parked, or is passed on
		arrival = min(arrival, first)
	}
	stamp, original := m.head.timestamp, m.head.originalTimestamp
	if stamp == "" && original == "" {
		return arrival, true
	}
	ms, ok := instant(cmp.Or(stamp, original))
	if stamp == "" || original == "" { // a timestamp beside the original one is the caller's own, or corrected already
		if sent, known := instant(cmp.Or(m.head.sentAt, m.request.sentAt)); known && max(arrival-sent, sent-arrival) > clockSlack.Milliseconds() {
			ms += arrival - sent
		}
	}
	if !ok || ms < 0 || ms > arrival+schema.MaxAheadOfClock.Milliseconds() {
		return arrival, false
	}
	return ms, true
}

// instant reads ISO 8601. Without an offset it is UTC, as the API has it.
func instant(text string) (int64, bool) {
	if len(text) < len("2006-01-02") || text[4] != '-' {
		return 0, false
	}
	if t, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return t.UnixMilli(), true
	}
	ms, err := scalar.ParseInstant(text, calendar.UTC)
	return ms, err == nil
}

// row ends a row, whose cells are those from an index on.
func (m *mapper) row(r source.Row, from int) {
	r.Cells, r.Message = m.cells[from:len(m.cells):len(m.cells)], len(m.messages)-1
	for i := range r.Cells {
		switch name := &r.Cells[i].Name; {
		case r.Target == bind.ContactsTable && *name == "id",
			r.Target != bind.ContactsTable && (*name == "time" || *name == "contact" || *name == "event_id"):
			*name = "own_" + *name
		}
	}
	m.rows = append(m.rows, r)
}

// event makes an event of the message's properties, its context and some of its own members. Of two cells with one name the later counts.
func (m *mapper) event(name string, at int64, timely bool, members ...string) {
	if name == "" || name == bind.ContactsTable {
		m.park("the event has no name of 1 to %d letters and digits, or is called %s", maxNameBytes, bind.ContactsTable)
		return
	}
	if !timely {
		m.park("the event has the time of its arrival, because its own is no instant of ISO 8601 between 1970 and tomorrow")
	}
	msg := &m.messages[len(m.messages)-1]
	if msg.id == "" { // the server's own repetitions need one
		msg.id = rand.Text()
	}
	from := len(m.cells)
	m.context()
	m.elements = m.elements[:0]
	m.members(m.tree, m.top("properties"), "", true)
	for _, key := range members {
		if i := m.top(key); m.tree.textAt(i) != "" {
			m.cell(m.tree, i, key, false)
		}
	}
	m.row(source.Row{Target: name, Time: at, ID: scalar.HashKey(msg.id)}, from)
	m.elementEvents(m.rows[len(m.rows)-1], msg.id)
}

// context adds the cells of the chosen paths. The message's own context comes before that of its batch.
func (m *mapper) context() {
	if m.sharedFault != nil {
		m.park("the context of the batch is left out: %v", m.sharedFault)
	}
	own := m.top("context")
	for _, p := range m.paths {
		t, at := m.tree, m.tree.follow(own, p.keys)
		if at == absent && m.shared != nil {
			t, at = m.shared, m.shared.follow(0, p.keys)
		}
		if at != absent {
			m.cell(t, at, p.name, false)
		}
	}
}

func (t tree) follow(from int, path []string) int {
	for _, key := range path {
		from = t.member(from, key)
	}
	return from
}

// elementEvents makes an event of each element of the arrays of objects that an event had. They get its order_id, and not its total.
func (m *mapper) elementEvents(parent source.Row, id string) {
	if len(m.elements) == 0 {
		return
	}
	var order []source.Cell
	for i := range parent.Cells {
		if parent.Cells[i].Name == "order_id" {
			order = parent.Cells[i : i+1]
		}
	}
	if len(order) > 0 && (order[0].Kind == source.CellSet || len(order[0].Text) > maxOrderIDBytes) {
		m.park("the events of elements lack the order_id, because it is an array or has more than %d bytes", maxOrderIDBytes)
		order = nil
	}
	made := 0
	for _, list := range m.elements {
		name := m.names.of(parent.Target, list.name)
		for i, index := list.at+1, 0; i < int(m.tree[list.at].end); i, index = int(m.tree[i].end), index+1 {
			if made++; name == "" || m.tree[i].kind != object || made > maxElements {
				m.park("elements of %s are left out: they are no objects, more than %d, or the name of their events is too long", list.name, maxElements)
				continue
			}
			from := len(m.cells)
			m.cells = append(m.cells, order...)
			m.members(m.tree, i, "", false)
			m.row(source.Row{Target: name, Time: parent.Time, ID: scalar.HashKey(id + "/" + strconv.Itoa(index))}, from)
		}
	}
}

func (m *mapper) identify() {
	from, traits := len(m.cells), m.top("traits")
	if traits == absent || int(m.tree[traits].end) == traits+1 && (m.tree[traits].kind == object || m.tree[traits].kind == null) {
		traits = m.tree.member(m.top("context"), "traits")
	}
	m.members(m.tree, traits, "", false)
	m.row(source.Row{Target: bind.ContactsTable}, from)
}

func (m *mapper) group() {
	id := idOf(m.tree.textAt(m.top("groupId")))
	if id == "" {
		m.park("the message has no groupId")
		return
	}
	from := len(m.cells)
	m.members(m.tree, m.top("traits"), "group", false)
	m.cells = append(m.cells, source.Cell{Name: "group_id", Kind: source.CellText, Text: id})
	m.row(source.Row{Target: bind.ContactsTable}, from)
}

// alias returns the link that the message asks for, or no sender.
func (m *mapper) alias(sender source.Sender) source.Sender {
	previous := idOf(m.tree.textAt(m.top("previousId")))
	switch was := cmp.Or(visitor(previous), sender.Visitor); {
	case sender.User == "" || was == "" || len(was) > schema.MaxIDBytes:
		m.park("an alias needs a userId and a previousId of at most %d bytes", schema.MaxIDBytes-len(catalog.VisitorPrefix))
		return source.Sender{}
	case was == sender.Visitor, previous == sender.User:
	default:
		sender.Visitor, m.previous[len(m.messages)-1] = was, previous
	}
	return sender
}

// members adds the cells of the object at an index, which may be absent or null.
func (m *mapper) members(t tree, of int, within string, ofEvent bool) {
	if of == absent || t[of].kind == null || t[of].kind == array && int(t[of].end) == of+1 { // PHP writes [] for {}
		return
	}
	if t[of].kind != object {
		m.park("the properties or traits are left out, because they are no object")
		return
	}
	for i := of + 1; i < int(t[of].end); i = int(t[i].end) {
		m.cell(t, i, m.names.of(within, t[i].key), ofEvent)
	}
}

var cellKinds = [...]source.CellKind{null: source.CellNull, boolean: source.CellBool, number: source.CellNumber, text: source.CellText}

// cell adds what the value at an index becomes. Arrays of objects have a place only among the properties of an event.
func (m *mapper) cell(t tree, at int, name string, ofEvent bool) {
	switch v := &t[at]; {
	case name == "":
		m.park("a value is left out, because its key makes no name of 1 to %d letters and digits", maxNameBytes)
	case v.kind == object:
		m.members(t, at, name, ofEvent)
	case v.kind != array:
		m.cells = append(m.cells, source.Cell{Name: name, Kind: cellKinds[v.kind], Text: v.text})
	case ofEvent && int(v.end) > at+1 && t[at+1].kind == object:
		m.elements = append(m.elements, elements{name, at})
	default:
		m.set(t, at, name)
	}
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

package source

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The write path for sources without a mapping, which are those of tracking SDKs. Their rows bring their own column names, so this file
// infers types, evolves the schema and converts the values. A message that loses a value is parked: it is also kept whole as a dead letter.

// Row is an event, or attributes of a contact, from a source without a mapping. If one of its values does not fit, the others are still
// stored, whereas a mapped record is stored whole or not at all.
type Row struct {
	Contact  string
	Origin   string // the visitor of an anonymous message, if a link sends it to another contact
	Target   string // the event type, or bind.ContactsTable
	Time     int64  // of its message, ms; from 1970 to its arrival
	Earliest int64  // the earliest time at which the message can have been made, given a wrong clock, ms; or Untimed
	ID       uint64 // the hash of the event's id, or for attributes of the message's id; 0 if there is none
	// Element is set if the row was made from an element of an array in an event: it is the position in the array, from 1. Such rows follow
	// the row of their event. It is 0 in all other rows.
	Element int
	Cells   []Cell // if two have the same name, the later wins
	Message int    // the index of its message

	// JoinsGroup says that the last cell names the contact's group, and that the others are its traits. The first KnownTraits of them are
	// nulls, which count only if the group changes.
	JoinsGroup  bool
	KnownTraits int

	FormerHolder *ingest.FormerHolder // if a former address among its cells has found its contact

	merge *identity.Merge // of its user, if the row follows that to the merge target
}

// Messages is a batch of decoded messages from a source without a mapping. A message is identified by its index in the batch.
type Messages struct {
	Rows    []Row
	Reasons map[int]string // by message: why the protocol wants it parked, even if its rows fit
	// Parked returns a message in the form in which it is parked, without the reason. It is called only for messages that are parked.
	Parked func(message int) Parked
	// Resending is nil unless parked messages are sent again. Their events then replace those that were stored with a value missing.
	Resending *Resending

	unmerged []string // linked visitors and leads that may still have their events
	address  string   // the attribute by which visitors were linked, if any
}

// WriteRows stores rows, and parks the messages that did not fit. Both are durable when it returns nil. After an error some may be stored,
// and the same call may be made again.
func (w *Writer) WriteRows(ctx context.Context, src *catalog.Source, m Messages) error {
	sch, _, err := w.schemasOf(src)
	if err != nil {
		return err
	}
	p := &rowPlanner{
		Writer:  w,
		src:     src,
		sch:     sch,
		tables:  tablesOf(sch, m.Rows),
		refused: map[catalog.SchemaName]string{},
		reasons: map[int]string{},
		resent:  m.Resending != nil && !m.Resending.hasIDConflicts,
	}
	// All schema changes come first, so that every part is built for one version of the schema.
	for _, t := range p.tables {
		if err := p.evolveSchema(ctx, t); err != nil {
			return err
		}
	}
	d := delivery{sch: p.sch, resending: m.Resending}
	p.zone, err = calendar.OfBase(p.sch.ZoneName())
	if err != nil {
		return err
	}
	// A message keeps its first reason, so the protocol's reasons go in before those of the conversion.
	maps.Copy(p.reasons, m.Reasons)
	// Resolve the columns under the final schema. One that could not be added gets the id 0.
	for _, t := range p.tables {
		for name, f := range t.fields {
			f.id, f.typ, f.inferred = lookUp(p.sch, t.target, name)
		}
	}
	// Event ids may come from a property, so they need the resolved columns, and the parts need the ids.
	p.identifyEvents(m.Rows)
	p.findGroupKey(m.Rows)
	if err := p.dropRepeatsOfUnmerged(ctx, m.unmerged); err != nil {
		return err
	}
	for _, t := range p.tables {
		d.parts = append(d.parts, p.parts(t)...)
	}
	d.parkedAt = func(part, row int, why rejection) Parked {
		parked := m.Parked(p.rowsOfParts[part][row].Message)
		parked.Reason, parked.Question = why.reason, why.question
		// Another message with its id may be parked already. A retry has the same values.
		parked.Key = fmt.Sprintf("%s/%x", parked.Key, hashOfCells(p.rowsOfParts[part][row].Cells))
		return parked
	}
	for i, part := range d.parts { // only rows of contacts have an address, and none of these is refused
		_, err := w.restrictByFormerAddress(ctx, p.sch, m.address, part, func(row int) *ingest.FormerHolder { return p.rowsOfParts[i][row].FormerHolder })
		if err != nil {
			return err
		}
	}
	// Only now is it known which messages have lost a value.
	d.parts, err = p.skipOptInsOfParked(d.parts)
	if err != nil {
		return err
	}
	for _, i := range slices.Sorted(maps.Keys(p.reasons)) {
		parked := m.Parked(i)
		parked.Reason = p.reasons[i]
		parked.rowID = p.written[i].id
		parked.hasTraits = p.written[i].ofContact
		d.parked = append(d.parked, parked)
	}
	if err := w.deliver(ctx, src, d); err != nil {
		return err
	}
	w.Meter(src).add(Counts{Rounded: p.roundings})
	return nil
}

// table holds the rows of one batch that go to the same target: the contacts, or one event type.
type table struct {
	target string
	rows   []*Row
	names  []string // the keys of fields, in the order of their first use
	fields map[string]*field
}

// field is a column, an attribute or a property, that cells of the batch write to.
type field struct {
	wanted   schema.Type // the type that would hold the batch's values
	existed  bool        // the schema had it before this batch
	id       uint32      // 0 if the schema lacks it
	typ      schema.Type
	inferred bool   // its type was inferred from values, not declared, and so may be widened
	fixed    bool   // it has the hint FixedName
	objects  uint64 // those of all its cells
	lastPart *Row   // for densePrefix: the first row of the last part in which it was counted
}

// tablesOf groups rows by target, and infers a type for each column. The contacts come first: an event creates its contact if that is
// missing, and a created_at among the attributes must be the one that counts.
func tablesOf(sch *schema.Schema, rows []Row) []*table {
	all := []*table{{target: bind.ContactsTable, fields: map[string]*field{}}}
	byTarget := map[string]*table{bind.ContactsTable: all[0]}
	for i := range rows {
		t := byTarget[rows[i].Target]
		if t == nil {
			t = &table{target: rows[i].Target, fields: map[string]*field{}}
			all = append(all, t)
			byTarget[t.target] = t
		}
		t.rows = append(t.rows, &rows[i])
		for k := range rows[i].Cells {
			c := &rows[i].Cells[k]
			f := t.fields[c.Name]
			if f == nil {
				id, have, _ := lookUp(sch, t.target, c.Name)
				f = &field{wanted: have, existed: id != 0}
				t.fields[c.Name] = f
				t.names = append(t.names, c.Name)
			}
			next := c.inferType(f.wanted)
			// Widen value by value, so that one value which no wider type holds does not keep the others out.
			if f.existed {
				next = widened(f.wanted, next)
			}
			f.wanted = next
			c.field = f
			f.objects |= c.Objects
			f.fixed = f.fixed || c.Hint&FixedName != 0
		}
	}
	return all
}

// rowPlanner is the state of one WriteRows call. It evolves the schema for the rows, and then converts them into the parts of a change.
type rowPlanner struct {
	*Writer
	src         *catalog.Source
	sch         *schema.Schema
	zone        *calendar.Zone
	tables      []*table
	refused     map[catalog.SchemaName]string // why a name was not added to the schema; "" means that it is over the budget
	reasons     map[int]string                // why a message is parked
	written     map[int]writtenRow            // by message: the first row of one that is both written and parked
	rowsOfParts [][]*Row                      // of each part that was made
	resent      bool                          // the messages may have been stored in part
	roundings   uint64                        // how many numbers were rounded
	groupKey    uint32                        // as change.Groups.Key; 0 if no row joins a group
}

// evolveSchema adds the event type and the columns that a table needs, and widens inferred types, within the source's budget. What it may
// not add is no error: the reason is kept in p.refused, and the messages are parked later.
func (p *rowPlanner) evolveSchema(ctx context.Context, t *table) error {
	own := catalog.NameIn(t.target, "")
	var missing []catalog.SchemaName
	if own.Event != "" {
		ev, isEvent := p.sch.Event(t.target)
		_, isAttribute := p.sch.Attr(t.target)
		switch {
		case isEvent && ev.Object:
			p.refused[own] = phrase.Name(t.target) + " is a type of objects, not of events"
			return nil
		case isEvent && ev.IsHistory():
			p.refused[own] = phrase.Name(t.target) + " is the history of an attribute, which no source writes"
			return nil
		case !isEvent && isAttribute:
			p.refused[own] = fmt.Sprintf("%[1]s is an attribute, and an event type of that name would change what count(%[1]s) means; "+
				"CREATE EVENT %[1]s ID event_id makes it all the same", phrase.Name(t.target))
			return nil
		case !isEvent:
			missing = append(missing, own)
		}
	}
	var wider []write.Field
	for _, name := range t.names {
		seen := t.fields[name].wanted
		_, have, inferred := lookUp(p.sch, t.target, name)
		if have.Kind == schema.KindNull && seen.Storable() {
			missing = append(missing, catalog.NameIn(t.target, name))
		} else if next := widened(have, seen); inferred && next != have {
			wider = append(wider, write.Field{Name: name, Type: next})
		}
	}
	if err := p.addColumns(ctx, t, missing); err != nil {
		return err
	}
	return p.widen(ctx, t.target, wider)
}

// addColumns adds as many of the missing names as the base and the source's budget allow. If the event type is new, it is the first of
// them.
func (p *rowPlanner) addColumns(ctx context.Context, t *table, missing []catalog.SchemaName) error {
	if len(missing) == 0 {
		return nil
	}
	for _, n := range missing {
		p.refused[n] = "" // over the budget, unless it is refused for another reason or made
	}
	// Filter before claiming. A claim is given back only when its name is dropped, so a name that the base refuses would hold it for ever.
	missing = p.creatable(t, missing)
	// Claim before creating. The catalog's log orders the claims, so several nodes cannot exceed the budget together.
	claimed, err := p.claim(ctx, p.src, p.sch, t.budgeted(missing))
	if err != nil {
		return err
	}
	missing = slices.DeleteFunc(missing, func(n catalog.SchemaName) bool { return !t.isFixed(n) && !slices.Contains(claimed, n) })
	if len(missing) == 0 {
		return nil
	}
	// Adding a property would also create its event type, which the budget may just have refused.
	eventType := catalog.NameIn(t.target, "")
	if eventType.Event != "" && !eventType.In(p.sch) && missing[0] != eventType {
		return nil
	}
	sch, err := p.fit(ctx, nil, p.sch, t.target, t.fieldsOf(missing...), true)
	if reason := dataErrorReason(err); reason != "" {
		for _, n := range missing {
			p.refused[n] = reason
		}
		return nil
	}
	if err == nil {
		p.sch = sch
	}
	return err
}

// creatable returns the names that the base would accept, and records why it refuses the others. In an open base it tries only the names
// within the budget, because each try copies the schema.
func (p *rowPlanner) creatable(t *table, missing []catalog.SchemaName) []catalog.SchemaName {
	within := p.withinBudget(p.src, t.budgeted(missing))
	return slices.DeleteFunc(missing, func(n catalog.SchemaName) bool {
		if !within[n] && !t.isFixed(n) && p.sch.Options.Mode == schema.Open {
			return true
		}
		_, err := write.Fit(p.sch, t.target, t.fieldsOf(n))
		if _, isLookup := p.sch.Table(t.target, false); isLookup && n.Event != "" {
			p.refused[n] = phrase.Name(t.target) + " is a look-up, not an event type"
		} else if err != nil {
			p.refused[n] = cmp.Or(dataErrorReason(err), err.Error())
		}
		return p.refused[n] != ""
	})
}

func (t *table) isFixed(n catalog.SchemaName) bool { return n.Field != "" && t.fields[n.Field].fixed }

// budgeted returns the names that count towards a source's budget.
func (t *table) budgeted(names []catalog.SchemaName) []catalog.SchemaName {
	return slices.DeleteFunc(slices.Clone(names), t.isFixed)
}

func (t *table) fieldsOf(names ...catalog.SchemaName) (fields []write.Field) {
	for _, n := range names {
		if n.Field != "" {
			fields = append(fields, write.Field{Name: n.Field, Type: t.fields[n.Field].wanted})
		}
	}
	return fields
}

// widening is a request to give a column a wider type.
type widening struct {
	name catalog.SchemaName
	to   schema.Type
}

// deniedFor is how long a source waits before it retries a widening that was refused. Each try reads all values of the column.
const deniedFor = time.Minute

// widen gives columns wider types. A refusal is no error: the values that do not fit the old type are rounded or parked.
func (p *rowPlanner) widen(ctx context.Context, target string, fields []write.Field) error {
	meter := p.Meter(p.src)
	fields = slices.DeleteFunc(fields, func(f write.Field) bool { return meter.wasDenied(widening{catalog.NameIn(target, f.Name), f.Type}) })
	if len(fields) == 0 {
		return nil
	}
	if sch, err := p.fit(ctx, nil, p.sch, target, fields, true); err == nil {
		meter.countWidened(p.sch, sch, target, fields)
		p.sch = sch
	} else if dataErrorReason(err) == "" {
		return err
	}
	// Remember the refusals, so that the next batches do not scan the columns again.
	for _, f := range fields {
		if _, have, _ := lookUp(p.sch, target, f.Name); have != f.Type {
			meter.deny(widening{catalog.NameIn(target, f.Name), f.Type})
		}
	}
	return nil
}

func (m *Meter) wasDenied(w widening) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	at, denied := m.denied[w]
	return denied && m.now()-at < deniedFor.Milliseconds()
}

func (m *Meter) deny(w widening) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.denied == nil {
		m.denied = map[widening]int64{}
	}
	m.denied[w] = m.now()
}

// lookUp returns the id and the type of an attribute or a property, or zero values if the schema lacks it.
func lookUp(sch *schema.Schema, target, name string) (id uint32, t schema.Type, inferred bool) {
	if target == bind.ContactsTable {
		a, _ := sch.Attr(name)
		return uint32(a.ID), a.Type, a.Inferred
	}
	if ev, ok := sch.Event(target); ok {
		p, _ := ev.Prop(name)
		return uint32(p.ID), p.Type, p.Inferred
	}
	return 0, schema.Type{}, false
}

// parts converts a table into parts of a change. If its event type could not be created, it parks all its messages.
func (p *rowPlanner) parts(t *table) (parts []change.Part) {
	ev, isEvent := p.sch.Event(t.target)
	if t.target != bind.ContactsTable && (!isEvent || ev.Object || ev.IsHistory()) {
		reason := p.whyMissing(catalog.NameIn(t.target, ""))
		for _, r := range t.rows {
			p.parkMessage(r, func() string { return "an event is left out: " + reason })
		}
		return nil
	}
	for rest := t.rows; len(rest) > 0; {
		n := densePrefix(rest)
		parts = append(parts, p.part(ev, rest[:n]))
		p.rowsOfParts = append(p.rowsOfParts, rest[:n])
		rest = rest[n:]
	}
	return parts
}

// A part is columnar, with a cell for each row in each column. If every row had other columns, a small request would take quadratic memory.
// So a part may have freeCells cells, plus cellsPerValue for each value in it.
const (
	freeCells     = 1 << 14
	cellsPerValue = 8
)

// densePrefix returns how many of the first rows fit into one part under these limits.
func densePrefix(rows []*Row) int {
	columns, values := 0, 0
	for i, r := range rows {
		for k := range r.Cells {
			if f := r.Cells[k].field; f.id != 0 && f.lastPart != rows[0] {
				f.lastPart = rows[0]
				columns++
			}
		}
		values += len(r.Cells)
		if (i+1)*columns > freeCells+cellsPerValue*values {
			return i
		}
	}
	return len(rows)
}

// part converts rows into events of the type ev, or into attributes if ev is nil.
func (p *rowPlanner) part(ev *schema.EventType, rows []*Row) change.Part {
	var ids change.Strings
	var values change.Rows
	times := make([]int64, len(rows))
	earliest := make([]int64, len(rows))
	hashes := make([]uint64, len(rows))
	for i, r := range rows {
		ids.AppendString(r.Contact)
		values.Begin()
		times[i] = r.Time
		// An event needs a real time. Attributes without one count as written when the shard applies them.
		if ev == nil && r.Earliest == Untimed {
			times[i] = Untimed
		}
		earliest[i] = r.Earliest
		hashes[i] = p.putValues(&values, r)
		p.putOrigin(&values, ev, r)
		p.noteWritten(r, hashes[i])
	}
	if ev == nil {
		part := &change.Upsert{IDs: ids, Cols: values.Columns()}
		messages := change.Messages{Times: times, Earliest: earliest, IDs: hashes, Groups: p.groupsOf(rows)}
		messages.Resent = p.resent && messages.Groups != nil
		messages.Nulls = p.nullsOf(len(rows), func(i int) []string { return absentNulls(rows[i]) })
		messages.Nested = p.nestedOf(p.tables[0])
		attachMessageInfo(p.src, part, messages)
		identity.KeepMergedValues(p.sch, part, func(i int) *identity.Merge { return rows[i].merge })
		return part
	}
	part := &change.Track{Event: ev.ID, IDs: ids, Props: values.Columns(), Times: times, EventIDs: hashes}
	attachMessageInfo(p.src, part, change.Messages{Earliest: earliest, Resent: p.resent})
	// Times are not compared, since they are corrected by the arrival.
	if !p.resent {
		part.IDCheck = &schema.IDCheck{}
	}
	return part
}

// hashOfCells does not depend on their order.
func hashOfCells(cells []Cell) (sum uint64) {
	for _, c := range cells {
		sum += xxh3.HashStringSeed(fmt.Sprint(c.Text, c.Set), xxh3.HashString(c.Name))
	}
	return sum
}

// identifyEvents sets the deduplication id of events whose type declares an ID property. The id is derived from that property, as on every
// other write path, so an event that arrives by two paths is stored once. The ids of its elements are derived from it in turn, so that they
// are duplicates whenever their event is.
func (p *rowPlanner) identifyEvents(rows []Row) {
	idProps := map[string]uint32{}
	for _, t := range p.tables {
		if ev, ok := p.sch.Event(t.target); ok && ev.IDProp != 0 {
			idProps[t.target] = uint32(ev.IDProp)
		}
	}
	if len(idProps) == 0 {
		return
	}
	parent := uint64(0) // the id of the last event that is no element, if a property has given it
	for i := range rows {
		r := &rows[i]
		own := p.idByProperty(r, idProps[r.Target])
		switch {
		case own != 0:
			r.ID = own
		case r.Element > 0 && parent != 0:
			r.ID = scalar.HashKey(strconv.FormatUint(parent, 16) + "/" + strconv.Itoa(r.Element))
		}
		if r.Element == 0 {
			parent = own
		}
	}
}

// idByProperty returns the hash of the id that a property gives an event, or 0.
func (p *rowPlanner) idByProperty(r *Row, prop uint32) (id uint64) {
	for k := range r.Cells {
		if c := &r.Cells[k]; prop != 0 && c.field.id == prop {
			if v, fits := p.exactValue(c); fits && !v.Null() {
				id = idOf(v)
			}
		}
	}
	return id
}

// exactValue converts a cell to the type of its column, without rounding.
func (p *rowPlanner) exactValue(c *Cell) (v schema.Value, fits bool) {
	f := c.field
	v, fits = c.convert(f.typ, p.zone)
	// "01234" parses as a number, but would lose its zero. That is accepted only if a user has declared the column numeric.
	losesText := f.inferred && f.typ.Numeric() && c.isNonNumericText()
	return v, fits && !losesText
}

// putValues appends the values of a row that fit, and parks its message for those that do not. It returns the row's deduplication id.
//
// The id of attributes also covers the values that are written. So a retry that can now store a value which was left out is not dropped as
// a duplicate, and neither is another message that reuses the id.
func (p *rowPlanner) putValues(values *change.Rows, r *Row) (id uint64) {
	id = r.ID
	ofContact := r.Target == bind.ContactsTable
	joinsGroup := p.groupKeyOf(r) != 0
	for k := range r.Cells {
		c := &r.Cells[k]
		f := c.field
		if f.id == 0 { // the column could not be added
			switch {
			case f.wanted.Storable() && c.Kind != CellNull:
				p.parkMessage(r, func() string { return "a value is left out: " + p.whyMissing(catalog.NameIn(r.Target, c.Name)) })
			case c.Hint&HoldsNumber != 0 && (c.Text != "" || len(c.Set) > 0):
				p.parkMessage(r, func() string {
					return fmt.Sprintf("the value of %s is left out, because it is no number; declare the name if it should have another type", phrase.Name(c.Name))
				})
			}
			continue
		}
		v, fits := p.exactValue(c)
		if !fits {
			v, fits = c.round(f.typ)
			if fits {
				p.roundings++
			}
		}
		switch {
		case joinsGroup && k < r.KnownTraits: // the shard needs a column in which to clear it
			values.Put(f.id, f.typ, change.OpSkip, v)
		case !fits && ofContact && f.id == uint32(schema.AttrCreatedAt):
			p.parkMessage(r, func() string { return "the value of created_at is left out, because it is no instant of ISO 8601" })
		case !fits:
			p.parkMessage(r, func() string {
				asItIs := *c
				asItIs.Hint &^= HoldsNumber
				return fmt.Sprintf("the value of %s is left out, because it is no %s; %s gives it another type",
					phrase.Name(c.Name), f.typ, write.Retype(p.sch, r.Target, c.Name, schema.Widen(f.typ, asItIs.inferType(schema.Type{}))))
			})
		// A null clears an attribute, except created_at. In an event it need not be written.
		case !v.Null() || ofContact && f.id != uint32(schema.AttrCreatedAt):
			values.Put(f.id, f.typ, change.OpSet, v)
			if ofContact && r.ID != 0 && !v.Null() { // a sum, since the order of keys may differ
				id += xxh3.HashStringSeed(c.Text, xxh3.HashString(c.Name))
			}
		}
	}
	return id
}

// whyMissing says why the schema lacks a name. An exhausted budget is also shown in SHOW SOURCES.
func (p *rowPlanner) whyMissing(n catalog.SchemaName) string {
	if p.refused[n] == "" {
		p.Meter(p.src).warn(overBudget(n))
		return dataErrorReason(overBudget(n))
	}
	return p.refused[n]
}

// parkMessage marks the message of a row to be parked. A message keeps its first reason, so later ones are not computed.
func (p *rowPlanner) parkMessage(r *Row, reason func() string) {
	if p.reasons[r.Message] == "" {
		p.reasons[r.Message] = reason()
	}
}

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
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Row is an event, or attributes of a contact, from a source that has no mapping. Unlike a record it loses only the values that do not fit.
type Row struct {
	Contact  string
	Target   string // the event type, or bind.ContactsTable
	Time     int64  // of its message, ms; from 1970 to its arrival
	Earliest int64  // when that was made at the earliest, whatever the sender's clock was, ms; or Untimed
	ID       uint64 // the hash of an event's id; of attributes that of their message's, or 0
	// Element counts the events that the elements of an event's arrays become, from 1 in each array; 0 in other rows. Such a row
	// follows that of its event.
	Element int
	Cells   []Cell // of two with one name the later counts
	Message int    // the index of its message
}

// Messages is what a source without a mapping has made of some messages, which are known by their indexes.
type Messages struct {
	Rows    []Row
	Reasons map[int]string // why some are parked, whether or not their rows fit
	// Parked returns a message as it is parked, but for the reason. It is asked only for those that are.
	Parked func(message int) Parked
	// Resending is nil unless the messages are parked ones. Their events then take the place of those that lack a value.
	Resending *Resending
}

// WriteRows stores rows, and parks the messages that have a reason or get one. They are durable when it returns. After an error
// some may be, and the same call may be made again.
func (w *Writer) WriteRows(ctx context.Context, src *catalog.Source, m Messages) error {
	sch, _, err := w.schemasOf(src)
	if err != nil {
		return err
	}
	p := &rowPlanner{Writer: w, src: src, sch: sch, tables: tablesOf(sch, m.Rows), refused: map[catalog.SchemaName]string{}, reasons: map[int]string{}, resent: m.Resending != nil}
	for _, t := range p.tables {
		if err := p.evolveSchema(ctx, t); err != nil {
			return err
		}
	}
	d := delivery{sch: p.sch, resending: m.Resending}
	if p.zone, err = calendar.OfBase(p.sch.ZoneName()); err != nil {
		return err
	}
	maps.Copy(p.reasons, m.Reasons)
	for _, t := range p.tables {
		for name, f := range t.fields {
			f.id, f.typ, f.inferred = lookUp(p.sch, t.target, name)
		}
	}
	p.identifyEvents(m.Rows)
	for _, t := range p.tables {
		d.parts = append(d.parts, p.parts(t)...)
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

// table is the rows of one target.
type table struct {
	target string
	rows   []*Row
	names  []string // of their cells, by first use
	fields map[string]*field
}

// field is an attribute or a property that cells name.
type field struct {
	wanted   schema.Type // that its values ask for
	existed  bool        // the schema had it before these rows
	id       uint32      // 0 if the schema lacks it
	typ      schema.Type
	inferred bool
	fixed    bool // it has the hint FixedName
	lastPart *Row // the first row of the last part that has it
}

// tablesOf puts attributes first, so that a created_at among them is that of a contact which an event of the same batch would make.
func tablesOf(sch *schema.Schema, rows []Row) []*table {
	all := []*table{{target: bind.ContactsTable, fields: map[string]*field{}}}
	byTarget := map[string]*table{bind.ContactsTable: all[0]}
	for i := range rows {
		t := byTarget[rows[i].Target]
		if t == nil {
			t = &table{target: rows[i].Target, fields: map[string]*field{}}
			all, byTarget[t.target] = append(all, t), t
		}
		t.rows = append(t.rows, &rows[i])
		for k := range rows[i].Cells {
			c := &rows[i].Cells[k]
			f := t.fields[c.Name]
			if f == nil {
				id, have, _ := lookUp(sch, t.target, c.Name)
				f = &field{wanted: have, existed: id != 0}
				t.fields[c.Name], t.names = f, append(t.names, c.Name)
			}
			next := c.inferType(f.wanted)
			if f.existed { // value by value, so that one which no wider type holds keeps no other out
				next = widened(f.wanted, next)
			}
			f.wanted, c.field = next, f
			f.fixed = f.fixed || c.Hint&FixedName != 0
		}
	}
	return all
}

// placing finds the rows of one call their places in the schema.
type rowPlanner struct {
	*Writer
	src       *catalog.Source
	sch       *schema.Schema
	zone      *calendar.Zone
	tables    []*table
	refused   map[catalog.SchemaName]string // why the schema lacks a name
	reasons   map[int]string                // why a message is parked
	written   map[int]writtenRow            // of messages that are parked too
	resent    bool
	roundings uint64
}

// makeRoom gives the schema the names and the wider types that a table asks for, as far as the source may.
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
		if _, have, inferred := lookUp(p.sch, t.target, name); have.Kind == schema.KindNull && seen.Storable() {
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

// add makes the names that the base allows and the budget has room for.
func (p *rowPlanner) addColumns(ctx context.Context, t *table, missing []catalog.SchemaName) error {
	if len(missing) == 0 {
		return nil
	}
	for _, n := range missing {
		p.refused[n] = "" // over the budget, unless it is refused for another reason or made
	}
	missing = p.creatable(t, missing)
	claimed, err := p.claim(ctx, p.src, p.sch, t.budgeted(missing))
	if err != nil {
		return err
	}
	missing = slices.DeleteFunc(missing, func(n catalog.SchemaName) bool { return !t.isFixed(n) && !slices.Contains(claimed, n) })
	if own := catalog.NameIn(t.target, ""); len(missing) == 0 || own.Event != "" && !own.In(p.sch) && missing[0] != own {
		return nil
	}
	sch, err := p.fit(ctx, p.sch, t.target, t.fieldsOf(missing...), true)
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

// allowed returns the names that the base would make. It tries no more of them than the budget has room for, since each try copies
// the schema.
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

// budgeted returns those of some names that count for the budget of a source.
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

// widening is a type that a name was asked to get.
type widening struct {
	name catalog.SchemaName
	to   schema.Type
}

// deniedFor is how long a source does not ask again for a type that it did not get. Each try reads all values of the name.
const deniedFor = time.Minute

func (p *rowPlanner) widen(ctx context.Context, target string, fields []write.Field) error {
	meter := p.Meter(p.src)
	fields = slices.DeleteFunc(fields, func(f write.Field) bool { return meter.wasDenied(widening{catalog.NameIn(target, f.Name), f.Type}) })
	if len(fields) == 0 {
		return nil
	}
	if sch, err := p.fit(ctx, p.sch, target, fields, true); err == nil {
		meter.countWidened(p.sch, sch, target, fields)
		p.sch = sch
	} else if dataErrorReason(err) == "" {
		return err
	}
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

// lookUp returns an attribute or a property of a target, or zeros.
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

// parts returns what is stored of a table.
func (p *rowPlanner) parts(t *table) (parts []change.Part) {
	ev, isEvent := p.sch.Event(t.target)
	if t.target != bind.ContactsTable && (!isEvent || ev.Object) {
		reason := p.whyMissing(catalog.NameIn(t.target, ""))
		for _, r := range t.rows {
			p.parkMessage(r, func() string { return "an event is left out: " + reason })
		}
		return nil
	}
	for rest := t.rows; len(rest) > 0; {
		n := densePrefix(rest)
		parts, rest = append(parts, p.part(ev, rest[:n])), rest[n:]
	}
	return parts
}

// A part has a cell for each row in each column. These bound the cells that hold nothing, or a small body could take much memory.
const (
	freeCells     = 1 << 14
	cellsPerValue = 8
)

// dense returns how many of the first rows make one part.
func densePrefix(rows []*Row) int {
	columns, values := 0, 0
	for i, r := range rows {
		for k := range r.Cells {
			if f := r.Cells[k].field; f.id != 0 && f.lastPart != rows[0] {
				f.lastPart = rows[0]
				columns++
			}
		}
		if values += len(r.Cells); (i+1)*columns > freeCells+cellsPerValue*values {
			return i
		}
	}
	return len(rows)
}

// part returns events of a type, or attributes if that is nil.
func (p *rowPlanner) part(ev *schema.EventType, rows []*Row) change.Part {
	var ids change.Strings
	var values change.Rows
	times, earliest, hashes := make([]int64, len(rows)), make([]int64, len(rows)), make([]uint64, len(rows))
	for i, r := range rows {
		ids.AppendString(r.Contact)
		values.Begin()
		times[i] = r.Time
		if ev == nil && r.Earliest == Untimed {
			times[i] = Untimed
		}
		earliest[i] = r.Earliest
		hashes[i] = p.putValues(&values, r)
		p.noteWritten(r, hashes[i])
	}
	if ev == nil {
		part := &change.Upsert{IDs: ids, Cols: values.Columns()}
		p.attachMessageInfo(p.src, part, change.Messages{Times: times, Earliest: earliest, IDs: hashes})
		return part
	}
	part := &change.Track{Event: ev.ID, IDs: ids, Props: values.Columns(), Times: times, EventIDs: hashes}
	p.attachMessageInfo(p.src, part, change.Messages{Earliest: earliest, Resent: p.resent})
	return part
}

// identifyEvents gives the events that have the property of their type's ID the id that every other write would give them. The ids
// of their elements then follow from that one, so that elements are duplicates whenever their event is.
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

// exactValue returns a cell as a value of its field, if it is one as it stands.
func (p *rowPlanner) exactValue(c *Cell) (v schema.Value, fits bool) {
	f := c.field
	v, fits = c.convert(f.typ, p.zone)
	return v, fits && (!f.inferred || !f.typ.Numeric() || !c.isNonNumericText()) // nobody has said that it is a number
}

// put adds the values of a row that fit, and returns the id by which a repetition of the row is known. That of attributes covers the
// values too: a message that brings one which was left out before is no repetition, and neither is another one under its id.
func (p *rowPlanner) putValues(values *change.Rows, r *Row) (id uint64) {
	id = r.ID
	ofContact := r.Target == bind.ContactsTable
	for k := range r.Cells {
		c := &r.Cells[k]
		f := c.field
		if f.id == 0 {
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
		case !fits && ofContact && f.id == uint32(schema.AttrCreatedAt):
			p.parkMessage(r, func() string { return "the value of created_at is left out, because it is no instant of ISO 8601" })
		case !fits:
			p.parkMessage(r, func() string {
				asItIs := *c
				asItIs.Hint &^= HoldsNumber
				return fmt.Sprintf("the value of %s is left out, because it is no %s; %s gives it another type",
					phrase.Name(c.Name), f.typ, write.Retype(p.sch, r.Target, c.Name, schema.Widen(f.typ, asItIs.inferType(schema.Type{}))))
			})
		case !v.Null() || ofContact && f.id != uint32(schema.AttrCreatedAt):
			values.Put(f.id, f.typ, change.OpSet, v)
			if ofContact && r.ID != 0 && !v.Null() { // a sum, since the order of keys may differ
				id += xxh3.HashStringSeed(c.Text, xxh3.HashString(c.Name))
			}
		}
	}
	return id
}

func (p *rowPlanner) whyMissing(n catalog.SchemaName) string {
	if p.refused[n] == "" {
		p.Meter(p.src).warn(overBudget(n))
		return dataErrorReason(overBudget(n))
	}
	return p.refused[n]
}

// note parks the message of a row. The first reason stands.
func (p *rowPlanner) parkMessage(r *Row, reason func() string) {
	if p.reasons[r.Message] == "" {
		p.reasons[r.Message] = reason()
	}
}

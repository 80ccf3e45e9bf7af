package change

import (
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// frozenFlag shares a byte with the mode.
const frozenFlag = 2

// EncodeSchema appends the bytes of a schema as they stand in a change.
func EncodeSchema(dst []byte, s *schema.Schema) []byte {
	e := encoder{dst}
	e.schema(s)
	e.segments(s)
	e.objectTypes(s)
	if len(s.Conversions) > 0 {
		e.conversions(s)
	}
	return e.b
}

// DecodeSchema reads what EncodeSchema wrote, and nothing more; or what it wrote before there were segments, types of
// objects or conversions.
func DecodeSchema(b []byte) (*schema.Schema, error) {
	d := newDecoder(b)
	s := d.schema()
	if d.err == nil && len(d.b) > 0 {
		d.segments(s)
	}
	if d.err == nil && len(d.b) > 0 {
		d.objectTypes(s)
	}
	if d.err == nil && len(d.b) > 0 {
		d.conversions(s)
	}
	if err := d.end(); err != nil {
		return nil, err
	}
	return s, checkSchema(s)
}

// spreadBits are those of the number of groups that hold a base; what stands above them is the first group, which was 0 in
// all bases when the format was made.
const spreadBits = 8

func (e *encoder) schema(s *schema.Schema) {
	e.uint(uint64(s.Base))
	e.string(s.Name)
	e.string(s.Options.TimeZone)
	mode := byte(s.Options.Mode)
	if s.Options.Frozen {
		mode |= frozenFlag
	}
	e.byte(mode)
	e.uint(uint64(s.Options.Spread | s.Options.First<<spreadBits))
	e.uint(s.Version)
	e.uint(uint64(s.NextAttr))
	e.uint(uint64(s.NextEvent))
	e.uint(uint64(s.NextProp))
	e.uint(uint64(len(s.Attrs)))
	for _, a := range s.Attrs {
		e.attribute(a)
	}
	e.uint(uint64(len(s.Events)))
	for i := range s.Events {
		e.event(&s.Events[i])
	}
}

// The flags of an attribute. historyFlag, since format 19, says that the id of an event type follows.
const (
	personalFlag = 1
	historyFlag  = 2
)

func (e *encoder) attribute(a schema.Attribute) {
	e.uint(uint64(a.ID))
	e.string(a.Name)
	e.typ(a.Type)
	var flags byte
	if a.Personal {
		flags = personalFlag
	}
	if a.History == 0 {
		e.byte(flags)
		return
	}
	e.byte(flags | historyFlag)
	e.uint(uint64(a.History))
}

func (d *decoder) attribute() schema.Attribute {
	a := schema.Attribute{ID: schema.AttrID(d.uint32()), Name: d.string(schema.MaxNameBytes), Type: d.typ()}
	flags := d.byteBelow(2*historyFlag, "flag")
	a.Personal = flags&personalFlag != 0
	if flags&historyFlag != 0 {
		a.History = schema.EventID(d.uint32())
		if a.History == 0 {
			d.fail("the history of attribute %d has no event type", a.ID)
		}
	}
	return a
}

// checkHistories refuses a history that could not take the old and the new values of its attribute.
func (d *decoder) checkHistories(s *schema.Schema) {
	for _, a := range s.Attrs {
		ev, exists := s.HistoryOf(a)
		if a.History != 0 && d.err == nil && (!exists || len(ev.Props) != 2 || ev.Props[0].Type != a.Type || ev.Props[1].Type != a.Type) {
			d.fail("event type %d is no history of attribute %d", a.History, a.ID)
		}
	}
}

// segments writes the sets of members: their ids and attributes, which is all that a shard needs. It reads each as a static segment.
func (e *encoder) segments(s *schema.Schema) {
	n := uint64(0)
	for range s.MemberSets() {
		n++
	}
	e.uint(n)
	for id, attr := range s.MemberSets() {
		e.uint(uint64(id))
		e.uint(uint64(attr))
	}
}

func (d *decoder) segments(s *schema.Schema) {
	for n := d.count(schema.MaxSegments, "segments"); n > 0 && d.err == nil; n-- {
		seg := schema.Segment{ID: schema.SegmentID(d.uint32()), Attr: schema.AttrID(d.uint32())}
		if d.err == nil && !seg.Static() {
			d.fail("static segment %d has no attribute", seg.ID)
		}
		s.Segments = append(s.Segments, seg)
	}
}

// objectTypes writes which of the event types are types of objects, by their places.
func (e *encoder) objectTypes(s *schema.Schema) {
	n := uint64(0)
	for i := range s.Events {
		if s.Events[i].Object {
			n++
		}
	}
	e.uint(n)
	for i := range s.Events {
		if s.Events[i].Object {
			e.uint(uint64(i))
		}
	}
}

func (d *decoder) objectTypes(s *schema.Schema) {
	for n := d.count(schema.MaxEventTypes, "types of objects"); n > 0 && d.err == nil; n-- {
		i := d.uint32()
		if int64(i) >= int64(len(s.Events)) || s.Events[i].Object {
			d.fail("type %d of %d is no type of objects, or is named twice", i, len(s.Events))
			return
		}
		s.Events[i].Object = true
	}
}

// conversions writes the changes of types.
func (e *encoder) conversions(s *schema.Schema) {
	e.uint(uint64(len(s.Conversions)))
	for _, c := range s.Conversions {
		e.uint(uint64(c.Event))
		e.uint(uint64(c.From))
		e.uint(uint64(c.To))
		e.typ(c.Type)
		if c.Words == (schema.Words{}) {
			e.bool(c.Lossy)
		} else {
			e.byte(byWords)
			e.string(c.Words.True)
			e.string(c.Words.False)
		}
		e.bool(c.Pending)
	}
}

// byWords stands in the place of Lossy where a BOOL becomes the two words that follow. Such a conversion loses nothing.
const byWords = 2

func (d *decoder) conversions(s *schema.Schema) {
	n := d.count(schema.MaxConversions, "conversions")
	if n == 0 {
		d.fail("no conversions where there are some")
	}
	for ; n > 0 && d.err == nil; n-- {
		c := schema.Conversion{Event: schema.EventID(d.uint32()), From: d.uint32(), To: d.uint32(), Type: d.typ()}
		how := d.byteBelow(byWords+1, "kind of conversion")
		if c.Lossy = how == 1; how == byWords {
			c.Words = schema.Words{True: d.string(schema.MaxWordBytes), False: d.string(schema.MaxWordBytes)}
			if c.Words.True == c.Words.False {
				d.fail("a conversion has one word for true and for false")
			}
		}
		c.Pending = d.bool()
		s.Conversions = append(s.Conversions, c)
	}
}

// idAdded stands in the place of the flag HasID, since format 8.
const idAdded = 2

// repeatRuleStep times a type's schema.RepeatRule is added to that flag, since format 19. No shard reads the rule, but with it their
// lists of types equal the catalog's, and are held once.
const repeatRuleStep = idAdded + 1

func (e *encoder) event(v *schema.EventType) {
	e.uint(uint64(v.ID))
	e.string(v.Name)
	e.uint(uint64(v.IDProp))
	flag := byte(v.Repeats) * repeatRuleStep
	if v.IDAdded {
		flag += idAdded
	} else if v.HasID {
		flag++
	}
	e.byte(flag)
	e.int(int64(v.Keep))
	e.uint(uint64(len(v.Props)))
	for _, p := range v.Props {
		e.uint(uint64(p.ID))
		e.string(p.Name)
		e.typ(p.Type)
	}
}

func (d *decoder) schema() *schema.Schema {
	s := &schema.Schema{Base: schema.BaseID(d.uint32()), Name: d.string(schema.MaxNameBytes)}
	s.Options.TimeZone = d.string(schema.MaxNameBytes)
	mode := d.byteBelow(2*frozenFlag, "mode")
	s.Options.Mode = schema.Mode(mode &^ frozenFlag)
	s.Options.Frozen = mode&frozenFlag != 0
	groups := int(d.uint32())
	s.Options.Spread, s.Options.First = groups&(1<<spreadBits-1), groups>>spreadBits
	s.Version = d.uint()
	s.NextAttr = schema.AttrID(d.uint32())
	s.NextEvent = schema.EventID(d.uint32())
	s.NextProp = schema.PropID(d.uint32())
	for n := d.count(schema.MaxAttributes, "attributes"); n > 0 && d.err == nil; n-- {
		s.Attrs = append(s.Attrs, d.attribute())
	}
	for n := d.count(schema.MaxEventTypes, "event types"); n > 0 && d.err == nil; n-- {
		s.Events = append(s.Events, d.event())
	}
	d.checkHistories(s)
	return s
}

func (d *decoder) event() schema.EventType {
	v := schema.EventType{ID: schema.EventID(d.uint32()), Name: d.string(schema.MaxNameBytes)}
	v.IDProp = schema.PropID(d.uint32())
	flag := d.byteBelow(repeatRuleStep*byte(schema.RepeatsKept+1), "flag")
	v.Repeats = schema.RepeatRule(flag / repeatRuleStep)
	id := flag % repeatRuleStep
	v.HasID, v.IDAdded = id != 0, id == idAdded
	v.Keep = time.Duration(d.int())
	for n := d.count(schema.MaxProps, "properties"); n > 0 && d.err == nil; n-- {
		v.Props = append(v.Props, schema.Property{ID: schema.PropID(d.uint32()), Name: d.string(schema.MaxNameBytes), Type: d.typ()})
	}
	return v
}

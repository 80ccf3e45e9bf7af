package change

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/musterdb/muster/storage/schema"
)

// MaxRows is the number of rows that one part may have.
const MaxRows = 1 << 20

// Validate says what is wrong with a change that does not hold together: lengths, offsets, codes, types
// and operations, and the limits of values. Every change that Decode returns is valid. It does not know
// whether ids of attributes and events exist; the shard does.
func Validate(ch *Change) error {
	for i, p := range ch.Parts {
		if err := validatePart(p); err != nil {
			return fmt.Errorf("part %d: %w", i, err)
		}
	}
	return nil
}

func validatePart(p Part) error {
	if g := PreconditionOf(p); g != nil {
		if err := g.check(p); err != nil {
			return err
		}
	}
	if m := MessagesOf(p); m != nil {
		if err := m.check(PartRowCount(p)); err != nil {
			return err
		}
	}
	switch p := p.(type) {
	case *Upsert:
		if err := checkUpsertIDs(p); err != nil {
			return err
		}
		return checkColumns(p.Cols, p.Rows())
	case *Track:
		return checkTrack(p)
	case *Delete:
		if p.Times != nil && len(p.Times) != p.IDs.Len() {
			return fmt.Errorf("%d times for %d deletions", len(p.Times), p.IDs.Len())
		}
		if p.Positions != nil && len(p.Positions) != p.IDs.Len() {
			return fmt.Errorf("%d positions for %d deletions", len(p.Positions), p.IDs.Len())
		}
		return checkIDs(&p.IDs)
	case *Tombstones:
		if len(p.Times) != len(p.Keys) {
			return fmt.Errorf("%d times for %d tombstones", len(p.Times), len(p.Keys))
		}
	case *DeleteEvents:
		return checkDeleteEvents(p)
	case *Objects:
		return checkObjects(p)
	case *Schema:
		return checkSchema(p.To)
	}
	return nil
}

func checkUpsertIDs(u *Upsert) error {
	if u.IntegerIDs == nil {
		return checkIDs(&u.IDs)
	}
	if !u.Existing || u.IDs.Len() > 0 || u.Messages.Any() {
		return errors.New("contact ids: integers stand alone, and only in a part that is for existing contacts")
	}
	signs := int64(0)
	for _, id := range u.IntegerIDs {
		signs |= id
	}
	if signs < 0 {
		return errors.New("contact ids: an integer is negative")
	}
	return tooManyRows(len(u.IntegerIDs))
}

func checkIDs(ids *Strings) error { return checkIDsOf("contact", ids) }

// checkIDsOf looks at the ids of contacts or objects.
func checkIDsOf(what string, ids *Strings) error {
	if ids.areIDs() {
		return tooManyRows(ids.Len())
	}
	if err := ids.check(schema.MaxIDBytes); err != nil {
		return fmt.Errorf("%s ids: %w", what, err)
	}
	for i := range ids.Len() {
		if ids.Off[i] == ids.Off[i+1] {
			return fmt.Errorf("%s ids: id %d is empty", what, i)
		}
	}
	return tooManyRows(ids.Len())
}

// areIDs says in one pass whether there are texts, and nothing is wrong with them as ids.
func (s *Strings) areIDs() bool {
	if len(s.Off) == 0 || s.Off[0] != 0 || int64(s.Off[len(s.Off)-1]) != int64(len(s.Bytes)) {
		return false
	}
	from := uint64(0)
	for _, to := range s.Off[1:] {
		if uint64(to)-from-1 >= schema.MaxIDBytes { // wraps around for an empty id, and for an offset that falls
			return false
		}
		from = uint64(to)
	}
	return true
}

func tooManyRows(n int) error {
	if n > MaxRows {
		return fmt.Errorf("%d rows; a part of a change has at most %d", n, MaxRows)
	}
	return nil
}

func checkTrack(t *Track) error {
	if t.Check != nil && (t.Existing || t.Corrects || t.Messages.Any()) {
		return errors.New("only plain events have a check")
	}
	if t.IDCheck != nil && t.IDCheck.ReportsOnly && (!t.Existing || t.Corrects || t.Messages.Any()) {
		return errors.New("events that are only compared change nothing")
	}
	n := t.Rows()
	if err := tooManyRows(n); err != nil {
		return err
	}
	if err := checkIDs(&t.IDs); err != nil {
		return err
	}
	if err := checkContacts(t.Codes, t.IDs.Len(), n); err != nil {
		return err
	}
	if t.EventIDs != nil && len(t.EventIDs) != n {
		return fmt.Errorf("%d event ids for %d events", len(t.EventIDs), n)
	}
	return checkProperties(t.Props, n, false)
}

// checkProperties looks at the properties of n events or objects.
func checkProperties(props []Column, n int, mayEdit bool) error {
	for i := range props {
		for _, op := range props[i].Ops {
			if op > OpNull && (!mayEdit || !op.Edits()) {
				return fmt.Errorf("property %d: a property can be set or null only", props[i].ID)
			}
		}
	}
	return checkColumns(props, n)
}

func checkObjects(o *Objects) error {
	if err := checkIDs(&o.IDs); err != nil {
		return err
	}
	if err := checkIDsOf("object", &o.Objects); err != nil {
		return err
	}
	if o.Delete && len(o.Props) > 0 {
		return fmt.Errorf("objects that are to be removed have %d properties", len(o.Props))
	}
	if err := checkContacts(o.Codes, o.IDs.Len(), o.Rows()); err != nil {
		return err
	}
	return checkProperties(o.Props, o.Rows(), o.If == MustExist)
}

func checkDeleteEvents(d *DeleteEvents) error {
	if err := tooManyRows(d.Rows()); err != nil {
		return err
	}
	if err := checkIDs(&d.IDs); err != nil {
		return err
	}
	if len(d.Hashes) != d.Rows() {
		return fmt.Errorf("%d hashes for %d events", len(d.Hashes), d.Rows())
	}
	return checkContacts(d.Codes, d.IDs.Len(), d.Rows())
}

// checkContacts makes sure that each of n events has one of so many contacts.
func checkContacts(codes []uint32, contacts, n int) error {
	if codes == nil && contacts != n || codes != nil && len(codes) != n {
		return fmt.Errorf("%d events for %d contacts", n, max(contacts, len(codes)))
	}
	return checkCodes(codes, contacts)
}

func checkCodes(codes []uint32, n int) error {
	for i, c := range codes {
		if int64(c) >= int64(n) {
			return fmt.Errorf("code %d of row %d is not below %d", c, i, n)
		}
	}
	return nil
}

func checkColumns(cols []Column, rows int) error {
	for i := range cols {
		c := &cols[i]
		for k := range i {
			if cols[k].ID == c.ID {
				return fmt.Errorf("column %d occurs twice", c.ID)
			}
		}
		if err := c.Check(rows); err != nil {
			return fmt.Errorf("column %d: %w", c.ID, err)
		}
		if !c.Texts.Valid() {
			return fmt.Errorf("column %d: a text is not UTF-8", c.ID)
		}
	}
	return nil
}

// Valid says whether every text is UTF-8.
func (s *Strings) Valid() bool {
	if !utf8.Valid(s.Bytes) {
		return false
	}
	for _, o := range s.Off {
		if int(o) < len(s.Bytes) && !utf8.RuneStart(s.Bytes[o]) {
			return false
		}
	}
	return true
}

func (s *Strings) check(maxBytes int) error {
	if len(s.Off) == 0 {
		if len(s.Bytes) != 0 {
			return fmt.Errorf("%d bytes of texts without offsets", len(s.Bytes))
		}
		return nil
	}
	if s.Off[0] != 0 || int64(s.Off[len(s.Off)-1]) != int64(len(s.Bytes)) {
		return fmt.Errorf("offsets from %d to %d for %d bytes of texts", s.Off[0], s.Off[len(s.Off)-1], len(s.Bytes))
	}
	for i := 1; i < len(s.Off); i++ {
		if s.Off[i] < s.Off[i-1] {
			return fmt.Errorf("offset %d falls", i)
		}
		if n := s.Off[i] - s.Off[i-1]; int64(n) > int64(maxBytes) {
			return fmt.Errorf("text %d has %d bytes; the limit is %d", i-1, n, maxBytes)
		}
	}
	return nil
}

// Check says what is wrong with the form of a column of a part of so many rows. It does not look at the
// texts' bytes.
func (c *Column) Check(rows int) error {
	if !c.Type.Storable() {
		return fmt.Errorf("%v cannot be stored", c.Type)
	}
	if c.Ops != nil && len(c.Ops) != rows {
		return fmt.Errorf("%d operations for %d rows", len(c.Ops), rows)
	}
	if err := c.checkOps(); err != nil {
		return err
	}
	if err := c.checkUnused(); err != nil {
		return err
	}
	switch c.Type.Kind {
	case schema.KindFloat:
		return c.checkFloats(rows)
	case schema.KindText:
		return c.checkTexts(rows)
	case schema.KindSet:
		return c.checkSets(rows)
	}
	return c.checkInts(rows)
}

// checkOps refuses operations that the type has not.
func (c *Column) checkOps() error {
	k := c.Type.Kind
	add := c.Type.Numeric() || k == schema.KindSet
	for i, op := range c.Ops {
		if op > OpFill || op == OpAdd && !add || op == OpRemove && k != schema.KindSet {
			return fmt.Errorf("row %d: operation %d on a %v", i, op, c.Type)
		}
	}
	return nil
}

// checkUnused refuses arrays that the type does not use.
func (c *Column) checkUnused() error {
	text := c.Type.Kind == schema.KindText || c.Type.Kind == schema.KindSet
	float := c.Type.Kind == schema.KindFloat
	if (text || float) && c.Ints != nil || !float && c.Floats != nil ||
		!text && (len(c.Texts.Off) > 0 || len(c.Texts.Bytes) > 0 || c.Codes != nil) ||
		c.Type.Kind != schema.KindSet && c.SetOff != nil {
		return fmt.Errorf("a %v with arrays of another type", c.Type)
	}
	return nil
}

func (c *Column) checkInts(rows int) error {
	if len(c.Ints) != rows {
		return fmt.Errorf("%d values for %d rows", len(c.Ints), rows)
	}
	if c.Type.Kind == schema.KindBool {
		for i, v := range c.Ints {
			if v&^1 != 0 {
				return fmt.Errorf("row %d: %d is not a BOOL", i, v)
			}
		}
	}
	return nil
}

func (c *Column) checkFloats(rows int) error {
	if len(c.Floats) != rows {
		return fmt.Errorf("%d values for %d rows", len(c.Floats), rows)
	}
	for i, v := range c.Floats {
		if v != v {
			return fmt.Errorf("row %d: not a number", i)
		}
	}
	return nil
}

func (c *Column) checkTexts(rows int) error {
	if err := c.Texts.check(schema.MaxTextBytes); err != nil {
		return err
	}
	if c.Codes == nil {
		if c.Texts.Len() != rows {
			return fmt.Errorf("%d texts for %d rows", c.Texts.Len(), rows)
		}
		return nil
	}
	if len(c.Codes) != rows {
		return fmt.Errorf("%d codes for %d rows", len(c.Codes), rows)
	}
	n := uint32(c.Texts.Len())
	for i, code := range c.Codes {
		if code >= n && (c.Op(i).Sets() || code != 0) {
			return fmt.Errorf("row %d: code %d of %d texts", i, code, n)
		}
	}
	return nil
}

func (c *Column) checkSets(rows int) error {
	if err := c.Texts.check(schema.MaxSetValueBytes); err != nil {
		return err
	}
	if len(c.SetOff) != rows+1 || c.SetOff[0] != 0 {
		return fmt.Errorf("%d offsets of sets for %d rows", len(c.SetOff), rows)
	}
	elems := c.Texts.Len()
	if c.Codes != nil {
		if err := checkCodes(c.Codes, elems); err != nil {
			return err
		}
		elems = len(c.Codes)
	}
	for i := range rows {
		if c.SetOff[i+1] < c.SetOff[i] {
			return fmt.Errorf("row %d: offsets of sets fall", i)
		}
		if n := c.SetLen(i); n > schema.MaxSetValues {
			return fmt.Errorf("row %d: a set of %d values; the limit is %d", i, n, schema.MaxSetValues)
		}
	}
	if int64(c.SetOff[rows]) != int64(elems) {
		return fmt.Errorf("sets of %d elements, but %d are given", c.SetOff[rows], elems)
	}
	return nil
}

// checkSchema refuses a schema that breaks what the rest of the system relies on.
func checkSchema(s *schema.Schema) error {
	if s == nil {
		return fmt.Errorf("no schema")
	}
	if len(s.Attrs) > schema.MaxAttributes || len(s.Events) > schema.MaxEventTypes || !schema.ValidSpread(s.Options.Spread) && s.Options.Spread != 0 {
		return fmt.Errorf("a schema of %d attributes and %d event types over %d groups exceeds the limits", len(s.Attrs), len(s.Events), s.Options.Spread)
	}
	if !schema.ValidFirst(s.Options.First, max(1, s.Options.Spread)) {
		return fmt.Errorf("a schema over %d groups from group %d", s.Options.Spread, s.Options.First)
	}
	attrs := map[schema.AttrID]bool{}
	for _, a := range s.Attrs {
		if a.ID < schema.FirstAttrID || a.ID >= s.NextAttr || attrs[a.ID] || !a.Type.Storable() {
			return fmt.Errorf("attribute %q has id %d and type %v", a.Name, a.ID, a.Type)
		}
		attrs[a.ID] = true
	}
	events := map[schema.EventID]bool{}
	for i := range s.Events {
		e := &s.Events[i]
		if e.ID == 0 || e.ID >= s.NextEvent || events[e.ID] || e.Keep < 0 || len(e.Props) > schema.MaxProps {
			return fmt.Errorf("event type %q has id %d and %d properties", e.Name, e.ID, len(e.Props))
		}
		events[e.ID] = true
		if err := checkObjectType(e); err != nil {
			return err
		}
		if err := checkProps(e, s.NextProp); err != nil {
			return fmt.Errorf("event type %q: %w", e.Name, err)
		}
	}
	if err := checkSegments(s, attrs); err != nil {
		return err
	}
	return checkConversions(s, attrs, events)
}

// checkConversions looks at the changes of types: what one takes values to is an id of its own, which exists as long as
// it is pending in the conversion only.
func checkConversions(s *schema.Schema, attrs map[schema.AttrID]bool, events map[schema.EventID]bool) error {
	if len(s.Conversions) > schema.MaxConversions {
		return fmt.Errorf("a schema of %d conversions exceeds the limit", len(s.Conversions))
	}
	made := map[schema.Conversion]bool{}
	for _, c := range s.Conversions {
		least, next := uint32(schema.FirstAttrID), uint32(s.NextAttr)
		if c.Event != 0 {
			least, next = uint32(schema.FirstPropID), uint32(s.NextProp)
		}
		target := schema.Conversion{Event: c.Event, To: c.To}
		if c.From < least || c.From >= c.To || c.To >= next || !c.Type.Storable() || made[target] {
			return fmt.Errorf("a conversion of %d to %d, of type %v", c.From, c.To, c.Type)
		}
		made[target] = true
		if !c.Pending {
			continue
		}
		if c.Event == 0 && (attrs[schema.AttrID(c.To)] || !attrs[schema.AttrID(c.From)]) || c.Event != 0 && !events[c.Event] {
			return fmt.Errorf("the conversion of %d to %d is under way, but the schema does not fit it", c.From, c.To)
		}
	}
	return nil
}

// checkSegments looks at the static segments; attrs are the ids of the attributes.
func checkSegments(s *schema.Schema, attrs map[schema.AttrID]bool) error {
	if len(s.Segments) > schema.MaxSegments {
		return fmt.Errorf("a schema of %d segments exceeds the limit", len(s.Segments))
	}
	ids := map[schema.SegmentID]bool{}
	for i := range s.Segments {
		g := &s.Segments[i]
		if !g.Static() {
			continue
		}
		if g.ID == 0 || ids[g.ID] || g.Attr < schema.FirstAttrID || g.Attr >= s.NextAttr || attrs[g.Attr] {
			return fmt.Errorf("static segment %q has id %d and attribute %d", g.Name, g.ID, g.Attr)
		}
		ids[g.ID], attrs[g.Attr] = true, true
	}
	return nil
}

// checkObjectType looks at what makes an event type a type of objects.
func checkObjectType(e *schema.EventType) error {
	if !e.Object {
		return nil
	}
	if len(e.Props) == 0 || e.Props[0].Name != schema.ObjectID || e.Props[0].Type.Kind != schema.KindText || e.HasID || e.IDProp != 0 || e.Keep != 0 {
		return fmt.Errorf("the type of objects %q has no id first, or an ID or a retention", e.Name)
	}
	return nil
}

func checkProps(e *schema.EventType, next schema.PropID) error {
	props := map[schema.PropID]bool{}
	for _, p := range e.Props {
		if p.ID < schema.FirstPropID || p.ID >= next || props[p.ID] || !p.Type.Storable() {
			return fmt.Errorf("property %q has id %d and type %v", p.Name, p.ID, p.Type)
		}
		props[p.ID] = true
	}
	if e.IDProp != 0 && !props[e.IDProp] {
		return fmt.Errorf("the id's property %d is none of its own", e.IDProp)
	}
	if p, _ := e.PropByID(e.IDProp); e.IDAdded && (!e.HasID || !p.Type.Identifies()) {
		return fmt.Errorf("the id's property %d is of type %v", e.IDProp, p.Type)
	}
	return nil
}

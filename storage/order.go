package storage

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// A shard that keeps order knows when each attribute of each contact was written, and the ids of each contact's last messages.
// Both are hidden columns among those of the attributes, so pins, images and deletions treat them as any other. An upsert is
// decided while it is prepared: the cells that are out of date become OpSkip, and the hidden columns are added to its own.

const (
	// hiddenColumn is set in the id of a hidden column. Beside it stands the id of the attribute whose write times the column has.
	hiddenColumn schema.AttrID = 1 << 31
	// positionsColumn is set instead in the id of the column with the position (change.Position) of the message that last wrote the
	// attribute. A cell is null if its last writer had none.
	positionsColumn = hiddenColumn | 1<<30
	// formerGroupColumn is set instead in the id of the column with membership.former, beside the attribute that names the group,
	// and in that with the bound of a trait.
	formerGroupColumn = hiddenColumn | 1<<29
	// formerAddressesColumn is set instead in the id of the column with an attribute's former addresses (former_addresses.go).
	formerAddressesColumn = hiddenColumn | 1<<28
	// messageIDsColumn is a TEXT of ids of messageIDBytes each, the oldest first.
	messageIDsColumn = hiddenColumn
	// nullsColumn is a TEXT of the nulls for attributes that did not exist (order_nulls.go).
	nullsColumn = formerGroupColumn
)

// RememberedMessages is how many ids of messages a contact remembers. Older repetitions are known by their times alone.
const RememberedMessages = 64

// Of the hash of a message's id 49 bits are kept, as 7 bytes of ASCII: one new message in 10^13 is taken for a repetition.
const (
	messageIDBytes = 7
	messageIDMask  = 1<<(7*messageIDBytes) - 1
)

// never is the write time of an attribute that any message may overwrite.
const never = math.MinInt64

var (
	instantType  = schema.Type{Kind: schema.KindTimestamp}
	positionType = schema.Type{Kind: schema.KindInt}
	textType     = schema.Type{Kind: schema.KindText}
)

// hiddenType returns the type of a hidden column.
func hiddenType(id schema.AttrID) schema.Type {
	if id == messageIDsColumn || id == nullsColumn || id&formerAddressesColumn == formerAddressesColumn {
		return textType
	}
	if id&positionsColumn == positionsColumn {
		return positionType
	}
	return instantType
}

// ownerOf returns the attribute that a column goes with when it is dropped. The ids and the nulls of messages go with no declared one.
func ownerOf(id schema.AttrID) schema.AttrID {
	if id == messageIDsColumn || id == nullsColumn {
		return schema.AttrCreatedAt
	}
	return id &^ (positionsColumn | formerGroupColumn | formerAddressesColumn)
}

// WriteTime returns when an attribute of the contact in a row was last written or cleared, in ms, if the shard has noted that.
func (v *View) WriteTime(attr schema.AttrID, row uint32) (time int64, ok bool) {
	return intAt(v.AttrChunks(attr|hiddenColumn), row)
}

// OrderedSince returns since when the shard notes write times, in ms, or 0 if it does not. A value without one was written before.
func (v *View) OrderedSince() int64 { return v.orderedSince }

// WritePosition returns the position of the message that last wrote or cleared an attribute of the contact in a row, or 0.
func (v *View) WritePosition(attr schema.AttrID, row uint32) int64 {
	position, _ := intAt(v.AttrChunks(attr|positionsColumn), row)
	// A merge copies positions, but not the time that limits which late rows may fill a cleared trait.
	if position == clearedPosition && v.hasFormerGroup(row) {
		return 0
	}
	return position
}

// MessageIDs returns what the contact in a row remembers of the ids of its last messages, the oldest first.
func (v *View) MessageIDs(row uint32) []uint64 {
	var buf column.TextBuffer
	var ids []uint64
	for text := range slices.Chunk(textAt(v.AttrChunks(messageIDsColumn), &buf, row), messageIDBytes) {
		ids = append(ids, messageIDIn(text))
	}
	return ids
}

// messageIDIn is the inverse of messageIDText.
func messageIDIn(text []byte) (id uint64) {
	for _, b := range text {
		id = id<<7 | uint64(b)
	}
	return id
}

// messageIDText returns an id as messageIDsColumn has it.
func messageIDText(id uint64) (text [messageIDBytes]byte) {
	for i := len(text) - 1; i >= 0; i-- {
		text[i] = byte(id & 0x7f)
		id >>= 7
	}
	return text
}

// hasValue says whether a row has a value in a column. The row may be one that a change is about to create.
func hasValue(chunks []column.AttrChunk, row uint32) bool {
	c, _ := column.CellAt(chunks, row)
	return c != nil
}

func intAt(chunks []column.AttrChunk, row uint32) (value int64, ok bool) {
	if c, place := column.CellAt(chunks, row); c != nil {
		return c.Int(place), true
	}
	return 0, false
}

func textAt(chunks []column.AttrChunk, buf *column.TextBuffer, row uint32) []byte {
	if c, place := column.CellAt(chunks, row); c != nil {
		return c.TextIn(buf, place)
	}
	return nil
}

// pendingOrder is what the rows of a change so far will do to the order of a shard. Later rows are decided by it.
type pendingOrder struct {
	since      int64 // as View.orderedSince
	times      map[cell]int64
	positions  map[cell]int64
	messageIDs map[uint32][]byte // by row
	nulls      map[uint32][]byte // by row

	memberships map[cell]membership // by the cell that names the group
	bounds      map[cell]int64      // by the cell of a trait, ms
}

// cell is an attribute of the contact in a row.
type cell struct {
	row  uint32
	attr schema.AttrID
}

func (p *Prepared) keepOrder(stamp int64) {
	if p.order.since == 0 {
		p.order.since = max(stamp, 1)
	}
}

// orderedRows decides the cells of one upsert.
type orderedRows struct {
	*Prepared
	part     *change.Upsert
	rows     []uint32 // of the shard, for each of the part
	repeated []bool   // for each of the part: its contact remembers its message; nil if none does
	outdated []bool   // for each of the part: one of its cells is older than what it would overwrite
	stamps   []int64  // the stamp, for each of the part
	hidden   []upsertColumn

	groupRows   []groupRow // for each of the part; nil if it has no groups
	groupTraits map[schema.AttrID]bool
}

// orderRows returns nil if the shard keeps no order.
func (p *Prepared) orderRows(part *change.Upsert, rows []uint32) *orderedRows {
	if part.Messages.Times != nil || part.Messages.IDs != nil {
		p.keepOrder(part.Stamp)
	}
	if p.order.since == 0 || p.verbatim {
		return nil
	}
	o := &orderedRows{Prepared: p, part: part, rows: rows}
	if part.Messages.Times != nil {
		o.outdated = make([]bool, len(rows))
	}
	if part.Messages.IDs != nil {
		o.rememberMessages()
	}
	if part.Messages.Groups != nil {
		o.decideGroups(part.Messages.Groups)
	}
	if part.Messages.Times != nil && part.Messages.Nulls.Len() > 0 {
		o.dateNulls()
	}
	return o
}

func (o *orderedRows) isRepeated(i int) bool { return o.repeated != nil && o.repeated[i] }

// timeOf returns when row i counts as written, in ms. A sender's clock must not put a value beyond the reach of the writes that follow.
func (o *orderedRows) timeOf(i int) int64 {
	if o.part.Messages.Times == nil {
		return o.part.Stamp
	}
	return min(o.part.Messages.Times[i], o.part.Stamp)
}

// rememberMessages finds the rows that are repetitions, and makes the column that adds the ids of the others to their contacts.
func (o *orderedRows) rememberMessages() {
	if o.order.messageIDs == nil {
		o.order.messageIDs = make(map[uint32][]byte, len(o.rows))
	}
	o.repeated = make([]bool, len(o.rows))
	stored := o.s.AttrChunks(messageIDsColumn)
	col := &change.Column{ID: uint32(messageIDsColumn), Type: textType, Ops: make([]change.Op, len(o.rows))}
	var buf column.TextBuffer
	for i, row := range o.rows {
		known, pending := o.order.messageIDs[row]
		if !pending {
			known = textAt(stored, &buf, row)
		}
		id := messageIDText(o.part.Messages.IDs[i])
		hasID := o.part.Messages.IDs[i] != 0
		isKnown := hasID && remembers(known, id)
		o.repeated[i] = isKnown && !o.part.Messages.MayRepeat
		if !hasID || isKnown {
			col.Texts.Append(nil)
			continue
		}
		oldest := max(0, len(known)-(RememberedMessages-1)*messageIDBytes)
		known = slices.Concat(known[oldest:], id[:])
		o.order.messageIDs[row] = known
		col.Ops[i] = change.OpSet
		col.Texts.Append(known)
	}
	dict := o.dictOf(messageIDsColumn)
	codes := textCodes(col, dict, len(o.rows), o.s.plain(messageIDsColumn, o.rows))
	o.hidden = append(o.hidden, upsertColumn{src: col, attr: messageIDsColumn, dict: dict, codes: codes})
}

func remembers(known []byte, id [messageIDBytes]byte) bool {
	for ; len(known) >= messageIDBytes; known = known[messageIDBytes:] {
		if [messageIDBytes]byte(known) == id {
			return true
		}
	}
	return false
}

// decide returns a column of the part without the cells that are repeated or out of date, and notes the write times of the others.
func (o *orderedRows) decide(c *change.Column) *change.Column {
	attr := schema.AttrID(c.ID)
	times := &change.Column{ID: uint32(attr | hiddenColumn), Type: instantType}
	o.hidden = append(o.hidden, upsertColumn{src: times, attr: attr | hiddenColumn})
	positions := o.positionsOf(attr)
	isTrait := o.groupTraits[attr]
	if o.outdated == nil && o.repeated == nil && !isTrait && !change.HasAuthorships(o.part) {
		o.stampCells(c, times)
		positions.clearWritten(times)
		return c
	}
	decided := *c
	decided.Ops = make([]change.Op, len(o.rows))
	times.Ops = make([]change.Op, len(o.rows))
	times.Ints = make([]int64, len(o.rows))
	if o.order.times == nil {
		o.order.times = make(map[cell]int64, len(o.rows))
	}
	values, written := o.s.AttrChunks(attr), o.s.AttrChunks(attr|hiddenColumn)
	bounds := traitBounds{orderedRows: o, attr: attr}
	var names []uint64 // nil if no null can be older than the attribute
	if a, _ := o.schema.AttrByID(attr); o.outdated != nil && (len(o.s.AttrChunks(nullsColumn)) > 0 || o.order.nulls != nil) {
		names = o.part.Messages.NullKeysOf(c.ID, a.Name)
	}
	for i, row := range o.rows {
		var group groupRow
		if isTrait {
			group = o.groupRows[i]
		}
		op := c.Op(i)
		if op == change.OpSkip && !group.clears(op) || o.isRepeated(i) {
			continue
		}
		time := o.timeOf(i)
		last := writeOrder{o.lastWrite(cell{row, attr}, values, written), positions.last(i)}
		if last.time == never && names != nil {
			last.time = o.lastNull(i, names)
		}
		position := change.PositionAt(o.part, i)
		needsBound := false
		if group.clears(op) {
			op = change.OpNull
			position, needsBound = group.positionOfClearing(last)
		}
		newest := o.outdated == nil || group.refills(last) && bounds.admits(i) || o.supersedes(writeOrder{time, position}, last)
		if needsBound && newest {
			bounds.set(i, last.time)
		}
		switch {
		case op == change.OpFill && hasValue(values, row):
			continue
		case op == change.OpNull && change.IsAuthorship(position) && newest:
			// The write time stays, so that the null does not keep out the late value of another writer.
			decided.Ops[i] = positions.withdraw(i, position)
			continue
		case op != change.OpSet && op != change.OpNull: // it overwrites nothing
			time = max(time, last.time)
		case !newest:
			o.outdated[i] = true
			continue
		case position != 0: // what was out of date before must not win now
			time = max(time, last.time)
		}
		if newest {
			positions.set(i, position)
		}
		decided.Ops[i] = op
		times.Ops[i] = change.OpSet
		times.Ints[i] = time
		o.order.times[cell{row, attr}] = time
	}
	return &decided
}

// writeOrder is what orders the writes of a cell.
type writeOrder struct {
	time     int64 // ms
	position int64
}

// supersedes says whether a message is newer than the last write of a cell.
func (o *orderedRows) supersedes(message, last writeOrder) bool {
	resent := o.part.Messages.Resent
	switch {
	case change.SameAuthor(message.position, last.position) && change.AuthoredAt(message.position) < change.AuthoredAt(last.position):
		return false
	case message.position == clearedPosition, !change.SameStream(message.position, last.position), resent && message.position == last.position:
		return message.time >= last.time
	case resent:
		return message.position > last.position
	}
	// The cell has the latest time of all that wrote it. So an earlier position with a later time is no repetition: the stream has
	// lost its end, and uses the offsets again.
	return message.position >= last.position || message.time > last.time
}

// lastWrite returns when a cell was last written, in ms.
func (o *orderedRows) lastWrite(at cell, values, written []column.AttrChunk) int64 {
	if time, ok := o.order.times[at]; ok {
		return time
	}
	if o.part.Messages.AreVersions {
		return o.lastVersion(at, values, written)
	}
	if time, ok := intAt(written, at.row); ok {
		return time
	}
	if at.attr == schema.AttrCreatedAt || !hasValue(values, at.row) {
		return never
	}
	// The value is from before the shard kept order. All that is known of it is that it is not older than its contact.
	created, _ := intAt(o.s.AttrChunks(schema.AttrCreatedAt), at.row)
	return min(created, o.order.since)
}

// lastVersion is lastWrite for change.Messages.AreVersions. The time of a load says nothing about the age of its values, but a version
// that was stored together with them does. A value without either loses against every row.
func (o *orderedRows) lastVersion(at cell, values, written []column.AttrChunk) int64 {
	time, isNoted := intAt(written, at.row)
	if !isNoted && (at.attr == schema.AttrCreatedAt || !hasValue(values, at.row)) {
		return never
	}
	attr, exists := o.schema.AttrByID(schema.AttrID(o.part.Messages.VersionAttr))
	if exists && (attr.Type.Kind == schema.KindTimestamp || attr.Type.Kind == schema.KindDate) {
		version, hasVersion := intAt(o.s.AttrChunks(attr.ID), at.row)
		if attr.Type.Kind == schema.KindDate {
			const hour = 3_600_000
			version = version*24*hour - 14*hour // the day's start in the earliest zone
		}
		versionTime, isVersionNoted := intAt(o.s.AttrChunks(attr.ID|hiddenColumn), at.row)
		switch {
		case !hasVersion, isNoted != isVersionNoted, time != versionTime:
		case isNoted:
			return min(version, time)
		default:
			return min(version, o.order.since)
		}
	}
	if !isNoted {
		return never
	}
	return time
}

// stampCells fills the write times of a column of a statement or a file, whose cells all count.
func (o *orderedRows) stampCells(c, times *change.Column) {
	if o.stamps == nil {
		o.stamps = slices.Repeat([]int64{o.part.Stamp}, len(o.rows))
	}
	times.Ints = o.stamps
	if c.Ops == nil {
		return
	}
	times.Ops = make([]change.Op, len(o.rows))
	values, written := o.s.AttrChunks(schema.AttrID(c.ID)), o.s.AttrChunks(schema.AttrID(times.ID))
	for i, row := range o.rows {
		writes := c.Ops[i] != change.OpSkip
		switch c.Ops[i] {
		case change.OpNull: // a time for each empty cell of a wide file would cost more than all its values
			writes = hasValue(values, row) || hasValue(written, row)
		case change.OpFill:
			writes = !hasValue(values, row)
		}
		if writes {
			times.Ops[i] = change.OpSet
		}
	}
}

// finish gives a step the hidden columns and the counts.
func (o *orderedRows) finish(st *upsertStep) {
	st.cols = append(st.cols, o.hidden...)
	for i := range o.rows {
		switch {
		case o.isRepeated(i):
			st.repeated++
		case o.outdated != nil && o.outdated[i]:
			o.dropped.Outdated++
		}
	}
}

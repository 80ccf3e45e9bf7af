package change

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
)

// IDConflict returns the rejection of a row whose id belongs to an event with other values.
func (t *Track) IDConflict(part, row int) Rejection {
	const reason = "the contact has an event with this id and other values"
	return Rejection{Part: part, Row: row, Reason: reason, Event: t.Event, Contact: string(t.Contact(row)), RowHash: t.rowHash(row)}
}

// IsIDConflict says whether an IDCheck has rejected the row.
func (r Rejection) IsIDConflict() bool { return r.RowHash != 0 }

// IDConflicts returns the reasons of the rows that an IDCheck has rejected, by their index in the part, and all other rejections. A write
// is split and cut on its way to the shards, so the rows are recognised by their content.
func (t *Track) IDConflicts(rejected []Rejection) (reasons map[int]string, others []Rejection) {
	if t.EventIDs == nil || !slices.ContainsFunc(rejected, Rejection.IsIDConflict) {
		return nil, rejected
	}
	type key struct {
		contact string
		hash    uint64
	}
	byContact, byHash := map[key][]int{}, map[uint64][]int{}
	for row := t.Rows() - 1; row >= 0; row-- {
		k := key{string(t.Contact(row)), t.rowHash(row)}
		byContact[k] = append(byContact[k], row)
		byHash[k.hash] = append(byHash[k.hash], row)
	}
	reasons = map[int]string{}
	for _, r := range rejected {
		k := key{r.Contact, r.RowHash}
		rows, isOwn := byContact[k]
		if !isOwn && len(byHash[k.hash]) == 1 { // a merge has sent the row to another contact
			rows = byHash[k.hash]
		}
		if !r.IsIDConflict() || r.Event != t.Event || len(rows) == 0 {
			others = append(others, r)
			continue
		}
		reasons[rows[len(rows)-1]] = r.Reason
		byContact[k] = rows[:len(rows)-1]
	}
	return reasons, others
}

// rowHash returns a hash of a row's id, time and values.
func (t *Track) rowHash(row int) uint64 {
	return t.hashUnder(&schema.IDCheck{ComparesTimes: true}, row)
}

// ComparedHash returns a hash of a row's id and of what the part's IDCheck compares.
func (t *Track) ComparedHash(row int) uint64 { return t.hashUnder(t.IDCheck, row) }

// ConflictsWithin returns the rows that the part's IDCheck would reject if their contacts had no events.
func (t *Track) ConflictsWithin() (rows []int) {
	type event struct {
		contact string
		id      uint64
	}
	firstRows := make(map[event]int, len(t.EventIDs))
	for row, id := range t.EventIDs {
		e := event{string(t.Contact(row)), id}
		first, isRepeated := firstRows[e]
		if !isRepeated {
			firstRows[e] = row
		} else if id != 0 && t.ComparedHash(row) != t.ComparedHash(first) {
			rows = append(rows, row)
		}
	}
	return rows
}

// hashUnder is never 0, and does not depend on the order or the encoding of the columns.
func (t *Track) hashUnder(check *schema.IDCheck, row int) uint64 {
	var time int64
	if check.ComparesTimes {
		time = t.Times[row]
	}
	bytes := binary.LittleEndian.AppendUint64(nil, uint64(time))
	if t.EventIDs != nil {
		bytes = binary.LittleEndian.AppendUint64(bytes, t.EventIDs[row])
	}
	sum := xxh3.Hash(bytes)
	for i := range t.Props {
		v := t.Props[i].Stored(row)
		if v.Null() || IsHidden(t.Props[i]) || slices.Contains(check.Ignored, schema.PropID(t.Props[i].ID)) {
			continue
		}
		bytes = binary.LittleEndian.AppendUint32(bytes[:0], t.Props[i].ID)
		bytes = binary.LittleEndian.AppendUint64(bytes, uint64(v.I)^math.Float64bits(v.F+0))
		bytes = append(bytes, v.S...)
		for _, element := range v.Set {
			bytes = append(append(bytes, element...), 0)
		}
		sum += xxh3.Hash(bytes)
	}
	return sum | 1
}

// idCheckSize is what a check takes beyond the allowance for its part.
func idCheckSize(t *Track) int {
	const bytesPerID = 5
	if t.IDCheck == nil {
		return 0
	}
	return bytesPerID * len(t.IDCheck.Ignored)
}

// What becomes of the rows that conflict, as it is encoded.
const (
	rejectsConflicts byte = iota
	reportsConflicts
	keepsConflicts
)

func (e *encoder) idCheck(c *schema.IDCheck) {
	e.byte(kindIDCheck)
	e.bool(c.ComparesTimes)
	switch {
	case c.ReportsOnly:
		e.byte(reportsConflicts)
	case c.KeepsConflicts:
		e.byte(keepsConflicts)
	default:
		e.byte(rejectsConflicts)
	}
	e.uint(uint64(len(c.Ignored)))
	for _, id := range c.Ignored {
		e.uint(uint64(id))
	}
}

// trackWithIDCheck reads what follows kindIDCheck.
func (d *decoder) trackWithIDCheck() Part {
	check := &schema.IDCheck{ComparesTimes: d.bool()}
	conflicts := d.byteBelow(keepsConflicts+1, "treatment of conflicts")
	check.ReportsOnly = conflicts == reportsConflicts
	check.KeepsConflicts = conflicts == keepsConflicts
	for n := d.count(schema.MaxProps, "properties that are not compared"); n > 0 && d.take(4); n-- {
		check.Ignored = append(check.Ignored, schema.PropID(d.uint32()))
	}
	if len(d.b) == 0 || !slices.Contains([]byte{kindTrack, kindTrackIDs, kindTrackExisting}, d.b[0]) {
		d.fail("a check of ids has no events")
		return &DropBase{}
	}
	p := d.part()
	if t, ok := p.(*Track); ok {
		t.IDCheck = check
	}
	return p
}

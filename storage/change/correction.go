package change

import (
	"bytes"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// hiddenProps is how many columns a Track may have beside the properties of its type.
const hiddenProps = 2

// IsHidden says whether a column of a Track is one of the hidden properties.
func IsHidden(c Column) bool {
	return c.ID == uint32(schema.PropSerial) || c.ID == uint32(schema.PropOrigin)
}

// IsReplacedBy says whether the part that follows d has a row for each event that d removes.
func (d *DeleteEvents) IsReplacedBy(next Part) bool {
	t, ok := next.(*Track)
	if !ok || t.Existing || t.Corrects || t.Event != d.Event || t.Rows() != d.Rows() {
		return false
	}
	for i := range d.Rows() {
		if !bytes.Equal(d.Contact(i), t.Contact(i)) {
			return false
		}
	}
	return true
}

// correctingTrack reads the part that follows kindCorrects.
func (d *decoder) correctingTrack() Part {
	if len(d.b) == 0 || !slices.Contains([]byte{kindTrack, kindTrackIDs, kindTrackExisting, kindIDCheck}, d.b[0]) {
		d.fail("a correction has no events")
		return &DropBase{}
	}
	p := d.part()
	if t, ok := p.(*Track); ok {
		t.Corrects = true
	}
	return p
}

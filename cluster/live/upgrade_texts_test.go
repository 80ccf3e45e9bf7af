package live

import (
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func TestItemsKeepTheirMeaning(t *testing.T) {
	seg := &schema.Segment{ID: 1, Text: "least(a, 1) = 1"}
	for want, stored := range map[string]any{
		seg.Text: storedSegmentOf(seg),
		"CASE WHEN a IS NOT NULL THEN least(a, 1) END = 1": seg, // as data format 18 has stored it
	} {
		it, err := itemOf(segmentKind, stored, nil)
		if err != nil || it.segment.Text != want {
			t.Errorf("want %s, got %+v, %v", want, it, err)
		}
	}
}

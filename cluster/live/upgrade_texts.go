package live

import (
	"github.com/musterdb/muster/query/upgrade"
	"github.com/musterdb/muster/storage/schema"
)

// storedSegment is the JSON of a segment's item. The item keeps its bytes and its hash when its texts are upgraded, so the upgrade
// redefines nothing.
type storedSegment struct {
	schema.Segment
	// NewTexts says that the texts have today's meaning. It is set only where that matters, which needs catalog.VersionOfSafeDefaults.
	NewTexts bool `json:",omitempty"`
}

func storedSegmentOf(seg *schema.Segment) *storedSegment {
	return &storedSegment{*seg, upgrade.HasNew(func(r upgrade.Rewriter) { r.Segment(seg) })}
}

func decodeSegment(encoded []byte) (*schema.Segment, error) {
	stored, err := fromJSON[storedSegment](encoded)
	if err == nil && !stored.NewTexts {
		upgrade.Rewriter(upgrade.Form.Text).Segment(&stored.Segment)
	}
	return &stored.Segment, err
}

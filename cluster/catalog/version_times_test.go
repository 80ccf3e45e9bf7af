package catalog

import (
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func TestTimeThatOlderNodesCannotReadWaitsForThem(t *testing.T) {
	for text, waits := range map[string]bool{"seen > '2026-04-01 10:00 +02:00'": true, "seen > '2026-04-01 10:00+02:00'": false, "code = '12345678'": false} {
		c := Command{Change: &SegmentChange{Segment: &schema.Segment{Text: text}}}
		if version := c.NeedsVersion(); (version == VersionOfTimeSpellings) != waits {
			t.Errorf("%s needs version %d", text, version)
		}
	}
}

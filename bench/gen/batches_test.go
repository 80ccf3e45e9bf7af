package gen

import (
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow/array"
)

func TestWideEventsComeInSmallBatches(t *testing.T) {
	cfg := Config{Seed: 1, Contacts: 3000, Clock: time.Unix(1.8e9, 0), Wide: true}
	whole := cfg.EventRecords(0)
	for kind, batches := range cfg.EventBatches(0) {
		var from int64
		for batch := range batches {
			to := from + batch.NumRows()
			if batch.NumRows() > 10_000 || !array.RecordEqual(batch, whole[kind].NewSlice(from, to)) {
				t.Errorf("type %d: rows %d to %d are too many, or differ", kind, from, to)
			}
			from = to
		}
		if from != whole[kind].NumRows() {
			t.Errorf("type %d: %d of %d rows", kind, from, whole[kind].NumRows())
		}
	}
}

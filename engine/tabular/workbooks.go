package tabular

import (
	"sync"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/tabular/workbook"
)

// Workbooks keeps the sheets that readers have converted, so that a load parses a workbook once however often it reads the rows. It takes
// no further sheet once those that it has hold Options.MaxMemory. The zero value is ready for use.
type Workbooks struct {
	mu     sync.Mutex
	sheets map[sheetKey]*workbook.Sheet
	bytes  atomic.Int64 // reserved for them
}

// sheetKey has the content and not the path, so that a file that changes between two readings is read again.
type sheetKey struct {
	content xxh3.Uint128
	sheet   string
}

// sheetOf returns the sheet of a workbook that the options name. A sheet that is not kept is charged to its reader. w may be nil.
func (w *Workbooks) sheetOf(data []byte, opt Options, ofReader *footprint) (*workbook.Sheet, error) {
	open := func(allow func(bytes int) error) (*workbook.Sheet, error) {
		return workbook.Open(data, opt.Dialect.Sheet, opt.MaxMemory, allow)
	}
	if w == nil {
		return open(ofReader.Take)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	key := sheetKey{xxh3.Hash128(data), opt.Dialect.Sheet}
	if kept, ok := w.sheets[key]; ok {
		return kept, nil
	}
	if w.bytes.Load() >= opt.MaxMemory {
		return open(ofReader.Take)
	}
	own := newFootprint(opt)
	sheet, err := open(func(bytes int) error {
		w.bytes.Add(int64(bytes))
		return own.Take(bytes)
	})
	if err != nil {
		return nil, err
	}
	if w.sheets == nil {
		w.sheets = map[sheetKey]*workbook.Sheet{}
	}
	w.sheets[key] = sheet
	return sheet, nil
}

package tabular

import (
	"slices"
	"strings"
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
	twins  map[xxh3.Uint128]string // see sheetWithHeader
	bytes  atomic.Int64            // reserved for them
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

// sheetWithHeader returns the first of some sheets that has all names of a header in one of its first rows, or "". It looks only for a
// load, so w may be nil. A sheet that cannot be read counts as such a one.
func (w *Workbooks) sheetWithHeader(data []byte, opt Options, sheets, header []string) string {
	if w == nil {
		return ""
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	key := xxh3.Hash128(data)
	if twin, isKnown := w.twins[key]; isKnown {
		return twin
	}
	if w.twins == nil {
		w.twins = map[xxh3.Uint128]string{}
	}
	w.twins[key] = ""
	for _, name := range sheets {
		// The account has paid for the whole archive with the sheet that is read, and this one is dropped at once.
		sheet, err := workbook.Open(data, name, opt.MaxMemory, func(int) error { return nil })
		if err != nil || hasHeader(sheet, header) {
			w.twins[key] = name
			break
		}
	}
	return w.twins[key]
}

func hasHeader(sheet *workbook.Sheet, header []string) bool {
	for line := 1; line <= layoutRows; line++ {
		cells, err := sheet.Row(line)
		if err != nil {
			return false
		}
		isMissing := func(name string) bool {
			return name != "" && !slices.ContainsFunc(cells, func(cell string) bool { return strings.EqualFold(strings.TrimSpace(cell), name) })
		}
		if !slices.ContainsFunc(header, isMissing) {
			return true
		}
	}
	return false
}

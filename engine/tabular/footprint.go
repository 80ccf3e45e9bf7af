package tabular

import (
	"cmp"
	"fmt"
	"math"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/change"
)

const (
	// blocksInMemory is how many times Options.MaxMemory a Reader may hold: the pages of all columns, and a batch made of them.
	blocksInMemory = 4
	// cellBytes is what a cell or an element of a SET takes beside its text.
	cellBytes = 4
	// spareBytes is what the columns of a batch may always keep.
	spareBytes = 4 << 20
)

// footprint accounts for a Reader's memory. Take charges until Give, and addToBatch until the next batch.
type footprint struct {
	reserve.Budget
	batch, batchLimit int64
}

func newFootprint(opt Options) footprint {
	f := footprint{batchLimit: blocksInMemory * cmp.Or(opt.MaxMemory, DefaultMemory)}
	f.Limit, f.Lease.Account = f.batchLimit, opt.Account
	f.Over = batchTooLargeError(f.Limit)
	if opt.MaxMemory == 0 { // a user's own file may have any number of pages open; the offsets of a batch's texts have 32 bits
		f.Limit = math.MaxInt64
	}
	return f
}

// batchTooLargeError is the limit, in bytes, that a batch exceeds. Each Reader has one ready, so it is worded only when it is read.
type batchTooLargeError int64

// Error implements error.
func (limit batchTooLargeError) Error() string {
	return fmt.Sprintf("%v: reading a block of its rows takes more than %d MiB of memory", ErrTooLarge, int64(limit)>>20)
}

// Unwrap returns ErrTooLarge.
func (batchTooLargeError) Unwrap() error { return ErrTooLarge }

// addToBatch counts bytes of the current batch. Those of rejected rows count too, which bounds the time of a batch.
func (f *footprint) addToBatch(bytes int) error {
	if f.batch+int64(bytes) > f.batchLimit {
		return f.Over
	}
	err := f.Take(bytes)
	if err == nil {
		f.batch += int64(bytes)
	}
	return err
}

// addTexts counts the texts that were read for a column since the last time.
func (f *footprint) addTexts(c *Column) error {
	bytes := c.uncounted
	if bytes == 0 {
		return nil
	}
	c.uncounted = 0
	return f.addToBatch(bytes)
}

// keepBatch makes the current batch's charge permanent.
func (f *footprint) keepBatch() { f.batch = 0 }

// nextBatch releases the previous batch's charge. The columns keep their text buffers unless these far exceed what that batch
// needed, as happens when each batch fills a different column.
func (f *footprint) nextBatch(b *Batch) {
	kept := 0
	for i := range b.Columns {
		c := &b.Columns[i]
		kept += cap(c.Texts.Bytes) + cap(c.Dict.Bytes) + cellBytes*cap(c.Texts.Off)
	}
	for i := 0; i < len(b.Columns) && int64(kept) > 2*f.batch+spareBytes; i++ {
		c := &b.Columns[i]
		c.Texts, c.Dict, c.Codes = change.Strings{}, change.Strings{}, nil
	}
	f.Give(int(f.batch))
	f.batch = 0
}

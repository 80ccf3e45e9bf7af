package tabular

import (
	"fmt"

	"github.com/musterdb/muster/engine/reserve"
)

const (
	// blocksInMemory is how many times Options.MaxMemory a Reader may hold: the pages of all columns, and a batch made of them.
	blocksInMemory = 4
	// cellBytes is what a cell or an element of a SET takes beside its text.
	cellBytes = 4
)

// footprint counts the memory of a Reader. What Take counts stays until Give; what addToBatch counts, until the next batch.
type footprint struct {
	reserve.Budget
	batch int
}

func newFootprint(opt Options) *footprint {
	limit := blocksInMemory * opt.MaxMemory
	return &footprint{Budget: reserve.Budget{
		Limit: limit, Lease: reserve.Lease{Account: opt.Account},
		Over: fmt.Errorf("%w: reading %d rows of it takes more than %d MiB of memory", ErrTooLarge, BatchRows, limit>>20),
	}}
}

// addToBatch counts bytes of the batch at hand. Those of rejected rows count too, which bounds the time of a batch.
func (f *footprint) addToBatch(bytes int) error {
	err := f.Take(bytes)
	if err == nil {
		f.batch += bytes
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

func (f *footprint) nextBatch() {
	f.Give(f.batch)
	f.batch = 0
}

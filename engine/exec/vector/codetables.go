package vector

// CodeTables caches a number for each code of lasting dictionaries, for a caller that translates codes by their texts. The zero
// value is ready.
type CodeTables struct {
	tables map[Dictionary]*codeTable
	bytes  int64
}

type codeTable struct {
	numbers []uint32 // nil until enough rows have come
	rows    int
}

const (
	// maxCodeTable is the size of the largest dictionary that gets a table.
	maxCodeTable = 1 << 20
	// clearedPerRow is about how many codes of a new table are cleared while one text is looked up.
	clearedPerRow = 32
)

// Of returns the table for d, and records that rows more rows are being translated. The caller stores each code's number plus 1,
// so 0 means unseen. The table is nil until enough rows have come to amortise it, and may be shorter than a dictionary that has
// grown.
func (c *CodeTables) Of(d Dictionary, rows int) []uint32 {
	if !d.Lasting() {
		return nil
	}
	t := c.tables[d]
	if t == nil {
		if c.tables == nil {
			c.tables = map[Dictionary]*codeTable{}
		}
		t = new(codeTable)
		c.tables[d] = t
	}
	t.rows += rows
	if size := d.Len(); t.numbers == nil && size <= min(maxCodeTable, t.rows*clearedPerRow) {
		t.numbers = make([]uint32, size)
		c.bytes += 4 * int64(size)
	}
	return t.numbers
}

// Bytes returns the memory of the tables.
func (c *CodeTables) Bytes() int64 { return c.bytes }

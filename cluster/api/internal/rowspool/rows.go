// Package rowspool holds the rows that a query has selected for a write. The write checks all of them before it stores the first, and so
// never reads what it has written. Memory does not grow with their number: they are read back a page at a time (rows.go), and equal
// keys are found a partition at a time (keys.go).
package rowspool

import (
	"math"

	"github.com/musterdb/muster/cluster/internal/spool"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// A page ends with the row that reaches one of these.
const (
	pageRows  = 25_000
	pageBytes = 2 << 20
)

// Rows keeps encoded rows in their order. The zero value is ready, and Close must end it.
type Rows struct {
	// Encoder has the last page. The caller appends a row to it, and then calls EndRow.
	section.Encoder

	spool spool.Spool
	pages []page // without the last
	rows  int    // of all pages
	last  int    // the rows in Encoder
}

type page struct {
	at   spool.Extent
	rows int
}

// Len returns the number of rows.
func (r *Rows) Len() int { return r.rows }

// Close removes the rows.
func (r *Rows) Close() {
	r.spool.Close()
	*r = Rows{}
}

// EndRow counts a row.
func (r *Rows) EndRow() error {
	if r.rows == math.MaxInt32 {
		return diag.New(diag.Limit, diag.Span{}, "a write takes at most %d rows; nothing was changed", math.MaxInt32).WithHint("write the rows in parts")
	}
	r.rows++
	r.last++
	if r.last < pageRows && len(r.B) < pageBytes {
		return nil
	}
	at, err := r.spool.Append(r.B)
	r.pages = append(r.pages, page{at, r.last})
	r.last = 0
	r.Reset()
	return err
}

// IsOnePage says whether EachPage would make a single call.
func (r *Rows) IsOnePage(together int) bool {
	return r.rows <= together || len(r.pages) == 0 || len(r.pages) == 1 && r.last == 0
}

// Page is some consecutive rows.
type Page struct {
	*section.Decoder
	First, Rows int
}

// EachPage calls use at least once. It joins pages as far as they have no more than so many rows together. A page is valid during the call.
func (r *Rows) EachPage(together int, use func(Page) error) (err error) {
	var content []byte
	var joined Page
	// flush hands the joined pages over, unless so many more rows fit.
	flush := func(more int) error {
		if joined.Rows == 0 || more == 0 || joined.Rows+more <= together {
			return nil
		}
		full := Page{section.NewDecoder(content), joined.First, joined.Rows}
		joined = Page{First: full.First + full.Rows}
		content = content[:0]
		return use(full)
	}
	for _, p := range r.pages {
		if err := flush(p.rows); err != nil {
			return err
		}
		content, err = r.spool.Read(content, p.at)
		if err != nil {
			return err
		}
		joined.Rows += p.rows
	}
	if err := flush(r.last); err != nil {
		return err
	}
	return use(Page{section.NewDecoder(append(content, r.B...)), joined.First, joined.Rows + r.last})
}

// The fields of a value that follow its kind.
const (
	hasInt = 1 << iota
	hasFloat
	hasText
	hasSet
	hasScale
)

func flagIf(holds bool, flag byte) byte {
	if holds {
		return flag
	}
	return 0
}

// Text appends a text to the row.
func (r *Rows) Text(s string) {
	r.Uint(uint64(len(s)))
	r.B = append(r.B, s...)
}

// Value appends a value to the row. Equal values have equal bytes.
func (r *Rows) Value(v schema.Value) {
	fields := flagIf(v.I != 0, hasInt) | flagIf(v.F != 0 || math.Signbit(v.F), hasFloat) | flagIf(v.S != "", hasText) |
		flagIf(len(v.Set) > 0, hasSet) | flagIf(v.Scale != 0, hasScale)
	r.B = append(r.B, byte(v.Kind), fields)
	if fields&hasScale != 0 {
		r.Byte(v.Scale)
	}
	if fields&hasInt != 0 {
		r.Int(v.I)
	}
	if fields&hasFloat != 0 {
		r.Fixed64(math.Float64bits(v.F))
	}
	if fields&hasText != 0 {
		r.Text(v.S)
	}
	if fields&hasSet != 0 {
		r.Uint(uint64(len(v.Set)))
		for _, element := range v.Set {
			r.Text(element)
		}
	}
}

// Text reads what Rows.Text has written, into memory of its own.
func (p Page) Text() string { return string(p.Bytes(math.MaxInt32)) }

// Value reads what Rows.Value has written, into memory of its own.
func (p Page) Value() schema.Value {
	v := schema.Value{Kind: schema.Kind(p.Byte())}
	fields := p.Byte()
	if fields&hasScale != 0 {
		v.Scale = p.Byte()
	}
	if fields&hasInt != 0 {
		v.I = p.Int()
	}
	if fields&hasFloat != 0 {
		v.F = math.Float64frombits(p.Fixed64())
	}
	if fields&hasText != 0 {
		v.S = p.Text()
	}
	if fields&hasSet != 0 {
		v.Set = make([]string, p.Count(math.MaxInt32))
		for i := range v.Set {
			v.Set[i] = p.Text()
		}
	}
	return v
}

package tables

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// Table is one state of a look-up or a list. It never changes.
type Table struct {
	stored  atomic.Pointer[Rows] // settling replaces them by equal ones
	types   []schema.Type        // of the columns; none of a list
	version uint64

	columnar *lookup.Table
	// inContactScope keeps only the key set of schema.ContactRefusedColumn.
	inContactScope *lookup.Table

	mu    sync.Mutex
	reads map[schema.Type][]schema.Value // of a list: its texts as values

	gapsFound sync.Once // see Gaps
	fullest   int
	gaps      []string

	shadowedFound sync.Once // see ShadowedKeys
	shadowed      []string

	refusedCounted sync.Once // see CountRefused
	refused        int64
	summaries      *refusalSummaries

	partsFound sync.Once // see imageParts
	parts      atomic.Pointer[[]imagePart]
}

// New returns an empty table with columns of some types. Its version is where it was made in the log, as that of
// each later state is where that was: no two states of a table have the same.
func New(columns []schema.Column, version uint64) *Table {
	t := &Table{summaries: new(refusalSummaries)}
	for _, c := range columns {
		t.types = append(t.types, c.Type)
	}
	return t.withRows(&Rows{base: &base{types: t.types}}, version)
}

func (t *Table) rows() *Rows { return t.stored.Load() }

// withRows returns another state of the table.
func (t *Table) withRows(rows *Rows, version uint64) *Table {
	next := &Table{types: t.types, version: version, summaries: t.summaries}
	next.stored.Store(rows)
	next.columnar = lookup.New(next, t.types)
	next.inContactScope = lookup.New(next, t.types)
	return next
}

// Version tells one state of a table from all others.
func (t *Table) Version() uint64 { return t.version }

// Len returns the number of rows.
func (t *Table) Len() int { return t.rows().n }

// Value returns the value of a column in the row with a key; null where there is no such row.
func (t *Table) Value(key string, column int) schema.Value {
	if column <= schema.RecipientRefusedColumn {
		return t.recipientValue(scalar.ParseRecipient(key), column)
	}
	r := t.rows()
	return r.cell(r.get(key), column)
}

// ValueByHash is Value by the hash of the key.
func (t *Table) ValueByHash(hash uint64, column int) schema.Value {
	r := t.rows()
	return r.cell(r.getByHash(hash), column)
}

// AllKeysAreIntegers says whether each key is the plain digits of an INT (bind.HasIntegerKey).
func (t *Table) AllKeysAreIntegers() bool { return t.rows().integers == t.rows().n }

// Columnar returns the rows as vectors read them (lookup.Of).
func (t *Table) Columnar() *lookup.Table { return t.columnar }

// Scan calls use with the value of a column, or of lookup.KeyColumn, in each row.
func (t *Table) Scan(column int, use func(schema.Value)) { t.rows().scan(column, use) }

// Has says whether there is a row with a key.
func (t *Table) Has(key string) bool { return t.rows().get(key).exists() }

// Gaps returns the column that is null in the fewest rows, and the keys of those rows, which are not to be changed. Without columns it
// returns -1 and all keys. The rows are read once for each state of the table.
func (t *Table) Gaps() (column int, keys []string) {
	t.gapsFound.Do(func() {
		t.fullest = t.fullestColumn()
		r := t.rows()
		for e := range r.all {
			if r.cell(e, t.fullest).Null() {
				t.gaps = append(t.gaps, r.key(e))
			}
		}
	})
	return t.fullest, t.gaps
}

func (t *Table) fullestColumn() int {
	r := t.rows()
	fullest, fewest := -1, t.Len()+1
	for column := 0; column < len(t.types) && fewest > 0; column++ {
		nulls := 0
		for e := range r.all {
			if r.cell(e, column).Null() {
				nulls++
			}
			if nulls == fewest {
				break
			}
		}
		if nulls < fewest {
			fullest = column
			fewest = nulls
		}
	}
	return fullest
}

// Keys returns at most a number of keys, those with the least hashes.
func (t *Table) Keys(most int) []string {
	var out []string
	r := t.rows()
	for e := range r.all {
		if len(out) >= most {
			break
		}
		out = append(out, r.key(e))
	}
	return out
}

// EachRow calls use with the key and the columns of each row, in no order, until it returns false. The slice is valid during the call.
func (t *Table) EachRow(use func(values []schema.Value) bool) {
	values := make([]schema.Value, 1+len(t.types))
	r := t.rows()
	r.all(func(e entry) bool {
		values[0] = schema.Value{Kind: schema.KindText, S: r.key(e)}
		r.readCells(e, values[1:])
		return use(values)
	})
}

// Bytes returns about how much memory the rows take, with their indexes.
func (t *Table) Bytes() int64 {
	r := t.rows()
	total := r.overlayBytes + t.columnar.KeySetBytes() + t.inContactScope.KeySetBytes()
	if r.base.columns != nil {
		total += r.base.columns.Bytes()
	}
	if last := r.base.projected.Load(); last != nil {
		total += last.columns.Bytes()
	}
	return total
}

// RowBytes is what the rows would take in the overlay. Unlike Bytes it is the same on all replicas, and falls with each deleted row.
func (t *Table) RowBytes() int64 { return t.rows().bytes }

// As is a list under the zone of its base, by which its texts are read as instants.
type As struct {
	*Table
	Zone *calendar.Zone
}

// Values returns the values that the texts have when they are read as a type (bind.ListRows). The zone of a base
// does not change, so a table reads its texts once for each type.
func (a As) Values(typ schema.Type) []schema.Value {
	a.mu.Lock()
	defer a.mu.Unlock()
	if got, ok := a.reads[typ]; ok {
		return got
	}
	r := a.rows()
	out := make([]schema.Value, 0, r.n)
	for e := range r.all {
		if v, ok := read(r.key(e), typ, a.Zone); ok {
			out = append(out, v)
		}
	}
	if a.reads == nil {
		a.reads = map[schema.Type][]schema.Value{}
	}
	a.reads[typ] = out
	return out
}

// read returns the value of a type that a text has, exactly.
func read(text string, t schema.Type, zone *calendar.Zone) (v schema.Value, ok bool) {
	v = schema.Value{Kind: t.Kind, Scale: t.Scale}
	var err error
	switch t.Kind {
	case schema.KindText:
		v.S = text
	case schema.KindKey:
		v.I = int64(Hash(text))
	case schema.KindInt, schema.KindDecimal:
		v.I, err = scalar.ParseFixed(text, t.Scale)
	case schema.KindFloat:
		v.F, err = scalar.ParseFloat(text)
	case schema.KindDate:
		v.I, err = scalar.ParseDay(text, zone)
	case schema.KindTimestamp:
		v.I, err = scalar.ParseInstant(text, zone)
	default:
		err = fmt.Errorf("a list is not read as %v", t)
	}
	return v, err == nil
}

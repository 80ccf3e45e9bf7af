package tables

import (
	"errors"
	"strconv"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// Word is what was said about an address on a channel: that it refuses mail, or takes it again. It is a row of schema.NewRefusals.
type Word struct {
	Refused bool
	Reason  string
	Time    int64 // ms
}

// The reasons of refusals that are no reaction to a mail.
const (
	ReasonBounced    = "bounced"
	ReasonSuppressed = "suppressed"
	ReasonMerged     = "merged" // a merge has dropped a false consent
)

// IsOfDeadAddress says whether the word tells nothing about the wish of the address's owner.
func (w Word) IsOfDeadAddress() bool { return w.Reason == ReasonBounced }

// Row returns the word about the address with a key (scalar.AddressKey).
func (w Word) Row(key int64) Row {
	refused := schema.Value{Kind: schema.KindBool}
	if w.Refused {
		refused.I = 1
	}
	return Row{Key: strconv.FormatInt(key, 10), Cells: []Cell{
		{Column: schema.RefusedColumn, Value: refused},
		{Column: schema.RefusalReasonColumn, Value: schema.Value{Kind: schema.KindText, S: w.Reason}},
		{Column: schema.RefusalTimeColumn, Value: schema.Value{Kind: schema.KindTimestamp, I: w.Time}},
	}}
}

// Supersedes says whether a word takes the place of another. At equal times a refusal wins, so the order of arrival does not matter.
func (w Word) Supersedes(old Word) bool {
	return w.Time > old.Time || w.Time == old.Time && w.Refused && !old.Refused
}

func wordOf(column func(int) schema.Value) Word {
	return Word{Refused: column(schema.RefusedColumn).I != 0, Reason: column(schema.RefusalReasonColumn).S, Time: column(schema.RefusalTimeColumn).I}
}

// LatestWord returns the latest word about an address, and whether there has been any.
func (t *Table) LatestWord(address string) (Word, bool) {
	key, _ := scalar.AddressKey(address)
	return t.WordOfKey(key)
}

// WordOfKey is LatestWord by the key of an address.
func (t *Table) WordOfKey(key int64) (Word, bool) {
	return t.wordAt(strconv.FormatInt(key, 10))
}

func (t *Table) wordAt(key string) (Word, bool) {
	r, ok := t.rows.get(key)
	return wordOf(func(column int) schema.Value { return t.cell(r, ok, column) }), ok
}

// CountRefused returns how many addresses refuse mail.
func (t *Table) CountRefused() (n int64) {
	t.Scan(schema.RefusedColumn, func(v schema.Value) { n += v.I })
	return n
}

// ApplyWords is Apply for a table of refusals. It leaves out the rows for whose addresses there is a later word.
func (t *Table) ApplyWords(c *Change, version uint64) (*Table, Done, error) {
	var later Change
	latest := map[string]Word{}
	for _, r := range c.Rows {
		if c.Delete || len(r.Cells) != len(t.types) {
			return nil, Done{}, errors.New("a row of refusals must have all its columns")
		}
		word := wordOf(func(column int) schema.Value { return r.Cells[column].Value })
		old, known := latest[r.Key]
		if !known {
			old, known = t.wordAt(r.Key)
		}
		if !known || word.Supersedes(old) {
			latest[r.Key] = word
			later.Rows = append(later.Rows, r)
		}
	}
	if len(later.Rows) == 0 { // the version stays, and with it all that was computed from the table
		return t, Done{}, nil
	}
	return t.applyUpTo(schema.MaxRefusalRows, &later, version)
}

// Words returns all rows of a table of refusals, for ApplyWords of another.
func (t *Table) Words() *Change {
	words := &Change{}
	t.EachRow(func(values []schema.Value) bool {
		key, _ := strconv.ParseInt(values[0].S, 10, 64) // Word.Row has made it
		words.Rows = append(words.Rows, wordOf(func(column int) schema.Value { return values[1+column] }).Row(key))
		return true
	})
	return words
}

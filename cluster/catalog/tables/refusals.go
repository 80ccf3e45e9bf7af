package tables

import (
	"iter"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// Reading and changing a table of refusals. Its keys are those of scalar.Recipient. Its changes never settle it, because patches
// are found by what two overlays share.

// ofKey returns the row of an address or a person.
func (r *Rows) ofKey(key int64) entry {
	if r.n == 0 {
		return entry{}
	}
	var room [20]byte
	return r.get(string(strconv.AppendInt(room[:0], key, 10)))
}

func choicesIn(rows *Rows, key int64) storedChoices { return rows.choicesOf(key, rows.ofKey(key)) }

func (r *Rows) choicesOf(key int64, e entry) storedChoices {
	if !e.exists() {
		return storedChoices{Choices: Choices{OfPerson: key < 0}}
	}
	return readChoices(key, func(column int) schema.Value { return r.cell(e, column) })
}

func keyOfRefusals(key string) int64 {
	n, _ := strconv.ParseInt(key, 10, 64) // refusalRow has made it
	return n
}

// Choices returns those about an address, or of a person.
func (t *Table) Choices(key int64) Choices { return choicesIn(t.rows(), key).Choices }

// HasChoices says whether an address or a person has a row.
func (t *Table) HasChoices(key int64) bool { return t.rows().ofKey(key).exists() }

// KeyTest returns a test of whether the table has a row, for about so many keys. If it has fewer rows than that, a filter of their keys
// saves most searches.
func (t *Table) KeyTest(keys int) func(key int64) bool {
	if t.Len() > keys {
		return t.HasChoices
	}
	r := t.rows()
	filter := make([]uint64, 1<<bits.Len(uint(t.Len()/2)))
	mask := int64(len(filter) - 1)
	for e := range r.all {
		key := keyOfRefusals(r.key(e))
		filter[key>>6&mask] |= 1 << (key & 63)
	}
	return func(key int64) bool { return filter[key>>6&mask]>>(key&63)&1 != 0 && t.HasChoices(key) }
}

// IsUpgraded says whether the table CommonRefusals has the row UpgradedKey.
func (t *Table) IsUpgraded() bool { return t.Has(strconv.Itoa(UpgradedKey)) }

// AllChoices yields all rows, in an order that depends on their keys alone.
func (t *Table) AllChoices() iter.Seq2[int64, Choices] {
	return func(yield func(int64, Choices) bool) {
		t.EachRow(func(values []schema.Value) bool {
			key := keyOfRefusals(values[0].S)
			return yield(key, readChoices(key, func(column int) schema.Value { return values[1+column] }).Choices)
		})
	}
}

// Standing returns the choices that concern a recipient.
func (t *Table) Standing(r scalar.Recipient) Standing {
	s := Standing{Person: t.Choices(r.Person), Address: t.Choices(r.Address.Spelled), Medium: r.Address.Medium}
	if r.Address.Key == r.Address.Spelled {
		return s
	}
	// A plain row matches only its own spelling, or the replay of an old log would derive other transitions.
	if number := choicesIn(t.rows(), r.Address.Key); !number.isPlain {
		s.Address = number.With(s.Address.All...)
	}
	return s
}

// Refuses says whether any refusal stands against a recipient.
func (t *Table) Refuses(r scalar.Recipient) bool { return len(t.Standing(r).Refusals()) > 0 }

// recipientValue returns a computed column.
func (t *Table) recipientValue(r scalar.Recipient, column int) (v schema.Value) {
	refusals := t.standingBy(column, r).Refusals()
	if schema.IsRefusedColumn(column) {
		return schema.Value{Kind: schema.KindBool, I: int64(min(1, len(refusals)))}
	}
	refusals = slices.DeleteFunc(refusals, func(c Choice) bool { return !c.IsReaction() })
	hasFirst := slices.ContainsFunc(refusals, func(c Choice) bool { return !c.IsRepeat })
	for _, c := range refusals {
		if !c.IsRepeat || !hasFirst {
			v = schema.Value{Kind: schema.KindTimestamp, I: max(v.I, c.Time)}
		}
	}
	return v
}

// ApplyWords is Apply for a table of refusals. It adds the choices of each row to the stored ones.
func (t *Table) ApplyWords(c *Change, version uint64) (*Table, Done, error) {
	var done Done
	rows, err := t.rows().changed(c.Rows, schema.MaxRefusalRows, func(i int, was row) (row, error) {
		r := &c.Rows[i]
		switch {
		case c.Delete || len(r.Cells) != len(t.types):
			return "", errPartialRefusal
		case strings.HasPrefix(r.text(), factsMark):
			return t.addFacts(r, was, &done)
		}
		return t.addChoices(r, was, &done)
	})
	switch {
	case err != nil:
		return nil, Done{}, err
	case done == Done{}: // the version stays, and with it all that was computed from the table
		return t, done, nil
	}
	return t.withRows(rows, version), done, nil
}

func (t *Table) addChoices(r *Row, was row, done *Done) (row, error) {
	key := keyOfRefusals(r.Key)
	added := readChoices(key, func(column int) schema.Value { return r.Cells[column].Value })
	old := t.rows().choicesOf(key, entry{changed: was})
	// Between plain rows the latest choice wins, as it does on the nodes of an older release.
	if added.isPlain && (old.isPlain || old.All == nil) {
		if old.isPlain && !isLaterWord(added.All[0], old.All[0]) {
			return was, nil
		}
		return t.apply(r, false, was, done)
	}
	switch joined := old.With(slices.Concat(added.TakenBack, added.All)...); {
	case !old.isPlain && slices.Equal(joined.Stored(), old.Stored()):
		return was, nil
	case len(joined.Stored()) == 0:
		return t.apply(r, true, was, done)
	default:
		return t.apply(new(joined.Row(key)), false, was, done)
	}
}

func isLaterWord(c, old Choice) bool {
	return c.Time > old.Time || c.Time == old.Time && c.Refuses() && !old.Refuses()
}

// Words returns all rows of a table of refusals, for ApplyWords of another.
func (t *Table) Words() *Change { return &Change{Rows: slices.Collect(t.RefusalRows())} }

// RefusalRows yields the rows of Words. A Row takes several times the memory of a stored one, so callers should not collect them.
func (t *Table) RefusalRows() iter.Seq[Row] {
	return func(yield func(Row) bool) {
		r := t.rows()
		r.all(func(e entry) bool { return yield(r.refusalRow(e)) })
	}
}

// RefusalRow returns the row of Words that has a key.
func (t *Table) RefusalRow(key string) (_ Row, exists bool) {
	r := t.rows()
	e := r.get(key)
	if !e.exists() {
		return Row{}, false
	}
	return r.refusalRow(e), true
}

func (r *Rows) refusalRow(e entry) Row {
	refused := r.cell(e, schema.RefusedColumn).I != 0
	return refusalRow(keyOfRefusals(r.key(e)), refused, r.cell(e, schema.RefusalReasonColumn).S, r.cell(e, schema.RefusalTimeColumn).I)
}

// PlainKeys returns the keys of the rows that have the form from before data format 16.
func (t *Table) PlainKeys() (keys []int64) {
	r := t.rows()
	for e := range r.all {
		key := keyOfRefusals(r.key(e))
		if readChoices(key, func(column int) schema.Value { return r.cell(e, column) }).isPlain {
			keys = append(keys, key)
		}
	}
	return keys
}

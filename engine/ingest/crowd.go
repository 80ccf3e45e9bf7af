package ingest

import (
	"fmt"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// keyOverflow finds the JSON keys that occur only in overflowing rows: those with more new keys than the table has room for.
// Refusing these keys rejects those rows and lets the others load.
type keyOverflow struct {
	inNormalRow   []bool // per column: has a value in a row that does not overflow
	inOverflowRow []bool
	reason        string
}

// add inspects a batch and says whether the set of refused columns changed.
func (c *keyOverflow) add(b *tabular.Batch, sch *schema.Schema, target string) (changed bool) {
	most := schema.MaxAttributes
	have := len(sch.Attrs)
	what := "attributes"
	if target != bind.ContactsTable {
		most = schema.MaxProps
		have = 0
		what = "properties"
		if ev, ok := sch.Event(target); ok {
			have = len(ev.Props)
		}
	}
	for len(c.inNormalRow) < len(b.Columns) {
		c.inNormalRow = append(c.inNormalRow, false)
		c.inOverflowRow = append(c.inOverflowRow, false)
	}
	// No row can overflow if the table has room for every column of the batch.
	if len(b.Columns) <= most-have {
		for i := range b.Columns {
			c.inNormalRow[i] = b.Columns[i].Filled
		}
		return false
	}
	c.reason = fmt.Sprintf("the row has more new keys than the %d %s that there is room for", most-have, what)
	fresh, brings := freshKeys(b, sch, target)
	for _, i := range fresh {
		was := c.refusal(i)
		for row := range b.Rows {
			if !b.Columns[i].Null(row) {
				c.inOverflowRow[i] = c.inOverflowRow[i] || brings[row] > most-have
				c.inNormalRow[i] = c.inNormalRow[i] || brings[row] <= most-have
			}
		}
		changed = changed || was != c.refusal(i)
	}
	return changed
}

// freshKeys returns the JSON columns that the table lacks, and how many of them each row sets.
func freshKeys(b *tabular.Batch, sch *schema.Schema, target string) (fresh, brings []int) {
	brings = make([]int, b.Rows)
	for i := range b.Columns {
		col := &b.Columns[i]
		if _, known := sch.TypeOf(target, col.Name); known || col.Kinds == nil || col.Name == "contact" || col.Name == "time" {
			continue
		}
		fresh = append(fresh, i)
		for row := range brings {
			if !col.Null(row) {
				brings[row]++
			}
		}
	}
	return fresh, brings
}

// refusal returns the reason why no field may be created for a column, or "" if one may.
func (c *keyOverflow) refusal(column int) string {
	if c.inOverflowRow[column] && !c.inNormalRow[column] {
		return c.reason
	}
	return ""
}

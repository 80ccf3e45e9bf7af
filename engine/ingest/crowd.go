package ingest

import (
	"fmt"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// crowd finds the keys of JSON that only such rows have as bring more new names than the target has room for. Those rows
// are rejected, and the others go in.
type crowd struct {
	usual   []bool // by column: a row that is not crowded has a value in it
	crowded []bool
	reason  string
}

// add takes in a batch, and says whether another column is refused now, or is no longer.
func (c *crowd) add(b *tabular.Batch, sch *schema.Schema, target string) (changed bool) {
	most, have, what := schema.MaxAttributes, len(sch.Attrs), "attributes"
	if target != bind.ContactsTable {
		most, have, what = schema.MaxProps, 0, "properties"
		if ev, ok := sch.Event(target); ok {
			have = len(ev.Props)
		}
	}
	for len(c.usual) < len(b.Columns) {
		c.usual, c.crowded = append(c.usual, false), append(c.crowded, false)
	}
	if len(b.Columns) <= most-have {
		for i := range b.Columns {
			c.usual[i] = b.Columns[i].Filled
		}
		return false
	}
	c.reason = fmt.Sprintf("the row has more new keys than the %d %s that there is room for", most-have, what)
	fresh, brings := freshKeys(b, sch, target)
	for _, i := range fresh {
		was := c.refusal(i)
		for row := range b.Rows {
			if !b.Columns[i].Null(row) {
				c.crowded[i], c.usual[i] = c.crowded[i] || brings[row] > most-have, c.usual[i] || brings[row] <= most-have
			}
		}
		changed = changed || was != c.refusal(i)
	}
	return changed
}

// freshKeys returns the keys that the target has no name for, and how many of them each row has.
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

// refusal says why nothing is made for a column; nothing if it may be.
func (c *crowd) refusal(column int) string {
	if c.crowded[column] && !c.usual[column] {
		return c.reason
	}
	return ""
}

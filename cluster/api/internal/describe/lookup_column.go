package describe

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// lookupColumn resolves lookup.column.
func lookupColumn(n ast.Name, sch *schema.Schema) (described, bool) {
	t, place, ok := names.LookupColumn(sch, n.Parts)
	if !ok {
		return described{}, false
	}
	c := t.Columns[place]
	return described{table: t, place: place, column: &profiled{name: c.Name, typ: c.Type}}, true
}

// describeLookupColumn shows the statistics of a column over the rows of its look-up.
func (x *Statement) describeLookupColumn(ctx context.Context, sch *schema.Schema, d described) error {
	if err := x.Policy(sch).PermitTable(d.table); err != nil {
		return err
	}
	var c profiled
	err := x.Node.WithMemory(ctx, sch, func(ctx context.Context, account reserve.Account) (err error) {
		c = *d.column
		counter := valueCounter{counts: map[string]int64{}, lease: reserve.Lease{Account: account}}
		x.Node.Tables(sch).Table(d.table.ID).Scan(d.place, func(v schema.Value) {
			c.rows++
			if err == nil && !v.Null() {
				c.values++
				err = cmp.Or(ctx.Err(), counter.add(v))
			}
		})
		if err == nil {
			counter.describe(&c)
		}
		return err
	})
	if err != nil {
		return err
	}
	rows := c.facts()
	for _, t := range c.top {
		rows = append(rows, []any{"top", t.value, t.count, share(t.count, c.values)})
	}
	return x.facts(rows)
}

// valueCounter counts values by their texts, and those of a SET one by one.
type valueCounter struct {
	counts   map[string]int64
	min, max scalar.Value
	bytes    int64
	lease    reserve.Lease
}

func (c *valueCounter) add(v schema.Value) error {
	const bytesPerCount = 96
	texts := v.Set
	if v.Kind != schema.KindSet {
		texts = []string{string(scalar.AppendText(nil, v))}
	}
	for _, text := range texts {
		c.counts[text]++
		if c.counts[text] == 1 {
			c.bytes += int64(len(text)) + bytesPerCount
		}
	}
	if v.Kind != schema.KindSet && v.Kind != schema.KindKey {
		value := scalar.Of(v)
		if c.min.Null() || scalar.Compare(value, c.min) < 0 {
			c.min = value
		}
		if c.max.Null() || scalar.Compare(value, c.max) > 0 {
			c.max = value
		}
	}
	return c.lease.Cover(c.bytes)
}

func (c *valueCounter) describe(column *profiled) {
	column.distinct = int64(len(c.counts))
	if !c.min.Null() {
		column.min = string(c.min.Append(nil))
		column.max = string(c.max.Append(nil))
	}
	for text, count := range c.counts {
		next := topValue{text, count}
		at, _ := slices.BinarySearchFunc(column.top, next, func(a, b topValue) int {
			return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(a.value, b.value))
		})
		column.top = slices.Insert(column.top, at, next)
		column.top = column.top[:min(len(column.top), topOfOne)]
	}
}

package vector

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// dayText is a TEXT that depends on a TIMESTAMP only by its day, as the label of a month does. It is computed once for each day.
type dayText struct {
	day  operation
	text *tabulated // its input has the days, in the place of the instants
}

// dayIn returns the DATE through which alone an expression reads its input, or nil.
func (c *compiler) dayIn(x plan.Expr) plan.Expr {
	for x.Type().Kind != schema.KindDate {
		if c.isInput(x) {
			return nil
		}
		var reading []plan.Expr
		plan.Parts(x, func(part *plan.Expr) {
			if c.reads[*part] != noInput {
				reading = append(reading, *part)
			}
		})
		// A CASE may guard a part that fails for some rows.
		if _, isCase := x.(*plan.Case); isCase || len(reading) != 1 {
			return nil
		}
		x = reading[0]
	}
	return x
}

func (c *compiler) textOfDay(x, day plan.Expr) operation {
	o := &dayText{day: c.compile(day), text: &tabulated{input: input(c.reads[x]), typ: x.Type()}}
	c.table, c.day = o.text, day
	o.text.inner = c.operation(x)
	c.table, c.day = nil, nil
	return o
}

func (o *dayText) eval(b *batch) *Vector {
	days := o.day.eval(b)
	if days == nil {
		return nil
	}
	instants := b.inputs[o.text.input]
	b.inputs[o.text.input] = days
	defer func() { b.inputs[o.text.input] = instants }()
	return o.text.eval(b)
}

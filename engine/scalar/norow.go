package scalar

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// NoRow is the row that constants are asked of: they look at nothing of it. Rows that have some of it embed it.
type NoRow struct{}

// Attr is null.
func (NoRow) Attr(schema.AttrID) schema.Value { return schema.Value{} }

// Prop is null.
func (NoRow) Prop(*plan.Prop) schema.Value { return schema.Value{} }

// ID is empty.
func (NoRow) ID() []byte { return nil }

// Agg is null.
func (NoRow) Agg(*plan.Agg) (Value, error) { return Value{}, nil }

// Did is false.
func (NoRow) Did(*plan.Did) (bool, error) { return false, nil }

// Nth is false.
func (NoRow) Nth(*plan.Nth) (bool, error) { return false, nil }

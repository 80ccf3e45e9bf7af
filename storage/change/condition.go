package change

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// The conditional write of objects and of the rows of look-ups. Contacts have the same in Upsert.Existing and Upsert.OnlyNew.

// Condition says when a row is written. It is decided where the log is applied, so nothing comes between the test and the write.
type Condition uint8

// The conditions.
const (
	Always    Condition = iota
	MustExist           // any other row is counted as Missing
	MustBeNew           // any other row is counted as Skipped
)

// Edits says whether the operation computes with the stored value.
func (op Op) Edits() bool { return op == OpAdd || op == OpRemove }

// Edit returns what OpAdd or OpRemove makes of a stored value, which is null or has the operand's type. It is false if that does not fit.
func (op Op) Edit(stored, operand schema.Value) (_ schema.Value, fits bool) {
	v := operand
	switch {
	case op == OpRemove:
		stored.Set = slices.DeleteFunc(slices.Clone(stored.Set), func(s string) bool { return slices.Contains(operand.Set, s) })
		return stored, true
	case v.Kind == schema.KindSet:
		v.Set = slices.Compact(slices.Sorted(slices.Values(slices.Concat(stored.Set, operand.Set))))
		return v, len(v.Set) <= schema.MaxSetValues
	case v.Kind == schema.KindFloat:
		v.F += stored.F
		return v, !math.IsInf(v.F, 0) && !math.IsNaN(v.F)
	}
	v.I += stored.I
	return v, (v.I > stored.I) == (operand.I > 0)
}

// conditionalObjects reads what follows kindObjectsIf.
func (d *decoder) conditionalObjects() Part {
	condition := Condition(d.byteBelow(byte(MustBeNew)+1, "condition"))
	if condition == Always {
		d.fail("no condition where there is one")
	}
	o := d.objects(false)
	o.If = condition
	return o
}

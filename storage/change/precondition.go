package change

import (
	"errors"
	"fmt"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Precondition makes each row of an Upsert, an Objects or a Delete depend on what its writer has read. A row is stale if its contact or object has
// other cells before the change, or is missing, or exists although it must be new. A stale row does nothing, and is listed in Result.Stale.
// Programs before data format 17 know no preconditions.
type Precondition struct {
	// Cells has the expected values. OpSet expects the row's value, OpNull a null, and OpAnyValue any value. A column may occur twice.
	Cells []Column
	// OnlyChecks has the other rows do nothing too. It serves a write of several steps, before the first.
	OnlyChecks bool

	// Skipped has the contacts of the stale rows, for whoever observes the write after it. It is never encoded.
	Skipped map[string]bool
}

// OpAnyValue is what the precondition of an increment expects, whose sum depends on whether there is a null.
const OpAnyValue = OpFill

// RowKey names a contact, or one of its objects.
type RowKey struct{ Contact, Object string }

// Skips says whether a write has left a contact's row out. g may be nil.
func (g *Precondition) Skips(contact string) bool {
	return g != nil && (g.OnlyChecks || g.Skipped[contact])
}

// PreconditionOf returns the precondition of any part, or nil.
func PreconditionOf(p Part) *Precondition {
	if field := preconditionField(p); field != nil {
		return *field
	}
	return nil
}

func preconditionField(p Part) **Precondition {
	switch p := p.(type) {
	case *Upsert:
		return &p.Precondition
	case *Objects:
		return &p.Precondition
	case *Delete:
		return &p.Precondition
	}
	return nil
}

// Expects says whether a stored value satisfies the operation of a precondition, given the value that was read.
func (op Op) Expects(stored, read schema.Value) bool {
	if op != OpSet || stored.Null() {
		return stored.Null() == (op == OpNull)
	}
	return stored.Kind == read.Kind && stored.I == read.I && stored.F == read.F && stored.S == read.S && slices.Equal(stored.Set, read.Set)
}

func (g *Precondition) check(p Part) error {
	u, isUpsert := p.(*Upsert)
	o, isObjects := p.(*Objects)
	if isUpsert && !u.Existing && !u.OnlyNew || isObjects && !o.Delete && o.If == Always {
		return errors.New("checked rows must either exist or be new")
	}
	for i := range g.Cells {
		if err := g.Cells[i].Check(PartRowCount(p)); err != nil {
			return fmt.Errorf("the precondition of column %d: %w", g.Cells[i].ID, err)
		}
	}
	return nil
}

func (e *encoder) precondition(g *Precondition, rows int) {
	e.byte(kindPrecondition)
	e.bool(g.OnlyChecks)
	e.uint(uint64(rows))
	e.columns(g.Cells)
}

// checkedPart reads a precondition, and the part that follows it.
func (d *decoder) checkedPart() Part {
	g := &Precondition{OnlyChecks: d.bool()}
	rows := d.count(MaxRows, "rows")
	g.Cells = d.columns(rows, 2*(schema.MaxAttributes+1))
	if d.isChecked { // or a few bytes could nest without end
		d.fail("a precondition follows a precondition")
		return &DropBase{}
	}
	d.isChecked = true
	p := d.part()
	d.isChecked = false
	if field := preconditionField(p); field != nil && PartRowCount(p) == rows {
		*field = g
	} else {
		d.fail("a precondition of %d rows does not fit its %T", rows, p)
	}
	return p
}

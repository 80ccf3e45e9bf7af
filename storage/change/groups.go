package change

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// Groups marks the rows of an Upsert that put their contacts into a group, such as a company. A contact is in one group at a time, and
// has only the traits that were written since it was last in another. So a shard may clear the traits that such a row skips, or leave
// out those that it sets. Programs before data format 17 know no groups.
type Groups struct {
	Key    uint32   // the attribute that names a contact's group
	Traits []uint32 // the attributes that describe it; only those with a column in the part count
	Joins  []int64  // for each row: Joins or JoinsWithBounds if it joins the group that it sets as Key, and 0 if it is an ordinary row
}

// The ways in which a row joins a group. They are stored.
const (
	// Joins keeps late rows from filling a trait that it clears, if another writer had set that.
	Joins = 1
	// JoinsWithBounds keeps out only those that are older than that writer's value. It needs data format 19.
	JoinsWithBounds = 2
)

// MayClear says whether a row can clear an attribute even if it skips it. g may be nil.
func (g *Groups) MayClear(row int, attr uint32) bool {
	return g != nil && g.Joins[row] != 0 && slices.Contains(g.Traits, attr)
}

func (g *Groups) pick(mem *Memory, rows []uint32) *Groups {
	if g == nil {
		return nil
	}
	return &Groups{Key: g.Key, Traits: g.Traits, Joins: pickSlice(mem, g.Joins, rows)}
}

func (g *Groups) size() int {
	if g == nil {
		return 0
	}
	return 8 * (2 + len(g.Traits) + len(g.Joins))
}

func (g *Groups) check(rows int) error {
	if g != nil && (len(g.Joins) != rows || len(g.Traits) > schema.MaxAttributes) {
		return fmt.Errorf("groups of %d rows and %d traits for %d rows", len(g.Joins), len(g.Traits), rows)
	}
	return nil
}

func (e *encoder) groups(g *Groups) {
	e.uint(uint64(g.Key))
	e.uint(uint64(len(g.Traits)))
	for _, attr := range g.Traits {
		e.uint(uint64(attr))
	}
	e.ints(g.Joins)
}

func (d *decoder) groups(rows int) *Groups {
	g := &Groups{Key: d.uint32()}
	for range d.count(schema.MaxAttributes, "traits") {
		g.Traits = append(g.Traits, d.uint32())
	}
	g.Joins = d.ints(rows)
	return g
}

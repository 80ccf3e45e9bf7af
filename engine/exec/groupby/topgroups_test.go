package groupby

import (
	"errors"
	"fmt"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// viewedCategory is a category with a number of views, which have a number of different quantities.
type viewedCategory struct {
	name              string
	views, quantities int
}

func shardOfViews(t *testing.T, categories []viewedCategory) *storage.Shard {
	s := storage.New(slab.New(), evaltest.Schema())
	t.Cleanup(s.Free)
	track := &change.Track{Stamp: evaltest.Clock, Event: evaltest.EventView}
	var names, quantities []schema.Value
	for _, c := range categories {
		for i := range c.views {
			track.IDs.AppendString(fmt.Sprint(i))
			track.Times = append(track.Times, evaltest.Clock)
			names = append(names, evaltest.TextValue(c.name))
			quantities = append(quantities, evaltest.IntValue(schema.KindInt, int64(i%c.quantities)))
		}
	}
	track.Props = []change.Column{
		evaltest.NewColumn(uint32(evaltest.PropViewCat), evaltest.Type(schema.KindText), names),
		evaltest.NewColumn(uint32(evaltest.PropViewQty), evaltest.Type(schema.KindInt), quantities),
	}
	evaltest.Apply(t, s, track)
	return s
}

// TestDroppedGroupThatTiesFailsTheSpeculation: the category "a" has too few rows to be kept. If its total equals that of the kept ones,
// it is the answer by its name.
func TestDroppedGroupThatTiesFailsTheSpeculation(t *testing.T) {
	const frequent, keptTotal = 20, 5
	q := bound(t, "SELECT cat, count(DISTINCT qty) FROM view GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 1")
	for _, droppedTotal := range []int{keptTotal - 1, keptTotal, keptTotal + 1} {

		categories := []viewedCategory{{"a", droppedTotal, droppedTotal}}
		for i := range frequent {
			categories = append(categories, viewedCategory{fmt.Sprint("frequent", i), 4 * keptTotal, keptTotal})
		}
		for i := range 2 * cheapCodes {
			categories = append(categories, viewedCategory{fmt.Sprint("rare", i), droppedTotal, 1})
		}
		s := shardOfViews(t, categories)
		p, err := Compile(q, s.Schema(), &s.View, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		sp := Speculate([]*Program{p}, func(schema.PropID) []*nodecodes.Map { return []*nodecodes.Map{nil} })
		t.Cleanup(sp.Release)
		table := sp.NewTable()
		err = sp.Weigh(t.Context(), 0)
		sp.Choose()
		err = errors.Join(err, sp.GroupInto(t.Context(), 0, table), table.Complete())
		if err != nil || sp.Abandoned() || table.Len() != frequent {
			t.Fatalf("%d groups were made, want only the frequent ones (%v)", table.Len(), err)
		}
		if got, want := sp.Verify(table), droppedTotal < keptTotal; got != want {
			t.Errorf("with a dropped total of %d beside %d, the speculation holds: %t", droppedTotal, keptTotal, got)
		}
	}
}

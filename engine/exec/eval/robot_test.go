package eval

import (
	"fmt"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// robotShard has one contact, with 30,000 purchases in 10,000 categories.
func robotShard(t *testing.T) *storage.Shard {
	s := storage.New(slab.New(), evaltest.Schema())
	t.Cleanup(s.Free)
	tr := &change.Track{Stamp: evaltest.Clock, Event: evaltest.EventBuy}
	categories := make([]schema.Value, 30_000)
	for i := range categories {
		tr.IDs.AppendString("robot")
		tr.Times = append(tr.Times, evaltest.Clock-int64(i)*60_000)
		categories[i] = evaltest.TextValue(fmt.Sprint("category ", i%10_000))
	}
	tr.Props = []change.Column{evaltest.NewColumn(uint32(evaltest.PropCat), evaltest.Type(schema.KindText), categories)}
	evaltest.Apply(t, s, tr)
	return s
}

func TestPerOfAContactBeyondTheBudget(t *testing.T) {
	s := robotShard(t)
	q, err := bound("COUNT count(buy PER cat [count(*) = 3]) = 10000")
	if err != nil {
		t.Fatal(err)
	}
	q.MaxBytes = 1 << 20
	p, err := Compile(q, s.Schema(), &s.View)
	if err != nil {
		t.Fatal(err)
	}
	if n, err := p.Count(t.Context()); n != 1 || err != nil {
		t.Errorf("%d contacts, %v; want the robot", n, err)
	}
}

func TestSequenceOfAContactBeyondTheLists(t *testing.T) {
	defer func(events int) { mergePartition = events }(mergePartition)
	mergePartition = 500
	step := plan.Step{Sel: &plan.Selector{Events: []schema.EventID{evaltest.EventBuy}}}
	x := &plan.Sequence{Clock: evaltest.Clock, Window: plan.Window{To: evaltest.Clock}, Events: step.Sel.Events, Steps: []plan.Step{step, step, step}}
	if found, undecided := passedBits(t, robotShard(t), x, func(*eventMerge) {}); found[0] != 1 || undecided != 0 {
		t.Errorf("found %b, and left %d contacts to be matched row by row", found[0], undecided)
	}
}

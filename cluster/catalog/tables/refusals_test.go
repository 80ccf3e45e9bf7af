package tables

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/testseed"
)

func noRefusals() *Table { return New(schema.NewRefusals(1, "mail", 0).Columns, 0) }

func withChoices(t *testing.T, table *Table, rows ...Row) *Table {
	t.Helper()
	next, _, err := table.ApplyWords(&Change{Rows: rows}, table.Version()+1)
	if err != nil {
		t.Fatal(err)
	}
	return next
}

func randomChoice(r *rand.Rand, kinds ChoiceKind, keys int64) Row {
	key := (1 + r.Int64N(keys)) * (1 - 2*r.Int64N(2))
	c := Choice{Kind: 1 + ChoiceKind(r.IntN(int(kinds))), Time: r.Int64N(9), Person: -r.Int64N(2), Address: r.Int64N(2), Topic: "t"[:r.IntN(2)]}
	c.Stay = r.Int64N(3)
	c.IsRepeat = r.IntN(4) == 0
	c.Postdated = r.Int64N(4) / 3
	c.IsAdopted = r.IntN(8) == 0
	return Choices{OfPerson: key < 0, All: []Choice{c}}.Row(key)
}

func TestChoicesMayComeTwiceAndInAnyOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	var rows []Row
	for range 1000 {
		rows = append(rows, randomChoice(r, Consent, 20))
	}
	want := withChoices(t, noRefusals(), rows...)
	r.Shuffle(len(rows), reflect.Swapper(rows))
	got := withChoices(t, withChoices(t, noRefusals(), rows[:700]...), withChoices(t, noRefusals(), rows[300:]...).Words().Rows...)
	if !reflect.DeepEqual(got.Words(), want.Words()) {
		t.Errorf("the rows %d differ", got.ChangedKeys(want))
	}
}

func TestPatchesFollowATable(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	table, replica := noRefusals(), noRefusals()
	var digest uint64
	for range 2000 {
		next := withChoices(t, table, randomChoice(r, Erasure, 500), randomChoice(r, Erasure, 500))
		var patch section.Encoder
		next.AppendPatch(&patch, table)
		patched, err := replica.Patched(patch.B)
		if err != nil || len(patched.ChangedKeys(replica)) > 2 {
			t.Fatalf("the patch %x gives %v", patch.B, err)
		}
		digest = patched.Digest(replica, digest)
		table, replica = next, patched
	}
	if !reflect.DeepEqual(replica.Words(), table.Words()) || digest != table.Digest(noRefusals(), 0) {
		t.Error("the patches have led to other rows, or to another digest")
	}
}

func TestAFullRowLiftsNothing(t *testing.T) {
	var row Choices
	const persons = 3 * maxChoices
	for i := range int64(persons) {
		row = row.With(Choice{Kind: Unsubscribe, Time: i, Person: -1 - i})
	}
	for i := int64(1); i < persons; i++ {
		row = row.With(Choice{Kind: OptIn, Time: persons, Person: -1 - i})
	}
	if len(row.All) > maxChoices || len(row.StandingAnywhere()) == 0 {
		t.Errorf("the row has %d choices, of which these stand: %v", len(row.All), row.StandingAnywhere())
	}
	if left := row.With(Choice{Kind: Subscribe, Time: persons}).StandingAnywhere(); left != nil {
		t.Errorf("SUBSCRIBE leaves %v", left)
	}
}

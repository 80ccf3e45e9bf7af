package consent

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

func editOfEmptyTable() *edit {
	return &edit{stored: catalog.NoRefusals(), changed: map[int64]tables.Choices{}, clock: 100}
}

// The rows are those of data format 16 for a contact that was created with a refused address, which was then corrected.
func TestAnInheritedOptOutIsTakenBackWithoutItsOriginal(t *testing.T) {
	mistyped, corrected := scalar.RecipientOf("b", "a@example.com"), scalar.RecipientOf("b", "b@example.com")
	e := editOfEmptyTable()
	e.add(mistyped.Address.Key, tables.Choice{Kind: tables.Unsubscribe, Time: 1})
	e.add(mistyped.Person, tables.Choice{Kind: tables.Unsubscribe, Time: 1, Address: mistyped.Address.Key, IsAdopted: true})
	e.record(tables.Choice{Kind: tables.Unsubscribe, Time: 1, Person: corrected.Person, Stay: 1}, corrected)
	stored, _, err := e.stored.ApplyWords(&tables.Change{Rows: e.rows()}, 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, present := range []scalar.Recipient{mistyped, corrected} {
		b := listedContact{id: "b", person: present.Person, addresses: []listedAddress{{Address: present.Address}}}
		listing := Listing{{stored: stored, contacts: []listedContact{b}}}
		undo := Record{}.PlanUndo(listing, func(row []schema.Value) bool { return row[len(row)-1].I != 0 }).tables[0]
		after, erased := editOfEmptyTable(), editOfEmptyTable()
		after.stored = stored
		for key := range undo.removed {
			undo.takeBack(after, key)
			undo.takeBack(erased, key)
		}
		if after.standing(corrected).Refusals() != nil || after.standing(mistyped).Refusals() == nil {
			t.Errorf("the undo leaves %v", after.changed)
		}
		if len(erased.changed) > 0 {
			t.Errorf("after an erasure the undo writes %v", erased.changed)
		}
	}
}

func TestAChoiceCanBeMadeAgainWhileTheClockStands(t *testing.T) {
	e := editOfEmptyTable()
	report := Report{Choice: tables.Choice{Kind: tables.Unsubscribe}, IsLatest: true, At: scalar.AddressOf([]byte("a@example.com"))}
	e.addReport(&report, nil)
	e.add(report.At.Key, e.choices(report.At.Key).All[0].Tombstone())
	e.addReport(&report, nil)
	if e.choices(report.At.Key).StandingAnywhere() == nil {
		t.Error("the tombstone has swallowed a new opt-out")
	}
}

func TestANightlyFileWithDatesStopsWriting(t *testing.T) {
	e := editOfEmptyTable()
	report := Report{Choice: tables.Choice{Kind: tables.Unsubscribe, Time: 1}, IsStatement: true, At: scalar.AddressOf([]byte("a@example.com"))}
	for night := range int64(10) {
		report.arrived = 1 + night
		e.addReport(&report, nil)
	}
	if row := e.choices(report.At.Key).All; row[0].Recorded != 5 {
		t.Errorf("the row has changed after the fifth night: %+v", row)
	}
}

// A DELETE by the time of one night must not take back the other nights that a folded choice stands for.
func TestAFoldedChoiceListsNoTimeOfRecording(t *testing.T) {
	const recorded = 30
	for foldedSince, want := range map[int64]bool{0: true, recorded: true, 20: false} {
		entry := listedChoice{Choice: tables.Choice{Kind: tables.Unsubscribe, Time: 1, Recorded: recorded, FoldedSince: foldedSince}}
		if got := slices.ContainsFunc(entry.appendValues(nil, "mail"), func(v schema.Value) bool { return v.I == recorded }); got != want {
			t.Errorf("folded since %d: the time is listed: %t", foldedSince, got)
		}
	}
}

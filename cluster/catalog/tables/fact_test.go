package tables

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

const testAddress = 7

func factsWith(facts ...Fact) (row Facts) {
	for _, f := range facts {
		row, _ = row.With(testAddress, f)
	}
	return row
}

func TestFactsAreASetThatOutlastsItsRow(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for range 200 {
		var facts []Fact
		for i := range int64(1 + r.IntN(12)) {
			f := Fact{
				Kind: ChoiceKind(1 + r.IntN(int(Consent))), Medium: 1, Time: r.Int64N(1 << 42), Serial: 1 + r.Int64N(1<<50), Address: testAddress, Person: -2 - i,
				Channel: []string{"", "mail"}[r.IntN(2)], Reason: []string{"", ReasonBounced, "żółć"}[r.IntN(3)],
			}
			if facts = append(facts, f); r.IntN(4) == 0 {
				facts = append(facts, f.TakenBackOn(f.Channel))
			}
		}
		want := factsWith(facts...)
		facts = append(facts, facts[:len(facts)/2]...)
		r.Shuffle(len(facts), func(i, j int) { facts[i], facts[j] = facts[j], facts[i] })
		row := factsWith(facts...).Row(testAddress)
		if _, got, err := row.Facts(); err != nil || !slices.Equal(got, want) {
			t.Fatalf("shuffled, repeated and stored, the facts are %v (%v); want %v", got, err, want)
		}
	}
}

func TestFullRowOfFactsFitsAndKeepsItsLatestRefusal(t *testing.T) {
	long := strings.Repeat("x", MaxChoiceText-3)
	var row Facts
	for i := range int64(600) {
		distinct := long + string(rune('A'+i))
		f := Fact{Kind: Unsubscribe + ChoiceKind(i%6), Time: 1000 - i, Serial: i + 1, Address: testAddress, Person: -2 - i, Reason: distinct, Origin: distinct, Topic: distinct}
		f.Channel = string(rune('a' + i%5))
		row, _ = row.With(testAddress, f)
	}
	if stored := row.Row(testAddress); stored.Size() > schema.MaxTableRow {
		t.Errorf("the row takes %d bytes", stored.Size())
	}
	if !slices.ContainsFunc(row, func(f Fact) bool { return f.Refuses() && f.Time == 1000 && (f.Channel == "a" || f.Channel == "") }) {
		t.Error("the latest refusal is lost")
	}
}

func TestNightlyFactsAreFoldedAndStayTakenBack(t *testing.T) {
	var nights []Fact
	for night := int64(1); night <= 100; night++ {
		nights = append(nights, Fact{Kind: Unsubscribe, Time: night, Serial: night, Address: testAddress})
	}
	row := factsWith(nights...)
	if len(row) != 4 {
		t.Fatalf("the row has %v", row)
	}
	again := slices.Clone(row)
	for _, f := range row[1:] {
		again = append(again, f.TakenBackOn(""))
	}
	left := slices.DeleteFunc(factsWith(append(again, nights...)...), func(f Fact) bool { return f.Is(TakesBack) })
	if !slices.Equal(left, Facts(nights[:1])) {
		t.Errorf("a union with the backups leaves %v; want only the first", left)
	}
}

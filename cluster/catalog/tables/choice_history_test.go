package tables

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestNightlyRepetitionsAreFoldedAndStayTakenBack(t *testing.T) {
	const key = 1
	table := noRefusals()
	var backups []Row
	for night := int64(1); night <= 100; night++ {
		row := table.Choices(key).With(Choice{Kind: Unsubscribe, Time: night, Recorded: night}).Row(key)
		backups = append(backups, row)
		table = withChoices(t, table, row)
	}
	row := withChoices(t, table, backups...).Choices(key)
	if len(row.All) != 4 || !slices.Equal(row.All, table.Choices(key).All) {
		t.Fatalf("the row has %v", row.All)
	}
	for _, c := range row.All[:3] {
		row = row.With(c.Tombstone())
	}
	table = withChoices(t, table, row.Row(key))
	if left := withChoices(t, table, backups...).Choices(key).All; len(left) != 1 || left[0].Recorded != 1 {
		t.Errorf("a union with the backups leaves %v; want only the first", left)
	}
}

func TestTombstonesDoNotOverfillARow(t *testing.T) {
	const key = 1
	long := strings.Repeat("x", MaxChoiceText)
	table := noRefusals()
	for i := range int64(3 * maxChoices) {
		c := Choice{Kind: Unsubscribe, Reason: long, Origin: long, Topic: long, Time: 1 << 42, Recorded: 1 << 42, Person: -1<<61 - i, IsTombstone: i%2 == 0}
		table = withChoices(t, table, Choices{}.With(c).Row(key))
	}
	if stored := table.Choices(key).Stored(); len(stored) > maxChoices {
		t.Errorf("the row has %d entries", len(stored))
	}
}

func TestFullRowKeepsTheRealRefusalAmongDailyLists(t *testing.T) {
	const key, nights = 1, maxChoices + 10
	for _, asked := range []int64{1, 5} {
		table := noRefusals()
		for night := int64(1); night <= nights; night++ {
			c := Choice{Kind: Unsubscribe, Reason: fmt.Sprint("list ", night), Time: night, Recorded: night}
			switch night {
			case asked:
				c.Reason = "asked"
			case nights:
				c.Kind = Subscribe
			}
			table = withChoices(t, table, table.Choices(key).With(c).Row(key))
		}
		row := table.Choices(key)
		for _, c := range row.All {
			if strings.HasPrefix(c.Reason, "list") {
				row = row.With(c.Tombstone())
			}
		}
		left := row.StandingAnywhere()
		if len(left) == 0 || left[0].Kind != Unsubscribe || asked == 1 && left[len(left)-1].Reason != "asked" {
			t.Errorf("asked in night %d: without the lists, %v stands", asked, left)
		}
	}
}

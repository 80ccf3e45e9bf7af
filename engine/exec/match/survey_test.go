package match

import (
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func TestContainsDate(t *testing.T) {
	for want, texts := range map[bool][]string{
		true: {
			"2026-01-05", "orders_2026_1_5.csv", "x/2026/01/05/y", "scheduled__2026-01-05T03:00:00+00:00", "20260105", "run20260105T0300",
			"20260105030000", "31.01.2026", "1/31/2026", "05Jan2026", "January 5, 2026",
		},
		false: {"", "paid", "monday", "night-7.csv", "2026", "2026-01", "2026-13-05", "20260132", "120260105", "202601051", "1.2.3", "5 markets 2026"},
	} {
		for _, text := range texts {
			if got := ContainsDate(schema.Value{Kind: schema.KindText, S: text}); got != want {
				t.Errorf("ContainsDate(%q) = %t", text, got)
			}
		}
	}
}

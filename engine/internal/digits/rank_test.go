package digits

import (
	"cmp"
	"slices"
	"strconv"
	"testing"
)

func TestRanksAreOrderedAsTexts(t *testing.T) {
	var numbers []int64
	for _, power := range powers[:maxRanked] {
		numbers = append(numbers, int64(10*power-1), 0, int64(power), int64(power+1), int64(2*power))
	}
	ranks := slices.Clone(numbers)
	if !RankAsTexts(ranks) || slices.Min(ranks) < 0 {
		t.Fatalf("the ranks are %v", ranks)
	}
	for i, a := range numbers {
		for k, b := range numbers {
			if cmp.Compare(ranks[i], ranks[k]) != cmp.Compare(strconv.FormatInt(a, 10), strconv.FormatInt(b, 10)) {
				t.Errorf("%d and %d have the ranks %d and %d", a, b, ranks[i], ranks[k])
			}
		}
	}
	if RankAsTexts([]int64{-1}) || RankAsTexts([]int64{int64(powers[maxRanked])}) {
		t.Error("a number without a rank has got one")
	}
}

// TestRanksOfShortNumbers: ranks are in order whichever number is the longest, and take few more bits than that.
func TestRanksOfShortNumbers(t *testing.T) {
	for _, count := range []int64{1, 10, 11, 1000, 1001} {
		var numbers []int64
		for number := range count {
			numbers = append(numbers, number)
		}
		slices.SortFunc(numbers, func(a, b int64) int { return cmp.Compare(strconv.FormatInt(a, 10), strconv.FormatInt(b, 10)) })
		if !RankAsTexts(numbers) || !slices.IsSorted(numbers) || len(slices.Compact(slices.Clone(numbers))) != int(count) || slices.Max(numbers) > 40*count {
			t.Errorf("the numbers below %d have the ranks %v", count, numbers)
		}
	}
}

package scalar

import (
	"testing"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/kernel"
)

func TestReturnsBetweenIsReturns(t *testing.T) {
	for _, year := range []int64{-1, 1900, 2000, 2023, 2024} {
		newYear := calendar.DayOfDate(year, 1, 1)
		for _, from := range []int64{0, 57, 58, 59, 60, 360} {
			for _, length := range []int64{-1, 0, 7, 400} {
				lo, hi := newYear+from, newYear+from+length
				first, returns := newYear-1500, make([]int64, 2300)
				ReturnsBetween(lo, hi)(first, returns)
				for i, got := range returns {
					if day := first + int64(i); got != int64(kernel.Bit(Returns(day, lo, hi))) {
						t.Fatalf("day %d between %d and %d: %d", day, lo, hi, got)
					}
				}
			}
		}
	}
}

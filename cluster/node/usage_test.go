package node

import "testing"

// TestTotalIsTheSumOfTheParts holds it of a small base, which lies mostly on the Go heap.
func TestTotalIsTheSumOfTheParts(t *testing.T) {
	n := open(t, Config{})
	sch := withEvent(t, n, 4)
	if _, err := n.Write(t.Context(), sch, events(sch, 2000), Batch{}); err != nil {
		t.Fatal(err)
	}
	usage, sum := statsOf(t, n, sch).Usage, int64(0)
	for _, part := range usage[:len(usage)-1] {
		sum += part.Bytes
	}
	if total, slabs := usage[len(usage)-1], n.Totals(sch).Bytes; total != (Usage{Part: "total", Bytes: sum}) || sum < slabs {
		t.Errorf("the parts have %d bytes and the slabs %d, but the last row is %v", sum, slabs, total)
	}
}

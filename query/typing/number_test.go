package typing

import "testing"

// TestNumberType has the table of rule 28.1.
func TestNumberType(t *testing.T) {
	for _, c := range []struct {
		digits, decimals int
		want             [3]string
	}{
		{2, 0, [3]string{"INT", "INT", "INT"}},
		{2, 1, [3]string{"DECIMAL(6)", "DECIMAL(2)", "DECIMAL(2)"}},
		{2, 4, [3]string{"DECIMAL(6)", "DECIMAL(4)", "DECIMAL(6)"}},
		{1, 7, [3]string{"FLOAT", "FLOAT", "DECIMAL(9)"}},
		{1, 10, [3]string{"FLOAT", "FLOAT", "FLOAT"}},
		{14, 4, [3]string{"FLOAT", "DECIMAL(4)", "FLOAT"}},
	} {
		for i, scales := range []Scales{ValueScales, TextScales, TrackingScales} {
			if got := NumberType(c.digits, c.decimals, scales).String(); got != c.want[i] {
				t.Errorf("%d digits and %d decimals with the scales %v are %s, want %s", c.digits, c.decimals, scales, got, c.want[i])
			}
		}
	}
}

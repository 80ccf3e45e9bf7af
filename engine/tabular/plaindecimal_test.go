package tabular

import "testing"

// TestPlainDecimal holds the short way for decimals to the general one.
func TestPlainDecimal(t *testing.T) {
	taken := 0
	for _, whole := range []string{"", "-", "0", "-0", "00", "01", "+1", "7", "-12", "123", "1234", "1,234", "1 234", "$1", "123456789012345", "1234567890123456"} {
		for _, fraction := range []string{"", "0", "00", "000", "5", "50", "05", "234", "1234567", "5e3", "5%", "5-", "234.567", "123456789012345"} {
			text := whole + "." + fraction
			var short, general Evidence
			if !short.plainDecimal(text) {
				continue
			}
			taken++
			if general.number(text)&asPoint == 0 || general.digits[0] != short.digits[0] || general.decimals[0] != short.decimals[0] {
				t.Errorf("%s has %d digits and %d decimals, not %d and %d", text, general.digits[0], general.decimals[0], short.digits[0], short.decimals[0])
			}
		}
	}
	if taken != 7*9 {
		t.Errorf("%d texts went the short way", taken)
	}
}

package plan

import (
	"strings"

	"github.com/musterdb/muster/query/pattern"
)

// NumberFormat is a format of PostgreSQL's to_char for numbers, such as FM999,990.00.
type NumberFormat struct {
	Compact        bool   // FM: no blanks before the number, and no zeros after it where the format has a 9
	Prefix, Suffix string // $ and %
	// Whole has a 9 or a 0 for each digit before the point, and commas. Fraction has those after it, and is empty without a point.
	Whole, Fraction string
}

var numberFormat = pattern.Lazy(`^(FM)?(\$?)([09][09,G]{0,39})(?:[.D]([09]{1,18}))?(%?)$`)

// ParseNumberFormat reads a format. ok is false if it has other patterns than FM, 9, 0, a point or D, a comma or G, $ and %.
func ParseNumberFormat(text string) (f NumberFormat, ok bool) {
	parts := numberFormat().FindStringSubmatch(strings.ToUpper(text))
	if parts == nil {
		return f, false
	}
	return NumberFormat{Compact: parts[1] != "", Prefix: parts[2], Whole: strings.ReplaceAll(parts[3], "G", ","), Fraction: parts[4], Suffix: parts[5]}, true
}

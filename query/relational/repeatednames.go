package relational

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// originsOf returns field.origins for each column of a select list that has been bound.
func (sc *scope) originsOf(items []ast.Item) (origins [][]string) {
	for _, item := range items {
		read := []field{{}}
		if item.Star {
			read = sc.listedBy(item)
		} else if f, ok := sc.fieldOf(item.X); ok && item.Alias == nil {
			read[0] = f
		}
		for _, f := range read {
			if f.table != "" {
				f.origins = slices.Concat([]string{f.table}, f.origins)
			}
			origins = append(origins, f.origins)
		}
	}
	return origins
}

// qualifyRepeatedNames puts the table before each name that several columns have, as in a.contact. If that is the same subselect, its
// tables follow.
func qualifyRepeatedNames(fields []field) error {
	written := slices.Clone(fields)
	for depth, isChanged := 0, true; isChanged; depth++ {
		isChanged = false
		counts := countNames(fields)
		for i, f := range written {
			if counts[fields[i].name] > 1 && depth < len(f.origins) {
				fields[i].name = strings.Join(f.origins[:depth+1], ".") + "." + f.name
				isChanged = true
			}
		}
	}
	counts := countNames(fields)
	for i, f := range fields {
		if counts[f.name] > 1 {
			return diag.New(diag.Invalid, diag.Span{}, "two columns are called %s", phrase.Name(written[i].name)).
				WithHint("give one of them another name: … AS other_name")
		}
	}
	return nil
}

func countNames(fields []field) map[string]int {
	counts := make(map[string]int, len(fields))
	for _, f := range fields {
		counts[f.name]++
	}
	return counts
}

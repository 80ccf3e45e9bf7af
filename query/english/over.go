package english

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
)

var overs = map[string]string{
	"row_number": "the place", "rank": "the rank", "dense_rank": "the rank without gaps", "ntile": "the part, of ", "lag": "an earlier group's ",
	"lead": "a later group's ", "first_value": "the first ", "count": "the number of ", "sum": "the sum of ", "avg": "the average of ",
	"min": "the lowest ", "max": "the highest ",
}

// over writes a window function.
func (w *writer) over(x *ast.Over) string {
	out, known := overs[x.Fn.Name]
	if !known {
		out = x.Fn.Name + " of "
	}
	if out += strings.Join(w.values(x.Args), ", "); x.Fn.Name == "count" && len(x.Args) == 0 {
		out += "groups"
	}
	out += " among " + framed(x)
	if len(x.Partition) > 0 {
		out += " with the same " + list(w.values(x.Partition), "and")
	}
	return "(" + out + order(x.Order) + ")"
}

// framed says which groups a window function looks at.
func framed(x *ast.Over) string {
	reach := func(rows *ast.Literal) string {
		if rows == nil {
			return "all"
		}
		return rows.Text
	}
	switch x.Fn.Name {
	case "count", "sum", "avg", "min", "max", "first_value":
		if x.Rows != nil {
			return "this group, " + reach(x.Rows.Preceding) + " before it and " + reach(x.Rows.Following) + " behind it"
		} else if len(x.Order) > 0 {
			return "the groups up to this one"
		}
	}
	return "all groups"
}

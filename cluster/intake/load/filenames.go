package load

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// WithFileNames returns the statement with texts in the place of the parameters that name its files, and the values without those that
// served only for that. From then on nothing can tell such a name from a literal, so it has the same meaning, checks and key of a load.
func WithFileNames[S ast.Stmt](stmt S, params map[string]schema.Value) (S, map[string]schema.Value, error) {
	texts := map[*ast.Literal]ast.Expr{}
	var used []string
	for _, file := range ast.FileNames(stmt) {
		name, isParam := ast.ParamName(file)
		if !isParam {
			continue
		}
		value, isGiven := params[name]
		if !isGiven {
			return stmt, nil, phrase.NoValue(file.At, name)
		}
		if value.Kind != schema.KindText || value.S == "" {
			return stmt, nil, diag.New(diag.Type, file.At, "the name of a file stands here, and the value of %s is none", phrase.Short(file.Text)).
				WithHint("send a text such as 'orders.csv'")
		}
		texts[file] = &ast.Literal{Kind: ast.LitText, Text: value.S, At: file.At}
		used = append(used, name)
	}
	if len(used) == 0 {
		return stmt, params, nil
	}
	stmt = ast.Rewrite(stmt, func(x ast.Expr) ast.Expr {
		literal, _ := x.(*ast.Literal)
		return texts[literal]
	})
	stillUsed := bind.Parameters(stmt)
	params = maps.Clone(params)
	maps.DeleteFunc(params, func(name string, _ schema.Value) bool {
		return slices.Contains(used, name) && !slices.Contains(stillUsed, name)
	})
	return stmt, params, nil
}

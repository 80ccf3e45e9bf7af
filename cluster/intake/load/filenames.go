package load

import (
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// WithFileNames returns the statement with texts in the place of the parameters that name its files, and the values without those that
// served only for that. From then on such a name is a literal, so it has the same meaning, checks and key of a load.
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

// asAdvice prints a variant of the statement for the user to run. It puts back the parameters that WithFileNames has replaced, since
// a job must not keep the name of today's file.
func (cfg Config) asAdvice(stmt *ast.CopyFrom) string {
	params := map[*ast.Literal]ast.Expr{}
	for _, file := range ast.FileNames(stmt) {
		written := cfg.Text[min(file.At.Start, len(cfg.Text)):min(file.At.End, len(cfg.Text))]
		if strings.HasPrefix(written, "$") && !strings.HasSuffix(written, "$") { // $$a.csv$$ is a text
			params[file] = &ast.Literal{Kind: ast.LitParam, Text: written}
		}
	}
	return print.Stmt(ast.Rewrite(stmt, func(x ast.Expr) ast.Expr {
		literal, _ := x.(*ast.Literal)
		return params[literal]
	}))
}

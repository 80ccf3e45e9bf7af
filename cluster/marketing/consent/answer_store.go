package consent

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// AnswerStore is where an import can record whether somebody has agreed to a channel. Yes and No are literals.
type AnswerStore struct {
	Channel   string `json:"channel"`
	Attribute string `json:"attribute"`
	Yes       string `json:"yes"`
	No        string `json:"no"`
}

// literalsOfNo are what a no is stored as. A channel takes any value that fails its consent for one, unless it means that nobody was asked.
var literalsOfNo = map[schema.Kind]string{schema.KindBool: "FALSE", schema.KindInt: "0", schema.KindText: "'unsubscribed'"}

// AnswerStoreOf finds one only if the consent holds just for certain values of one stored attribute.
func AnswerStoreOf(ch *schema.Segment, sch *schema.Schema) (_ AnswerStore, exists bool) {
	condition, err := parse.Condition(ch.Text) // a mask may have hidden it
	if err != nil {
		return AnswerStore{}, false
	}
	name, yes := valueOfYes(condition)
	attr, isStored := sch.Attr(name)
	no := literalsOfNo[attr.Type.Kind]
	return AnswerStore{ch.Name, attr.Name, yes, no}, yes != "" && isStored && no != ""
}

// valueOfYes returns the attribute of a condition, and the first literal that passes it. The literal is empty for any other form.
func valueOfYes(x ast.Expr) (attribute, yes string) {
	switch x := x.(type) {
	case *ast.Name:
		return ast.Dotted(x.Parts), "TRUE"
	case *ast.Paren:
		return valueOfYes(x.X)
	case *ast.In:
		if !x.Not && len(x.Values) > 0 {
			return comparedWithYes(x.X, x.Values[0])
		}
	case *ast.IsDistinct:
		if x.Not {
			return comparedWithYes(x.X, x.Y)
		}
	case *ast.Binary:
		if x.Op == ast.OpEq {
			return comparedWithYes(x.X, x.Y)
		}
		attribute, yes = valueOfYes(x.X)
		if other, alsoYes := valueOfYes(x.Y); x.Op == ast.OpOr && other == attribute && alsoYes != "" {
			return attribute, yes
		}
	}
	return "", ""
}

func comparedWithYes(x, value ast.Expr) (attribute, yes string) {
	name, isName := x.(*ast.Name)
	literal, isLiteral := value.(*ast.Literal)
	if !isName || !isLiteral {
		return "", ""
	}
	yes = print.Expr(literal)
	if literal.Kind == ast.LitText || yes == "TRUE" || literal.Kind == ast.LitInt && yes[0] > '0' {
		return ast.Dotted(name.Parts), yes
	}
	return "", ""
}

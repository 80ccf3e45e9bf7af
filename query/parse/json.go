package parse

import (
	"errors"
	"reflect"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/tree"
)

// jsonTree reads JSON 'tree' or JSON $name, a condition in its JSON form. The tree is printed and the text is parsed, so that
// nothing goes on that could not have been written. It comes in brackets, which condition takes off again
// where nothing stands beside them; its positions are those of the whole clause.
func (p *parser) jsonTree() (ast.Expr, error) {
	if err := p.enter(); err != nil { // the brackets
		return nil, err
	}
	defer p.leave()
	keyword := spanOf(p.advance())
	text := p.advance()
	at := keyword.To(spanOf(text))
	encoded, known := p.treeText(text)
	if !known {
		param := &ast.Param{Name: text.Value[1:], At: spanOf(text)}
		p.json = &ast.Paren{X: callAt(ast.TreeOfParam, []ast.Expr{param}, at), At: at}
		return p.json, nil
	}
	x, err := tree.Decode([]byte(encoded))
	if err != nil {
		return nil, treeFailure(err, at)
	}
	if x, err = p.reread(x); err != nil {
		return nil, treeFailure(err, at)
	}
	setSpans(reflect.ValueOf(x), at)
	markWritten(x, keyword)
	p.json = &ast.Paren{X: x, At: at}
	return p.json, nil
}

// treeText returns the tree that a text or a parameter holds.
func (p *parser) treeText(t *lexer.Token) (text string, known bool) {
	if t.Type != tokParam {
		return lex.Unquote(t.Value), true
	}
	text, known = p.buffer.source.trees[t.Value[1:]]
	return text, known
}

// reread prints an expression and parses the text, in the depth at which the parser stands.
func (p *parser) reread(x ast.Expr) (ast.Expr, error) {
	text := print.Expr(x)
	scanned, err := scan(text)
	if err != nil {
		return nil, err
	}
	buf := bufferOf(text, scanned)
	defer buf.release()
	q := parserAt(&buf.start)
	q.depth, q.inItem = p.depth, p.inItem
	if x, err = q.condition(); err != nil {
		return nil, err
	}
	if !q.end() {
		return nil, q.expected("the end of the tree")
	}
	return x, nil
}

// treeFailure is an error of a tree, which has no place in the statement but the clause's.
func treeFailure(err error, at diag.Span) error {
	var f *failure
	var d *diag.Error
	if errors.As(err, &f) {
		d = f.err
	} else if !errors.As(err, &d) {
		return syntax(at, "%s", err.Error())
	}
	msg := d.Msg
	if !strings.Contains(msg, "JSON tree") {
		msg = "in the JSON tree: " + msg
	}
	out := fail(d.Code, at, "%s", msg)
	if d.Hint != "" {
		out = out.WithHint("%s", d.Hint)
	}
	return out.failure()
}

// markWritten gives some parts of a tree the span of the word JSON. The binder takes a call or a cast whose name has the span of the
// whole for a generated one, and a duration with a long span for an INTERVAL. It would then miss where the dialects differ.
func markWritten(tree ast.Expr, keyword diag.Span) {
	ast.Walk(tree, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Call:
			x.Fn.At = keyword
		case *ast.TryCast:
			x.Type.At = keyword
		case *ast.Literal:
			if x.Kind == ast.LitDuration {
				x.At = keyword
			}
		}
		return true
	})
}

var spanType = reflect.TypeFor[diag.Span]()

// setSpans sets every span of a tree.
func setSpans(v reflect.Value, at diag.Span) {
	switch {
	case v.Type() == spanType:
		v.Set(reflect.ValueOf(at))
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			setSpans(v.Field(i), at)
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			setSpans(v.Index(i), at)
		}
	case (v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface) && !v.IsNil():
		setSpans(v.Elem(), at)
	}
}

// bareTree takes the brackets off a JSON tree that is a condition by itself. They stay in a select list and
// before AS, where what is in them could read on.
func (p *parser) bareTree(x ast.Expr) ast.Expr {
	if p.json == nil || x != ast.Expr(p.json) || p.inItem || p.word == lex.As {
		return x
	}
	return p.json.X
}

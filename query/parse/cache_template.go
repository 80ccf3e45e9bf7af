package parse

import (
	"reflect"
	"slices"
	"sort"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// template is the tree of one text, from which that of any text of the same shape is copied. It is immutable, and keeps neither the
// text nor the values of its free slots.
type template struct {
	tree        any
	tokens      []lex.Token // to which the positions in tree refer
	free        []bool      // by token: it is a slot, and stands in the tree as a plain literal
	sharesNodes bool        // a node has several parents, as the subject of CASE x WHEN has
	bytes       int
}

// newTemplate returns the template of a tree, and the slots that are not free. It returns nil if the tree cannot be copied.
func newTemplate(s scannedText, slots []int, tree any) (_ *template, pinned []int) {
	t := &template{tokens: slices.Clone(s.tokens), free: make([]bool, len(s.tokens))}
	literals := map[int][]*ast.Literal{} // by the token at which they begin
	c := treeCopier{from: s.tokens, to: s.tokens, copies: map[any]reflect.Value{}, clonesStrings: true}
	c.onLiteral = func(l *ast.Literal, token int) { literals[token] = append(literals[token], l) }
	t.tree = c.copyNode(reflect.ValueOf(tree)).Interface()
	if c.failed {
		return nil, nil
	}
	for _, slot := range slots {
		plain, ok := s.literal(slot)
		differs := func(l *ast.Literal) bool { return *l != plain }
		if !ok || len(literals[slot]) == 0 || slices.ContainsFunc(literals[slot], differs) {
			pinned = append(pinned, slot)
			continue
		}
		t.free[slot] = true
		for _, l := range literals[slot] {
			l.Text = ""
		}
	}
	t.sharesNodes = c.sharesNodes
	t.bytes = c.bytes + sizeOf(t.tokens) + sizeOf(t.free)
	return t, pinned
}

func sizeOf[T any](list []T) int { return cap(list) * int(reflect.TypeFor[T]().Size()) }

// instantiate returns the tree of a text that has the template's shape. ok is false if a constant is wrong; the parser says why.
func (t *template) instantiate(s scannedText) (tree any, ok bool) {
	c := treeCopier{from: t.tokens, to: s.tokens}
	if t.sharesNodes {
		c.copies = map[any]reflect.Value{}
	}
	ok = true
	c.onLiteral = func(l *ast.Literal, token int) {
		if t.free[token] && ok {
			*l, ok = s.literal(token)
		}
	}
	tree = c.copyNode(reflect.ValueOf(t.tree)).Interface()
	return tree, ok
}

// treeCopier copies a tree, and moves its positions from the tokens of one text to those of another. It uses reflection, so that new
// kinds of nodes need no code here.
type treeCopier struct {
	from, to      []lex.Token
	onLiteral     func(l *ast.Literal, token int) // is given each copied literal, and the token at which it begins
	copies        map[any]reflect.Value           // by their originals; nil if no node is shared
	clonesStrings bool                            // so that the copy does not keep the text alive

	bytes       int // of the copy
	sharesNodes bool
	failed      bool // the tree has something that a copy would get wrong
}

// copyNode copies what a pointer points to.
func (c *treeCopier) copyNode(original reflect.Value) reflect.Value {
	if c.copies != nil {
		if known, ok := c.copies[original.Interface()]; ok {
			c.sharesNodes = true
			return known
		}
	}
	nodeType := original.Type().Elem()
	node := reflect.New(nodeType)
	node.Elem().Set(original.Elem())
	c.bytes += int(nodeType.Size())
	c.detach(node.Elem())
	if l, ok := original.Interface().(*ast.Literal); ok {
		c.onLiteral(node.Interface().(*ast.Literal), c.tokenAt(l.At.Start))
	}
	if c.copies != nil {
		c.copies[original.Interface()] = node
	}
	return node
}

// detach turns a shallow copy into a deep one.
func (c *treeCopier) detach(v reflect.Value) {
	if !v.CanSet() || v.Kind() == reflect.Map { // nodes have neither unexported fields nor maps
		c.failed = true
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			v.Set(c.copyNode(v))
		}
	case reflect.Interface:
		c.detachInterface(v)
	case reflect.Slice:
		c.detachSlice(v)
	case reflect.Struct:
		if v.Type() == spanType {
			c.move(v.Addr().Interface().(*ast.Span))
			return
		}
		for i := range v.NumField() {
			c.detach(v.Field(i))
		}
	case reflect.String:
		if c.clonesStrings {
			v.SetString(strings.Clone(v.String()))
			c.bytes += v.Len()
		}
	}
}

func (c *treeCopier) detachInterface(v reflect.Value) {
	if v.IsNil() {
		return
	}
	node := c.copyNode(v.Elem())
	// Set would compare the names of methods each time.
	if x, ok := v.Addr().Interface().(*ast.Expr); ok {
		*x = node.Interface().(ast.Expr)
		return
	}
	v.Set(node)
}

func (c *treeCopier) detachSlice(v reflect.Value) {
	if v.IsNil() {
		return
	}
	elements := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
	reflect.Copy(elements, v)
	v.Set(elements)
	c.bytes += v.Len() * int(v.Type().Elem().Size())
	for i := range v.Len() {
		c.detach(v.Index(i))
	}
}

// move shifts the start of a span with the start of its first token, and the end with the end of its last. Spans lie inside a token
// only in a run of values, which is no slot and so has the same length in both texts.
func (c *treeCopier) move(span *ast.Span) {
	if *span == (ast.Span{}) {
		return
	}
	first := c.tokenAt(span.Start)
	last := c.tokenAt(span.End - 1)
	if span.Start < c.from[first].Start || span.End <= c.from[last].Start {
		c.failed = true // it lies between tokens
	}
	span.Start += c.to[first].Start - c.from[first].Start
	span.End += c.to[last].End - c.from[last].End
}

// tokenAt returns the first token that ends after an offset, or else EOF.
func (c *treeCopier) tokenAt(offset int) int {
	return sort.Search(len(c.from)-1, func(i int) bool { return c.from[i].End > offset })
}

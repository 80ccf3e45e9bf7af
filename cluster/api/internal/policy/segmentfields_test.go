package policy

import (
	"testing"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

func TestSegmentsInFieldsOfStatementsAreMasked(t *testing.T) {
	sch := schema.New(1, "shop", schema.BaseOptions{})
	sch.Attrs = append(sch.Attrs, schema.Attribute{ID: 100, Name: "salary", Personal: true})
	sch.Segments = []schema.Segment{{ID: 1, Name: "all"}, {ID: 2, Name: "rich", Attrs: []schema.AttrID{100}}}
	all := ast.SegmentName{Name: ast.Ident{Name: "all"}}
	for name, hidden := range map[string]bool{"all": false, "rich": true} {
		one := ast.SegmentName{Name: ast.Ident{Name: name}}
		for _, stmt := range []ast.Stmt{
			&ast.Overlap{Names: []ast.SegmentName{all, one}},
			&ast.Explain{Stmt: &ast.Overlap{Names: []ast.SegmentName{one, all}}},
			&ast.Watch{Segment: one},
			&ast.Watch{Segment: all, Others: []ast.SegmentName{one}},
		} {
			if err := MaskOf(sch).CheckStatement(stmt); (err != nil) != hidden {
				t.Errorf("%T of %s: %v", stmt, name, err)
			}
		}
	}
}

package source

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
)

// Spec is the parsed definition of a webhook or Kafka source: its mapping, as a COPY without a file, and the options that affect rows.
type Spec struct {
	stmt     *ast.CopyFrom
	where    ast.Expr // nil: every record is taken
	time     ast.Expr // of the option time, or nil
	each     string   // the path of the array whose elements are the rows; empty: a record is one row
	dialect  tabular.Dialect
	provider *provider // nil without a preset
	origin   []string  // the metadata that the expressions read, without catalog.RecordPrefix
}

// SpecOf parses a stored definition.
func SpecOf(src *catalog.Source) (*Spec, error) {
	text := "CREATE SOURCE s WEBHOOK INTO " + lex.Quote(src.Target, '"') + " " + src.Mapping
	if src.Where != "" {
		text += " WHERE " + src.Where
	}
	if time := src.Options[ast.SettingTime]; time != "" {
		text += " WITH (time = " + time + ")"
	}
	stmt, err := parse.Statement(text)
	var spec *Spec
	if err == nil {
		spec, err = newSpec(stmt.(*ast.CreateSource), &src.SourceDefinition)
	}
	// Flatten the error into text. As a diag.Error it would be taken for a fault of the records, and get them parked.
	if err != nil {
		return nil, fmt.Errorf("the mapping of the source %q: %s", src.Name, err.Error())
	}
	return spec, nil
}

// newSpec takes the expressions from a statement, and the other options from its definition.
func newSpec(stmt *ast.CreateSource, d *catalog.SourceDefinition) (*Spec, error) {
	s := &Spec{stmt: stmt.Copy(), where: stmt.Where, time: stmt.Time(), each: d.Options[optionEach]}
	s.dialect.Nulls = d.Lists[optionNull]
	for _, name := range dialectOptions {
		if value, given := d.Options[name]; given {
			if err := s.dialect.Set(name, value); err != nil {
				return nil, err
			}
		}
	}
	s.origin = originNames(slices.Concat(keysOf(s.stmt), keysIn(s.where, s.time)))
	if p := preset.Named(d.Options[optionPreset]); p != nil {
		s.applyPreset(p, d.Options[optionContactKey])
	}
	return s, nil
}

// assigned returns the expression that the mapping assigns to a column. The default is the key of the same name.
func (s *Spec) assigned(name string) ast.Expr {
	for _, a := range s.stmt.Map {
		if ast.Dotted(a.Name.Parts) == name {
			return a.X
		}
	}
	return new(nameOf(name))
}

func (s *Spec) contact() ast.Expr { return s.assigned(s.stmt.ContactField()) }

func nameOf(name string) ast.Name { return ast.Name{Parts: []ast.Ident{{Name: name}}} }

// keysIn returns the distinct keys of a record that some expressions read. An expression may be nil.
func keysIn(exprs ...ast.Expr) (keys []string) {
	for _, expr := range exprs {
		ast.Walk(expr, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok && !slices.Contains(keys, ast.Dotted(n.Parts)) {
				keys = append(keys, ast.Dotted(n.Parts))
			}
			return true
		})
	}
	return keys
}

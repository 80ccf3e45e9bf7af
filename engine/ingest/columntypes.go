package ingest

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// typeColumns rebinds the statement with the inferred column types. That is unnecessary if it only copies columns to existing
// fields.
func (im *Import) typeColumns(d *decision) error {
	targets := im.allTargets(im.outline)
	hasNewNames := d.createsTable || len(newFields(d.plan)) > 0
	if !hasNewNames && !im.openScales && !slices.ContainsFunc(targets, im.computesWithTexts) {
		return nil
	}
	found := im.survey.Findings()
	d.columns = withTypes(d.columns, found)
	for _, t := range targets {
		i, direct := directColumn(t.x)
		switch {
		case !direct, t.x == im.outline.Where, t.x == im.outline.EventID, t.x == im.outline.VersionTime, im.lacks(im.outline, t.name):
		case t.x == im.outline.Key && im.hasIntegerKeys(im.outline):
		case t.inferred:
			d.columns[i].Reads = found[i].Beside(t.typ)
		default:
			d.columns[i].Reads = t.x.Type().Type
			d.columns[i].Declared = true
		}
	}
	return im.bindWithEmptyDates(d.columns, func() error { return im.bind(d) })
}

func withTypes(columns []names.Column, found []tabular.Finding) []names.Column {
	columns = slices.Clone(columns)
	for i, f := range found {
		c := &columns[i]
		c.Infer = f.Type
		c.Reads = f.Type
		c.Zone = f.Form.Zone
		c.HasTimesOfDay = f.HasTimesOfDay()
		c.Empty = c.Empty || !f.Type.Storable() && f.Reason != ""
		if c.Type.Kind == schema.KindDecimal {
			c.Type = f.Type
		}
	}
	return columns
}

func (im *Import) computesWithTexts(t target) bool {
	return isComputed(t) && slices.ContainsFunc(t.columns, func(i int) bool { return im.columns[i].Text || im.columns[i].Type.Kind == schema.KindText })
}

// bindTypedOutline binds an outline that needs column types, as shipped - ordered > 2d does. It infers provisional types from one
// batch, until the survey has seen the rest.
func (im *Import) bindTypedOutline(b *tabular.Batch) error {
	glance := tabular.Survey{Dialect: im.survey.Dialect, Delimiter: im.survey.Delimiter, Now: im.survey.Now}
	glance.Add(b)
	for i, f := range glance.Findings() {
		im.columns[i].Infer = f.Type
		im.columns[i].Reads = f.Type
	}
	return im.bindWithEmptyDates(im.columns, im.bindOutline)
}

// maxEmptyOperands bounds the search of bindWithEmptyDates, which is exponential.
const maxEmptyOperands = 8

// bindWithEmptyDates calls rebind, which must read columns. Arithmetic takes a column without values for numbers. If that is a type
// error, some of these columns become dates instead. No value depends on the choice, as all their cells are null.
func (im *Import) bindWithEmptyDates(columns []names.Column, rebind func() error) error {
	failure := rebind()
	if known, ok := errors.AsType[*diag.Error](failure); !ok || known.Code != diag.Type {
		return failure
	}
	empty := emptyOperands(im.cfg.Stmt, columns)
	empty = empty[:min(len(empty), maxEmptyOperands)]
	original := slices.Clone(columns)
	for dates := 1; dates < 1<<len(empty); dates++ {
		for bit, i := range empty {
			if dates>>bit&1 != 0 {
				columns[i].Infer = im.timeTypeOf(&columns[i])
			}
		}
		err := rebind()
		if err == nil {
			return nil
		}
		copy(columns, original)
	}
	return failure
}

// timeTypeOf returns TIMESTAMP if a column is stored as one, and otherwise DATE.
func (im *Import) timeTypeOf(c *names.Column) schema.Type {
	stored, _ := im.sch.TypeOf(im.cfg.Stmt.Target.Name, c.Name)
	if stored.Kind == schema.KindTimestamp || c.Reads.Kind == schema.KindTimestamp {
		return schema.Type{Kind: schema.KindTimestamp}
	}
	return schema.Type{Kind: schema.KindDate}
}

// emptyOperands returns the columns without values with which a statement computes.
func emptyOperands(stmt *ast.CopyFrom, columns []names.Column) (empty []int) {
	named := map[string]bool{}
	note := func(x ast.Expr) bool {
		if name, ok := x.(*ast.Name); ok {
			named[ast.Dotted(name.Parts)] = true
		}
		return true
	}
	ast.Walk(stmt.Where, note)
	for _, a := range stmt.Map {
		if _, isCopied := a.X.(*ast.Name); !isCopied {
			ast.Walk(a.X, note)
		}
	}
	for i := range columns {
		if c := &columns[i]; c.Text && !c.Infer.Storable() && named[c.Name] {
			empty = append(empty, i)
		}
	}
	return empty
}

// hasIntegerKeys says whether the keys of a look-up are read as an INT property would read them.
func (im *Import) hasIntegerKeys(p *write.MappingPlan) bool {
	_, direct := directColumn(p.Key)
	if p.Table == nil || p.Table.ExactKeys || !direct {
		return false
	}
	return im.sch.KeyKindFor(p.Table.Key) == schema.KindInt || p.Table.KeyKind == schema.KindInt
}

// hasUndecidedKeys says whether neither a declaration nor a property tells if the keys of a look-up are numbers.
func (im *Import) hasUndecidedKeys(p *write.MappingPlan) bool {
	return p.Table != nil && !p.Table.ExactKeys && p.Table.KeyKind != schema.KindInt && im.sch.KeyKindFor(p.Table.Key) == schema.KindNull
}

// joinsIntegers says whether an INT may point to the keys of a look-up. Unlike a property, an attribute is not tied to a key by its
// name, so it is only a reason for a warning.
func (im *Import) joinsIntegers(p *write.MappingPlan) bool {
	if !im.hasUndecidedKeys(p) {
		return im.hasIntegerKeys(p)
	}
	_, direct := directColumn(p.Key)
	attr, _ := im.sch.Attr(p.Table.Key)
	return direct && attr.Type.Kind == schema.KindInt
}

// UsesBaseZone says whether the mapping reads the column, and neither an option nor the column's name gives it a time zone.
func (im *Import) UsesBaseZone(column string) bool {
	i := slices.IndexFunc(im.found, func(f tabular.Finding) bool { return f.Name == column && f.Form.Zone == nil })
	return im.Plan() != nil && slices.ContainsFunc(im.allTargets(im.Plan()), func(t target) bool { return slices.Contains(t.columns, i) })
}

package ingest

import (
	"slices"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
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
		case !direct, t.x == im.outline.Where, t.x == im.outline.EventID, im.lacks(im.outline, t.name):
		case t.x == im.outline.Key && im.hasIntegerKeys(im.outline):
		case t.inferred:
			d.columns[i].Reads = found[i].Beside(t.typ)
		default:
			d.columns[i].Reads = t.x.Type().Type
		}
	}
	return im.bind(d)
}

func withTypes(columns []bind.Column, found []tabular.Finding) []bind.Column {
	columns = slices.Clone(columns)
	for i, f := range found {
		c := &columns[i]
		c.Infer = f.Type
		c.Reads = f.Type
		c.Zone = f.Form.Zone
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
	return im.bindOutline()
}

// hasIntegerKeys says whether the keys of a look-up are read as an INT property would read them.
func (im *Import) hasIntegerKeys(p *write.MappingPlan) bool {
	_, direct := directColumn(p.Key)
	if p.Table == nil || !direct {
		return false
	}
	return im.sch.KeyKindFor(p.Table.Key) == schema.KindInt || p.Table.KeyKind == schema.KindInt
}

// UsesBaseZone says whether the mapping reads the column, and neither an option nor the column's name gives it a time zone.
func (im *Import) UsesBaseZone(column string) bool {
	i := slices.IndexFunc(im.found, func(f tabular.Finding) bool { return f.Name == column && f.Form.Zone == nil })
	return im.Plan() != nil && slices.ContainsFunc(im.allTargets(im.Plan()), func(t target) bool { return slices.Contains(t.columns, i) })
}

package api

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/policy"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// PERSONAL follows its values. An attribute that a write creates for values that are computed from PERSONAL ones is PERSONAL too. One that
// exists must be PERSONAL already, or have been published by an administrator's NOT PERSONAL. As in a named value, any computation counts.
// The condition that chooses the rows does not. Events, objects, look-ups and lists have no masks, so they take such values only
// by way of a published attribute. write.CheckPersonalMapping has the same rule for the columns of files and the keys of sources.

// tracksPersonalValues says whether all nodes know schema.Attribute.Published and schema.Schema.PersonalNames.
func (x *execution) tracksPersonalValues() bool {
	return x.node.Catalog().ClusterVersion() >= catalog.VersionOfSafeDefaults
}

// forgetPersonalTracks takes these out of a schema that is being edited.
func forgetPersonalTracks(sch *schema.Schema) {
	if !sch.TracksPersonalValues() {
		return
	}
	sch.PersonalNames = nil
	for i := range sch.Attrs {
		sch.Attrs[i].Published = false
	}
}

// checkPersonalCopy refuses to store PERSONAL values in the attribute of a name, unless it may have them.
func (x *execution) checkPersonalCopy(sch *schema.Schema, name string) error {
	a, _ := sch.Attr(name)
	if !x.tracksPersonalValues() {
		return nil
	}
	return write.CheckPersonalCopy(a, diag.Span{})
}

// checkPersonalColumn is checkPersonalCopy for a column of any table.
func (x *execution) checkPersonalColumn(t *write.Target, name string) error {
	if t.IsContacts() {
		return x.checkPersonalCopy(t.Schema, name)
	}
	return x.refuseUnmasked(phrase.Name(name))
}

// refuseUnmasked refuses to store PERSONAL values in a column that is no attribute.
func (x *execution) refuseUnmasked(column string) error {
	if !x.tracksPersonalValues() {
		return nil
	}
	return diag.New(diag.Invalid, diag.Span{}, "%s would get values of a PERSONAL attribute, and only attributes are masked", column).
		WithHint("to publish the values, store them in an attribute that is declared NOT PERSONAL, and use that")
}

// checkPersonalProps checks the properties that a send computes for each contact.
func (x *execution) checkPersonalProps(sch *schema.Schema, p *write.SendPlan) error {
	mask := policy.MaskOf(sch)
	if mask == nil {
		return nil
	}
	for _, prop := range p.RowProps {
		if hidden, ok := errors.AsType[*diag.Error](mask.CheckPlan(p.Rows.InputsOf(p.Rows.Items[prop.Item]))); ok {
			cause, _, _ := strings.Cut(hidden.Msg, ", ") // the rest is about roles
			return x.refuseUnmasked(cause + ", so " + phrase.Name(p.Event.Name) + "." + phrase.Name(prop.Prop.Name))
		}
	}
	return nil
}

// followPersonalValues checks the assignments of an UPDATE that runs as a scan, and marks the attributes that it is to create.
func (x *execution) followPersonalValues(p *write.UpdatePlan, sch *schema.Schema) error {
	mask := x.masks.of(sch)
	if mask == nil {
		return nil
	}
	for _, set := range p.RowSets {
		if mask.CheckPlan(p.Rows.InputsOf(p.Rows.Items[set.Item])) == nil {
			continue
		}
		created := slices.IndexFunc(p.NewAttrs, func(a schema.Attribute) bool { return a.Name == set.Attr.Name })
		if created >= 0 {
			p.NewAttrs[created].SetPersonal()
		} else if err := x.checkPersonalCopy(sch, set.Attr.Name); err != nil {
			return err
		}
	}
	return nil
}

// personalColumns says for each column of a query whether it is computed from PERSONAL values. It is nil if the base has none.
func (x *execution) personalColumns(t *write.Target, q *writeQuery) []bool {
	mask := x.masks.of(t.Schema)
	if mask == nil {
		return nil
	}
	return q.ComputedFrom(func(inputs *plan.Query) bool { return mask.CheckPlan(inputs) != nil })
}

// checkPersonalSets checks assignments that take their values from a query.
func (x *execution) checkPersonalSets(t *write.Target, q *writeQuery, sets []write.KeyedSet) error {
	if len(sets) == 0 {
		return nil
	}
	personal := x.personalColumns(t, q)
	for _, set := range sets {
		if personal == nil || set.Constant != nil || !personal[set.Item] {
			continue
		}
		if err := x.checkPersonalColumn(t, set.Column.Name); err != nil {
			return err
		}
	}
	return nil
}

// checkPersonalInsert checks where an INSERT … SELECT puts the columns of its query, also by way of excluded.
func (in *insertion) checkPersonalInsert() error {
	p := in.bound
	personal := in.personalColumns(p.Target, in.query)
	var receivers []string
	for i, isPersonal := range personal {
		if isPersonal {
			receivers = append(receivers, p.Columns[i].Name)
		}
	}
	if in.conflict != nil && receivers != nil {
		for _, a := range in.conflict.Set {
			if slices.ContainsFunc(p.InsertedInputs(a), func(i int) bool { return personal[i] }) {
				receivers = append(receivers, ast.Dotted(a.Name.Parts))
			}
		}
	}
	for _, name := range receivers {
		if err := in.checkPersonalColumn(p.Target, name); err != nil {
			return err
		}
	}
	return nil
}

// warnOfInheritedValues tells the caller which of the attributes that an UPDATE has created are PERSONAL.
func (x *execution) warnOfInheritedValues(created []schema.Attribute) {
	for _, a := range created {
		if a.Personal {
			x.warnOfInheritance(a.Name, "it is computed from a PERSONAL attribute")
		}
	}
}

// warnOfInheritedNames tells the caller if a statement has made an attribute PERSONAL by giving it a name.
func (x *execution) warnOfInheritedNames(before, after *schema.Schema) {
	if declared, ok := x.admitted.(*ast.CreateAttribute); after == nil || ok && declared.Personal {
		return
	}
	for _, name := range before.PersonalNames {
		if now, _ := after.Attr(name); now.Personal && !before.Readable(name) {
			x.warnOfInheritance(name, "the last attribute of that name was")
		}
	}
}

func (x *execution) warnOfInheritance(name, why string) {
	x.warnOf(fmt.Sprintf("%s is PERSONAL, because %s; ALTER ATTRIBUTE %[1]s NOT PERSONAL publishes it", phrase.Name(name), why))
}

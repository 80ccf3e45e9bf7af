package ingest

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// decision is a compiled mapping together with the schema changes that it requires.
type decision struct {
	columns      []names.Column     // with their inferred types
	draft        *schema.Schema     // the base's schema with fields applied
	plan         *write.MappingPlan // bound against draft
	mapper       *Mapper            // nil after mapPlain
	fields       []write.Field      // new fields, widened types and formats to remember
	createsTable bool               // the table itself is new
	// deniedTypes holds, per field, a wider type that its cells need but that it may not get.
	deniedTypes map[string]schema.Type
	// causes holds, per field, the cell that forces it to TEXT.
	causes map[string]string
	// castToDate lists the columns that the mapping casts to their days in the base's zone.
	castToDate []int
}

func (d *decision) changes() bool { return d.createsTable || len(d.fields) > 0 }

// isDeniedWords says whether the cells for a field need a TEXT or a SET, which it may not become.
func (d *decision) isDeniedWords(name string) bool {
	kind := d.deniedTypes[name].Kind
	return kind == schema.KindText || kind == schema.KindSet
}

// decide drafts the schema that the survey's findings require, and compiles the mapping against it. It does not change the base.
func (im *Import) decide() (*decision, error) {
	if err := im.bindOutline(); err != nil {
		return nil, err
	}
	im.expect()
	d := &decision{columns: im.columns, draft: im.sch, plan: im.outline, createsTable: im.outline.NewEvent || im.outline.NewTable, causes: map[string]string{}}
	if err := im.typeColumns(d); err != nil {
		return nil, err
	}
	if err := im.draftNames(d); err != nil {
		return nil, err
	}
	found := im.findings(d)
	if err := im.draftTypes(d, found); err != nil {
		return nil, err
	}
	// Findings depend on the types that the columns are read as, which the draft may just have changed.
	if len(d.fields) > 0 || len(d.deniedTypes) > 0 {
		found = im.findings(d)
	}
	// This compares with the previous findings, so it must run before they are replaced.
	if err := im.checkAmbiguity(d, found); err != nil {
		return nil, err
	}
	im.found = found
	if err := im.checkTextComparisons(d); err != nil {
		return nil, err
	}
	im.rememberOrderOfVersions(d.plan)
	forms := make([]*tabular.Form, len(found))
	for i := range found {
		forms[i] = found[i].Form
	}
	zone, err := bind.Zone(d.draft)
	if err != nil {
		return nil, err
	}
	way := func(name string, holds schema.Type) string { return im.retypeHint(d, name, holds) }
	settings := rules{
		forms: forms, exactIDs: im.cfg.Dialect.ExactIDs, rounds: im.cfg.Rounds, retypeHint: way, question: im.rowQuestions(d, found),
		integerKeys: im.hasIntegerKeys(d.plan), undecidedKeys: im.hasUndecidedKeys(d.plan), joinsIntegers: im.joinsIntegers(d.plan),
	}
	d.mapper, err = newMapper(d.plan, im.cfg.Options(im.sch).Clock, zone, settings, im.decideDays(d))
	if err != nil {
		return d, err
	}
	for i := range d.mapper.projections {
		c := &d.mapper.projections[i]
		c.clearsAbsent = im.cfg.Snapshot && slices.ContainsFunc(c.sources, func(column int) bool { return d.columns[column].Keyed })
	}
	return d, nil
}

// rememberOrderOfVersions keeps the order of the dates that the option time reads. Their column need not be stored, so no field could.
func (im *Import) rememberOrderOfVersions(p *write.MappingPlan) {
	if p.VersionTime == nil {
		return
	}
	for _, column := range columnsUnder(p.VersionTime) {
		if orders := im.found[column].Shown(schema.Type{Kind: schema.KindTimestamp}).Orders; orders != "" {
			im.cfg.Accepted.Give(tabular.QuestionDateOrder, im.columns[column].Name, orders)
		}
	}
}

func (im *Import) findings(d *decision) []tabular.Finding {
	im.survey.Expect(im.uses(d.plan, d))
	return im.survey.Findings()
}

// bind binds the statement under the draft.
func (im *Import) bind(d *decision) (err error) {
	d.plan, err = write.Mapping(im.cfg.Stmt, d.columns, d.draft, im.cfg.Options(im.sch))
	return err
}

// draftNames adds the missing fields to the draft, with their inferred types.
func (im *Import) draftNames(d *decision) (err error) {
	if len(newFields(d.plan)) == 0 && !d.createsTable {
		return nil
	}
	d.fields = newFields(d.plan)
	if d.plan.NewTable {
		d.draft = write.DraftLookup(d.draft, *d.plan.Table)
		return im.bind(d)
	}
	d.draft, err = write.Fit(d.draft, im.cfg.Stmt.Target.Name, d.fields)
	if err != nil {
		return err
	}
	return im.bind(d)
}

func newFields(p *write.MappingPlan) (out []write.Field) {
	for _, a := range p.NewAttrs {
		out = append(out, write.Field{Name: a.Name, Type: a.Type, Personal: a.Personal})
	}
	for _, c := range p.NewColumns {
		out = append(out, write.Field{Name: c.Name, Type: c.Type})
	}
	for _, f := range p.NewProps {
		out = append(out, write.Field{Name: f.Name, Type: f.Type})
	}
	return out
}

// isNew says whether this import has created the field or will create it.
func (im *Import) isNew(p *write.MappingPlan, name string) bool {
	if slices.ContainsFunc(im.report.made, func(t Typed) bool { return t.Name == name }) {
		return true
	}
	return im.lacks(p, name)
}

// lacks says whether a mapping sets a name that the base does not have yet.
func (im *Import) lacks(p *write.MappingPlan, name string) bool {
	if name == "" || name == "time" && p.Event != nil || p.Table != nil && name == p.Table.Key {
		return false
	}
	_, has := im.sch.TypeOf(im.cfg.Stmt.Target.Name, name)
	return !has || p.Event != nil && im.outline.NewEvent
}

// uses tells the survey how the mapping uses each column. d is nil for an outline.
func (im *Import) uses(p *write.MappingPlan, d *decision) []tabular.Use {
	uses := make([]tabular.Use, len(im.columns))
	for _, t := range im.allTargets(p) {
		isNew := im.isNew(p, t.name)
		for _, i := range t.columns {
			uses[i].Inferred = uses[i].Inferred || t.inferred || isNew
			uses[i].Computed = uses[i].Computed || isComputed(t)
			uses[i].GivesType = uses[i].GivesType || im.cfg.Accepted != nil && isNew && !isComputed(t) && !im.isConverted(t.name)
			uses[i].Identifies = uses[i].Identifies || im.identifies(p, &t)
			uses[i].JoinsIntegers = uses[i].JoinsIntegers || t.x == p.Key && im.joinsIntegers(p)
		}
		if d == nil && im.lacks(p, t.name) {
			continue // its type is not known yet
		}
		read := func(column int) *tabular.Use {
			u := &uses[column]
			u.Known = u.Known.With(im.formOf(&t))
			u.New = u.New || isNew
			u.AnyCurrency = im.cfg.AnyCurrency
			if d != nil && d.isDeniedWords(t.name) {
				u.Keeps = t.typ
			}
			return u
		}
		for _, r := range t.readings {
			u := read(r.column)
			u.As(r.as, t.name)
			if t.x == p.VersionTime {
				u.Known = u.Known.With(schema.Form{Orders: im.cfg.Accepted.Stored(tabular.QuestionDateOrder, im.columns[r.column].Name)})
			}
		}
		if i, direct := directColumn(t.x); direct && t.typ.Kind == schema.KindText {
			read(i).AsFormer(t.form.Was, t.name)
		} else if direct && t.typ.Numeric() && !t.inferred && !isNew && !im.isConverted(t.name) {
			uses[i].DeclaredNumber = true
		}
	}
	required := []plan.Expr{p.Contact, p.Key}
	if p.Event != nil {
		required = append(required, p.Time)
	}
	for _, x := range required {
		if i, direct := directColumn(x); direct {
			uses[i].Required = true
		}
	}
	for i := range uses {
		uses[i].Declared = !uses[i].Inferred
	}
	return uses
}

// identifies says whether a load asks about cells that a target would take for different ids, or for one.
func (im *Import) identifies(p *write.MappingPlan, t *target) bool {
	isID := t.x == p.Contact || t.x == p.Key || t.x == p.EventID || slices.Contains(im.cfg.Identifiers, t.name)
	return im.cfg.Accepted != nil && isID
}

// formOf returns what is remembered of a target.
func (im *Import) formOf(t *target) schema.Form {
	if t.name == "created_at" && im.cfg.Stmt.Target.Name == bind.ContactsTable {
		return im.sch.CreatedForm
	}
	return t.form
}

// isConverted says whether the mapping gives a field an expression, such as a CAST, and not a bare column.
func (im *Import) isConverted(name string) bool {
	return slices.ContainsFunc(im.cfg.Stmt.Map, func(a ast.Assign) bool {
		_, isCopied := a.X.(*ast.Name)
		return !isCopied && strings.EqualFold(ast.Dotted(a.Name.Parts), name)
	})
}

// draftTypes adds to the decision the formats to remember and the type widenings that the cells need.
func (im *Import) draftTypes(d *decision, found []tabular.Finding) error {
	var more []write.Field
	for _, t := range im.allTargets(d.plan) {
		f := im.wider(d, &t, found)
		if shown := im.observedForm(d, &t, found); !im.denied[write.Field{Name: t.name, Form: shown}] {
			f.Form = shown
		}
		if i := slices.IndexFunc(d.fields, func(made write.Field) bool { return made.Name == t.name }); i >= 0 {
			d.fields[i].Form = f.Form
			d.fields[i].Codes, d.fields[i].Declared = f.Codes, f.Declared
			d.fields[i].Type = schema.Widen(d.fields[i].Type, f.Type)
		} else if f.Type.Storable() || f.Form != (schema.Form{}) {
			d.fields = append(d.fields, f)
		}
		if f.Type.Storable() {
			more = append(more, f)
		}
		if i, direct := directColumn(t.x); direct && f.Type.Kind == schema.KindText {
			d.causes[t.name] = found[i].Code()
		}
	}
	if len(more) == 0 {
		return nil
	}
	target := im.cfg.Stmt.Target.Name
	if wider := write.Widen(write.Remember(d.draft, target, more), target, more, im.cfg.Options(im.sch)); wider != d.draft {
		// The draft has no stored values to convert, and the mapping must see the final types.
		wider.FinishConversions()
		d.draft = wider
	}
	return im.bind(d)
}

// observedForm returns the format that a target's columns reveal, or the zero Form if it adds nothing to the remembered one.
func (im *Import) observedForm(d *decision, t *target, found []tabular.Finding) (shown schema.Form) {
	if t.name == "" {
		return shown
	}
	for _, r := range t.readings {
		if r.as.Kind == t.typ.Kind {
			shown = shown.With(found[r.column].Shown(r.as))
		}
	}
	shown = shown.With(im.answersFor(d.plan, t, im.answered))
	if known := im.formOf(t); known.With(shown) == known {
		return schema.Form{}
	}
	return shown
}

// wider returns the field with the type to which a target should widen, or with the zero Type if it need not or may not widen.
func (im *Import) wider(d *decision, t *target, found []tabular.Finding) write.Field {
	stays := write.Field{Name: t.name}
	if !t.inferred {
		return stays
	}
	asked := stays
	column, grown := t.typ, im.grown[t.name]
	if i, direct := directColumn(t.x); direct {
		column = found[i].Beside(t.typ)
		asked.Codes, asked.Declared = found[i].Code() != "", found[i].DeclaredType().Storable()
	}
	// A cast would cut off the time of day.
	if i, direct := directColumn(t.x); direct && d.columns[i].Type.Kind == schema.KindTimestamp && (t.typ.Kind != schema.KindDate || !im.takesDays(t, i)) {
		grown = column
	}
	// Numbers and times widen only after a conversion has failed, because 12.00 fits an INT. They then widen enough for the whole
	// column.
	if k := column.Kind; k != schema.KindText && k != schema.KindSet && schema.Widen(t.typ, grown) == t.typ {
		return stays
	}
	for _, want := range []schema.Type{schema.Widen(column, grown), schema.Widen(t.typ, grown)} {
		asked.Type = want
		if want != t.typ && im.mayWiden(asked) {
			return asked
		}
		if want != t.typ && !d.deniedTypes[t.name].Storable() {
			if d.deniedTypes == nil {
				d.deniedTypes = map[string]schema.Type{}
			}
			d.deniedTypes[t.name] = want
		}
	}
	return stays
}

func (im *Import) mayWiden(f write.Field) bool {
	return !im.denied[write.Field{Name: f.Name, Type: f.Type}] && write.Stays(im.sch, im.cfg.Stmt.Target.Name, f, im.cfg.Options(im.sch)) == ""
}

// requestWidening records the wider types that failed conversions need. It says whether any inferred field may widen further.
func (im *Import) requestWidening(misfits []misfit) (grew bool) {
	if len(misfits) == 0 {
		return false
	}
	for _, t := range targetsOf(im.decision.plan) {
		for _, f := range misfits {
			want := schema.Widen(schema.Widen(t.typ, im.grown[t.name]), f.Type)
			if f.Name != t.name || !t.inferred || want == im.grown[t.name] || !im.mayWiden(write.Field{Name: t.name, Type: want}) {
				continue
			}
			if im.grown == nil {
				im.grown = map[string]schema.Type{}
				im.grownBy = map[string]string{}
			}
			im.grown[t.name] = want
			grew = true
			im.grownBy[t.name] = f.cell
		}
	}
	return grew
}

// retypeHint returns a hint on how to make a field accept a rejected value. holds is the type of the same family that could store it.
func (im *Import) retypeHint(d *decision, name string, holds schema.Type) string {
	target := im.cfg.Stmt.Target.Name
	have, isColumn := d.draft.TypeOf(target, name)
	if holds == have {
		holds = d.deniedTypes[name]
	}
	if d.plan.Table != nil && (!isColumn || !isInferredColumn(d.plan.Table, name)) || !holds.Storable() {
		return ""
	}
	alter := "; " + strings.Join(Retype(d.draft, target, name, holds), "; ") + " would take it"
	if why := write.Stays(d.draft, target, write.Field{Name: name, Type: holds}, im.cfg.Options(im.sch)); why != "" {
		return "; " + why + alter
	}
	return alter
}

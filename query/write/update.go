package write

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// UpdatePlan is UPDATE contacts, bound. Rows asks for the contacts to change: its first item is the id, the
// others are what RowSets store. Sets change every one of them in the same way. Where NewAttrs is not empty
// the base has to get these attributes (their ids are 0) before the statement is bound again under the new
// schema.
type UpdatePlan struct {
	Rows     *plan.Query
	Sets     []Assignment
	RowSets  []RowSet
	NewAttrs []schema.Attribute
}

// RowSet stores the value of an item of UpdatePlan.Rows in an attribute, null too, except that created_at is
// never null. The item has the attribute's type; a plan.Cast with Must that does not fit is an error of the row.
type RowSet struct {
	Attr schema.Attribute // ID 0: it is among NewAttrs
	Item int
	// Increments says that the item is a sum with the old value. The next item is then as for KeyedSet.Adds.
	Increments bool
}

// Update binds UPDATE contacts SET … WHERE ….
func Update(s *ast.Update, sch *schema.Schema, opt bind.Options) (*UpdatePlan, error) {
	if err := updatable(s, sch, opt.Dialect); err != nil {
		return nil, err
	}
	if err := twice(s.Set); err != nil {
		return nil, err
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	adding := incrementsOf(cmp.Or(opt.WholeUpdate, s), sch, nil)
	flat, err := bind.Flatten(s, sch, opt.Dialect)
	if err != nil {
		return nil, err
	}
	s = flat.(*ast.Update)
	u := &updater{binder: binder{sch: sch, clock: opt.Clock, dialect: opt.Dialect}, adding: adding}
	if u.Values, err = bind.OverContact(sch, opt); err != nil {
		return nil, err
	}
	if u.out.Rows, err = bind.Rows(bind.ContactsTable, s.Where, sch, opt); err != nil {
		return nil, err
	}
	u.After(u.out.Rows)
	for _, a := range s.Set {
		if err := u.assign(a); err != nil {
			return nil, err
		}
	}
	u.out.Rows.Visible, u.out.Rows.Relatives = len(u.out.Rows.Items), u.Relatives()
	return &u.out, nil
}

// updatable checks the table and that there is a WHERE.
func updatable(s *ast.Update, sch *schema.Schema, dialect ast.Dialect) error {
	n := s.Table
	if n.Name != bind.ContactsTable {
		ev, ok := sch.Event(n.Name)
		if ok && ev.Object {
			return diag.New(diag.Invalid, n.At, "%s is a type of objects; UPDATE changes contacts", phrase.Name(n.Name)).
				WithHint("write UPSERT OBJECT %s 'id' FOR …", phrase.Name(n.Name))
		}
		if ok {
			return diag.New(diag.Invalid, n.At, "%s is an event; events that happened are not updated", phrase.Name(n.Name)).
				WithHint("remove them with DELETE FROM %s WHERE …, and TRACK or COPY what is right", phrase.Name(n.Name))
		}
		return bind.AsMissingTable(names.UnknownTarget(sch, n), dialect)
	}
	if s.Where == nil {
		return diag.New(diag.Invalid, n.At, "UPDATE without WHERE would change every contact").
			WithHint("add WHERE and a condition; WHERE TRUE if every contact is meant")
	}
	return nil
}

// updater binds the assignments of one UPDATE.
type updater struct {
	binder
	out    UpdatePlan
	adding *increments
}

func (u *updater) assign(a ast.Assign) error {
	attr, isNew, err := u.target(a.Name)
	if err != nil {
		return err
	}
	if isNew && u.dialect == ast.PostgreSQL {
		return unknownColumn(u.sch, a.Name)
	}
	isAssigned := func(x ast.Expr) bool {
		n, isName := ast.Bare(x).(*ast.Name)
		return isName && ast.Dotted(n.Parts) == attr.Name
	}
	if edit, ok := u.setEditOf(attr.Type, a.X, isAssigned); ok {
		return u.editSet(attr, edit)
	}
	if x, op, ok := selfReference(a); ok {
		if done, err := u.change(attr, isNew, op, x); done || err != nil {
			return err
		}
	}
	o, err := u.operandFor(attr.Type, attr.ID == schema.AttrCreatedAt, a.X)
	if err != nil {
		return err
	}
	if isNew {
		var known bool
		if attr.Type, known = inferRow(o.E); !known {
			return nil // null of what does not exist
		}
		u.out.NewAttrs = append(u.out.NewAttrs, attr)
	}
	if _, ok := plan.AsConst(o.E); ok {
		return u.constant(func(up *UpsertPlan) error { return u.upsertValue(up, attr, OpSet, o) })
	}
	if err := u.row(attr, o); err != nil {
		return err
	}
	if next := u.adding.of(attr.Type, a.X, isAssigned); next != nil {
		return u.markIncrement(attr, next)
	}
	return nil
}

// markIncrement leaves the adding of the last RowSet to the shard, so that concurrent statements lose nothing.
func (u *updater) markIncrement(attr schema.Attribute, next ast.Expr) error {
	o, err := u.Operand(next)
	if err != nil {
		return err
	}
	u.out.RowSets[len(u.out.RowSets)-1].Increments = true
	u.out.Rows.Items = append(u.out.Rows.Items, plan.Item{Name: attr.Name, X: o.E})
	return nil
}

// change binds x = x + v and x = x - v as UPSERT does, where v is a constant; done is false where it is not.
func (u *updater) change(attr schema.Attribute, isNew bool, op ast.Op, x ast.Expr) (done bool, err error) {
	o, err := u.Operand(x)
	if err != nil {
		return false, nil // the whole expression says what is wrong, or is right: birthday + 1mo
	}
	if _, ok := plan.AsConst(o.E); !ok || attr.ID == schema.AttrCreatedAt || !isNew && !attr.Type.Numeric() && attr.Type.Kind != schema.KindSet {
		return false, nil
	}
	if u.dialect == ast.PostgreSQL && attr.Type.Numeric() { // there a null stays null, as in any other sum
		return false, nil
	}
	return true, u.constant(func(up *UpsertPlan) error { return u.upsertChange(up, attr, isNew, op, x) })
}

// unknownColumn is the error of the dialect postgresql, in which no write creates an attribute: it folds names, so SET optIn = FALSE would
// create optin and leave optIn as it is.
func unknownColumn(sch *schema.Schema, n ast.Name) error {
	name := ast.Dotted(n.Parts)
	e := names.UnknownAttribute(sch, &n)
	for _, a := range sch.Attrs {
		if strings.EqualFold(a.Name, name) {
			return e.WithHint("names without quotes are read in lower case; write %s", lex.Quote(a.Name, '"'))
		}
	}
	return e.WithHint("%s", phrase.JoinHints(e.Hint, "create it with CREATE ATTRIBUTE "+phrase.Name(name)+" …"))
}

// constant takes over what an assignment of UPSERT would be.
func (u *updater) constant(bound func(*UpsertPlan) error) error {
	up := UpsertPlan{}
	err := bound(&up)
	u.out.Sets, u.out.NewAttrs = append(u.out.Sets, up.Sets...), append(u.out.NewAttrs, up.NewAttrs...)
	return err
}

// row binds an assignment whose value differs from contact to contact. Nothing is rounded or read out of a
// text unless the statement says so.
func (u *updater) row(attr schema.Attribute, o typing.Operand) error {
	if err := fits(attr, o); err != nil {
		return err
	}
	x, err := u.Assigned(attr.Name, attr.Type, o)
	if err != nil {
		return err
	}
	u.out.RowSets = append(u.out.RowSets, RowSet{Attr: attr, Item: len(u.out.Rows.Items)})
	u.out.Rows.Items = append(u.out.Rows.Items, plan.Item{Name: attr.Name, X: x})
	return nil
}

// fits refuses values that would have to be rounded or read.
func fits(attr schema.Attribute, o typing.Operand) error {
	from, to := o.E.Type(), attr.Type
	cast := "write TRY_CAST(" + phrase.Expr(o.X) + " AS " + to.String() + "), which is null where it does not fit"
	if to.Kind == schema.KindSet {
		cast = "a set takes fixed texts: write " + phrase.Name(attr.Name) + " = " + phrase.Name(attr.Name) + " + 'a'"
	}
	exact := to.Kind == schema.KindInt || to.Kind == schema.KindDecimal
	switch {
	case exact && from.Kind == schema.KindFloat, from.Kind == schema.KindText && to.Kind != schema.KindText && to.Kind != schema.KindKey:
		return diag.New(diag.Type, o.X.Span(), "%s is %s; %s", phrase.Name(attr.Name), to, o.Describe()).WithHint("%s", cast)
	case exact && from.Numeric() && (from.Divides() || from.Scale > to.Scale):
		return diag.New(diag.Type, o.X.Span(), "%s has more decimals than %s, which is %s", phrase.Expr(o.X), phrase.Name(attr.Name), to).
			WithHint("write round(%s%s)", phrase.Expr(o.X), decimals(to))
	}
	return nil
}

// decimals is the second argument of round.
func decimals(t schema.Type) string {
	if t.Scale == 0 {
		return ""
	}
	return ", " + strconv.Itoa(int(t.Scale))
}

// inferRow is the type of an attribute that nobody declared: that of the expression if it can be stored.
func inferRow(x plan.Expr) (schema.Type, bool) {
	t := x.Type()
	if _, ok := plan.AsConst(x); !ok && t.Storable() && !t.Divides() {
		return t.Type, true
	}
	return typing.InferExpr(x)
}

// DeleteEvents binds DELETE FROM event WHERE condition: a query over the events or objects to remove, whose items
// are contact and time.
func DeleteEvents(s *ast.DeleteEvents, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	n := s.From
	if n.Name == bind.ContactsTable { // only in a tree that no text was parsed for
		return nil, diag.New(diag.Invalid, n.At, "contacts are no events").WithHint("the statement for them is delete_contacts")
	}
	ev, ok := sch.Event(n.Name)
	if !ok {
		if _, ok := sch.Table(n.Name, false); ok {
			return nil, diag.New(diag.Invalid, n.At, "%s is a look-up, whose rows are deleted one by one", phrase.Name(n.Name)).
				WithHint("write DELETE LOOKUP %s 'key'", phrase.Name(n.Name))
		}
		return nil, bind.AsMissingTable(names.UnknownTarget(sch, n), opt.Dialect)
	}
	if s.Where == nil {
		return nil, diag.New(diag.Invalid, n.At, "DELETE FROM %s without WHERE would remove every %s", phrase.Name(n.Name), eventWord(ev)).
			WithHint("add WHERE and a condition; WHERE TRUE, or DROP %s %s, if all are meant", strings.ToUpper(eventWord(ev)), phrase.Name(n.Name))
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	// Only the caller can find out which types have future events.
	s, _ = SparingUnseen(s, sch, func(string) (bool, error) { return false, nil })
	flat, err := bind.Flatten(s, sch, opt.Dialect)
	if err != nil {
		return nil, err
	}
	q, err := bind.RowsAs(n.Name, s.As, flat.(*ast.DeleteEvents).Where, sch, opt)
	if err != nil {
		return nil, err
	}
	q.WithFuture = !bind.HasOlderDefaults(opt.Tables)
	return q, nil
}

// DeleteContacts binds DELETE FROM contacts WHERE condition: a query for the ids of the contacts.
func DeleteContacts(s *ast.DeleteContacts, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	if s.Where == nil {
		return nil, diag.New(diag.Invalid, s.At, "DELETE FROM contacts without WHERE would delete every contact").
			WithHint("add WHERE and a condition; WHERE TRUE if all are meant")
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	flat, err := bind.Flatten(s, sch, opt.Dialect)
	if err != nil {
		return nil, err
	}
	return bind.Rows(bind.ContactsTable, flat.(*ast.DeleteContacts).Where, sch, opt)
}

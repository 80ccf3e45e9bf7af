package write

import (
	"cmp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// ViewChange is what a statement does to the views of a schema.
type ViewChange struct {
	// Next is the edited schema, or the same one if there is nothing to do. Its definitions name the right views, but the caller has yet
	// to derive their texts again (see [Rederived]), and to check that the views bind.
	Next *schema.Schema
	// Changed are the views that have a new name or meaning, in Next.
	Changed map[string]bool
	Message string
}

// CreateView edits a schema for CREATE VIEW. text is the statement's, and dialect that of its tree.
func CreateView(s *ast.CreateView, text string, dialect ast.Dialect, sch *schema.Schema, clock int64) (ViewChange, error) {
	old, exists := sch.View(s.Name.Name)
	if exists && s.IfNotExists {
		return ViewChange{Next: sch, Message: "view " + s.Name.Name + " exists already"}, nil
	}
	v := schema.View{
		ID: max(1, sch.NextView), Name: s.Name.Name, Text: text[s.QueryAt.Start:s.QueryAt.End], PostgreSQL: dialect == ast.PostgreSQL,
		Reads: views.Named(s, sch), Created: clock,
	}
	for _, column := range s.Columns {
		v.Columns = append(v.Columns, column.Name)
	}
	if err := checkView(s, &v, sch); err != nil {
		return ViewChange{}, err
	}
	next := sch.Clone()
	if !exists {
		next.Views = append(next.Views, v)
		next.NextView = v.ID + 1
		return changeOfViews(next, "view "+v.Name+" created", v.Name)
	}
	v.ID = old.ID
	replaced, _ := next.View(v.Name)
	*replaced = v
	return changeOfViews(next, "view "+v.Name+" replaced", v.Name)
}

func checkView(s *ast.CreateView, v *schema.View, sch *schema.Schema) error {
	_, exists := sch.View(v.Name)
	isItself := func(read *schema.View) bool { return read.Name == v.Name }
	switch {
	case exists && !s.Replace:
		return diag.New(diag.Exists, s.Name.At, "there is a view %s already", phrase.Name(v.Name)).
			WithHint("write CREATE OR REPLACE VIEW %s … to put this one in its place", phrase.Name(v.Name))
	case !exists && len(sch.Views) >= schema.MaxViews:
		return diag.New(diag.Limit, s.Name.At, "a base has at most %d views", schema.MaxViews).WithHint("drop those that nobody uses; SHOW VIEWS lists them")
	case len(v.Text) > schema.MaxSegmentText:
		return diag.New(diag.Limit, s.QueryAt, "the SELECT of a view is at most %d bytes long, not %d", schema.MaxSegmentText, len(v.Text)).
			WithHint("keep many values in a list or a look-up")
	case len(bind.Parameters(s)) > 0 || len(ast.TreeParams(s)) > 0:
		return diag.New(diag.Invalid, s.QueryAt, "a view cannot have parameters").WithHint("write the values out, or filter in the statement that reads the view")
	case slices.ContainsFunc(ast.Selects(s), func(q *ast.Select) bool { return joinsNaturally(q.Input()) }):
		return diag.New(diag.Invalid, s.QueryAt, "a view cannot have a NATURAL JOIN, since a new column would change it").WithHint("name the columns, with USING")
	case slices.ContainsFunc(views.WithTheirs(v.Reads, sch), isItself):
		return diag.New(diag.Invalid, s.Name.At, "the view %s would read itself", phrase.Name(v.Name)).WithHint("give this view another name")
	}
	return cmp.Or(names.CheckBase(s.Base, sch.Name), checkViewName(s.Name, sch))
}

func joinsNaturally(s *ast.Source) bool {
	return s != nil && s.Join != nil && (s.Join.Natural || joinsNaturally(s.Join.Left) || joinsNaturally(s.Join.Right))
}

func checkViewName(n ast.Ident, sch *schema.Schema) error {
	if _, isTable := names.FindRelation(sch, n.Name); isTable {
		return diag.New(diag.Exists, n.At, "there is a table %s already, and views and tables share their names", phrase.Name(n.Name)).WithHint("choose another name")
	}
	if strings.Contains(n.Name, ".") {
		return diag.New(diag.Invalid, n.At, "the name of a view has no point").WithHint("write an underscore in its place")
	}
	return checkName(n.At, "a view", n.Name, nil)
}

func viewNamed(base *ast.Ident, n ast.Ident, sch *schema.Schema) (*schema.View, error) {
	if err := names.CheckBase(base, sch.Name); err != nil {
		return nil, err
	}
	if v, exists := sch.View(n.Name); exists {
		return v, nil
	}
	if _, isTable := names.FindRelation(sch, n.Name); isTable {
		return nil, diag.New(diag.Invalid, n.At, "%s is a table, not a view", phrase.Name(n.Name)).WithHint("DROP and RENAME take EVENT, OBJECT, LOOKUP and LIST too")
	}
	return nil, names.UnknownView(sch, n)
}

// DropView edits a schema for DROP VIEW. CASCADE drops the views that read it too, but no other definition.
func DropView(s *ast.DropView, sch *schema.Schema) (ViewChange, error) {
	v, err := viewNamed(s.Base, s.Name, sch)
	if _, isTable := names.FindRelation(sch, s.Name.Name); v == nil && s.IfExists && !isTable {
		return ViewChange{Next: sch, Message: "view " + s.Name.Name + " does not exist"}, names.CheckBase(s.Base, sch.Name)
	}
	if err != nil {
		return ViewChange{}, err
	}
	dropped := withReaders(sch, v.Name)
	readsDropped := func(d *schema.Segment) bool {
		return slices.ContainsFunc(d.Views, func(use schema.ViewUse) bool { return dropped[use.Name] })
	}
	var dependents []string
	for _, other := range sch.Views {
		if dropped[other.Name] && other.ID != v.ID {
			dependents = append(dependents, other.Name)
		}
	}
	if readers := slices.Concat(dependents, definitionNames(sch, readsDropped)); len(readers) > 0 && !s.Cascade {
		return ViewChange{}, diag.New(diag.Conflict, s.Name.At, "the view %s cannot be dropped: it is read by %s", phrase.Name(v.Name), phrase.List(readers)).
			WithHint("drop or replace these first. With CASCADE the views among them are dropped too, and the others stay")
	}
	next := sch.Clone()
	next.Views = slices.DeleteFunc(next.Views, func(v schema.View) bool { return dropped[v.Name] })
	for d := range next.Definitions() {
		d.Views = slices.Clone(d.Views)
		for i, use := range d.Views {
			if dropped[use.Name] && use.Name != v.Name { // nobody is replacing that one by a rename
				d.Views[i].Former = ""
			}
		}
	}
	change, err := changeOfViews(next, "view "+v.Name+" dropped")
	if len(dependents) > 0 {
		change.Message += ", with " + phrase.List(dependents)
	}
	if waiting := definitionNames(next, readsDropped); len(waiting) > 0 {
		change.Message += "; these keep their last meaning until their views exist again: " + phrase.List(waiting)
	}
	return change, err
}

func definitionNames(sch *schema.Schema, wanted func(*schema.Segment) bool) (found []string) {
	for d := range sch.Definitions() {
		if !d.Building && wanted(d) {
			found = append(found, d.Name)
		}
	}
	return found
}

// RenameView edits a schema for RENAME VIEW. Whatever reads the view follows it.
func RenameView(s *ast.RenameView, sch *schema.Schema) (ViewChange, error) {
	old, err := viewNamed(s.Base, s.Name, sch)
	if err != nil {
		return ViewChange{}, err
	}
	from, to := old.Name, s.To.Name
	if _, isTaken := sch.View(to); isTaken {
		return ViewChange{}, diag.New(diag.Exists, s.To.At, "there is a view %s already", phrase.Name(to)).WithHint("choose another name, or drop that one first")
	}
	if err := checkViewName(s.To, sch); err != nil {
		return ViewChange{}, err
	}
	next := sch.Clone()
	for i := range next.Views {
		v := &next.Views[i]
		if v.Name == from {
			v.Name = to
		}
		at := slices.Index(v.Reads, from)
		if at < 0 {
			continue
		}
		q, err := views.Parse(v)
		if err != nil {
			return ViewChange{}, err
		}
		v.Text = views.Renamed(v.Text, q, from, to)
		v.Reads = slices.Clone(v.Reads)
		v.Reads[at] = to
		slices.Sort(v.Reads)
	}
	for d := range next.Definitions() {
		if err := redirect(d, from, schema.ViewUse{Name: to, Former: from}); err != nil {
			return ViewChange{}, err
		}
	}
	return changeOfViews(next, "view "+from+" is called "+to+" now", to)
}

// redirect makes a definition of a schema that is being edited read another view in the place of one, if it reads that.
func redirect(d *schema.Segment, from string, to schema.ViewUse) error {
	at := slices.IndexFunc(d.Views, func(use schema.ViewUse) bool { return use.Name == from })
	if at < 0 {
		return nil
	}
	d.Views = slices.Clone(d.Views)
	d.Views[at] = to
	texts := slices.Clone(d.Written)
	if d.Refreshes() {
		texts = []string{d.Text}
	}
	for i, text := range texts {
		if text == "" { // the rest of a waterfall
			continue
		}
		x, err := parse.Condition(text)
		if err != nil {
			return err
		}
		texts[i] = views.Renamed(text, &ast.Count{Where: x}, from, to.Name)
	}
	if d.Refreshes() {
		d.Text = texts[0]
	} else {
		d.Written = texts
	}
	return nil
}

// changeOfViews finishes an edit: a definition whose view is missing goes back to the view of the former name, if there is one.
func changeOfViews(next *schema.Schema, message string, changed ...string) (ViewChange, error) {
	for d := range next.Definitions() {
		for _, use := range d.Views {
			_, exists := next.View(use.Name)
			if _, isReplaced := next.View(use.Former); exists || !isReplaced {
				continue
			}
			if err := redirect(d, use.Name, schema.ViewUse{Name: use.Former}); err != nil {
				return ViewChange{}, err
			}
			changed = append(changed, use.Former)
		}
	}
	return ViewChange{Next: next, Changed: withReaders(next, changed...), Message: message}, nil
}

// withReaders returns some views, and all that read them, directly or not.
func withReaders(sch *schema.Schema, some ...string) map[string]bool {
	found := map[string]bool{}
	for left := slices.Clone(some); len(left) > 0; left = left[1:] {
		if found[left[0]] {
			continue
		}
		found[left[0]] = true
		for _, v := range sch.Views {
			if slices.Contains(v.Reads, left[0]) {
				left = append(left, v.Name)
			}
		}
	}
	return found
}

// Rederived returns the statement that defines a reader of views, or a segment that refreshes, again as it was written.
func Rederived(d *schema.Segment) (_ ast.Stmt, err error) {
	d = d.AsWritten()
	name := ast.Ident{Name: d.Name, Quoted: true}
	if d.Waterfall() {
		s := &ast.CreateWaterfall{Name: name, Replace: true, Parts: make([]ast.WaterfallPart, len(d.Parts))}
		for i, p := range d.Parts {
			s.Parts[i].Name = ast.Ident{Name: p.Name, Quoted: true}
			if p.Text != "" && err == nil {
				s.Parts[i].Where, err = parse.Condition(p.Text)
			}
		}
		return s, err
	}
	x, err := parse.Condition(d.Text)
	if d.Value {
		return &ast.CreateValue{Name: name, Replace: true, X: x}, err
	}
	s := &ast.CreateSegment{Name: name, Replace: true, Where: x}
	if d.Static() {
		s.Kind = ast.SegmentStatic
	}
	return s, err
}

// asWritten is the expressions of a definition before they are unnested. A definition that reads views keeps them, to follow these.
type asWritten struct {
	roots []ast.Expr // nil for the rest of a waterfall
	uses  []schema.ViewUse
}

// keepWritten notes the views that a statement reads. If there are any, or always is set, it writes out the parameters of its roots.
func keepWritten(s ast.Stmt, sch *schema.Schema, opt bind.Options, always bool, roots ...ast.Expr) (w asWritten, err error) {
	w.roots = roots
	for _, name := range views.Named(s, sch) {
		w.uses = append(w.uses, schema.ViewUse{Name: name})
	}
	for i := 0; i < len(roots) && err == nil && (always || w.uses != nil); i++ {
		if roots[i] != nil {
			w.roots[i], err = bind.WithLiterals(roots[i], opt.Params)
		}
	}
	return w, err
}

// storeIn gives a definition its Views and Written.
func (w asWritten) storeIn(d *schema.Segment) {
	d.Views = w.uses
	for i := 0; i < len(w.roots) && w.uses != nil; i++ {
		d.Written = append(d.Written, "")
		if w.roots[i] != nil {
			d.Written[i] = print.Expr(w.roots[i])
		}
	}
}

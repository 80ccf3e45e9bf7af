package follow

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// form says what a stored text is, by the query in which it is bound.
type form struct {
	before, after string
	// event, unless it is empty, is the table of that query. It stands in the place of eventMark.
	event   string
	dialect ast.Dialect
}

// eventMark is a character that no name has.
const eventMark = "\x00"

// The forms of texts about a contact.
var (
	condition = form{before: "COUNT (", after: "\n)"}
	value     = form{before: "SELECT (", after: "\n) AS x FROM contacts"}
	fields    = form{before: "SELECT ", after: "\nFROM contacts"}
)

func fromEvent(on bind.EventTrigger) string {
	if on.As == "" {
		return "\nFROM " + eventMark
	}
	return "\nFROM " + eventMark + " AS " + lex.Quote(on.As, '"')
}

func fieldsOfEvent(on bind.EventTrigger) form {
	return form{before: "SELECT ", after: fromEvent(on), event: on.Event}
}

func conditionOnEvent(on bind.EventTrigger) form {
	return form{before: "SELECT time" + fromEvent(on) + " WHERE (", after: "\n)", event: on.Event}
}

func valueOfEvent(on bind.EventTrigger, leading string) form {
	return form{before: "SELECT " + leading + "(", after: "\n) AS x" + fromEvent(on), event: on.Event}
}

// around returns the query around a text, and where the text begins in it.
func (f form) around(text string) (query string, start int) {
	event := lex.Quote(f.event, '"')
	before := strings.Replace(f.before, eventMark, event, 1)
	return before + text + strings.Replace(f.after, eventMark, event, 1), len(before)
}

// owner is the definition that has some texts.
type owner struct {
	kind, name string
	statement  string // that changes it
	isHidden   bool
	segment    *schema.Segment // nil unless it is in the schema
}

func (o owner) String() string { return "the " + o.kind + " " + phrase.Name(o.name) }

// editor rewrites the texts of one definition, and keeps the first refusal.
type editor struct {
	*planner
	owner
	err error
}

// text returns a text in its new words, or after a refusal in its old ones.
func (e *editor) text(f form, text string) string {
	if text == "" || e.err != nil {
		return text
	}
	follow := e.renamed
	if e.retyping != nil {
		follow = e.retyped
	}
	rewritten, err := follow(f, text)
	if err == nil {
		rewritten, err = e.inTransitions(rewritten)
	}
	if err == nil && len(rewritten) > max(len(text), schema.MaxSegmentText) {
		err = diag.New(diag.Limit, diag.Span{}, "%s would be longer than %d bytes", e.owner, schema.MaxSegmentText).WithHint("shorten it first, with %s", e.statement)
	}
	e.err = cmp.Or(e.ctx.Err(), err)
	if e.err != nil {
		return text
	}
	return rewritten
}

// invalid is the refusal for a definition that would not bind.
func (e *editor) invalid(why error) *diag.Error {
	err := diag.New(diag.Conflict, diag.Span{}, "%s would not be valid%s", e.owner, e.circumstance())
	if known, ok := errors.AsType[*diag.Error](why); ok && !e.isHidden {
		err.Msg += ": " + known.Msg
	}
	return err.WithHint("change it first, with %s, or drop it", e.statement)
}

// circumstance words the change for a refusal.
func (e *editor) circumstance() string {
	switch {
	case e.retyping != nil:
		return " with " + phrase.Name(e.retyping.name) + " as " + e.retyping.to.String()
	case e.Renaming.From != "":
		return " with " + phrase.Name(e.Renaming.From) + " called " + phrase.Name(e.Renaming.To)
	}
	return " afterwards"
}

// bound is a text with its plan. The spans of its tree and of an error are in its query.
type bound struct {
	text    string
	start   int // of the text in the query
	tree    ast.Stmt
	dialect ast.Dialect
	options bind.Options
	plan    relational.Statement
	types   map[ast.Span]plan.Type
}

// bind returns what it has found even beside an error. The tree is nil if the text cannot be parsed.
func (e *editor) bind(s side, f form, text string) (b bound, err error) {
	query, start := f.around(text)
	b.text, b.start = text, start
	b.tree, b.dialect, err = parse.StatementIn(query, f.dialect)
	if err != nil {
		b.tree = nil
		return b, err
	}
	return e.bindTree(s, b)
}

func (e *editor) bindTree(s side, b bound) (_ bound, err error) {
	opt := s.opt
	opt.Dialect = b.dialect
	if count, isCount := b.tree.(*ast.Count); isCount && e.segment != nil && e.segment.Static() { // as it is filled
		where, inDialect, err := bind.InItsDialect(ast.Bare(count.Where), opt)
		if err != nil {
			return b, err
		}
		if inDialect.Dialect != opt.Dialect {
			b.tree, opt = &ast.Count{Where: where}, inDialect
		}
	}
	b.options = opt
	if e.retyping != nil {
		b.types = map[ast.Span]plan.Type{}
		opt.Types = b.types
		relational.NoteTypes(e.ctx, b.tree, s.sch, opt)
	}
	if e.segment != nil && !e.segment.Static() {
		opt.Segment, _ = s.sch.Definition(e.segment.ID)
	}
	b.plan, err = relational.PlanStatement(e.ctx, b.tree, b.tree, s.sch, opt)
	return b, err
}

func (b bound) isInText(at ast.Span) bool {
	return b.start <= at.Start && at.Start < at.End && at.End <= b.start+len(b.text)
}

// edit replaces a span of a query.
type edit struct {
	at   ast.Span
	text string
}

// edited returns the text of a query after some edits, which lie within that text and do not overlap.
func (b bound) edited(edits []edit) string {
	slices.SortStableFunc(edits, func(x, y edit) int { return cmp.Compare(x.at.Start, y.at.Start) })
	var out strings.Builder
	done := 0
	for _, e := range edits {
		out.WriteString(b.text[done : e.at.Start-b.start])
		out.WriteString(e.text)
		done = e.at.End - b.start
	}
	return out.String() + b.text[done:]
}

// spelled writes a name so that it is one wherever it stands.
func spelled(name string, d ast.Dialect) string {
	if d == ast.PostgreSQL && name != strings.ToLower(name) {
		return lex.Quote(name, '"')
	}
	return print.Name(ast.Ident{Name: name, Quoted: true})
}

// visitFields calls visit with all structs and slices of a syntax tree, the outer ones first. It does not look into one for which visit
// returns false. ast.Walk would not do, since names also stand outside of expressions.
func visitFields(v reflect.Value, visit func(any) bool) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			visitFields(v.Elem(), visit)
		}
	case reflect.Slice:
		if v.Len() > 0 && visit(v.Interface()) {
			for i := range v.Len() {
				visitFields(v.Index(i), visit)
			}
		}
	case reflect.Struct:
		if visit(v.Interface()) {
			for i := range v.NumField() {
				if v.Type().Field(i).IsExported() {
					visitFields(v.Field(i), visit)
				}
			}
		}
	}
}

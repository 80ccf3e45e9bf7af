package ingest

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// QuestionOtherType is asked of a row whose value only a TEXT or a SET could hold, in a field whose type was inferred.
const QuestionOtherType diag.QuestionCode = "other_type"

// checkAmbiguity returns an error if the findings are ambiguous, or contradict how earlier batches were read. If bad rows are skipped,
// each affected row reports the ambiguity instead. Only a COPY still stops for a new field, whose type may depend on the answer.
func (im *Import) checkAmbiguity(d *decision, found []tabular.Finding) error {
	for i := range min(len(im.found), len(found)) {
		if doubt := found[i].Contradicts(&im.found[i]); doubt != nil && !im.surveyed {
			return im.ambiguityError(doubt, im.questionOf(d, "", doubt, found))
		}
	}
	for i := 0; im.cfg.Accepted != nil && i < len(found); i++ {
		if doubt := found[i].SettleIDs(im.cfg.Accepted); doubt != nil {
			return im.ambiguityError(doubt, im.questionOf(d, "", doubt, found))
		}
	}
	for _, t := range im.allTargets(d.plan) {
		if im.cfg.Skips && (im.cfg.Stmt.File == nil || !im.lacks(d.plan, t.name)) {
			continue
		}
		for _, r := range t.readings {
			// Once the field exists, a stray cell only rejects its row.
			if doubt := found[r.column].Doubt(r.as); doubt != nil && (doubt.Code != tabular.QuestionStrayCells || im.lacks(d.plan, t.name)) {
				return im.ambiguityError(doubt, im.questionOf(d, t.name, doubt, found))
			}
		}
	}
	return nil
}

func (im *Import) ambiguityError(doubt *tabular.Doubt, q *diag.Question) error {
	problem := doubt.Error()
	if len(q.Columns) > 1 {
		problem += ", and so may the cells of " + strings.Join(q.Columns[1:], ", ")
	}
	e := diag.New(diag.Invalid, im.fileSpan(), "%s", problem).Asking(q)
	if im.cfg.Stmt.File == nil {
		return e.WithHint("say how it is written with a parameter of the URL: %s", doubt.Options())
	}
	return e
}

func (im *Import) fileSpan() diag.Span {
	if file := im.cfg.Stmt.File; file != nil {
		return file.At
	}
	return diag.Span{}
}

// sharedQuestions are asked once for all columns that raise them, since a file mostly has one notation.
var sharedQuestions = []diag.QuestionCode{tabular.QuestionDecimalMark, tabular.QuestionDateOrder}

// questionOf returns a doubt as data. field is where its column goes; without one, no answer changes a type.
func (im *Import) questionOf(d *decision, field string, doubt *tabular.Doubt, found []tabular.Finding) *diag.Question {
	q := &diag.Question{Code: doubt.Code, Rows: []int64{doubt.Line}, Columns: []string{doubt.Column}}
	isShared := slices.Contains(sharedQuestions, doubt.Code)
	for _, t := range im.allTargets(d.plan) {
		for _, r := range t.readings {
			other := found[r.column].Doubt(r.as)
			if isShared && other != nil && other.Options() == doubt.Options() && !slices.Contains(q.Columns, other.Column) {
				q.Columns = append(q.Columns, other.Column)
			}
		}
	}
	for _, a := range doubt.Answers {
		answer := diag.Answer{Name: a.Name, Meaning: a.Meaning}
		if a.Option != "" {
			a.Value = cmp.Or(a.Value, im.sch.ZoneName())
			answer.Options = optionsOf(a, q.Columns, found, isShared || doubt.Code == tabular.QuestionSetSeparator)
		}
		if has, _ := im.sch.TypeOf(im.cfg.Stmt.Target.Name, field); a.Type.Storable() && a.Option == "" && has == a.Type {
			continue // it would change nothing
		}
		if a.Type.Storable() {
			answer = im.declaring(answer, d.plan, field, doubt.Column, a.Type)
		}
		if answer.Name != "" {
			q.Answers = append(q.Answers, answer)
		}
	}
	return q
}

// optionsOf writes an answer for some columns. It is one option for the whole file if that is allowed and misreads no other column.
func optionsOf(a tabular.Answer, columns []string, found []tabular.Finding, mayHoldForAll bool) string {
	opposes := func(f tabular.Finding) bool { return !slices.Contains(columns, f.Name) && f.Opposes(a) }
	if mayHoldForAll && !slices.ContainsFunc(found, opposes) {
		return a.For("")
	}
	options := make([]string, len(columns))
	for i, column := range columns {
		options[i] = a.For(column)
	}
	return strings.Join(options, ", ")
}

// declaring adds to an answer how a field, which is filled from a column, gets a type. It returns the zero Answer if nothing can do
// that, as for an event's time.
func (im *Import) declaring(answer diag.Answer, p *write.MappingPlan, field, column string, t schema.Type) diag.Answer {
	switch {
	case !Sets(p, field):
		return diag.Answer{}
	case p.Table == nil:
		answer.Statement = im.declaration(p, field, t)
	case t.Kind != schema.KindText && t.Kind != schema.KindSet, !isInferredColumn(p.Table, field):
		return diag.Answer{}
	default:
		answer.Options = strings.TrimSuffix(tabular.TypeOption(column, t)+", "+answer.Options, ", ")
	}
	return answer
}

// declaration returns the statement that gives an attribute or a property a type.
func (im *Import) declaration(p *write.MappingPlan, field string, t schema.Type) string {
	target := im.cfg.Stmt.Target.Name
	typed := phrase.WholeName(field) + " " + t.String()
	switch {
	case !im.lacks(p, field):
		return write.Retype(im.sch, target, field, t)
	case target == bind.ContactsTable:
		return "CREATE ATTRIBUTE " + typed
	case im.outline.NewEvent:
		return fmt.Sprintf("CREATE EVENT %s (%s)", phrase.WholeName(target), typed)
	case p.Event.Object:
		return fmt.Sprintf("ALTER OBJECT %s ADD (%s)", phrase.WholeName(target), typed)
	}
	return fmt.Sprintf("ALTER EVENT %s ADD (%s)", phrase.WholeName(target), typed)
}

// rowQuestions returns the function by which a Mapper gets the question of a rejected cell, or nil if the cell raises none.
func (im *Import) rowQuestions(d *decision, found []tabular.Finding) func(*projection, diag.QuestionCode) *diag.Question {
	return func(c *projection, code diag.QuestionCode) *diag.Question {
		for _, column := range c.sources {
			if column >= len(found) {
				continue
			}
			if strays := found[column].Asks(tabular.QuestionStrayCells); strays != nil && code == QuestionOtherType {
				return im.questionOf(d, c.name, strays, found)
			}
			if code == QuestionOtherType {
				return im.questionOfType(d, c.name, found[column].Name)
			}
			if doubt := found[column].Asks(code); doubt != nil {
				return im.questionOf(d, c.name, doubt, found)
			}
		}
		return nil
	}
}

// questionOfType offers the TEXT or SET that a field was denied, if it was.
func (im *Import) questionOfType(d *decision, field, column string) *diag.Question {
	if !d.isDeniedWords(field) {
		return nil
	}
	wanted := d.deniedTypes[field]
	answer := diag.Answer{Name: strings.ToLower(wanted.String()), Meaning: "the value is right, and all stored ones become a " + wanted.String()}
	answer = im.declaring(answer, d.plan, field, column, wanted)
	if answer.Name == "" {
		return nil
	}
	return &diag.Question{Code: QuestionOtherType, Columns: []string{column}, Answers: []diag.Answer{answer}}
}

// ask attaches a question to a row that was just rejected for a cell of a target. It is built once for each batch.
func (t *mappedBatch) ask(row int, c *projection, code diag.QuestionCode) {
	bad := t.bad[row]
	if t.m.question == nil || code == "" || bad.filtered || bad.question != nil {
		return
	}
	key := askedQuestion{c, code}
	q, isBuilt := t.questions[key]
	if !isBuilt {
		q = t.m.question(c, code)
		if q != nil {
			q.Rows = nil
		}
		if t.questions == nil {
			t.questions = map[askedQuestion]*diag.Question{}
		}
		t.questions[key] = q
	}
	if q == nil {
		return
	}
	q.RowCount++
	if len(q.Rows) < diag.MaxQuestionRows {
		q.Rows = append(q.Rows, t.b.Line[row])
	}
	bad.question = q
	t.bad[row] = bad
}

type askedQuestion struct {
	of   *projection
	code diag.QuestionCode
}

// checkLines records what a batch has declared about its lines and quotes. Unless bad rows are skipped, it returns the first question
// about such a line as an error, so that a survey raises it before any row is written.
func (im *Import) checkLines(b *tabular.Batch) error {
	if all := (schema.Form{Answers: im.answered}).With(schema.Form{Answers: b.Answered}).Answers; all != im.answered {
		im.answered = all
		im.decision = nil
	}
	for _, bad := range b.RowErrors {
		if bad.Question != nil && !im.cfg.Skips {
			return diag.New(diag.Invalid, im.fileSpan(), "line %d: %s", bad.Line, bad.Reason).Asking(bad.Question)
		}
	}
	return nil
}

// answersFor returns those of some answers about a whole table that a target is to keep. A table has no form of its own, so the first field
// of the mapping keeps them, and any field that has an earlier answer of the same name.
func (im *Import) answersFor(p *write.MappingPlan, t *target, answers string) (kept schema.Form) {
	if answers == "" {
		return kept
	}
	for line := range strings.SplitSeq(answers, "\n") {
		name, _, _ := strings.Cut(line, "=")
		if t.name == im.allTargets(p)[0].name || im.formOf(t).Answer(name) != "" {
			kept = kept.With(schema.Form{Answers: line})
		}
	}
	return kept
}

// FieldsOfAnswers returns the changes that store some lines of schema.Form.Answers with the table of the last batch.
func (im *Import) FieldsOfAnswers(answers string) []write.Field {
	p := im.Plan()
	if p == nil || answers == "" {
		return nil
	}
	var fields []write.Field
	for _, t := range im.allTargets(p) {
		if form := im.answersFor(p, &t, answers); t.name != "" && form.Answers != "" {
			fields = append(fields, write.Field{Name: t.name, Form: form})
		}
	}
	if len(fields) == 0 && im.cfg.Stmt.Target.Name == bind.ContactsTable { // the rows have only ids
		fields = append(fields, write.Field{Name: "created_at", Form: schema.Form{Answers: answers}})
	}
	// The mapping may lack the field that holds an earlier answer, which would then still count.
	for name, form := range FormsOf(im.sch, im.cfg.Stmt.Target.Name) {
		for line := range strings.SplitSeq(answers, "\n") {
			if key, _, _ := strings.Cut(line, "="); form.Answer(key) != "" && !Sets(p, name) {
				fields = append(fields, write.Field{Name: name, Form: schema.Form{Answers: line}})
			}
		}
	}
	return fields
}

// ReadInto adds to the options of a reader what it must know of a statement's target to tell rows from totals.
func ReadInto(opt tabular.Options, sch *schema.Schema, stmt *ast.CopyFrom) tabular.Options {
	table := stmt.Target.Name
	opt.Remembered = StoredAnswers(sch, table)
	event, exists := sch.Event(table)
	if _, isLookup := sch.Table(table, false); isLookup || table == bind.ContactsTable || exists && event.Object {
		return opt
	}
	opt.Times = []string{"time"}
	for _, a := range stmt.Map {
		if !strings.EqualFold(ast.Dotted(a.Name.Parts), "time") {
			continue
		}
		opt.Times = nil // an expression may make a time of any cell
		if column, isCopied := a.X.(*ast.Name); isCopied {
			opt.Times = []string{ast.Dotted(column.Parts)}
		}
	}
	return opt
}

// FormsOf yields the fields of a table, each with its form. The time of events and created_at are not among them.
func FormsOf(sch *schema.Schema, table string) iter.Seq2[string, schema.Form] {
	return func(yield func(string, schema.Form) bool) {
		event, isEvent := sch.Event(table)
		lookup, isLookup := sch.Table(table, false)
		switch {
		case table == bind.ContactsTable:
			for i := range sch.Attrs {
				if !yield(sch.Attrs[i].Name, sch.Attrs[i].Form) {
					return
				}
			}
		case isEvent:
			for i := range event.Props {
				if !yield(event.Props[i].Name, event.Props[i].Form) {
					return
				}
			}
		case isLookup:
			for i := range lookup.Columns {
				if !yield(lookup.Columns[i].Name, lookup.Columns[i].Form) {
					return
				}
			}
		}
	}
}

// StoredAnswers returns the lines of schema.Form.Answers that earlier loads have left anywhere in a table.
func StoredAnswers(sch *schema.Schema, table string) (lines string) {
	if event, isEvent := sch.Event(table); isEvent {
		lines = event.TimeForm.Answers
	} else if table == bind.ContactsTable {
		lines = sch.CreatedForm.Answers
	}
	for _, form := range FormsOf(sch, table) {
		if form.Answers != "" {
			lines += "\n" + form.Answers
		}
	}
	return lines
}

package diff

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// The codes of the questions with which a load of events stops.
const (
	QuestionChangedRows      diag.QuestionCode = "changed_rows"      // rows differ from their stored events
	QuestionRepeatedIDs      diag.QuestionCode = "repeated_ids"      // rows of the file share an id or a key, and differ
	QuestionLabelOrSource    diag.QuestionCode = "label_or_source"   // the result depends on what a constant or a folder means
	QuestionShiftedTimes     diag.QuestionCode = "shifted_times"     // rows equal stored events but for their times
	QuestionSimilarEvents    diag.QuestionCode = "similar_events"    // a changed row may belong to one of several events
	QuestionMissingColumns   diag.QuestionCode = "missing_columns"   // replacements would clear properties that the file lacks
	QuestionOverlappingFiles diag.QuestionCode = "overlapping_files" // two files of the load have equal rows
	QuestionSharedKeys       diag.QuestionCode = "shared_keys"       // new rows have the id or key of another contact's event
	QuestionRangeEdge        diag.QuestionCode = "range_edge"        // the export may not cover the hours at an end of the range
	QuestionLeftOutFolder    diag.QuestionCode = "left_out_folder"   // rows match events, but a folder that may tell them apart is not stored
	QuestionRemoval          diag.QuestionCode = "removal"           // a file that looks incomplete would remove events
)

// ErrUnclear marks a load that was refused as ambiguous. It has changed nothing, and the user must say what is meant.
var ErrUnclear = errors.New("it is not clear what the rows are to the stored events")

// unclear is a diagnostic that is also ErrUnclear.
type unclear struct{ error }

func (u unclear) Unwrap() []error { return []error{u.error, ErrUnclear} }

// doubt is a question before it is put into words and line numbers.
type doubt struct {
	code    diag.QuestionCode
	problem string
	hint    string // may be empty
	rows    rowSample
	example *entry // a pair to show side by side; may be nil
	columns []string
	answers []diag.Answer
}

// stop returns the error with which the load asks.
func (e *events) stop(ctx context.Context, d doubt) error {
	q := &diag.Question{Code: d.code, RowCount: d.rows.count, Columns: d.columns, Answers: d.answers}
	for _, at := range d.rows.first {
		lines, err := e.held.linesOf(at.block())
		if err != nil {
			return err
		}
		q.Rows = append(q.Rows, lines[at.row()])
	}
	text := d.problem + "; nothing was changed"
	if e.passed > 0 && !e.DryRun {
		text = d.problem + "; only " + counted(e.passed, "row without an id is", "rows without ids are") + " in"
	}
	if d.example != nil {
		example, err := e.sideBySide(ctx, d.example)
		if err != nil {
			return err
		}
		text += example
	}
	return unclear{diag.New(diag.Invalid, diag.Span{}, "%s", text).WithHint("%s", d.hint).Asking(q)}
}

// rowSample counts some rows, and keeps the positions of the first.
type rowSample struct {
	count int64
	first []rowPosition // ascending
}

func (s *rowSample) add(at rowPosition) {
	s.count++
	if i, _ := slices.BinarySearch(s.first, at); i < diag.MaxQuestionRows {
		s.first = slices.Insert(s.first, i, at)
		s.first = s.first[:min(len(s.first), diag.MaxQuestionRows)]
	}
}

// askAboutChangedRows stops a load that would leave rows out without having been told to.
func (p *pass) askAboutChangedRows(ctx context.Context) error {
	changed := &p.leftOut
	if changed.rows.count == 0 || p.Options.rows == ast.RowsRepeat {
		return nil
	}
	d := doubt{code: QuestionChangedRows, rows: changed.rows, example: &changed.first, columns: changed.namesAmong(p.columns)}
	if changed.inTime {
		d.columns = append(d.columns, "time")
	}
	shared := "the contact and the time"
	d.answers = []diag.Answer{
		p.rowsAnswer(ast.RowsCorrected, "they are corrections, and replace their events"),
		p.rowsAnswer(ast.RowsRepeat, "the stored events are right, and such rows are left out"),
	}
	if changed.first.kind == rowByID {
		shared = p.identityInWords()
		d.answers = append(d.answers, p.separateAnswer())
	} else {
		if p.Options.rows != ast.RowsOverlap {
			d.answers = append(d.answers, p.rowsAnswer(ast.RowsOverlap, "they are further events; only equal rows are in already"))
		}
		d.answers = append(d.answers, p.allNewAnswers()...)
		d.hint = "if columns identify an event, declare them too, as in " + p.alterStatement("key = (order_no, line)")
	}
	d.problem = fmt.Sprintf("%s %s of a stored event, but other values", counted(changed.rows.count, "row has", "rows have"), shared)
	return p.stop(ctx, d)
}

// askAboutRepeatedIDs stops a load that would keep only one of several different rows with an id or a key.
func (p *pass) askAboutRepeatedIDs(ctx context.Context) error {
	if p.contradicting.count == 0 {
		return nil
	}
	first := p.contradicting.first[0]
	where, err := p.where(first)
	if err != nil {
		return err
	}
	track, err := p.held.track(first.block())
	if err != nil {
		return err
	}
	columns := p.Options.key
	if !p.Options.HasKey() {
		columns = []string{p.idName}
	}
	return p.stop(ctx, doubt{
		code: QuestionRepeatedIDs, rows: p.contradicting, columns: columns,
		problem: fmt.Sprintf("%s %s of another row of the file, but other values, first %s, with %s",
			counted(p.contradicting.count, "row has", "rows have"), p.identityInWords(), where, p.nameOfRow(first.block(), track, first.row())),
		answers: []diag.Answer{
			p.separateAnswer(),
			p.rowsAnswer(ast.RowsCorrected, "they are versions of one event, and the last one counts"),
			p.rowsAnswer(ast.RowsRepeat, "they are versions of one event, and the first one counts"),
		},
	})
}

// askAboutTies stops a load in which only similarity would choose the row that is left out, or the event that is replaced.
func (p *pass) askAboutTies(ctx context.Context) error {
	d := doubt{
		code: QuestionSimilarEvents,
		hint: "declare the columns that identify an event, as in " + p.alterStatement("key = (order_no, line)"),
	}
	switch o := &p.Options; {
	case o.rows == ast.RowsRepeat && p.rivalRows.count > 0 && p.tally.Differing > 0:
		d.rows = p.rivalRows
		d.problem = counted(d.rows.count, "row has", "rows have") + " the contact and the time of a changed row, so it is not clear which of them is new"
		d.answers = []diag.Answer{p.rowsAnswer(ast.RowsCorrected, "the file is right: changed rows replace their events, and the others are new")}
	case o.rows == ast.RowsCorrected && p.rowsWithRivalEvents.count > 0 && p.tally.Replaced > 0:
		d.rows = p.rowsWithRivalEvents
		d.problem = counted(d.rows.count, "changed row has", "changed rows have") +
			" the contact and the time of several stored events that the file lacks, so it is not clear which one to replace"
	default:
		return nil
	}
	isAnswered := p.Options.Accepted.Settles(d.code, p.Options.rows, tabular.TopicSimilarEvents)
	if isAnswered {
		return nil
	}
	d.answers = append(d.answers, tabular.TopicSimilarEvents.Answer("most_similar", "a changed row belongs to the most similar event"))
	return p.stop(ctx, d)
}

func (e *events) identityInWords() string {
	if e.Options.HasKey() {
		return "the key"
	}
	return "the id"
}

func (e *events) statementHas(option string) bool {
	return slices.ContainsFunc(e.Stmt.Options, func(o ast.Option) bool { return o.Key.Name == option })
}

// declaring returns the answer that sets some options of the type. If the statement has one of them, it would override the type's, so
// the answer is then for the statement.
func (e *events) declaring(name, meaning string, options ...string) diag.Answer {
	list := strings.Join(options, ", ")
	isOverridden := func(option string) bool {
		key, _, _ := strings.Cut(option, " ")
		return e.statementHas(key)
	}
	if slices.ContainsFunc(options, isOverridden) {
		return diag.Answer{Name: name, Meaning: meaning, Options: list}
	}
	return diag.Answer{Name: name, Meaning: meaning, Statement: e.alterStatement(list)}
}

func rowsOption(rows string) string { return ast.OptionRows + " = " + phrase.Text(rows) }

func (e *events) rowsAnswer(rows, meaning string) diag.Answer {
	return e.declaring(rows, meaning, rowsOption(rows))
}

// allNewAnswers offers rows = 'new' if the statement could take it. It is never stored, since the next overlap would then count twice.
func (e *events) allNewAnswers() []diag.Answer {
	if e.Options.Replaces() || e.statementHas(ast.OptionKey) {
		return nil
	}
	return []diag.Answer{{Name: ast.RowsNew, Meaning: "all rows of this file are new events, even equal ones", Options: rowsOption(ast.RowsNew)}}
}

// separateAnswer takes away the ID or the key.
func (e *events) separateAnswer() diag.Answer {
	const name, meaning = "separate", "they are separate events, such as the lines of an order"
	if e.Options.HasKey() {
		return e.declaring(name, meaning, listOption(ast.OptionKey, nil))
	}
	drop := fmt.Sprintf("ALTER EVENT %s DROP ID %s", quotedName(e.Stmt.Target.Name), quotedName(e.idName))
	return diag.Answer{Name: name, Meaning: meaning, Statement: e.afterCreation(drop)}
}

// isYetToCreate says whether the type is still missing when the load stops. A real run has created it by then.
func (e *events) isYetToCreate() bool {
	_, exists := e.schema.Event(e.Stmt.Target.Name)
	return !exists && e.DryRun
}

// afterCreation puts CREATE EVENT before a statement that needs the type.
func (e *events) afterCreation(statement string) string {
	if e.isYetToCreate() {
		return "CREATE EVENT " + quotedName(e.Stmt.Target.Name) + ";\n" + statement
	}
	return statement
}

func (e *events) alterStatement(options string) string {
	verb := "ALTER"
	if e.isYetToCreate() {
		verb = "CREATE"
	}
	return fmt.Sprintf("%s EVENT %s WITH (%s)", verb, quotedName(e.Stmt.Target.Name), options)
}

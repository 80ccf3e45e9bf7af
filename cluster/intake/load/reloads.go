package load

import (
	"context"
	"errors"
	"io"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/intake/rowhash"
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Events without ids that are declared new, or happen at now(), are not compared. So a job that is run again would store them twice, and
// asks first. Under rows = 'new' the answer is not stored, since that option is a statement about one file.

// The codes of these questions.
const (
	QuestionSameFile    diag.QuestionCode = "same_file"    // the statement has loaded these rows before
	QuestionChangedFile diag.QuestionCode = "changed_file" // it was cut off, and cannot resume
)

// mayDouble says whether a second load of a file with some columns would store its events again, and the statement has not allowed that.
func (l *loader) mayDouble(sch *schema.Schema, columns []string) bool {
	event, exists := sch.Event(l.Stmt.Target.Name)
	if !exists || !l.storesAll() || l.comparedBy != nil || l.replace.Accepted.Has(tabular.TopicRepeatedRows) {
		return false
	}
	return !event.HasID && (!l.hasEventIDs(columns) || event.Repeats == schema.RepeatsKept)
}

// checkSameFile reads the file once if the statement has loaded one before, and asks if it is the same.
func (l *loader) checkSameFile(ctx context.Context, sch *schema.Schema, opt tabular.Options) error {
	isAnswered := l.happensNow() && l.replace.Accepted.Stored(QuestionSameFile, "") != ""
	if l.lastContent == 0 || isAnswered || !l.mayDouble(sch, nil) {
		return nil
	}
	if err := l.file.makeRereadable(); err != nil {
		return err
	}
	content, columns := l.contentOfFile(ctx, opt)
	if l.contentInType(content, sch) != l.lastContent || !l.mayDouble(sch, columns) {
		return nil
	}
	stored, err := l.ask(ctx, &diff.Question{Kind: match.AskExtent, Target: l.Stmt.Target.Name})
	if err != nil || stored.Extent.Empty() {
		return err
	}
	return askAboutDoubling(QuestionSameFile, "this statement has loaded the same file before, and its rows are not compared")
}

// contentInType returns what a load records of its file. A type that was dropped and created again has none of its rows.
func (l *loader) contentInType(content uint64, sch *schema.Schema) uint64 {
	event, exists := sch.Event(l.Stmt.Target.Name)
	if !exists || content == 0 {
		return 0
	}
	return rowhash.Pair(content, uint64(event.ID))
}

// contentOfFile returns what loader.content will be, or 0 if the file cannot be read. The load then meets that error itself.
func (l *loader) contentOfFile(ctx context.Context, opt tabular.Options) (content uint64, columns []string) {
	reader, err := l.file.openAll(opt)
	if err != nil {
		return 0, nil
	}
	defer func() { _ = reader.Close() }()
	for ctx.Err() == nil {
		batch, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return content, columns
		}
		if err != nil {
			break
		}
		content, columns = rowhash.Pair(content, batch.Hash), columnNames(batch)
	}
	return 0, nil
}

// noteSameFile follows the last row of a load that checkSameFile has let pass.
func (l *loader) noteSameFile() {
	if !l.storesAll() || l.lastContent == 0 || l.lastContent != l.contentInType(l.content, l.mapping.rows.Schema()) {
		return
	}
	if l.happensNow() {
		l.replace.Accepted.Settles(QuestionSameFile, "", tabular.TopicRepeatedRows)
	}
	l.report.note("this statement has loaded the same file before")
}

// checkChangedFile asks before a load that cannot resume stores the rows of its earlier run again.
func (l *loader) checkChangedFile() error {
	if !l.mayDouble(l.mapping.rows.Schema(), l.report.fileColumns) {
		return nil
	}
	// The checkpoint may lag behind the stored rows, so the question does not depend on it.
	return askAboutDoubling(QuestionChangedFile, "the file has changed since a load of it was cut off, and its rows are not compared")
}

func askAboutDoubling(code diag.QuestionCode, problem string) error {
	return diag.New(diag.Conflict, diag.Span{}, "%s; nothing was changed", problem).
		WithHint("to store only the rows that are not in yet, load them with their own times and without rows = 'new'").
		Asking(&diag.Question{Code: code, Answers: []diag.Answer{tabular.TopicRepeatedRows.Answer("again", "all rows are further events, even those that were loaded before")}})
}

// questionOf returns the code of the question that an error asks, or "".
func questionOf(err error) diag.QuestionCode {
	if asked, ok := errors.AsType[*diag.Error](err); ok && asked.Question != nil {
		return asked.Question.Code
	}
	return ""
}

package diag

import "strings"

// QuestionCode names a kind of ambiguity. Programs act on it, so a code never changes its meaning.
type QuestionCode string

// MaxQuestionRows is how many rows a Question lists.
const MaxQuestionRows = 10

// Question describes input that can be read in several ways, of which some would drop, replace or retype data. It is data, so that a
// client can offer the answers without parsing a message.
type Question struct {
	Code QuestionCode `json:"code"`
	// Rows has the numbers of the first MaxQuestionRows rows concerned, as messages count them. RowCount counts all of them.
	Rows     []int64  `json:"rows,omitempty"`
	RowCount int64    `json:"row_count,omitempty"`
	Columns  []string `json:"columns,omitempty"`
	Answers  []Answer `json:"answers"`
}

// Answer is one reading of the input. It has a Statement, Options, or both.
type Answer struct {
	// Name identifies the answer among those of its question's code.
	Name string `json:"name"`
	// Meaning says when this answer is the right one, in one sentence without a full stop.
	Meaning string `json:"meaning"`
	// Statement stores the answer. Run it, and then repeat the load. It may be several statements, with a semicolon between them.
	Statement string `json:"statement,omitempty"`
	// Options join the WITH list of the repeated load, where rows and key replace those that it has, as in "dates = 'dmy'".
	Options string `json:"options,omitempty"`
}

// Asking returns the error with a question.
func (e *Error) Asking(q *Question) *Error {
	e.Question = q
	return e
}

// Render returns the answers as people read them: each meaning as a comment, above what to run or to add. It is empty for nil.
func (q *Question) Render() string {
	if q == nil || len(q.Answers) == 0 {
		return ""
	}
	lines := []string{"choose an answer, then load again:"}
	for _, a := range q.Answers {
		lines = append(lines, "  -- "+a.Meaning)
		if a.Statement != "" {
			lines = append(lines, "  "+strings.ReplaceAll(strings.TrimSuffix(a.Statement, ";"), ";\n", ";\n  ")+";")
		}
		if a.Options != "" {
			lines = append(lines, "  add to the load: WITH ("+a.Options+")")
		}
	}
	return strings.Join(lines, "\n")
}

// indented returns Render as the last lines of a rendered error.
func (q *Question) indented() string {
	text := q.Render()
	if text == "" {
		return ""
	}
	return strings.ReplaceAll("\n"+text, "\n", "\n  ")
}

package tabular

import "github.com/musterdb/muster/query/diag"

// Problem is what is wrong with a file as a whole, with what to do about it.
type Problem struct{ Says, Do string }

// Error says what is wrong.
func (p *Problem) Error() string { return p.Says }

// The questions about the layout of a table.
const (
	QuestionQuote         diag.QuestionCode = "quote_character"
	QuestionQuoteEscape   diag.QuestionCode = "quote_escape"
	QuestionTotals        diag.QuestionCode = "totals_or_row"
	QuestionSubheader     diag.QuestionCode = "subheader_or_row"
	QuestionJoinedLines   diag.QuestionCode = "joined_lines"
	QuestionUnnamedColumn diag.QuestionCode = "unnamed_column"
	QuestionMergedCells   diag.QuestionCode = "merged_cells"
	QuestionOtherSheets   diag.QuestionCode = "other_sheets"
)

// askQuote returns the error of a file whose texts seem to stand in single quotes.
func askQuote() error {
	return diag.New(diag.Invalid, diag.Span{}, "the single quotes of the file may stand around its texts or belong to them").Asking(&diag.Question{
		Code: QuestionQuote,
		Answers: []diag.Answer{
			{Name: "single", Meaning: "they stand around the texts", Options: `quote = ''''`},
			{Name: "double", Meaning: "they belong to the texts", Options: `quote = '"'`},
		},
	})
}

// backslashBeforeQuote is why a row cannot be read whose writer has not doubled its quotes.
const backslashBeforeQuote = "a quote within a quoted field has a backslash before it and is not written twice; say escapes = 'quotes'"

func askQuoteEscape(line int64) *diag.Question {
	return &diag.Question{
		Code: QuestionQuoteEscape, Rows: []int64{line},
		Answers: []diag.Answer{{Name: "backslash", Meaning: `in quoted fields, \" is a quote and \\ a backslash`, Options: "escapes = 'quotes'"}},
	}
}

// totalsOrRow is why a line is not read that may be a row, and may be totals or a note below the table.
const totalsOrRow = "the line may be a row, or totals or a note about the rows; say totals = 'skip' or totals = 'load'"

func askTotals(line int64) *diag.Question {
	return &diag.Question{
		Code: QuestionTotals, Rows: []int64{line},
		Answers: []diag.Answer{
			{Name: linesAreSkipped, Meaning: "such lines are totals or notes, and are left out", Options: "totals = 'skip'"},
			{Name: linesAreRows, Meaning: "such lines are rows", Options: "totals = 'load'"},
		},
	}
}

// subheaderOrRow is why a line below the header is not read.
const subheaderOrRow = "the line may be a row, or a second header with labels for the columns; say subheader = 'skip' or subheader = 'load'"

func askSubheader(line int64) *diag.Question {
	return &diag.Question{
		Code: QuestionSubheader, Rows: []int64{line},
		Answers: []diag.Answer{
			{Name: linesAreSkipped, Meaning: "the line has labels, and is left out", Options: "subheader = 'skip'"},
			{Name: linesAreRows, Meaning: "the line is a row", Options: "subheader = 'load'"},
		},
	}
}

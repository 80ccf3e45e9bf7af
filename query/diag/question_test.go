package diag

import (
	"strings"
	"testing"
)

func TestQuestionIsPrinted(t *testing.T) {
	err := New(Conflict, Span{0, 4}, "1 row differs").Asking(&Question{Code: "changed_rows", Answers: []Answer{
		{Name: "corrected", Meaning: "it is a correction", Statement: "ALTER EVENT buy WITH (rows = 'corrected')"},
		{Name: "new", Meaning: "it is new", Options: "rows = 'new'"},
	}})
	const answers = `
  choose an answer, then load again:
    -- it is a correction
    ALTER EVENT buy WITH (rows = 'corrected');
    -- it is new
    add to the load: WITH (rows = 'new')`
	if got := err.Render(); got != "error: 1 row differs"+answers {
		t.Errorf("rendered:\n%s", got)
	}
	err.In("COPY buy FROM 'a.csv'")
	for _, got := range []string{err.Render(), err.Error()} {
		if !strings.HasSuffix(got, answers) {
			t.Errorf("with a position:\n%s", got)
		}
	}
}

package flightd

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/query/diag"
)

func TestLongErrorKeepsItsAnswers(t *testing.T) {
	const statement = "ALTER EVENT buy WITH (rows = 'corrected')"
	question := &diag.Question{Answers: []diag.Answer{{Meaning: "they are corrections", Statement: statement}}}
	text := errorText(invalid("%s", strings.Repeat("x", 2*maxErrorText)).Asking(question))
	if !strings.HasSuffix(text, statement+";") || len(text) > maxErrorText+len("…") {
		t.Errorf("the text has %d bytes, and ends with %q", len(text), text[len(text)-100:])
	}
}

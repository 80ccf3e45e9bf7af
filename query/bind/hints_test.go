package bind_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// TestHintsBind follows each hint of the golden files that is "write" and a whole statement or expression: the statement binds, and the
// expression does in the place of the mistake or of something round it.
func TestHintsBind(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	followed := 0
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		sch := baseOf(file)
		for block := range strings.SplitSeq(string(raw), "\n\n") {
			text, _, _ := strings.Cut(block, "\n----\n")
			for strings.HasPrefix(text, "# ") && !strings.HasPrefix(text, "# strict") && !strings.HasPrefix(text, "# typed") {
				_, text, _ = strings.Cut(text, "\n")
			}
			mistake, ok := errors.AsType[*diag.Error](bindText(text, sch))
			if !ok || strings.HasPrefix(text, "#") || text == "COUNT sum(stack.languages) > 3" { // neither of whose meanings is a number
				continue
			}
			if advice := wholeAdvice(mistake.Hint); advice != "" {
				if followed++; !helps(text, mistake.Span, advice, sch) {
					t.Errorf("%s: %s\n  hint: %s\n  which does not help", file, text, mistake.Hint)
				}
			}
		}
	}
	if followed < 100 {
		t.Errorf("only %d hints were followed", followed)
	}
}

func bindText(text string, sch *schema.Schema) error {
	s, err := parse.Statement(text)
	if err == nil {
		_, err = bindAny(s, sch, csv)
	}
	return err
}

// wholeAdvice returns the longest statement or expression with which a hint begins behind "write", or nothing.
func wholeAdvice(hint string) string {
	advice, ok := strings.CutPrefix(hint, "write ")
	for ok {
		_, asStatement := parse.Statement(advice)
		if _, asExpression := parse.Condition(advice); asStatement == nil || asExpression == nil {
			return advice
		}
		end := -1
		for _, mark := range []string{", or ", "; ", " for ", ", which ", ", with "} {
			end = max(end, strings.LastIndex(advice, mark))
		}
		advice, ok = advice[:max(end, 0)], end > 0
	}
	return ""
}

// helps says whether a statement binds with the advice in the place of some part of it that has the mistake in it. Advice that is an
// example, with names that the statement does not have, need only be one that is refused for nothing but a name.
func helps(text string, at diag.Span, advice string, sch *schema.Schema) bool {
	tries := []string{advice}
	if strings.HasPrefix(text, "COUNT ") { // the advice may have another type than what it is compared with
		tries = append(tries, "SELECT ("+advice+") FROM contacts")
	}
	for from := min(at.Start, len(text)); from >= 0; from-- {
		for to := min(at.End, len(text)); to <= len(text); to++ {
			if atEdge(text, from) && atEdge(text, to) {
				tries = append(tries, text[:from]+advice+text[to:])
			}
		}
	}
	for _, try := range tries {
		err := bindText(try, sch)
		d, _ := errors.AsType[*diag.Error](err)
		if err == nil || d != nil && d.Code == diag.Name && d.Span.End <= len(try) && !hasWord(text, try[d.Span.Start:d.Span.End]) {
			return true
		}
	}
	return false
}

func hasWord(text, word string) bool {
	return regexp.MustCompile(`(^|\W)` + regexp.QuoteMeta(word) + `($|\W)`).MatchString(text)
}

func atEdge(text string, i int) bool {
	const marks = " ()[],="
	return i == 0 || i == len(text) || strings.IndexByte(marks, text[i]) >= 0 || strings.IndexByte(marks, text[i-1]) >= 0
}

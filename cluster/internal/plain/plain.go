// Package plain words an error or a warning for people who write no statements, such as the users of the console.
//
// Messages and hints are lists of clauses with semicolons between them. The first clause of a message says what is wrong, so it always
// stays. Any other clause is left out if it has code: a statement, a keyword, an option or a flag. Where that does not read well, whoever
// raises the error or warning sets its field Plain.
package plain

import (
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/pattern"
)

// Words is a message and its hint without code.
type Words struct {
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
}

// Of returns nil if the message and the hint are plain as they are. given replaces both, unless it is empty.
func Of(message, hint, given string) *Words {
	words := Words{Message: given}
	if given == "" {
		words = Words{Message: Message(message), Hint: strings.Join(withoutCode(clausesOf(hint)), "; ")}
	}
	if words == (Words{message, hint}) {
		return nil
	}
	return &words
}

// Message returns a message without code. Its further lines quote the user's data, and stay as they are.
func Message(message string) string {
	line, _, _ := strings.Cut(message, "\n")
	clauses := clausesOf(line)
	kept := append([]string{inWords(withoutCodeAtEnd(clauses[0]))}, withoutCode(clauses[1:])...)
	return strings.Join(kept, "; ") + message[len(line):]
}

// Question returns a copy whose meanings have no code, or nil for nil.
func Question(q *diag.Question) *diag.Question {
	if q == nil {
		return nil
	}
	copied := *q
	copied.Answers = slices.Clone(q.Answers)
	for i := range copied.Answers {
		copied.Answers[i].Meaning = inWords(q.Answers[i].Meaning)
	}
	return &copied
}

// quoted matches a name or a value, which is the user's own and never code. An apostrophe in or after a word opens none.
const quoted = `"(?:[^"\\]|\\.)*"|\B'(?:[^']|'')*'`

var (
	quotedText = regexp.MustCompile(quoted)
	word       = pattern.Lazy(quoted + `|DECIMAL\(\d+\)|[\pL\pN_]+`)
	syntax     = regexp.MustCompile(`\w = |\w=|(^|\s)--\w|[a-z]\(|/v1/|\bmuster [a-z]|\boptions? [a-z]`)
	ending     = regexp.MustCompile(`: |, | \(`)
)

// masked returns a text of the same length, with underscores in the place of what is quoted.
func masked(text string) string {
	return quotedText.ReplaceAllStringFunc(text, func(s string) string { return strings.Repeat("_", len(s)) })
}

func clausesOf(text string) (clauses []string) {
	start := 0
	for clause := range strings.SplitSeq(masked(text), "; ") {
		clauses = append(clauses, text[start:start+len(clause)])
		start += len(clause) + len("; ")
	}
	return clauses
}

func withoutCode(clauses []string) (kept []string) {
	for _, clause := range clauses {
		if !HasCode(clause) {
			kept = append(kept, inWords(clause))
		}
	}
	return kept
}

// withoutCodeAtEnd cuts an example off a clause, as in "it has no key: write KEY a". Code before the first comma or colon stays.
func withoutCodeAtEnd(clause string) string {
	if !HasCode(clause) {
		return clause
	}
	for _, at := range slices.Backward(ending.FindAllStringIndex(masked(clause), -1)) {
		if !HasCode(clause[:at[0]]) {
			return clause[:at[0]]
		}
	}
	return clause
}

// HasCode says whether a text has a keyword, an option or other syntax outside of quotes. The name of a type is no code.
func HasCode(text string) bool {
	isCode := func(w string) bool { return isOption(w) || isKeyword(w) && termOf(w) == "" }
	return syntax.MatchString(typeWithScale.ReplaceAllString(masked(text), "")) || slices.ContainsFunc(word().FindAllString(text, -1), isCode)
}

// inWords writes the types, keywords and options of a clause as ordinary words.
func inWords(clause string) string {
	return word().ReplaceAllStringFunc(articles.Replace(clause), func(w string) string {
		switch {
		case termOf(w) != "":
			return termOf(w)
		case isOption(w):
			return "“" + strings.ReplaceAll(w, "_", " ") + "”"
		case isKeyword(w):
			return strings.ToLower(w)
		}
		return w
	})
}

var articles = strings.NewReplacer("an INT", "a INT") // which becomes a whole number

var typeWithScale = regexp.MustCompile(`DECIMAL\((\d+)\)`)

var terms = map[string]string{
	"TEXT": "text", "INT": "whole number", "FLOAT": "number", "DECIMAL": "number with decimals", "DECIMAL(1)": "number with 1 decimal",
	"DATE": "date", "TIMESTAMP": "date and time", "BOOL": "yes or no", "SET": "list of values", "DURATION": "length of time",
	"PERSONAL": "personal", "ID": "ID",
}

// termOf returns the words for a type or a mark, or nothing.
func termOf(w string) string {
	if terms[w] == "" && typeWithScale.FindString(w) == w {
		return typeWithScale.ReplaceAllString(w, "number with $1 decimals")
	}
	return terms[w]
}

// statementWords are the words of statements that the lexer takes for names. Other words in capitals may be the user's, such as SKU.
var statementWords = strings.Fields(`ADD ADDRESS AFFINITY AGAIN ALTER ANNIVERSARY ATTRIBUTE ATTRIBUTES BASE BASES BY CAMPAIGN CAMPAIGNS CANCEL
	CAST CHANNEL CHANNELS CONSENT CONTACT CONTACTS COPY COUNT CREATE DEFINITIONS DELETE DESCRIBE DROP ERROR EVENTS EVERY EXPLAIN FILE FILTER FUNNEL
	GRANT HELD INSERT INTO JOIN KEEP KEY KILL LIVE LOOKUP MERGE NOW OBJECT OVERLAP PARKED PAUSE PER POST PRODUCE REACHABLE REASON REFRESH REFUSALS
	REMOVE RENAME REPLACE REPORT RESEND RESUME RETURNING REVOKE ROLES ROTATE SECRET SEGMENTS SEND SHOW SKIP SOURCE SOURCES START STATIC SUBSCRIBE
	TEST TO TOKEN TRACK TRIGGER TRIGGERS TYPE UNDO UNSET UNSUBSCRIBE UNSUPPRESS UPDATE UPSERT USE USER VALUES WATCH WATERFALL`)

func isKeyword(w string) bool {
	return w == strings.ToUpper(w) && (lex.Lookup(w) != lex.None || slices.Contains(statementWords, w))
}

var options = slices.Concat(
	ast.FileOptions, ast.CellOptions, ast.SegmentOptions, ast.RoleOptions, ast.ValueOptions, ast.TriggerOptions, ast.RequestOptions,
	ast.PrincipalOptions, []string{ast.OptionConsentScope, ast.OptionBatchLabels, ast.OptionAllowEmpty, "fallback_after", "best_hour"},
)

// isOption tells the options that are no ordinary words. The others are code only before an equals sign, or after "option".
func isOption(w string) bool { return strings.Contains(w, "_") && slices.Contains(options, w) }

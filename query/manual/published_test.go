package manual

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the generated parts of docs/reference again")

const referenceFolder = "../../docs/reference"

// statementPages assigns each statement, by the words that tell its form, to the page of its topic.
var statementPages = []struct{ page, statements string }{
	{"select.md", "COUNT, SELECT, WITH, OVERLAP"},
	{"funnels.md", "FUNNEL"},
	{"affinity.md", "AFFINITY"},
	{"inspect.md", "EXPLAIN, EXPLAIN CONTACT, DESCRIBE, SHOW, SHOW CONTACT, KILL"},
	{"bases.md", "CREATE BASE, ALTER BASE, USE"},
	{"schema.md", "CREATE ATTRIBUTE, CREATE ATTRIBUTE AS, ALTER ATTRIBUTE, CREATE EVENT, ALTER EVENT, RENAME, DROP"},
	{"objects.md", "CREATE OBJECT, ALTER OBJECT, UPSERT OBJECT, DELETE OBJECT, CREATE LOOKUP, ALTER LOOKUP, UPSERT LOOKUP, DELETE LOOKUP, CREATE LIST, ALTER LIST"},
	{"segments.md", "CREATE SEGMENT, ALTER SEGMENT, CREATE WATERFALL, ALTER WATERFALL, SHOW SEGMENTS, SHOW VERSIONS, DROP VERSIONS"},
	{"views.md", "CREATE VIEW, RENAME VIEW, ALTER VIEW, DROP VIEW"},
	{"live-segments.md", "SHOW HISTORY"},
	{"watch.md", "WATCH SEGMENT, WATCH SEGMENTS"},
	{"changes.md", "WATCH CHANGES"},
	{"writes.md", "UPSERT CONTACT, TRACK, INSERT, UPDATE, DELETE FROM, MERGE CONTACT"},
	{"erasure.md", "DELETE CONTACT, UNSUPPRESS"},
	{"files.md", "COPY, COPY ("},
	{"sources.md", "CREATE SOURCE, PAUSE SOURCE, RESUME SOURCE, DROP SOURCE, ROTATE KEY, " +
		"SHOW PARKED OF SOURCE, RESEND PARKED OF SOURCE, DROP PARKED OF SOURCE"},
	{"triggers.md", "CREATE TRIGGER, ALTER TRIGGER, TEST TRIGGER, PAUSE TRIGGER, RESUME TRIGGER, DROP TRIGGER, ROTATE SECRET, " +
		"SHOW HELD, SHOW PARKED, RESEND PARKED, DROP PARKED"},
	{"channels.md", "CREATE CHANNEL, ALTER CHANNEL, DROP CHANNEL, UNSUBSCRIBE, SUBSCRIBE, SHOW CHANNELS, SHOW REFUSALS"},
	{"campaigns.md", "CREATE CAMPAIGN, ALTER CAMPAIGN, SEND CAMPAIGN, PAUSE CAMPAIGN, RESUME CAMPAIGN, CANCEL CAMPAIGN, DROP CAMPAIGN, " +
		"SHOW CAMPAIGN, SHOW CAMPAIGNS"},
	{"sends.md", "TRACK FOR contacts"},
	{"reports.md", "REPORT, REPORT LIFT, SHOW EVENT ROLES"},
	{"access.md", "CREATE TOKEN, ALTER TOKEN, DROP TOKEN, CREATE USER, ALTER USER, DROP USER, GRANT, REVOKE, SHOW AUDIT"},
}

// generatedBlock matches a part of a page that TestPublished fills. Its name is "syntax" for the page's statements,
// "index" for the table of all statements, or the title of one of OperatorSections.
var generatedBlock = regexp.MustCompile(`(?s)<!-- generated: (.*?) -->\n.*?<!-- end -->`)

// TestPublished holds the generated files and blocks of the reference to what the code makes.
func TestPublished(t *testing.T) {
	publish(t, "grammar.ebnf", Grammar())
	publish(t, "functions.md", FunctionsPage())

	files, err := filepath.Glob(filepath.Join(referenceFolder, "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	uses := map[string]int{}
	for _, file := range files {
		page := filepath.Base(file)
		filled := generatedBlock.ReplaceAllStringFunc(readReference(t, page), func(block string) string {
			name := generatedBlock.FindStringSubmatch(block)[1]
			uses[name]++
			return fmt.Sprintf("<!-- generated: %s -->\n\n%s\n<!-- end -->", name, generate(t, page, name))
		})
		publish(t, page, filled)
	}
	for _, section := range OperatorSections {
		if uses[section.Title] != 1 {
			t.Errorf("%d pages have the block %q, want one", uses[section.Title], section.Title)
		}
	}
}

// TestEveryStatementHasItsPage also covers the pages that write out their syntax, because they explain it clause by clause.
func TestEveryStatementHasItsPage(t *testing.T) {
	pages := map[string]int{}
	for _, p := range statementPages {
		text := readReference(t, p.page)
		for _, words := range statementsOf(p.page) {
			pages[words]++
			inOneLine := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(words), " ", " .*"))
			if !inOneLine.MatchString(text) {
				t.Errorf("%s does not show %s", p.page, words)
			}
		}
	}
	for _, shape := range statementShapes() {
		if pages[shape.Words] != 1 {
			t.Errorf("statementPages lists %s %d times, want once", shape.Words, pages[shape.Words])
		}
		delete(pages, shape.Words)
	}
	for words := range pages {
		t.Errorf("statementPages lists %s, which is not a statement", words)
	}
}

func TestEveryStatementHasAnExample(t *testing.T) {
	_, err := Page()
	if err != nil {
		t.Error(err)
	}
}

func readReference(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(referenceFolder, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func publish(t *testing.T, name, want string) {
	t.Helper()
	if *rewrite {
		err := os.WriteFile(filepath.Join(referenceFolder, name), []byte(want), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	}
	if readReference(t, name) != want {
		t.Errorf("docs/reference/%s is stale: go test ./query/manual -run TestPublished -rewrite", name)
	}
}

func generate(t *testing.T, page, block string) string {
	t.Helper()
	switch block {
	case "syntax":
		return syntaxOf(page)
	case "index":
		return statementIndex(t)
	}
	i := slices.IndexFunc(OperatorSections, func(s Section) bool { return s.Title == block })
	if i < 0 {
		t.Fatalf("%s has the unknown block %q", page, block)
	}
	return OperatorSections[i].table()
}

func statementsOf(page string) []string {
	for _, p := range statementPages {
		if p.page == page {
			return strings.Split(p.statements, ", ")
		}
	}
	return nil
}

func statementIndex(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("| page | statements |\n|---|---|\n")
	for _, p := range statementPages {
		title, _, _ := strings.Cut(strings.TrimPrefix(readReference(t, p.page), "# "), "\n")
		fmt.Fprintf(&b, "| [%s](%s) | %s |\n", title, p.page, strings.ReplaceAll(p.statements, "COPY (", "COPY … TO"))
	}
	return b.String()
}

// nextAlternative matches where the parser's text, which is a sentence for error messages, goes on to another form.
var nextAlternative = regexp.MustCompile(`, (?:or )?(ALTER|CREATE|DESCRIBE|EXPLAIN) `)

func syntaxOf(page string) string {
	forms := map[string]string{}
	for _, shape := range statementShapes() {
		forms[shape.Words] = nextAlternative.ReplaceAllString(shape.Text, "\n$1 ")
	}
	var lines []string
	for _, words := range statementsOf(page) {
		for form := range strings.SplitSeq(forms[words], "\n") {
			lines = append(lines, wrap(form))
		}
	}
	return "```text\n" + strings.Join(lines, "\n") + "\n```\n"
}

// wrap breaks a long form before an optional clause or, if it has none, before an alternative.
func wrap(form string) string {
	const width = 100
	if len(form) <= width {
		return form
	}
	depth, clause, alternative := 0, 0, 0
	for i := range width {
		switch {
		case form[i] == '[' || form[i] == '(':
			depth++
		case form[i] == ']' || form[i] == ')':
			depth--
		case depth == 0 && strings.HasPrefix(form[i:], " ["):
			clause = i
		case depth == 0 && strings.HasPrefix(form[i:], " | "):
			alternative = i
		}
	}
	at := cmp.Or(clause, alternative)
	if at == 0 {
		return form
	}
	return form[:at] + "\n  " + wrap(form[at+1:])
}

package script_test

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/cookbook.md and cookbook.muster anew")

const (
	cookbook      = "../../../../docs/reference/cookbook.md"
	cookbookBases = "../../../../docs/reference/cookbook.muster"
)

// chapters are the headings of the cookbook, by the first segment that stands below them.
var chapters = map[string]string{
	"S01": "Attributes, sets, places and lists",
	"S13": "Dates and time zones",
	"S25": "Behaviour: what contacts did or did not do",
	"S49": "Matching related events",
	"S52": "Windows and anchors",
	"S58": "Aggregates",
	"S73": "Sequences",
	"S82": "Populations, scores and hold-outs",
	"S94": "Nested segments and objects",
}

const cookbookHead = `# Cookbook: example segments

This page shows segments that marketing platforms offer, each as one statement. The names are made up.

Each recipe has its own small base, with contacts chosen to expose the most likely mistake.
[cookbook.muster](cookbook.muster) creates these bases. Start ~./muster serve --ephemeral~, and run in another terminal:

~~~sh run
./muster query -f docs/reference/cookbook.muster
~~~

Then paste a recipe into ~./muster shell~. The comment after it shows its result. ~AS OF~ sets the clock to the day of the sample data; omit it for your own data.

The page and the file are generated from ~engine/testdata/corpus.seg~: ~go test ./engine/enginetest/oracle/script -run TestCookbook -rewrite~.
`

// TestCookbook holds the cookbook and its bases to the conformance script of the corpus. TestDocs (cmd/muster) runs them.
func TestCookbook(t *testing.T) {
	text, err := os.ReadFile("../../../testdata/corpus.seg")
	if err != nil {
		t.Fatal(err)
	}
	page, bases := recipes(t, string(text))
	for file, want := range map[string]string{
		cookbook:      strings.ReplaceAll(cookbookHead, "~", "`") + page,
		cookbookBases: "-- The bases of cookbook.md, one for each recipe. Generated; that page says how.\n" + bases,
	} {
		if *rewrite {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(file); err != nil || string(got) != want {
			t.Errorf("%s is stale (%v): go test ./engine/enginetest/oracle/script -run TestCookbook -rewrite", file, err)
		}
	}
}

// recipes writes each block of the corpus as a part of the page, and as statements that make its base.
func recipes(t *testing.T, corpus string) (page, bases string) {
	t.Helper()
	n := 0
	for block := range strings.SplitSeq(corpus, "\n\n") {
		id, rest, ok := strings.Cut(strings.TrimPrefix(block, "# "), " ")
		if !ok || len(id) != 3 || id[0] != 'S' {
			continue
		}
		_, rest, _ = strings.Cut(rest, "\n")
		title, ok := titles[id]
		if !ok {
			t.Errorf("%s of the corpus has no line in titles", id)
		}
		if c := chapters[id]; c != "" {
			page += "\n## " + c + "\n"
		}
		shown, setUp := recipe(t, strings.ToLower(id), rest)
		page += fmt.Sprintf("\n### %s\n\n```sql answers\n%s```\n", title.heading, shown)
		if title.note != "" {
			page += "\n" + title.note + "\n"
		}
		if asksTenure.MatchString(shown) {
			page += "\nThe answer is 0 because the sample's members were added just now.\n"
		}
		bases += "\n" + setUp
		n++
	}
	if n != 65 {
		t.Errorf("the corpus has 65 segments, the script has %d", n)
	}
	return page, bases
}

// usesClock finds what makes the answer to a recipe depend on the day.
var usesClock = regexp.MustCompile(`\b\d+(m|h|d|w|mo|y)\b|DURING|EACH OF|today|now\(|local_hour`)

// asksTenure finds a question for how long members have been in a segment. No statement adds members in the past.
var asksTenure = regexp.MustCompile(`IN SEGMENT \w+ FOR`)

// recipe translates a block up to its first COUNT. The page shows that and the segments; the rest sets the base up.
func recipe(t *testing.T, base, block string) (shown, setUp string) {
	t.Helper()
	clock := ""
	for line := range strings.SplitSeq(block, "\n") {
		switch verb, rest, _ := strings.Cut(line, " "); verb {
		case "base":
			shown = "USE " + base + ";\n"
			setUp = fmt.Sprintf("CREATE BASE %s WITH (timezone = '%s', spread = 1);\n", base, rest) + shown
		case "as":
			clock = strings.TrimPrefix(rest, "of ")
		case "segment":
			shown += "CREATE SEGMENT " + rest + ";\n"
		case "eval":
			cond, answer, _ := strings.Cut(rest, " -> ")
			cond, ok := strings.CutPrefix(cond, "COUNT ")
			if !ok {
				continue
			}
			if asksTenure.MatchString(cond) {
				return shown + "COUNT " + cond + "; -- 0\n", setUp
			}
			if usesClock.MatchString(shown + cond) {
				if strings.Contains(cond, "IN SEGMENT") { // or AS OF may belong to the segment alone
					cond = "(" + cond + ")"
				}
				cond += " AS OF '" + clock + "'"
			}
			return fmt.Sprintf("%sCOUNT %s; -- %d\n", shown, cond, len(strings.Fields(answer))-1), setUp
		case "repeat":
			count, command, _ := strings.Cut(rest, " ")
			times, _ := strconv.Atoi(count)
			setUp += strings.Repeat(statementOf(t, command), times)
		case "list":
			if strings.Contains(rest, " add ") { // a statement makes a list with its values
				setUp += statementOf(t, line)
			}
		case "|", "expect":
		default:
			setUp += statementOf(t, line)
		}
	}
	t.Errorf("%s asks nothing", base)
	return shown, setUp
}

// commands are the writes of a script as statements. The first that matches counts.
var commands = []struct {
	command   *regexp.Regexp
	statement string
}{
	{regexp.MustCompile(`^attribute (.+)`), "CREATE ATTRIBUTE $1"},
	{regexp.MustCompile(`^event (.+)`), "CREATE EVENT $1"},
	{regexp.MustCompile(`^object (.+)`), "CREATE OBJECT $1"},
	{regexp.MustCompile(`^static (\w+)$`), "CREATE STATIC SEGMENT $1 AS FALSE"},
	{regexp.MustCompile(`^members (\w+) add (\w+)$`), "ALTER SEGMENT $1 ADD '$2'"},
	{regexp.MustCompile(`^members (\w+) add (\w+), (\w+)$`), "ALTER SEGMENT $1 ADD '$2', '$3'"},
	{regexp.MustCompile(`^list (\w+) add (.+)`), "CREATE LIST $1 ($2)"},
	{regexp.MustCompile(`^upsert (\w+)$`), "UPSERT CONTACT '$1'"},
	{regexp.MustCompile(`^upsert (\w+) (.+)`), "UPSERT CONTACT '$1' SET $2"},
	{regexp.MustCompile(`^track (\w+|"[^"]+") (\w+) (.+)`), "TRACK $1 FOR '$2' AT $3"},
	{regexp.MustCompile(`^put (\w+) (\w+) (\w+) gone$`), "DELETE OBJECT $1 '$3' FOR '$2'"},
	{regexp.MustCompile(`^put (\w+) (\w+) (\w+)(.*)`), "UPSERT OBJECT $1 '$3' FOR '$2'$4"},
}

func statementOf(t *testing.T, command string) string {
	t.Helper()
	for _, c := range commands {
		if c.command.MatchString(command) {
			return strings.NewReplacer("{}", "'[]'", "{", "set(", "}", ")").Replace(c.command.ReplaceAllString(command, c.statement)) + ";\n"
		}
	}
	t.Errorf("no statement is known for %q", command)
	return ""
}

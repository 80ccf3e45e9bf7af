package load

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/storage/testseed"
)

// The answers to the question what a property means.
const (
	asLabel  = "batch_label"
	asSource = "source"
)

const (
	numberedHead = "contact,time,no\n"
	countByTag   = "SELECT count(*) FROM buy GROUP BY tag ORDER BY tag"
	countEvents  = "SELECT count(*) FROM buy"
)

// comparingOptions are the ways in which a load can compare its rows.
var comparingOptions = []string{"triggers", "rows = 'overlap'", "rows = 'repeat'", "rows = 'corrected'", "key = (no)", byKey, replacesAll, byKey + ", " + replacesAll}

func numberedOrders(from, to int) string {
	text := numberedHead
	for i := from; i < to; i++ {
		text += fmt.Sprintf("c%d,2026-01-05T10:%02[1]d:07,%[1]d\n", i)
	}
	return text
}

// declares runs a COPY that must ask what a property means, then the statement for one meaning, and the COPY again.
func (s *shop) declares(text, meaning string, words ...string) {
	s.t.Helper()
	s.answers(text, diff.QuestionLabelOrSource, meaning, words...)
}

// A tagger writes a file, and returns the COPY that loads it with a value of the property tag.
type tagger func(s *shop, tag, content, options string) string

func tagByConstant(s *shop, tag, content, options string) string {
	s.file("o.csv", content)
	return copyBuy + " (*, tag = '" + tag + "') WITH (" + options + ")"
}

func tagByFolder(s *shop, tag, content, options string) string {
	s.file("tag="+tag+"/o.csv", content)
	return "COPY buy FROM '@/tag=" + tag + "' WITH (" + options + ")"
}

func (s *shop) recreate(definition string) {
	s.t.Helper()
	s.ask("DROP EVENT IF EXISTS buy")
	s.ask("CREATE EVENT buy " + definition)
}

// eachTagging runs a test for constants and folders under all options. It starts with an empty type.
func eachTagging(t *testing.T, test func(s *shop, load func(tag string, from, to int) string)) {
	t.Parallel()
	s := newShop(t)
	for way, tagged := range map[string]tagger{"constant": tagByConstant, "folder": tagByFolder} {
		for _, options := range comparingOptions {
			t.Run(way+"/"+options, func(t *testing.T) {
				s.t = t
				s.recreate("(tag TEXT)")
				test(s, func(tag string, from, to int) string { return tagged(s, tag, numberedOrders(from, to), options) })
			})
		}
	}
}

func TestLoadAsksAndTakesASource(t *testing.T) {
	testseed.SkipIfQuick(t)
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		s.says(load("shipped", 0, 8))
		s.declares(load("ordered", 0, 10), asSource)
		s.says(load("shipped", 0, 9))
		s.is(countByTag, "10\n9")
	})
}

func TestLoadAsksAndTakesALabel(t *testing.T) {
	testseed.SkipIfQuick(t)
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		s.says(load("run1", 0, 8))
		s.declares(load("run2", 0, 10), asLabel)
		s.says(load("run3", 0, 10))
		s.is(countEvents, "10")
	})
}

func TestDatesDeclareNothing(t *testing.T) {
	testseed.SkipIfQuick(t)
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		s.says(load("ordered-2026-01-05", 0, 10))
		s.declares(load("paid-2026-01-05", 0, 8), asSource)
		s.is(countByTag, "10\n8")
	})
}

func TestOneValueNeedsNoDeclaration(t *testing.T) {
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		s.says(load("paris", 0, 8))
		s.says(load("paris", 0, 10), "2 new, 8 already in")
	})
}

func TestValuesThatShareNoRowNeedNoDeclaration(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, tagged := range []tagger{tagByConstant, tagByFolder} {
		for _, options := range []string{"triggers", byKey} {
			s.recreate("(tag TEXT)")
			s.says(tagged(s, "paris", numberedOrders(0, 4)+"c9,2026-01-05T10:30:07,30\n", options))
			s.says(tagged(s, "lyon", numberedOrders(4, 8), options))
			s.is(countByTag, "4\n5")
		}
	}
}

func TestConstantReplacesItsOwnRangeWithoutADeclaration(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT buy (tag TEXT)")
	s.says(tagByConstant(s, "paris", numberedOrders(0, 5), "triggers"))
	s.says(tagByConstant(s, "lyon", numberedOrders(5, 8), "triggers"))
	s.says(tagByConstant(s, "paris", numberedOrders(1, 5), replacesAll), "1 stored event removed")
	s.is(countByTag, "3\n4")
	s.asks(tagByConstant(s, "nice", numberedOrders(8, 9), replacesAll), "the range to replace has events")
}

func TestAnswerAddsTheProperty(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, tagged := range []tagger{tagByConstant, tagByFolder} {
		s.recreate("(no INT)")
		s.file("o.csv", numberedOrders(0, 8))
		s.says(copyBuy)
		s.declares(tagged(s, "tue", numberedOrders(0, 10), "triggers"), asLabel, "2 new, 8 already in")
	}
}

func TestDeclaredLabelNeedsNoNewRows(t *testing.T) {
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		s.ask("ALTER EVENT buy WITH (batch_labels = (tag))")
		s.says(load("mon", 0, 8))
		s.says(load("tue", 0, 8))
		s.is(countEvents, "8")
	})
}

func TestRangeDeletesNoOtherConstantsEvents(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, c := range []struct{ first, second int }{{3, 2}, {30, 30}, {30, 50}} {
		for _, options := range []string{replacesAll, replacesAll + ", allow_removal"} {
			s.recreate("(tag TEXT)")
			s.says(tagByConstant(s, "a", numberedOrders(0, c.first), options))
			s.declares(tagByConstant(s, "b", numberedOrders(0, c.second), options), asSource)
			s.is(countByTag, fmt.Sprintf("%d\n%d", c.first, c.second))
		}
	}
}

func TestIDNeedsADeclarationOnlyForARange(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, tagged := range []tagger{tagByConstant, tagByFolder} {
		s.recreate("(no INT, tag TEXT) ID no")
		s.says(tagged(s, "mon", numberedOrders(0, 8), "replace_by_id"))
		s.says(tagged(s, "tue", numberedOrders(0, 10), "replace_by_id"))
		s.declares(tagged(s, "wed", numberedOrders(1, 12), replacesAll), asLabel)
		s.is(countEvents, "11")
	}
}

func TestLabelDoesNotCoverTheConstantBesideIt(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, declared := range []string{"", ", batch_labels = (run)"} {
		s.recreate(`(run TEXT, "the.step's" TEXT, "order" TEXT) WITH (sources = ("order")` + declared + ")")
		load := func(day, step string, rows int) string {
			s.file("o.csv", numberedOrders(0, rows))
			return fmt.Sprintf(`%s (*, run = '%s', "the.step's" = '%s') WITH (%s)`, copyBuy, day, step, replacesAll)
		}
		s.says(load("2026-01-05", "shipped", 8))
		if declared == "" {
			s.answered(load("2026-01-06", "ordered", 10), diff.QuestionLabelOrSource, asLabel)
		}
		s.declares(load("2026-01-06", "ordered", 10), asSource)
		s.says(load("2026-01-07", "ordered", 12))
		s.is(countEvents, "20")
		if defined := s.ask("SHOW DEFINITIONS"); !strings.Contains(defined, `sources = (""order"", ""the.step's"")`) {
			t.Errorf("a source is missing:\n%s", defined)
		}
	}
}

func TestRefusalAddsNoColumn(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT buy (tag TEXT)")
	s.says(tagByConstant(s, "1", numberedOrders(0, 8), "triggers"))
	wider := strings.ReplaceAll(numberedOrders(0, 10), "\n", ",more\n")
	s.asks(tagByConstant(s, "2", wider, "key = (no), rows = 'repeat'"), "sources = (tag)")
	s.asks(tagByFolder(s, "2", wider, "rows = 'repeat'"), "sources = (tag)")

	pipe, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	input.WriteString(wider)
	input.Close()
	s.asks(fmt.Sprintf("COPY buy FROM '/dev/fd/%d' (*, tag = '2') WITH (%s)", pipe.Fd(), byKey), "sources = (tag)")
}

func TestFoldersOfAnyTypeAreSources(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const row = numberedHead + "u1,2026-12-01,5\n"
	for typ, values := range map[string][2]string{"INT": {"1", "2"}, "BOOL": {"true", "false"}, "TEXT": {"a1", "NULL"}} {
		for _, options := range []string{"triggers", byKey, replacesAll} {
			s.recreate("(tag " + typ + ")")
			s.says(tagByFolder(s, values[0], row, options))
			s.declares(tagByFolder(s, values[1], row, options), asSource)
			s.says(tagByFolder(s, values[0], row, options), "1 already in")
			s.is(countByTag, "1\n1")
		}
	}
}

func TestOneLoadOfSeveralSources(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	s := newShop(t)
	for _, options := range comparingOptions {
		s.recreate("(tag INT)")
		s.says(tagByFolder(s, "1", numberedOrders(0, 10), options))
		tagByFolder(s, "2", numberedOrders(0, 10), options)
		tagByFolder(s, "3", numberedOrders(0, 9), options)
		load := "COPY buy FROM '@/tag=[23]' WITH (" + options + ")"
		s.declares(load, asSource)
		s.is(countByTag, "10\n10\n9")

		tagByFolder(s, "2", numberedOrders(0, 9), options)
		tagByFolder(s, "3", numberedOrders(0, 10), options)
		s.says(load, "1 new, 18 already in")
		if strings.Contains(options, replacesAll) {
			s.is(countByTag, "10\n9\n10")
		} else {
			s.is(countByTag, "10\n10\n10")
		}
	}

	t.Log("an event without a source must not stand for the rows of two")
	s.recreate("(tag INT) WITH (sources = (tag))")
	s.file("o.csv", numberedOrders(0, 9))
	s.says(copyBuy)
	s.answers("COPY buy FROM '@/tag=[23]' WITH (rows = 'repeat')", diff.QuestionChangedRows, "corrected")
	s.is(countByTag, "9\n10")
}

func TestCorrectionStaysInItsFolder(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, rows := range []string{"overlap", "corrected"} {
		s.recreate("(tag INT)")
		s.says(tagByFolder(s, "1", numberedHead+"a,2026-01-05,1\n", "rows = 'new'"))
		s.says(tagByFolder(s, "2", numberedHead+"a,2026-01-05,2\n", "rows = 'new'"))
		s.declares(tagByFolder(s, "2", numberedHead+"a,2026-01-05,1\n", "rows = '"+rows+"'"), asSource)
		s.is("SELECT tag FROM buy WHERE no = 1 ORDER BY 1", "1\n2")
	}
}

func TestDeclarationsFollowTheSchema(t *testing.T) {
	t.Parallel()
	s := newShop(t, "CREATE EVENT e (a INT, b TEXT, c TEXT) WITH (batch_labels = (a, b, a), sources = (c))", "CREATE OBJECT o (a INT)")
	for statement, reason := range map[string]string{
		"ALTER EVENT e WITH (sources = (d))":                     "no property d",
		"ALTER EVENT e WITH (sources = (time))":                  "other than contact",
		"ALTER EVENT e WITH (sources = (a), batch_labels = (a))": "both a batch label and a source",
		"ALTER EVENT e WITH (key = (a))":                         "part of the key",
		"ALTER OBJECT o WITH (sources = (a))":                    "an option for events",
	} {
		if _, err := s.client.Query(t.Context(), "shop", statement, "csv"); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: %v", statement, err)
		}
	}
	if described := s.ask("DESCRIBE e"); strings.Count(described, "batch label") != 2 || strings.Count(described, "source") != 1 {
		t.Errorf("DESCRIBE answers:\n%s", described)
	}
	for _, step := range []struct{ statement, want string }{
		{"RENAME EVENT e TO buy", "(batch_labels = (a, b), sources = (c))"},
		{"ALTER EVENT buy a TYPE TEXT", "(batch_labels = (a, b), sources = (c))"},
		{"ALTER EVENT buy WITH (sources = (b, c))", "(batch_labels = (a), sources = (b, c))"},
		{"ALTER EVENT buy DROP b", "(batch_labels = (a), sources = (c))"},
		{"ALTER EVENT buy WITH (batch_labels = ())", "(sources = (c))"},
	} {
		s.ask(step.statement)
		if defined := s.ask("SHOW DEFINITIONS"); !strings.Contains(defined, step.want) {
			t.Errorf("after %s:\n%s", step.statement, defined)
		}
	}
}

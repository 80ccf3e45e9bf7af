package load

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// The indexes of the statements that a refused load prints.
const (
	asLabel = iota
	asSource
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

// answers runs a COPY that must ask what a property means, then the statement for one meaning, and the COPY again.
func (s *shop) answers(text string, meaning int, words ...string) {
	s.t.Helper()
	choices := s.asks(text, "may label a batch or name a source")
	if len(choices) != 2 {
		s.t.Fatalf("%s offers %q", text, choices)
	}
	s.ask(choices[meaning])
	s.says(text, words...)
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
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		s.says(load("shipped", 0, 8))
		s.answers(load("ordered", 0, 10), asSource)
		s.says(load("shipped", 0, 9))
		s.is(countByTag, "10\n9")
	})
}

func TestLoadAsksAndTakesALabel(t *testing.T) {
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		s.says(load("run1", 0, 8))
		s.answers(load("run2", 0, 10), asLabel)
		s.says(load("run3", 0, 10))
		s.is(countEvents, "10")
	})
}

func TestDatedValuesAreLabels(t *testing.T) {
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		s.says(load("of-2026-01-05", 0, 8))
		s.asks(load("paid", 0, 10))
		s.says(load("of-20260106", 0, 10))
		s.is(countEvents, "10")

		s.recreate("(tag TEXT)")
		s.says(load("paid", 0, 8))
		s.asks(load("of-2026-01-05", 0, 10))
	})
}

func TestRowsUnderTwoValuesShowASource(t *testing.T) {
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		// These lie before the time of the files and the range.
		for _, tag := range []string{"step1", "step2"} {
			s.says(tagByConstant(s, tag, numberedHead+"old,2019-01-05,99\n", "rows = 'new'"))
		}
		s.says(load("step2", 0, 8))
		s.says(load("step1", 0, 10))
		s.is(countByTag, "11\n9")
	})
}

func TestDeclarationOutweighsDates(t *testing.T) {
	eachTagging(t, func(s *shop, load func(string, int, int) string) {
		s.says(load("2026-01-05", 0, 8))
		s.says(load("2026-01-06", 0, 10))
		s.ask("ALTER EVENT buy WITH (sources = (tag))")
		s.says(load("2026-01-07", 0, 12))
		s.is(countEvents, "22")
	})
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
			s.answers(tagByConstant(s, "b", numberedOrders(0, c.second), options), asSource)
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
		s.answers(tagged(s, "wed", numberedOrders(1, 12), replacesAll), asLabel)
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
		s.answers(load("2026-01-06", "ordered", 10), asSource)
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
			s.answers(tagByFolder(s, values[1], row, options), asSource)
			s.says(tagByFolder(s, values[0], row, options), "1 already in")
			s.is(countByTag, "1\n1")
		}
	}
}

func TestOneLoadOfSeveralSources(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, options := range comparingOptions {
		s.recreate("(tag INT)")
		s.says(tagByFolder(s, "1", numberedOrders(0, 10), options))
		tagByFolder(s, "2", numberedOrders(0, 10), options)
		tagByFolder(s, "3", numberedOrders(0, 9), options)
		load := "COPY buy FROM '@/tag=[23]' WITH (" + options + ")"
		s.answers(load, asSource)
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
	s.asks("COPY buy FROM '@/tag=[23]' WITH (rows = 'repeat')", "have no tag")
	s.says("COPY buy FROM '@/tag=[23]' WITH (rows = 'corrected')")
	s.is(countByTag, "9\n10")
}

func TestCorrectionStaysInItsFolder(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, rows := range []string{"overlap", "corrected"} {
		s.recreate("(tag INT)")
		s.says(tagByFolder(s, "1", numberedHead+"a,2026-01-05,1\n", "rows = 'new'"))
		s.says(tagByFolder(s, "2", numberedHead+"a,2026-01-05,2\n", "rows = 'new'"))
		s.answers(tagByFolder(s, "2", numberedHead+"a,2026-01-05,1\n", "rows = '"+rows+"'"), asSource)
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

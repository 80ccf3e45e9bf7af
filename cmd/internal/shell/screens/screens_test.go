package screens

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestFirstMinute is what an analyst sees first; the tutorial shows some of these screens.
func TestFirstMinute(t *testing.T) {
	s := serve(t)
	w := open(t, s, 80, 80)
	w.start()
	shown := map[string]string{"start": w.note("start")}
	step := func(name, line, text string) {
		t.Helper()
		w.clear()
		w.ask(line, text)
		shown[name] = w.note(name)
	}
	step("count", "COUNT DID purchase AT LEAST 2 TIMES WITHIN 90d;", "1 row in")
	step("group", "SELECT country, count(*), avg(ltv) FROM contacts WHERE _ GROUP BY 1 ORDER BY 2 DESC LIMIT 8;", "rows in")
	step("chart", `\chart`, "█")
	step("months", "SELECT date_trunc('month', time) AS month, count(*), sum(amount) FROM purchase WHERE time >= '2025-10-01' GROUP BY 1 ORDER BY 1;", "rows in")
	step("again", `\chart`, "█")
	w.clear()
	w.ask("SELECT weekday(time) AS day, hour(time) AS hour, count(*) FROM visit GROUP BY 1, 2;", "shown) in")
	step("grid", `\chart`, "up to")
	step("mistake", "COUNT contry = 'DE' AND DID purchase WITHIN 90d;", "hint:")
	step("mixed", "COUNT country = 'DE' AND orders > 3 OR email_opt_in;", "hint:")
	step("describe", "DESCRIBE country;", "rows in")
	step("overview", `\d`, "shows the values of one")
	golden(t, "first-minute.txt", w.log.String())
	showsScreens(t, "tutorial/the-shell.md", shown, 4)
}

// TestEditing drives the editor: several lines, an empty line that ends a statement, Ctrl-C, completion of
// commands, and a history that outlives the shell.
func TestEditing(t *testing.T) {
	s := serve(t)
	w := open(t, s, 80, 24)
	w.start()
	w.clear()
	w.enter("COUNT country = 'DE'")
	w.wait("->")
	w.enter("  AND email_opt_in")
	w.ask(";", "1 row in")
	w.note("three lines")
	w.clear()
	w.enter("COUNT")
	w.wait("->")
	w.ask("", "1 row in")
	w.note("an empty line ends what lacks nothing")
	w.clear()
	w.enter("COUNT country = ")
	w.wait("->")
	w.keys("Enter")
	w.keys("C-c")
	w.prompt()
	w.note("Ctrl-C drops what is typed")
	w.clear()
	w.write(`\ex`)
	w.keys("Tab")
	w.wait("the last answer to x.csv")
	w.note("Tab")
	w.keys("C-c")
	w.prompt()
	w.clear()
	w.keys("C-d")
	w.start()
	w.clear()
	w.keys("C-r")
	w.write("email")
	w.wait("AND email_opt_in")
	w.keys("Enter")
	w.wait("1 row in")
	w.prompt()
	w.note("Ctrl-R after a restart")
	golden(t, "editing.txt", w.log.String())
}

// TestLongHistory holds that the list of Ctrl-R fits the window, and that what is searched may be no regular
// expression.
func TestLongHistory(t *testing.T) {
	s := serve(t)
	w := open(t, s, 80, 24)
	var lines strings.Builder
	for i := range 300 {
		fmt.Fprintf(&lines, "\"COUNT orders = %d;\"\n", i)
	}
	lines.WriteString("\"SELECT count(*) FROM contacts;\"\n")
	dir := filepath.Join(w.home, ".local", "state", "muster")
	if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "history"), []byte(lines.String()), 0o600)); err != nil {
		t.Fatal(err)
	}
	w.start()
	w.clear()
	w.keys("C-r")
	w.wait("orders = 289;")
	w.note("Ctrl-R")
	w.write("= 77")
	w.wait("shop> COUNT orders = 77;")
	w.keys("Enter")
	w.wait("1 row in")
	w.prompt()
	w.clear()
	w.keys("C-r")
	w.write("count(")
	w.wait("count(_")
	w.keys("C-c")
	w.keys("C-c")
	w.wait("shop>\nshop>\n")
	w.ask("COUNT;", "1 row in")
	golden(t, "long-history.txt", w.log.String())
}

// On a slow connection, Ctrl-C arrives together with the keys that follow it.
func TestInterruptBeforeTypeAhead(t *testing.T) {
	w := open(t, serve(t), 80, 24)
	w.start()
	for _, typed := range []string{
		"nonsense\x03COUNT;",
		"nonsense\x03more\x03COUNT;",
		"\x12nonsense\x03\x03COUNT;", // the first only ends the search of Ctrl-R
	} {
		w.clear()
		w.write(typed)
		w.wait("\nshop> COUNT;")
		w.ask("", "1 row in")
	}
}

func TestTextOfAnyScriptReachesTheServer(t *testing.T) {
	s := serve(t)
	w := open(t, s, 100, 24)
	w.start()
	const text = "Köln ß é Łódź 東京 दिल्ली e\u0301 £"
	for id, input := range map[string]func(string){"typed": w.write, "pasted": w.paste} {
		w.clear()
		w.write("UPSERT CONTACT '" + id + "' SET country = 'end';")
		w.keys("Left", "Left", "M-b") // in the middle of a line, the cursor must follow characters of any width
		input(text)
		w.ask("", "created")
		if got := s.answer(t, "SELECT country FROM contacts WHERE id = '"+id+"'"); !strings.Contains(got, "\n"+text+"end") {
			t.Errorf("%s, the text arrives as %q", id, got)
		}
	}
}

// TestCompletion holds that Tab asks the server, and that what it says comes into the line.
func TestCompletion(t *testing.T) {
	s := serve(t)
	w := open(t, s, 80, 24)
	w.start()
	w.clear()
	w.write("COUNT countr")
	w.keys("Tab")
	w.wait("shop> COUNT country")
	w.write(" = ")
	w.keys("Tab")
	w.wait("'DE'")
	w.note("values")
	w.write("'D")
	w.keys("Tab")
	w.wait("shop> COUNT country = 'DE'")
	w.write(" AND DID purchase[cat")
	w.keys("Tab")
	w.wait("purchase[category")
	w.ask(" = 'books'] WITHIN 90d;", "1 row in")
	w.clear()
	w.write("SELECT sum(purchase.")
	w.keys("Tab")
	w.wait("items")
	w.note("properties")
	w.keys("C-c")
	golden(t, "completion.txt", w.log.String())
}

// TestInterrupt holds that Ctrl-C ends a statement on the server, and not the shell.
func TestInterrupt(t *testing.T) {
	s := serve(t)
	w := open(t, s, 80, 24)
	w.start()
	w.clear()
	w.enter("COUNT country = 'slow';")
	w.wait("; Ctrl-C ends it")
	w.keys("C-c")
	w.wait("interrupted after")
	w.prompt()
	w.waitFor("the statement's end on the server", func(string) bool { return s.interrupted.Load() == 1 })
	w.ask("COUNT country = 'DE';", "1 row in")
	if strings.Contains(w.screen(), "Ctrl-C ends it") {
		t.Errorf("the progress stays:\n%s", w.screen())
	}
	w.clear()
	w.ask("COUNT;", "1 row in")
	w.clear()
	w.enter(`\watch 0.1`)
	w.wait("every 100ms, 12:00:00; Ctrl-C ends it")
	w.waitFor("a few answers", func(string) bool { return true })
	w.keys("C-c")
	w.prompt()
	w.note("a watch that was ended")
	w.ask("COUNT;", "1 row in")
	golden(t, "watch.txt", w.log.String())
}

// TestResize holds that answers fit the window as it is now.
func TestResize(t *testing.T) {
	s := serve(t)
	w := open(t, s, 120, 30)
	w.start()
	for _, width := range []int{120, 60} {
		w.tmux("resize-window", "-x", fmt.Sprint(width), "-y", "30")
		w.clear()
		w.ask("SELECT id, email, city, country, ltv FROM contacts ORDER BY id LIMIT 3;", "3 rows in")
		w.note(fmt.Sprint(width, " columns"))
	}
	golden(t, "resize.txt", w.log.String())
}

// TestPaste pastes 200 lines, and a few.
func TestPaste(t *testing.T) {
	s := serve(t)
	w := open(t, s, 80, 24)
	w.start()
	w.clear()
	var text strings.Builder
	for i := range 200 {
		fmt.Fprintf(&text, "COUNT orders = %d;\n", i)
	}
	w.paste(text.String())
	w.wait("200 statements")
	w.note("200 lines pasted")
	w.keys("Enter")
	w.wait("COUNT orders = 199")
	w.prompt()
	w.note("and asked")
	w.clear()
	w.paste("SELECT id\nFROM contacts\nORDER BY id\nLIMIT 1;")
	w.wait("LIMIT 1;")
	w.keys("Enter")
	w.wait("1 row in")
	w.prompt()
	w.note("four lines pasted")
	w.clear()
	w.keys("Up")
	w.wait("LIMIT 1;")
	w.keys("Up")
	w.wait("COUNT orders = 199;")
	golden(t, "paste.txt", w.log.String())
}

// TestPasteOfWideLines holds that no mark of a further line is drawn over a line that wraps.
func TestPasteOfWideLines(t *testing.T) {
	w := open(t, serve(t), 80, 24)
	w.start()
	w.clear()
	wide := "COUNT country IN ('PL', 'DE') AND DID purchase AT LEAST 3 TIMES WITHIN 90d AND DID NOT purchase[category = 'hats'];\n"
	text := wide + wide + "COUNT orders = 77;"
	w.paste(text)
	w.wait("orders = 77;")
	bare := strings.NewReplacer(" ", "", "\n", "").Replace
	if got := w.screen(); !strings.Contains(bare(got), bare(text)) {
		t.Errorf("the screen does not show what was pasted:\n%s", got)
	}
}

// TestRecalledTallStatement holds that one line stands for a tall entry of the history, and that its answer stays on the screen.
func TestRecalledTallStatement(t *testing.T) {
	w := open(t, serve(t), 80, 24, "EDITOR=sed -i s/4200/4300/")
	w.start()
	w.paste("SELECT 4200\n" + strings.Repeat("  + 1\n", 30) + "AS total;")
	w.wait("32 lines")
	w.keys("Enter")
	w.wait("4,230")
	w.prompt()
	for _, c := range []struct{ typed, answer string }{{"", "4,230"}, {`\e`, "4,330"}} {
		w.clear()
		w.keys("Up")
		w.wait("32 lines (SELECT 4200")
		if c.typed != "" {
			w.write(c.typed)
		}
		w.keys("Enter")
		w.wait(c.answer)
		w.prompt()
		w.wait(c.answer)
	}
}

// TestPager holds that what is taller than the window goes through the pager, and can be kept from it.
func TestPager(t *testing.T) {
	s := serve(t)
	w := open(t, s, 80, 24, "PAGER=cat -n")
	w.start()
	w.clear()
	w.enter(`\?`)
	w.wait("EXPLAIN ANALYZE COUNT _;")
	w.prompt()
	w.note("paged by cat -n")
	w.ask(`\pager off`, "pager off")
	w.clear()
	w.enter(`\?`)
	w.wait("EXPLAIN ANALYZE COUNT _;")
	w.prompt()
	w.note("not paged")
	golden(t, "pager.txt", w.log.String())
}

// TestPipes holds that without a terminal there is neither prompt nor colour.
func TestPipes(t *testing.T) {
	s := serve(t)
	w := open(t, s, 80, 24)
	w.enter(`echo "COUNT country = 'DE'" | muster shell --base shop; echo "ended with $?"`)
	w.wait("ended with 0")
	w.shellPrompt()
	w.note("pipe in")
	w.clearShell()
	w.enter(`muster shell --base shop -c "SELECT country, count(*) FROM contacts GROUP BY 1 ORDER BY 2 DESC LIMIT 3" | cat`)
	w.wait("3 rows")
	w.shellPrompt()
	if w.note("pipe out"); strings.Contains(w.tmux("capture-pane", "-p", "-e"), "\x1b[") {
		t.Error("there are colours in a pipe")
	}
	w.clearShell()
	w.enter(`muster shell --base shop -c "COUNT contry = 'DE'"; echo "ended with $?"`)
	w.wait("ended with 1")
	w.shellPrompt()
	w.note("a mistake")
	golden(t, "pipes.txt", w.log.String())
}

// TestPlainTerminal holds that NO_COLOR is honoured, and that a terminal without UTF-8 gets ASCII.
func TestPlainTerminal(t *testing.T) {
	s := serve(t)
	w := open(t, s, 80, 24, "NO_COLOR=1", "LANG=C")
	if err := os.WriteFile(filepath.Join(w.home, ".musterrc"), []byte("\\timing off\nCOUNT country = 'DE';\n\\nosuch\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	w.start()
	w.note(".musterrc")
	w.ask("SELECT country, count(*) FROM contacts GROUP BY 1 ORDER BY 2 DESC LIMIT 3;", "3 rows")
	w.ask(`\chart`, "###")
	w.note("ASCII")
	if painted := w.tmux("capture-pane", "-p", "-e"); strings.Contains(painted, "\x1b[3") || strings.Contains(painted, "\x1b[1;3") {
		t.Errorf("there are colours: %q", painted)
	}
	golden(t, "plain.txt", w.log.String())
}

func pagePath(page string) string { return filepath.Join("..", "..", "..", "..", "docs", page) }

// showsScreens holds that a page shows at least so many of the screens, as they are.
func showsScreens(t *testing.T, page string, shown map[string]string, least int) {
	t.Helper()
	path := pagePath(page)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	got, found := withScreens(string(text), shown)
	if len(found) < least {
		t.Errorf("the page shows only these screens: %v", found)
	}
	if *rewrite {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if got != string(text) {
		t.Errorf("the page shows other screens: it differs at %s", firstDifference(string(text), got))
	}
}

// withScreens puts screens into the blocks that follow <!-- screen: NAME -->.
func withScreens(text string, shown map[string]string) (out string, found []string) {
	const mark, fence = "<!-- screen: ", "```text\n"
	var b strings.Builder
	for {
		before, after, ok := strings.Cut(text, mark)
		b.WriteString(before)
		if !ok {
			return b.String(), found
		}
		name, rest, _ := strings.Cut(after, " -->\n"+fence)
		_, text, _ = strings.Cut(rest, "```\n")
		b.WriteString(mark + name + " -->\n" + fence + shown[name] + "```\n")
		found = append(found, name)
	}
}

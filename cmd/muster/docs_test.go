package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// docsThatRun are the pages whose blocks are run.
var docsThatRun = []string{
	"README.md", "docs/tutorial/first-steps.md", "docs/how-to/load-files.md", "docs/how-to/load-every-night.md", "docs/how-to/restore-a-base.md",
	"docs/how-to/segment-from-ids.md", "docs/how-to/double-opt-in.md", "docs/how-to/export-for-a-campaign.md", "docs/reference/http.md",
	"docs/reference/live-segments.md", "docs/reference/history.md", "docs/explanation/data-model.md", "docs/how-to/merge-contacts.md",
	"docs/how-to/handle-privacy-requests.md", "docs/how-to/common-queries.md", "docs/how-to/troubleshoot.md",
	"docs/how-to/abandoned-carts.md", "docs/how-to/rfm.md", "docs/how-to/revenue-per-email.md",
	"docs/how-to/active-and-dormant.md", "docs/how-to/funnels-and-cohorts.md", "docs/how-to/orders-and-lines.md",
	"docs/how-to/back-up-and-restore.md", "docs/reference/rules.md", "docs/reference/cookbook.md",
	"docs/how-to/recommend-and-restock.md", "docs/how-to/run-an-experiment.md", "docs/how-to/model-your-data.md", "docs/reference/joins.md",
	"docs/reference/values.md", "docs/reference/time.md", "docs/reference/events.md", "docs/reference/ranks.md", "docs/reference/select.md",
	"docs/reference/funnels.md", "docs/reference/affinity.md", "docs/reference/inspect.md", "docs/reference/bases.md", "docs/reference/schema.md",
	"docs/reference/objects.md", "docs/reference/segments.md", "docs/reference/writes.md", "docs/reference/erasure.md", "docs/reference/sends.md",
	"docs/reference/channels.md", "docs/reference/flows.md", "docs/how-to/undo-an-unsubscribe.md", "docs/how-to/upgrade-from-0.3.md",
	examples + "backups.md", examples + "exports.md", examples + "loads.md", examples + "queries.md", examples + "routes.md", examples + "types-of-columns.md", examples + "watch.md",
	examples + "upgrade.md", examples + "earlier-results.md",
}

// examples is the folder of the examples that are only tests. They are written as pages are, and the manual does not show them.
const examples = "cmd/muster/testdata/examples/"

// TestDocs runs the pages as a reader would, each against a server of its own in a folder of its own.
// Blocks are told apart by what stands behind ```:
//
//	sql run      statements for muster query, all of them must succeed
//	sql fails    statements of which the last must fail
//	sql answers  a statement a line; the comment behind it is its only value, or "error"
//	sh run       a shell's commands; muster and curl reach the page's server
//	csv file=x   a file, written before the next block (any language with file=)
//	text         directly behind a block that runs: what it answers; -rewrite writes it anew
//	text about   the same but for numbers, NULL, dates and widths, which depend on the day
//
// Statements are over the base that `<!-- base: NAME -->` names; over `demo` the page's server has a small shop.
// A page shows its files and what it sets up, in a <details> where they are in the way, so that it can be followed as it
// is rendered: blocks run there as anywhere. The name of a file is not rendered, so the text before it says it.
func TestDocs(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range docsThatRun {
		t.Run(filepath.Base(name), func(t *testing.T) {
			file, err := filepath.Abs(filepath.Join("..", "..", name))
			if err != nil {
				t.Fatal(err)
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			server := testServer
			if strings.Contains(string(text), "<!-- base: demo -->") {
				server = demoServer
			}
			p := &page{t: t, url: server(t), dir: t.TempDir()}
			if err := os.Symlink(path, filepath.Join(p.dir, "muster")); err != nil {
				t.Fatal(err)
			}
			if err := os.Symlink(filepath.Join(strings.TrimSuffix(file, filepath.FromSlash(name)), "docs"), filepath.Join(p.dir, "docs")); err != nil { // its files
				t.Fatal(err)
			}
			got := p.run(string(text))
			if p.blocks == 0 {
				t.Error("nothing of the page was run")
			}
			if *rewrite {
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// page is one page under way.
type page struct {
	t        *testing.T
	url, dir string
	base     string
	blocks   int
}

// runFile runs a page that has a test of its own. run gets its text, and returns it with the answers that came.
func (p *page) runFile(name string, run func(text string) string) {
	file, err := filepath.Abs(name)
	if err != nil {
		p.t.Fatal(err)
	}
	got := run(readPage(p.t, file))
	if *rewrite {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			p.t.Fatal(err)
		}
	}
}

// run runs a page and returns its text with the answers that came.
func (p *page) run(text string) string {
	lines := strings.SplitAfter(text, "\n")
	var out strings.Builder
	answer, ran := "", ""
	for i := 0; i < len(lines); i++ {
		line := strings.TrimSpace(lines[i])
		out.WriteString(lines[i])
		if b, ok := strings.CutPrefix(line, "<!-- base: "); ok {
			p.base, _, _ = strings.Cut(b, " ")
		}
		info, ok := strings.CutPrefix(line, "```")
		if !ok {
			if line != "" {
				ran = ""
			}
			continue
		}
		body := ""
		for i++; i < len(lines) && strings.TrimSpace(lines[i]) != "```"; i++ {
			body += lines[i]
		}
		switch {
		case (info == "text" || info == "text about") && ran != "":
			same := info == "text" && strings.TrimSpace(body) == answer || info == "text about" && about(body) == about(answer)
			if !same && !*rewrite {
				p.t.Errorf("\n%s\nanswers\n%s\nand not, as the page says,\n%s", ran, answer, strings.TrimSpace(body))
			}
			body, ran = answer+"\n", ""
		default:
			if ran = ""; p.block(info, body, &answer) {
				ran = body
			}
		}
		out.WriteString(body + "```\n")
	}
	return out.String()
}

var (
	numbers = regexp.MustCompile(`[0-9][0-9.,:]*|NULL`) // a day without orders has no average
	widths  = regexp.MustCompile(`[ ─█▏▎▍▌▋▊▉]+`)
)

// about returns an answer without its numbers and widths.
func about(text string) string {
	return widths.ReplaceAllString(numbers.ReplaceAllString(strings.TrimSpace(text), "#"), " ")
}

// block carries out a block, if it is one to be run, and says whether it answered.
func (p *page) block(info, body string, answer *string) bool {
	words := strings.Fields(info)
	if len(words) < 2 {
		return false
	}
	switch what := words[0] + " " + words[1]; {
	case strings.HasPrefix(words[1], "file="):
		name := strings.TrimPrefix(words[1], "file=")
		if err := os.WriteFile(filepath.Join(p.dir, name), []byte(body), 0o600); err != nil {
			p.t.Fatal(err)
		}
		return false
	case what == "sql run", what == "sql fails":
		*answer = p.statements(body, what == "sql fails")
	case what == "sql answers":
		p.values(body)
	case what == "sh run":
		*answer = p.shell(body)
	default:
		p.t.Errorf("a block is marked %q, which is not known here", info)
		return false
	}
	p.blocks++
	return true
}

func (p *page) statements(text string, fails bool) string {
	p.t.Chdir(p.dir)
	var out bytes.Buffer
	code := run(context.Background(), []string{"query", "--url", p.url, "--base", p.base, "-c", text}, streams{out: &out, err: &out})
	if want := map[bool]int{false: exitOK, true: exitFailed}[fails]; code != want {
		p.t.Errorf("ended with %d, want %d:\n%s\n%s", code, want, text, out.String())
	}
	return p.masked(out.String())
}

// values runs a statement a line and holds its value to the comment behind it. A line without a comment must succeed.
func (p *page) values(text string) {
	for line := range strings.Lines(text) {
		statement, want, asks := strings.Cut(strings.TrimSpace(line), "-- ")
		if base, ok := strings.CutPrefix(statement, "USE "); ok {
			p.base = strings.TrimSuffix(base, ";")
		}
		var out, notes bytes.Buffer
		code := run(context.Background(), []string{"query", "--url", p.url, "--base", p.base, "--format", "csv", "-c", statement}, streams{out: &out, err: &notes})
		got := "error"
		if code == exitOK {
			got = strings.TrimSpace(out.String())
			got = got[strings.LastIndex(got, "\n")+1:]
		}
		if asks && got != want || !asks && code != exitOK {
			p.t.Errorf("%s\nanswers %s, not %q\n%s", statement, got, want, notes.String())
		}
	}
}

func (p *page) shell(text string) string {
	for _, tool := range []string{"sh", "curl"} {
		if _, err := exec.LookPath(tool); err != nil {
			p.t.Skipf("SKIPPED: there is no %s here to run the page with", tool)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-e", "-c", strings.ReplaceAll(text, "http://127.0.0.1:7070", p.url))
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), "MUSTER_URL="+p.url, "PATH="+p.dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		p.t.Errorf("%v:\n%s\n%s", err, text, out)
	}
	return p.masked(string(out))
}

// masked returns an answer without what differs from run to run.
func (p *page) masked(text string) string {
	text = strings.ReplaceAll(text, p.url, "http://127.0.0.1:7070")
	text = elapsed.ReplaceAllString(text, "(…)")
	text = clockMS.ReplaceAllString(text, `"$1":…`)
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " \r")
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// TestDocsShowStatementsThatRun holds that a page without sample data shows only statements that TestDocs runs among the examples.
func TestDocsShowStatementsThatRun(t *testing.T) {
	t.Parallel()
	statements := regexp.MustCompile("(?s)```sql\n(.*?)```")
	for _, part := range []struct{ page, from, example string }{
		{"docs/how-to/load-files.md", "## Migrate from another tool", "exports.md"},
		{"docs/tutorial/for-sql-users.md", "", "queries.md"},
		{"docs/how-to/upgrade.md", "", "upgrade.md"},
	} {
		page, example := part.page, part.example
		_, text, _ := strings.Cut(readPage(t, "../../"+page), part.from)
		blocks := statements.FindAllStringSubmatch(text, -1)
		if len(blocks) == 0 {
			t.Errorf("%s shows no statement", page)
		}
		run := readPage(t, "../../"+examples+example)
		for _, block := range blocks {
			if !strings.Contains(run, block[1]) {
				t.Errorf("%s shows a statement that %s does not run:\n%s", page, examples+example, block[1])
			}
		}
	}
}

// TestDocsShowTheirBlocks holds that no block of a page stands in an HTML comment, which its readers do not see.
func TestDocsShowTheirBlocks(t *testing.T) {
	t.Parallel()
	for _, name := range docsThatRun {
		text, err := os.ReadFile(filepath.Join("..", "..", name))
		if err != nil {
			t.Fatal(err)
		}
		hidden := 0
		for _, part := range strings.Split(string(text), "<!--")[1:] {
			comment, _, _ := strings.Cut(part, "-->")
			hidden += strings.Count(comment, "```") / 2
		}
		if hidden > 0 {
			t.Errorf("%s has %d blocks in comments", name, hidden)
		}
	}
}

// TestDocsLinks holds that the links of the pages lead to files and headings that exist, and that a link leads to each page.
func TestDocsLinks(t *testing.T) {
	t.Parallel()
	root := filepath.Join("..", "..")
	var pages []string
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md"} {
		found, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			t.Fatal(err)
		}
		pages = append(pages, found...)
	}
	linked := map[string]bool{filepath.Join(root, "README.md"): true}
	for _, name := range pages {
		for _, link := range links(readPage(t, name)) {
			target, heading, _ := strings.Cut(link, "#")
			if strings.Contains(target, "://") {
				continue
			}
			to := name
			if target != "" {
				to = filepath.Join(filepath.Dir(name), target)
				linked[to] = linked[to] || to != name
			}
			if _, err := os.Stat(to); err != nil {
				t.Errorf("%s links to %s, which is not there", name, link)
			} else if heading != "" && !slices.Contains(anchors(readPage(t, to)), heading) {
				t.Errorf("%s links to %s, and there is no such heading", name, link)
			}
		}
	}
	for _, name := range pages {
		if !linked[name] && !linked[filepath.Dir(name)] && filepath.Dir(name) != root {
			t.Errorf("no page links to %s", name)
		}
	}
	if len(pages) < 5 {
		t.Error(fmt.Sprint("only these pages were found: ", pages))
	}
}

func readPage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

var notInAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)

// anchors returns what GitHub calls the headings of a page in links.
func anchors(text string) (all []string) {
	for line := range strings.Lines(text) {
		if title, ok := strings.CutPrefix(strings.TrimLeft(line, "#"), " "); ok && line[0] == '#' {
			title = notInAnchor.ReplaceAllString(strings.ToLower(strings.TrimSpace(title)), "")
			all = append(all, strings.ReplaceAll(title, " ", "-"))
		}
	}
	return all
}

// links returns the targets of [text](target) outside of blocks.
func links(text string) []string {
	var out []string
	for i, part := range strings.Split(text, "```") {
		if i%2 == 1 {
			continue
		}
		for _, p := range strings.Split(part, "](")[1:] {
			target, _, _ := strings.Cut(p, ")")
			out = append(out, target)
		}
	}
	return out
}

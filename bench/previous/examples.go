package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
)

const demoBase = "demo"

// Where a release has its pages, and the files that they name without showing them.
var (
	pagePatterns = []string{"README.md", "docs/*/*.md", "cmd/muster/testdata/examples/*.md"}
	filePatterns = []string{"docs/*/*.muster", "docs/*/*/*.csv"}
)

// exampleScenarios returns a scenario for each page with statements that the release's own tests run.
func exampleScenarios(source fs.FS) (all []scenario, err error) {
	pages, err := readAll(source, pagePatterns)
	if err != nil {
		return nil, err
	}
	files, err := readAll(source, filePatterns)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		if text := pages[name]; strings.Contains(text, "```sql run") || strings.Contains(text, "```sql answers") {
			all = append(all, pageScenario(path.Base(name), text, files))
		}
	}
	if len(all) == 0 {
		return nil, errors.New("no page has examples; is this the source of a release?")
	}
	return all, nil
}

func readAll(source fs.FS, patterns []string) (map[string]string, error) {
	texts := map[string]string{}
	for _, pattern := range patterns {
		names, err := fs.Glob(source, pattern)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			text, err := fs.ReadFile(source, name)
			if err != nil {
				return nil, err
			}
			texts[name] = string(text)
		}
	}
	return texts, nil
}

// page is a page that is being turned into a scenario. Its steps are called by their lines.
type page struct {
	scenario
	base string
}

// pageScenario reads the blocks of a page as TestDocs in cmd/muster does.
func pageScenario(name, text string, files map[string]string) scenario {
	p := page{scenario: scenario{name: "example/" + name, files: files, clocked: true}}
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		line := strings.TrimSpace(lines[i])
		if rest, ok := strings.CutPrefix(line, "<!-- base: "); ok {
			p.base, _, _ = strings.Cut(rest, " ")
			p.demo = p.demo || p.base == demoBase
		}
		info, opens := strings.CutPrefix(line, "```")
		if !opens {
			continue
		}
		length := slices.IndexFunc(lines[i+1:], func(l string) bool { return strings.TrimSpace(l) == "```" })
		if length < 0 {
			break
		}
		p.addBlock(info, i+2, lines[i+1:i+1+length])
		i += length + 1
	}
	return p.scenario
}

func (p *page) addBlock(info string, first int, lines []string) {
	body := strings.Join(lines, "\n") + "\n"
	_, file, isFile := strings.Cut(info, " file=")
	switch {
	case isFile:
		write := func(in *instance) (outcome, error) { return outcome{status: succeeded}, in.writeFile(file, body) }
		p.add(first, step{text: file, readOnly: true, do: write}, true)
	case info == "sql run", info == "sql fails":
		p.add(first, script(p.base, body), staysLocal(body))
	case info == "sql answers":
		for i, line := range lines {
			if base, ok := strings.CutPrefix(line, "USE "); ok {
				p.base = strings.TrimSuffix(base, ";")
				continue
			}
			st := statement(p.base, line)
			if !st.readOnly { // it may be several statements, or read a file
				st = script(p.base, line)
			}
			p.add(first+i, st, staysLocal(line))
		}
	case info == "sh run":
		for _, c := range splitCommands(body) {
			st, ok := c.step(p.files)
			p.add(first+c.line, st, ok)
		}
	}
}

func (p *page) add(line int, st step, runs bool) {
	if !runs {
		p.skipped = append(p.skipped, fmt.Sprintf("%s/%d: %.80q", p.name, line, st.text))
		return
	}
	st.label = strconv.Itoa(line)
	p.steps = append(p.steps, st)
}

// staysLocal says whether a text gives the server no address to connect to. Receivers, brokers and stores are all named by URLs.
func staysLocal(text string) bool { return !strings.Contains(text, "://") }

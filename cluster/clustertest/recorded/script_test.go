package recorded

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"hash/crc32"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"text/template"
	"time"
)

// The sections of a script, in the order in which they run.
const (
	sectionWrite         = "write"
	sectionBeforeRestart = "before the restart"
	sectionLater         = "later"
	sectionAfterBackup   = "after the backup"
	sectionRead          = "read"
	sectionChange        = "change"
)

// step is one statement or request of a script.
type step struct {
	base    string
	options map[string]string
	text    string
}

// scriptData is what the template of a script sees.
type scriptData struct {
	Format  int
	Base    string
	Imaged  bool // the section write reaches an image, and is not only in the log
	Cluster bool
}

var scriptFunctions = template.FuncMap{
	"mod":    func(a, b int) int { return a % b },
	"div":    func(a, b int) int { return a / b },
	"mul":    func(a, b int) int { return a * b },
	"repeat": strings.Repeat,
	"pick":   func(i int, texts ...string) string { return texts[i%len(texts)] },
	"hex":    func(i int) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(strconv.Itoa(i)))) },
	"time":   func(ms int) string { return afterNewYear(ms).Format("2006-01-02T15:04:05.000Z") },
	"date":   func(days int) string { return afterNewYear(0).AddDate(0, 0, days).Format(time.DateOnly) },
}

func afterNewYear(ms int) time.Time {
	return time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(ms) * time.Millisecond)
}

// readScripts returns, by section, the steps of all scripts that a format can run. It names the base of each.
func readScripts(t *testing.T, data scriptData) map[string][]step {
	t.Helper()
	files, err := filepath.Glob("testdata/scripts/*.txt")
	must(t, err)
	sections := map[string][]step{}
	for _, file := range files {
		since, name, _ := strings.Cut(strings.TrimSuffix(filepath.Base(file), ".txt"), "-")
		if data.Format < number(t, since) {
			continue
		}
		data.Base = name + "_logged"
		if data.Imaged {
			data.Base = name + "_imaged"
		}
		script, err := template.New(filepath.Base(file)).Funcs(scriptFunctions).ParseFiles(file)
		must(t, err)
		var text bytes.Buffer
		must(t, script.Execute(&text, data))
		parseScript(t, text.String(), data, sections)
	}
	return sections
}

var (
	// A line that begins with a tab continues its step.
	stepText    = regexp.MustCompile(`(?m)^[^#\s].*(\n\t.*)*`)
	stepOptions = regexp.MustCompile(`^\[([a-z][^]]*)\]\s*`)
)

func parseScript(t *testing.T, script string, data scriptData, sections map[string][]step) {
	t.Helper()
	var section string
	for _, text := range stepText.FindAllString(script, -1) {
		if heading, ok := strings.CutPrefix(text, "== "); ok {
			section = heading
			continue
		}
		s := step{base: data.Base, options: map[string]string{}, text: strings.ReplaceAll(text, "\n\t", "\n")}
		if found := stepOptions.FindStringSubmatch(s.text); found != nil {
			s.text = s.text[len(found[0]):]
			for option := range strings.FieldsSeq(found[1]) {
				name, value, _ := strings.Cut(option, "=")
				s.options[name] = value
			}
		}
		if !s.has("since") || data.Format >= number(t, s.options["since"]) {
			sections[section] = append(sections[section], s)
		}
	}
}

func number(t *testing.T, text string) int {
	t.Helper()
	n, err := strconv.Atoi(text)
	must(t, err)
	return n
}

func (s step) has(option string) bool {
	_, ok := s.options[option]
	return ok
}

// variables are the values of ${name} in steps. Those that a step has kept are under its base, a dot and the name.
type variables map[string]string

var variableUse = regexp.MustCompile(`\$\{\w+\}`)

func (v variables) expand(base, text string) string {
	return variableUse.ReplaceAllStringFunc(text, func(use string) string {
		return os.Expand(use, func(name string) string { return v[name] + v[base+"."+name] })
	})
}

func (s step) request(v variables) request {
	r := request{Path: "/v1/query?format=csv&base=" + s.base, Header: http.Header{}, Body: v.expand(s.base, s.text)}
	if strings.HasPrefix(r.Body, "WATCH") {
		r.Path = "/v1/query?base=" + s.base
	}
	for option, value := range s.options {
		switch value = v.expand(s.base, value); option {
		case "json":
			r.Path = value
			r.Header.Set("Content-Type", "application/json")
		case "csv":
			r.Path = value
			r.Header.Set("Content-Type", "text/csv")
		case "header":
			name, value, _ := strings.Cut(value, ":")
			r.Header.Set(name, value)
		case "token":
			r.Header.Set("Authorization", "Bearer "+value)
		case "login":
			r.Header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(value)))
		case "columns":
			r.Columns = strings.Split(value, ",")
		}
	}
	return r
}

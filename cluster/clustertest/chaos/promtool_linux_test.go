package chaos

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// A fault lasts seconds here, and an alert waits for minutes. So promtool gets the scrape from before the fault for a while, and then
// that of the fault, again and again: gauges stay, and counters rise each minute by as much as they did between the two.
const (
	calmMinutes  = 5
	faultMinutes = 35
)

// scrape is the values of some servers by their series, which have the labels that Prometheus adds. Instants are counted from now.
type scrape map[string]float64

func scrapeOf(nodes ...*process) scrape {
	s := scrape{}
	for _, p := range nodes {
		target := fmt.Sprintf(`{job="muster",instance=%q`, p.name)
		text, err := p.get("/metrics")
		if s["up"+target+"}"] = 1; err != nil {
			s["up"+target+"}"] = 0
			continue
		}
		for line := range strings.Lines(text) {
			if !strings.HasPrefix(line, "muster_") {
				continue
			}
			space := strings.LastIndexByte(line, ' ')
			value, err := strconv.ParseFloat(strings.TrimSpace(line[space:]), 64)
			must(p.t, err)
			name, labels, _ := strings.Cut(strings.TrimSuffix(line[:space], "}"), "{")
			if strings.HasSuffix(name, "_timestamp_seconds") {
				value -= float64(time.Now().Unix())
			}
			s[strings.TrimSuffix(name+target+","+labels, ",")+"}"] = value
		}
	}
	return s
}

// largest returns the largest value of the series that match a pattern, or 0.
func (s scrape) largest(pattern string) (largest float64) {
	matches := regexp.MustCompile(pattern).MatchString
	for series, value := range s {
		if matches(series) {
			largest = max(largest, value)
		}
	}
	return largest
}

// edited returns a copy in which the series that match a pattern have another value. There must be such series.
func (s scrape) edited(t *testing.T, pattern string, edit func(float64) float64) scrape {
	t.Helper()
	out, matches := maps.Clone(s), regexp.MustCompile(pattern).MatchString
	for series, value := range s {
		if matches(series) {
			out[series] = edit(value)
		}
	}
	if maps.Equal(out, s) {
		t.Fatalf("no series like %s was changed", pattern)
	}
	return out
}

var isCounter = regexp.MustCompile(`^\w+_(total|bucket|count|sum)\{`).MatchString

// overTime returns the input of a test of promtool, with a value a minute.
func overTime(before, during scrape) (input []map[string]string) {
	all := maps.Clone(before)
	maps.Copy(all, during)
	for series := range all {
		calm, fault := fmt.Sprintf("_x%d", calmMinutes+1), "stale"
		if value, had := before[series]; had {
			calm = fmt.Sprintf("%f+0x%d", value, calmMinutes)
		}
		if value, has := during[series]; has && isCounter(series) {
			fault = fmt.Sprintf("%f+%fx%d", value, max(0, value-before[series]), faultMinutes)
		} else if has {
			fault = fmt.Sprintf("%f+0x%d", value, faultMinutes)
		}
		input = append(input, map[string]string{"series": series, "values": calm + " " + fault})
	}
	return input
}

// alertRules has promtool judge the files for Prometheus and Grafana.
type alertRules struct {
	t     *testing.T
	dir   string
	names []string
	fired map[string]string // by alert: what made it fire
}

func newAlertRules(t *testing.T) *alertRules {
	dir, err := filepath.Abs(filepath.Join(thisTree(), "cmd", "muster", "packaging", "monitoring"))
	must(t, err)
	r := &alertRules{t: t, dir: dir, fired: map[string]string{}}
	text, err := os.ReadFile(r.file())
	must(t, err)
	for _, m := range regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(string(text), -1) {
		r.names = append(r.names, m[1])
	}
	r.promtool("the rules", "", "check", "rules", "--lint=all", "--lint-fatal", r.file())
	return r
}

func (r *alertRules) file() string { return filepath.Join(r.dir, "alerts.yml") }

func (r *alertRules) promtool(what, input string, args ...string) {
	r.t.Helper()
	cmd := exec.Command("promtool", args...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		r.t.Errorf("%s: promtool, of the package prometheus: %v\n%s", what, err, out)
	}
}

// fileOf writes JSON, which is YAML too.
func (r *alertRules) fileOf(content map[string]any) string {
	text, err := json.Marshal(content)
	must(r.t, err)
	path := filepath.Join(r.t.TempDir(), "file.yml")
	must(r.t, os.WriteFile(path, text, 0o600))
	return path
}

// checkDashboard has the queries of the panels parsed, as those of recording rules.
func (r *alertRules) checkDashboard() {
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	text, err := os.ReadFile(filepath.Join(r.dir, "dashboard.json"))
	must(r.t, err)
	must(r.t, json.Unmarshal(text, &dashboard))
	var rules []map[string]string
	for _, p := range dashboard.Panels {
		for _, target := range p.Targets {
			rules = append(rules, map[string]string{"record": fmt.Sprint("panel", len(rules)), "expr": strings.ReplaceAll(target.Expr, "$__rate_interval", "1m")})
		}
	}
	r.promtool("the dashboard", "", "check", "rules", r.fileOf(map[string]any{"groups": []any{map[string]any{"name": "panels", "rules": rules}}}))
}

// expect wants some alerts to be quiet before a fault, and to fire at its end. Without any, it wants all to stay quiet.
func (r *alertRules) expect(fault string, before, during scrape, alerts ...string) {
	r.t.Helper()
	firing := func(name string, minute int, fires bool) map[string]any {
		samples := []any{}
		if fires {
			samples = append(samples, map[string]any{"labels": fmt.Sprintf(`{alertname=%q}`, name), "value": 1})
		}
		query := fmt.Sprintf(`group by (alertname) (ALERTS{alertname=~%q, alertstate="firing"})`, name)
		return map[string]any{"expr": query, "eval_time": fmt.Sprint(minute, "m"), "exp_samples": samples}
	}
	var checks []any
	for _, name := range alerts {
		checks, r.fired[name] = append(checks, firing(name, calmMinutes, false), firing(name, calmMinutes+faultMinutes, true)), fault
	}
	if len(alerts) == 0 {
		checks = append(checks, firing(".+", calmMinutes+faultMinutes, false))
	}
	r.promtool(fault, "", "test", "rules", r.fileOf(map[string]any{
		"rule_files": []string{r.file()}, "evaluation_interval": "1m",
		"tests": []any{map[string]any{"interval": "1m", "input_series": overTime(before, during), "promql_expr_test": checks}},
	}))
}

// report wants that each alert was made to fire.
func (r *alertRules) report() {
	for _, name := range slices.Sorted(slices.Values(r.names)) {
		if r.fired[name] == "" {
			r.t.Errorf("nothing has made %s fire", name)
		}
		r.t.Logf("%-26s %s", name, r.fired[name])
	}
}

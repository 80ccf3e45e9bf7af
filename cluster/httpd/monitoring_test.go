package httpd

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/musterdb/muster/cluster/listener"
)

const (
	alertsFile    = "../../cmd/muster/packaging/monitoring/alerts.yml"
	dashboardFile = "../../cmd/muster/packaging/monitoring/dashboard.json"
	monitorPage   = "../../docs/how-to/monitor.md"
)

func textOf(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func submatches(pattern, text string) (all []string) {
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	return all
}

// describedMetrics returns the labels of every metric that a server can have, by its name.
func describedMetrics(t *testing.T) map[string][]string {
	cfg := Config{CertificateExpires: time.Now, Connections: func() listener.Stats { return listener.Stats{} }, DroppedLogLines: func() uint64 { return 0 }}
	descs, all := make(chan *prometheus.Desc, 1000), map[string][]string{}
	newRegistry(openObserved(t, false).svc, cfg).Describe(descs)
	close(descs)
	for d := range descs {
		_, labels, _ := strings.Cut(d.String(), "constLabels:")
		all[submatches(`fqName: "(\w+)"`, d.String())[0]] = submatches(`(\w+)[=,}]`, labels)
	}
	return all
}

// TestRulesAndPanelsNameMetricsThatExist looks at the labels too. `make long TEST=alerts` has Prometheus evaluate them.
func TestRulesAndPanelsNameMetricsThatExist(t *testing.T) {
	t.Parallel()
	var dashboard struct {
		Panels []struct {
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	if err := json.Unmarshal([]byte(textOf(t, dashboardFile)), &dashboard); err != nil {
		t.Fatal(err)
	}
	queries := strings.Split(textOf(t, alertsFile), "- alert:")[1:]
	for _, p := range dashboard.Panels {
		for _, target := range p.Targets {
			queries = append(queries, target.Expr+" "+target.LegendFormat)
		}
	}
	if len(queries) < 50 {
		t.Fatalf("only %d queries were found", len(queries))
	}
	metrics := describedMetrics(t)
	for _, query := range queries {
		labels := []string{"job", "instance"}
		for _, name := range submatches(`\b((?:muster|go|process)_\w+)`, query) {
			name, isBucket := strings.CutSuffix(name, "_bucket")
			own, exists := metrics[name]
			if labels = append(labels, own...); isBucket {
				labels = append(labels, "le")
			}
			if !exists {
				t.Errorf("there is no metric %s for %s", name, query)
			}
		}
		grouped := strings.Fields(strings.ReplaceAll(strings.Join(submatches(`(?:by|without) \((.*?)\)`, query), " "), ",", " "))
		for _, label := range slices.Concat(grouped, submatches(`(\w+)=~?"`, query), submatches(`\$labels\.(\w+)`, query), submatches(`\{\{(\w+)\}\}`, query)) {
			if !slices.Contains(labels, label) {
				t.Errorf("there is no label %s for %s", label, query)
			}
		}
	}
}

func TestManualHasEveryAlertAndMetric(t *testing.T) {
	t.Parallel()
	page, metrics := textOf(t, monitorPage), describedMetrics(t)
	alerts, entries := submatches(`- alert: (\w+)`, textOf(t, alertsFile)), submatches(`(?m)^### (Muster\w+)\n\n[^#\n].{40}`, page)
	if !slices.Equal(alerts, entries) {
		t.Errorf("the rules have the alerts\n%v\nand the manual says what to do about\n%v", alerts, entries)
	}
	listed := submatches("`(muster_[a-z_]+)`", page)
	for name := range metrics {
		if strings.HasPrefix(name, "muster_") && !slices.Contains(listed, strings.Replace(name, "_leaf_", "_cache_", 1)) {
			t.Errorf("%s lacks the metric %s", monitorPage, name)
		}
	}
	for _, name := range listed {
		if _, exists := metrics[name]; !exists {
			t.Errorf("%s has the metric %s, which does not exist", monitorPage, name)
		}
	}
}

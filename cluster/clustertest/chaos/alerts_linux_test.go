package chaos

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// TestAlertsFire gives promtool what real servers publish under real faults. A few faults take too long or need other hardware: for
// those, series of a real scrape are edited.
func TestAlertsFire(t *testing.T) {
	if os.Getenv("MUSTER_ALERTS") == "" {
		t.Skip("make long TEST=alerts runs it")
	}
	rules := newAlertRules(t)
	rules.checkDashboard()
	healthy := faultsOfOneServer(t, rules)
	faultsAtTheStart(t, rules, healthy)
	faultsOfACluster(t, rules)
	rules.report()
}

// scrapeWhen returns the first scrape in which a series that matches a pattern is above 0.
func scrapeWhen(pattern string, nodes ...*process) (s scrape) {
	nodes[0].t.Helper()
	eventually(nodes[0].t, pattern, func() error {
		if s = scrapeOf(nodes...); s.largest(pattern) == 0 {
			return errors.New("there is none above 0")
		}
		return nil
	})
	return s
}

func startAlone(t *testing.T, flags ...string) *process {
	p := newCluster(t).add()
	p.flags = flags
	start(p)
	return p
}

// faultsOfOneServer returns its scrape from before the faults.
func faultsOfOneServer(t *testing.T, rules *alertRules) scrape {
	receiver := fixture.NewReceiver(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) })
	store := filepath.Join(t.TempDir(), "store")
	p := startAlone(t, "--backup-to", store, "--trigger-hosts", receiver.Address)
	defer p.kill()
	for _, statement := range []string{
		"CREATE BASE " + base + " WITH (spread = 1)", "CREATE ATTRIBUTE age INT", "CREATE LIVE SEGMENT adults AS age >= 18",
		"CREATE TRIGGER t ON SEGMENT adults POST '" + receiver.URL + "' WITH (retry = 1s)",
	} {
		p.ask(statement)
	}
	must(t, p.send(t.Context(), base+"/contacts", "key", "id,age\nc1,5\n"))
	healthy := scrapeWhen(`^muster_backups_total.*succeeded`, p)
	rules.expect("a healthy server", healthy, healthy)

	is := func(value float64) func(float64) float64 { return func(float64) float64 { return value } }
	rules.expect("edited series", healthy, healthy.edited(t, `^muster_live_lag_seconds`, is(30)), "MusterLiveSegmentsLag")
	rules.expect("edited series", healthy, healthy.edited(t, `^muster_base_keys_fill_ratio`, is(1)), "MusterForgetsKeysEarly")
	rules.expect("edited series", healthy, healthy.edited(t, `^muster_group_lag_entries`, is(5000)), "MusterReplicaIsBehind")
	rules.expect("edited series", healthy, healthy.edited(t, `^muster_log_sync_duration_seconds_bucket.*le="([1-9]|\+)`, func(n float64) float64 { return n + 10 }), "MusterDiskIsSlow")

	must(t, p.send(t.Context(), base+"/contacts", "", "id,age\nc2,30\nc3,old\n"))
	parked := scrapeWhen(`^muster_trigger_parked`, p)
	rules.expect("a row that does not fit", healthy, parked, "MusterRejectsRows")
	rules.expect("a receiver that answers 500", healthy, parked, "MusterTriggerIsBehind")
	faultsOfASource(t, rules, p)
	metrics, err := p.get("/metrics")
	must(t, err)
	rules.promtool("the metrics", metrics, "check", "metrics")

	must(t, errors.Join(os.RemoveAll(store), os.WriteFile(store, nil, 0o600)))
	p.query(t.Context(), "DELETE CONTACT 'c1' NOW")
	rules.expect("an erasure while the store is gone", healthy, scrapeWhen(`^muster_backup_missing_erasures`, p), "MusterStoreLacksErasures")
	return healthy
}

func faultsOfASource(t *testing.T, rules *alertRules, p *process) {
	answer, err := p.request(t.Context(), http.MethodPost, "/v1/query?base="+base, nil, "CREATE SOURCE web TRACKING")
	must(t, err)
	before := scrapeOf(p)
	p.request(t.Context(), http.MethodPost, "/v1/batch", http.Header{"Authorization": {"Bearer " + sourceKey.FindString(answer)}}, "no JSON")
	rules.expect("a sender that posts no JSON", before, scrapeOf(p), "MusterSourceFails", "MusterSourceLosesData")
}

func faultsAtTheStart(t *testing.T, rules *alertRules, healthy scrape) {
	var volume syscall.Statfs_t
	must(t, syscall.Statfs(t.TempDir(), &volume))
	free, file := volume.Bavail*uint64(volume.Bsize)>>20, filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(file, nil, 0o600))

	p := startAlone(t, "--min-free-disk", fmt.Sprint(free/2), "--backup-to", filepath.Join(file, "store"))
	failed := scrapeWhen(`^muster_backups_total.*failed`, p)
	rules.expect("a disk near its limit", healthy, failed, "MusterRoomIsRunningOut")
	rules.expect("a store that cannot be written", healthy, failed, "MusterBackupFails", "MusterBackupIsLate")
	p.ask("CREATE BASE " + base + " WITH (spread = 1)")
	p.ask("CREATE ATTRIBUTE age INT")
	p.stop()

	audit := filepath.Join(p.data, "audit")
	must(t, errors.Join(os.RemoveAll(audit), os.WriteFile(audit, nil, 0o600)))
	p.flags = nil
	start(p)
	p.query(t.Context(), "CREATE TOKEN app")
	rules.expect("a file in place of the audit log's folder", healthy, scrapeWhen(`^muster_audit_failures_total`, p), "MusterAuditLogFails")
	p.kill()

	p.flags = []string{"--min-free-disk", fmt.Sprint(2 * free)}
	start(p)
	if err := p.send(t.Context(), base+"/contacts", "", "id,age\nc1,5\n"); !hasStatus(err, http.StatusInsufficientStorage) {
		t.Errorf("a batch for a full disk: %v", err)
	}
	rules.expect("a disk below its limit", healthy, scrapeWhen(`^muster_writes_refused`, p), "MusterNodeIsFull", "MusterRefusesWrites", "MusterRequestsFail")
	p.kill()
}

func faultsOfACluster(t *testing.T, rules *alertRules) {
	c := startCluster(t, 3, "--election-timeout", "2s", "--peer-timeout", "5s", "--leader-wait", "4s")
	n1, n2, n3 := c.nodes[0], c.nodes[1], c.nodes[2]
	n1.ask("CREATE BASE " + base)
	c.settle()
	var healthy scrape
	eventually(t, "each node to know all leaders", func() error { // settle asks only one
		healthy = scrapeOf(c.nodes...)
		for series, value := range healthy {
			if strings.HasPrefix(series, "muster_group_has_leader") && value == 0 {
				return fmt.Errorf("%s is 0", series)
			}
		}
		return nil
	})
	rules.expect("a healthy cluster", healthy, healthy)

	stray := startAlone(t)
	stray.name = "n4"
	rules.expect("a server on an empty folder beside the cluster", healthy, scrapeOf(n1, n2, n3, stray), "MusterClustersDiffer")
	stray.kill()

	n1.admin("certs", "--dir", c.certs, "--days", "1")
	rules.expect("a certificate for one day", healthy, scrapeWhen(`^muster_cluster_alarms_by_kind.*certificate`, n1), "MusterCertificateEnds")

	c.network.set(faults{delay: 200 * time.Millisecond})
	before := scrapeOf(n1)
	time.Sleep(5 * time.Second) // for some probes
	rules.expect("a delay of 200 ms each way", before, scrapeOf(n1), "MusterPeerIsSlow")
	before = scrapeOf(n1)
	c.network.set(faults{delay: 400 * time.Millisecond})
	n1.ask("COUNT")
	rules.expect("a count over links with a delay of 400 ms", before, scrapeOf(n1), "MusterIsSlow")

	c.network.set(faults{holds: func(from, to, _ *process) bool { return from != n3 && to != n3 }})
	rules.expect("a cut link", healthy, scrapeWhen(`^muster_link_cut`, n3), "MusterLinkIsCut")
	c.network.heal()
	c.settle()

	n3.kill()
	scrapeWhen(`^muster_cluster_alarms_by_kind.*node_down`, n1)
	eventually(t, "a count without n3", func() error { _, err := n1.query(t.Context(), "COUNT"); return err })
	rules.expect("kill -9 of a leader", healthy, scrapeOf(c.nodes...), "MusterIsDown", "MusterNodeIsUnreachable", "MusterElectsOften")

	n2.kill()
	eventually(t, "n1 not to be ready", func() error {
		if s := scrapeOf(n1); s.largest(`^muster_ready`) > 0 || s.largest(`^muster_group_has_leader`) > 0 {
			return errors.New("it is")
		}
		return nil
	})
	rules.expect("kill -9 of two nodes of three", healthy, scrapeOf(c.nodes...), "MusterDoesNotServe", "MusterGroupHasNoLeader")
	n1.kill()

	rules.expect("a cluster of one node", healthy, scrapeWhen(`^muster_cluster_alarms_by_kind.*few_voters`, startCluster(t, 1).nodes...), "MusterAlarmStands")
}

package chaos

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/certs"
)

func onlyInNamespaces(t *testing.T) {
	if os.Getenv("MUSTER_HANDBOOK") == "" {
		t.Skip("make long TEST=handbook runs it, as root")
	}
}

// section is what stands under a heading of the second level.
type section struct{ title, text string }

func sectionsOf(t *testing.T, page string) (all []section) {
	text, err := os.ReadFile(filepath.Join(thisTree(), "docs", "how-to", page))
	must(t, err)
	for part := range strings.SplitSeq(string(text), "\n## ") {
		title, rest, _ := strings.Cut(part, "\n")
		all = append(all, section{title, rest})
	}
	return all
}

// indexOf returns the place of a section that a test needs.
func indexOf(t *testing.T, page []section, title string) int {
	i := slices.IndexFunc(page, func(s section) bool { return s.title == title })
	if i < 0 {
		t.Fatalf("the handbook has no section %q", title)
	}
	return i
}

func rollingUpgrade(t *testing.T) section {
	page := sectionsOf(t, "upgrade.md")
	return page[indexOf(t, page, "Upgrade a cluster")]
}

var (
	commandBlock = regexp.MustCompile("(?s)```sh run\n(.*?)```\n(?:```(text|text about)\n(.*?)```)?")
	digits       = regexp.MustCompile(`[0-9]+`)
)

// follow runs the commands of sections as they stand, and compares the answers that are shown.
func (m *machines) follow(sections ...section) {
	m.t.Helper()
	for _, s := range sections {
		began, blocks := time.Now(), commandBlock.FindAllStringSubmatch(s.text, -1)
		for _, block := range blocks {
			got, want := m.shell(block[1]), block[3]
			if block[2] == "text about" {
				got, want = digits.ReplaceAllString(got, "#"), digits.ReplaceAllString(want, "#")
			}
			if block[2] != "" && !slices.Equal(strings.Fields(got), strings.Fields(want)) {
				m.t.Errorf("%sanswers\n%sand not, as the page says,\n%s", block[1], got, want)
			}
		}
		m.t.Logf("%s: %d blocks in %s", s.title, len(blocks), time.Since(began).Round(time.Second))
	}
}

// TestHandbookHasNoCommandsThatAreNotRun holds in the gate that the tests below see all of the pages.
func TestHandbookHasNoCommandsThatAreNotRun(t *testing.T) {
	handbook := sectionsOf(t, "run-a-cluster.md")
	for _, title := range []string{"Set up three machines", "Back up every night", "Restore the cluster"} {
		indexOf(t, handbook, title)
	}
	for _, s := range slices.Concat(handbook, sectionsOf(t, "manage-certificates.md"), []section{rollingUpgrade(t)}) {
		if len(commandBlock.FindAllString(s.text, -1)) != strings.Count(s.text, "```sh")+strings.Count(s.text, "```console") {
			t.Errorf("%s has a block of commands that is not marked `sh run`", s.title)
		}
	}
}

type withToken struct {
	http.RoundTripper
	token string
}

func (w withToken) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.Header == nil {
		r.Header = http.Header{}
	}
	r.Header.Set("Authorization", "Bearer "+w.token)
	return w.RoundTripper.RoundTrip(r)
}

// startClients has clients on the operator's machine write and read through db1 to db3. Nothing tells them when a node stops.
func (m *machines) startClients() *workload {
	trust, err := certs.ClientConfig(m.path(operator, "home/certs/ca.crt"))
	must(m.t, err)
	token, err := os.ReadFile(m.path(operator, "home/admin.token"))
	must(m.t, err)
	client := &http.Client{Timeout: slack(requestTimeout), Transport: withToken{
		&http.Transport{DialContext: m.dial, TLSClientConfig: trust, MaxIdleConnsPerHost: 64}, strings.TrimSpace(string(token)),
	}}
	c := newCluster(m.t)
	for _, name := range []string{"db1", "db2", "db3"} {
		p := &process{t: m.t, name: name, remote: "https://" + name + ":7070", client: client}
		p.serving.Store(true)
		c.nodes = append(c.nodes, p)
	}
	w := c.newWorkload().startClients()
	w.nodes[0].ask("CREATE LIVE SEGMENT just_hit AS register >= 0 AND content > 0")
	return w
}

// TestHandbook follows the handbook and the page on certificates from the first command to the last, under load where the cluster
// is meant to serve.
func TestHandbook(t *testing.T) {
	onlyInNamespaces(t)
	page := sectionsOf(t, "run-a-cluster.md")
	serving, restore := indexOf(t, page, "Back up every night"), indexOf(t, page, "Restore the cluster")
	m := startMachines(t, currentBinary(t), "db1", "db2", "db3", "db4")
	m.pack(currentBinary(t), "2")
	m.follow(page[:serving]...)
	if got := m.shell(`muster query --format csv -c "SHOW NODES"`); !strings.Contains(got, ",rack-of-db3\n") {
		t.Errorf("SHOW NODES lacks a zone:\n%s", got)
	}
	w := m.startClients()
	m.follow(page[serving:restore]...)
	m.follow(rollingUpgrade(t))
	m.follow(sectionsOf(t, "manage-certificates.md")...)
	w.check()
	w.wantNone(w.failedTwice)

	m.shell(`muster query --base shop -c "UPSERT CONTACT 'bob' SET country = 'DE'"
		muster admin backup --to /var/backups/muster/store
		muster query --base shop -c "DELETE CONTACT 'bob' NOW"`)
	m.follow(page[restore:]...) // it counts the contacts of the shop
	w.checkBatches(w.nodes[2])
	m.shell(`for n in $NODES; do ssh $n '! find /etc/muster -name "*ca.key" -o -name admin.token | grep .'; done`)
}

// oldCluster sets three machines up with the previous release. The operator has the new program already.
const oldCluster = `
export NODES="db1 db2 db3" MUSTER_URL=https://db1:7070,https://db2:7070,https://db3:7070
export MUSTER_CA=$PWD/certs/ca.crt MUSTER_TOKEN_FILE=$PWD/admin.token
muster admin certs --dir authority --for-servers certs --host db1,db2,db3
(umask 077; echo "mst_$(openssl rand -hex 32)" > admin.token)
for n in $NODES; do
  scp muster.deb $n:
  ssh $n dpkg -i muster.deb
  tar -c certs admin.token | ssh $n 'cd /etc/muster && tar -x && chown -R muster: certs admin.token'
  printf '%s\n' "data = /var/lib/muster" "http = 0.0.0.0:7070" "name = $n" "peer = $n:7201" "certs = /etc/muster/certs" \
    "admin-token-file = /etc/muster/admin.token" "$join" | ssh $n 'cat > /etc/muster/muster.conf'
  ssh $n systemctl start muster
  muster admin status --wait --timeout 5m --url https://$n:7070
  [ -n "$join" ] || muster admin init
  join="join = db1:7201"
done`

func TestHandbookUpgradesTheReleaseBefore(t *testing.T) {
	onlyInNamespaces(t)
	m := startMachines(t, currentBinary(t), "db1", "db2", "db3")
	m.pack(previousBinary(t), "1")
	m.shell(oldCluster)
	m.pack(currentBinary(t), "2")
	w := m.startClients()
	w.awaitVersion(catalog.FloorVersion)
	time.Sleep(10 * time.Second) // of writes that the new release has to read
	m.follow(rollingUpgrade(t))
	w.awaitVersion(replica.NewestVersion())
	time.Sleep(10 * time.Second) // and of writes under the new version
	w.check()
	w.wantNone(w.failedTwice)
	w.checkReplicas("COUNT IN SEGMENT just_hit")
	t.Log(m.shell("muster admin status --wait --timeout 1m; muster admin status")) // the second fails on any alarm
	t.Logf("99 %% of the requests were answered within %v, and all within %v", percentile(w.latencies, 99), percentile(w.latencies, 100))
}

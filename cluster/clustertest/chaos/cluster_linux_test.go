package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// cluster is the processes of one test.
type cluster struct {
	t                *testing.T
	dir, certs, logs string // the logs outlive a test that fails
	random           *rand.Rand
	network          *network
	direct           bool     // without proxies
	binary           string   // of new nodes, if it is not this tree's
	flags            []string // of every node

	mu    sync.Mutex // clients read nodes while the test adds one
	nodes []*process
}

// newCluster returns a cluster without nodes.
func newCluster(t *testing.T, flags ...string) *cluster {
	if testing.Short() {
		t.Skip("it starts processes")
	}
	seed := testseed.Draw(t)
	logs, err := os.MkdirTemp("", "muster-chaos-logs")
	must(t, err)
	c := &cluster{t: t, dir: t.TempDir(), certs: t.TempDir(), logs: logs, random: rand.New(rand.NewPCG(seed, 0)), network: newNetwork(), flags: flags}
	t.Cleanup(func() {
		if c.network.heal(); t.Failed() {
			t.Log("the logs are in", logs)
		} else {
			os.RemoveAll(logs)
		}
	})
	return c
}

// startCluster returns a cluster that has nothing left to move.
func startCluster(t *testing.T, nodes int, flags ...string) *cluster {
	c := newCluster(t, flags...)
	start(c.add())
	c.form(nodes)
	return c
}

// startServers is startCluster, except that one node stays a single server.
func startServers(t *testing.T, nodes int, flags ...string) *cluster {
	if nodes > 1 {
		return startCluster(t, nodes, flags...)
	}
	c := newCluster(t, flags...)
	start(c.add())
	return c
}

// faultInLog matches what no test may leave in a log. The last is an INTERNAL error of a statement, through whichever protocol.
var faultInLog = regexp.MustCompile(`(panic|DATA RACE|a statement failed).*`)

// add makes a node and does not start it.
func (c *cluster) add() *process {
	name := fmt.Sprint("n", len(c.nodes)+1)
	p := &process{t: c.t, name: name, binary: cmp.Or(c.binary, currentBinary(c.t)), data: filepath.Join(c.dir, name), log: filepath.Join(c.logs, name+".log")}
	p.host = fmt.Sprintf("127.%d.%d.%d", 1+rand.N(254), rand.N(256), 1+rand.N(254))
	proxy, err := net.Listen("tcp", p.host+proxyPort)
	must(c.t, err)
	go c.network.serve(proxy, p)
	c.t.Cleanup(func() {
		p.kill()
		proxy.Close()
		if log, _ := os.ReadFile(p.log); faultInLog.Match(log) {
			c.t.Errorf("%s has logged a fault: %.500s", name, faultInLog.Find(log))
		}
	})
	p.flags = append([]string{"--name", name, "--certs", c.certs, "--peer", p.host + peerPort, "--advertise", c.address(p)}, c.flags...)
	if len(c.nodes) == 0 {
		p.admin("certs", "--dir", c.certs)
	} else {
		p.flags = append(p.flags, "--join", c.address(c.serving()[0]))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes = append(c.nodes, p)
	return p
}

func (c *cluster) address(p *process) string {
	if c.direct {
		return p.host + peerPort
	}
	return p.host + proxyPort
}

// form makes a cluster of the one node that serves.
func (c *cluster) form(nodes int) {
	c.serving()[0].admin("init")
	var joining []*process
	for range nodes - 1 {
		joining = append(joining, c.add())
	}
	start(joining...)
	c.settle()
}

// restoreFolders kills all nodes, and gives them new folders with the newest backup of a store.
func (c *cluster) restoreFolders(store string) {
	plan := filepath.Join(c.t.TempDir(), "plan.json")
	var members []string
	for _, p := range c.nodes {
		p.kill()
		p.data += "-restored"
		members = append(members, p.name+"="+c.address(p))
	}
	if len(members) == 1 {
		c.nodes[0].admin("backup", "restore", "--from", store, "--data", c.nodes[0].data)
	} else {
		c.nodes[0].admin("backup", "plan", "--from", store, "--plan", plan, "--node", strings.Join(members, ","))
		for _, p := range c.nodes {
			p.admin("backup", "restore", "--from", store, "--plan", plan, "--name", p.name, "--data", p.data)
		}
	}
}

func (c *cluster) serving() []*process { return c.others(nil) }

// anyNode is for the goroutine of the test.
func (c *cluster) anyNode() *process { return c.nodes[c.random.IntN(len(c.nodes))] }

// others returns the nodes that serve, but for one.
func (c *cluster) others(but *process) []*process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.nodes), func(p *process) bool { return p == but || !p.serving.Load() })
}

func (c *cluster) named(name string) *process {
	c.t.Helper()
	i := slices.IndexFunc(c.nodes, func(p *process) bool { return p.name == name })
	if i < 0 {
		c.t.Fatalf("there is no node %q", name)
	}
	return c.nodes[i]
}

func (p *process) status() (st node.Status) {
	p.t.Helper()
	answer, err := p.get("/v1/cluster")
	must(p.t, err)
	must(p.t, json.Unmarshal([]byte(answer), &st))
	return st
}

// saveStatus puts what each node says of the cluster beside the logs of a test that has failed.
func (c *cluster) saveStatus() {
	if !c.t.Failed() {
		return
	}
	for _, p := range c.serving() {
		answer, _ := p.request(context.Background(), http.MethodGet, "/v1/cluster", nil, "")
		os.WriteFile(filepath.Join(c.logs, p.name+".json"), []byte(answer), 0o600)
	}
}

// settle waits until the nodes that serve are up and level, and nothing is left to move.
func (c *cluster) settle() (st node.Status) {
	c.t.Helper()
	eventually(c.t, "the cluster to settle", func() error {
		st = c.serving()[0].status()
		pending := slices.DeleteFunc(slices.Clone(st.Groups), func(g node.GroupStatus) bool { return g.Pending == "" })
		if !st.Settled && !st.Placed || slices.ContainsFunc(st.Nodes, func(n node.NodeStatus) bool { return n.Up != c.named(n.Name).alive() }) {
			return fmt.Errorf("%q %+v", st.Alarms, pending)
		}
		return nil
	})
	return st
}

// catalogLeader settles the cluster first. The node leads its share of the data groups too.
func (c *cluster) catalogLeader() *process {
	c.t.Helper()
	groups := c.settle().Groups
	return c.named(groups[len(groups)-1].Leader)
}

func groupsLedBy(st node.Status, p *process) (names []string) {
	for _, g := range st.Groups {
		if g.Leader == p.name {
			names = append(names, g.Name)
		}
	}
	return names
}

// demote has others lead all groups of a node.
func (c *cluster) demote(p *process) {
	others := c.others(p)
	for i, group := range groupsLedBy(c.settle(), p) {
		p.admin("transfer", group, others[i%len(others)].name)
	}
	if left := groupsLedBy(c.settle(), p); len(left) > 0 {
		c.t.Fatalf("%s still leads %v", p.name, left)
	}
}

// mostElections returns by how much the term of any group has risen.
func mostElections(before, after node.Status) (most int) {
	for i, g := range after.Groups {
		most = max(most, int(g.Term)-int(before.Groups[i].Term))
	}
	return most
}

package scenario

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica"
)

// servers are the nodes of a script. They stop and start together.
type servers struct {
	cluster   *clustertest.Cluster
	transport *http.Transport
	ports     []*port
	endUpkeep context.CancelFunc

	// These apply to the next start.
	folder string // in place of the first node's own
}

// port serves a node's HTTP at one URL through its restarts.
type port struct {
	url    string
	routes atomic.Pointer[http.Handler] // nil while the node is down
}

func (p *port) serve(w http.ResponseWriter, r *http.Request) {
	routes := p.routes.Load()
	if routes == nil {
		panic(http.ErrAbortHandler)
	}
	(*routes).ServeHTTP(w, r)
}

func (c *call) start() error {
	if c.servers != nil {
		return errors.New("start must be the first command")
	}
	nodes := c.number("nodes", 1)
	s := &servers{transport: &http.Transport{DialContext: fixture.NetworkOf(c.t).DialContext, DisableCompression: true}}
	for range nodes {
		p := new(port)
		p.url = fixture.NewReceiver(c.t, p.serve).URL
		s.ports = append(s.ports, p)
	}
	c.servers = s
	c.transport = s.transport
	c.inbox = newInbox(c.t)
	s.cluster = clustertest.Start(c.t, clustertest.Options{
		Nodes: nodes, Alone: nodes == 1, OnDisk: c.needsDisk, Receiver: c.inbox.receiver, Configure: s.configure,
	})
	s.connect()
	c.t.Cleanup(s.disconnect)
	const create = "CREATE BASE %s WITH (spread = %d, timezone = '%s')"
	return c.statement(fmt.Sprintf(create, defaultBase, c.number("spread", 1), cmp.Or(c.options["timezone"], "UTC")))
}

func (s *servers) configure(i int, cfg *node.Config) {
	cfg.Limits.SegmentSize = 64 << 10
	cfg.Disk = replica.DiskConfig{Ballast: -1, Free: func(string) (uint64, error) { return 1 << 40, nil }}
	if i == 0 {
		cfg.Dir = cmp.Or(s.folder, cfg.Dir)
	}
}

func (s *servers) connect() {
	ctx, cancel := context.WithCancel(context.Background())
	s.endUpkeep = cancel
	for i, p := range s.ports {
		service := s.cluster.Service(i)
		go service.Sources().Upkeep(ctx)
		p.routes.Store(new(httpd.New(service, httpd.Config{})))
	}
}

func (s *servers) disconnect() {
	s.endUpkeep()
	for _, p := range s.ports {
		p.routes.Store(nil)
	}
}

// onAll runs a step on all nodes at once, because a node that starts waits for the others.
func (s *servers) onAll(step func(node int)) {
	var running sync.WaitGroup
	for i := range s.ports {
		running.Go(func() { step(i) })
	}
	running.Wait()
}

func (c *call) startAgain() {
	s := c.servers
	s.onAll(s.cluster.Restart)
	for i := range s.ports {
		fixture.Await(c.t, "the node is ready", func() bool { return s.cluster.Node(i).Ready() == nil })
	}
	s.connect()
}

func (c *call) restart() error {
	s := c.servers
	s.disconnect()
	s.onAll(s.cluster.Stop)
	s.folder = ""
	if c.options["folder"] != "" {
		s.folder = c.absolute(c.options["folder"])
		c.check(os.CopyFS(s.folder, os.DirFS(s.cluster.Dir(0))))
	}
	c.startAgain()
	return nil
}

func (c *call) kill() error {
	c.servers.cluster.Crash(c.servers.cluster.Running(), c.servers.disconnect)
	c.startAgain()
	return nil
}

// searchDisks prints those words of the input that are in a file of any node.
func (c *call) searchDisks() error {
	var all []byte
	for i := range c.servers.ports {
		err := filepath.WalkDir(c.servers.cluster.Dir(i), func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				var content []byte
				content, err = os.ReadFile(path)
				all = append(all, content...)
			}
			if errors.Is(err, fs.ErrNotExist) { // the node has deleted it meanwhile
				return nil
			}
			return err
		})
		c.check(err)
	}
	for word := range strings.FieldsSeq(c.input) {
		if bytes.Contains(all, []byte(word)) {
			c.println(word)
		}
	}
	return nil
}

func (c *call) absolute(name string) string {
	path, err := filepath.Abs(name)
	c.check(err)
	return path
}

func (c *call) store() string { return c.absolute("store") }

func (c *call) backUp() error {
	done, err := c.client().BackupToStore(c.t.Context(), c.store(), false)
	if name := c.options["name"]; name != "" {
		c.backups[name] = done.ID
	}
	return err
}

// rollBack restores a base into the running server, and runs the RESUME statements that the restore prints.
func (c *call) rollBack() error {
	name := c.options["backup"]
	copyName := c.options["as"]
	done, err := c.client().RestoreOnline(c.t.Context(), client.OnlineRestore{
		From: c.store(), Backup: cmp.Or(c.backups[name], name), Base: c.base(), As: copyName, Replace: copyName == "",
	})
	c.printNotes(done.Warnings...)
	if copyName != "" {
		return err
	}
	for _, statement := range done.Resume {
		err = errors.Join(err, c.statement(statement))
	}
	return err
}

func (c *call) restore() error {
	c.servers.disconnect()
	c.servers.cluster.Restore(c.store())
	c.servers.folder = ""
	c.startAgain()
	return nil
}

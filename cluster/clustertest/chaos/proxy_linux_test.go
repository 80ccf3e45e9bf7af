package chaos

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// faults says what the proxies do to the traffic between nodes. The zero value does nothing.
type faults struct {
	// holds says whether bytes from one node to another are held back. They arrive late once it is over, as TCP sends them again.
	holds  func(from, to, dialler *process) bool
	delay  time.Duration // each way
	jitter time.Duration // at most so much more
}

// network is the proxies in front of the nodes' peer ports.
type network struct {
	identifying sync.Mutex

	mu      sync.Mutex
	changed *sync.Cond
	faults  faults
	nodes   []*process
	open    map[*connection]struct{}
}

type connection struct {
	near, far       net.Conn
	dialler, target *process
	identified      bool // the dialler was looked for; it is nil if it had closed its socket
	halfOpen        bool // nothing passes any more, and neither end is told
}

func newNetwork() *network {
	n := &network{open: map[*connection]struct{}{}}
	n.changed = sync.NewCond(&n.mu)
	return n
}

func (n *network) set(f faults) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults = f
	n.changed.Broadcast()
}

func (n *network) heal() { n.set(faults{}) }

func (n *network) isolate(p *process) {
	n.set(faults{holds: func(from, to, _ *process) bool { return from == p || to == p }})
}

// damage resets a share of the open connections, and leaves another share half open.
func (n *network) damage(r *rand.Rand, reset, halfOpen float64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.open {
		if draw := r.Float64(); draw < reset {
			for _, end := range []net.Conn{c.near, c.far} {
				end.(*net.TCPConn).SetLinger(0)
				end.Close()
			}
		} else if draw < reset+halfOpen {
			c.halfOpen = true
		}
	}
}

func (n *network) serve(l net.Listener, target *process) {
	n.mu.Lock()
	n.nodes = append(n.nodes, target)
	n.mu.Unlock()
	for {
		near, err := l.Accept()
		if err != nil {
			return
		}
		go n.forward(near, target)
	}
}

func (n *network) forward(near net.Conn, target *process) {
	defer near.Close()
	far, err := net.Dial("tcp", target.host+peerPort)
	if err != nil {
		return
	}
	defer far.Close()
	c := &connection{near: near, far: far, target: target}
	n.mu.Lock()
	n.open[c] = struct{}{}
	n.mu.Unlock()
	var both sync.WaitGroup
	both.Go(func() { n.pump(c, near, far) })
	n.pump(c, far, near)
	both.Wait()
	n.mu.Lock()
	delete(n.open, c)
	n.mu.Unlock()
}

func (n *network) pump(c *connection, from, to net.Conn) {
	buffer := make([]byte, 64<<10)
	for {
		size, err := from.Read(buffer)
		if delay, passes := n.await(c, to); passes {
			time.Sleep(delay)
			if to.Write(buffer[:size]); err != nil {
				to.Close()
			}
		}
		if err != nil {
			return
		}
	}
}

// await returns when bytes towards one end of a connection are not held back.
func (n *network) await(c *connection, towards net.Conn) (delay time.Duration, passes bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for n.faults.holds != nil {
		if !c.identified {
			n.mu.Unlock()
			n.identify(c)
			n.mu.Lock()
			continue
		}
		from, to := c.dialler, c.target
		if towards == c.near {
			from, to = to, from
		}
		if c.dialler != nil && !n.faults.holds(from, to, c.dialler) {
			break
		}
		n.changed.Wait()
	}
	return n.faults.delay + rand.N(n.faults.jitter+1), !c.halfOpen
}

// identify finds who dialled a connection. That takes milliseconds, so it is done for all new ones, while the others flow.
func (n *network) identify(wanted *connection) {
	n.identifying.Lock()
	defer n.identifying.Unlock()
	if wanted.identified {
		return
	}
	time.Sleep(30 * time.Millisecond) // more will come
	n.mu.Lock()
	nodes, open := n.nodes, slices.Collect(maps.Keys(n.open))
	n.mu.Unlock()
	owners := socketOwners(nodes)
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range open {
		c.dialler, c.identified = cmp.Or(c.dialler, owners[[2]string{procAddress(c.near.RemoteAddr()), procAddress(c.near.LocalAddr())}]), true
	}
}

// socketOwners returns the nodes by the local and remote addresses of their sockets. The bytes do not tell: they are TLS.
func socketOwners(nodes []*process) map[[2]string]*process {
	owners := map[string]*process{}
	for _, p := range nodes {
		descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.pid.Load()))
		for _, fd := range descriptors {
			file, _ := os.Readlink(fd)
			owners[file] = p
		}
	}
	diallers := map[[2]string]*process{}
	for range 2 { // the table may skip a socket while others come and go
		table, _ := os.ReadFile("/proc/net/tcp")
		for line := range strings.Lines(string(table)) {
			if f := strings.Fields(line); len(f) > 9 {
				diallers[[2]string{f[1], f[2]}] = owners["socket:["+f[9]+"]"]
			}
		}
	}
	return diallers
}

func procAddress(a net.Addr) string {
	tcp := a.(*net.TCPAddr)
	return fmt.Sprintf("%08X:%04X", binary.NativeEndian.Uint32(tcp.IP.To4()), tcp.Port)
}

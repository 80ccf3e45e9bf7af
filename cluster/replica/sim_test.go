package replica

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/storage/testseed"
)

// sized returns the size of a test: short, or long with MUSTER_CHAOS=1.
func sized(short, long int) int {
	if os.Getenv("MUSTER_CHAOS") == "1" {
		return long
	}
	return short
}

// sideBySide runs the long form of a test beside others: it waits much for the disk, and its time is virtual.
func sideBySide(t *testing.T) {
	if os.Getenv("MUSTER_CHAOS") == "1" {
		t.Parallel()
	}
}

// sim is a group of three voters in virtual time, with the timers of production.
type sim struct {
	*testing.T
	simOptions
	network *simNetwork
	nodes   []*simNode
	random  *rand.Rand
	written int

	mu    sync.Mutex
	acked []string
}

type simOptions struct {
	disk      bool
	configure func(*Config)
}

type simNode struct {
	name, id, dir string
	network       *peer.Network
	peers         *Peers
	files         *faultFS
	journal       *journal
	group         atomic.Pointer[Group] // the last one that was opened
	reached       uint64                // Config.Reached of the next start
	fatal         atomic.Bool
}

func (n *simNode) g() *Group { return n.group.Load() }

var (
	inMemory = simOptions{}
	onDisk   = simOptions{disk: true}
)

// simulate runs a test, which also fails if it leaves a goroutine behind. The seed repeats its faults, not the order of goroutines.
func simulate(t *testing.T, options simOptions, test func(*sim)) {
	seed := testseed.Draw(t)
	synctest.Test(t, func(t *testing.T) {
		s := &sim{T: t, simOptions: options, network: newSimNetwork(seed), random: rand.New(rand.NewPCG(seed, 0))}
		defer s.close()
		s.start(s.addNode(), func(c *Config) { c.Join = false })
		s.join(s.addNode())
		s.join(s.addNode())
		test(s)
	})
}

func (s *sim) close() {
	s.network.heal()
	for _, n := range s.nodes {
		if n.g() != nil {
			n.g().Close()
		}
		n.network.Close()
	}
	time.Sleep(time.Minute)
}

func (s *sim) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// within waits for a condition.
func (s *sim) within(limit time.Duration, what string, condition func() bool) {
	s.Helper()
	if !poll(s.Context(), limit, condition) {
		for _, n := range s.nodes {
			if g := n.g(); g != nil {
				s.Logf("%s: term %d, leader %q, %+v, %v", n.id, g.Term(), g.Leader(), g.Stats(), g.Err())
			}
		}
		s.Fatalf("not within %s: %s", limit, what)
	}
}

func (s *sim) addNode() *simNode {
	name := fmt.Sprint("n", len(s.nodes)+1)
	n := &simNode{name: name, id: name}
	if s.disk {
		n.dir = s.TempDir()
	}
	n.network = peer.New(peer.Config{
		Node: name, Cluster: func() string { return "sim" }, Address: func(node string) string { return node },
		Dial: func(_ context.Context, to string) (net.Conn, error) { return s.network.dial(name, to) },
	})
	n.peers = NewPeers(n.network)
	go n.network.Serve(s.network.listen(name))
	s.nodes = append(s.nodes, n)
	return n
}

func (s *sim) open(n *simNode, edits ...func(*Config)) error {
	n.journal, n.files = new(journal), newFaultFS()
	n.fatal.Store(false)
	cfg := Config{
		Name: "t", Dir: n.dir, NodeID: n.id, Peers: n.peers, Join: true, StateMachine: n.journal, Reached: n.reached, vfs: n.files,
		Fatal: func(error) { n.fatal.Store(true) }, Limits: Limits{SegmentSize: 16 << 10},
		Logger: slog.New(slog.NewTextHandler(s.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})).With("replica", n.id),
	}
	cfg.Behaviours = withParts()
	if s.configure != nil {
		s.configure(&cfg)
	}
	for _, edit := range edits {
		edit(&cfg)
	}
	g, err := Open(cfg)
	if err == nil {
		n.group.Store(g)
	}
	return err
}

func (s *sim) start(n *simNode, edits ...func(*Config)) {
	s.Helper()
	s.must(s.open(n, edits...))
}

func (s *sim) stop(n *simNode) {
	s.Helper()
	s.must(n.g().Close())
	n.reached = n.g().Reached()
}

func (s *sim) join(n *simNode, edits ...func(*Config)) {
	s.Helper()
	s.start(n, edits...)
	s.must(enlist(s.Context(), s.leader().g(), n.id))
}

// enlist makes a replica a learner, and a voter when it has caught up.
func enlist(ctx context.Context, leader *Group, id string) error {
	if err := leader.AddLearner(ctx, id, 0); err != nil {
		return err
	}
	if !poll(ctx, 10*time.Second, func() bool { return memberOf(leader, id).CaughtUp }) {
		return fmt.Errorf("%s does not catch up: %+v", id, memberOf(leader, id))
	}
	return leader.Promote(ctx, id, 0)
}

func memberOf(g *Group, id string) Member {
	list, _, _ := g.Members()
	for _, m := range list {
		if m.ID == id {
			return m
		}
	}
	return Member{}
}

// rebuild replaces a replica by an empty one, as a node does after damage.
func (s *sim) rebuild(n *simNode, edits ...func(*Config)) {
	s.Helper()
	n.g().Close()
	s.must(s.leader().g().Remove(s.Context(), n.id, 0))
	s.must(os.RemoveAll(n.dir))
	n.id, n.reached = fmt.Sprint(n.name, "/", s.random.Uint32()), 0
	s.join(n, edits...)
}

// leader waits for a node to lead that is none of some.
func (s *sim) leader(except ...*simNode) (leader *simNode) {
	s.Helper()
	s.within(20*time.Second, "a leader", func() bool {
		leader = s.leading(except...)
		return leader != nil
	})
	return leader
}

func (s *sim) leading(except ...*simNode) (leader *simNode) {
	for _, n := range s.others(except...) {
		if g := n.g(); g != nil && g.Leads() && (leader == nil || g.Term() > leader.g().Term()) {
			leader = n
		}
	}
	return leader
}

func (s *sim) others(except ...*simNode) []*simNode {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n *simNode) bool { return slices.Contains(except, n) })
}

func (s *sim) follower() *simNode { return s.others(s.leader())[s.random.IntN(2)] }

func (s *sim) acknowledge(payload string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.acked = append(s.acked, payload)
}

func (s *sim) acknowledged() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.acked
}

// write has a leader commit entries one by one.
func (s *sim) write(leader *simNode, entries int) {
	s.Helper()
	for range entries {
		s.written++
		payload := fmt.Sprint("entry ", s.written, ".")
		add(s.T, leader.g(), payload)
		s.acknowledge(payload)
	}
}

// strand cuts the leader off with entries in its log that will never be committed.
func (s *sim) strand(entries int) *simNode {
	s.Helper()
	old := s.leader()
	s.settle()
	s.network.isolate(old.name)
	for i := range entries {
		_, err := old.g().ProposeAsync(s.Context(), Proposal{Kind: kindAdd, Payload: fmt.Append(nil, "stranded ", i)})
		s.must(err)
	}
	old.g().flush()
	s.leader(old)
	return old
}

// load runs producers that send each batch to any node until one acknowledges it.
func (s *sim) load(producers int, pause time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var wg sync.WaitGroup
	for range producers {
		seed := s.random.Uint64()
		random, producer := rand.New(rand.NewPCG(seed, 0)), command.Producer{}
		copy(producer.ID[:], fmt.Sprintf("%016x", seed))
		wg.Go(func() {
			for sleep(ctx, time.Duration(random.Int64N(int64(pause)))) {
				payload := fmt.Sprintf("%s %d", producer.ID, producer.Seq)
				g := s.nodes[random.IntN(len(s.nodes))].g()
				if res, err := g.Propose(ctx, Proposal{Kind: kindAdd, Payload: []byte(payload), Producer: producer}); err == nil && res.Err == nil {
					s.acknowledge(payload)
					producer.Seq++
				}
			}
		})
	}
	return func() { cancel(); wg.Wait() }
}

// settle holds what must be true after every fault: all replicas come to the same state, which has each acknowledged entry, and no
// entry twice.
func (s *sim) settle() {
	s.Helper()
	s.leader()
	s.within(10*time.Second, "all replicas have applied the leader's log", func() bool {
		leader := s.leading()
		return leader != nil && !slices.ContainsFunc(s.nodes, func(n *simNode) bool {
			return n.g().Applied() != leader.g().raft.LastIndex() || n.g().Leader() != leader.id
		})
	})
	entries, seen := s.nodes[0].journal.list(), map[string]bool{}
	for _, n := range s.nodes {
		if got := n.journal.list(); !slices.Equal(got, entries) {
			s.Fatalf("the replicas differ: %s has %d entries, %s has %d", n.id, len(got), s.nodes[0].id, len(entries))
		}
	}
	for _, e := range entries {
		if seen[e] {
			s.Fatalf("%q took effect twice", e)
		}
		seen[e] = true
	}
	for _, e := range s.acknowledged() {
		if !seen[e] {
			s.Fatalf("%q was acknowledged and is lost", e)
		}
	}
}

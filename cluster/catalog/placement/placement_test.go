package placement

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// model is a cluster in which raft does what the steps say. A replica needs a few rounds to catch up.
type model struct {
	t      *testing.T
	random *rand.Rand
	table  *Table
	o      Observation
	built  map[string]bool // by group and replica
	nodes  int
}

func newModel(t *testing.T, seed uint64, voters, nodes int) *model {
	m := &model{t: t, random: rand.New(rand.NewPCG(seed, 0)), nodes: 1, built: map[string]bool{}}
	m.table = New("c", voters, Node{ID: "n1", Name: "n1", Address: "a1"})
	m.o.Up, m.o.Lost = map[string]bool{"n1": true}, map[string]bool{}
	for group := range Groups {
		m.o.Groups[group].Members, m.built[GroupName(group)+"n1"] = []Member{{ID: "n1", Voter: true}}, true
	}
	for m.nodes < nodes {
		m.join()
	}
	m.settle()
	return m
}

func nodeOf(replica string) string { return strings.Split(replica, "/")[0] }

func (m *model) join() {
	m.nodes++
	id := fmt.Sprint("n", m.nodes)
	if err := m.table.Join(Node{ID: id, Name: id, Address: "a" + id}); err != nil {
		m.t.Fatal(err)
	}
	m.o.Up[id] = true
}

// observe fails if a group has lost its quorum. At most one replica of a group fails at a time, so only a step can have caused that.
func (m *model) observe() {
	for group := range Groups {
		g := &m.o.Groups[group]
		g.Open, g.Committed = nil, true
		for _, r := range m.table.Groups[group].Replicas {
			if m.o.Up[r.Node] && !slices.Contains(g.Broken, r.ID) {
				g.Open = append(g.Open, r.ID)
			}
		}
		for i, member := range g.Members {
			key := GroupName(group) + member.ID
			if member.Voter && !m.built[key] {
				m.t.Fatalf("%s votes in %s before it has caught up", member.ID, GroupName(group))
			}
			m.built[key] = m.built[key] || m.random.IntN(3) == 0
			g.Members[i].CaughtUp = m.built[key] && slices.Contains(g.Open, member.ID)
		}
		fit := func(m Member) bool { return m.Voter && m.CaughtUp }
		if count(g.Members, fit) < majority(count(g.Members, func(m Member) bool { return m.Voter })) {
			m.t.Fatalf("%s has no quorum: %+v", GroupName(group), g.Members)
		}
		if leader := g.member(g.Leader); leader == nil || !fit(*leader) {
			g.Leader = find(g.Members, fit).ID
		}
	}
}

func (m *model) round() {
	m.observe()
	m.table.Plan(&m.o)
	for _, s := range m.table.Steps(&m.o) {
		switch g := &m.o.Groups[s.Group]; {
		case s.Replica == g.Leader:
			m.t.Fatalf("the step %+v is about the leader", s)
		case m.random.IntN(5) == 0: // the step is lost
		case s.Action == AddLearner:
			g.Members = append(g.Members, Member{ID: s.Replica})
		case s.Action == Transfer:
			g.Leader = s.Replica
		case s.Action == Remove:
			g.Members = slices.DeleteFunc(g.Members, func(m Member) bool { return m.ID == s.Replica })
			if m.random.IntN(3) > 0 { // else its answer is lost
				m.table.Groups[s.Group].Forget(s.Replica)
			}
		default:
			g.member(s.Replica).Voter = s.Action == Promote
		}
	}
}

func (m *model) settle() {
	m.t.Helper()
	var pending string
	for range 500 {
		before := m.table.Clone()
		m.round()
		pending = ""
		for group := range Groups {
			pending += m.table.Pending(group, &m.o)
		}
		if pending == "" && reflect.DeepEqual(before, m.table) {
			return
		}
	}
	m.t.Fatalf("it does not settle: %s\n%+v", pending, m.table)
}

func (m *model) anyNode() string { return m.table.Nodes[m.random.IntN(len(m.table.Nodes))].ID }

func TestLoadsAreLevel(t *testing.T) {
	for _, voters := range []int{3, 5} {
		m := newModel(t, 1, voters, voters)
		for m.nodes < 9 {
			made := m.table.Made
			m.join()
			m.settle()
			var loads, leads []int
			for _, n := range m.table.Nodes {
				loads, leads = append(loads, m.table.load(n.ID)), append(leads, m.table.leads(n.ID))
			}
			if moved := int(m.table.Made - made); slices.Max(loads)-slices.Min(loads) > 1 || slices.Max(leads)-slices.Min(leads) > 2 || moved > slices.Max(loads)+2 {
				t.Errorf("%d voters on %d nodes: %d moves gave the loads %v and the leaders %v", voters, m.nodes, moved, loads, leads)
			}
		}
	}
}

func TestSecondNodeGetsNoVote(t *testing.T) {
	if m := newModel(t, 1, 3, 2); m.table.load("n2") != 0 || m.table.Groups[Meta].voters() != 1 {
		t.Errorf("%+v", m.table)
	}
}

func TestRemovalKeepsAQuorum(t *testing.T) {
	m := newModel(t, 1, 3, 3)
	m.o.Up["n3"] = false
	if m.table.SetState("n2", Removing, &m.o) == nil {
		t.Fatal("one of two nodes that are up was removed")
	}
	if err := m.table.SetState("n3", Removing, &m.o); err != nil {
		t.Fatal(err)
	}
	if m.settle(); m.table.SetState("n2", Draining, &m.o) == nil || m.table.Join(Node{ID: "n3"}) == nil {
		t.Errorf("a second node left, or the removed one came back: %+v", m.table)
	}
}

func TestNodeThatDiesWhileJoiningCanBeRemoved(t *testing.T) {
	m := newModel(t, 1, 3, 3)
	m.join()
	m.round()
	m.o.Up["n4"] = false
	if err := m.table.SetState("n4", Removing, &m.o); err != nil {
		t.Fatal(err)
	}
	if m.settle(); len(m.table.Nodes) != 3 {
		t.Errorf("%+v", m.table.Nodes)
	}
}

// TestRandomOperations: whatever an operator does, and whenever one node fails meanwhile, every group keeps a quorum and ends with
// three voters.
func TestRandomOperations(t *testing.T) {
	for _, seed := range testseed.Several(t, testseed.Rounds(40)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			m := newModel(t, seed, 3, 4)
			for range 8 {
				m.disturb()
				m.settle()
				for group, g := range m.o.Groups {
					if count(g.Members, func(x Member) bool { return x.Voter && m.table.Node(nodeOf(x.ID)).State == Active }) != 3 {
						t.Fatalf("%s has %+v", GroupName(group), g.Members)
					}
				}
			}
		})
	}
}

func (m *model) disturb() {
	switch group := m.random.IntN(Groups); m.random.IntN(4) {
	case 0:
		g := &m.o.Groups[group%Meta]
		g.Broken = append(g.Broken, g.Members[m.random.IntN(3)].ID)
		return
	case 1:
		for m.table.Move(group, m.anyNode(), m.anyNode(), &m.o) != nil {
		}
	default:
		m.join()
		if err := m.table.SetState(m.anyNode(), []State{Draining, Removing}[m.random.IntN(2)], &m.o); err != nil {
			m.t.Fatal(err)
		}
	}
	for range m.random.IntN(12) {
		m.round()
	}
	dead := m.anyNode()
	m.o.Up[dead], m.o.Lost[dead] = false, m.random.IntN(2) == 0
	for range 30 {
		m.round()
	}
	m.o.Up[dead], m.o.Lost[dead] = true, false
}

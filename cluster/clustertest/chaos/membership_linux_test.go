package chaos

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
)

func voters(g node.GroupStatus) (names []string) {
	for _, r := range g.Replicas {
		if r.Voter {
			names = append(names, r.Node)
		}
	}
	return names
}

// logged counts a text in the logs of all nodes.
func (c *cluster) logged(text string) (times int) {
	for _, p := range c.nodes {
		log, _ := os.ReadFile(p.log)
		times += strings.Count(string(log), text)
	}
	return times
}

func TestFault20KillDuringAMove(t *testing.T) {
	long(t)
	sideBySide(t)
	w := startCluster(t, 4).newWorkload().startClients()
	steps, roles := []string{"order", "add learner", "promote", "transfer", "remove"}, []string{"source", "target", "reconciler"}
	cases := w.random.Perm(len(steps) * len(roles))
	for _, i := range cases[:min(len(cases), scaled(len(cases)))] {
		step, role := steps[i/len(roles)], roles[i%len(roles)]
		group := w.settle().Groups[i]
		source := w.named(group.Leader)
		target := w.nodes[slices.IndexFunc(w.nodes, func(p *process) bool { return !slices.Contains(voters(group), p.name) })]
		victim := map[string]*process{"source": source, "target": target, "reconciler": w.catalogLeader()}[role]
		t.Logf("%s moves from %s to %s; the %s dies after the step %q", group.Name, source.name, target.name, role, step)

		line := fmt.Sprintf(`"group":%q,"step":%q`, group.Name, step)
		before, ordered := w.logged(line), time.Now()
		source.admin("move", group.Name, source.name, target.name)
		for ; step != "order" && w.logged(line) == before; time.Sleep(2 * time.Millisecond) {
			if time.Since(ordered) > time.Minute {
				t.Fatal("the step was not logged")
			}
		}
		victim.kill()
		survivor := w.serving()[0]
		w.awaitWrites(survivor)
		if now := voters(survivor.status().Groups[i]); len(now) < 3 {
			t.Errorf("only %v vote during the move", now)
		}
		start(victim)
		if now := voters(w.settle().Groups[i]); len(now) != 3 || !slices.Contains(now, target.name) || slices.Contains(now, source.name) {
			t.Fatalf("%v vote after the move", now)
		}
	}
	w.check()
}

// remove takes a node out of the cluster, and first out of the clients' list.
func (c *cluster) remove(p *process) {
	c.t.Helper()
	p.serving.Store(false)
	c.serving()[0].admin("remove", p.name)
	eventually(c.t, p.name+" to be gone", func() error {
		if st := c.serving()[0].status(); slices.ContainsFunc(st.Nodes, func(n node.NodeStatus) bool { return n.Name == p.name }) {
			return fmt.Errorf("%+v", st)
		}
		return nil
	})
}

func (p *process) wantRefusal(reason string, args ...string) {
	p.t.Helper()
	if out, err := p.run(args...); err == nil || !strings.Contains(out, reason) {
		p.t.Fatalf("muster %v must be refused with %q, and says: %s", args, reason, out)
	}
}

func TestFault21RemoveNodes(t *testing.T) {
	long(t)
	sideBySide(t)
	w := startCluster(t, 4).newWorkload().startClients()
	leader := w.catalogLeader()
	w.remove(leader)
	w.overwrite(w.serving()[0])
	w.sendAll(leader, time.Second, append(w.allReads(), w.unkeyedBatch)) // it must answer rightly or not at all
	leader.stop()

	dead := w.catalogLeader()
	dead.kill()
	left := w.serving()
	w.awaitWrites(left[0])
	left[0].wantRefusal("quorum", "admin", "remove", left[1].name)
	w.remove(dead)
	left[0].wantRefusal("quorum", "admin", "remove", left[1].name)

	w.overwrite(left[0])
	dead.launch() // with a folder in which it is a member
	start(w.add())
	w.settle()
	if n := w.sendAll(dead, time.Second, append(w.allReads(), w.unkeyedBatch)); n > 0 {
		t.Errorf("a removed node answered %d requests", n)
	}
	w.check()
}

func TestFault22RecoverALostQuorum(t *testing.T) {
	long(t)
	sideBySide(t)
	w := startCluster(t, 3).newWorkload().startClients()
	time.Sleep(2 * time.Second)
	w.check() // the survivor knows of every commit, so nothing may be lost
	survivor := w.nodes[1]
	w.nodes[0].kill()
	w.nodes[2].kill()
	if err := w.keyedBatch(wideBatch)(t.Context(), survivor); !strings.Contains(fmt.Sprint(err), "group") {
		t.Errorf("a write without a quorum must fail and name a group: %v", err)
	}
	survivor.kill()
	if said := survivor.admin("recover", "--data", survivor.data, "--yes"); !strings.Contains(said, "lost") {
		t.Errorf("recover does not warn of losses: %s", said)
	}
	survivor.flags = survivor.flags[:slices.Index(survivor.flags, "--join")]
	start(survivor)
	w.startClients()
	w.form(3)
	w.nodes[0].launch() // a node of the old cluster must not disturb the new one
	w.keepWriting(survivor, 4*time.Second, 5*time.Second)
	w.check()
}

func TestFault25AddDrainRemove(t *testing.T) {
	long(t)
	sideBySide(t)
	w := startCluster(t, 3).newWorkload().startClients()
	start(w.add())
	if n := w.settle().Nodes[3]; n.Replicas != 12 {
		t.Errorf("the new node has %d of 48 replicas", n.Replicas)
	}
	first := w.nodes[0]
	first.admin("drain", first.name)
	first.admin("status", "--wait")
	if n := first.status().Nodes[0]; n.Replicas != 0 {
		t.Errorf("the drained node has %d replicas", n.Replicas)
	}
	must(t, w.count(t.Context(), first))
	w.remove(first)
	first.stop()
	w.check()
	w.wantNone(w.failedTwice)
}

package placement

import (
	"fmt"
	"strings"
	"testing"
)

// inZones gives the nodes the zones that the letters name, in order.
func (m *model) inZones(zones string) *model {
	for i := range m.table.Nodes {
		m.table.Nodes[i].Zone = zones[i : i+1]
	}
	m.settle()
	return m
}

func (m *model) wantCritical(want int) {
	m.t.Helper()
	got := 0
	for group := range Groups {
		if m.table.CriticalZone(group) != "" {
			got++
		}
	}
	if got != want {
		m.t.Fatalf("%d groups have a majority in one zone, want %d: %+v", got, want, m.table)
	}
}

func TestNoZoneHasAMajority(t *testing.T) {
	for _, c := range []struct {
		zones            string
		voters, critical int
	}{{"aabc", 3, 0}, {"aaabbc", 3, 0}, {"aabbcc", 3, 0}, {"aaabbcc", 5, 0}, {"aabb", 3, Groups}} {
		m := newModel(t, 1, c.voters, len(c.zones)).inZones(c.zones)
		m.wantCritical(c.critical)
		for i, n := range m.table.Nodes[1:] {
			if before := m.table.Nodes[i]; before.Zone == n.Zone && max(m.table.load(n.ID)-m.table.load(before.ID), m.table.load(before.ID)-m.table.load(n.ID)) > 1 {
				t.Errorf("%s: %s has %d replicas, and %s %d", c.zones, before.ID, m.table.load(before.ID), n.ID, m.table.load(n.ID))
			}
		}
	}
}

func TestZonesOutlastChanges(t *testing.T) {
	m := newModel(t, 2, 3, 4).inZones("abcc")
	made := m.table.Made
	if err := m.table.SetState("n3", Draining, &m.o); err != nil {
		t.Fatal(err)
	}
	m.settle()
	if m.wantCritical(0); m.table.Made-made != Meta/2 {
		t.Errorf("%d replicas were made to move %d", m.table.Made-made, Meta/2)
	}
	if err := m.table.SetState("n3", Active, &m.o); err != nil {
		t.Fatal(err)
	}
	m.o.Up["n1"], m.o.Lost["n1"] = false, true
	m.settle()
	m.wantCritical(Groups)
	m.o.Up["n1"], m.o.Lost["n1"] = true, false
	m.settle()
	m.wantCritical(0)
	spare := m.table.candidates(&m.table.Groups[0], &m.o)[0]
	if err := m.table.Move(0, "n1", spare, &m.o); !strings.Contains(fmt.Sprint(err), "zone c") {
		t.Errorf("a move into a zone that has a voter: %v", err)
	}
}

func TestSuccessorTakesNameAndAddress(t *testing.T) {
	m := newModel(t, 3, 3, 3)
	m.table.Nodes[2].Name = "third"
	successor := Node{ID: "new", Name: "third", Address: "an3"}
	if m.o.Up["n3"] = false; m.table.Join(successor) == nil {
		t.Fatal("two nodes have one name")
	}
	for range 2 { // the answer to the first may be lost
		if err := m.table.Vacate(successor, &m.o); err != nil {
			t.Fatal(err)
		}
		if err := m.table.Join(successor); err != nil {
			t.Fatal(err)
		}
	}
	m.o.Up["new"] = true
	if m.settle(); len(m.table.Nodes) != 3 || m.table.named("third").ID != "new" || m.table.load("new") != Meta {
		t.Errorf("%+v", m.table)
	}
}

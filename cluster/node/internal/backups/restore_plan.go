package backups

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/cluster/node/internal/membership"
	"github.com/musterdb/muster/cluster/replica"
)

// A backup is restored into several nodes by a plan, which is made once and copied to each machine. There each replica of a group
// begins with the same image and the same members, so no node needs more than its own groups. A plan has a cluster id of its own,
// so the folders of two plans refuse each other as those of any two clusters do.

// RestorePlan says which backup becomes which cluster.
type RestorePlan struct {
	content planContent
}

type planContent struct {
	Backup    string           `json:"backup"`
	Base      *string          `json:"base,omitempty"`
	Format    int              `json:"format"` // of the data folders
	Placement *placement.Table `json:"placement"`
	// Checksum is of the rest. Replicas that began with different states under one cluster id would not notice.
	Checksum string `json:"checksum,omitempty"`
}

func (c planContent) checksum() string {
	c.Checksum = ""
	text, _ := json.Marshal(c) // texts and numbers
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// PlannedNode is a node of the cluster that a backup is restored into. Address is that of its peer listener; Zone may be empty.
type PlannedNode struct{ Name, Address, Zone string }

// PlanRestore spreads the groups of a backup over some nodes. If base is not nil, only that one is restored.
func PlanRestore(m *backup.Manifest, base *string, voters int, nodes []PlannedNode) (*RestorePlan, error) {
	if err := membership.CheckVoters(voters); err != nil {
		return nil, err
	}
	members := make([]placement.Node, len(nodes))
	for i, n := range nodes {
		members[i] = placement.Node{ID: uuid.NewString(), Name: n.Name, Address: n.Address, Zone: n.Zone}
	}
	t, err := placement.Spread(uuid.NewString(), voters, members)
	if err != nil {
		return nil, err
	}
	// No node serves until the catalog's leader has repeated the erasures and cleared this.
	t.Restoring = true
	c := planContent{Backup: m.ID, Base: base, Format: datadir.NewestFormat(), Placement: t}
	c.Checksum = c.checksum()
	return &RestorePlan{c}, nil
}

// Encode returns the text that ReadRestorePlan reads. It has no secrets.
func (p *RestorePlan) Encode() []byte {
	text, _ := json.MarshalIndent(p.content, "", " ") // texts and numbers
	return append(text, '\n')
}

// ReadRestorePlan reads a plan that this release has made.
func ReadRestorePlan(text []byte) (*RestorePlan, error) {
	var c planContent
	switch err := json.Unmarshal(text, &c); {
	case err != nil || c.Placement == nil:
		return nil, errors.New("it is not a plan of a restore; muster admin backup plan makes one")
	case c.Format != datadir.NewestFormat():
		return nil, fmt.Errorf("the plan is for data format %d, and this Muster writes format %d; use one release for the plan and all nodes", c.Format, datadir.NewestFormat())
	case c.Checksum != c.checksum():
		return nil, errors.New("the plan was changed after it was made; make a new one, and restore all nodes by that")
	}
	return &RestorePlan{c}, nil
}

// Backup returns the id of the backup.
func (p *RestorePlan) Backup() string { return p.content.Backup }

// Base returns the name of the only base that the plan restores, nil if it restores all.
func (p *RestorePlan) Base() *string { return p.content.Base }

// Groups returns the names of the data groups that the node with a name gets.
func (p *RestorePlan) Groups(name string) (groups []string) {
	t := p.content.Placement
	if n, err := t.Find(name); err == nil {
		for group := range placement.Meta {
			if t.Groups[group].On(n.ID) != nil {
				groups = append(groups, placement.GroupName(group))
			}
		}
	}
	return groups
}

// Restore writes the folder of the node with a name, and returns that node. It reads only the catalog and that node's groups. The
// cluster serves once all its nodes run and it has erased the contacts that were erased after the backup.
func (p *RestorePlan) Restore(ctx context.Context, store *backup.Store, name, dir string) (PlannedNode, error) {
	c := p.content
	self, err := c.Placement.Find(name)
	if err != nil {
		return PlannedNode{}, err
	}
	m, err := store.Manifest(ctx, c.Backup)
	if err != nil {
		return PlannedNode{}, err
	}
	r, err := newRestoration(ctx, store, m)
	if err == nil {
		err = r.openCatalog(ctx)
	}
	if err == nil && c.Base != nil {
		err = r.keepOnly(ctx, *c.Base)
	}
	if err != nil {
		return PlannedNode{}, err
	}
	r.assignment = assignment{c.Placement, self.ID}
	r.format = c.Format
	r.cat.BeginCluster(c.Placement)
	r.files = slices.DeleteFunc(r.files, func(f backup.StoredFile) bool { return !r.assignment.holds(f.Group) })
	return PlannedNode{self.Name, self.Address, self.Zone}, r.write(ctx, dir)
}

// assignment says which node of which cluster a restored folder is for. The zero value is a node that is alone.
type assignment struct {
	table *placement.Table
	node  string
}

// replicaID returns the id of the folder's replica of a group. It is empty if there is none, or the node is alone.
func (s assignment) replicaID(group int) string {
	if s.table == nil {
		return ""
	}
	return datadir.ReplicasOn(s.table, s.node)[group]
}

func (s assignment) holds(name string) bool {
	group, err := placement.FindGroup(name)
	return s.table == nil || err == nil && s.replicaID(group) != ""
}

func (s assignment) members(group int) (all []replica.Member) {
	for _, r := range s.table.Groups[group].Replicas {
		all = append(all, replica.Member{ID: r.ID, Voter: r.Role == placement.Voter})
	}
	return all
}

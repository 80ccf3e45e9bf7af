package catalog

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The operations that bring a base from a backup into a running cluster, in their order. No request sees the base before it is published.
const (
	OpBeginRestore   Op = "begin_restore"   // reserves its ids, under which its shards can be filled
	OpStageRestore   Op = "stage_restore"   // adds a piece of the image of a Rebased catalog
	OpInstallRestore Op = "install_restore" // makes that a base with a hidden name, in which erasures can be repeated
	OpPublishRestore Op = "publish_restore" // gives it the command's NewName
	OpAbortRestore   Op = "abort_restore"
)

var restoreOps = []Op{OpBeginRestore, OpStageRestore, OpInstallRestore, OpPublishRestore, OpAbortRestore}

// RestoreChange is one step of the restore of the command's base.
type RestoreChange struct {
	Node  string `json:"node,omitempty"`  // OpBeginRestore
	Piece []byte `json:"piece,omitempty"` // OpStageRestore
	// The rest is for OpPublishRestore.
	Replaces schema.BaseID `json:"replaces,omitempty"` // the base that has the name, and is dropped
	// FrozenAt, unless it is 0, is the version that its schema must still have, because the restore is meant to lose no write.
	FrozenAt uint64 `json:"frozen_at,omitempty"`
	// LedgerBytes is how much of the ledger of erasures was repeated. The command fails with ErrStale if there is more.
	LedgerBytes int `json:"ledger_bytes,omitempty"`
	// Defined is the same for ProtectionLog.Defined.
	Defined int64 `json:"defined,omitempty"`
	// Succeeds has the dropped copies that had taken the base's place, and whose place it takes in turn.
	Succeeds []TenantID `json:"succeeds,omitempty"`
	// OutlivesOriginal says that the base is a copy of a tenant that was dropped here.
	OutlivesOriginal bool `json:"outlives_original,omitempty"`
}

// Restoring is a restore that is under way. One that was handed out is never changed, only replaced.
type Restoring struct {
	Base    schema.BaseID      `json:"base"`
	Options schema.BaseOptions `json:"options"`
	Node    string             `json:"node"`  // that runs it
	Index   uint64             `json:"index"` // of the command that began it
	Staged  []byte             `json:"staged,omitempty"`
}

func (r *Restoring) systemBase() schema.BaseID { return r.Base + 1 }

func (r *Restoring) hiddenName() string { return fmt.Sprintf("%s(restoring %d)", hiddenPrefix, r.Base) }

// Fills says whether a base is one of the restore's two.
func (r *Restoring) Fills(base schema.BaseID) bool { return base == r.Base || base == r.systemBase() }

// Restores returns those that are under way, in no order.
func (c *Catalog) Restores() []*Restoring {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return slices.Collect(maps.Values(c.st.Restoring))
}

// ErrRestoreAborted refuses a step of a restore that is no longer under way.
var ErrRestoreAborted = diag.New(diag.Conflict, diag.Span{}, "the restore was given up, because its node did not answer").
	WithHint("nothing was changed; begin it again")

func (c *Catalog) changeRestore(index uint64, in *Command) (Result, error) {
	r := c.st.Restoring[in.Base]
	switch {
	case in.Restore == nil || in.Op == OpBeginRestore && in.Options == nil:
		return Result{}, diag.New(diag.Internal, diag.Span{}, "the operation %q needs a restore", in.Op)
	case in.Op == OpBeginRestore:
		r = &Restoring{Base: c.st.NextBase, Options: *in.Options, Node: in.Restore.Node, Index: index}
		c.st.NextBase = r.systemBase() + 1
		setEntry(&c.st.Restoring, r.Base, r)
		return Result{Restoring: r}, nil
	case in.Op == OpAbortRestore:
		c.abortRestore(r)
		return Result{}, nil
	case r == nil:
		return Result{}, ErrRestoreAborted
	case in.Op == OpStageRestore:
		next := *r
		next.Staged = append(r.Staged, in.Restore.Piece...) // those who hold r do not see what is appended
		c.st.Restoring[r.Base] = &next
		return Result{}, nil
	case in.Op == OpInstallRestore:
		return Result{}, c.installRestore(index, *r)
	}
	return Result{}, c.publishRestore(index, in)
}

// abortRestore takes nil for a restore that has ended already.
func (c *Catalog) abortRestore(r *Restoring) {
	if r == nil {
		return
	}
	if sch := c.baseByID(r.Base); sch != nil {
		c.forgetBase(sch)
	}
	delete(c.st.Restoring, r.Base)
	c.st.Unpurged = append(c.st.Unpurged, DroppedBase{r.Base, r.systemBase(), r.Options.First, r.Options.Spread, true})
}

func (c *Catalog) installRestore(index uint64, r Restoring) error {
	staged := NewKnowing(c.newest)
	err := staged.Restore(bytes.NewReader(r.Staged))
	if c.st.Cluster >= VersionOfSafeDefaults {
		staged.migrateShops()
	}
	s := staged.shareOf(r.Base)
	if s == nil {
		return diag.New(diag.Internal, diag.Span{}, "the definitions of the restored base cannot be read: %v", err)
	}
	for id, rows := range s.rows {
		s.rows[id] = rows.WithVersion(index) // versions are indexes of this log
	}
	if c.st.Cluster >= versionOfKeyTypes { // the upgrade may have become final during the restore
		s.Schema = staged.withMigratedKeys(s.Schema)
	}
	if c.st.Cluster >= VersionOfSafeDefaults {
		s.Schema = staged.withMigratedWriters(s.Schema)
	}
	c.addShare(s)
	c.addShare(staged.shareOf(r.systemBase()))
	r.Staged = nil
	c.st.Restoring[r.Base] = &r
	c.signalRevised(r.Base)
	return nil
}

// WasReplaced says whether a restored base has taken the place of this one.
func (c *Catalog) WasReplaced(sch *schema.Schema) bool {
	return c.BaseByID(sch.Base) == nil && c.Successor(sch.LedgerID()) != nil
}

// Successor returns the base whose erasures are recorded under an id, or nil if there is none.
func (c *Catalog) Successor(ledgerID schema.BaseID) *schema.Schema {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.successor(ledgerID)
}

func (c *Catalog) successor(ledgerID schema.BaseID) *schema.Schema {
	for _, sch := range c.st.Bases {
		if sch.LedgerID() == ledgerID && !IsHidden(sch.Name) {
			return sch
		}
	}
	return nil
}

func (c *Catalog) publishRestore(index uint64, in *Command) error {
	hidden, old := c.baseByID(in.Base), c.baseByID(in.Restore.Replaces)
	switch {
	case hidden == nil:
		return ErrRestoreAborted
	case len(c.st.Backups.Ledger) != in.Restore.LedgerBytes, c.st.Protections.Defined != in.Restore.Defined:
		return ErrStale
	case c.st.Bases[in.NewName] != old || c.successor(hidden.LedgerID()) != old:
		return diag.New(diag.Conflict, diag.Span{}, "the base %q was created, renamed or restored by somebody else meanwhile", in.NewName).
			WithHint("nothing was changed; SHOW BASES lists those there are")
	case old != nil && in.Restore.FrozenAt != 0 && old.Version != in.Restore.FrozenAt:
		return diag.New(diag.Conflict, diag.Span{}, "the base %q was thawed or changed during the restore", in.NewName).
			WithHint("nothing was changed; freeze it, and take another backup")
	case old == nil && c.isFull():
		return errFull
	}
	sch := hidden.Clone()
	sch.Name = in.NewName
	sch.Version++
	if old != nil {
		if err := c.inherit(index, old, sch); err != nil {
			return err
		}
		c.noteDropped(old, true)
		c.forgetBase(old)
	}
	if sch.Options.Lineage.Ledger == 0 {
		setEntry(&c.st.Created, sch.Base, in.stamp)
	}
	c.removeBase(hidden.Name)
	c.addBase(sch)
	if old == nil {
		c.logLinksOfRestored(in, sch)
	}
	delete(c.st.Operations, sch.Base)
	c.dropKeysInUse(sch.Base)
	delete(c.st.Restoring, sch.Base)
	c.indexKeys()
	c.signalRevised(sch.Base)
	c.signalSourcesRevised()
	c.signalCampaignsChanged()
	return nil
}

// dropKeysInUse takes from a copy the keys of its original's sources, whose senders must go on reaching the original.
func (c *Catalog) dropKeysInUse(base schema.BaseID) {
	inUse := func(hash string) bool { return c.baseOfKey[hash] != 0 }
	for i, s := range c.st.Sources[base] {
		if inUse(s.Key) || slices.ContainsFunc(slices.Collect(maps.Keys(s.OldKeys)), inUse) {
			c.st.Sources[base][i] = s.withKeysOf(&Source{})
		}
	}
}

func (s *Source) withKeysOf(other *Source) *Source {
	next := *s
	next.Key = other.Key
	next.OldKeys = other.OldKeys
	return &next
}

// Package catalog owns the state of the meta group: which bases there are, each base's schema and segments, the rows
// of its look-ups and lists, its triggers and sources, and how far every load of a file has come. It is a pure state machine: Apply is a function of (state, index,
// command). It does not hold contacts or events, does not check statements (query/bind makes the new
// schema) and does not talk to other groups (cluster/node brings schemas to the shards).
//
// DDL is optimistic: the proposer edits a clone of the schema that it read and proposes the whole of it
// with the version it began from; a concurrent change makes Apply refuse, and the proposer begins again.
// Segments, and look-ups and lists but for their rows, are changed one by one, in commands of their own, under the
// same versions.
// Commands and images are JSON: they are few and small, and a person can read them. Rows are neither: their bytes
// are package tables'.
package catalog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/internal/drops"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/upgrade"
	"github.com/musterdb/muster/storage/schema"
)

// KindCatalog is the command kind of the meta group.
const KindCatalog = 1

// Limits of one catalog.
const (
	MaxBases = 10_000
	// MaxLoads is how many loads are remembered; beyond it the load that finished first is forgotten,
	// and running it again loads it again.
	MaxLoads = 20_000
)

// Op is what a catalog command does.
type Op string

// The operations.
const (
	OpCreateBase  Op = "create_base"
	OpDropBase    Op = "drop_base"
	OpRenameBase  Op = "rename_base"
	OpSetSchema   Op = "set_schema"
	OpExtend      Op = "extend_schema"
	OpOpenLoad    Op = "open_load"
	OpAdvanceLoad Op = "advance_load"

	OpPutSegment     Op = "put_segment"
	OpDropSegment    Op = "drop_segment"
	OpPublishSegment Op = "publish_segment"

	OpPutTable     Op = "put_table"
	OpDropTable    Op = "drop_table"
	OpPublishTable Op = "publish_table"
	OpChangeRows   Op = "change_rows"

	OpPutTrigger       Op = "put_trigger"
	OpDropTrigger      Op = "drop_trigger"
	OpPauseTrigger     Op = "pause_trigger"
	OpResumeTrigger    Op = "resume_trigger"
	OpAdvanceTrigger   Op = "advance_trigger"
	OpResendParked     Op = "resend_parked"
	OpDropParked       Op = "drop_parked"
	OpEraseTransitions Op = "erase_transitions"
	OpRotateSecret     Op = "rotate_secret"

	OpAdoptBase Op = "adopt_base"

	OpRaiseCluster Op = "raise_cluster"
)

var ops = slices.Concat([]Op{
	OpCreateBase, OpDropBase, OpRenameBase, OpSetSchema, OpExtend, OpOpenLoad, OpAdvanceLoad, OpPutSegment, OpDropSegment, OpPublishSegment,
	OpPutTable, OpDropTable, OpPublishTable, OpChangeRows, OpAdoptBase, OpRaiseCluster,
	OpPutTrigger, OpDropTrigger, OpPauseTrigger, OpResumeTrigger, OpResendParked, OpDropParked, OpEraseTransitions, OpAdvanceTrigger,
	OpSetPlacement, OpAddToBackups, OpChangePrincipal, OpBeginMerge, OpExtendMerge, OpEndMerge, OpRotateSecret, OpSetStalls, OpChangeStore,
	OpChangeSuppressions, OpDropVersions, OpAddIdentities, OpNoteMergeCopies, OpChangeCampaign, OpNoteErasure, OpKeepProtection,
	OpChangeRecord, OpRewrite, OpChangeViews,
}, sourceOps, restoreOps)

// commandVersion is the newest version of a Command that this program knows. It rises where the fields stay and their
// meaning does not: a field or an operation that an older program does not know stops it by itself.
const commandVersion = 1

// Command is one change of the catalog, as it lies in the log.
type Command struct {
	Version int                 `json:"version,omitempty"` // 0 is 1
	Op      Op                  `json:"op"`
	Name    string              `json:"name,omitempty"`     // of the base
	NewName string              `json:"new_name,omitempty"` // OpRenameBase
	Options *schema.BaseOptions `json:"options,omitempty"`  // OpCreateBase
	Base    schema.BaseID       `json:"base,omitempty"`
	// Schema is for OpSetSchema the next one: Version is the expected one + 1, Segments and Tables are left out. For
	// OpAdoptBase it is the newest that a group has, for OpExtend what Extension returns.
	Schema *schema.Schema `json:"schema,omitempty"`
	Load   *LoadChange    `json:"load,omitempty"`
	Change *SegmentChange `json:"change,omitempty"` // of a segment of the base Name, Base
	Table  *TableChange   `json:"table,omitempty"`  // of a look-up or list of the base Name, Base
	Merge  *MergeChange   `json:"merge,omitempty"`
	// Trigger is about a trigger of the base Name, Base.
	Trigger *TriggerChange `json:"trigger,omitempty"`
	// Campaign is for OpChangeCampaign.
	Campaign *CampaignChange `json:"campaign,omitempty"`
	// Source is about a source of the base Base.
	Source *SourceChange `json:"source,omitempty"`
	// Suppression is for OpChangeSuppressions.
	Suppression *SuppressionChange `json:"suppression,omitempty"`
	// Versions is for OpDropVersions.
	Versions *VersionsChange `json:"versions,omitempty"`
	// Stalls is for OpSetStalls.
	Stalls []Stall `json:"stalls,omitempty"`
	// Principal is for OpChangePrincipal.
	Principal *auth.Change `json:"principal,omitempty"`
	// Backups is for OpAddToBackups. An OpDropBase that erases has its entry of the ledger there.
	Backups Backups `json:"backups,omitzero"`
	// Store is for OpChangeStore.
	Store *StoreChange `json:"store,omitempty"`
	// Placement is for OpSetPlacement.
	Placement *placement.Table `json:"placement,omitempty"`
	// Cluster is for OpRaiseCluster the version of the cluster from now on.
	Cluster uint64 `json:"cluster,omitempty"`
	// Operation is that of a change of the schema or of rows in the base Base, which has live segments.
	Operation *Operation `json:"operation,omitempty"`
	// Record is for OpChangeRecord.
	Record *RecordChange `json:"record,omitempty"`
	// Erasure is for OpNoteErasure.
	Erasure *ErasureChange `json:"erasure,omitempty"`
	// Restore is for the restoreOps.
	Restore *RestoreChange `json:"restore,omitempty"`
	// Rewrite is for OpRewrite, beside the Schema of OpSetSchema.
	Rewrite *Rewrite `json:"rewrite,omitempty"`
	// Views is for OpChangeViews.
	Views *ViewChange `json:"views,omitempty"`
	// Tenant is for OpCreateBase.
	Tenant TenantID `json:"tenant,omitempty"`
	// Protection is for OpKeepProtection.
	Protection *Protection `json:"protection,omitempty"`

	stamp int64 // of its entry in the log
}

// Encode returns the command's bytes.
func (c *Command) Encode() []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false) // conditions are full of < and >
	if err := enc.Encode(c); err != nil {
		panic(fmt.Sprintf("catalog: a command holds plain data only: %v", err))
	}
	return b.Bytes()
}

// Result is what Apply answers: the base's schema after the change, the load's state, or what became of rows.
type Result struct {
	Schema    *schema.Schema
	Load      Load
	Rows      tables.Done
	Merge     Merge
	Restoring *Restoring `json:",omitempty"`
}

// state is all that the catalog knows. Schemas in it are never changed, only replaced.
type state struct {
	// Cluster is the version of the cluster, 0 while the catalog is still of version 1: what all nodes must do alike stands
	// under it (replica.Behaviour).
	Cluster  uint64                    `json:"cluster,omitempty"`
	NextBase schema.BaseID             `json:"next_base"`
	Bases    map[string]*schema.Schema `json:"bases"`
	Loads    map[string]*Load          `json:"loads"`
	Merges   map[string]Merge          `json:"merges,omitempty"` // by source
	// Operations has the last one of each base, unless that was the zero one.
	Operations map[schema.BaseID]Operation `json:"operations,omitempty"`
	// Backups is empty until the first backup to a store.
	Backups Backups `json:"backups,omitzero"`
	// Placement is nil on a node that is alone.
	Placement *placement.Table `json:"placement,omitempty"`
	// Triggers keeps the entry of a base whose triggers were all dropped: see HadTriggers.
	Triggers map[schema.BaseID][]*Trigger `json:"triggers,omitempty"`
	// Channels are the declared ones of each base, by their names.
	Channels map[schema.BaseID]map[string]*Channel `json:"channels,omitempty"`
	// Campaigns are those of each base, the oldest first. The slices are never changed, only replaced.
	Campaigns map[schema.BaseID][]*Campaign `json:"campaigns,omitempty"`
	// Sources are those of each base, the oldest first.
	Sources map[schema.BaseID][]*Source `json:"sources,omitempty"`
	// Suppressions are those of each base that has had some.
	Suppressions map[schema.BaseID]*Suppressions `json:"suppressions,omitempty"`
	// Versions has the bases in which a segment was replaced.
	Versions map[schema.BaseID]*segmentVersions `json:"versions,omitempty"`
	// Stalls has the bases with live segments that cannot go on.
	Stalls map[schema.BaseID][]Stall `json:"stalls,omitempty"`
	// These three are described at their methods in erasure.go.
	Unpurged []DroppedBase              `json:"unpurged,omitempty"`
	Erasing  map[schema.BaseID][]string `json:"erasing,omitempty"`
	Created  map[schema.BaseID]int64    `json:"created,omitempty"`
	// Leftovers has the bases from which something was dropped that may still be on disk.
	Leftovers map[schema.BaseID]drops.Leftovers `json:"leftovers,omitempty"`
	// Tenants has the bases with a random id.
	Tenants map[schema.BaseID]TenantID `json:"tenants,omitempty"`
	// Protections are those on their way to the stores of backups.
	Protections ProtectionLog `json:"protections,omitzero"`
	// LastChoices has for each tenant the sequence number of its last protection that may be an opt-out. It outlives a base that has copies.
	LastChoices map[TenantID]int64 `json:"last_choices,omitempty"`
	// Restoring has the bases that are being restored.
	Restoring map[schema.BaseID]*Restoring `json:"restoring,omitempty"`
	// Principals are the tokens and users.
	Principals auth.Directory `json:"principals,omitzero"`
	// SpentTokens has the hashes, in hex, of the tokens that no longer administer the server.
	SpentTokens map[string]bool `json:"spent_tokens,omitempty"`
}

// Catalog is the meta group's state machine. All methods are safe for concurrent use.
type Catalog struct {
	mu          sync.RWMutex
	st          state
	revision    uint64           // see Revision
	byProducer  map[uint64]*Load // the loads of st
	traceBytes  int              // of these
	endedMerges atomic.Uint64    // no part of the state
	// rows are those of the tables of each base. The inner maps are never changed, only replaced.
	rows map[schema.BaseID]map[schema.TableID]*tables.Table
	// baseOfKey has the hashes of the keys of all sources.
	baseOfKey map[string]schema.BaseID
	// newest is the newest version of the cluster that this program knows.
	newest         uint64
	revised        chan struct{} // see TriggersRevised
	sourcesRevised chan struct{} // see SourcesRevised

	campaignsChanged chan struct{} // see OpenCampaigns

	revisedBases deadline.Queue[schema.BaseID] // see TakeRevisedBases

	names   map[schema.BaseID]string // of all bases
	applied uint64                   // the log index of the last command, 0 after a Restore

	observer func(schema.BaseID) // see Observe

	imaging sync.Mutex                   // guards imaged among those who hold mu for reading
	imaged  map[schema.BaseID]*baseState // as of the last image
}

// New returns an empty catalog.
func New() *Catalog { return NewKnowing(replica.NewestVersion()) }

// NewKnowing is New for a program that knows the versions of the cluster up to one.
func NewKnowing(newest uint64) *Catalog {
	return &Catalog{
		st: newState(), byProducer: map[uint64]*Load{}, rows: map[schema.BaseID]map[schema.TableID]*tables.Table{}, newest: newest,
		revised: make(chan struct{}, 1), sourcesRevised: make(chan struct{}), campaignsChanged: make(chan struct{}),
	}
}

func newState() state {
	return state{NextBase: 1, Bases: map[string]*schema.Schema{}, Loads: map[string]*Load{}, Triggers: map[schema.BaseID][]*Trigger{}}
}

// Base returns the schema of the base with that name.
func (c *Catalog) Base(name string) (*schema.Schema, bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	s, ok := c.st.Bases[name]
	return s, ok
}

// Bases returns the schemas of all bases, by name. Annexes are among them (IsAnnex).
func (c *Catalog) Bases() []*schema.Schema {
	c.mu.RLock()
	defer c.mu.RUnlock()
	all := make([]*schema.Schema, 0, len(c.st.Bases))
	for _, name := range slices.Sorted(maps.Keys(c.st.Bases)) {
		all = append(all, c.st.Bases[name])
	}
	return all
}

// Revision returns a number that rises whenever a schema may have changed. It counts in this process only.
func (c *Catalog) Revision() uint64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.revision
}

// Apply applies one command. It answers a Result, or an error if it refuses, which changes nothing. A command that it does
// not know in all its parts stops the group.
func (c *Catalog) Apply(index uint64, cmd *command.Command) any {
	in, err := c.read(cmd)
	if err != nil {
		panic(fmt.Errorf("%w: %w", command.ErrVersion, err))
	}
	res, err := c.apply(index, in)
	if err != nil {
		return err
	}
	if res.Schema != nil {
		c.notify(res.Schema.Base)
	} else if in.Base != 0 {
		c.notify(in.Base)
	}
	if in.Restore != nil && in.Restore.Replaces != 0 {
		c.notify(in.Restore.Replaces)
	}
	return res
}

// Observe has changed called, without the lock, after each change of a base's definitions, rows or triggers. It is called before the
// catalog is used. changed must not block.
func (c *Catalog) Observe(changed func(schema.BaseID)) { c.observer = changed }

func (c *Catalog) notify(base schema.BaseID) {
	if c.observer == nil {
		return
	}
	c.observer(base)
	if annex := c.Annex(base); annex != nil {
		c.observer(annex.Base)
	}
}

// read returns what a command says. Every error means that another program wrote it.
func (c *Catalog) read(cmd *command.Command) (*Command, error) {
	if cmd.Kind != KindCatalog {
		return nil, fmt.Errorf("a command of kind %d", cmd.Kind)
	}
	in := &Command{stamp: cmd.Stamp}
	dec := json.NewDecoder(bytes.NewReader(cmd.Payload))
	dec.DisallowUnknownFields()
	if err := dec.Decode(in); err != nil {
		return nil, fmt.Errorf("a command of the catalog: %w", err)
	}
	if err := in.Table.takeRows(cmd.Payload[dec.InputOffset():]); err != nil {
		return nil, err
	}
	switch {
	case in.Version > commandVersion:
		return nil, fmt.Errorf("version %d of the catalog's commands, this program knows up to %d", in.Version, commandVersion)
	case !slices.Contains(ops, in.Op):
		return nil, fmt.Errorf("the operation %q of the catalog", in.Op)
	case in.Cluster > c.newest:
		return nil, fmt.Errorf("version %d of the cluster, this program knows up to %d", in.Cluster, c.newest)
	}
	if c.ClusterVersion() < VersionOfSafeDefaults {
		in.rewriteTexts(upgrade.Form.Text)
	}
	return in, nil
}

func (c *Catalog) apply(index uint64, in *Command) (Result, error) {
	if err := c.refuseFrozen(in); err != nil {
		return Result{}, err
	}
	if in.Op == OpChangeRows {
		return c.changeRows(index, in)
	}
	if in.Op == OpChangeRecord {
		return c.changeRecord(index, in)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.revision++
	c.applied = index
	before := c.st.Bases[in.Name]
	logChanges := c.watchProtections(in)
	res, err := c.applyLocked(index, in)
	if err == nil {
		logChanges()
		c.noteOperation(in)
		c.outdateDrafts(index, before)
		if in.dropsDefinition() {
			c.noteLeftovers(in.Base, drops.InCatalog)
		}
	}
	return res, err
}

func (c *Catalog) applyLocked(index uint64, in *Command) (Result, error) {
	switch in.Op {
	case OpCreateBase:
		return c.createBase(in)
	case OpDropBase:
		return c.dropBase(in)
	case OpRenameBase:
		return c.renameBase(in)
	case OpSetSchema:
		return c.setSchema(in)
	case OpRewrite:
		return c.rewrite(index, in)
	case OpChangeViews:
		return c.changeViews(in)
	case OpExtend:
		return c.extendSchema(in)
	case OpBeginMerge, OpExtendMerge, OpEndMerge, OpNoteMergeCopies:
		return c.changeMerge(index, in)
	case OpOpenLoad:
		return c.openLoad(index, in.Load)
	case OpAdvanceLoad:
		return c.advanceLoad(in.Load)
	case OpPutSegment, OpDropSegment, OpPublishSegment:
		return c.changeSegment(in)
	case OpPutTable, OpDropTable, OpPublishTable:
		return c.changeTable(index, in)
	case OpPutTrigger, OpDropTrigger, OpPauseTrigger, OpResumeTrigger, OpResendParked, OpDropParked, OpEraseTransitions, OpRotateSecret:
		return Result{}, c.changeTrigger(index, in)
	case OpChangeCampaign:
		return Result{}, c.changeCampaign(index, in)
	case OpAdvanceTrigger:
		return Result{}, c.advanceTrigger(in)
	case OpPutSource, OpDropSource, OpPauseSource, OpResumeSource, OpRotateKey, OpClaimNames, OpAdvanceSource, OpNoteNested:
		return Result{}, c.changeSource(index, in)
	case OpChangeSuppressions:
		return Result{}, c.changeSuppressions(in)
	case OpAddIdentities:
		return c.addIdentities(in)
	case OpNoteErasure:
		return Result{}, c.noteErasure(in)
	case OpDropVersions:
		return Result{}, c.dropVersions(in)
	case OpSetStalls:
		c.setStalls(in)
		return Result{}, nil
	case OpChangePrincipal:
		return Result{}, c.changePrincipal(index, in)
	case OpAddToBackups:
		c.st.Backups.add(in.Backups)
		return Result{}, nil
	case OpChangeStore:
		c.st.Backups.change(in.Store)
		c.trimProtections()
		return Result{}, nil
	case OpKeepProtection:
		return Result{}, c.keepProtection(index, in)
	case OpSetPlacement:
		return Result{}, c.setPlacement(in.Placement)
	case OpBeginRestore, OpStageRestore, OpInstallRestore, OpPublishRestore, OpAbortRestore:
		return c.changeRestore(index, in)
	case OpAdoptBase:
		return c.adoptBase(in)
	case OpRaiseCluster:
		c.raiseCluster(in.Cluster)
		return Result{}, nil
	}
	panic("an operation that read lets through")
}

// ClusterVersion returns the version of the cluster, which all groups are to have.
func (c *Catalog) ClusterVersion() uint64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return max(1, c.st.Cluster)
}

func (c *Catalog) createBase(in *Command) (Result, error) {
	switch {
	case in.Options == nil:
		return Result{}, diag.New(diag.Internal, diag.Span{}, "a base needs options")
	case !schema.ValidFirst(in.Options.First, max(1, in.Options.Spread)):
		return Result{}, diag.New(diag.Internal, diag.Span{}, "a base over %d groups cannot begin with group %d", in.Options.Spread, in.Options.First)
	case c.st.Bases[in.Name] != nil:
		return Result{}, exists(in.Name)
	case c.isFull():
		return Result{}, errFull
	}
	s := schema.New(c.st.NextBase, in.Name, *in.Options)
	c.st.NextBase++
	if in.Tenant != "" {
		setEntry(&c.st.Tenants, s.Base, in.Tenant)
	}
	c.addBase(s)
	if c.st.Cluster >= versionOfTenants {
		setEntry(&c.st.Created, s.Base, in.stamp)
	}
	return Result{Schema: s}, nil
}

var errFull = diag.New(diag.Limit, diag.Span{}, "there are already %d bases, the most there can be", MaxBases)

// isFull says whether there are MaxBases bases. From versionOfTenants on, system bases do not count.
func (c *Catalog) isFull() bool {
	bases := len(c.st.Bases)
	if bases >= MaxBases && c.st.Cluster >= versionOfTenants {
		for name := range c.st.Bases {
			if IsHidden(name) {
				bases--
			}
		}
	}
	return bases >= MaxBases
}

func (c *Catalog) dropBase(in *Command) (Result, error) {
	s := c.st.Bases[in.Name]
	if s == nil || IsHidden(in.Name) || in.Base != 0 && in.Base != s.Base {
		return Result{}, c.noBase(in.Name)
	}
	c.noteDropped(s, false)
	if len(in.Backups.Ledger) > 0 {
		c.logErasedTenant(in.stamp, s)
	} else {
		c.logSurvivors(in.stamp, s, false)
	}
	c.st.Backups.Ledger = append(c.st.Backups.Ledger, in.Backups.Ledger...)
	if len(c.copiesOf(s)) == 0 {
		delete(c.st.LastChoices, c.tenant(s))
	}
	c.forgetBase(s)
	return Result{Schema: s}, nil
}

// forgetBase removes a base with all that the catalog has of it.
func (c *Catalog) forgetBase(s *schema.Schema) {
	c.removeBase(s.Name)
	delete(c.st.Erasing, s.Base)
	delete(c.st.Leftovers, s.Base)
	delete(c.st.Created, s.Base)
	delete(c.st.Tenants, s.Base)
	delete(c.rows, s.Base)
	maps.DeleteFunc(c.st.Merges, func(_ string, m Merge) bool { return m.Base == s.Base })
	delete(c.st.Triggers, s.Base)
	delete(c.st.Campaigns, s.Base)
	delete(c.st.Channels, s.Base)
	delete(c.st.Sources, s.Base)
	c.removeBase(annexName(s.Base))
	c.indexKeys()
	delete(c.st.Suppressions, s.Base)
	delete(c.st.Stalls, s.Base)
	delete(c.st.Versions, s.Base)
	delete(c.st.Operations, s.Base)
	c.signalRevised(s.Base)
	c.signalSourcesRevised()
	for _, l := range c.st.Loads {
		if l.Base == s.Base {
			c.forget(l)
		}
	}
}

func (c *Catalog) renameBase(in *Command) (Result, error) {
	s := c.st.Bases[in.Name]
	if s == nil || IsHidden(in.Name) {
		return Result{}, c.noBase(in.Name)
	}
	if c.st.Bases[in.NewName] != nil {
		return Result{}, exists(in.NewName)
	}
	if err := c.checkSuccession(s, in.NewName); err != nil {
		return Result{}, err
	}
	renamed := s.Clone()
	renamed.Name = in.NewName
	renamed.Version++
	c.removeBase(in.Name)
	c.addBase(renamed)
	c.logSuccessions(in.stamp, renamed)
	return Result{Schema: renamed}, nil
}

// schemaBefore returns the schema that the one of a command is to replace.
func (c *Catalog) schemaBefore(in *Command) (*schema.Schema, error) {
	if in.Schema == nil {
		return nil, diag.New(diag.Internal, diag.Span{}, "a schema change needs a schema")
	}
	now := c.st.Bases[in.Schema.Name]
	if now == nil || now.Base != in.Schema.Base {
		return nil, c.noBase(in.Schema.Name)
	}
	if in.Schema.Version != now.Version+1 {
		return nil, ErrStale
	}
	return now, nil
}

func (c *Catalog) setSchema(in *Command) (Result, error) {
	now, err := c.schemaBefore(in)
	if err != nil {
		return Result{}, err
	}
	if err := keepSegments(now, in.Schema); err != nil {
		return Result{}, err
	}
	in.Schema.Tables, in.Schema.NextTable = now.Tables, now.NextTable
	if err := c.keepTriggers(now, in.Schema); err != nil {
		return Result{}, err
	}
	if err := c.keepSources(now, in.Schema); err != nil {
		return Result{}, err
	}
	c.keepNested(in.Schema)
	c.keepSuppressions(now, in.Schema)
	if in.Schema.Options.Frozen != now.Options.Frozen {
		c.followFrozen(in.Schema)
	}
	return Result{Schema: c.replaceSchema(in.Schema)}, nil
}

// ErrStale is returned when a schema change began from a version that is no longer the newest: read the
// schema again and repeat the change.
var ErrStale = diag.New(diag.Conflict, diag.Span{}, "the schema was changed by somebody else at the same time")

func (c *Catalog) noBase(name string) error {
	return NoBase(name, slices.Sorted(maps.Keys(c.st.Bases)))
}

func exists(name string) error {
	return diag.New(diag.Exists, diag.Span{}, "there is already a base %q", name).
		WithHint("go on with it, choose another name, or give it another one with RENAME BASE; DROP BASE deletes it with all that it holds")
}

// NoBase is the error of a base that does not exist.
func NoBase(name string, have []string) *diag.Error {
	have = slices.DeleteFunc(slices.Clone(have), IsHidden)
	err := diag.New(diag.Name, diag.Span{}, "there is no base %q", name)
	if near, ok := diag.Suggest(name, have); ok {
		return err.WithHint("did you mean %q?", near)
	}
	if len(have) == 0 {
		return err.WithHint("there are no bases yet; make one with CREATE BASE %s", name)
	}
	return err.WithHint("SHOW BASES lists those there are")
}

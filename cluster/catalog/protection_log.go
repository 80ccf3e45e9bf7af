package catalog

import (
	"reflect"
	"slices"
	"sort"

	"github.com/musterdb/muster/storage/schema"
)

// ProtectionLog is the queue of protections on their way to the stores of backups. It begins with the first backup.
type ProtectionLog struct {
	// Sequence is that of the last protection. It rises with each, and is at least the time in µs, so that it also rises across the
	// restore of an older catalog.
	Sequence int64 `json:"sequence,omitempty"`
	// Defined is the Sequence of the last one that was of a base, and neither of refusals nor a gap.
	Defined int64 `json:"defined,omitempty"`
	// Pending are those that some store lacks, in order. Elements are never changed.
	Pending []Protection `json:"pending,omitempty"`
}

// ProtectionLog returns the present state of the log.
func (c *Catalog) ProtectionLog() ProtectionLog {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Protections
}

// After returns the pending protections after a sequence number.
func (l ProtectionLog) After(sequence int64) []Protection {
	return l.Pending[sort.Search(len(l.Pending), func(i int) bool { return l.Pending[i].Sequence > sequence }):]
}

func (c *Catalog) logsProtections() bool {
	return c.st.Cluster >= versionOfProtections && c.st.Backups.Salt != ""
}

// logProtections takes nil for a base that is gone.
func (c *Catalog) logProtections(stamp int64, sch *schema.Schema, changes ...Protection) {
	if c.logsProtections() && sch != nil && !IsHidden(sch.Name) {
		c.logForTenant(stamp, c.tenant(sch), changes...)
	}
}

func (c *Catalog) logForTenant(stamp int64, tenant TenantID, changes ...Protection) {
	log := &c.st.Protections
	for _, p := range changes {
		log.Sequence = max(log.Sequence+1, stamp*1000)
		if p.Kind != RefusalsSubject && p.Kind != GapSubject && tenant != ServerTenant {
			log.Defined = log.Sequence
		}
		if p.mayBeOptOut() && c.st.Cluster >= VersionOfSafeDefaults {
			setEntry(&c.st.LastChoices, tenant, log.Sequence)
		}
		p.Tenant = tenant
		p.Sequence = log.Sequence
		log.Pending = append(log.Pending, p)
	}
	c.st.Backups.count(len(changes), 0)
	c.trimProtections()
}

// trimProtections forgets what all stores have.
func (c *Catalog) trimProtections() {
	log := &c.st.Protections
	everywhere := log.Sequence
	for _, s := range c.st.Backups.Stores {
		everywhere = min(everywhere, s.Protected)
	}
	log.Pending = log.After(everywhere)
	if len(log.Pending) == 0 {
		log.Pending = nil
	}
}

// protectingOps may change a protection other than refusals.
var protectingOps = []Op{
	OpSetSchema, OpExtend, OpPutSegment, OpDropSegment, OpPublishSegment, OpChangeCampaign, OpPublishRestore,
	OpPutTrigger, OpDropTrigger, OpPauseTrigger, OpResumeTrigger, OpPutSource, OpDropSource, OpPauseSource, OpResumeSource,
	OpRotateKey, OpRewrite, OpChangeViews,
}

func (c *Command) mayProtect() bool {
	pausesItself := c.Trigger != nil && c.Trigger.Progress != nil && c.Trigger.Progress.Pause != "" || c.Source != nil && c.Source.Reason != ""
	return pausesItself || slices.Contains(protectingOps, c.Op)
}

// watchProtections is called before a command is applied, and its result if that has succeeded. Comparing the two states needs no
// operation to report what it has touched.
func (c *Catalog) watchProtections(in *Command) (logChanges func()) {
	if in.Op == OpRaiseCluster {
		return c.watchRaise(in)
	}
	if !c.logsProtections() || !in.mayProtect() {
		return func() {}
	}
	base := in.Base
	if in.Schema != nil {
		base = in.Schema.Base
	}
	was, before := c.baseByID(base), c.protections(base)
	if in.Restore != nil {
		before = c.protections(in.Restore.Replaces)
	}
	return func() {
		sch, after := c.baseByID(base), c.protections(base)
		changes := changesBetween(before, after)
		if sch != nil && c.st.Cluster >= VersionOfSafeDefaults {
			markGoneTypes(changes, sch)
		}
		c.logProtections(in.stamp, sch, changes...)
		c.logGaps(in, was, sch, before, after)
	}
}

// markGoneTypes tells the event types that are gone from those whose role was taken away. A restore that brings such a type back must
// give it its role.
func markGoneTypes(changes []Protection, sch *schema.Schema) {
	for i, p := range changes {
		if p.Kind != EventSubject {
			continue
		}
		if _, exists := sch.Event(p.Name); !exists {
			changes[i].Dropped = false
			changes[i].TypeIsGone = true
		}
	}
}

// changesBetween leaves out the new subjects that protect nothing.
func changesBetween(before, after []Protection) []Protection {
	changes := DroppedBetween(before, after)
	earlier := BySubject(before)
	for _, p := range after {
		old := earlier[p.Subject]
		old.Subject = p.Subject
		if !reflect.DeepEqual(old, p) {
			changes = append(changes, p)
		}
	}
	return changes
}

func (c *Catalog) logErasedTenant(stamp int64, sch *schema.Schema) {
	erased := c.tenant(sch)
	log := &c.st.Protections
	log.Pending = slices.DeleteFunc(slices.Clone(log.Pending), func(p Protection) bool { return p.Tenant == erased })
	c.logProtections(stamp, sch, Protection{Subject: Subject{Kind: ErasedTenantSubject}})
}

// watchRaise is watchProtections for a raise of the cluster's version. It logs what the older version has not.
func (c *Catalog) watchRaise(in *Command) (logChanges func()) {
	hadProtections, hadAccess, hadGaps := c.logsProtections(), c.logsAccess(), c.st.Cluster >= VersionOfSafeDefaults
	return func() {
		if !hadProtections {
			c.logAllProtections(in.stamp)
		}
		if !hadProtections || !hadAccess {
			c.logAllAccess(in.stamp)
		}
		if !hadGaps && c.st.Cluster >= VersionOfSafeDefaults {
			c.logUpgradeGaps(in.stamp)
		}
	}
}

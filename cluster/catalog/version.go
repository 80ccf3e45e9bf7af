package catalog

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
)

// The version of the cluster says what may be written, and by which rules an entry of a log is applied. clusterVersions (upgrade.go)
// lists what each version has brought.

// FloorVersion is the oldest version under which a node serves: that of the last release. Older logs and images are replayed by their
// old rules, and raised to it before anything else is written. So only state machines and restores ever meet an older version.
//
// To raise it after a release:
//
//  1. Set it to the version of that release, and name the release in its row of clusterVersions.
//  2. Unexport the constant of that version. The compiler then finds its gates in other packages: delete them with what only they
//     needed, and the rules of that version in NeedsVersion.
//  3. Keep every check that applies a log entry, or reads an image or a backup. Only for these may the constant stay exported.
const FloorVersion = 14

// VersionOfSafeDefaults is the first version whose shards and catalog have the rules and fields of data format 19.
const VersionOfSafeDefaults = 15

// The versions up to the floor, from which on the catalog applies a command by a newer rule.
const (
	versionOfDescriptions = 8  // a segment keeps its earlier versions
	versionOfIdentity     = 10 // a key of a look-up can be an INT, suppressions follow renames, and triggers count what is given up
	versionOfChannels     = 10 // a trigger counts its replacements
	versionOfTenants      = 10 // a base has a time of creation and is purged when it is dropped, and system bases do not count
	versionOfKeyTypes     = 12 // a look-up stores the type of its key
	versionOfHolds        = 12 // a freeze leaves the pauses of triggers alone, and takes PAUSE and CANCEL
	versionOfProtections  = 12 // tenants have random ids, and protections are logged for the stores of backups
	versionOfRevocations  = 13 // so are changes of access
	versionOfLateCancels  = 14 // a restore notes the later CANCEL of a campaign that is done
	versionOfLeftovers    = 14 // the bases from which something was dropped are listed
	versionOfSpentTokens  = 14 // spent tokens are remembered
)

// NeedsVersion returns the first version of the cluster under which the command may be proposed, or 0 if the floor will do. Applying
// a command never asks for that.
func (c *Command) NeedsVersion() uint64 {
	switch {
	case c.hasNewTexts(), c.Record != nil, c.Rewrite != nil, c.Views != nil,
		c.Change != nil && c.Change.Segment != nil && c.Change.Segment.Refreshes(),
		c.Table != nil && c.Table.Table != nil && c.Table.Table.MarksColumns(),
		c.Trigger != nil && c.Trigger.Definition != nil && c.Trigger.Definition.HasStepChannels(),
		c.Protection != nil && c.Protection.Kind == RefusalsSubject && c.Protection.Name == tables.FactsTable,
		c.Protection != nil && c.Protection.Kind == EventSubject && !c.Protection.Dropped,
		c.Schema != nil && (slices.ContainsFunc(c.Schema.Events, hasRepeatRule) || c.Schema.TracksPersonalValues() || c.Schema.HasHistories()),
		c.Schema != nil && (c.Schema.Options.Changes.Given() || len(c.Schema.FormerNames) > 0),
		c.Protection != nil && c.Protection.Kind == FormerNameSubject,
		c.Restore != nil && (c.Restore.Succeeds != nil || c.Restore.OutlivesOriginal),
		c.Principal != nil && c.Principal.Put != nil && (c.Principal.Put.Limits.CommitEachWrite || c.Principal.Put.Limits.IgnoreLocks):
		return VersionOfSafeDefaults
	case c.Source != nil && c.Source.Definition != nil:
		return c.Source.Definition.NeedsVersion()
	}
	return 0
}

// NeedsVersion is Command.NeedsVersion for a definition. Older programs would ignore a part of it.
func (d *SourceDefinition) NeedsVersion() uint64 {
	if d.Options[OptionKeyFormat] != "" {
		return VersionOfSafeDefaults
	}
	return 0
}

func hasRepeatRule(ev schema.EventType) bool { return ev.Repeats != schema.RepeatsUnexamined }

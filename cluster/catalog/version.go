package catalog

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// FloorVersion is the oldest version of the cluster under which a node serves. Older logs and images are replayed by their old rules,
// and raised to it before anything else is written. So only state machines and restores ever meet an older version.
const FloorVersion = 14

// VersionOfForms is the first version of the cluster under which a schema has forms (schema.Form).
const VersionOfForms = 3

// VersionOfTraces is the first version of the cluster under which loads have traces, and groups remember what batches held.
const VersionOfTraces = 3

// VersionOfTriggerOptions is the first version of the cluster under which a trigger has headers, old secrets and expressions as fields.
const VersionOfTriggerOptions = 3

// VersionOfCauses is the first version of the cluster under which transitions have causes and can be held back.
const VersionOfCauses = 3

// VersionOfMonitor is the first version of the cluster with the role monitor. Older programs would take it for a role on every base.
const VersionOfMonitor = 3

// VersionOfZones is the first version of the cluster under which the placement has the zones of nodes.
const VersionOfZones = 3

// VersionOfShares is the first version of the cluster under which producers have purposes, and each base has its own.
const VersionOfShares = 3

// VersionOfSources is the first version of the cluster with sources, and with triggers that produce to Kafka.
const VersionOfSources = 4

// VersionOfCurrencies is the first version of the cluster under which forms have the currencies of prices.
const VersionOfCurrencies = 5

// VersionOfOnlyNew is the first version of the cluster whose shards know rows that only create contacts (change.Upsert.OnlyNew).
const VersionOfOnlyNew = 5

// VersionOfDroppedIDs is the first version of the cluster whose shards take the ids from the events of a type that loses its ID.
const VersionOfDroppedIDs = 5

// VersionOfSourceOptions is the first version of the cluster under which a source has WHERE, and more than its first options.
const VersionOfSourceOptions = 6

// VersionOfRounding is the first version of the cluster under which a DECIMAL that is compared with a FLOAT is the nearest FLOAT.
const VersionOfRounding = 9

// VersionOfPositions is the first version of the cluster whose shards know change.Messages.Positions.
const VersionOfPositions = 9

// VersionOfIdentity is the first version of the cluster under which persons and events keep their identity.
const VersionOfIdentity = 10

// VersionOfCampaigns is the first version of the cluster with campaigns, and with roles of event types.
const VersionOfCampaigns = 10

// VersionOfSubtrees is the first version of the cluster whose nodes know plan.Query.Input.
const VersionOfSubtrees = 10

// VersionOfFractions is the first version of the cluster whose nodes know plan.NamedFraction.
const VersionOfFractions = 12

// VersionOfParts is the first version of the cluster whose images have a part for each base.
const VersionOfParts = 10

// VersionOfWakeUps is the first version of the cluster whose groups tell the catalog's leader which bases have work for it.
const VersionOfWakeUps = 10

// VersionOfTenants is the first version of the cluster with quotas, erasures in bulk, and the purge of dropped bases.
const VersionOfTenants = 10

// VersionOfRestores is the first version of the cluster with frozen bases, and with backups and restores of one base.
const VersionOfRestores = 11

// VersionOfKeyTypes is the first version of the cluster under which a look-up stores the type of its key.
const VersionOfKeyTypes = 12

// VersionOfMailLife is the first version of the cluster under which the recipient of a mail is checked before the mail counts, waiting
// transitions follow merges, and campaigns keep their claims, their duplicates and their reasons.
const VersionOfMailLife = 12

// VersionOfListedAttributes is the first version of the cluster whose nodes know SourceDefinition.Attributes.
const VersionOfListedAttributes = 12

// VersionOfMailProperties is the first version of the cluster under which the server owns some properties of recorded mails, and ANY
// EVENT leaves out what campaigns record.
const VersionOfMailProperties = 12

// VersionOfSettling is the first version of the cluster whose shards know change.Settling, and read the blocks that it makes.
const VersionOfSettling = 12

// VersionOfHorizons is the first version of the cluster whose shards know change.Header.
const VersionOfHorizons = 12

// VersionOfConditions is the first version of the cluster under which writes of objects and look-ups have conditions and increments,
// and look-ups can be inferred.
const VersionOfConditions = 12

// VersionOfTimeSpellings is the first version of the cluster whose statements read times as files do.
const VersionOfTimeSpellings = 12

// VersionOfHolds is the first version of the cluster under which a freeze leaves the pauses of triggers alone, and takes PAUSE and CANCEL.
const VersionOfHolds = 12

// VersionOfProtections is the first version of the cluster under which tenants have random ids, and the stores of backups get their
// protections.
const VersionOfProtections = 12

// VersionOfBatchLabels is the first version of the cluster whose programs know schema.Form.BatchLabel.
const VersionOfBatchLabels = 12

// VersionOfPreconditions is the first version of the cluster whose tables check the cells on which a write has decided (change.Precondition).
const VersionOfPreconditions = 13

// VersionOfDeclaredLabels is the first version of the cluster under which an event type declares batch labels and sources.
const VersionOfDeclaredLabels = 13

// VersionOfEventChecks is the first version of the cluster whose shards know change.EventCheck.
const VersionOfEventChecks = 13

// VersionOfGroupTraits is the first version of the cluster whose shards know change.Groups.
const VersionOfGroupTraits = 13

// VersionOfSpellings is the first version of the cluster under which 11 and 11.0 find each other as ids and keys.
const VersionOfSpellings = 13

// VersionOfQuotients is the first version of the cluster whose aggregates take quotients without rounding them, and whose nodes know
// approximate quotients.
const VersionOfQuotients = 13

// VersionOfFolderColumns is the first version of the cluster whose programs know schema.Form.FromFolder.
const VersionOfFolderColumns = 13

// VersionOfBorrowedForms is the first version of the cluster under which a definition may have a node of which bind.IsBorrowed is true.
const VersionOfBorrowedForms = 13

// VersionOfSharedTables is the first version of the cluster under which the catalog and the shards store a large table as shared parts,
// and the changes of look-ups and lists reach live segments as patches.
const VersionOfSharedTables = 14

// VersionOfIntents is the first version of the cluster under which the record of choices notes what a write is about to do.
const VersionOfIntents = 14

// VersionOfRedirectedBatches is the first version of the cluster under which a batch may follow earlier merges and erasures. An older
// node that got its retry would store the rows again, under their old ids.
const VersionOfRedirectedBatches = 14

// VersionOfYearlessDates is the first version of the cluster under which a definition may have a pattern of dates without a year.
const VersionOfYearlessDates = 14

// versionOfSortKeys is the first version of the cluster whose nodes know plan.NamedSortKeyHigh and plan.NamedSortKeyLow.
const versionOfSortKeys = 14

// VersionOfSafeDefaults is the first version of the cluster whose shards and catalog have the rules and fields of data format 19.
const VersionOfSafeDefaults = 15

// VersionOfOrder is the first version of the cluster with the order of messages, tombstones and suppressions.
const VersionOfOrder = 6

// VersionOfSpelledZones is the first version of the cluster under which the hours of a trigger read all spellings of a zone.
const VersionOfSpelledZones = 6

// VersionOfClockEpochs is the first version of the cluster under which the transitions that time causes have a clock epoch, and
// with it keys that outlast a restore.
const VersionOfClockEpochs = 7

// VersionOfLookAhead is the first version of the cluster under which a trigger can check an offer without reading up to it.
const VersionOfLookAhead = 7

// VersionOfSkips is the first version of the cluster with RESUME TRIGGER … SKIP BEFORE.
const VersionOfSkips = 7

// VersionOfLocalTimes is the first version of the cluster whose programs know schema.Segment.LocalTimes.
const VersionOfLocalTimes = 8

// VersionOfDialects is the first version of the cluster under which a token or user has a dialect.
const VersionOfDialects = 8

// VersionOfIntegerIDs is the first version of the cluster whose shards know change.Upsert.IntegerIDs.
const VersionOfIntegerIDs = 8

// VersionOfAlterTrigger is the first version of the cluster with ALTER TRIGGER and its dry run, with requests of a trigger's own form,
// weekdays in its hours and a cap from an attribute, and under which a skip has ends and ledgers forget all expired mails at once.
const VersionOfAlterTrigger = 8

// VersionOfPlainUserIDs is the first version of the cluster whose tracking sources read a userId as COPY reads ids.
const VersionOfPlainUserIDs = 8

// VersionOfDigests is the first version of the cluster whose programs know sha256 and md5.
const VersionOfDigests = 8

// VersionOfValues is the first version of the cluster with named values, and with look-ups that are asked with any value.
const VersionOfValues = 8

// VersionOfSends is the first version of the cluster whose shards know events that create no contact (change.Track.Existing).
const VersionOfSends = 8

// VersionOfDescriptions is the first version of the cluster with display names, and with descriptions, labels, authors and earlier
// versions of segments.
const VersionOfDescriptions = 8

// VersionOfEventTriggers is the first version of the cluster with triggers on events, the option record, and caps that count events.
const VersionOfEventTriggers = 8

// VersionOfPausedSources is the first version of the cluster in which the command that stores a source can pause it too.
const VersionOfPausedSources = 8

// VersionOfFormulas is the first version of the cluster under which a definition may have a call of which formula.IsNew is true.
const VersionOfFormulas = 8

// VersionOfCopyDefaults is the first version of the cluster under which an event type remembers options of COPY.
const VersionOfCopyDefaults = 9

// NeedsVersion returns the first version of the cluster under which the command may be proposed, or 0 if the floor will do. Applying
// a command never asks for that.
func (c *Command) NeedsVersion() uint64 {
	switch {
	case c.hasNewTexts(),
		c.Schema != nil && (slices.ContainsFunc(c.Schema.Events, hasRepeatRule) || c.Schema.TracksPersonalValues()),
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

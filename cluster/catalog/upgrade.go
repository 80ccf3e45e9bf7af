package catalog

// clusterVersion is one row of the history of what Muster stores.
type clusterVersion struct {
	version uint64
	format  int    // of the data folder
	release string // the first with this version; a commit if it had no number
	changes string
	// migrate, if not nil, is applied by each raise to this version or a later one, while the catalog still has its old version. It
	// must leave a catalog alone that has had it.
	migrate func(*Catalog)
	// code has the files that migrate older data to this version, or keep the rules from before it for the replay of older logs.
	code []string
}

// clusterVersions lists every version of the cluster, with all migrations and replay rules. Before the first, format 2 brought
// segments, format 3 objects, look-ups and lists, and format 4 event ids that count for as long as their event is kept.
//
// Old data gets to today's rules in three ways. None depends on passing through each version:
//
//   - A raise migrates the catalog, in the log entry that raises it (migrate).
//   - What is too large for that, or lies in the shards, is found by its own form, and migrated in the background or on first use. So
//     it goes on after a crash, and also reaches a base that is restored into a running server.
//   - A log is replayed by the rules of the version at each entry: replica.Behaviour, the checks of state.Cluster in this package, and
//     the derivations of live segments. These rules stay for good.
//
// A test checks that the files exist, and that every upgrade*.go file of the repository is here.
var clusterVersions = []clusterVersion{
	{
		version: 1, format: 5, release: "b20e896e",
		changes: "live segments",
	},
	{
		version: 2, format: 6, release: "7aedbc42",
		changes: "several nodes, users and tokens",
	},
	{
		version: 3, format: 7, release: "0.1.0",
		changes: "the forms of columns; transitions have causes and are held back; each base has its own producers",
		code:    []string{"cluster/replica/version.go", "engine/incremental/rules.go"},
	},
	{
		version: 4, format: 8, release: "06765367",
		changes: "sources, and triggers that produce to Kafka",
	},
	{
		version: 5, format: 9, release: "316f60d9",
		changes: "COPY compares rows with the stored events; compact texts in images",
		code:    []string{"cluster/intake/load/upgrade.go", "storage/tile/upgrade_image.go"},
	},
	{
		version: 6, format: 10, release: "545b46b1",
		changes: "the order of messages, tombstones and suppressions; one entry may apply commands of several producers together",
		code:    []string{"cluster/replica/version.go"},
	},
	{
		version: 7, format: 11, release: "d2d1a999",
		changes: "transitions have clock epochs, and so keys that outlast a restore",
	},
	{
		version: 8, format: 12, release: "7d5444c1",
		changes: "triggers on events and named values; the catalog keeps earlier versions of segments",
		code:    []string{"cluster/catalog/segment_versions.go"},
	},
	{
		version: 9, format: 13, release: "181b974f",
		changes: "a DECIMAL that is compared with a FLOAT is the nearest FLOAT: the first correction of live segments",
		code: []string{
			"cluster/catalog/upgrade_rules.go", "cluster/live/upgrade_correction.go", "cluster/node/upgrade_live.go", "query/bind/upgrade.go",
		},
	},
	{
		version: 10, format: 14, release: "7f30e746",
		changes: "persons and events keep their identity; campaigns, channels and quotas; images in parts",
		code: []string{
			"cluster/catalog/erasure.go", "cluster/catalog/image.go", "cluster/catalog/suppression.go", "cluster/catalog/trigger.go",
			"cluster/live/guard/upgrade.go", "cluster/live/upgrade_event_refs.go",
		},
	},
	{
		version: 11, format: 15, release: "67ff0926",
		changes: "frozen bases, and the restore of one base into a running cluster",
	},
	{
		version: 12, format: 16, release: "a42c2905",
		changes: "look-ups store the types of their keys; a freeze pauses no trigger; the refusals of persons; tenants have random ids; " +
			"stores of backups get protections; ANY EVENT leaves out what campaigns record",
		migrate: func(c *Catalog) {
			c.migrateKeyTypes()
			c.migrateFrozenTriggers()
		},
		code: []string{
			"cluster/catalog/upgrade_state.go", "cluster/catalog/frozen.go", "cluster/catalog/tenant.go", "cluster/live/upgrade_correction.go",
			"cluster/marketing/campaign/upgrade.go", "cluster/marketing/consent/upgrade.go", "cluster/marketing/consent/upgrade_history.go",
			"cluster/marketing/consent/upgrade_lifted.go", "cluster/node/internal/delivery/upgrade_flows.go", "query/bind/upgrade.go",
		},
	},
	{
		version: 13, format: 17, release: "0.2.0",
		changes: "11 and 11.0 find each other as keys; aggregates do not round quotients; stores of backups get changes of access",
		code:    []string{"cluster/catalog/upgrade_state.go", "cluster/live/upgrade_correction.go", "query/bind/upgrade.go", "query/names/upgrade.go"},
	},
	{
		version: 14, format: 18, release: "0.3.0",
		changes: "the catalog and the shards share the rows of large tables; the catalog remembers spent tokens and leftovers. It is the floor",
		migrate: (*Catalog).migrateSpentTokens,
		code: []string{
			"cluster/catalog/upgrade_state.go", "cluster/catalog/leftovers.go", "cluster/catalog/protection_keep.go",
			"cluster/node/upgrade_floor.go", "cluster/node/internal/membership/upgrade.go",
		},
	},
	{
		version: 15, format: 19,
		changes: "loads, sources and definitions are safe by default; stored texts are rewritten so that they keep their meaning; " +
			"choices are facts, and the shards log the changes of consents; the steps of a flow have their own channels",
		migrate: func(c *Catalog) {
			c.migrateWriters()
			c.migrateShops()
			c.migrateOwnCaps()
		},
		code: []string{
			"cluster/catalog/upgrade_shops.go", "cluster/node/upgrade_shops.go", "cluster/catalog/upgrade_caps.go",
			"cluster/catalog/upgrade_texts.go", "cluster/catalog/upgrade_writers.go", "cluster/live/upgrade_correction.go",
			"cluster/live/upgrade_texts.go", "cluster/node/upgrade_event_ids.go", "cluster/node/upgrade_passive.go",
			"cluster/node/internal/backups/upgrade_heirs.go", "cluster/node/internal/backups/upgrade_texts.go", "query/bind/upgrade.go",
			"query/parse/upgrade.go", "query/upgrade/upgrade.go", "query/upgrade/values.go",
			"cluster/marketing/consent/upgrade_answers.go", "cluster/marketing/consent/upgrade_answers_write.go",
			"cluster/marketing/consent/upgrade_convert.go", "cluster/marketing/consent/upgrade_decline.go",
			"cluster/marketing/consent/upgrade_definition.go", "cluster/marketing/consent/upgrade_edit.go",
			"cluster/marketing/consent/upgrade_facts.go", "cluster/marketing/consent/upgrade_holders.go",
			"cluster/marketing/consent/upgrade_inherit.go", "cluster/marketing/consent/upgrade_intent.go",
			"cluster/marketing/consent/upgrade_new_contacts.go", "cluster/marketing/consent/upgrade_observer.go",
			"cluster/marketing/consent/upgrade_person.go", "cluster/marketing/consent/upgrade_record.go",
			"cluster/marketing/consent/upgrade_report.go", "cluster/marketing/consent/upgrade_unfinished.go",
			"cluster/marketing/consent/upgrade_withdrawal.go", "cluster/marketing/consent/upgrade_write.go",
			"cluster/catalog/tables/upgrade_merger.go", "cluster/node/upgrade_recipients.go",
		},
	},
}

// raiseCluster applies OpRaiseCluster. The protections of an older catalog are logged afterwards (watchProtections).
func (c *Catalog) raiseCluster(version uint64) {
	for _, v := range clusterVersions {
		if v.version <= version && v.migrate != nil {
			v.migrate(c)
		}
	}
	c.st.Cluster = max(c.st.Cluster, version)
}

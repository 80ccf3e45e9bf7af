// Package identity is the record of who a person is and was. It maps each alias to the contact that it stands for. An alias is one of:
//
//   - a former id, whose contact was merged into another (merges.go);
//   - the id of a visitor or a lead that is linked to a user. cluster/intake/source has the rules by which logins make these links;
//   - a key: a provider's id of a customer or of an order, or an address of which a contact was made (keys.go).
//
// Each alias is a row of the base's system base, under its own id. So finding its contact is a point read, while finding the aliases of a
// contact scans three dictionary columns. A base has no system base until its first merge or source.
//
// Invariants:
//
//   - A merge is recorded before its source is deleted. So whoever misses the old contact can find the new one.
//   - An alias names the current id of its person, because a merge updates all aliases of its source. Readers still follow chains, since
//     that update comes last and can be cut off.
//   - A contact that exists is itself. A statement may create one under a former id; only what is older than the merge then follows it.
//   - A row that was resolved before a merge or an erasure never lands under the old id after it (resolver.go).
//   - An alias that a deletion takes away is retired first: it routes nothing any more, but a later erasure still finds it (deletion.go).
//   - An erasure removes the aliases last, so it can be repeated after any failure. Only keyed hashes remain: tombstones, suppressions and the
//     ledger of backups.
//   - An erasure tells the ledger which holder of each id it means, so a restore can follow that person's merges, and no others (heirs.go).
//
// A system base from before data format 14 has no keys and no retired aliases. The first write adds their attributes.
package identity

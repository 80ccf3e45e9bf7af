// Package source ingests messages from tracking SDKs, webhooks and Kafka topics. It has what all kinds of sources share: options, write
// keys, the write path, dead letters, identity resolution and the counters of SHOW SOURCES. The packages below it decode the protocols.
//
// Terms:
//
//   - A parked message is a dead letter: a message that could not be stored, or only in part. It is kept for a week with the reason, and
//     can be sent again (park.go, resend.go). A waiting record is one that is parked until its contact appears (waiting.go).
//   - A visitor is a contact that is known only by a device id. A lead is known only by an e-mail address or a telephone number. Any other
//     contact is a user. An alias says which contact a visitor or a lead belongs to (alias.go, address.go).
//   - A base is one tenant's database. Its system base is a hidden second base with the same contact ids, which stores the aliases and the
//     parked messages (systembase.go).
//   - A change is one write to a base. It consists of parts, each a columnar batch for one target, and is split among the Raft groups that
//     hold the base's shards.
//
// There are two write paths. [Writer.WriteRows] takes rows whose columns a protocol has already named, and serves tracking.
// [Writer.WriteRecords] takes JSON records through the source's mapping, which is the column list of a COPY, and serves webhooks and Kafka.
// With a preset it finds the contact once for each message, and corrects orders and charges (preset_write.go). A write does this:
//
//  1. Find the contact of each message: by an alias, by an attribute (BY), or by its id, which may since have been merged into another.
//  2. Evolve the schema: add columns and widen types, within the source's budget of new names.
//  3. Convert the values, and collect the messages that do not fit.
//  4. Park those messages.
//  5. Write the rows, each with the time of its message. The shards drop duplicates, outdated values and rows of erased contacts
//     (order.go).
//  6. Merge the visitors that have logged in into their users. [Writer.Upkeep] finishes the merges that fail.
//
// Invariants:
//
//   - A bad message is never an error. A sender cannot be told what is wrong, and drops what is refused. So each message is stored, parked,
//     or dropped and counted. An error is a failure of the server, and the same call may be made again.
//   - A call that returns nil has made its rows and its parked messages durable.
//   - A message is parked before its batch is written, and is unparked only after its rows are stored. So a crash may leave it in both
//     places, but not in neither. It is lost only if the quota of parked messages is full, or a shard rejects its row, in which case only
//     the reason is parked.
//   - A message that is older than the deletion of a contact does not bring it back: not as a row, not as an alias, and not as a parked
//     message. The shards enforce this for rows. For the system base this package checks the tombstones itself (see
//     cluster/marketing/identity). A message without a time looks new, and is stopped only by its id or by a suppression.
//   - A row whose contact is merged or erased after step 1 goes to the target, or is dropped ([Writer.Resolving]).
//   - A write key may be public, so tracking merges only visitors and leads, and never two users.
package source

// Package tile owns the events of one shard: where each event lies, how its properties are encoded, and
// what every contact's lifetime columns (last, count) say. It does not know contacts beyond their row
// numbers (package storage resolves them), does not decide what is deleted or how long events are kept
// (the shard tells it rows and instants), and reads no clock.
//
// # Layout
//
// A Tile holds the events of one type for one chunk of 65,536 rows. It is a list of blocks in time order.
// A block covers an aligned span of 2^k seconds, 16 ≤ k ≤ 26; the spans of a tile do not overlap and need
// not touch. Rows, times in units of 2^(k-16) seconds, residual milliseconds, id hashes and property
// values of a block lie in one slab allocation; its header is 64 bytes plus 40 for every property that
// some event of it has.
//
// A new block takes the widest aligned span that no other block touches, and a block that has splitAt
// events is split in halves until it is 2^16 s wide. Blocks therefore hold some hundred events however
// rare their type is, whatever order the events arrive in. Those of a few days hold up to splitShortAt if
// their times have milliseconds. Dense types reach k = 16, where time is whole seconds. Maintain merges
// what deletions and retention leave small.
//
// Settle merges old blocks into ones of some thousand events (settle.go), and packs the properties of those that expect no more
// events (pack.go). A late event or a removal makes an unpacked copy of its block, which the next Settle packs again. Replicas
// must agree on the spans of blocks, because those decide how far a sweep gets within its budget.
//
// # Writing and reading
//
// All changes go through a Tx of the one writer. Preparing writes only memory that no reader looks at:
// the tails of blocks beyond their published length, or new allocations. Commit swaps pointers, adds to
// lifetime counters and frees what was replaced; it cannot fail. Published headers and the memory below
// their length (down to the bit: bits.go) never change, so a pin needs to copy the lists of tiles only; slab.Arena keeps the memory
// that a pin can see until its release.
//
// The total order of a contact's events is time, event type, arrival. Events are appended to a block as they arrive, and Settle
// sorts it by time (timeorder.go). Whatever rewrites a block must keep the order of the events of one instant. Replicas need not
// agree on the order of the others.
//
// # Properties
//
// The values of one property in a block are a vector, stored over a base in as few bytes as they need. Texts and sets are codes
// of the property's dictionaries. Appending only adds to a dictionary, also in a change that is aborted. TEXT properties of
// one name share theirs once it is large (dictshare.go). A sweep replaces a dictionary by one without the texts that no event
// holds any more, so that expired and erased texts leave the memory (dictsweep.go). Replicas need not agree on codes.
//
// # What is state and what is derived
//
// Replicas must agree on the events, not on what is derived from them:
//   - [Life] has the time of each row's last event and their number, as Arrow arrays. It includes events later than a statement's clock, so
//     such rows are answered from the blocks. Images leave it out, and reading one counts again (census.go).
//   - Events with an id are taken once. An idTable says in which blocks of a tile an id may lie, and an index finds it in the
//     block. Both are caches of the writer. A table may know events that are gone, but never lacks one that is there.
//
// A removal names events by row, time and a hash of their content, never by their place, which depends on the layout.
//
// # Objects
//
// Objects are events at time 0. Their blocks keep the row where others keep the time, so they are split and merged by rows, and
// a change of one object copies one block (object.go).
package tile

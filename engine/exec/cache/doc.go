// Package cache owns materialised leaves: for a condition over contacts that is asked again and again, and each chunk
// of one shard, the rows of which it is true, when that was found, and as long as what it holds. A repeated condition
// becomes a bitmap index by itself, within a budget of memory for the whole node.
//
// QuestionOf says of a condition what it reads and at which instants time divides it. The package does not evaluate
// conditions: whoever asks (package eval) does, through an Asker, where the package finds that it must.
//
// # When a leaf holds
//
// The answer for a chunk depends on its contacts, on the columns and event types that the condition reads, and on the
// instants that its windows begin and end with. The first two have numbers of commits (storage.View.Changed): an
// answer holds in every view that has the same. An instant only matters by which events lie before it and which
// after, so an answer holds while each instant stays between the two events (or timestamps) that it lay between.
//
// Where it does not hold, rows are asked again that were touched since, and those with an event in the strip that an
// instant has passed over. Only where these are unknown or many is the chunk evaluated anew.
package cache

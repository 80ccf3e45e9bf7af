// Package rpc sends typed calls to the node that must answer them, and repeats them while leaders change.
//
// A call is a constant: its value is its name on the wire, and its type parameters are its request and its answer. A [NodeCall]
// goes to a node that the caller names, a [GroupCall] to the leader of a data group, and a [CatalogCall] to the leader of the
// catalog. A call to a leader takes these steps:
//
//  1. The [Host] names the node that seems to lead. That is only a hint.
//  2. If it is this node, the handler is called as a function. Otherwise the request is encoded with gob and sent.
//  3. The receiver checks that it leads, and else answers replica.ErrNotLeader.
//  4. If the error is one that another attempt may not have (see [Misrouted]), the caller pauses and goes back to step 1, for as
//     long as an election may take. It does so too, without an answer, if the receiver is silent and another node has come to lead.
//
// Invariants:
//
//   - A request may be handled more than once, so the handler of a call that is repeated must be idempotent. A caller that cannot
//     promise that uses CallOnce inside [Router.Retry], and keeps track of [MayHaveTakenEffect].
//   - A local call copies nothing. A handler must not change its request, and unexported fields reach a local handler only.
//   - All handlers are registered before the first call. The table has no lock.
//   - The names of calls and the exported fields of their types are the protocol between releases, and must not change.
//
// The package does not find leaders, and does not own the connections (cluster/transport/peer).
package rpc

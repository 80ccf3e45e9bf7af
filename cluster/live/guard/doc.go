// Package guard decides which transitions a trigger sends, and when: it implements the options after, hours, expires, once, every,
// cap and causes, and counts for rate. It neither reads feeds nor posts requests; the sender in cluster/live/trigger does both.
//
// A transition is one contact entering or leaving a live segment. A mail is a transition that the receiver has accepted, or may have.
//
// Each shard has a [Ledger] with the pending transitions of every trigger and the mails of every contact. The ledger is part of the
// Raft group's state machine. The sender drives it with [Step] commands in the group's log, and a transition goes through these stages:
//
//  1. Waiting. The sender copies it from the feed into the ledger, where it waits in a heap ordered by the time at which it is ready.
//     It supersedes ("overtakes") the contact's previous transition. A merge moves it to the target, with its key and its step.
//  2. Nominated. The sender asks for a batch, and judges what the ledger cannot: conditions, the hold-out, the channel and the address.
//     A trigger that has none of these skips the stage.
//  3. Offered. The ledger applies its rules and the sender's verdict, and offers the transition, lets it wait again, or holds it back.
//     An offered transition counts as a mail from this moment, before any request is made.
//  4. Settled. The sender reports the outcome of the request. Refused takes the mail back, and Uncertain keeps it. Both return to stage 2.
//
// It ends as delivered if a request is accepted, as held back with a [Reason], or as failed: it is then parked until a retry returns it
// to stage 2. This is the life of every mail, whether a segment, an event, the step of a flow or a campaign has caused it.
//
// Invariants:
//
//   - The ledger is a function of the log. It takes the time from the command's stamp, and no result depends on the order of a map.
//     A change to how it decides therefore needs a new version of the cluster.
//   - A mail is counted before it can arrive, and uncounted only when it certainly has not. A crash can cost a contact a mail, but
//     cannot give them one too many.
//   - Each transition that has fired is in one count: sent, pending, held back or erased. An event that moves to another contact has
//     fired in one ledger and may end in another, so the sum holds for all shards together.
//   - Steps are fenced and idempotent. Only the sender that opened the trigger last is heard, and only with rising step numbers.
//     Transitions that arrive a second time are recognised by their number in the feed.
//   - Mails are stored by row, without the contact's id. Rows are reused, so a deletion drops the row's mails and records the feed's
//     next number: transitions with lower numbers belong to the deleted contact.
//
// docs/decisions/0025 has the alternatives that were refused, and docs/contributing/format-guards.md the bytes.
package guard

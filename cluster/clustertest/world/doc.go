// Package world simulates a shop's people, providers and operators around a Muster, and judges it by eight laws.
//
// The world knows what really happened: who refused, who bought, and what Muster has acknowledged. It imports no package of
// Muster and repeats none of its rules, so a rule of the manual can break a law. It reaches Muster as a customer does, through
// a [Deployment], which may run in virtual time or as real processes.
//
//   - [Draw] turns a seed into a [History]: some features, and a list of steps. Any part of that list is a history too.
//     [ParseHistory] reads one that was saved as text.
//   - [Run] plays it. Each step runs in a goroutine of its own, so steps overlap with each other and with faults.
//   - Every request is noted as a delivery of the facts that it reports. The laws compare these facts with the mails that arrived
//     and the rows that are stored. A law forbids only by what Muster has acknowledged, and permits by all that was sent.
//   - [Explorer] plays many histories, shortens and saves one that breaks a law, and counts which features have met.
//
// A seed repeats the steps, but not the scheduling of goroutines. docs/contributing/simulation.md has the laws.
package world

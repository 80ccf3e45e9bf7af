// Package eventlist owns the build side of the joins between a contact's events, for sequences and WITHOUT. It does not read
// blocks or know conditions: package eval fills a [List] from one selector, and probes it with the events of another.
//
// A list is used in three steps: Reset, then BeginBlock and Add for each block, then Finish. After that it can be probed by
// row, by row and time, by row and key, or through a sliding [Window]. Each index is built by the first probe that needs it,
// so a list is not safe for concurrent use, and nothing may be added after Finish.
package eventlist

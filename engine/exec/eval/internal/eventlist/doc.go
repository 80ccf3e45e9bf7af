// Package eventlist owns the lists of events on which package eval matches sequences and WITHOUT. A [List] has the events of one
// step in time order, with all contacts mixed. A [Merger] walks two lists together, and keeps one word for each contact, or for each
// pair of a contact and a key. So no event is regrouped.
//
// It does not read blocks or evaluate filters.
package eventlist

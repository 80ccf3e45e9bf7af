// Package source owns what all kinds of sources share: their options and keys, the way by which their rows are written, the parking
// of what does not fit, the aliases of visitors, and the figures of SHOW SOURCES. The packages below it speak the protocols.
//
// A source has no caller to whom it could explain a mistake, and its senders drop what is refused. So nothing that a sender
// writes is an error here: it is stored or parked. Errors are those of the server, after which the same call may be made again.
//
// What sources know of contacts lies in the base's annex (catalog.Annex), under the same ids.
package source

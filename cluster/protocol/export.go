package protocol

// ExportedInUTC is a part of the warning that a file has timestamps in UTC, although its base has another zone. A client that writes
// them in a zone itself leaves that warning out.
const ExportedInUTC = "timestamps are exported in UTC"

package schema

// Limits of the texts that describe a schema to people.
const (
	MaxDescriptionBytes = 4096
	MaxLabels           = 32 // of one segment; a label and a display name have at most MaxNameBytes
)

package protocol

// SuppressionQuestion asks which rows of a block a base would refuse as suppressed.
type SuppressionQuestion struct {
	Contacts []string `json:"contacts"` // the id of each row
	// Values has the texts that the rows set, by attribute. An empty one sets nothing.
	Values map[string][]string `json:"values,omitempty"`
	// Lists is Values for attributes that are no longer TEXT: the elements of each row's set, or the digits of its number.
	Lists map[string][][]string `json:"lists,omitempty"`
}

// SuppressionAnswer names the rows that would be refused.
type SuppressionAnswer struct {
	Attributes []string        `json:"attributes"` // that have suppressed values, id among them; others need not be asked about
	Rows       []SuppressedRow `json:"rows"`
}

// SuppressedRow is one of them.
type SuppressedRow struct {
	Index  int    `json:"index"` // from 0
	Reason string `json:"reason"`
}
